//! Who may use a client listener, apart from etcd's users and roles.
//!
//! A plain-HTTP port on loopback is reachable by every web page that a local browser shows, either
//! by a cross-site request or by DNS rebinding, and by every local user.

use std::net::{IpAddr, SocketAddr};

use http::header::{self, HeaderName};
use http::{HeaderValue, Method, Request, Response, StatusCode, Version};
use mainstay_net::{BoxedBody, ConnectionInfo, grpc, local_user, tls};

use crate::endpoints::plain_text;

/// The access rules of one listener.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct AccessPolicy {
    /// `--host-whitelist`, if given.
    pub host_whitelist: Option<Vec<String>>,
    /// `--cors`: the origins whose pages may use the API; `*` for all.
    pub cors: Vec<String>,
    /// The names that this member is known by, besides `localhost` and IP addresses.
    pub own_names: Vec<String>,
    /// `--enable-grpc-gateway=false`.
    pub without_gateway: bool,
    /// `--enable-pprof`.
    pub serves_profiles: bool,
    pub exposure: Exposure,
    /// Client certificates are verified with the Kubernetes CA, because the operator has named none.
    #[doc(hidden)]
    pub falls_back_to_kubernetes_ca: bool,
}

/// Where a listener is, and who chose that.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Exposure {
    /// The default listener at this address. Nobody asked for it, so it accepts only its own names,
    /// and reserves Kubernetes's keys for the server's user and root.
    Default(SocketAddr),
    /// A loopback address that the operator chose. Browsers must use its own names.
    Loopback,
    /// Any other address, which clients may know by any name.
    #[default]
    Network,
}

/// What to do with a request.
pub(crate) enum Verdict {
    /// Serve it, and allow this origin to read the response.
    Serve(Option<HeaderValue>),
    Respond(Box<Response<BoxedBody>>),
}

/// Why a connection's client may neither touch Kubernetes's keys nor administer the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Restriction {
    /// It is another local user on the default listener.
    LocalUser,
    /// It has a Kubernetes certificate without the group `system:masters`.
    KubernetesUser,
}

impl AccessPolicy {
    pub(crate) fn check<B>(&self, request: &Request<B>, connection: &ConnectionInfo) -> Verdict {
        let headers = request.headers();
        let origin =
            headers.keys().find(|name| **name == header::ORIGIN).map(|name| &headers[name]);
        // Browsers do not speak HTTP/2 without TLS, and gRPC clients send any text as the authority.
        if request.version() == Version::HTTP_2 && origin.is_none() && grpc::is_grpc(headers) {
            return Verdict::Serve(None);
        }
        let text = |name| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or("");
        let authority = request.uri().authority().map_or(text(header::HOST), |one| one.as_str());
        let host = host_of(authority);
        // A certificate proves the name, and no page can reach a Unix socket.
        let is_proven = connection.tls || connection.peer_address.is_none();
        let is_known = is_proven || self.knows(host);
        let must_be_known = match self.exposure {
            _ if self.host_whitelist.is_some() => true,
            Exposure::Default(_) => !authority.is_empty(),
            Exposure::Loopback => text(header::USER_AGENT).starts_with("Mozilla/"),
            Exposure::Network => false,
        };
        let refuse = |status, text| Verdict::Respond(Box::new(plain_text(status, text)));
        if must_be_known && !is_known {
            tracing::warn!(host, "refused a request for a host that is not in --host-whitelist");
            let text = format!(
                "the Host header {host:?} is not recognized, which may be a DNS rebinding attack: \
                 add it to --host-whitelist, or use TLS\n"
            );
            return refuse(StatusCode::MISDIRECTED_REQUEST, text);
        }
        let origin_text = text(header::ORIGIN);
        let is_listed =
            |entry: &String| entry.trim_end_matches('/').eq_ignore_ascii_case(origin_text);
        let allowed = match self.cors.iter().any(|entry| entry == "*") {
            true => Some(HeaderValue::from_static("*")),
            false => origin.filter(|_| self.cors.iter().any(is_listed)).cloned(),
        };
        // WebSocket libraries name the server itself as their origin. So does a page after DNS
        // rebinding, which is why the name must be known.
        let own = origin_text.split_once("://").is_some_and(|(_, rest)| rest == authority);
        if origin.is_some() && allowed.is_none() && !(own && is_known) {
            tracing::warn!(
                origin = origin_text,
                "refused a request from an origin that is not in --cors"
            );
            let text = format!(
                "cross-site request refused: the origin {origin_text:?} is not in --cors\n"
            );
            return refuse(StatusCode::FORBIDDEN, text);
        }
        if request.method() == Method::OPTIONS {
            let mut response = Response::new(BoxedBody::empty());
            allow_origin(&mut response, allowed);
            return Verdict::Respond(Box::new(response));
        }
        Verdict::Serve(allowed)
    }

    fn knows(&self, host: &str) -> bool {
        let is_host = |name: &String| name.eq_ignore_ascii_case(host);
        match &self.host_whitelist {
            Some(names) => names.iter().any(|name| name == "*" || is_host(name)),
            None => {
                host.eq_ignore_ascii_case("localhost")
                    || host.parse::<IpAddr>().is_ok()
                    || self.own_names.iter().any(is_host)
            }
        }
    }

    /// The restriction of a connection's client, which is decided once. A client that cannot be
    /// identified is restricted.
    pub(crate) fn restriction(&self, connection: &ConnectionInfo) -> Option<Restriction> {
        if self.falls_back_to_kubernetes_ca {
            return *connection.remembered(|| {
                let groups = connection.peer_certificates.first().and_then(tls::organizations);
                let is_trusted = groups.iter().flatten().any(|group| group == "system:masters");
                (!is_trusted).then_some(Restriction::KubernetesUser)
            });
        }
        let Exposure::Default(listener) = self.exposure else { return None };
        *connection.remembered(|| {
            let is_trusted = connection.peer_address.is_some_and(|client| {
                local_user::is_own_or_root(client, listener).unwrap_or_else(|error| {
                    tracing::warn!(%client, %error, "cannot identify a local client: denying it /registry/");
                    false
                })
            });
            (!is_trusted).then_some(Restriction::LocalUser)
        })
    }
}

/// The host of `host:port` or `[address]:port`.
pub fn host_of(authority: &str) -> &str {
    match authority.strip_prefix('[') {
        Some(rest) => rest.split(']').next().unwrap_or(rest),
        None => authority.split(':').next().unwrap_or(authority),
    }
}

/// Adds etcd's CORS headers for an allowed origin.
pub(crate) fn allow_origin(response: &mut Response<BoxedBody>, origin: Option<HeaderValue>) {
    const FIXED: [(HeaderName, &str); 3] = [
        (header::ACCESS_CONTROL_ALLOW_METHODS, "POST, GET, OPTIONS, PUT, DELETE"),
        (header::ACCESS_CONTROL_ALLOW_HEADERS, "accept, content-type, authorization"),
        (header::VARY, "Origin"),
    ];
    let Some(origin) = origin else { return };
    let headers = response.headers_mut();
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    for (name, value) in FIXED {
        headers.append(name, HeaderValue::from_static(value));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(policy: &AccessPolicy, headers: &[(&str, &str)]) -> u16 {
        let mut request = Request::post("/v3/kv/put");
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let peer_address = "127.0.0.1:9".parse().ok();
        let connection = ConnectionInfo { peer_address, ..ConnectionInfo::default() };
        match policy.check(&request.body(()).unwrap(), &connection) {
            Verdict::Serve(_) => 200,
            Verdict::Respond(response) => response.status().as_u16(),
        }
    }

    #[test]
    fn web_pages_are_refused_and_programs_are_not() {
        let of = |exposure| AccessPolicy {
            exposure,
            own_names: vec!["etcd-1".to_owned()],
            cors: vec!["https://console.test".to_owned()],
            ..AccessPolicy::default()
        };
        let policies = [
            of(Exposure::Default("127.0.0.1:2379".parse().unwrap())),
            of(Exposure::Loopback),
            of(Exposure::Network),
            AccessPolicy {
                host_whitelist: Some(vec!["a.test".to_owned()]),
                ..of(Exposure::Network)
            },
        ];
        let (local, foreign) = (("host", "127.0.0.1:2379"), ("host", "a.test:2379"));
        let (browser, grpc) = (("user-agent", "Mozilla/5.0"), ("content-type", "application/grpc"));
        for (headers, expected) in [
            (&[local][..], [200, 200, 200, 421]),
            (&[("host", "[::1]:2379"), browser], [200, 200, 200, 421]),
            (&[("host", "ETCD-1"), browser], [200, 200, 200, 421]),
            (&[foreign], [421, 200, 200, 200]),
            (&[foreign, browser], [421, 421, 200, 200]),
            (&[("host", "localhost.a.test")], [421, 200, 200, 421]),
            (&[foreign, ("origin", "http://a.test:2379")], [421, 403, 403, 200]),
            (&[foreign, grpc, ("origin", "http://a.test:2379")], [421, 403, 403, 200]),
            (&[local, ("origin", "https://a.test")], [403, 403, 403, 421]),
            (&[local, ("origin", "null")], [403, 403, 403, 421]),
            (&[local, ("origin", "http://127.0.0.1:8080")], [403, 403, 403, 421]),
            (&[local, ("origin", "http://127.0.0.1:2379")], [200, 200, 200, 421]),
            (&[local, ("origin", "https://console.test")], [200, 200, 200, 421]),
        ] {
            assert_eq!(
                policies.each_ref().map(|one| status(one, headers)),
                expected,
                "{headers:?}"
            );
        }
    }
}
