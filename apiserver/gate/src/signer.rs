//! Private keys for signing service account tokens.

use aws_lc_rs::encoding::{AsDer as _, PublicKeyX509Der};
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_FIXED_SIGNING, ECDSA_P384_SHA384_FIXED_SIGNING,
    ECDSA_P521_SHA512_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _, RSA_PKCS1_SHA256, RsaKeyPair,
};
use rustls::pki_types::pem::{PemObject as _, SectionKind};

use crate::key::PublicKey;

/// A private key and its signing algorithm.
pub struct Signer {
    pair: Pair,
    public: PublicKey,
}

enum Pair {
    Rsa(Box<RsaKeyPair>),
    Ecdsa(Box<EcdsaKeyPair>),
}

impl Signer {
    /// The first private key of a PEM file.
    pub fn from_pem(pem: &[u8]) -> Result<Signer, String> {
        for section in <(SectionKind, Vec<u8>)>::pem_slice_iter(pem) {
            let (kind, content) = section.map_err(|error| error.to_string())?;
            if matches!(
                kind,
                SectionKind::PrivateKey | SectionKind::RsaPrivateKey | SectionKind::EcPrivateKey
            ) {
                return Signer::from_der(kind, &content);
            }
        }
        Err("no private key in its PEM data".to_owned())
    }

    pub(crate) fn from_der(kind: SectionKind, content: &[u8]) -> Result<Signer, String> {
        let rsa = match kind {
            SectionKind::RsaPrivateKey => RsaKeyPair::from_der(content).ok(),
            SectionKind::PrivateKey => RsaKeyPair::from_pkcs8(content).ok(),
            _ => None,
        };
        if let Some(pair) = rsa {
            let encoded: Result<PublicKeyX509Der<'_>, _> = pair.public_key().as_der();
            let public = encoded.map_err(|_| "its public half can't be encoded".to_owned())?;
            let public = PublicKey::from_der(public.as_ref())?;
            return Ok(Signer { pair: Pair::Rsa(Box::new(pair)), public });
        }
        let curves = [
            &ECDSA_P256_SHA256_FIXED_SIGNING,
            &ECDSA_P384_SHA384_FIXED_SIGNING,
            &ECDSA_P521_SHA512_FIXED_SIGNING,
        ];
        for curve in curves {
            let pair = match kind {
                SectionKind::EcPrivateKey => EcdsaKeyPair::from_private_key_der(curve, content),
                _ => EcdsaKeyPair::from_pkcs8(curve, content),
            };
            let Ok(pair) = pair else { continue };
            let encoded: Result<PublicKeyX509Der<'_>, _> = pair.public_key().as_der();
            let public = encoded.map_err(|_| "its public half can't be encoded".to_owned())?;
            let public = PublicKey::from_der(public.as_ref())?;
            return Ok(Signer { pair: Pair::Ecdsa(Box::new(pair)), public });
        }
        Err("the private key is neither RSA nor ECDSA with P-256, P-384 or P-521".to_owned())
    }

    pub fn public_key(&self) -> &PublicKey {
        &self.public
    }

    pub fn algorithm(&self) -> &'static str {
        self.public.algorithm()
    }

    /// Returns `None` if the system's random source fails.
    pub fn sign(&self, message: &[u8]) -> Option<Vec<u8>> {
        let random = SystemRandom::new();
        match &self.pair {
            Pair::Rsa(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &random, message, &mut signature).ok()?;
                Some(signature)
            }
            Pair::Ecdsa(pair) => Some(pair.sign(&random, message).ok()?.as_ref().to_vec()),
        }
    }
}

impl std::fmt::Debug for Signer {
    /// Omits the private key.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Signer({})", self.public.id)
    }
}
