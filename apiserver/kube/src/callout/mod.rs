//! The client for admission and conversion webhooks, with kube-apiserver's error texts.

mod response;
pub(crate) mod service;

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::Request;
use http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, USER_AGENT};
use mainstay_gate::kubeconfig::Credentials;
use mainstay_json::Value;
use mainstay_machinery::limits::{WEBHOOK_REDIRECTS, WEBHOOK_RESPONSE_BYTES};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_net::client::{Bounds, Route, TlsOptions};

pub use self::service::{ServiceAddress, resolve};
use super::registry::Registry;

const AGENT: &str = concat!("mainstay/", env!("CARGO_PKG_VERSION"));

/// A webhook's `clientConfig`: its location and CA bundle.
#[derive(Debug, Clone)]
pub struct Callee {
    location: CalleeLocation,
    tls: Arc<TlsOptions>,
    /// The `Authorization` header; empty for none.
    authorization: String,
}

#[derive(Debug, Clone)]
enum CalleeLocation {
    /// `host` is the URL without its path.
    Url {
        host: String,
        path: String,
    },
    Service {
        namespace: String,
        name: String,
        port: u16,
        path: String,
    },
}

impl Callee {
    pub fn read(config: &Object) -> Callee {
        let bundle = STANDARD.decode(object::text(config, "caBundle")).unwrap_or_default();
        let is_blank = bundle.iter().all(u8::is_ascii_whitespace);
        let mut tls =
            TlsOptions { authorities: (!is_blank).then_some(bundle), ..TlsOptions::default() };
        let location = match object::map(config, "service") {
            Some(service) => {
                let text = |field: &str| object::text(service, field).to_owned();
                let port = service.get("port").and_then(Value::as_u64).unwrap_or(443);
                let (namespace, name) = (text("namespace"), text("name"));
                tls.server_name = Some(format!("{name}.{namespace}.svc"));
                let port = u16::try_from(port).unwrap_or(443);
                CalleeLocation::Service { namespace, name, port, path: clean_path(&text("path")) }
            }
            None => {
                let url = object::text(config, "url");
                let start = url.find("://").map_or(0, |at| at + 3);
                let end = url[start..].find('/').map_or(url.len(), |at| start + at);
                CalleeLocation::Url { host: url[..end].to_owned(), path: clean_path(&url[end..]) }
            }
        };
        Callee { location, tls: Arc::new(tls), authorization: String::new() }
    }

    /// The same webhook, called with these credentials.
    pub(crate) fn with(&self, credentials: &Credentials) -> Callee {
        let Credentials { certificate, key, authorization } = credentials.clone();
        let tls = Arc::new(TlsOptions { certificate, key, ..(*self.tls).clone() });
        Callee { location: self.location.clone(), tls, authorization }
    }

    /// `HOST:PORT`, by which credentials are selected.
    pub(crate) fn authority(&self) -> String {
        match &self.location {
            CalleeLocation::Url { host, .. } => {
                let host = host.split_once("://").map_or(host.as_str(), |(_, host)| host);
                let has_port = host.rsplit_once(':').is_some_and(|(_, port)| !port.contains(']'));
                if has_port { host.to_owned() } else { format!("{host}:443") }
            }
            CalleeLocation::Service { namespace, name, port, .. } => {
                format!("{name}.{namespace}.svc:{port}")
            }
        }
    }

    /// The URL as it appears in errors.
    fn url(&self, query: &str) -> String {
        match &self.location {
            CalleeLocation::Url { host, path } => format!("{host}{path}{query}"),
            CalleeLocation::Service { namespace, name, port, path } => {
                format!("https://{name}.{namespace}.svc:{port}{path}{query}")
            }
        }
    }

    /// Sends a review and returns the response. With `sends_timeout`, the timeout is also passed in
    /// the query.
    ///
    /// # Errors
    /// There is no response, or it is not JSON.
    pub async fn call(
        &self,
        registry: &Registry,
        review: &Value,
        timeout: Duration,
        sends_timeout: bool,
    ) -> Result<Value, String> {
        let query = match sends_timeout {
            true => format!("?timeout={}s", timeout.as_secs()),
            false => String::new(),
        };
        let display_url = self.url(&query);
        let failed = |reason: &str| format!("Post \"{display_url}\": {reason}");
        let (url, address) = match &self.location {
            CalleeLocation::Url { .. } => (display_url.clone(), None),
            CalleeLocation::Service { namespace, name, port, path } => {
                match resolve(registry, namespace, name, *port)
                    .await
                    .map_err(|reason| failed(&reason))?
                {
                    ServiceAddress::Address(address) => (display_url.clone(), Some(address)),
                    ServiceAddress::Host(host) => (format!("https://{host}{path}{query}"), None),
                }
            }
        };
        let body = Bytes::from(review.to_string());
        let mut request = Request::post(&url);
        if !self.authorization.is_empty() {
            request = request.header(AUTHORIZATION, &self.authorization);
        }
        let request = request
            .header(CONTENT_TYPE, "application/json")
            .header(ACCEPT, "application/json, */*")
            .header(USER_AGENT, AGENT)
            .body(body)
            .map_err(|error| failed(&error.to_string()))?;
        let route = Route { address, tls: self.tls.clone() };
        let bounds =
            Bounds { timeout, answer_bytes: WEBHOOK_RESPONSE_BYTES, redirects: WEBHOOK_REDIRECTS };
        let response = registry.client.fetch(request, &route, bounds).await;
        let response = response.map_err(|error| failed(&error.failure.to_string()))?;
        response::read(&response)
    }
}

/// Normalizes a path as kube-apiserver does: no empty segments and no trailing slash.
fn clean_path(path: &str) -> String {
    let parts = path.split('/').filter(|part| !part.is_empty() && *part != ".");
    let joined = parts.fold(String::new(), |joined, part| joined + "/" + part);
    if joined.is_empty() { "/".to_owned() } else { joined }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn urls_match_kube_apiserver() {
        for (config, expected) in [
            (json!({"url": "https://127.0.0.1:9/x"}), "https://127.0.0.1:9/x?timeout=2s"),
            (json!({"url": "https://a.test/x//y/"}), "https://a.test/x/y?timeout=2s"),
            (json!({"url": "https://a.test"}), "https://a.test/?timeout=2s"),
            (
                json!({"service": {"namespace": "n", "name": "s", "port": 443}}),
                "https://s.n.svc:443/?timeout=2s",
            ),
            (
                json!({"service": {"namespace": "n", "name": "s", "port": 8443, "path": "/v"}}),
                "https://s.n.svc:8443/v?timeout=2s",
            ),
        ] {
            assert_eq!(Callee::read(&into_object(config)).url("?timeout=2s"), expected);
        }
    }
}
