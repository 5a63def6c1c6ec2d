//! Cryptographic checks for PodCertificateRequests (KEP-4317): proof of possession, and that an
//! issued certificate matches the key.

use aws_lc_rs::signature;
use x509_parser::certificate::X509Certificate;
use x509_parser::certification_request::X509CertificationRequest;
use x509_parser::pem::Pem;
use x509_parser::prelude::FromDer as _;
use x509_parser::public_key::PublicKey;
use x509_parser::x509::SubjectPublicKeyInfo;

const REQUEST_BYTES_MAX: usize = 10 * 1024;
pub(crate) const NOT_PROVEN: &str = "could not verify proof-of-possession signature";
const NO_KEY: &str = "must be a valid PKIX-serialized public key";
const UNKNOWN_KEY: &str = "unknown public key type; supported types are Ed25519, ECDSA, and RSA";

/// Validates a PKCS #10 request in DER, including its signature.
pub(crate) fn check(der: &[u8]) -> Result<(), &'static str> {
    if der.len() > REQUEST_BYTES_MAX {
        return Err("may not be more than 10240 bytes");
    }
    let (_, request) =
        X509CertificationRequest::from_der(der).map_err(|_| "must be a valid PKCS#10 CSR")?;
    check_size(&request.certification_request_info.subject_pki)?;
    request.verify_signature().map_err(|_| "invalid signature")
}

fn check_size(key: &SubjectPublicKeyInfo<'_>) -> Result<(), &'static str> {
    match key.parsed() {
        Ok(PublicKey::RSA(rsa)) if ![3072, 4096].contains(&rsa.key_size()) => {
            Err("RSA keys must have modulus size 3072 or 4096")
        }
        Ok(PublicKey::RSA(_) | PublicKey::EC(_)) => Ok(()),
        Ok(PublicKey::Unknown(_)) if is_ed25519(key) => Ok(()),
        _ => Err(UNKNOWN_KEY),
    }
}

fn is_ed25519(key: &SubjectPublicKeyInfo<'_>) -> bool {
    key.algorithm.algorithm.to_id_string() == "1.3.101.112"
}

/// Verifies that `proof` is a signature of `message` under `key` (PKIX, DER).
pub(crate) fn prove(key: &[u8], message: &[u8], proof: &[u8]) -> Result<(), &'static str> {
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
    if is_proven { Ok(()) } else { Err(NOT_PROVEN) }
}

/// A certificate's validity period, in Unix seconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Leaf {
    pub not_before: i64,
    pub not_after: i64,
}

impl Leaf {
    pub(crate) fn seconds(self) -> i64 {
        self.not_after - self.not_before
    }
}

/// Validates a PEM chain and returns its leaf's validity. The leaf must certify the key in
/// `request`, or `key` if `request` is empty.
pub(crate) fn issued(chain: &str, request: &[u8], key: &[u8]) -> Result<Leaf, &'static str> {
    const ONLY: &str = "issued certificate chain must consist entirely of CERTIFICATE PEM blocks";
    const OTHER: &str = "leaf certificate was not issued to the requested public key";
    let mut blocks = Pem::iter_from_buffer(chain.as_bytes()).filter_map(Result::ok);
    let leaf =
        blocks.next().ok_or("issued certificate chain must contain at least one certificate")?;
    if leaf.label != "CERTIFICATE" {
        return Err(ONLY);
    }
    let (_, certificate) = X509Certificate::from_der(&leaf.contents)
        .map_err(|_| "leaf certificate does not parse as valid X.509")?;
    let certified = certificate.public_key().raw;
    let requested = match request {
        [] => key,
        request => {
            let (_, request) = X509CertificationRequest::from_der(request).map_err(|_| OTHER)?;
            request.certification_request_info.subject_pki.raw
        }
    };
    if certified != requested {
        return Err(OTHER);
    }
    for block in blocks {
        if block.label != "CERTIFICATE" {
            return Err(ONLY);
        }
        block.parse_x509().map_err(|_| "intermediate certificate does not parse as valid X.509")?;
    }
    let valid = certificate.validity();
    Ok(Leaf { not_before: valid.not_before.timestamp(), not_after: valid.not_after.timestamp() })
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, PublicKeyData as _};

    use super::*;

    #[test]
    fn request_must_prove_possession() {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let request = CertificateParams::default().serialize_request(&key).unwrap();
        assert_eq!(check(request.der()), Ok(()));
        let mut broken = request.der().to_vec();
        *broken.last_mut().unwrap() ^= 1;
        assert_eq!(check(&broken), Err("invalid signature"));
        assert_eq!(check(b"x"), Err("must be a valid PKCS#10 CSR"));
        assert_eq!(prove(&key.subject_public_key_info(), b"pod", b"x"), Err(NOT_PROVEN));
    }

    #[test]
    fn certificate_must_match_the_requested_key() {
        let (key, other) = (
            KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap(),
            KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap(),
        );
        let request = CertificateParams::default().serialize_request(&key).unwrap();
        let chain = |key| CertificateParams::default().self_signed(key).unwrap().pem();
        assert!(issued(&chain(&key), request.der(), b"").is_ok());
        assert!(issued(&chain(&key), b"", &key.subject_public_key_info()).is_ok());
        assert!(issued(&chain(&other), request.der(), b"").unwrap_err().contains("not issued to"));
        assert!(issued("", request.der(), b"").unwrap_err().contains("at least one"));
    }
}
