//! Generates certificates and checks whether existing ones are still usable.

use std::net::IpAddr;

use mainstay_net::tls::alternative_names;
use rcgen::{
    BasicConstraints, Certificate, CertificateParams, DistinguishedName, DnType,
    ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose, PublicKeyData,
};
use time::{Duration, OffsetDateTime};
use x509_parser::prelude::{FromDer, X509Certificate};

/// The same lifetimes as kubeadm's.
const AUTHORITY_LIFETIME: Duration = Duration::days(3650);
const LIFETIME: Duration = Duration::days(365);
/// A certificate with less time left than this is replaced.
const RENEW_BEFORE_EXPIRY: Duration = Duration::days(30);
/// Certificates are backdated for clients with slow clocks.
const CLOCK_SKEW: Duration = Duration::minutes(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Server,
    Client,
    /// Both.
    Peer,
}

/// The required properties of a certificate.
#[derive(Debug, Clone)]
pub(super) struct CertificateSpec<'a> {
    pub(super) common_name: &'a str,
    pub(super) organization: Option<&'a str>,
    pub(super) purpose: Purpose,
    /// DNS names and IP addresses.
    pub(super) names: Vec<String>,
}

/// A key of the curve P-256. rcgen's default, P-384, makes each handshake and token several times as costly.
pub(crate) fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// A new certificate authority.
pub(super) fn authority(key: &KeyPair, now: OffsetDateTime) -> Result<Certificate, rcgen::Error> {
    named_authority("mainstay-ca", key, now)
}

pub(super) fn named_authority(
    name: &str,
    key: &KeyPair,
    now: OffsetDateTime,
) -> Result<Certificate, rcgen::Error> {
    authority_parameters(name, now)?.self_signed(key)
}

/// A second certificate for the CA of this name and key, signed by another CA.
pub(super) fn cross_signed(
    name: &str,
    key: &KeyPair,
    issuer: &Issuer<'_, KeyPair>,
    now: OffsetDateTime,
) -> Result<Certificate, rcgen::Error> {
    let mut parameters = authority_parameters(name, now)?;
    parameters.use_authority_key_identifier_extension = true;
    parameters.signed_by(key, issuer)
}

fn authority_parameters(
    name: &str,
    now: OffsetDateTime,
) -> Result<CertificateParams, rcgen::Error> {
    let mut parameters = parameters(name, None, Vec::new(), now, AUTHORITY_LIFETIME)?;
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    parameters.key_usages = vec![
        KeyUsagePurpose::DigitalSignature,
        KeyUsagePurpose::KeyCertSign,
        KeyUsagePurpose::CrlSign,
    ];
    Ok(parameters)
}

pub(super) fn signed(
    spec: &CertificateSpec<'_>,
    key: &KeyPair,
    issuer: &Issuer<'_, KeyPair>,
    now: OffsetDateTime,
) -> Result<Certificate, rcgen::Error> {
    let mut parameters =
        parameters(spec.common_name, spec.organization, spec.names.clone(), now, LIFETIME)?;
    parameters.use_authority_key_identifier_extension = true;
    parameters.key_usages =
        vec![KeyUsagePurpose::DigitalSignature, KeyUsagePurpose::KeyEncipherment];
    parameters.extended_key_usages = match spec.purpose {
        Purpose::Server => vec![ExtendedKeyUsagePurpose::ServerAuth],
        Purpose::Client => vec![ExtendedKeyUsagePurpose::ClientAuth],
        Purpose::Peer => {
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth]
        }
    };
    parameters.signed_by(key, issuer)
}

fn parameters(
    common_name: &str,
    organization: Option<&str>,
    names: Vec<String>,
    now: OffsetDateTime,
    lifetime: Duration,
) -> Result<CertificateParams, rcgen::Error> {
    let mut parameters = CertificateParams::new(names)?;
    parameters.distinguished_name = DistinguishedName::new();
    if let Some(organization) = organization {
        parameters.distinguished_name.push(DnType::OrganizationName, organization);
    }
    if !common_name.is_empty() {
        parameters.distinguished_name.push(DnType::CommonName, common_name);
    }
    parameters.not_before = now - CLOCK_SKEW;
    parameters.not_after = now + lifetime;
    Ok(parameters)
}

/// Whether the certificate matches the key, is signed by the issuer, has all required names and is
/// not about to expire. Returns false for anything unparsable.
pub(super) fn is_current(
    certificate: &str,
    key: &str,
    spec: &CertificateSpec<'_>,
    issuer: &Issuer<'_, KeyPair>,
    now: OffsetDateTime,
) -> bool {
    let Ok(key) = KeyPair::from_pem(key) else { return false };
    let Ok((_, pem)) = x509_parser::pem::parse_x509_pem(certificate.as_bytes()) else {
        return false;
    };
    let Ok((_, certificate)) = X509Certificate::from_der(&pem.contents) else { return false };
    let signed_by_issuer =
        x509_parser::x509::SubjectPublicKeyInfo::from_der(&issuer.key().subject_public_key_info())
            .is_ok_and(|(_, public)| certificate.verify_signature(Some(&public)).is_ok());
    let lasts = certificate.validity().not_after.to_datetime() - now > RENEW_BEFORE_EXPIRY;
    signed_by_issuer
        && lasts
        && certificate.public_key().raw == key.subject_public_key_info()
        && spec.names.iter().all(|name| names(&certificate).contains(name))
}

/// The DNS and IP SANs of a certificate, as text.
pub(super) fn names(certificate: &X509Certificate<'_>) -> Vec<String> {
    let (names, addresses) = alternative_names(certificate);
    names.into_iter().chain(addresses.iter().map(IpAddr::to_string)).collect()
}
