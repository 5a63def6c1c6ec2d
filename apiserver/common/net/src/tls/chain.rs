//! Certificate path validation by the rules of Go's crypto/x509.
//!
//! webpki refuses certificates that etcd and kube-apiserver accept, and that plain `openssl`
//! commands produce: version 1, a leaf marked as a CA, `anyExtendedKeyUsage`, and critical
//! certificate policies. A chain that webpki refuses is therefore validated again here, from the
//! start. Signatures use webpki's algorithms, so SHA-1 and RSA below 2048 bits stay refused.

use std::ops::Range;

use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, UnixTime};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use x509_parser::extensions::ParsedExtension;
use x509_parser::prelude::{CertificateRevocationList, FromDer, X509Certificate, X509Version};

use super::signature;
use crate::limits::{CHAIN_INTERMEDIATES, CHAIN_SIGNATURES};

/// The extended key usage that a chain must allow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Usage {
    Client,
    Server,
}

/// Why a chain is invalid, in Go's words where it has some.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ChainError {
    #[error("x509: malformed certificate")]
    Malformed,
    #[error("x509: certificate has expired or is not yet valid: {0}")]
    Validity(String),
    #[error("x509: certificate signed by unknown authority")]
    UnknownAuthority,
    #[error("x509: certificate specifies an incompatible key usage")]
    Usage,
    #[error("x509: certificate is not authorized to sign other certificates")]
    NotAuthority,
    #[error("x509: too many intermediates for path length constraint")]
    PathLength,
    #[error("x509: a root or intermediate certificate is not authorized to sign for this name")]
    NameConstraints,
    #[error("x509: unhandled critical extension")]
    CriticalExtension,
    #[error("x509: certificate is revoked")]
    Revoked,
    #[error("x509: RSA key of {0} bits is too weak, at least 2048 are required")]
    WeakKey(usize),
}

/// Trusted CAs and their revocations.
#[derive(Debug)]
pub(crate) struct TrustStore {
    roots: Vec<CertificateDer<'static>>,
    pub(super) root_validities: Vec<Range<i64>>,
    /// Issuer names and serial numbers.
    revoked: Vec<(Vec<u8>, Vec<u8>)>,
    pub(crate) algorithms: WebPkiSupportedAlgorithms,
}

struct Certificate<'a> {
    der: &'a [u8],
    parsed: X509Certificate<'a>,
}

impl<'a> Certificate<'a> {
    fn parse(der: &'a CertificateDer<'_>) -> Option<Certificate<'a>> {
        let der: &[u8] = der;
        let (rest, parsed) = X509Certificate::from_der(der).ok()?;
        rest.is_empty().then_some(Certificate { der, parsed })
    }
}

/// The Unix seconds in which a certificate is valid.
pub(super) fn validity(certificate: &CertificateDer<'_>) -> Option<Range<i64>> {
    let parsed = Certificate::parse(certificate)?.parsed;
    Some(parsed.validity().not_before.timestamp()..parsed.validity().not_after.timestamp() + 1)
}

impl TrustStore {
    /// # Errors
    /// A revocation list cannot be parsed.
    pub(crate) fn new(
        roots: Vec<CertificateDer<'static>>,
        lists: &[CertificateRevocationListDer<'static>],
        algorithms: WebPkiSupportedAlgorithms,
    ) -> Result<TrustStore, String> {
        let mut revoked = Vec::new();
        for list in lists {
            let parsed = CertificateRevocationList::from_der(list);
            let (_, list) = parsed.map_err(|error| error.to_string())?;
            for entry in list.iter_revoked_certificates() {
                revoked.push((list.issuer().as_raw().to_vec(), entry.raw_serial().to_vec()));
            }
        }
        let root_validities = roots.iter().filter_map(validity).collect();
        Ok(TrustStore { roots, root_validities, revoked, algorithms })
    }

    /// Checks that `leaf` chains to a root, or is one. Does not check its names.
    pub(crate) fn verify(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        usage: Usage,
        now: UnixTime,
    ) -> Result<(), ChainError> {
        let leaf = Certificate::parse(leaf).ok_or(ChainError::Malformed)?;
        let roots: Vec<_> = self.roots.iter().filter_map(Certificate::parse).collect();
        let intermediates = intermediates.iter().take(CHAIN_INTERMEDIATES);
        let intermediates: Vec<_> = intermediates.filter_map(Certificate::parse).collect();
        let mut search = Search {
            store: self,
            roots: &roots,
            intermediates: &intermediates,
            usage,
            now: i64::try_from(now.as_secs()).unwrap_or(i64::MAX),
            has_names: !matches!(leaf.parsed.subject_alternative_name(), Ok(None)),
            signatures_left: CHAIN_SIGNATURES,
        };
        search.check(&leaf.parsed)?;
        if roots.iter().any(|root| root.der == leaf.der) {
            return Ok(());
        }
        search.find_issuer(&leaf, 0)
    }
}

/// A depth-first search for a path to a root.
struct Search<'a> {
    store: &'a TrustStore,
    roots: &'a [Certificate<'a>],
    intermediates: &'a [Certificate<'a>],
    usage: Usage,
    now: i64,
    /// The leaf has subject alternative names.
    has_names: bool,
    signatures_left: usize,
}

impl Search<'_> {
    /// `depth` is the number of intermediates on the path so far, including `child` if it is one.
    fn find_issuer(&mut self, child: &Certificate<'_>, depth: usize) -> Result<(), ChainError> {
        let mut error = ChainError::UnknownAuthority;
        let roots = self.roots.iter().map(|root| (root, true));
        for (issuer, is_root) in roots.chain(self.intermediates.iter().map(|one| (one, false))) {
            let is_named = issuer.parsed.subject().as_raw() == child.parsed.issuer().as_raw();
            if !is_named || issuer.der == child.der || self.signatures_left == 0 {
                continue;
            }
            self.signatures_left -= 1;
            if let Some(bits) = signature::weak_key_bits(&issuer.parsed) {
                error = ChainError::WeakKey(bits);
                continue;
            }
            let algorithms = self.store.algorithms.all;
            if !signature::is_issued_by(child.der, &child.parsed, &issuer.parsed, algorithms) {
                continue;
            }
            let checked = self.check_issuer(&issuer.parsed, is_root, depth);
            match checked
                .and_then(|()| if is_root { Ok(()) } else { self.find_issuer(issuer, depth + 1) })
            {
                Ok(()) => return Ok(()),
                Err(cause) => error = cause,
            }
        }
        Err(error)
    }

    /// The rules for every certificate of a path.
    fn check(&self, certificate: &X509Certificate<'_>) -> Result<(), ChainError> {
        check_validity(certificate, self.now)?;
        if let Some(bits) = signature::weak_key_bits(certificate) {
            return Err(ChainError::WeakKey(bits));
        }
        for extension in certificate.extensions() {
            match extension.parsed_extension() {
                ParsedExtension::ParseError { .. } => return Err(ChainError::Malformed),
                ParsedExtension::BasicConstraints(_)
                | ParsedExtension::KeyUsage(_)
                | ParsedExtension::ExtendedKeyUsage(_)
                | ParsedExtension::SubjectAlternativeName(_)
                | ParsedExtension::NameConstraints(_)
                | ParsedExtension::CertificatePolicies(_) => {}
                _ if extension.critical => return Err(ChainError::CriticalExtension),
                _ => {}
            }
        }
        let usages = certificate.extended_key_usage().map_err(|_| ChainError::Malformed)?;
        let is_allowed = usages.is_none_or(|usages| match self.usage {
            Usage::Client => usages.value.any || usages.value.client_auth,
            Usage::Server => usages.value.any || usages.value.server_auth,
        });
        if !is_allowed {
            return Err(ChainError::Usage);
        }
        let issuer = certificate.issuer().as_raw();
        let serial = certificate.raw_serial();
        if self.store.revoked.iter().any(|entry| entry.0 == issuer && entry.1 == serial) {
            Err(ChainError::Revoked)
        } else {
            Ok(())
        }
    }

    fn check_issuer(
        &self,
        issuer: &X509Certificate<'_>,
        is_root: bool,
        depth: usize,
    ) -> Result<(), ChainError> {
        self.check(issuer)?;
        let constraints = issuer.basic_constraints().map_err(|_| ChainError::Malformed)?;
        let key_usage = issuer.key_usage().map_err(|_| ChainError::Malformed)?;
        // Version 1 cannot say that it is a CA, so it signs only where it is trusted explicitly.
        let is_authority = match &constraints {
            Some(constraints) => constraints.value.ca,
            None => is_root && issuer.version() != X509Version::V3,
        };
        if !is_authority || key_usage.is_some_and(|usage| !usage.value.key_cert_sign()) {
            return Err(ChainError::NotAuthority);
        }
        let limit = constraints.and_then(|constraints| constraints.value.path_len_constraint);
        if limit.is_some_and(|limit| depth > limit as usize) {
            return Err(ChainError::PathLength);
        }
        // Only webpki evaluates name constraints, so a constrained leaf with names has to pass there.
        if self.has_names && !matches!(issuer.name_constraints(), Ok(None)) {
            return Err(ChainError::NameConstraints);
        }
        Ok(())
    }
}

/// Checks the validity period at `now`, in Unix seconds.
pub(crate) fn check_validity(
    certificate: &X509Certificate<'_>,
    now: i64,
) -> Result<(), ChainError> {
    let validity = certificate.validity();
    let from = validity.not_before.timestamp();
    let to = validity.not_after.timestamp();
    let (relation, bound) = match () {
        () if now > to => ("after", to),
        () if now < from => ("before", from),
        () => return Ok(()),
    };
    let text = |seconds| {
        let time = OffsetDateTime::from_unix_timestamp(seconds).ok();
        time.and_then(|time| time.format(&Rfc3339).ok()).unwrap_or_default()
    };
    Err(ChainError::Validity(format!("current time {} is {relation} {}", text(now), text(bound))))
}

#[cfg(test)]
mod tests {
    use rcgen::{
        BasicConstraints, CertificateParams, CertifiedIssuer, CustomExtension, DnType,
        ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, KeyPair, KeyUsagePurpose, NameConstraints,
    };

    use super::*;
    use crate::tls::TlsPolicy;

    type Issued = CertifiedIssuer<'static, KeyPair>;
    type Edit = fn(&mut CertificateParams);

    fn issue(name: &str, issuer: Option<&Issued>, edit: Edit) -> Issued {
        let mut parameters = CertificateParams::new(["a.test".to_owned()]).unwrap();
        parameters.distinguished_name.push(DnType::CommonName, name);
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        edit(&mut parameters);
        let key = KeyPair::generate().unwrap();
        match issuer {
            None => CertifiedIssuer::self_signed(parameters, key).unwrap(),
            Some(issuer) => CertifiedIssuer::signed_by(parameters, key, issuer).unwrap(),
        }
    }

    fn store(root: &Issued) -> TrustStore {
        let algorithms = TlsPolicy::default().provider().signature_verification_algorithms;
        TrustStore::new(vec![root.der().clone()], &[], algorithms).unwrap()
    }

    fn verify(store: &TrustStore, leaf: &Issued, others: &[&Issued]) -> Result<(), ChainError> {
        let others: Vec<_> = others.iter().map(|one| one.der().clone()).collect();
        store.verify(leaf.der(), &others, Usage::Client, UnixTime::now())
    }

    #[test]
    fn every_link_of_a_chain_is_checked() {
        let none: Edit = |_| {};
        let expired: Edit = |it| it.not_after = rcgen::date_time_ymd(2001, 1, 1);
        let early: Edit = |it| it.not_before = rcgen::date_time_ymd(2999, 1, 1);
        let any: Edit = |it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::Any];
        let server: Edit = |it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let no_ca: Edit = |it| it.is_ca = IsCa::ExplicitNoCa;
        let unmarked: Edit = |it| it.is_ca = IsCa::NoCa;
        let no_signing: Edit = |it| it.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        let last: Edit = |it| it.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        let constrained: Edit = |it| {
            let permitted_subtrees = vec![GeneralSubtree::DnsName("b.test".to_owned())];
            let excluded_subtrees = Vec::new();
            it.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees });
        };
        fn critical(parameters: &mut CertificateParams, oid: &[u64]) {
            // A sequence with the policy 1.2.3.
            let content = vec![0x30, 6, 0x30, 4, 6, 2, 0x2a, 3];
            let mut extension = CustomExtension::from_oid_content(oid, content);
            extension.set_criticality(true);
            parameters.custom_extensions.push(extension);
        }
        let policies: Edit = |it| critical(it, &[2, 5, 29, 32]);
        let unknown: Edit = |it| critical(it, &[1, 2, 3, 4]);
        for (number, (root, middle, leaf, expected)) in [
            (none, none, none, ""),
            (any, last, any, ""),
            (none, policies, policies, ""),
            (none, none, expired, "has expired"),
            (none, none, early, "not yet valid"),
            (none, expired, none, "has expired"),
            (expired, none, none, "has expired"),
            (none, none, server, "incompatible key usage"),
            (none, server, any, "incompatible key usage"),
            (none, no_ca, none, "not authorized to sign other"),
            (none, unmarked, none, "not authorized to sign other"),
            (none, no_signing, none, "not authorized to sign other"),
            (last, none, none, "path length"),
            (constrained, none, none, "for this name"),
            (none, none, unknown, "critical extension"),
        ]
        .into_iter()
        .enumerate()
        {
            let root = issue("root", None, root);
            let middle = issue("middle", Some(&root), middle);
            let leaf = issue("leaf", Some(&middle), leaf);
            let error = verify(&store(&root), &leaf, &[&middle]).err();
            let text = error.map(|error| error.to_string()).unwrap_or_default();
            assert!(text.contains(expected), "case {number}: {text}");
            assert_eq!(text.is_empty(), expected.is_empty(), "case {number}: {text}");
        }
    }

    #[test]
    fn a_matching_issuer_name_is_not_enough() {
        let root = issue("root", None, |_| {});
        let impostor = issue("root", None, |_| {});
        let leaf = issue("leaf", Some(&impostor), |_| {});
        let store = store(&root);
        assert_eq!(verify(&store, &leaf, &[&impostor]), Err(ChainError::UnknownAuthority));
        assert_eq!(verify(&store, &impostor, &[]), Err(ChainError::UnknownAuthority));
        assert_eq!(verify(&store, &root, &[]), Ok(()), "a trusted certificate needs no issuer");
    }

    #[test]
    fn a_revoked_leaf_is_refused() {
        let root = issue("root", None, |_| {});
        let list = rcgen::CertificateRevocationListParams {
            this_update: rcgen::date_time_ymd(2025, 1, 1),
            next_update: rcgen::date_time_ymd(2099, 1, 1),
            crl_number: 1.into(),
            issuing_distribution_point: None,
            revoked_certs: vec![rcgen::RevokedCertParams {
                serial_number: 7.into(),
                revocation_time: rcgen::date_time_ymd(2025, 1, 1),
                reason_code: None,
                invalidity_date: None,
            }],
            key_identifier_method: rcgen::KeyIdMethod::Sha256,
        };
        let list = list.signed_by(&root).unwrap().der().clone();
        let store = TrustStore::new(vec![root.der().clone()], &[list], store(&root).algorithms);
        let store = store.unwrap();
        let revoked = issue("leaf", Some(&root), |it| it.serial_number = Some(7.into()));
        let other = issue("leaf", Some(&root), |it| it.serial_number = Some(8.into()));
        assert_eq!(verify(&store, &revoked, &[]), Err(ChainError::Revoked));
        assert_eq!(verify(&store, &other, &[]), Ok(()));
    }
}
