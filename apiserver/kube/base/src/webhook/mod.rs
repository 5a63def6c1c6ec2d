//! The clients of webhooks, with kube-apiserver's error texts: [`WebhookClient`] for admission and
//! conversion, and [`Reviewer`] for authentication, authorization and audit.

mod call;
mod credentials;
mod decision_cache;
mod network;
mod response;
mod reviewer;

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_net::client::TlsOptions;

pub use self::credentials::ReloadedConfig;
pub use self::decision_cache::DecisionCache;
pub use self::network::Network;
pub use self::network::ServiceAddress;
pub use self::reviewer::Reviewer;

/// A webhook's `clientConfig`: its location and CA bundle.
#[derive(Debug, Clone)]
pub struct WebhookClient {
    /// Shared, since each core has a copy for each webhook and each version of a CRD.
    location: Arc<WebhookLocation>,
    tls: Arc<TlsOptions>,
    /// The `Authorization` header; empty for none.
    authorization: String,
}

#[derive(Debug, Clone)]
enum WebhookLocation {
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

impl WebhookClient {
    pub fn read(config: &Object) -> WebhookClient {
        let bundle = STANDARD.decode(object::text(config, "caBundle")).unwrap_or_default();
        let is_blank = bundle.iter().all(u8::is_ascii_whitespace);
        let mut tls =
            TlsOptions { authorities: (!is_blank).then_some(bundle), ..TlsOptions::default() };
        let location = match object::map(config, "service") {
            Some(service) => {
                let text = |field: &str| object::text(service, field).to_owned();
                let port = service.get("port").and_then(Value::as_u64).unwrap_or(443);
                let namespace = text("namespace");
                let name = text("name");
                tls.server_name = Some(format!("{name}.{namespace}.svc"));
                let port = u16::try_from(port).unwrap_or(443);
                WebhookLocation::Service { namespace, name, port, path: clean_path(&text("path")) }
            }
            None => {
                let url = object::text(config, "url");
                // As in kube-apiserver: elsewhere, separate connections spread the calls over the back ends.
                tls.http2 = is_loopback(url);
                let start = url.find("://").map_or(0, |at| at + 3);
                let end = url[start..].find('/').map_or(url.len(), |at| start + at);
                WebhookLocation::Url { host: url[..end].to_owned(), path: clean_path(&url[end..]) }
            }
        };
        WebhookClient {
            location: Arc::new(location),
            tls: Arc::new(tls),
            authorization: String::new(),
        }
    }

    /// The same webhook, called with these credentials.
    pub fn with(&self, credentials: &ReloadedConfig) -> WebhookClient {
        let credentials::ClientConfig { tls, authorization, .. } = credentials.current();
        let certificate = tls.certificate.clone();
        let key = tls.key.clone();
        let tls = Arc::new(TlsOptions { certificate, key, ..(*self.tls).clone() });
        WebhookClient { location: self.location.clone(), tls, authorization }
    }

    /// `HOST:PORT`, by which credentials are selected.
    pub fn authority(&self) -> String {
        match &*self.location {
            WebhookLocation::Url { host, .. } => {
                let host = host.split_once("://").map_or(host.as_str(), |(_, host)| host);
                let has_port = host.rsplit_once(':').is_some_and(|(_, port)| !port.contains(']'));
                if has_port { host.to_owned() } else { format!("{host}:443") }
            }
            WebhookLocation::Service { namespace, name, port, .. } => {
                format!("{name}.{namespace}.svc:{port}")
            }
        }
    }

    /// The URL as it appears in errors.
    fn url(&self, query: &str) -> String {
        match &*self.location {
            WebhookLocation::Url { host, path } => format!("{host}{path}{query}"),
            WebhookLocation::Service { namespace, name, port, path } => {
                format!("https://{name}.{namespace}.svc:{port}{path}{query}")
            }
        }
    }
}

fn is_loopback(url: &str) -> bool {
    let url: http::Uri = url.parse().unwrap_or_default();
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    host.eq_ignore_ascii_case("localhost")
        || host.parse().is_ok_and(|ip: std::net::IpAddr| ip.is_loopback())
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
            assert_eq!(WebhookClient::read(&into_object(config)).url("?timeout=2s"), expected);
        }
    }
}
