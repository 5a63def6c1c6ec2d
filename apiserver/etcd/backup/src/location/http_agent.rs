//! A blocking HTTP client.

use std::sync::Arc;

use mainstay_net::client::{AGENT, proxy_url, system_authorities};
use ureq::tls::{Certificate, ClientCert, PemItem, PrivateKey, RootCerts, TlsConfig, parse_pem};
use ureq::{Agent, Proxy};

use crate::limits::{REQUEST_TIMEOUT, RESPONSE_TIMEOUT};

fn certificates(pem: &[u8]) -> Vec<Certificate<'static>> {
    let certificate = |item| match item {
        PemItem::Certificate(certificate) => Some(certificate),
        _ => None,
    };
    parse_pem(pem).map_while(Result::ok).filter_map(certificate).collect()
}

/// The proxy that the environment names for the URL `server`, by the rules of kubectl.
pub fn proxy_for(server: &str) -> Result<Option<Proxy>, String> {
    let server = server.parse().map_err(|error| format!("the server's URL is invalid: {error}"))?;
    let url = proxy_url(&server).map_err(|error| error.to_string())?;
    // The URL is not repeated, since it may hold a password.
    url.map(|url| Proxy::new(&url).map_err(|_| "HTTPS_PROXY or HTTP_PROXY is not a URL".to_owned()))
        .transpose()
}

/// A client that trusts `authorities`, or else the system's, and follows no redirect. `identity` is a
/// certificate and its key. All are PEM.
pub fn new(
    proxy: Option<Proxy>,
    authorities: Option<&[u8]>,
    identity: Option<(&[u8], &[u8])>,
) -> Result<Agent, String> {
    let of_system =
        || system_authorities().iter().map(|root| Certificate::from_der(root)).collect();
    let roots = authorities.map_or_else(of_system, certificates);
    if roots.is_empty() && authorities.is_some() {
        return Err("the CA bundle has no PEM certificate".to_owned());
    }
    let identity = identity.map(|(chain, key)| {
        PrivateKey::from_pem(key).map(|key| ClientCert::new_with_certs(&certificates(chain), key))
    });
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::new_with_certs(&roots))
        .client_cert(identity.transpose().map_err(|error| format!("the client's key: {error}"))?)
        .unversioned_rustls_crypto_provider(
            Arc::new(rustls::crypto::aws_lc_rs::default_provider()),
        );
    let config = Agent::config_builder()
        .proxy(proxy)
        .tls_config(tls.build())
        .user_agent(AGENT)
        .http_status_as_error(false)
        .max_redirects(0)
        .timeout_connect(Some(RESPONSE_TIMEOUT))
        .timeout_recv_response(Some(RESPONSE_TIMEOUT))
        .timeout_global(Some(REQUEST_TIMEOUT));
    Ok(config.build().new_agent())
}
