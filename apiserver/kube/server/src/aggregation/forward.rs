//! Proxies a request to an aggregated API server, with the user's identity in headers.

use std::time::Duration;

use http::StatusCode;
use http::header::LOCATION;
use mainstay_access::authn::User;
use mainstay_kube_base::remotes::request::{identity, route};
use mainstay_machinery::request::path::percent_encode;
use mainstay_net::{BoxedBody, ConnectionInfo};

use super::Remote;
use crate::proxy::{self, Upstream};
use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};
use crate::server::Kube;

/// Clients fetch discovery from all servers before anything else, so no server may delay them for
/// long.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(5);

/// kube-apiserver's response in place of a redirect.
const REDIRECTED: &str = "the backend attempted to redirect this request, which is not permitted";

/// Proxies the request and returns the server's response.
pub async fn serve(
    kube: &Kube,
    call: &RequestContext,
    connection: &ConnectionInfo,
    user: &User,
    remote: &Remote,
    body: BoxedBody,
) -> HttpResponse {
    let unavailable = || response::text(StatusCode::SERVICE_UNAVAILABLE, "service unavailable\n");
    if !remote.is_available {
        return unavailable();
    }
    let Ok((authority, route)) = route(&*kube.reader, remote).await else {
        return unavailable();
    };
    let Ok(identity) = identity(user) else {
        let text = "the user's name or attributes cannot be sent in an HTTP header\n";
        return response::text(StatusCode::SERVICE_UNAVAILABLE, text);
    };
    let upstream = Upstream {
        scheme: "https",
        authority,
        route,
        path: percent_encode(&call.info.path),
        query: call.head.uri.query().map(str::to_owned),
        identity: Some(identity),
        patience: match call.info.verb {
            "watch" => proxy::RESPONSE_TIMEOUT,
            _ if call.info.is_resource => kube.options.serving.longest_request,
            _ => DISCOVERY_TIMEOUT,
        },
        ..Upstream::default()
    };
    match proxy::forward(kube, call, connection, upstream, body).await {
        Ok(response) if is_redirect(&response) && !kube.options.aggregation.tells_redirects => {
            response::text(StatusCode::BAD_GATEWAY, REDIRECTED)
        }
        Ok(response) => response,
        Err(error) => response::text(StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")),
    }
}

/// A client that followed a redirect would send its credentials wherever the server points.
fn is_redirect(response: &HttpResponse) -> bool {
    response.status().is_redirection() && response.headers().contains_key(LOCATION)
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn only_what_leads_elsewhere_is_a_redirect() {
        for (status, location, expected) in
            [(302, Some("https://x"), true), (304, None, false), (201, Some("/made"), false)]
        {
            let mut response = response::text(StatusCode::from_u16(status).unwrap(), "");
            if let Some(location) = location {
                response.headers_mut().insert(LOCATION, HeaderValue::from_static(location));
            }
            assert_eq!(is_redirect(&response), expected, "{status}");
        }
    }

    #[test]
    fn identity_headers_describe_the_user() {
        let user = User {
            name: "alice".to_owned(),
            uid: "7".to_owned(),
            groups: vec!["dev".to_owned(), "ops".to_owned()],
            extra: [("example.org/a%".to_owned(), vec!["1".to_owned(), "2".to_owned()])].into(),
        };
        assert!(identity(&User { name: "a\nb".to_owned(), ..user.clone() }).is_err());
        let headers = identity(&user).unwrap();
        let all = |name: &str| -> Vec<&str> {
            headers
                .get_all(name)
                .iter()
                .map(|value| str::from_utf8(value.as_bytes()).unwrap())
                .collect()
        };
        assert_eq!(all("x-remote-user"), ["alice"]);
        assert_eq!(all("x-remote-uid"), ["7"]);
        assert_eq!(all("x-remote-group"), ["dev", "ops"]);
        assert_eq!(all("x-remote-extra-example.org%2fa%25"), ["1", "2"]);
    }
}
