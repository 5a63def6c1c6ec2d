//! JSON Web Tokens (RFC 7519). Claims are available only after the signature is verified with an
//! explicitly allowed algorithm.

use mainstay_json::{Value, json};
use mainstay_jwt::Token;

use crate::key::{ALGORITHMS, PublicKey};
use crate::signer::Signer;

/// The tolerated clock skew when checking token times: one minute, as in kube-apiserver.
pub const LEEWAY_SECONDS: i64 = 60;

/// A parsed token whose signature has not been verified.
#[derive(Debug)]
pub struct Unverified<'a> {
    token: Token<'a>,
    claims: Value,
}

impl<'a> Unverified<'a> {
    /// Returns `None` if `token` is not a JWT.
    pub fn read(token: &'a str) -> Option<Unverified<'a>> {
        let token = Token::parse(token)?;
        let claims: Value = serde_json::from_slice(&token.claims).ok()?;
        claims.is_object().then_some(Unverified { token, claims })
    }

    /// The unverified issuer. Use it only to select an authenticator.
    pub fn claimed_issuer(&self) -> &str {
        self.claims["iss"].as_str().unwrap_or("")
    }

    /// The ID of the signing key; empty if any key may match.
    pub fn key_id(&self) -> &str {
        &self.token.key_id
    }

    /// The claims, if they are well formed and one of `keys` signed them with one of `algorithms`.
    pub fn verify(&self, keys: &[PublicKey], algorithms: &[&str]) -> Option<&Value> {
        self.signed_claims(keys, algorithms).filter(|claims| has_valid_types(claims))
    }

    /// Like [`verify`](Self::verify), for a caller that checks the types of the claims.
    pub(crate) fn signed_claims(&self, keys: &[PublicKey], algorithms: &[&str]) -> Option<&Value> {
        let Token { algorithm, key_id, message, signature, .. } = &self.token;
        let algorithm = algorithm.as_str();
        if !algorithms.contains(&algorithm) || !ALGORITHMS.contains(&algorithm) {
            return None;
        }
        let mut keys = keys.iter().filter(|key| key_id.is_empty() || key.id == *key_id);
        let signed = keys.any(|key| key.verifies(algorithm, message, signature));
        signed.then_some(&self.claims)
    }
}

/// Whether the registered claims have their types. Otherwise a token whose `exp` is a string would
/// count as one that never expires.
fn has_valid_types(claims: &Value) -> bool {
    let are = |names: &[&str], has_type: fn(&Value) -> bool| {
        names.iter().all(|name| claims[*name].is_null() || has_type(&claims[*name]))
    };
    are(&["exp", "nbf", "iat"], |time| time.as_f64().is_some())
        && are(&["iss"], |issuer| issuer.as_str().is_some())
        && are(&["aud"], |audience| match audience {
            Value::Array(list) => list.iter().all(|one| one.as_str().is_some()),
            one => one.as_str().is_some(),
        })
}

/// Signs `claims`. Returns `None` if the system's random source fails.
pub fn sign(signer: &Signer, claims: &Value) -> Option<String> {
    let header = json!({"alg": signer.algorithm(), "kid": signer.public_key().id});
    mainstay_jwt::encode(&header.to_string(), &claims.to_string(), |message| signer.sign(message))
}

/// Why a token is not valid at a given time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Untimely {
    Expired,
    NotYet,
    FromTheFuture,
}

/// Checks `nbf`, `exp` and `iat` against the current time.
pub fn check_times(claims: &Value, now_unix_seconds: i64) -> Result<(), Untimely> {
    let time = |name: &str| claims[name].as_f64();
    let now = now_unix_seconds as f64;
    let leeway = LEEWAY_SECONDS as f64;
    if time("nbf").is_some_and(|start| now + leeway < start) {
        Err(Untimely::NotYet)
    } else if time("exp").is_some_and(|end| now - leeway > end) {
        Err(Untimely::Expired)
    } else if time("iat").is_some_and(|made| now + leeway < made) {
        Err(Untimely::FromTheFuture)
    } else {
        Ok(())
    }
}

/// The `aud` claim, which is a string or a list of strings.
pub(crate) fn audiences(claims: &Value) -> Vec<String> {
    match &claims["aud"] {
        Value::String(one) => vec![one.clone().into()],
        Value::Array(list) => list.iter().filter_map(Value::as_str).map(str::to_owned).collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;

    use super::*;

    fn signer() -> Signer {
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        Signer::from_pem(key.serialize_pem().as_bytes()).expect("a P-256 key")
    }

    #[test]
    fn forged_tokens_are_refused() {
        let own = signer();
        let other = signer();
        let claims = json!({"iss": "https://a", "sub": "s"});
        let token = sign(&own, &claims).expect("random bytes");
        let verify = |token: &str, key: &Signer, algorithms: &[&str]| {
            let token = Unverified::read(token)?;
            token.verify(&[key.public_key().clone()], algorithms).cloned()
        };
        assert_eq!(verify(&token, &own, &["ES256"]), Some(claims.clone()));
        assert_eq!(verify(&token, &own, &["RS256"]), None, "an algorithm that nobody chose");
        assert_eq!(verify(&token, &other, &["ES256"]), None, "another key");
        let parts: Vec<&str> = token.split('.').collect();
        let header = |text: &str| BASE64.encode(text);
        for forged in [
            format!("{}.{}.", header(r#"{"alg":"none"}"#), parts[1]),
            format!("{}.{}.{}", header(r#"{"alg":"none"}"#), parts[1], parts[2]),
            format!("{}.{}.{}", header(r#"{"alg":"HS256"}"#), parts[1], parts[2]),
            format!("{}.{}.{}", parts[0], BASE64.encode(r#"{"iss":"https://b"}"#), parts[2]),
            format!("{}.{}.", parts[0], parts[1]),
            format!("{token}."),
            format!("{token}.{}", parts[1]),
            "a.b.c".to_owned(),
            "..".to_owned(),
            String::new(),
        ] {
            assert_eq!(verify(&forged, &own, &["ES256", "none", "HS256"]), None, "{forged}");
        }
    }

    #[test]
    fn registered_claims_of_the_wrong_type_are_refused() {
        let signer = signer();
        for (claims, is_valid) in [
            (json!({"exp": 1, "aud": ["a"]}), true),
            (json!({"exp": "1"}), false),
            (json!({"nbf": [1]}), false),
            (json!({"aud": 1}), false),
            (json!({"aud": ["a", 1]}), false),
        ] {
            let token = sign(&signer, &claims).expect("random bytes");
            let token = Unverified::read(&token).expect("a JWT");
            let verified = token.verify(&[signer.public_key().clone()], &ALGORITHMS);
            assert_eq!(verified.is_some(), is_valid, "{claims}");
        }
    }

    #[test]
    fn critical_extensions_are_refused() {
        let token = format!(
            "{}.{}.AAAA",
            BASE64.encode(r#"{"alg":"ES256","crit":["b64"],"b64":false}"#),
            BASE64.encode("{}")
        );
        assert!(Unverified::read(&token).is_none());
    }

    #[test]
    fn times() {
        let claims = json!({"exp": 1000, "nbf": 500, "iat": 500});
        for (now, expected) in [
            (700, Ok(())),
            (1060, Ok(())),
            (1061, Err(Untimely::Expired)),
            (440, Ok(())),
            (439, Err(Untimely::NotYet)),
        ] {
            assert_eq!(check_times(&claims, now), expected, "{now}");
        }
        assert_eq!(check_times(&json!({"iat": 100}), 0), Err(Untimely::FromTheFuture));
    }
}
