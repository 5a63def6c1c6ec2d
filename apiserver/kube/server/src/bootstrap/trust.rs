//! Merges what several API servers publish in `extension-apiserver-authentication`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::json;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use x509_parser::pem::Pem;

/// Adds this server's certificates, names and headers to the published ones. Expired certificates are
/// dropped.
pub(super) fn merged(published: &Object, own: &Object, now: Now) -> Object {
    let mut merged = published.clone();
    for key in own.keys() {
        let texts = [published, own].map(|data| object::text(data, key));
        let text = if key.ends_with("ca-file") { certificates(texts, now) } else { names(texts) };
        merged.insert(key.clone(), text.into());
    }
    merged
}

fn certificates(bundles: [&str; 2], now: Now) -> String {
    let blocks = bundles
        .into_iter()
        .flat_map(|text| Pem::iter_from_buffer(text.as_bytes()).map_while(Result::ok));
    let is_valid = |block: &Pem| {
        block
            .parse_x509()
            .is_ok_and(|one| one.validity().not_after.timestamp() > now.unix_seconds())
    };
    let encode = |der: Vec<u8>| {
        let lines: Vec<String> = der.chunks(48).map(|line| STANDARD.encode(line)).collect();
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
    };
    unique(blocks.filter(is_valid).map(|block| block.contents)).into_iter().map(encode).collect()
}

fn names(lists: [&str; 2]) -> String {
    let read = |text| serde_json::from_str::<Vec<String>>(text).unwrap_or_default();
    json!(unique(lists.into_iter().flat_map(read))).to_string()
}

fn unique<T: PartialEq>(all: impl Iterator<Item = T>) -> Vec<T> {
    let mut unique = Vec::new();
    for one in all {
        if !unique.contains(&one) {
            unique.push(one);
        }
    }
    unique
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::registry::tests::later;

    #[test]
    fn both_servers_are_trusted_until_their_certificates_expire() {
        let [expired, one, other] = [2001, 2101, 2101].map(|year| {
            let mut parameters = rcgen::CertificateParams::default();
            parameters.not_after = rcgen::date_time_ymd(year, 1, 1);
            parameters.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().pem()
        });
        let data = |bundle: String, names: &str| {
            into_object(json!({"client-ca-file": bundle, "requestheader-allowed-names": names}))
        };
        let own = data(other.clone(), r#"["b","a"]"#);
        let both = merged(&data(expired + &one, r#"["a"]"#), &own, later(0));
        assert_eq!(both, data(one + &other, r#"["a","b"]"#));
        assert_eq!(merged(&both, &own, later(0)), both);
    }
}
