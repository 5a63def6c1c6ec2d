//! Cryptographic checks for PodCertificateRequests (KEP-4317): proof of possession, and that an
//! issued certificate matches the key.

use aws_lc_rs::signature;
use x509_parser::certificate::X509Certificate;
use x509_parser::certification_request::X509CertificationRequest;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::FromDer as _;
use x509_parser::public_key::PublicKey;
use x509_parser::x509::SubjectPublicKeyInfo;

use crate::validation::signers::{pem_blocks, verify_request};

pub(crate) const NOT_PROVEN: &str = "could not verify proof-of-possession signature";
const NO_KEY: &str = "must be a valid PKIX-serialized public key";
const UNKNOWN_KEY: &str = "unknown public key type; supported types are Ed25519, ECDSA, and RSA";

/// Why a key is refused.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// What the error quotes, if anything.
    pub value: Option<String>,
    pub detail: &'static str,
}

impl From<&'static str> for Refusal {
    fn from(detail: &'static str) -> Refusal {
        Refusal { value: None, detail }
    }
}

/// Validates a PKCS #10 request in DER, including its signature.
pub(crate) fn check(der: &[u8]) -> Result<(), Refusal> {
    let (_, request) =
        X509CertificationRequest::from_der(der).map_err(|_| "must be a valid PKCS#10 CSR")?;
    check_size(&request.certification_request_info.subject_pki)?;
    verify_request(&request).map_err(|_| "invalid signature".into())
}

fn check_size(key: &SubjectPublicKeyInfo<'_>) -> Result<(), Refusal> {
    match key.parsed() {
        Ok(PublicKey::RSA(rsa)) if ![3072, 4096].contains(&rsa.key_size()) => {
            let value = Some(format!("{}-bit modulus", rsa.key_size()));
            Err(Refusal { value, detail: "RSA keys must have modulus size 3072 or 4096" })
        }
        Ok(PublicKey::RSA(_) | PublicKey::EC(_)) => Ok(()),
        Ok(PublicKey::Unknown(_)) if is_ed25519(key) => Ok(()),
        _ => Err(UNKNOWN_KEY.into()),
    }
}

fn is_ed25519(key: &SubjectPublicKeyInfo<'_>) -> bool {
    key.algorithm.algorithm.to_id_string() == "1.3.101.112"
}

/// Verifies that `proof` is a signature of `message` under `key` (PKIX, DER).
pub(crate) fn prove(key: &[u8], message: &[u8], proof: &[u8]) -> Result<(), Refusal> {
    let (_, key) = SubjectPublicKeyInfo::from_der(key).map_err(|_| NO_KEY)?;
    check_size(&key)?;
    let algorithms: &[&'static dyn signature::VerificationAlgorithm] = match key.parsed() {
        Ok(PublicKey::RSA(_)) => &[&signature::RSA_PSS_2048_8192_SHA256],
        Ok(PublicKey::EC(_)) => &[
            &signature::ECDSA_P256_SHA256_ASN1,
            &signature::ECDSA_P384_SHA256_ASN1,
            &signature::ECDSA_P521_SHA256_ASN1,
        ],
        _ => &[&signature::ED25519],
    };
    let bytes = key.subject_public_key.data.as_ref();
    let is_proven = algorithms.iter().any(|algorithm| {
        signature::UnparsedPublicKey::new(*algorithm, bytes).verify(message, proof).is_ok()
    });
    if is_proven { Ok(()) } else { Err(NOT_PROVEN.into()) }
}

/// The first certificate of a chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Leaf {
    /// In Unix seconds, like `not_after`.
    pub not_before: i64,
    pub not_after: i64,
    /// Its malformed alternative names, each with the reason.
    pub bad_names: Vec<(String, &'static str)>,
    pub has_requested_key: bool,
}

impl Leaf {
    pub(crate) fn seconds(&self) -> i64 {
        self.not_after - self.not_before
    }
}

/// Reads the leaf of a PEM chain. The requested key is the one in `request`, or `key` if that is empty.
pub(crate) fn leaf(chain: &str, request: &[u8], key: &[u8]) -> Result<Leaf, &'static str> {
    let block = pem_blocks(chain.as_bytes())
        .next()
        .ok_or("issued certificate chain must contain at least one certificate")?;
    if block.label != "CERTIFICATE" {
        return Err("issued certificate chain must consist entirely of CERTIFICATE PEM blocks");
    }
    let (_, certificate) = X509Certificate::from_der(&block.contents)
        .map_err(|_| "leaf certificate does not parse as valid X.509")?;
    let request = X509CertificationRequest::from_der(request);
    let requested = request.map_or(key, |(_, one)| one.certification_request_info.subject_pki.raw);
    let valid = certificate.validity();
    Ok(Leaf {
        not_before: valid.not_before.timestamp(),
        not_after: valid.not_after.timestamp(),
        bad_names: bad_names(&certificate),
        has_requested_key: certificate.public_key().raw == requested,
    })
}

fn bad_names(certificate: &X509Certificate<'_>) -> Vec<(String, &'static str)> {
    let mut bad = Vec::new();
    let Ok(Some(names)) = certificate.subject_alternative_name() else { return bad };
    let mut refuse = |is_bad: bool, name: &str, detail: &'static str| {
        if is_bad {
            bad.push((name.to_owned(), detail));
        }
    };
    for name in &names.value.general_names {
        match *name {
            GeneralName::DNSName(name) => {
                refuse(name.is_empty(), name, "leaf certificate should not contain empty DNSName");
                let detail = "leaf certificate's DNSName should not contain '..'";
                refuse(name.contains(".."), name, detail);
                let detail = "leaf certificate's DNSName should not start or end with '.'";
                refuse(name.starts_with('.') || name.ends_with('.'), name, detail);
            }
            GeneralName::RFC822Name(address) => {
                let (user, domain) = address.rsplit_once('@').unwrap_or_default();
                let detail = "leaf certificate should not contain invalid EmailAddress";
                refuse(user.is_empty() || domain.is_empty(), address, detail);
            }
            _ => {}
        }
    }
    bad
}

/// What is wrong with the certificates that follow the leaf.
pub(crate) fn intermediate_error(chain: &str) -> Option<&'static str> {
    pem_blocks(chain.as_bytes()).skip(1).find_map(|block| {
        if block.label != "CERTIFICATE" {
            // The misspelling is kube-apiserver's.
            return Some("issued certificate chain must consist entirely of CERTFICATE PEM blocks");
        }
        let is_malformed = block.parse_x509().is_err();
        is_malformed.then_some("intermediate certificate does not parse as valid X.509")
    })
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, PublicKeyData as _};

    use super::*;

    #[test]
    fn request_must_prove_possession() {
        for algorithm in [&rcgen::PKCS_ECDSA_P256_SHA256, &rcgen::PKCS_ECDSA_P521_SHA512] {
            let key = KeyPair::generate_for(algorithm).unwrap();
            let request = CertificateParams::default().serialize_request(&key).unwrap();
            assert_eq!(check(request.der()), Ok(()));
            let mut broken = request.der().to_vec();
            *broken.last_mut().unwrap() ^= 1;
            assert_eq!(check(&broken).unwrap_err().detail, "invalid signature");
            let refusal = prove(&key.subject_public_key_info(), b"pod", b"x").unwrap_err();
            assert_eq!(refusal.detail, NOT_PROVEN);
        }
        assert_eq!(check(b"x").unwrap_err().detail, "must be a valid PKCS#10 CSR");
    }

    #[test]
    fn certificate_must_match_the_requested_key() {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let other = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let request = CertificateParams::default().serialize_request(&key).unwrap();
        let chain = |key| CertificateParams::default().self_signed(key).unwrap().pem();
        assert!(leaf(&chain(&key), request.der(), b"").unwrap().has_requested_key);
        assert!(leaf(&chain(&key), b"", &key.subject_public_key_info()).unwrap().has_requested_key);
        assert!(!leaf(&chain(&other), request.der(), b"").unwrap().has_requested_key);
        assert!(leaf("", request.der(), b"").unwrap_err().contains("at least one"));
    }
}
