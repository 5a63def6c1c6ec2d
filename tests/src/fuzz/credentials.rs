//! Fuzz targets for credentials and policy files.

use mainstay_credentials::abac::Policies;
use mainstay_credentials::front_proxy::unescape;
use mainstay_credentials::jwt::Unverified;
use mainstay_credentials::key::{self, ALGORITHMS, PublicKey};
use mainstay_credentials::token_file::TokenFile;
use mainstay_credentials::{account_of, bootstrap_token, node_named};
use mainstay_json::Value;

/// Parses tokens, keys, user names and policies. An unsigned token must never verify.
pub fn credentials(bytes: &[u8]) {
    let _either = key::from_pem(bytes);
    let _either = PublicKey::from_der(bytes);
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    if let Some(token) = Unverified::read(text) {
        assert_eq!(token.verify(&[], &ALGORITHMS), None, "without a key nothing is good");
    }
    if let Some((id, secret)) = bootstrap_token::parse(text) {
        assert_eq!(format!("{id}.{secret}"), text);
    }
    if let Some((namespace, name)) = account_of(text) {
        assert!(!namespace.is_empty() && !name.contains([':', '/']), "{text}");
    }
    let _either = node_named(text);
    let _any = unescape(text);
    let _either = Policies::read(text);
    if let Ok(file) = TokenFile::read(text) {
        assert!(file.user("").is_none(), "an empty token is nobody's");
    }
    if let Ok(document) = serde_json::from_str::<Value>(text) {
        for key in key::from_jwks(&document) {
            assert!(!key.verifies("none", b"", b""));
        }
    }
}
