//! Restricts verified certificates to an allowlist of names.

use rustls::pki_types::CertificateDer;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::{Subject, host_name};

/// The subject's common name. As in Go, the last one counts if there are several, so that the
/// allowlist and the user name agree.
pub fn common_name(certificate: &CertificateDer<'_>) -> Option<String> {
    let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
    Subject::decode(certificate.subject())?.common_names.pop()
}

/// The subject's organizations, which Kubernetes takes as the user's groups.
pub fn organizations(certificate: &CertificateDer<'_>) -> Option<Vec<String>> {
    let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
    Some(Subject::decode(certificate.subject())?.organizations)
}

/// A certificate must have one of these names. If both lists are empty, any name is allowed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AllowedNames {
    /// Common names, matched exactly.
    pub common_names: Vec<String>,
    /// DNS names and IP addresses, matched against subject alternative names, including wildcards.
    pub host_names: Vec<String>,
}

impl AllowedNames {
    pub fn is_empty(&self) -> bool {
        self.common_names.is_empty() && self.host_names.is_empty()
    }

    pub(super) fn allow(&self, certificate: &CertificateDer<'_>) -> bool {
        self.allow_common_name(certificate) || self.allow_host_name(certificate)
    }

    fn allow_common_name(&self, certificate: &CertificateDer<'_>) -> bool {
        let name = common_name(certificate);
        name.is_some_and(|name| self.common_names.contains(&name))
    }

    fn allow_host_name(&self, certificate: &CertificateDer<'_>) -> bool {
        let Ok((_, certificate)) = X509Certificate::from_der(certificate) else { return false };
        self.host_names.iter().any(|allowed| host_name::verify(&certificate, allowed).is_ok())
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, KeyPair};

    use super::*;

    #[test]
    fn the_last_common_name_is_the_name() {
        let key = KeyPair::generate().expect("a key");
        // The common name by OID, so that rcgen emits it a second time.
        let by_number = || DnType::CustomDnType(vec![2, 5, 4, 3]);
        for (names, expected) in [
            (&[][..], None),
            (&[(DnType::CommonName, "one")], Some("one")),
            (&[(DnType::CommonName, "root"), (by_number(), "app")], Some("app")),
            (&[(by_number(), "app"), (DnType::CommonName, "root")], Some("root")),
        ] {
            let mut parameters = CertificateParams::default();
            parameters.distinguished_name = rcgen::DistinguishedName::new();
            for (kind, name) in names {
                parameters.distinguished_name.push(kind.clone(), *name);
            }
            let made = parameters.self_signed(&key).expect("a certificate");
            assert_eq!(common_name(made.der()).as_deref(), expected, "{names:?}");
            let allowed = |name: &str| {
                let common_names = vec![name.to_owned()];
                AllowedNames { common_names, ..Default::default() }.allow(made.der())
            };
            for (_, name) in names {
                assert_eq!(allowed(name), Some(*name) == expected, "{names:?}, {name}");
            }
        }
        assert_eq!(common_name(&CertificateDer::from(vec![1, 2, 3])), None);
    }

    #[test]
    fn a_certificate_needs_one_of_the_names() {
        let names = ["node.example", "*.wild.example", "10.1.2.3"].map(str::to_owned);
        let mut parameters = CertificateParams::new(names).expect("good names");
        parameters.distinguished_name.push(DnType::CommonName, "apiserver");
        let key = KeyPair::generate().expect("a key");
        let made = parameters.self_signed(&key).expect("a certificate");
        let certificate = made.der();
        for (common_names, host_names, expected) in [
            (&["apiserver"][..], &[][..], true),
            (&["other", "apiserver"], &[], true),
            (&["API" /* letter by letter */, "api"], &[], false),
            (&[], &["apiserver"], false),
            (&[], &["node.example"], true),
            (&[], &["a.wild.example"], true),
            (&[], &["a.b.wild.example"], false),
            (&[], &["10.1.2.3"], true),
            (&[], &["10.1.2.4", "not a name"], false),
        ] {
            let owned = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
            let allowed =
                AllowedNames { common_names: owned(common_names), host_names: owned(host_names) };
            assert_eq!(allowed.allow(certificate), expected, "{allowed:?}");
        }
        let allowed = AllowedNames { common_names: vec!["a".to_owned()], ..Default::default() };
        assert!(!allowed.allow(&CertificateDer::from(vec![1, 2, 3])), "no certificate at all");
    }
}
