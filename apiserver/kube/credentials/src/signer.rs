//! Private keys for signing service account tokens.

use mainstay_jwt::{Algorithm, SigningKey};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::{PemObject as _, SectionKind};

use crate::key::PublicKey;

/// A private key and its signing algorithm.
pub struct Signer {
    key: SigningKey,
    public: PublicKey,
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
        let load = |name: &str| {
            let key = PrivateKeyDer::from_pem(kind, content.to_vec())?;
            SigningKey::new(Algorithm::named(name)?, &key).ok()
        };
        let key = ["RS256", "ES256", "ES384", "ES512"].into_iter().find_map(load);
        let key =
            key.ok_or("the private key is neither RSA nor ECDSA with P-256, P-384 or P-521")?;
        Ok(Signer { public: PublicKey::from_der(&key.public_key()?)?, key })
    }

    pub fn public_key(&self) -> &PublicKey {
        &self.public
    }

    pub fn algorithm(&self) -> &'static str {
        self.public.algorithm()
    }

    /// Returns `None` if the system's random source fails.
    pub fn sign(&self, message: &[u8]) -> Option<Vec<u8>> {
        self.key.sign(message)
    }
}

impl std::fmt::Debug for Signer {
    /// Omits the private key.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Signer({})", self.public.id)
    }
}
