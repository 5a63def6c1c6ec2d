//! Certificates and keys for a connection to a server.

use std::path::Path;
use std::sync::Arc;

use futures_rustls::TlsConnector;
use mainstay_credentials::kubeconfig::Endpoint;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};

use super::{Access, CERTIFICATE_ADVICE};
use crate::failure::Failure;
use crate::kube_client;

/// The ALPN name of HTTP/2.
const HTTP2: &[u8] = b"h2";

/// A connector that trusts `--cacert` and presents `--cert`.
pub(super) fn connector(access: &Access) -> Result<TlsConnector, Failure> {
    let Some(authority) = &access.cacert else {
        return Err(Failure::other(format!(
            "https needs --cacert, the CA that signed the server's certificate. {CERTIFICATE_ADVICE}"
        )));
    };
    let mut roots = RootCertStore::empty();
    for certificate in certificates(authority)? {
        roots.add(certificate).map_err(|error| named(authority, error))?;
    }
    with_files(roots, access.cert.as_deref().zip(access.key.as_deref()))
}

/// A connector with the CA and the client certificate of a kubeconfig.
pub(super) fn connector_of(endpoint: &Endpoint) -> Result<TlsConnector, Failure> {
    kube_client::check_verification(endpoint).map_err(Failure::other)?;
    let Some(authority) = &endpoint.authorities else {
        return Err(Failure::other(
            "the kubeconfig has no certificate-authority, with which to verify the server",
        ));
    };
    let source = Path::new("the kubeconfig's client certificate");
    let identity = (!endpoint.certificate.is_empty()).then(|| {
        let chain = CertificateDer::pem_slice_iter(&endpoint.certificate).flatten().collect();
        PrivateKeyDer::from_pem_slice(&endpoint.key).map(|key| (source, chain, key))
    });
    with_roots(roots_of(authority), identity.transpose().map_err(|error| named(source, error))?)
}

fn read_pem(path: &Path) -> Result<String, Failure> {
    mainstay_text::read_ascii(path).map_err(|error| named(path, error))
}

fn roots_of(authority: &[u8]) -> RootCertStore {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(authority).flatten());
    roots
}

fn with_files(
    roots: RootCertStore,
    identity: Option<(&Path, &Path)>,
) -> Result<TlsConnector, Failure> {
    let Some((certificate, key)) = identity else { return with_roots(roots, None) };
    let secret = PrivateKeyDer::from_pem_slice(read_pem(key)?.as_bytes())
        .map_err(|error| named(key, error))?;
    with_roots(roots, Some((certificate, certificates(certificate)?, secret)))
}

/// `identity` begins with where it comes from.
fn with_roots(
    roots: RootCertStore,
    identity: Option<(&Path, Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)>,
) -> Result<TlsConnector, Failure> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(Failure::other)?
        .with_root_certificates(roots);
    let mut config = match identity {
        Some((source, chain, key)) => {
            builder.with_client_auth_cert(chain, key).map_err(|error| named(source, error))?
        }
        None => builder.with_no_client_auth(),
    };
    config.alpn_protocols = vec![HTTP2.to_vec()];
    Ok(TlsConnector::from(Arc::new(config)))
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, Failure> {
    let found: Result<Vec<_>, _> =
        CertificateDer::pem_slice_iter(read_pem(path)?.as_bytes()).collect();
    match found.map_err(|error| named(path, error))? {
        found if found.is_empty() => Err(named(path, "there is no certificate in it")),
        found => Ok(found),
    }
}

fn named(path: &Path, error: impl std::fmt::Display) -> Failure {
    Failure::other(format!("{}: {error}", path.display()))
}
