//! Inspects PEM files with one or more certificates: who issued them, and when they expire.

use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use time::{Duration, OffsetDateTime};
use x509_parser::pem::Pem;
use x509_parser::prelude::{FromDer as _, X509Certificate};

/// How long before its expiry a certificate is reported. Replacing a CA takes more planning.
const WARN_BEFORE: Duration = Duration::days(30);
const WARN_BEFORE_FOR_CA: Duration = Duration::days(180);

/// A short-lived certificate is reported only in the last fifth of its life, after the point at
/// which automatic issuers renew.
const WARN_FRACTION: i32 = 5;

/// The DER of the certificates in `pem`. Anything else in it is skipped.
pub(super) fn certificates(pem: &[u8]) -> Vec<Vec<u8>> {
    let blocks = Pem::iter_from_buffer(pem).map_while(Result::ok);
    blocks.filter(|block| block.label == "CERTIFICATE").map(|block| block.contents).collect()
}

pub(super) fn to_pem(der: &[u8]) -> String {
    let text = STANDARD.encode(der);
    let lines: Vec<_> = text.as_bytes().chunks(64).map(String::from_utf8_lossy).collect();
    format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
}

/// The first certificate of a bundle. In `ca.crt`, it is the one that signs.
pub fn first(pem: &[u8]) -> Option<String> {
    certificates(pem).first().map(|der| to_pem(der))
}

/// The SubjectPublicKeyInfo of the first certificate.
pub(super) fn first_public_key(pem: &[u8]) -> Option<Vec<u8>> {
    let all = certificates(pem);
    let (_, certificate) = X509Certificate::from_der(all.first()?).ok()?;
    Some(certificate.public_key().raw.to_vec())
}

/// The common name of the first certificate.
pub fn common_name(pem: &[u8]) -> Option<String> {
    mainstay_net::tls::common_name(&certificates(pem).first()?.as_slice().into())
}

/// The DNS names and IP addresses of the first certificate.
pub fn names(pem: &[u8]) -> Vec<String> {
    let all = certificates(pem);
    let first = all.first().and_then(|der| X509Certificate::from_der(der).ok());
    first.map(|(_, first)| super::certificate::names(&first)).unwrap_or_default()
}

/// `bundle` with the certificates of `new` in place of those of `old`. One that has none of `old` stays.
pub fn replace(bundle: &str, old: &str, new: &str) -> String {
    if !overlap(bundle.as_bytes(), old.as_bytes()) {
        return bundle.to_owned();
    }
    let replaced = [certificates(old.as_bytes()), certificates(new.as_bytes())].concat();
    let others = certificates(bundle.as_bytes()).into_iter().filter(|der| !replaced.contains(der));
    certificates(new.as_bytes()).into_iter().chain(others).map(|der| to_pem(&der)).collect()
}

pub fn count(pem: &[u8]) -> usize {
    certificates(pem).len()
}

fn is_signed_by(certificate: &[u8], issuer: &[u8]) -> bool {
    match (X509Certificate::from_der(certificate), X509Certificate::from_der(issuer)) {
        (Ok((_, certificate)), Ok((_, issuer))) => {
            certificate.issuer() == issuer.subject()
                && certificate.verify_signature(Some(issuer.public_key())).is_ok()
        }
        _ => false,
    }
}

/// Whether a certificate in `authorities` signed a certificate in `chain`.
pub fn is_issued_by(chain: &[u8], authorities: &[u8]) -> bool {
    let authorities = certificates(authorities);
    let is_issued = |der: &Vec<u8>| authorities.iter().any(|issuer| is_signed_by(der, issuer));
    certificates(chain).iter().any(is_issued)
}

/// The last certificate of `chain`, if it is self-signed.
pub fn own_root(chain: &[u8]) -> Option<String> {
    certificates(chain).pop().filter(|der| is_signed_by(der, der)).map(|der| to_pem(&der))
}

/// Whether the two bundles have a certificate in common.
pub fn overlap(one: &[u8], other: &[u8]) -> bool {
    let other = certificates(other);
    certificates(one).iter().any(|der| other.contains(der))
}

/// Whether a chain can lead to CAs of both bundles: they share one, or one has signed one of the other.
pub fn are_related(one: &[u8], other: &[u8]) -> bool {
    overlap(one, other) || is_issued_by(one, other) || is_issued_by(other, one)
}

/// When a certificate expires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Expiry {
    pub subject: String,
    pub not_before: OffsetDateTime,
    pub not_after: OffsetDateTime,
    /// From when on the operator should act.
    pub warn_from: OffsetDateTime,
}

impl Expiry {
    /// The expiry of every certificate in `pem`.
    pub fn of(pem: &[u8]) -> Vec<Expiry> {
        let expiry = |der: &Vec<u8>| {
            let (_, certificate) = X509Certificate::from_der(der).ok()?;
            let not_after = certificate.validity().not_after.to_datetime();
            let not_before = certificate.validity().not_before.to_datetime();
            let lifetime = not_after - not_before;
            let margin = if certificate.is_ca() { WARN_BEFORE_FOR_CA } else { WARN_BEFORE };
            let warn_from = not_after.saturating_sub(margin.min(lifetime / WARN_FRACTION));
            Some(Expiry {
                subject: certificate.subject().to_string(),
                not_before,
                not_after,
                warn_from,
            })
        };
        certificates(pem).iter().filter_map(expiry).collect()
    }

    /// Whether a clock that was ahead has issued the certificate. While its `authority` is not valid
    /// either, it is `now` that is behind, and a replacement would be worse.
    pub fn is_postdated(&self, authority: &[u8], now: OffsetDateTime) -> bool {
        now < self.not_before && Expiry::of(authority).first().is_none_or(|ca| ca.not_before <= now)
    }

    /// A sentence about the certificate, which is in `file`.
    pub fn describe(&self, file: &Path, now: OffsetDateTime) -> String {
        let subject = &self.subject;
        let date = self.not_after.date();
        match (self.not_after - now).whole_days() {
            _ if self.not_after <= now => {
                format!("certificate {subject:?} in {} expired on {date}", file.display())
            }
            days => format!(
                "certificate {subject:?} in {} expires on {date}, in {days} days",
                file.display()
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{Issuer, KeyPair};

    use super::super::certificate::{self, CertificateSpec, Purpose};
    use super::*;

    fn authority_and_leaf(now: OffsetDateTime) -> (String, String) {
        let key = KeyPair::generate().unwrap();
        let authority = certificate::authority(&key, now).unwrap().pem();
        let issuer = Issuer::from_ca_cert_pem(&authority, key).unwrap();
        let spec = CertificateSpec {
            common_name: "leaf",
            organization: None,
            purpose: Purpose::Server,
            names: Vec::new(),
        };
        let leaf = certificate::signed(&spec, &KeyPair::generate().unwrap(), &issuer, now);
        (authority, leaf.unwrap().pem())
    }

    #[test]
    fn issuers_are_recognized_by_signature_and_not_by_name() {
        let now = OffsetDateTime::now_utc();
        let (authority, leaf) = authority_and_leaf(now);
        let (namesake, _) = authority_and_leaf(now);
        assert!(is_issued_by(leaf.as_bytes(), authority.as_bytes()));
        assert!(!is_issued_by(leaf.as_bytes(), namesake.as_bytes()));
        assert_eq!(own_root(leaf.as_bytes()), None);
        assert_eq!(own_root((leaf + &authority).as_bytes()), Some(authority));
    }

    #[test]
    fn only_the_rotated_part_of_a_bundle_is_replaced() {
        let [old, new, other] = [(); 3].map(|()| authority_and_leaf(OffsetDateTime::now_utc()).0);
        let both = format!("{old}{new}");
        assert_eq!(replace(&format!("{other}{old}"), &old, &both), format!("{both}{other}"));
        assert_eq!(replace(&format!("{both}{other}"), &both, &new), format!("{new}{other}"));
        assert_eq!(replace(&both, &old, &both), both, "it can be repeated");
        assert_eq!(replace(&other, &old, &new), other);
    }

    #[test]
    fn a_ca_is_reported_earlier_than_a_leaf() {
        let now = OffsetDateTime::UNIX_EPOCH + Duration::days(20_000);
        let (authority, leaf) = authority_and_leaf(now);
        let expiries = Expiry::of((leaf + &authority).as_bytes());
        let days: Vec<i64> =
            expiries.iter().map(|one| (one.warn_from - now).whole_days()).collect();
        assert_eq!(days, [365 - 30, 3650 - 180]);
        let describe = |days| expiries[0].describe(Path::new("f"), now + Duration::days(days));
        assert_eq!(describe(360), "certificate \"CN=leaf\" in f expires on 2025-10-04, in 5 days");
        assert_eq!(describe(366), "certificate \"CN=leaf\" in f expired on 2025-10-04");
    }
}
