//! A blocking client of the join port. It sends the token only to a server that has proved to have a
//! certificate of the pinned CA.

use std::net::{IpAddr, SocketAddr, ToSocketAddrs as _};
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use http::{Request, Response, StatusCode};
use mainstay_net::client::{Bounds, Client, Route, TlsOptions};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::limits::{MESSAGE_BYTES, REQUEST_TIMEOUT, RETRY_INTERVAL, RETRY_TIMEOUT};
use crate::protocol::{AUTHORITY, DEFAULT_PORT};
use crate::token::Token;

/// Turns `HOST`, `HOST:PORT` or such an https URL into `HOST:PORT`.
pub fn parse_address(text: &str) -> Result<String, String> {
    let text = text.trim().trim_start_matches("https://").trim_end_matches('/');
    if let Ok(address) = text.parse::<IpAddr>() {
        return Ok(SocketAddr::new(address, DEFAULT_PORT).to_string());
    }
    match text.parse::<http::uri::Authority>() {
        Ok(address) if address.host() == text => Ok(format!("{text}:{DEFAULT_PORT}")),
        Ok(address) if address.port().is_some() && !text.contains('@') => Ok(text.to_owned()),
        _ => Err(format!(
            "must be a member's address, such as 192.168.1.1 or one.example.com:{DEFAULT_PORT}"
        )),
    }
}

/// A member of the cluster that a token names.
pub struct Cluster<'a> {
    address: &'a str,
    token: &'a Token,
    route: Route,
}

fn failure(address: &str, reason: &str) -> String {
    format!("cannot join through {address}: {}", reason.replace(char::is_control, " "))
}

impl<'a> Cluster<'a> {
    /// Fetches the CA from the first of the host's addresses that has the pinned one.
    pub fn connect(address: &'a str, token: &'a Token) -> Result<Cluster<'a>, String> {
        let mut reason = "it has no address".to_owned();
        for socket in
            address.to_socket_addrs().map_err(|error| failure(address, &error.to_string()))?
        {
            match pinned_route(socket, token) {
                Ok(route) => return Ok(Cluster { address, token, route }),
                Err(error) => reason = error,
            }
        }
        Err(failure(address, &reason))
    }

    /// Like [`call`](Self::call), for a request that earlier releases lack. They give the default.
    pub fn call_if_known<T: DeserializeOwned + Default>(
        &self,
        path: &str,
        message: &impl Serialize,
    ) -> Result<T, String> {
        match self.call(path, message) {
            Err(reason) if reason.ends_with(crate::protocol::UNKNOWN_REQUEST) => Ok(T::default()),
            result => result,
        }
    }

    /// Sends a message of the [protocol](crate::protocol). All of them may be repeated.
    pub fn call<T: DeserializeOwned>(
        &self,
        path: &str,
        message: &impl Serialize,
    ) -> Result<T, String> {
        let body = Bytes::from(serde_json::to_vec(message).expect("messages are text"));
        let started = Instant::now();
        let failed = |reason: String| failure(self.address, &reason);
        loop {
            let response =
                post(self.route.clone(), path, Some(self.token), body.clone()).map_err(failed)?;
            match response.status() {
                StatusCode::OK => {
                    return serde_json::from_slice(response.body())
                        .map_err(|error| failed(error.to_string()));
                }
                StatusCode::SERVICE_UNAVAILABLE if started.elapsed() < RETRY_TIMEOUT => {
                    std::thread::sleep(RETRY_INTERVAL)
                }
                _ => return Err(failed(String::from_utf8_lossy(response.body()).into_owned())),
            }
        }
    }
}

fn pinned_route(address: SocketAddr, token: &Token) -> Result<Route, String> {
    let route = |tls| Route { address: Some(address), tls: Arc::new(tls) };
    let unverified = route(TlsOptions { unverified: true, ..TlsOptions::default() });
    let offered = post(unverified, AUTHORITY, None, Bytes::new()).and_then(|response| {
        serde_json::from_slice::<String>(response.body())
            .map_err(|_| "another service is listening there".to_owned())
    });
    let offered = offered.map_err(|reason| {
        format!(
            "{reason}. Name a running member and its join port, which is {DEFAULT_PORT} by default, and open TCP port {} in its firewall", address.port()
        )
    })?;
    let pinned = token.pinned(&offered).ok_or(
        "the token is for another cluster: it pins a CA that is not this member's. Check the address and the token",
    )?;
    Ok(route(TlsOptions { authorities: Some(pinned.into_bytes()), ..TlsOptions::default() }))
}

fn post(
    route: Route,
    path: &str,
    token: Option<&Token>,
    body: Bytes,
) -> Result<Response<Bytes>, String> {
    // Any member will do, under any of its addresses, and all have this name in their certificates.
    let mut request = Request::post(format!("https://localhost{path}"));
    if let Some(token) = token {
        request = request.header("authorization", format!("Bearer {}", token.reveal()));
    }
    let request = request.body(body).expect("the paths and tokens are ASCII");
    let bounds = Bounds { timeout: REQUEST_TIMEOUT, answer_bytes: MESSAGE_BYTES, redirects: 0 };
    let fetch = move || async move {
        Client::new()
            .fetch(request, &route, bounds)
            .await
            .map_err(|error| error.failure.to_string())
    };
    mainstay_runtime::run_standalone(fetch).map_err(|error| error.to_string())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_get_the_default_port() {
        for (text, expected) in [
            ("a", "a:2382"),
            ("https://a:1/", "a:1"),
            ("::1", "[::1]:2382"),
            ("[::1]", "[::1]:2382"),
            ("[::1]:1", "[::1]:1"),
        ] {
            assert_eq!(parse_address(text).as_deref(), Ok(expected));
        }
        for text in ["", "a:", "a:99999", "http://a:1", "a b", "user@a:1", "a/b"] {
            assert!(parse_address(text).is_err(), "{text}");
        }
    }
}
