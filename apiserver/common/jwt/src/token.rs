//! The compact serialization: header, claims and signature, each in base64.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use serde_json::Value;

/// The maximum token size: what fits in the head of a request.
const TOKEN_BYTES: usize = 256 * 1024;

/// A token whose signature has not been verified.
#[derive(Debug)]
pub struct Token<'a> {
    /// The `alg` header. It must be compared with the algorithms that the caller allows.
    pub algorithm: String,
    /// The `kid` header; empty if there is none.
    pub key_id: String,
    /// The claims as JSON.
    pub claims: Vec<u8>,
    /// The bytes that the signature covers.
    pub message: &'a [u8],
    pub signature: Vec<u8>,
}

impl<'a> Token<'a> {
    /// Returns `None` if `text` is not a JWT.
    pub fn parse(text: &'a str) -> Option<Token<'a>> {
        if text.len() > TOKEN_BYTES {
            return None;
        }
        let (message, signature) = text.rsplit_once('.')?;
        let (header, claims) = message.split_once('.')?;
        let header: Value = serde_json::from_slice(&BASE64.decode(header).ok()?).ok()?;
        // No critical header extensions (RFC 7515, 4.1.11) are supported.
        if header.get("crit").is_some() {
            return None;
        }
        let field = |name: &str| header[name].as_str().unwrap_or("").to_owned();
        Some(Token {
            algorithm: field("alg"),
            key_id: field("kid"),
            claims: BASE64.decode(claims).ok()?,
            message: message.as_bytes(),
            signature: BASE64.decode(signature).ok()?,
        })
    }
}

/// Builds a token from its header and claims in JSON. Returns `None` if `sign` does.
pub fn encode(
    header: &str,
    claims: &str,
    sign: impl FnOnce(&[u8]) -> Option<Vec<u8>>,
) -> Option<String> {
    let message = format!("{}.{}", BASE64.encode(header), BASE64.encode(claims));
    let signature = sign(message.as_bytes())?;
    Some(format!("{message}.{}", BASE64.encode(signature)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_has_exactly_three_parts() {
        let text = encode(r#"{"alg":"ES256","kid":"k"}"#, "{}", |_| Some(vec![7])).unwrap();
        let token = Token::parse(&text).unwrap();
        assert_eq!((token.algorithm.as_str(), token.key_id.as_str()), ("ES256", "k"));
        assert_eq!((&token.claims[..], &token.signature[..]), (&b"{}"[..], &[7][..]));
        assert!(Token::parse(&format!("{text}.AA")).is_none());
        assert!(Token::parse(text.rsplit_once('.').unwrap().0).is_none());
    }
}
