//! Issues and verifies service account tokens.

use std::sync::OnceLock;

use mainstay_json::Value;

use crate::jwt::{self, Unverified};
use crate::key::{self, ALGORITHMS, PublicKey};
use crate::signer::Signer;

/// The issuer of legacy Secret-based tokens, which never expire.
const LEGACY: &str = "kubernetes/serviceaccount";

/// Signs and verifies service account tokens.
#[derive(Debug)]
pub struct Issuer {
    /// The accepted issuers. The first one issues new tokens.
    names: Vec<String>,
    /// The audiences of tokens that name none.
    audiences: Vec<String>,
    /// `None` if an external service signs.
    signer: Option<Signer>,
    keys: Vec<PublicKey>,
    /// Whose keys have replaced these. The old ones stay allocated, so readers need no lock; there is one
    /// for each step that an operator takes.
    successor: OnceLock<Box<Issuer>>,
}

/// The claims of a verified token.
#[derive(Debug, Clone, PartialEq)]
pub struct Claims {
    pub content: Value,
    /// Whether this is a legacy Secret-based token.
    pub is_legacy: bool,
    /// The token's audiences.
    pub audiences: Vec<String>,
}

impl Issuer {
    /// Empty `audiences` default to the issuer names. `verification_keys` are PEM files with keys
    /// accepted in addition to `signing_key`, so that old tokens stay valid during key rotation.
    pub fn new(
        names: &[String],
        audiences: &[String],
        signing_key: &[u8],
        verification_keys: &[Vec<u8>],
    ) -> Result<Issuer, String> {
        let unsigned = Issuer::verifying(names, audiences, Vec::new())?;
        let signer = Signer::from_pem(signing_key)?;
        let mut keys = vec![signer.public_key().clone()];
        for pem in verification_keys {
            for key in key::from_pem(pem)? {
                if !keys.contains(&key) {
                    keys.push(key);
                }
            }
        }
        Ok(Issuer { signer: Some(signer), keys, ..unsigned })
    }

    /// An issuer that has no private key, and so signs nothing.
    pub fn verifying(
        names: &[String],
        audiences: &[String],
        keys: Vec<PublicKey>,
    ) -> Result<Issuer, String> {
        if names.is_empty() {
            return Err("a service account issuer is needed".to_owned());
        }
        let audiences = if audiences.is_empty() { names } else { audiences };
        let names = names.to_vec();
        let audiences = audiences.to_vec();
        Ok(Issuer { names, audiences, signer: None, keys, successor: OnceLock::new() })
    }

    /// From now on, signs and verifies with the keys of `other`.
    pub fn replace_keys(&self, other: Issuer) {
        let mut other = Box::new(other);
        while let Err(refused) = self.current().successor.set(other) {
            other = refused;
        }
    }

    /// How often the keys have been replaced.
    pub fn generation(&self) -> u64 {
        self.successors().count() as u64
    }

    fn successors(&self) -> impl Iterator<Item = &Issuer> {
        std::iter::successors(self.successor.get(), |it| it.successor.get()).map(|it| &**it)
    }

    fn current(&self) -> &Issuer {
        self.successors().last().unwrap_or(self)
    }

    /// The issuer of new tokens.
    pub fn name(&self) -> &str {
        &self.names[0]
    }

    /// All accepted issuers.
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// The audiences that this server accepts.
    pub fn audiences(&self) -> &[String] {
        &self.audiences
    }

    pub fn keys(&self) -> &[PublicKey] {
        &self.current().keys
    }

    /// Signs `claims`. Returns `None` without a private key, or if the system's random source fails.
    pub fn sign(&self, claims: &Value) -> Option<String> {
        jwt::sign(self.current().signer.as_ref()?, claims)
    }

    /// Verifies a token. Returns `None` for a token of another issuer, and an error for a bad
    /// signature. Does not check expiry.
    pub fn read(&self, token: &str) -> Result<Option<Claims>, &'static str> {
        let Some(unverified) = Unverified::read(token) else { return Ok(None) };
        let issuer = unverified.claimed_issuer();
        let is_legacy = issuer == LEGACY;
        if !is_legacy && !self.names.iter().any(|name| name == issuer) {
            return Ok(None);
        }
        let key_id = unverified.key_id();
        let keys = self.keys();
        if !key_id.is_empty() && !keys.iter().any(|key| key.id == key_id) {
            return Err("invalid signature, no keys found");
        }
        let content = unverified
            .verify(keys, &ALGORITHMS)
            .ok_or("go-jose/go-jose: error in cryptographic primitive")?
            .clone();
        let mut audiences = jwt::audiences(&content);
        if audiences.is_empty() {
            audiences.clone_from(&self.audiences);
        }
        Ok(Some(Claims { content, is_legacy, audiences }))
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn texts(texts: &[&str]) -> Vec<String> {
        texts.iter().map(|&text| text.to_owned()).collect()
    }

    #[test]
    fn keys_and_issuers_may_change() {
        let old = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let new = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let old_pem = old.serialize_pem();
        let new_pem = new.serialize_pem();
        let before =
            Issuer::new(&texts(&["https://a"]), &[], old_pem.as_bytes(), &[]).expect("fine");
        let token = |issuer: &Issuer, claims| issuer.sign(&claims).expect("random bytes");
        let first = token(&before, json!({"iss": "https://a", "aud": ["x", "y"]}));
        let after = Issuer::new(
            &texts(&["https://b", "https://a"]),
            &texts(&["b"]),
            new_pem.as_bytes(),
            &[old.public_key_pem().into_bytes()],
        )
        .expect("fine");
        assert_eq!(after.name(), "https://b");
        let claims = after.read(&first).expect("a good key").expect("a known issuer");
        assert_eq!(claims.audiences, ["x", "y"]);
        let second = token(&after, json!({"iss": "https://b"}));
        assert_eq!(before.read(&second), Ok(None), "an issuer that it does not know");
        let claims = after.read(&second).expect("a good key").expect("a known issuer");
        assert_eq!(claims.audiences, ["b"]);
        let forged = token(&after, json!({"iss": "https://a"}));
        assert_eq!(before.read(&forged), Err("invalid signature, no keys found"));
        let legacy = token(&after, json!({"iss": LEGACY}));
        assert!(after.read(&legacy).expect("a good key").expect("ours").is_legacy);
        assert_eq!(after.read("nonsense"), Ok(None));
    }
}
