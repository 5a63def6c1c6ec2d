//! Who may use a client listener, apart from etcd's users and roles.
//!
//! A plain-HTTP port on loopback is reachable by every web page that a local browser shows, either
//! by a cross-site request or by DNS rebinding, and by every local user.

use std::net::{IpAddr, SocketAddr};

use http::header::{self, HeaderName};
use http::{HeaderValue, Method, Request, Response, StatusCode, Version};
use mainstay_net::grpc::{Code, Status};
use mainstay_net::local_user::{LocalUsers, is_loopback};
use mainstay_net::{BoxedBody, ConnectionInfo, grpc, tls};

use crate::endpoints::plain_text;

/// The access rules of one listener.
#[derive(Debug, Clone, Default)]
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
    pub admits: Admits,
    /// Where it listens; `None` for a Unix socket.
    pub address: Option<SocketAddr>,
}

/// Who may use a listener at all, once the TLS handshake has passed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Admits {
    /// A certificate or a file mode has decided already, or the operator has opened the listener.
    #[default]
    Everyone,
    /// It is on loopback, and needs no certificate.
    LocalUsers(LocalUsers),
    /// It trusts the Kubernetes CA, which also signs the certificates of users and kubelets.
    KubernetesAdministrators,
}

/// What to do with a request.
pub(crate) enum Verdict {
    /// Serve it, and allow this origin to read the response.
    Serve(Option<HeaderValue>),
    Respond(Box<Response<BoxedBody>>),
}

/// Why a connection's client is refused, if it is.
struct Refused(Option<String>);

impl AccessPolicy {
    pub(crate) fn check<B>(&self, request: &Request<B>, connection: &ConnectionInfo) -> Verdict {
        let headers = request.headers();
        if self.admits != Admits::Everyone
            && let Refused(Some(reason)) =
                &*connection.remembered(|| Refused(self.admit(connection).err()))
        {
            let text = format!("permission denied: {reason}");
            return Verdict::Respond(Box::new(if grpc::is_grpc(headers) {
                grpc::refuse(&Status::new(Code::PermissionDenied, text))
            } else {
                plain_text(StatusCode::FORBIDDEN, text + "\n")
            }));
        }
        let origin =
            headers.keys().find(|name| **name == header::ORIGIN).map(|name| &headers[name]);
        // Browsers do not speak HTTP/2 without TLS, and gRPC clients send any text as the authority.
        if request.version() == Version::HTTP_2 && origin.is_none() && grpc::is_grpc(headers) {
            return Verdict::Serve(None);
        }
        let text = |name| {
            headers.get(name).and_then(|value| str::from_utf8(value.as_bytes()).ok()).unwrap_or("")
        };
        let authority = request.uri().authority().map_or(text(header::HOST), |one| one.as_str());
        let host = host_of(authority);
        // A certificate proves the name, and no page can reach a Unix socket.
        let is_proven = connection.tls || connection.peer_address.is_none();
        let is_known = is_proven || self.knows(host);
        let is_browser = text(header::USER_AGENT).starts_with("Mozilla/");
        let must_be_known = match self.admits {
            _ if self.host_whitelist.is_some() => true,
            // A page can change its agent, but its own name has a dot.
            Admits::LocalUsers(_) => is_browser || host.contains('.'),
            _ => is_browser && self.address.is_some_and(is_loopback),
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
        let allowed = if self.cors.iter().any(|entry| entry == "*") {
            Some(HeaderValue::from_static("*"))
        } else {
            origin.filter(|_| self.cors.iter().any(is_listed)).cloned()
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

    /// A client that cannot be identified is refused.
    fn admit(&self, connection: &ConnectionInfo) -> Result<(), String> {
        match &self.admits {
            Admits::Everyone => Ok(()),
            Admits::LocalUsers(users) => {
                let ends = connection.peer_address.zip(self.address);
                let (client, listener) = ends.ok_or("the client has closed its connection")?;
                users.admit(client, listener).map_err(|refusal| refusal.to_string())
            }
            Admits::KubernetesAdministrators => {
                let groups = connection.peer_certificates.first().and_then(tls::organizations);
                if groups.iter().flatten().any(|group| group == "system:masters") {
                    return Ok(());
                }
                Err("a certificate of the Kubernetes CA needs the group system:masters; use one with \
                     that group, such as pki/admin.crt, or give etcd's clients a CA with --trusted-ca-file"
                    .to_owned())
            }
        }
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
        // The client is admitted.
        connection.remembered(|| Refused(None));
        match policy.check(&request.body(()).unwrap(), &connection) {
            Verdict::Serve(_) => 200,
            Verdict::Respond(response) => response.status().as_u16(),
        }
    }

    #[test]
    fn web_pages_are_refused_and_programs_are_not() {
        let of = |admits, address: &str| AccessPolicy {
            admits,
            address: address.parse().ok(),
            own_names: vec!["etcd-1".to_owned()],
            cors: vec!["https://console.test".to_owned()],
            ..AccessPolicy::default()
        };
        let policies = [
            of(Admits::LocalUsers(LocalUsers::default()), "127.0.0.1:2379"),
            of(Admits::Everyone, "127.0.0.1:2379"),
            of(Admits::Everyone, "0.0.0.0:2379"),
            AccessPolicy {
                host_whitelist: Some(vec!["a.test".to_owned()]),
                ..of(Admits::Everyone, "0.0.0.0:2379")
            },
        ];
        let local = ("host", "127.0.0.1:2379");
        let foreign = ("host", "a.test:2379");
        let browser = ("user-agent", "Mozilla/5.0");
        let grpc = ("content-type", "application/grpc");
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
