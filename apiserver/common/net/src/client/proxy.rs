//! Outbound proxies from `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, with Go's rules.

use std::net::IpAddr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures_util::io::{AsyncReadExt, AsyncWriteExt};
use http::{HeaderValue, Uri};
use mainstay_request::Lazy;

use super::Failure;
use crate::limits::PROXY_HEAD_BYTES;
use crate::raw::RawStream;

/// An HTTP proxy.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Proxy {
    pub(super) host: String,
    pub(super) port: u16,
    /// The connection to the proxy itself is encrypted.
    pub(super) tls: bool,
    pub(super) authorization: Option<HeaderValue>,
}

/// An entry of `NO_PROXY`. A port restricts it to that port.
#[derive(Debug)]
enum Exception {
    All,
    Network {
        address: IpAddr,
        prefix: u32,
        port: Option<u16>,
    },
    /// `suffix` starts with a dot. With `includes_apex`, the domain itself matches too.
    Domain {
        suffix: String,
        includes_apex: bool,
        port: Option<u16>,
    },
}

/// The proxy settings of a process.
#[derive(Debug)]
pub(super) struct Proxies {
    http: Option<Result<Proxy, String>>,
    https: Option<Result<Proxy, String>>,
    exceptions: Vec<Exception>,
}

pub(super) static FROM_ENVIRONMENT: Lazy<Proxies> = Lazy::new(|| {
    Proxies::new(&variable("HTTP_PROXY"), &variable("HTTPS_PROXY"), &variable("NO_PROXY"))
});

fn variable(name: &str) -> String {
    let values = [name.to_owned(), name.to_lowercase()].map(std::env::var);
    values.into_iter().flatten().find(|value| !value.is_empty()).unwrap_or_default()
}

/// The URL of the environment's proxy for `server`, for clients other than this module's.
pub fn proxy_url(server: &Uri) -> Result<Option<String>, Failure> {
    let is_tls = server.scheme_str() == Some("https");
    let (name, port) = if is_tls { ("HTTPS_PROXY", 443) } else { ("HTTP_PROXY", 80) };
    let host = server.host().unwrap_or_default().trim_matches(['[', ']']);
    let proxy = FROM_ENVIRONMENT.select(is_tls, host, server.port_u16().unwrap_or(port), None)?;
    Ok(proxy.map(|_| variable(name)))
}

impl Proxies {
    fn new(http: &str, https: &str, no_proxy: &str) -> Proxies {
        let proxy = |url: &str| (!url.is_empty()).then(|| Proxy::parse(url));
        let entries = no_proxy.split(',').map(|entry| entry.trim().to_ascii_lowercase());
        let exceptions = entries.filter_map(|entry| Exception::parse(&entry)).collect();
        Proxies { http: proxy(http), https: proxy(https), exceptions }
    }

    /// The proxy for a server; `None` to connect directly. `address` is the IP address of `host`,
    /// if the caller has chosen one.
    pub(super) fn select(
        &self,
        is_tls: bool,
        host: &str,
        port: u16,
        address: Option<IpAddr>,
    ) -> Result<Option<&Proxy>, Failure> {
        let Some(proxy) = (if is_tls { &self.https } else { &self.http }) else { return Ok(None) };
        let host = host.to_ascii_lowercase();
        let address = address.or_else(|| host.parse().ok()).map(|ip| ip.to_canonical());
        let is_local = host == "localhost" || address.is_some_and(|ip| ip.is_loopback());
        if is_local || self.exceptions.iter().any(|entry| entry.matches(&host, port, address)) {
            return Ok(None);
        }
        proxy.as_ref().map(Some).map_err(|reason| Failure::Url(format!("proxyconnect: {reason}")))
    }
}

impl Exception {
    fn parse(entry: &str) -> Option<Exception> {
        if entry == "*" {
            return Some(Exception::All);
        }
        if let Some((address, prefix)) = entry.split_once('/') {
            let address = address.parse().ok()?;
            let prefix = prefix.parse().ok()?;
            return Some(Exception::Network { address, prefix, port: None });
        }
        let (host, port) = match entry.rsplit_once(':') {
            Some((host, port)) if host.ends_with(']') || !host.contains(':') => {
                (host, Some(port.parse().ok()?))
            }
            _ => (entry, None),
        };
        if let Ok(address) = host.trim_matches(['[', ']']).parse() {
            return Some(Exception::Network { address, prefix: 128, port });
        }
        let host = host.strip_prefix('*').filter(|rest| rest.starts_with('.')).unwrap_or(host);
        let suffix = format!(".{}", host.strip_prefix('.').unwrap_or(host));
        let includes_apex = !host.starts_with('.');
        (!host.is_empty()).then_some(Exception::Domain { suffix, includes_apex, port })
    }

    fn matches(&self, host: &str, to_port: u16, to_address: Option<IpAddr>) -> bool {
        match self {
            Exception::All => true,
            Exception::Network { address, prefix, port } => {
                let common = match (address, to_address) {
                    (IpAddr::V4(one), Some(IpAddr::V4(other))) => {
                        (u128::from(one.to_bits() ^ other.to_bits()) << 96).leading_zeros()
                    }
                    (IpAddr::V6(one), Some(IpAddr::V6(other))) => {
                        (one.to_bits() ^ other.to_bits()).leading_zeros()
                    }
                    _ => return false,
                };
                common >= *prefix && port.is_none_or(|port| port == to_port)
            }
            Exception::Domain { suffix, includes_apex, port } => {
                let is_named = host.ends_with(suffix) || *includes_apex && host == &suffix[1..];
                is_named && port.is_none_or(|port| port == to_port)
            }
        }
    }
}

impl Proxy {
    /// The error does not quote the URL, which may hold a password.
    fn parse(url: &str) -> Result<Proxy, String> {
        let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
        let tls = match scheme.to_ascii_lowercase().as_str() {
            "http" => false,
            "https" => true,
            other => {
                return Err(format!("unsupported proxy scheme \"{other}\": use http or https"));
            }
        };
        let (credentials, authority) = rest.rsplit_once('@').unwrap_or(("", rest));
        let uri = format!("http://{authority}").parse::<Uri>().ok();
        let uri = uri.ok_or("invalid proxy address")?;
        let authorization = (!credentials.is_empty()).then(|| {
            let mut pair = Vec::from_iter(percent_encoding::percent_decode_str(credentials));
            pair.extend((!credentials.contains(':')).then_some(b':'));
            let value = HeaderValue::try_from(format!("Basic {}", STANDARD.encode(pair)));
            let mut value = value.expect("base64 is valid in a header");
            value.set_sensitive(true);
            value
        });
        Ok(Proxy {
            host: uri.host().unwrap_or_default().trim_matches(['[', ']']).to_owned(),
            port: uri.port_u16().unwrap_or(if tls { 443 } else { 80 }),
            tls,
            authorization,
        })
    }
}

/// Turns a connection to an HTTP proxy into a tunnel to `authority`.
pub(super) async fn connect(
    stream: &mut RawStream,
    authority: &str,
    authorization: Option<&HeaderValue>,
) -> Result<(), String> {
    let broken = |error: std::io::Error| error.to_string();
    let mut request = format!("CONNECT {authority} HTTP/1.1\r\nHost: {authority}\r\n");
    request += &format!("User-Agent: {}\r\n", super::AGENT);
    if let Some(value) = authorization.and_then(|value| str::from_utf8(value.as_bytes()).ok()) {
        request += &format!("Proxy-Authorization: {value}\r\n");
    }
    request += "\r\n";
    stream.write_all(request.as_bytes()).await.map_err(broken)?;
    stream.flush().await.map_err(broken)?;
    // A gRPC server speaks first, so nothing beyond the head may be read.
    let mut head = Vec::new();
    let mut byte = [0];
    while !head.ends_with(b"\r\n\r\n") && !head.ends_with(b"\n\n") {
        if stream.read(&mut byte).await.map_err(broken)? == 0 || head.len() > PROXY_HEAD_BYTES {
            return Err("no valid response".to_owned());
        }
        head.push(byte[0]);
    }
    let head = String::from_utf8_lossy(&head);
    let status = head.lines().next().and_then(|line| line.split_once(' '));
    match status.map_or("", |(_, status)| status) {
        status if status.starts_with("200") => Ok(()),
        status => Err(format!("the proxy responded {status}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exceptions_follow_gos_rules() {
        let no_proxy =
            "A.test, .b.test,*.c.test,d.test:8443,10.96.0.0/12,192.0.2.7,[fd00::1]:443,,";
        let proxies = Proxies::new("", "proxy.test:3128", no_proxy);
        for (host, port, is_proxied) in [
            ("hook.test", 443, true),
            ("localhost", 443, false),
            ("127.0.0.2", 443, false),
            ("::1", 443, false),
            ("a.test", 443, false),
            ("x.A.test", 443, false),
            ("xa.test", 443, true),
            ("b.test", 443, true),
            ("x.b.test", 443, false),
            ("c.test", 443, true),
            ("x.c.test", 443, false),
            ("d.test", 443, true),
            ("d.test", 8443, false),
            ("10.111.255.1", 443, false),
            ("10.112.0.1", 443, true),
            ("192.0.2.7", 1, false),
            ("192.0.2.6", 1, true),
            ("fd00::1", 443, false),
            ("fd00::1", 444, true),
        ] {
            let proxy = proxies.select(true, host, port, None).unwrap();
            assert_eq!(proxy.is_some(), is_proxied, "{host} {port}");
        }
        assert_eq!(proxies.select(false, "hook.test", 80, None), Ok(None), "no HTTP_PROXY");
        assert_eq!(proxies.select(true, "s.n.svc", 443, "10.96.0.9".parse().ok()), Ok(None));
        assert_eq!(Proxies::new("p", "p", "*").select(true, "hook.test", 443, None), Ok(None));
    }

    #[test]
    fn proxy_urls_are_parsed() {
        let proxy = Proxy::parse("https://jane:p%40ss@[fd00::2]/").unwrap();
        assert_eq!((proxy.host.as_str(), proxy.port, proxy.tls), ("fd00::2", 443, true));
        assert_eq!(proxy.authorization.unwrap(), "Basic amFuZTpwQHNz");
        let error = Proxy::parse("socks5://jane:secret@p:1080").unwrap_err();
        assert!(error.contains("socks5") && !error.contains("secret"), "{error}");
    }
}
