//! Selects the server certificate by SNI.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::TlsError;
use super::config::certificates;
use super::signature::certified_key;

/// A certificate and key in PEM, and the names to serve it for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Named {
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
    /// Lowercase; `*.` matches one label. If empty, the certificate's own DNS names are used.
    pub names: Vec<String>,
}

/// The certificates of a listener.
#[derive(Debug)]
pub(super) struct ByName {
    /// Used without SNI, or when no other certificate matches.
    default_key: Arc<CertifiedKey>,
    named: Vec<(Vec<String>, Arc<CertifiedKey>)>,
}

impl ByName {
    pub(super) fn new(
        default_key: CertifiedKey,
        named: &[Named],
        provider: &CryptoProvider,
    ) -> Result<ByName, TlsError> {
        let read = |one: &Named| {
            let what = "a certificate of --tls-sni-cert-key";
            let chain = certificates(what, &one.certificate)?;
            let key = PrivateKeyDer::from_pem_slice(&one.key)
                .map_err(|error| TlsError::Key { what, reason: error.to_string() })?;
            let names = if one.names.is_empty() { names_in(&chain[0]) } else { one.names.clone() };
            Ok((names, Arc::new(certified_key(chain, key, provider)?)))
        };
        let named = named.iter().map(read).collect::<Result<_, TlsError>>()?;
        Ok(ByName { default_key: Arc::new(default_key), named })
    }

    /// An exact name beats a wildcard, and an earlier certificate beats a later one.
    fn find(&self, name: &str) -> &Arc<CertifiedKey> {
        let name = name.trim_end_matches('.').to_ascii_lowercase();
        let pattern = name.split_once('.').map(|(_, domain)| format!("*.{domain}"));
        let of = |expected: &str| {
            self.named.iter().find(|(names, _)| names.iter().any(|one| one == expected))
        };
        let found = of(&name).or_else(|| of(pattern.as_deref()?));
        found.map_or(&self.default_key, |(_, key)| key)
    }
}

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.find(hello.server_name().unwrap_or_default()).clone())
    }
}

/// The DNS names of a certificate.
fn names_in(certificate: &[u8]) -> Vec<String> {
    let Ok((_, certificate)) = X509Certificate::from_der(certificate) else { return Vec::new() };
    let Ok(Some(found)) = certificate.subject_alternative_name() else { return Vec::new() };
    let names = found.value.general_names.iter().filter_map(|name| match name {
        GeneralName::DNSName(name) => Some(name.to_ascii_lowercase()),
        _ => None,
    });
    names.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::TlsPolicy;

    fn made(names: &[&str]) -> Named {
        let names = names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
        let made = rcgen::generate_simple_self_signed(names).expect("a certificate");
        Named {
            certificate: made.cert.pem().into_bytes(),
            key: made.signing_key.serialize_pem().into_bytes(),
            names: Vec::new(),
        }
    }

    #[test]
    fn certificates_are_selected_by_sni() {
        let provider = TlsPolicy::default().provider();
        let default_key = made(&["usual.example"]);
        let named = [
            made(&["a.example", "*.wild.example"]),
            Named { names: vec!["b.example".to_owned()], ..made(&["c.example"]) },
            made(&["x.wild.example"]),
        ];
        let chain = certificates("it", &default_key.certificate).expect("a chain");
        let key = PrivateKeyDer::from_pem_slice(&default_key.key).expect("a key");
        let default_key = CertifiedKey::from_der(chain, key, &provider).expect("a pair");
        let all = ByName::new(default_key, &named, &provider).expect("good certificates");
        for (name, expected) in [
            ("a.example", Some(0)),
            ("A.Example.", Some(0)),
            ("b.example", Some(1)),
            ("c.example", None),
            ("y.wild.example", Some(0)),
            ("x.wild.example", Some(2)),
            ("y.x.wild.example", None),
            ("wild.example", None),
            ("", None),
        ] {
            let found = all.find(name);
            let index = all.named.iter().position(|(_, key)| Arc::ptr_eq(key, found));
            assert_eq!(index, expected, "{name}");
        }
    }
}
