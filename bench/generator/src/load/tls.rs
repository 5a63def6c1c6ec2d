//! Builds TLS settings: a client's from etcd's flags or a kubeconfig, and those of the webhook.

use super::grpc::Endpoint;
use super::link::Tls;
use futures_rustls::TlsAcceptor;
use futures_rustls::rustls::crypto::aws_lc_rs;
use futures_rustls::rustls::pki_types::pem::PemObject;
use futures_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use futures_rustls::rustls::{CipherSuite, ClientConfig, RootCertStore, ServerConfig};
use mainstay_net::tls::AnyCertificate;
use std::path::PathBuf;
use std::sync::Arc;

/// The CA bundles of Debian, Fedora, openSUSE and Alpine.
const SYSTEM_BUNDLES: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// What a user configures about TLS.
#[derive(Default)]
pub struct TlsSettings {
    /// The trusted CAs as PEM; the system's if absent.
    pub authorities: Option<Vec<u8>>,
    /// The client certificate and its key as PEM.
    pub identity: Option<(Vec<u8>, Vec<u8>)>,
    /// Accept any server certificate.
    pub skip_verification: bool,
    /// The name expected in the server's certificate; the endpoint's host if absent.
    pub server_name: Option<String>,
}

impl TlsSettings {
    /// The settings of connections to `endpoint`.
    pub fn build(&self, endpoint: &Endpoint) -> Result<Tls, String> {
        let host = endpoint.authority().rsplit_once(':').map_or("", |(host, _)| host);
        let name = self.server_name.as_deref().unwrap_or(host.trim_matches(['[', ']']));
        let name = ServerName::try_from(name.to_owned())
            .map_err(|error| format!("server name {name:?}: {error}"))?;
        Ok(Tls { config: Arc::new(self.config()?), name })
    }

    fn config(&self) -> Result<ClientConfig, String> {
        // Prefer the cipher that Go's clients prefer, so that all servers use the same one.
        let mut provider = aws_lc_rs::default_provider();
        provider
            .cipher_suites
            .retain(|suite| suite.suite() != CipherSuite::TLS13_AES_128_GCM_SHA256);
        // Without AVX-512, `ring` decrypts twice as fast as AWS-LC.
        provider
            .cipher_suites
            .insert(0, rustls::crypto::ring::cipher_suite::TLS13_AES_128_GCM_SHA256);
        let provider = Arc::new(provider);
        let any_server = Arc::new(AnyCertificate(provider.clone()));
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| error.to_string())?;
        let builder = if self.skip_verification {
            builder.dangerous().with_custom_certificate_verifier(any_server)
        } else {
            builder.with_root_certificates(self.roots()?)
        };
        let mut config = match &self.identity {
            None => builder.with_no_client_auth(),
            Some((certificate, key)) => {
                let key = PrivateKeyDer::from_pem_slice(key)
                    .map_err(|error| format!("client key: {error}"))?;
                builder
                    .with_client_auth_cert(certificates(certificate, "client certificate")?, key)
                    .map_err(|error| format!("client certificate: {error}"))?
            }
        };
        config.alpn_protocols = vec![b"h2".to_vec()];
        Ok(config)
    }

    fn roots(&self) -> Result<RootCertStore, String> {
        let system = || {
            let named = std::env::var_os("SSL_CERT_FILE").map(PathBuf::from);
            let mut paths = named.into_iter().chain(SYSTEM_BUNDLES.map(PathBuf::from));
            paths.find_map(|path| std::fs::read(path).ok())
        };
        let pem = self.authorities.clone().or_else(system);
        let pem = pem.ok_or("no CA certificate is given, and the system has no CA bundle")?;
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates(&pem, "CA certificate")?);
        Ok(roots)
    }
}

/// A key of the curve P-256, which the servers generate too. rcgen's default is P-384, which costs more.
pub(crate) fn new_key() -> Result<rcgen::KeyPair, rcgen::Error> {
    rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// A new key and its certificate for the host `name`.
pub(crate) fn self_signed(name: &str) -> Result<rcgen::CertifiedKey<rcgen::KeyPair>, rcgen::Error> {
    let signing_key = new_key()?;
    let cert = rcgen::CertificateParams::new([name.to_owned()])?.self_signed(&signing_key)?;
    Ok(rcgen::CertifiedKey { cert, signing_key })
}

/// The TLS side of a server on 127.0.0.1, and its new self-signed certificate as PEM.
pub(crate) fn loopback_acceptor() -> Result<(TlsAcceptor, String), Box<dyn std::error::Error>> {
    let made = self_signed("127.0.0.1")?;
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![made.cert.der().clone()], key)?;
    Ok((Arc::new(config).into(), made.cert.pem()))
}

fn certificates(pem: &[u8], what: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    match CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>() {
        Ok(found) if found.is_empty() => Err(format!("{what}: no PEM certificate found")),
        result => result.map_err(|error| format!("{what}: {error}")),
    }
}
