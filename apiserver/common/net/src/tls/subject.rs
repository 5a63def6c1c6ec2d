//! Decodes the subject of a certificate or of a signing request.
//!
//! Authentication, admission and the signer must all see the same names. So a name in a string type
//! that Go does not read is an error, and is never skipped: another program may read it.

use x509_parser::asn1_rs::{Any, Class, Tag};
use x509_parser::x509::X509Name;

/// The encoded OIDs 2.5.4.3, 2.5.4.10, and Kubernetes' 1.3.6.1.4.1.57683.2.
const COMMON_NAME: &[u8] = &[0x55, 4, 3];
const ORGANIZATION: &[u8] = &[0x55, 4, 10];
const USER_UID: &[u8] = &[0x2b, 6, 1, 4, 1, 0x83, 0xc2, 0x53, 2];

/// The attributes that make up a user, each in its order.
#[derive(Debug, Default)]
pub struct Subject {
    /// As in Go, the last one is the name.
    pub common_names: Vec<String>,
    pub organizations: Vec<String>,
    pub uids: Vec<String>,
}

impl Subject {
    /// `None` if one of these attributes is not a valid string.
    pub fn decode(name: &X509Name<'_>) -> Option<Subject> {
        let mut subject = Subject::default();
        for attribute in name.iter_attributes() {
            let values = match attribute.attr_type().as_bytes() {
                COMMON_NAME => &mut subject.common_names,
                ORGANIZATION => &mut subject.organizations,
                USER_UID => &mut subject.uids,
                _ => continue,
            };
            values.push(string(attribute.attr_value())?);
        }
        Some(subject)
    }
}

fn string(value: &Any<'_>) -> Option<String> {
    if value.class() != Class::Universal || value.header.is_constructed() {
        return None;
    }
    let bytes = value.data;
    let latin_1 = |is_allowed: fn(&u8) -> bool| {
        bytes.iter().all(is_allowed).then(|| bytes.iter().copied().map(char::from).collect())
    };
    match value.tag() {
        Tag::Utf8String => String::from_utf8(bytes.to_vec()).ok(),
        Tag::T61String => latin_1(|_| true),
        Tag::Ia5String => latin_1(u8::is_ascii),
        Tag::NumericString => latin_1(|byte| matches!(byte, b'0'..=b'9' | b' ')),
        Tag::PrintableString => {
            latin_1(|byte| byte.is_ascii_alphanumeric() || b" '()+,-./:=?*&".contains(byte))
        }
        Tag::BmpString => {
            let (units, []) = bytes.strip_suffix(&[0, 0]).unwrap_or(bytes).as_chunks() else {
                return None;
            };
            units.iter().map(|unit| char::from_u32(u16::from_be_bytes(*unit).into())).collect()
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_are_decoded_as_in_go() {
        for (tag, bytes, expected) in [
            (Tag::Utf8String, "é".as_bytes(), Some("é")),
            (Tag::Utf8String, b"\xe9", None),
            (Tag::T61String, b"a\xe9", Some("aé")),
            (Tag::Ia5String, b"a@b", Some("a@b")),
            (Tag::PrintableString, b"a:b", Some("a:b")),
            (Tag::PrintableString, b"a@b", None),
            (Tag::NumericString, b"a", None),
            (Tag::BmpString, b"\0a\0\xe9\0\0", Some("aé")),
            (Tag::BmpString, b"\0a\0", None),
            (Tag::UniversalString, b"\0\0\0a", None),
        ] {
            let decoded = string(&Any::from_tag_and_data(tag, bytes));
            assert_eq!(decoded.as_deref(), expected, "{tag} {bytes:?}");
        }
    }
}
