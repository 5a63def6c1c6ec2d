//! OpenID Connect discovery documents, which let other services verify service account tokens.

use mainstay_json::{Value, json};

use crate::key::PublicKey;

/// The path of the issuer's discovery document.
pub const CONFIGURATION_PATH: &str = "/.well-known/openid-configuration";
/// The path of the issuer's key set.
pub const KEYS_PATH: &str = "/openid/v1/jwks";

/// `/.well-known/openid-configuration`, or `None` if the issuer is not a valid OpenID Connect
/// issuer URL.
pub fn configuration(issuer: &str, keys_url: &str, keys: &[PublicKey]) -> Option<Value> {
    if !issuer.starts_with("https://") || issuer.contains(['?', '#']) {
        return None;
    }
    let mut algorithms: Vec<&str> = keys.iter().map(PublicKey::algorithm).collect();
    algorithms.sort_unstable();
    algorithms.dedup();
    Some(json!({
        "issuer": issuer, "jwks_uri": keys_url, "response_types_supported": ["id_token"],
        "subject_types_supported": ["public"], "id_token_signing_alg_values_supported": algorithms,
    }))
}

/// `/openid/v1/jwks`
pub fn key_set(keys: &[PublicKey]) -> Value {
    json!({"keys": keys.iter().map(PublicKey::to_jwk).collect::<Vec<_>>()})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_issuer_is_a_plain_https_address() {
        let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let keys = crate::key::from_pem(pair.public_key_pem().as_bytes()).expect("a key");
        let document = configuration("https://a", "https://a/openid/v1/jwks", &keys).expect("fine");
        assert_eq!(document["id_token_signing_alg_values_supported"], json!(["ES256"]));
        assert_eq!(key_set(&keys)["keys"][0]["kid"], keys[0].id.as_str());
        for issuer in ["http://a", "a", "https://a?b", "https://a#b"] {
            assert_eq!(configuration(issuer, "", &keys), None, "{issuer}");
        }
    }
}
