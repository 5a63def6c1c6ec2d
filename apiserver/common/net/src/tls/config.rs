//! Builds rustls configurations from PEM data.

use std::sync::Arc;

use mainstay_runtime::timer;
use rustls::RootCertStore;
use rustls::client::WebPkiServerVerifier;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer};
use rustls::server::NoServerSessionStorage;
use rustls::sign::SingleCertAndKey;

use super::TlsError;
use super::allow::AllowedNames;
use super::chain::TrustStore;
use super::client_verifier::{ClientAuth, ClientVerifier, HandshakeVerifier};
use super::named::{ByName, Named};
use super::policy::{Curve, TlsPolicy, restrict_curves};
use super::server_verifier::ServerVerifier;
use super::signature::certified_key;
use super::tickets::Tickets;

/// The certificates and keys of a TLS listener, in PEM.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Material {
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
    /// Further certificates, selected by SNI.
    pub named: Vec<Named>,
    /// CA bundles for client certificates. Without any, no client certificate is requested.
    pub client_authorities: Vec<Vec<u8>>,
    /// Certificate revocation lists in PEM, or a single one in DER.
    pub revoked: Option<Vec<u8>>,
}

/// TLS settings that are fixed while the server runs.
#[derive(Debug, Clone, Default)]
pub struct Rules {
    pub policy: TlsPolicy,
    /// Refuse clients without a certificate (etcd's `--client-cert-auth`). Otherwise they connect
    /// anonymously.
    pub client_required: bool,
    pub allowed: AllowedNames,
    /// Offer only HTTP/1.1.
    pub without_http2: bool,
}

/// A server configuration for HTTP/2 and HTTP/1.1.
pub fn server_config(
    material: &Material,
    rules: &Rules,
) -> Result<Arc<rustls::ServerConfig>, TlsError> {
    let mode = if rules.client_required { ClientAuth::Required } else { ClientAuth::Optional };
    config_with_verifier(material, rules, &[], verifier(material, rules, mode)?)
}

fn verifier(
    material: &Material,
    rules: &Rules,
    mode: ClientAuth,
) -> Result<Option<HandshakeVerifier>, TlsError> {
    if material.client_authorities.is_empty() {
        return Ok(None);
    }
    Ok(Some(HandshakeVerifier { verifier: Arc::new(ClientVerifier::new(material, rules)?), mode }))
}

/// A server configuration that verifies client certificates after the handshake, so that a client
/// with an unusable one can still present a token.
#[derive(Debug)]
pub struct DeferredConfig {
    pub(super) config: Arc<rustls::ServerConfig>,
    /// `None` without a CA; no certificate is requested then.
    pub(super) verifier: Option<Arc<ClientVerifier>>,
}

impl DeferredConfig {
    pub(super) fn with_curves(
        material: &Material,
        rules: &Rules,
        curves: &[Curve],
    ) -> Result<Arc<DeferredConfig>, TlsError> {
        let handshake = verifier(material, rules, ClientAuth::Deferred)?;
        let verifier = handshake.as_ref().map(|handshake| handshake.verifier.clone());
        let config = config_with_verifier(material, rules, curves, handshake)?;
        Ok(Arc::new(DeferredConfig { config, verifier }))
    }
}

fn config_with_verifier(
    material: &Material,
    rules: &Rules,
    curves: &[Curve],
    verifier: Option<HandshakeVerifier>,
) -> Result<Arc<rustls::ServerConfig>, TlsError> {
    let mut provider = rules.policy.provider();
    restrict_curves(&mut provider, curves);
    let provider = Arc::new(provider);
    let builder = rustls::ServerConfig::builder_with_provider(provider.clone())
        .with_protocol_versions(&rules.policy.versions()?)?;
    let builder = match verifier {
        None => builder.with_no_client_auth(),
        Some(verifier) => builder.with_client_cert_verifier(Arc::new(verifier)),
    };
    let chain = certificates("the server certificate", &material.certificate)?;
    let usual = certified_key(chain, key("the server key", material)?, &provider)?;
    let all = ByName::new(usual, &material.named, &provider)?;
    let mut config = builder.with_cert_resolver(Arc::new(all));
    config.ticketer = Arc::new(Tickets::new(timer::monotonic_ms));
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    if rules.without_http2 {
        config.alpn_protocols.remove(0);
    }
    Ok(Arc::new(config))
}

/// A client configuration that presents the certificate and verifies servers against the same CAs.
pub fn client_config(
    material: &Material,
    rules: &Rules,
) -> Result<Arc<rustls::ClientConfig>, TlsError> {
    let provider = Arc::new(rules.policy.provider());
    let builder = rustls::ClientConfig::builder_with_provider(provider.clone())
        .with_protocol_versions(&rules.policy.versions()?)?;
    let roots = Arc::new(authorities(material)?);
    let webpki = WebPkiServerVerifier::builder_with_provider(roots, provider.clone())
        .with_crls(revocation_lists(material)?)
        .allow_unknown_revocation_status()
        .build()?;
    let trust = trust_store(material, &provider)?;
    let verifier = ServerVerifier { webpki, trust, allowed: rules.allowed.clone() };
    let builder = builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier));
    let chain = certificates("the client certificate", &material.certificate)?;
    let own = certified_key(chain, key("the client key", material)?, &provider)?;
    Ok(Arc::new(builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own)))))
}

fn key(what: &'static str, material: &Material) -> Result<PrivateKeyDer<'static>, TlsError> {
    PrivateKeyDer::from_pem_slice(&material.key)
        .map_err(|error| TlsError::Key { what, reason: error.to_string() })
}

/// The CAs for client certificates.
pub(crate) fn authorities(material: &Material) -> Result<RootCertStore, TlsError> {
    let mut roots = RootCertStore::empty();
    for pem in &material.client_authorities {
        for certificate in certificates("the client CA", pem)? {
            roots.add(certificate)?;
        }
    }
    Ok(roots)
}

/// The CAs and revocation lists of `material`.
pub(super) fn trust_store(
    material: &Material,
    provider: &CryptoProvider,
) -> Result<TrustStore, TlsError> {
    let mut roots = Vec::new();
    for pem in &material.client_authorities {
        roots.extend(certificates("the client CA", pem)?);
    }
    let algorithms = provider.signature_verification_algorithms;
    TrustStore::new(roots, &revocation_lists(material)?, algorithms).map_err(TlsError::Revoked)
}

/// Parses the certificates of a PEM file; fails if there is none.
pub fn certificates(
    what: &'static str,
    pem: &[u8],
) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let refuse = |reason: String| TlsError::Certificates { what, reason };
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let found = found.map_err(|error| refuse(error.to_string()))?;
    if found.is_empty() { Err(refuse("no CERTIFICATE section".to_owned())) } else { Ok(found) }
}

pub(super) fn revocation_lists(
    material: &Material,
) -> Result<Vec<CertificateRevocationListDer<'static>>, TlsError> {
    let Some(bytes) = &material.revoked else { return Ok(Vec::new()) };
    // DER begins with a SEQUENCE.
    if bytes.first() == Some(&0x30) {
        return Ok(vec![CertificateRevocationListDer::from(bytes.clone())]);
    }
    let found: Result<Vec<_>, _> = CertificateRevocationListDer::pem_slice_iter(bytes).collect();
    match found {
        Ok(lists) if lists.is_empty() => {
            Err(TlsError::Revoked("no X509 CRL section in its PEM data".to_owned()))
        }
        Ok(lists) => Ok(lists),
        Err(error) => Err(TlsError::Revoked(error.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn material() -> Material {
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        Material {
            certificate: made.cert.pem().into_bytes(),
            key: made.signing_key.serialize_pem().into_bytes(),
            ..Material::default()
        }
    }

    #[test]
    fn a_configuration_offers_http2_first() {
        let good = material();
        let with_clients =
            Material { client_authorities: vec![good.certificate.clone()], ..good.clone() };
        for material in [good, with_clients] {
            let config = server_config(&material, &Rules::default()).unwrap();
            assert_eq!(config.alpn_protocols, [b"h2".to_vec(), b"http/1.1".to_vec()]);
            let rules = Rules { without_http2: true, ..Rules::default() };
            let config = server_config(&material, &rules).unwrap();
            assert_eq!(config.alpn_protocols, [b"http/1.1".to_vec()]);
        }
    }

    #[test]
    fn errors_name_the_bad_file() {
        let good = material();
        let authorities = vec![good.certificate.clone()];
        let revoked = |list: &[u8]| Material {
            revoked: Some(list.to_vec()),
            client_authorities: authorities.clone(),
            ..good.clone()
        };
        for (material, expected) in [
            (Material { certificate: Vec::new(), ..good.clone() }, "the server certificate"),
            (Material { key: b"nonsense".to_vec(), ..good.clone() }, "the server key"),
            (
                Material { client_authorities: vec![b"-----BEGIN".to_vec()], ..good.clone() },
                "the client CA",
            ),
            (revoked(b"nonsense"), "revocation list"),
            (revoked(b"0\x03\x02\x01\x05"), "client CA can't be used"),
            (Material { key: super::tests::material().key, ..good.clone() }, "can't be used"),
        ] {
            let error = server_config(&material, &Rules::default()).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}, not {expected}");
        }
    }
}
