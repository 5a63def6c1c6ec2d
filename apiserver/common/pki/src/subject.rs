//! Certificates whose subject has several organizations, which are a Kubernetes user's groups.
//!
//! `rcgen` keeps one value per attribute type. So a certificate is generated without a subject, and
//! then signed again with the exact bytes of the subject and of the issuer's name.

use rcgen::{KeyPair, SigningKey as _};
use x509_parser::prelude::{FromDer as _, X509Certificate};

const SEQUENCE: u8 = 0x30;
const SET: u8 = 0x31;
const BIT_STRING: u8 = 0x03;
const OBJECT_IDENTIFIER: u8 = 0x06;
const UTF8_STRING: u8 = 0x0c;
const COMMON_NAME: [u8; 3] = [0x55, 4, 3];
const ORGANIZATION: [u8; 3] = [0x55, 4, 10];

/// Positions in a version 3 `TBSCertificate` (RFC 5280, section 4.1).
const ISSUER_FIELD: usize = 3;
const SUBJECT_FIELD: usize = 5;

fn element(tag: u8, content: &[u8]) -> Vec<u8> {
    let length = content.len().to_be_bytes();
    let significant = &length[length.iter().take_while(|&&byte| byte == 0).count()..];
    match content.len() {
        short @ 0..0x80 => [&[tag, short as u8], content].concat(),
        _ => [&[tag, 0x80 | significant.len() as u8], significant, content].concat(),
    }
}

/// The length of the header and of the content of the first element.
fn lengths(der: &[u8]) -> Option<(usize, usize)> {
    match *der.get(1)? {
        short @ 0..0x80 => Some((2, usize::from(short))),
        long => {
            let bytes = der.get(2..2 + usize::from(long & 0x7f))?;
            let length = bytes.iter().fold(0, |sum, &byte| sum << 8 | usize::from(byte));
            Some((2 + bytes.len(), length))
        }
    }
}

/// The elements of a sequence, each with its header.
fn fields(sequence: &[u8]) -> Option<Vec<&[u8]>> {
    let mut rest = sequence.get(lengths(sequence)?.0..)?;
    let mut fields = Vec::new();
    while !rest.is_empty() {
        let (header, content) = lengths(rest)?;
        let (field, after) = rest.split_at_checked(header.checked_add(content)?)?;
        fields.push(field);
        rest = after;
    }
    Some(fields)
}

/// The DER name of a user.
pub(super) fn of_user(name: &str, groups: &[&str]) -> Vec<u8> {
    let attribute = |kind: [u8; 3], value: &str| {
        let pair = [element(OBJECT_IDENTIFIER, &kind), element(UTF8_STRING, value.as_bytes())];
        element(SET, &element(SEQUENCE, &pair.concat()))
    };
    let groups = groups.iter().map(|group| attribute(ORGANIZATION, group));
    element(SEQUENCE, &groups.chain([attribute(COMMON_NAME, name)]).flatten().collect::<Vec<_>>())
}

/// Gives `certificate` the DER name `subject`. `authority` and `key` are those that signed it.
pub(super) fn replace(
    certificate: &[u8],
    subject: &[u8],
    authority: &[u8],
    key: &KeyPair,
) -> Result<Vec<u8>, rcgen::Error> {
    let invalid = || rcgen::Error::CouldNotParseCertificate;
    let (_, authority) = X509Certificate::from_der(authority).map_err(|_| invalid())?;
    let [content, algorithm, _] = fields(certificate).ok_or_else(invalid)?[..] else {
        return Err(invalid());
    };
    let mut content =
        fields(content).filter(|all| all.len() > SUBJECT_FIELD).ok_or_else(invalid)?;
    content[ISSUER_FIELD] = authority.subject().as_raw();
    content[SUBJECT_FIELD] = subject;
    let content = element(SEQUENCE, &content.concat());
    let signature = element(BIT_STRING, &[&[0], &key.sign(&content)?[..]].concat());
    Ok(element(SEQUENCE, &[&content, algorithm, &signature].concat()))
}
