//! The token: `mainstay1.PIN.EXPIRY.SIGNATURE`.
//!
//! The pin is a hash of the CA's certificate, by which a new member recognizes the cluster. The
//! signature is an HMAC of the rest with the CA's key, so every member can issue and verify tokens,
//! and none is stored.

use std::fmt;
use std::path::Path;
use std::str::FromStr;

use aws_lc_rs::{digest, hmac};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use mainstay_pki::bundle;
use mainstay_pki::members::MemberAuthority;
use time::OffsetDateTime;

use crate::limits::MESSAGE_BYTES;

const FORMAT: &str = "mainstay1";
const REMEDY: &str = "Get one with `mainstayctl member-token` on a member";

#[derive(Clone)]
pub struct Token {
    pin: Vec<u8>,
    expiry: OffsetDateTime,
    signature: Vec<u8>,
}

/// The first certificate of `pem` in canonical form, and its hash.
fn pin_of(pem: &str) -> (String, Vec<u8>) {
    let first = bundle::first(pem.as_bytes()).unwrap_or_default();
    let pin = digest::digest(&digest::SHA256, first.as_bytes());
    (first, pin.as_ref().to_vec())
}

fn key_of(authority: &MemberAuthority) -> hmac::Key {
    hmac::Key::new(hmac::HMAC_SHA256, authority.key.as_bytes())
}

impl Token {
    pub fn issue(authority: &MemberAuthority, expiry: OffsetDateTime) -> Token {
        let mut token =
            Token { pin: pin_of(&authority.certificate).1, expiry, signature: Vec::new() };
        token.signature =
            hmac::sign(&key_of(authority), token.claims().as_bytes()).as_ref().to_vec();
        token
    }

    pub fn read(file: &Path) -> Result<Token, String> {
        let token = mainstay_text::read_at_most(file, MESSAGE_BYTES as u64)
            .map_err(|error| format!("cannot read a token: {error}. {REMEDY}"))
            .and_then(|text| text.parse());
        token.map_err(|reason| format!("{}: {reason}", file.display()))
    }

    fn claims(&self) -> String {
        format!("{FORMAT}.{}.{}", URL_SAFE_NO_PAD.encode(&self.pin), self.expiry.unix_timestamp())
    }

    /// The token's text, which is a secret.
    pub fn reveal(&self) -> String {
        format!("{}.{}", self.claims(), URL_SAFE_NO_PAD.encode(&self.signature))
    }

    /// The pinned certificate alone, if `pem` begins with it.
    pub(crate) fn pinned(&self, pem: &str) -> Option<String> {
        let (first, pin) = pin_of(pem);
        (pin == self.pin).then_some(first)
    }

    pub fn verify(&self, authority: &MemberAuthority, now: OffsetDateTime) -> Result<(), String> {
        hmac::verify(&key_of(authority), self.claims().as_bytes(), &self.signature)
            .map_err(|_| format!("the token is wrong: this cluster has not issued it. {REMEDY}"))?;
        let date = self.expiry.date();
        let (hour, minute, _) = self.expiry.to_hms();
        if now < self.expiry {
            Ok(())
        } else {
            Err(format!("the token expired on {date} at {hour:02}:{minute:02} UTC. {REMEDY}"))
        }
    }
}

impl FromStr for Token {
    type Err = String;

    fn from_str(text: &str) -> Result<Token, String> {
        let hash = |text| {
            URL_SAFE_NO_PAD
                .decode(text)
                .ok()
                .filter(|bytes| bytes.len() == digest::SHA256_OUTPUT_LEN)
        };
        let parse = || {
            let parts: Vec<&str> = text.trim().split('.').collect();
            let [FORMAT, pin, expiry, signature] = parts[..] else { return None };
            let expiry = OffsetDateTime::from_unix_timestamp(expiry.parse().ok()?).ok()?;
            Some(Token { pin: hash(pin)?, expiry, signature: hash(signature)? })
        };
        parse().ok_or_else(|| format!("the token is incomplete, or not a member's token. {REMEDY}"))
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.claims())
    }
}

#[cfg(test)]
mod tests {
    use mainstay_pki::Shared;
    use time::Duration;

    use super::*;

    fn authority() -> MemberAuthority {
        let keys = Shared::make(OffsetDateTime::now_utc()).unwrap();
        let fields =
            serde_json::json!({"certificate": keys.authority(), "key": keys.authority_key()});
        serde_json::from_value(fields).unwrap()
    }

    #[test]
    fn a_token_is_valid_only_unchanged_in_time_and_for_its_cluster() {
        let own = authority();
        let now = OffsetDateTime::now_utc();
        let text = Token::issue(&own, now + Duration::HOUR).reveal();
        let verify = |text: &str, authority, now| text.parse::<Token>()?.verify(authority, now);
        assert_eq!(verify(&format!(" {text}\r\n"), &own, now), Ok(()));
        assert!(verify(&text, &own, now + Duration::HOUR).unwrap_err().contains("expired"));
        let other = authority();
        assert!(verify(&text, &other, now).unwrap_err().contains("wrong"));
        for index in 0..text.len() {
            let mut changed = text.clone();
            changed
                .replace_range(index..=index, if &text[index..=index] == "8" { "4" } else { "8" });
            assert!(verify(&changed, &own, now).is_err(), "{changed}");
            assert!(verify(&text[..index], &own, now).unwrap_err().contains("incomplete"));
        }
    }

    #[test]
    fn only_the_pinned_certificate_of_a_bundle_is_trusted() {
        let own = authority();
        let other = authority().certificate;
        let token = Token::issue(&own, OffsetDateTime::now_utc());
        assert_eq!(token.pinned(&other), None);
        assert_eq!(token.pinned(&format!("{}{other}", own.certificate)), Some(own.certificate));
    }
}
