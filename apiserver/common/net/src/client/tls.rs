//! Builds and caches rustls client configurations from PEM data.

use std::collections::{BTreeSet, HashMap};
use std::ffi::OsStr;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use rustls::client::WebPkiServerVerifier;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::SingleCertAndKey;
use rustls::{ClientConfig, RootCertStore};

use super::Failure;
use crate::limits;
use crate::tls::{
    AllowedNames, AnyCertificate, ServerVerifier, TlsPolicy, TrustStore, certificates,
    certified_key,
};

/// The TLS settings of a client. Requests with equal options share connections.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct TlsOptions {
    /// The CA bundle in PEM; `None` uses the system's.
    pub authorities: Option<Vec<u8>>,
    /// The client certificate in PEM; empty for none.
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
    /// The name to verify, if it differs from the URL's host.
    pub server_name: Option<String>,
    /// The common name that the server's certificate must have too.
    pub common_name: Option<String>,
    /// Skip certificate verification. Only for settings where Kubernetes allows it.
    pub unverified: bool,
    /// Offer HTTP/2. For gRPC, nothing else is offered.
    pub http2: bool,
}

impl TlsOptions {
    /// Checks that the certificates can be parsed, and that the key belongs to the client's.
    pub fn check(&self) -> Result<(), String> {
        let unverified = self.unverified || self.authorities.is_none();
        configuration(&TlsOptions { unverified, ..self.clone() }).map(drop)
    }
}

/// A cache of client configurations.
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

pub(super) fn configuration(options: &TlsOptions) -> Result<ClientConfig, String> {
    let provider = Arc::new(TlsPolicy::default().provider());
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .map_err(|error| format!("tls: {error}"))?
        .dangerous();
    let builder = if options.unverified {
        builder.with_custom_certificate_verifier(Arc::new(AnyCertificate(provider.clone())))
    } else {
        let given = match &options.authorities {
            None => system_roots()?,
            Some(pem) => certificates("the CA bundle", pem).map_err(|error| error.to_string())?,
        };
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(given.iter().cloned());
        let webpki = WebPkiServerVerifier::builder_with_provider(roots.into(), provider.clone());
        let webpki =
            webpki.build().map_err(|error| format!("tls: the CA bundle can't be used: {error}"))?;
        let trust = TrustStore::new(given, &[], provider.signature_verification_algorithms)?;
        let common_names = Vec::from_iter(options.common_name.clone());
        let allowed = AllowedNames { common_names, ..AllowedNames::default() };
        let verifier = ServerVerifier { webpki, trust, allowed };
        builder.with_custom_certificate_verifier(Arc::new(verifier))
    };
    let config = if options.certificate.is_empty() {
        builder.with_no_client_auth()
    } else {
        let chain = certificates("the client certificate", &options.certificate)
            .map_err(|error| error.to_string())?;
        let key = PrivateKeyDer::from_pem_slice(&options.key)
            .map_err(|error| format!("tls: no private key of the client certificate: {error}"))?;
        let own = certified_key(chain, key, &provider)
            .map_err(|error| format!("tls: the client certificate can't be used: {error}"))?;
        builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own)))
    };
    Ok(config)
}

/// The usual paths of the system CA bundle. As in Go, the first that exists is used.
const SYSTEM_BUNDLES: [&str; 5] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// The directories of further CAs, unless `SSL_CERT_DIR` names others.
const SYSTEM_DIRECTORIES: &str = "/etc/ssl/certs:/etc/pki/tls/certs";

pub(crate) fn system_bundle() -> Option<PathBuf> {
    let named = std::env::var_os("SSL_CERT_FILE").map(Into::into);
    let mut paths = named.into_iter().chain(SYSTEM_BUNDLES.map(PathBuf::from));
    paths.find(|path| std::fs::File::open(path).is_ok())
}

/// The distinct certificates in a bundle and in the files of a list of directories.
fn read_roots(bundle: Option<PathBuf>, directories: &OsStr) -> BTreeSet<Vec<u8>> {
    let entries =
        std::env::split_paths(directories).flat_map(std::fs::read_dir).flatten().flatten();
    let files =
        bundle.into_iter().chain(entries.map(|entry| entry.path()).filter(|path| path.is_file()));
    let mut roots = BTreeSet::new();
    for pem in files.flat_map(std::fs::read) {
        roots.extend(CertificateDer::pem_slice_iter(&pem).flatten().map(|root| root.to_vec()));
    }
    roots
}

/// The CAs that the system trusts, in DER. Read once: they change only with system packages.
pub fn system_authorities() -> &'static BTreeSet<Vec<u8>> {
    static ROOTS: OnceLock<BTreeSet<Vec<u8>>> = OnceLock::new();
    ROOTS.get_or_init(|| {
        let named = std::env::var_os("SSL_CERT_DIR").filter(|list| !list.is_empty());
        read_roots(system_bundle(), named.as_deref().unwrap_or(SYSTEM_DIRECTORIES.as_ref()))
    })
}

fn system_roots() -> Result<Vec<CertificateDer<'static>>, String> {
    let roots = system_authorities();
    if roots.is_empty() {
        Err("tls: failed to verify certificate: x509: certificate signed by unknown \
             authority (no CA bundle is given, and the system has none)"
            .to_owned())
    } else {
        Ok(roots.iter().map(|root| CertificateDer::from(&root[..])).collect())
    }
}
