//! The warning about a TLS Secret whose certificate and key cannot be used together.

use aws_lc_rs::signature;
use aws_lc_rs::signature::{EcdsaKeyPair, Ed25519KeyPair, KeyPair as _, RsaKeyPair};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use x509_parser::pem::Pem;
use x509_parser::public_key::PublicKey;

use crate::validation::signers::pem_blocks;

const KEY_LABEL: &str = "PRIVATE KEY";

#[derive(PartialEq)]
enum Algorithm {
    Rsa,
    Ecdsa,
    Other,
}

pub(crate) fn of_secret(secret: &Object) -> Option<String> {
    if object::text(secret, "type") != "kubernetes.io/tls" {
        return None;
    }
    let [certificates, keys] = ["tls.crt", "tls.key"].map(|name| {
        let pem = STANDARD.decode(object::text_at(secret, &["data", name])).unwrap_or_default();
        pem_blocks(&pem).collect::<Vec<Pem>>()
    });
    check(&certificates, &keys).err()
}

fn check(certificates: &[Pem], keys: &[Pem]) -> Result<(), String> {
    let certificate = certificates.iter().find(|block| block.label == "CERTIFICATE").ok_or_else(|| match certificates {
        [] => "tls: failed to find any PEM data in certificate input".to_owned(),
        [one] if one.label.ends_with(KEY_LABEL) => "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched".to_owned(),
        all => format!("tls: failed to find \"CERTIFICATE\" PEM block in certificate input {}", skipped(all)),
    })?;
    let key =
        keys.iter().find(|block| block.label.ends_with(KEY_LABEL)).ok_or_else(|| match keys {
            [] => "tls: failed to find any PEM data in key input".to_owned(),
            [one] if one.label == "CERTIFICATE" => {
                "tls: found a certificate rather than a key in the PEM for the private key"
                    .to_owned()
            }
            all => format!(
                "tls: failed to find PEM block with type ending in \"{KEY_LABEL}\" in key input {}",
                skipped(all)
            ),
        })?;
    let certificate = certificate.parse_x509().map_err(|_| "x509: malformed certificate")?;
    let certified = certificate.public_key();
    let expected = match certified.parsed() {
        Ok(PublicKey::RSA(_)) => Algorithm::Rsa,
        Ok(PublicKey::EC(_)) => Algorithm::Ecdsa,
        _ => Algorithm::Other,
    };
    match public_key(&key.contents) {
        Some((algorithm, _)) if algorithm != expected => {
            Err("tls: private key type does not match public key type".to_owned())
        }
        Some((_, bytes)) if bytes[..] != certified.subject_public_key.data[..] => {
            Err("tls: private key does not match public key".to_owned())
        }
        // The library reads fewer kinds of key than Go, so a key that it refuses may be valid.
        _ => Ok(()),
    }
}

fn skipped(blocks: &[Pem]) -> String {
    let labels: Vec<&str> = blocks.iter().map(|block| block.label.as_str()).collect();
    format!("after skipping PEM blocks of the following types: [{}]", labels.join(" "))
}

/// The public half of a private key in PKCS #1, PKCS #8 or SEC 1.
fn public_key(der: &[u8]) -> Option<(Algorithm, Vec<u8>)> {
    if let Ok(pair) = RsaKeyPair::from_pkcs8(der).or_else(|_| RsaKeyPair::from_der(der)) {
        return Some((Algorithm::Rsa, pair.public_key().as_ref().to_vec()));
    }
    let curves = [
        &signature::ECDSA_P256_SHA256_ASN1_SIGNING,
        &signature::ECDSA_P384_SHA384_ASN1_SIGNING,
        &signature::ECDSA_P521_SHA512_ASN1_SIGNING,
    ];
    if let Some(pair) =
        curves.into_iter().find_map(|curve| EcdsaKeyPair::from_private_key_der(curve, der).ok())
    {
        return Some((Algorithm::Ecdsa, pair.public_key().as_ref().to_vec()));
    }
    let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(der).ok()?;
    Some((Algorithm::Other, pair.public_key().as_ref().to_vec()))
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn the_key_must_match_the_certificate() {
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let certificate = rcgen::CertificateParams::default().self_signed(&key).unwrap().pem();
        let other = |algorithm| rcgen::KeyPair::generate_for(algorithm).unwrap().serialize_pem();
        for (key, expected) in [
            (key.serialize_pem(), None),
            (
                other(&rcgen::PKCS_ECDSA_P384_SHA384),
                Some("tls: private key does not match public key"),
            ),
            (
                other(&rcgen::PKCS_ED25519),
                Some("tls: private key type does not match public key type"),
            ),
            (
                certificate.clone(),
                Some("tls: found a certificate rather than a key in the PEM for the private key"),
            ),
            (String::new(), Some("tls: failed to find any PEM data in key input")),
        ] {
            let data =
                json!({"tls.crt": STANDARD.encode(&certificate), "tls.key": STANDARD.encode(key)});
            let secret = object::into_object(json!({"type": "kubernetes.io/tls", "data": data}));
            assert_eq!(of_secret(&secret).as_deref(), expected);
        }
    }
}
