//! Simple tokens that carry their identity and an HMAC with a cluster-wide secret, so that every
//! member accepts the others' tokens.

use std::sync::{Arc, OnceLock};

use aws_lc_rs::hmac;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;

/// The length of the secret.
pub(in crate::auth) const SECRET_BYTES: usize = 32;

/// The content of a sealed token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SealedClaims {
    pub(super) user: Arc<str>,
    /// The auth revision at issuance.
    pub(super) made_at: u64,
    /// The wall-clock time of issuance, in seconds.
    pub(super) issued_s: u64,
}

/// The HMAC key, once the secret is known.
#[derive(Debug, Default)]
pub(super) struct Seal(OnceLock<Box<hmac::Key>>);

impl Seal {
    pub(super) fn is_known(&self) -> bool {
        self.0.get().is_some()
    }

    /// A cluster has one secret for its lifetime, so the first one set stays.
    pub(super) fn set(&self, secret: &[u8]) {
        self.0.get_or_init(|| Box::new(hmac::Key::new(hmac::HMAC_SHA256, secret)));
    }

    /// Builds a token from the unique `number` and the claims; `None` without a secret.
    pub(super) fn seal(&self, number: &str, claims: &SealedClaims) -> Option<String> {
        let key = self.0.get()?;
        let SealedClaims { user, made_at, issued_s } = claims;
        let mut payload = made_at.to_le_bytes().to_vec();
        payload.extend_from_slice(&issued_s.to_le_bytes());
        payload.extend_from_slice(user.as_bytes());
        let head = format!("{number}.{}", BASE64.encode(payload));
        let seal = hmac::sign(key, head.as_bytes());
        Some(format!("{head}.{}", BASE64.encode(seal)))
    }

    /// The claims of a token with a valid HMAC.
    pub(super) fn open(&self, token: &str) -> Option<SealedClaims> {
        let key = self.0.get()?;
        let (head, seal) = token.rsplit_once('.')?;
        hmac::verify(key, head.as_bytes(), &BASE64.decode(seal).ok()?).ok()?;
        let (_, payload) = head.rsplit_once('.')?;
        let payload = BASE64.decode(payload).ok()?;
        let (made_at, rest) = payload.split_first_chunk()?;
        let (issued_s, user) = rest.split_first_chunk()?;
        Some(SealedClaims {
            user: std::str::from_utf8(user).ok()?.into(),
            made_at: u64::from_le_bytes(*made_at),
            issued_s: u64::from_le_bytes(*issued_s),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_has_the_secret_knows_the_token() {
        let one = Seal::default();
        let two = Seal::default();
        let other = Seal::default();
        let claims = SealedClaims { user: "alice".into(), made_at: 7, issued_s: 1_000 };
        assert_eq!(one.seal("x.1", &claims), None, "no secret");
        one.set(&[1; SECRET_BYTES]);
        two.set(&[1; SECRET_BYTES]);
        two.set(&[9; SECRET_BYTES]);
        other.set(&[2; SECRET_BYTES]);
        let token = one.seal("x.1", &claims).expect("sealed");
        assert!(token.starts_with("x.1."), "{token}");
        assert_eq!(two.open(&token), Some(claims.clone()));
        assert_eq!(other.open(&token), None);
        for position in 0..token.len() {
            let mut bytes = token.clone().into_bytes();
            bytes[position] = if bytes[position] == b'A' { b'B' } else { b'A' };
            let changed = String::from_utf8(bytes).expect("text");
            // The last base64 character has unused bits.
            assert!(two.open(&changed).is_none() || position + 1 == token.len(), "{changed}");
        }
        for token in ["", ".", "..", "x.1", "x.1.AAAA.AAAA"] {
            assert_eq!(two.open(token), None, "{token}");
        }
    }
}
