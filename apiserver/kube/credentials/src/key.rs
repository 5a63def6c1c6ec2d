//! Public keys for verifying signatures, from PEM files and JSON Web Keys (RFC 7517).

use aws_lc_rs::digest;
use aws_lc_rs::encoding::{AsDer as _, PublicKeyX509Der};
use aws_lc_rs::signature::RsaPublicKeyComponents;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use mainstay_json::{Value, json};
use mainstay_jwt::Algorithm;
use rustls::pki_types::pem::{PemObject as _, SectionKind};
use x509_parser::prelude::FromDer as _;
use x509_parser::public_key::PublicKey as Parsed;
use x509_parser::x509::SubjectPublicKeyInfo;

use crate::signer::Signer;

/// The maximum number of keys read from one file or key set.
const KEYS_MAX: usize = 256;

/// A public key and its key ID.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicKey {
    pub id: String,
    material: Material,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Material {
    /// `encoded` is the DER key used for verification.
    Rsa { modulus: Vec<u8>, exponent: Vec<u8>, encoded: Vec<u8> },
    /// A point, uncompressed.
    Curve(&'static Curve, Vec<u8>),
}

#[derive(Debug, PartialEq, Eq)]
struct Curve {
    name: &'static str,
    algorithm: &'static str,
    /// Bytes of one coordinate.
    size: usize,
}

const CURVES: [Curve; 3] = [
    Curve { name: "P-256", algorithm: "ES256", size: 32 },
    Curve { name: "P-384", algorithm: "ES384", size: 48 },
    Curve { name: "P-521", algorithm: "ES512", size: 66 },
];

/// The accepted signing algorithms. All are asymmetric, so that a verifier cannot sign. `none` is
/// excluded.
pub const ALGORITHMS: [&str; 9] =
    ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];

impl PublicKey {
    /// Parses a `SubjectPublicKeyInfo`. The key ID is its hash, as in kube-apiserver.
    pub fn from_der(encoded: &[u8]) -> Result<PublicKey, String> {
        let (_, info) =
            SubjectPublicKeyInfo::from_der(encoded).map_err(|error| error.to_string())?;
        let material = match info.parsed().map_err(|error| error.to_string())? {
            Parsed::RSA(key) => Material::rsa(key.modulus, key.exponent)?,
            Parsed::EC(point) => Material::point(point.data())?,
            _ => return Err("it is neither an RSA nor an ECDSA key".to_owned()),
        };
        let hash = digest::digest(&digest::SHA256, encoded);
        Ok(PublicKey { id: BASE64.encode(hash.as_ref()), material })
    }

    /// Verifies a signature with this key and the given algorithm.
    pub fn verifies(&self, algorithm: &str, message: &[u8], signature: &[u8]) -> bool {
        let (fits, key) = match &self.material {
            Material::Rsa { encoded, .. } => {
                (algorithm.starts_with("RS") || algorithm.starts_with("PS"), encoded)
            }
            Material::Curve(curve, point) => (algorithm == curve.algorithm, point),
        };
        fits && Algorithm::named(algorithm)
            .is_some_and(|named| named.verify(key, message, signature))
    }

    /// The algorithm that this server uses to sign with this kind of key.
    pub fn algorithm(&self) -> &'static str {
        match &self.material {
            Material::Rsa { .. } => "RS256",
            Material::Curve(curve, _) => curve.algorithm,
        }
    }

    /// As a JSON Web Key.
    pub(crate) fn to_jwk(&self) -> Value {
        let mut jwk = match &self.material {
            Material::Rsa { modulus, exponent, .. } => json!({
                "use": "sig", "kty": "RSA", "kid": self.id, "alg": self.algorithm(),
                "n": BASE64.encode(modulus), "e": BASE64.encode(exponent),
            }),
            Material::Curve(curve, point) => {
                let (x, y) = point[1..].split_at(curve.size);
                json!({
                    "use": "sig", "kty": "EC", "kid": self.id, "crv": curve.name,
                    "alg": self.algorithm(), "x": BASE64.encode(x), "y": BASE64.encode(y),
                })
            }
        };
        if self.id.is_empty()
            && let Some(fields) = jwk.as_object_mut()
        {
            fields.remove("kid");
        }
        jwk
    }

    fn from_jwk(jwk: &Value) -> Result<PublicKey, String> {
        let part = |name: &str| {
            let text = jwk[name].as_str().unwrap_or("");
            BASE64.decode(text.trim_end_matches('=')).map_err(|error| format!("{name}: {error}"))
        };
        let material = match jwk["kty"].as_str() {
            Some("RSA") => Material::rsa(&part("n")?, &part("e")?)?,
            Some("EC") => {
                let curve = CURVES.iter().find(|curve| jwk["crv"] == curve.name);
                let size = curve.ok_or("its curve is not known")?.size;
                let x = part("x")?;
                let y = part("y")?;
                if x.len() != size || y.len() != size {
                    return Err("its coordinates have the wrong length".to_owned());
                }
                Material::point(&[&[4], x.as_slice(), &y].concat())?
            }
            _ => return Err("it is neither an RSA nor an ECDSA key".to_owned()),
        };
        Ok(PublicKey { id: jwk["kid"].as_str().unwrap_or("").to_owned(), material })
    }
}

impl Material {
    fn rsa(modulus: &[u8], exponent: &[u8]) -> Result<Material, String> {
        let bare = |bytes: &[u8]| -> Vec<u8> {
            bytes.iter().copied().skip_while(|&byte| byte == 0).collect()
        };
        let modulus = bare(modulus);
        let exponent = bare(exponent);
        let components = RsaPublicKeyComponents { n: modulus.as_slice(), e: exponent.as_slice() };
        let encoded: PublicKeyX509Der<'_> =
            components.as_der().map_err(|_| "it is not a usable RSA key".to_owned())?;
        let encoded = encoded.as_ref().to_vec();
        Ok(Material::Rsa { modulus, exponent, encoded })
    }

    fn point(point: &[u8]) -> Result<Material, String> {
        let curve = CURVES.iter().find(|curve| point.len() == 1 + 2 * curve.size);
        match (curve, point.first()) {
            (Some(curve), Some(4)) => Ok(Material::Curve(curve, point.to_vec())),
            _ => Err("it is not a point on P-256, P-384 or P-521".to_owned()),
        }
    }
}

/// The public keys in a PEM file, including those of private keys and certificates.
pub fn from_pem(pem: &[u8]) -> Result<Vec<PublicKey>, String> {
    let mut keys = Vec::new();
    for section in <(SectionKind, Vec<u8>)>::pem_slice_iter(pem).take(KEYS_MAX) {
        let (kind, content) = section.map_err(|error| error.to_string())?;
        keys.push(match kind {
            SectionKind::PublicKey => PublicKey::from_der(&content)?,
            SectionKind::Certificate => {
                let (_, certificate) = x509_parser::parse_x509_certificate(&content)
                    .map_err(|error| error.to_string())?;
                PublicKey::from_der(certificate.public_key().raw)?
            }
            SectionKind::PrivateKey | SectionKind::RsaPrivateKey | SectionKind::EcPrivateKey => {
                Signer::from_der(kind, &content)?.public_key().clone()
            }
            _ => continue,
        });
    }
    if keys.is_empty() { Err("no key in its PEM data".to_owned()) } else { Ok(keys) }
}

/// The signature keys of a JSON Web Key Set. Unusable keys are skipped.
pub fn from_jwks(document: &Value) -> Vec<PublicKey> {
    let keys = document["keys"].as_array().into_iter().flatten().take(KEYS_MAX);
    keys.filter(|jwk| jwk.get("use").is_none_or(|purpose| purpose == "sig"))
        .filter_map(|jwk| PublicKey::from_jwk(jwk).ok())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_survive_their_forms() {
        for algorithm in [
            &rcgen::PKCS_RSA_SHA256,
            &rcgen::PKCS_ECDSA_P256_SHA256,
            &rcgen::PKCS_ECDSA_P384_SHA384,
            &rcgen::PKCS_ECDSA_P521_SHA512,
        ] {
            let pair = rcgen::KeyPair::generate_for(algorithm).expect("a key");
            let private = pair.serialize_pem();
            let public = pair.public_key_pem();
            let both = format!("{private}\n{public}");
            let keys = from_pem(both.as_bytes()).expect("two keys");
            assert_eq!(keys.len(), 2);
            assert_eq!(keys[0], keys[1]);
            let again = from_jwks(&json!({"keys": [keys[0].to_jwk(), {"kty": "oct", "k": "AA"}]}));
            assert_eq!(again, [keys[0].clone()]);
            let signer = Signer::from_pem(private.as_bytes()).expect("a signer");
            let signature = signer.sign(b"message").expect("random bytes");
            assert!(again[0].verifies(signer.algorithm(), b"message", &signature));
            assert!(!again[0].verifies(signer.algorithm(), b"massage", &signature));
            assert!(!again[0].verifies("none", b"message", &signature));
            assert!(!again[0].verifies("HS256", b"message", &signature));
        }
    }

    #[test]
    fn a_certificate_has_a_key() {
        let made = rcgen::generate_simple_self_signed(vec!["a".to_owned()]).expect("a certificate");
        let keys = from_pem(made.cert.pem().as_bytes()).expect("a key");
        assert_eq!(keys, from_pem(made.signing_key.public_key_pem().as_bytes()).expect("a key"));
    }

    #[test]
    fn garbage_is_no_key() {
        assert!(from_pem(b"").is_err());
        assert!(from_pem(b"-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n").is_err());
        for jwk in [
            json!({"kty": "RSA", "n": "", "e": ""}),
            json!({"kty": "EC", "crv": "P-256", "x": "AA", "y": "AA"}),
            json!({"kty": "EC", "crv": "P-1", "x": "AA", "y": "AA"}),
            json!({}),
        ] {
            assert!(from_jwks(&json!({"keys": [jwk]})).is_empty());
        }
    }
}
