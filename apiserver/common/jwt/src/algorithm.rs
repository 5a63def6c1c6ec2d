//! The signing algorithms of RFC 7518 and RFC 8037, and their private keys.

use aws_lc_rs::encoding::{AsDer as _, PublicKeyX509Der};
use aws_lc_rs::hmac;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{
    self, EcdsaKeyPair, EcdsaSigningAlgorithm, Ed25519KeyPair, KeyPair as _, RsaEncoding,
    RsaKeyPair, UnparsedPublicKey, VerificationAlgorithm,
};
use rustls::pki_types::PrivateKeyDer;

/// A signing algorithm.
#[derive(Clone, Copy)]
pub enum Algorithm {
    Hmac(hmac::Algorithm),
    Rsa(&'static dyn VerificationAlgorithm, &'static dyn RsaEncoding),
    Ecdsa(&'static dyn VerificationAlgorithm, &'static EcdsaSigningAlgorithm),
    Ed25519,
}

impl Algorithm {
    /// Parses an `alg` header. `none` is not accepted.
    pub fn named(name: &str) -> Option<Algorithm> {
        use Algorithm::{Ecdsa, Hmac, Rsa};
        Some(match name {
            "HS256" => Hmac(hmac::HMAC_SHA256),
            "HS384" => Hmac(hmac::HMAC_SHA384),
            "HS512" => Hmac(hmac::HMAC_SHA512),
            "RS256" => Rsa(&signature::RSA_PKCS1_2048_8192_SHA256, &signature::RSA_PKCS1_SHA256),
            "RS384" => Rsa(&signature::RSA_PKCS1_2048_8192_SHA384, &signature::RSA_PKCS1_SHA384),
            "RS512" => Rsa(&signature::RSA_PKCS1_2048_8192_SHA512, &signature::RSA_PKCS1_SHA512),
            "PS256" => Rsa(&signature::RSA_PSS_2048_8192_SHA256, &signature::RSA_PSS_SHA256),
            "PS384" => Rsa(&signature::RSA_PSS_2048_8192_SHA384, &signature::RSA_PSS_SHA384),
            "PS512" => Rsa(&signature::RSA_PSS_2048_8192_SHA512, &signature::RSA_PSS_SHA512),
            "ES256" => Ecdsa(
                &signature::ECDSA_P256_SHA256_FIXED,
                &signature::ECDSA_P256_SHA256_FIXED_SIGNING,
            ),
            "ES384" => Ecdsa(
                &signature::ECDSA_P384_SHA384_FIXED,
                &signature::ECDSA_P384_SHA384_FIXED_SIGNING,
            ),
            "ES512" => Ecdsa(
                &signature::ECDSA_P521_SHA512_FIXED,
                &signature::ECDSA_P521_SHA512_FIXED_SIGNING,
            ),
            "EdDSA" => Self::Ed25519,
            _ => return None,
        })
    }

    /// Verifies a signature with a public key. Always false for HMAC, where a public key must never
    /// serve as the secret.
    pub fn verify(self, public_key: &[u8], message: &[u8], signature: &[u8]) -> bool {
        let verification: &'static dyn VerificationAlgorithm = match self {
            Algorithm::Hmac(_) => return false,
            Algorithm::Rsa(verification, _) | Algorithm::Ecdsa(verification, _) => verification,
            Algorithm::Ed25519 => &signature::ED25519,
        };
        UnparsedPublicKey::new(verification, public_key).verify(message, signature).is_ok()
    }
}

/// A private key of an asymmetric algorithm.
pub struct SigningKey(Pair);

enum Pair {
    Rsa(Box<RsaKeyPair>, &'static dyn RsaEncoding),
    Ecdsa(EcdsaKeyPair),
    Ed25519(Ed25519KeyPair),
}

impl SigningKey {
    /// # Errors
    /// The key is malformed or does not belong to the algorithm.
    pub fn new(algorithm: Algorithm, key: &PrivateKeyDer<'_>) -> Result<SigningKey, String> {
        let der = key.secret_der();
        let pair = match (algorithm, key) {
            (Algorithm::Hmac(_), _) => return Err("HMAC has no private key".to_owned()),
            (Algorithm::Rsa(_, encoding), PrivateKeyDer::Pkcs1(_)) => {
                RsaKeyPair::from_der(der).map(|pair| Pair::Rsa(Box::new(pair), encoding))
            }
            (Algorithm::Rsa(_, encoding), _) => {
                RsaKeyPair::from_pkcs8(der).map(|pair| Pair::Rsa(Box::new(pair), encoding))
            }
            (Algorithm::Ecdsa(_, curve), PrivateKeyDer::Sec1(_)) => {
                EcdsaKeyPair::from_private_key_der(curve, der).map(Pair::Ecdsa)
            }
            (Algorithm::Ecdsa(_, curve), _) => {
                EcdsaKeyPair::from_pkcs8(curve, der).map(Pair::Ecdsa)
            }
            // Unchecked, because PKCS#8 v1 files contain no public key to check against.
            (Algorithm::Ed25519, _) => {
                Ed25519KeyPair::from_pkcs8_maybe_unchecked(der).map(Pair::Ed25519)
            }
        };
        pair.map(SigningKey).map_err(|error| error.to_string())
    }

    /// The public key as an X.509 `SubjectPublicKeyInfo`.
    pub fn public_key(&self) -> Result<Vec<u8>, String> {
        let encoded: Result<PublicKeyX509Der<'_>, _> = match &self.0 {
            Pair::Rsa(pair, _) => pair.public_key().as_der(),
            Pair::Ecdsa(pair) => pair.public_key().as_der(),
            Pair::Ed25519(pair) => pair.public_key().as_der(),
        };
        Ok(encoded.map_err(|_| "the public key cannot be encoded")?.as_ref().to_vec())
    }

    /// Returns `None` if the system's random source fails.
    pub fn sign(&self, message: &[u8]) -> Option<Vec<u8>> {
        let random = SystemRandom::new();
        match &self.0 {
            Pair::Rsa(pair, encoding) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(*encoding, &random, message, &mut signature).ok()?;
                Some(signature)
            }
            Pair::Ecdsa(pair) => Some(pair.sign(&random, message).ok()?.as_ref().to_vec()),
            Pair::Ed25519(pair) => Some(pair.sign(message).as_ref().to_vec()),
        }
    }
}
