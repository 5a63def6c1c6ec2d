//! Who is trusted, and what is shown: from PEM texts to configurations, made once for each.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use rustls::client::WebPkiServerVerifier;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};

use super::Failure;
use super::verify::Verifier;
use crate::limits;
use crate::tls::{AnyCertificate, TlsPolicy, certificates};

/// How a server proves who it is, and how this one does. Plain data: equal ones share connections.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct TlsOptions {
    /// Certificates that vouch for the server, PEM. Those of the system when `None`.
    pub authorities: Option<Vec<u8>>,
    /// What to show to a server that asks who we are, PEM; empty for nothing.
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
    /// The name that the certificate has to be for, when it is not the URL's host.
    pub server_name: Option<String>,
    /// Take any certificate. Only where Kubernetes lets somebody ask for it.
    pub unverified: bool,
    /// Speak HTTP/2, as gRPC does.
    pub http2: bool,
}

/// Configurations that are in use.
#[derive(Default)]
pub(super) struct Configurations(HashMap<Arc<TlsOptions>, Arc<ClientConfig>>);

impl Configurations {
    pub(super) fn get(&mut self, options: &Arc<TlsOptions>) -> Result<Arc<ClientConfig>, Failure> {
        if let Some(known) = self.0.get(options) {
            return Ok(known.clone());
        }
        let made = Arc::new(configuration(options).map_err(Failure::Tls)?);
        if self.0.len() >= limits::CLIENT_CONFIGURATIONS {
            self.0.clear();
        }
        self.0.insert(options.clone(), made.clone());
        Ok(made)
    }
}

fn configuration(options: &TlsOptions) -> Result<ClientConfig, String> {
    let provider = Arc::new(TlsPolicy::default().provider());
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .map_err(|error| format!("tls: {error}"))?
        .dangerous();
    let builder = if options.unverified {
        builder.with_custom_certificate_verifier(Arc::new(AnyCertificate(provider)))
    } else {
        let (roots, given) = match &options.authorities {
            None => (system_roots()?, Vec::new()),
            Some(pem) => {
                let given =
                    certificates("the CA bundle", pem).map_err(|error| error.to_string())?;
                let mut roots = RootCertStore::empty();
                roots.add_parsable_certificates(given.iter().cloned());
                (Arc::new(roots), given)
            }
        };
        let inner = WebPkiServerVerifier::builder_with_provider(roots, provider).build();
        let inner = inner.map_err(|error| format!("tls: the CA bundle can't be used: {error}"))?;
        builder.with_custom_certificate_verifier(Arc::new(Verifier { inner, given }))
    };
    let mut config = if options.certificate.is_empty() {
        builder.with_no_client_auth()
    } else {
        let chain = certificates("the client certificate", &options.certificate)
            .map_err(|error| error.to_string())?;
        let key = PrivateKeyDer::from_pem_slice(&options.key)
            .map_err(|error| format!("tls: no private key of the client certificate: {error}"))?;
        let built = builder.with_client_auth_cert(chain, key);
        built.map_err(|error| format!("tls: the client certificate can't be used: {error}"))?
    };
    let protocol = if options.http2 { &b"h2"[..] } else { b"http/1.1" };
    config.alpn_protocols = vec![protocol.to_vec()];
    Ok(config)
}

/// Where systems keep the authorities that they trust; the first one that is there counts, as in Go.
const SYSTEM_BUNDLES: [&str; 5] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// Read once: a megabyte at most, and it changes with the system's packages.
fn system_roots() -> Result<Arc<RootCertStore>, String> {
    static ROOTS: OnceLock<Arc<RootCertStore>> = OnceLock::new();
    let roots = ROOTS.get_or_init(|| {
        let named = std::env::var("SSL_CERT_FILE").ok();
        let places = named.as_deref().into_iter().chain(SYSTEM_BUNDLES);
        let pem = places.filter_map(|path| std::fs::read(path).ok()).next().unwrap_or_default();
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&pem).flatten());
        Arc::new(roots)
    });
    match roots.is_empty() {
        true => Err("tls: failed to verify certificate: x509: certificate signed by unknown \
                     authority (no CA bundle is given, and the system has none)"
            .to_owned()),
        false => Ok(roots.clone()),
    }
}
