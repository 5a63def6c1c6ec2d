//! Parses and signs certificate signing requests (PKCS #10).

use std::collections::BTreeSet;
use std::net::IpAddr;

use mainstay_net::tls::Subject;
use rcgen::{
    Certificate, CertificateParams, CertificateSigningRequestParams, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose,
};
use rustls::pki_types::CertificateSigningRequestDer;
use rustls::pki_types::pem::PemObject as _;
use time::{Duration, OffsetDateTime};
use x509_parser::certification_request::X509CertificationRequest;
use x509_parser::extensions::{GeneralName, ParsedExtension};
use x509_parser::prelude::{FromDer as _, X509Certificate};

use super::{bundle, node, subject};

/// Allows for slow client clocks, as kube-controller-manager does.
const BACKDATE: Duration = Duration::minutes(5);

/// The object identifiers of ML-DSA-44, ML-DSA-65 and ML-DSA-87.
const ML_DSA: [&str; 3] =
    ["2.16.840.1.101.3.4.3.17", "2.16.840.1.101.3.4.3.18", "2.16.840.1.101.3.4.3.19"];

/// The subject and SANs of a request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RequestedIdentity {
    pub common_name: String,
    pub organizations: Vec<String>,
    pub dns_names: Vec<String>,
    pub addresses: Vec<IpAddr>,
    pub has_emails: bool,
    pub has_uris: bool,
}

/// An invalid request.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct RequestError(String);

fn invalid(error: impl std::fmt::Display) -> RequestError {
    RequestError(error.to_string())
}

fn der(pem: &[u8]) -> Result<CertificateSigningRequestDer<'static>, RequestError> {
    CertificateSigningRequestDer::from_pem_slice(pem)
        .map_err(|_| invalid("PEM block type must be CERTIFICATE REQUEST"))
}

fn subject_of(request: &X509CertificationRequest<'_>) -> Result<Subject, RequestError> {
    Subject::decode(&request.certification_request_info.subject)
        .ok_or_else(|| invalid("the subject has an invalid string or an unsupported string type"))
}

/// Parses a PEM request. Its signature is verified when it is signed.
pub fn requested(pem: &[u8]) -> Result<RequestedIdentity, RequestError> {
    let der = der(pem)?;
    let (_, request) = X509CertificationRequest::from_der(&der).map_err(invalid)?;
    let mut subject = subject_of(&request)?;
    let mut requested = RequestedIdentity {
        common_name: subject.common_names.pop().unwrap_or_default(),
        organizations: subject.organizations,
        ..RequestedIdentity::default()
    };
    for extension in request.requested_extensions().into_iter().flatten() {
        let ParsedExtension::SubjectAlternativeName(names) = extension else { continue };
        for name in &names.general_names {
            match name {
                GeneralName::DNSName(name) => requested.dns_names.push((*name).to_owned()),
                GeneralName::IPAddress(bytes) => requested.addresses.push(address(bytes)?),
                GeneralName::RFC822Name(_) => requested.has_emails = true,
                GeneralName::URI(_) => requested.has_uris = true,
                _ => {}
            }
        }
    }
    Ok(requested)
}

fn address(bytes: &[u8]) -> Result<IpAddr, RequestError> {
    let four = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    four.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from))
        .map_err(|_| invalid(format!("x509: cannot parse IP address of length {}", bytes.len())))
}

/// Signs requests with a CA.
pub struct Signer {
    issuer: Issuer<'static, KeyPair>,
    /// The CA certificate, in DER.
    authority: Vec<u8>,
}

impl std::fmt::Debug for Signer {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Signer")
    }
}

impl Signer {
    /// Creates a signer from a PEM CA certificate and key.
    pub fn new(authority: &str, key: &str) -> Result<Signer, rcgen::Error> {
        let issuer = Issuer::from_ca_cert_pem(authority, KeyPair::from_pem(key)?)?;
        let invalid = || rcgen::Error::CouldNotParseCertificate;
        let authority =
            bundle::certificates(authority.as_bytes()).into_iter().next().ok_or_else(invalid)?;
        let (_, certificate) = X509Certificate::from_der(&authority).map_err(|_| invalid())?;
        if *certificate.public_key().subject_public_key.data != *issuer.key().public_key_raw() {
            return Err(rcgen::Error::CouldNotParseKeyPair);
        }
        Ok(Signer { issuer, authority })
    }

    /// Generates a key and a client certificate for a Kubernetes user. Returns the certificate and
    /// the key, in PEM.
    pub fn issue_client(
        &self,
        user: &str,
        groups: &[&str],
        lifetime: Duration,
        now: OffsetDateTime,
    ) -> Result<(String, String), rcgen::Error> {
        let usages = ["digital signature", "client auth"];
        self.issue(parameters(&usages, BACKDATE + lifetime, now), user, groups)
    }

    /// Likewise, the certificate with which a node's kubelet serves these DNS names and addresses.
    pub fn issue_kubelet(
        &self,
        node: &str,
        names: Vec<String>,
        lifetime: Duration,
        now: OffsetDateTime,
    ) -> Result<(String, String), rcgen::Error> {
        let mut parameters =
            parameters(&["digital signature", "server auth"], BACKDATE + lifetime, now);
        parameters.subject_alt_names = CertificateParams::new(names)?.subject_alt_names;
        self.issue(parameters, &format!("{}{node}", node::USER_PREFIX), &[node::GROUP])
    }

    fn issue(
        &self,
        parameters: CertificateParams,
        user: &str,
        groups: &[&str],
    ) -> Result<(String, String), rcgen::Error> {
        let key = super::new_key()?;
        let certificate = parameters.signed_by(&key, &self.issuer)?;
        Ok((self.with_subject(&certificate, &subject::of_user(user, groups))?, key.serialize_pem()))
    }

    fn with_subject(
        &self,
        certificate: &Certificate,
        subject: &[u8],
    ) -> Result<String, rcgen::Error> {
        let der = subject::replace(certificate.der(), subject, &self.authority, self.issuer.key())?;
        Ok(bundle::to_pem(&der))
    }

    /// Issues a PEM certificate with the request's subject and SANs and the supported subset of
    /// `usages`.
    pub fn sign(
        &self,
        request: &[u8],
        usages: &[&str],
        lifetime: std::time::Duration,
        now: OffsetDateTime,
    ) -> Result<String, RequestError> {
        let der = der(request)?;
        let (_, request) = X509CertificationRequest::from_der(&der).map_err(invalid)?;
        // The library would call its signature invalid.
        let key_type = &request.certification_request_info.subject_pki.algorithm.algorithm;
        if ML_DSA.contains(&key_type.to_id_string().as_str()) {
            return Err(invalid("ML-DSA keys are not supported; use RSA, ECDSA or Ed25519"));
        }
        let mut requested = CertificateSigningRequestParams::from_der(&der).map_err(invalid)?;
        let mut parameters =
            parameters(usages, Duration::try_from(lifetime).map_err(invalid)?, now);
        parameters.distinguished_name = requested.params.distinguished_name;
        parameters.subject_alt_names = requested.params.subject_alt_names;
        requested.params = parameters;
        let certificate = requested.signed_by(&self.issuer).map_err(invalid)?;
        let subject = &request.certification_request_info.subject;
        // What is signed must be what `requested` showed to the approver and the signer's checks.
        if subject_of(&request)?.common_names.len() > 1 {
            return Err(invalid("the subject has several common names"));
        }
        self.with_subject(&certificate, subject.as_raw()).map_err(invalid)
    }
}

fn parameters(usages: &[&str], lifetime: Duration, now: OffsetDateTime) -> CertificateParams {
    let mut parameters = CertificateParams::default();
    parameters.not_before = now - BACKDATE;
    parameters.not_after = now - BACKDATE + lifetime;
    parameters.is_ca = IsCa::ExplicitNoCa;
    parameters.use_authority_key_identifier_extension = true;
    parameters.key_usages = usages.iter().filter_map(|usage| key_usage(usage)).collect();
    parameters.extended_key_usages = extended_usages(usages);
    parameters
}

/// Maps a Kubernetes key usage name.
fn key_usage(name: &str) -> Option<KeyUsagePurpose> {
    Some(match name {
        "signing" | "digital signature" => KeyUsagePurpose::DigitalSignature,
        "content commitment" => KeyUsagePurpose::ContentCommitment,
        "key encipherment" => KeyUsagePurpose::KeyEncipherment,
        "data encipherment" => KeyUsagePurpose::DataEncipherment,
        "key agreement" => KeyUsagePurpose::KeyAgreement,
        "cert sign" => KeyUsagePurpose::KeyCertSign,
        "crl sign" => KeyUsagePurpose::CrlSign,
        "encipher only" => KeyUsagePurpose::EncipherOnly,
        "decipher only" => KeyUsagePurpose::DecipherOnly,
        _ => return None,
    })
}

fn extended_usages(names: &[&str]) -> Vec<ExtendedKeyUsagePurpose> {
    let names: BTreeSet<&str> = names.iter().copied().collect();
    let usage = |name: &str| {
        Some(match name {
            "any" => ExtendedKeyUsagePurpose::Any,
            "server auth" => ExtendedKeyUsagePurpose::ServerAuth,
            "client auth" => ExtendedKeyUsagePurpose::ClientAuth,
            "code signing" => ExtendedKeyUsagePurpose::CodeSigning,
            "email protection" | "s/mime" => ExtendedKeyUsagePurpose::EmailProtection,
            "timestamping" => ExtendedKeyUsagePurpose::TimeStamping,
            "ocsp signing" => ExtendedKeyUsagePurpose::OcspSigning,
            _ => return None,
        })
    };
    names.into_iter().filter_map(usage).collect()
}

#[cfg(test)]
mod tests {
    use rcgen::{DistinguishedName, DnType};

    use super::*;

    fn request() -> String {
        let key = KeyPair::generate().expect("a key");
        let mut parameters = CertificateParams::new(vec!["a.example".to_owned()]).expect("a name");
        parameters.distinguished_name = DistinguishedName::new();
        parameters.distinguished_name.push(DnType::OrganizationName, "system:nodes");
        parameters.distinguished_name.push(DnType::CommonName, "system:node:a");
        parameters.serialize_request(&key).expect("a request").pem().expect("PEM")
    }

    #[test]
    fn requests_are_read_and_signed() {
        let now = OffsetDateTime::UNIX_EPOCH + Duration::days(10_000);
        let key = KeyPair::generate().expect("a key");
        let authority = super::super::certificate::authority(&key, now).expect("an authority");
        let signer = Signer::new(&authority.pem(), &key.serialize_pem()).expect("a signer");
        let request = request();
        let requested = requested(request.as_bytes()).expect("a request");
        assert_eq!(requested.common_name, "system:node:a");
        assert_eq!(requested.organizations, ["system:nodes"]);
        assert!(requested.dns_names == ["a.example"] && requested.addresses.is_empty());
        let lifetime = std::time::Duration::from_secs(3600);
        let usages = ["digital signature", "client auth"];
        let signed =
            signer.sign(request.as_bytes(), &usages, lifetime, now).expect("a certificate");
        let (_, pem) = x509_parser::pem::parse_x509_pem(signed.as_bytes()).expect("PEM");
        let (_, certificate) = X509Certificate::from_der(&pem.contents).expect("a certificate");
        assert_eq!(certificate.subject().to_string(), "O=system:nodes, CN=system:node:a");
        let end = certificate.validity().not_after.to_datetime();
        assert_eq!(end, now + Duration::minutes(55));
        let usage = certificate.extended_key_usage().expect("readable").expect("there");
        assert!(usage.value.client_auth && !usage.value.server_auth && !certificate.is_ca());
    }

    #[test]
    fn a_user_keeps_all_groups_and_a_foreign_key_is_refused() {
        let now = OffsetDateTime::now_utc();
        let key = KeyPair::generate().unwrap();
        let authority = super::super::certificate::authority(&key, now).unwrap().pem();
        assert!(Signer::new(&authority, &KeyPair::generate().unwrap().serialize_pem()).is_err());
        let signer = Signer::new(&authority, &key.serialize_pem()).unwrap();
        let (pem, _) = signer.issue_client("jane", &["a", "b"], Duration::DAY, now).unwrap();
        assert!(bundle::is_issued_by(pem.as_bytes(), authority.as_bytes()));
        assert_eq!(bundle::Expiry::of(pem.as_bytes())[0].subject, "O=a, O=b, CN=jane");
    }

    #[test]
    fn ml_dsa_keys_are_refused_by_name() {
        let now = OffsetDateTime::now_utc();
        let key = KeyPair::generate().unwrap();
        let authority = super::super::certificate::authority(&key, now).unwrap().pem();
        let signer = Signer::new(&authority, &key.serialize_pem()).unwrap();
        for algorithm in [&rcgen::PKCS_ML_DSA_44, &rcgen::PKCS_ML_DSA_65, &rcgen::PKCS_ML_DSA_87] {
            let key = KeyPair::generate_for(algorithm).unwrap();
            let request = CertificateParams::default().serialize_request(&key).unwrap();
            let lifetime = std::time::Duration::from_secs(3600);
            let signed = signer.sign(request.pem().unwrap().as_bytes(), &[], lifetime, now);
            assert!(signed.unwrap_err().to_string().starts_with("ML-DSA keys are not supported"));
        }
    }

    #[test]
    fn invalid_requests_are_refused() {
        for pem in
            ["", "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n"]
        {
            assert!(requested(pem.as_bytes()).is_err());
        }
    }
}
