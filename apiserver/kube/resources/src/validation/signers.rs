//! Validation of signers and PEM blocks, for certificates and the volumes that project them.

use aws_lc_rs::signature;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_machinery::names;
use mainstay_machinery::status::quoted;
use x509_parser::certification_request::X509CertificationRequest;
use x509_parser::error::X509Error;
use x509_parser::pem::Pem;

use super::field_ref::{Errors, FieldRef};
use super::selectors;

const MIN_SECONDS: i64 = 3600;
const MAX_SECONDS: i64 = 91 * 86_400;
/// The `kubernetes.io` signers issue certificates for at most a day.
const MAX_OWN_SECONDS: i64 = 86_400;
const MAX_SIGNER_DOMAIN_BYTES: usize = 253;
/// A domain, a slash, and a path of a namespace, a dot and a name.
const MAX_SIGNER_BYTES: usize = MAX_SIGNER_DOMAIN_BYTES + 1 + 63 + 1 + 253;

/// The bounds of the maximum lifetime that a pod may request from a signer.
pub(crate) fn lifetime_seconds(signer: &str) -> (i64, i64) {
    let domain = signer.split('/').next().unwrap_or("");
    let is_own = domain == "kubernetes.io" || domain.ends_with(".kubernetes.io");
    (MIN_SECONDS, if is_own { MAX_OWN_SECONDS } else { MAX_SECONDS })
}

pub(crate) fn user_annotations(field: &FieldRef<'_>, errors: &mut Errors) {
    for (key, _) in field.entries() {
        let key = key.to_lowercase();
        if key.is_empty() {
            errors.push(field.required(""));
            continue;
        }
        let mut details = names::qualified_name(&key);
        if details.is_empty() && !key.contains('/') {
            details.push("must be a domain-prefixed key (such as \"acme.io/foo\")".to_owned());
        }
        errors.extend(details.into_iter().map(|detail| field.invalid_as(key.as_str(), detail)));
    }
    selectors::annotations_size(field, errors);
}

/// The name of a bundle with a signer starts with the signer's name.
pub(crate) fn bundle_name_errors(name: &str, signer: &str) -> Vec<String> {
    if signer.is_empty() {
        return if name.contains(':') {
            vec![
                "ClusterTrustBundle without signer name must not have \":\" in its name".to_owned(),
            ]
        } else {
            names::dns_subdomain(name)
        };
    }
    let prefix = format!("{}:", signer.replace('/', ":"));
    match name.strip_prefix(&prefix) {
        Some(rest) => names::dns_subdomain(rest),
        None => vec![format!(
            "ClusterTrustBundle for signerName {signer} must be named with prefix {prefix}"
        )],
    }
}

pub(crate) fn pem_blocks(pem: &[u8]) -> impl Iterator<Item = Pem> {
    blocks_with_headers(pem).map(|(block, _)| block)
}

/// Each block, and whether it has headers. Malformed blocks and other text are skipped, as in Go.
pub(crate) fn blocks_with_headers(pem: &[u8]) -> impl Iterator<Item = (Pem, bool)> {
    let mut label = None;
    let mut body: Vec<u8> = Vec::new();
    let mut has_headers = false;
    pem.split(|byte| *byte == b'\n').filter_map(move |line| {
        if let Some(begun) = boundary(line, "-----BEGIN ") {
            label = Some(begun);
            body.clear();
            has_headers = false;
        } else if let Some(ended) = boundary(line, "-----END ") {
            let label = label.take().filter(|begun| *begun == ended)?.to_owned();
            return Some((Pem { label, contents: STANDARD.decode(&body).ok()? }, has_headers));
        } else if body.is_empty() && line.contains(&b':') {
            has_headers = true;
        } else {
            body.extend(line.iter().filter(|byte| !byte.is_ascii_whitespace()));
        }
        None
    })
}

/// The label in the first or last line of a block.
fn boundary<'a>(line: &'a [u8], start: &str) -> Option<&'a str> {
    let label = line.trim_ascii_end().strip_prefix(start.as_bytes())?.strip_suffix(b"-----")?;
    std::str::from_utf8(label).ok()
}

/// Verifies that a PKCS #10 request is signed with its own key.
pub(crate) fn verify_request(request: &X509CertificationRequest<'_>) -> Result<(), X509Error> {
    let outcome = request.verify_signature();
    if !matches!(outcome, Err(X509Error::SignatureUnsupportedAlgorithm)) {
        return outcome;
    }
    // The library knows neither ECDSA with SHA-512 nor the curve P-521.
    let info = &request.certification_request_info;
    let key: &[u8] = &info.subject_pki.subject_public_key.data;
    let name = request.signature_algorithm.algorithm.to_id_string();
    // The length of a point tells its curve.
    let algorithm: &'static dyn signature::VerificationAlgorithm =
        match (name.strip_prefix("1.2.840.10045.4.3."), key.len()) {
            (Some("4"), 65) => &signature::ECDSA_P256_SHA512_ASN1,
            (Some("4"), 97) => &signature::ECDSA_P384_SHA512_ASN1,
            (Some("2"), 133) => &signature::ECDSA_P521_SHA256_ASN1,
            (Some("3"), 133) => &signature::ECDSA_P521_SHA384_ASN1,
            (Some("4"), 133) => &signature::ECDSA_P521_SHA512_ASN1,
            _ => return outcome,
        };
    signature::UnparsedPublicKey::new(algorithm, key)
        .verify(info.raw, &request.signature_value.data)
        .map_err(|_| X509Error::SignatureVerificationError)
}

/// Why this is neither empty nor a PEM-encoded chain of certificates.
pub(crate) fn chain_error(pem: &[u8]) -> Option<String> {
    let mut is_valid = pem.is_empty();
    for (block, has_headers) in blocks_with_headers(pem) {
        if block.label != "CERTIFICATE" {
            return Some(format!(
                "only CERTIFICATE PEM blocks are allowed, found {}",
                quoted(&block.label)
            ));
        }
        if has_headers {
            return Some("no PEM block headers are permitted".to_owned());
        }
        if block.parse_x509().is_err() {
            return Some("x509: malformed certificate".to_owned());
        }
        is_valid = true;
    }
    (!is_valid).then(|| "must contain at least one CERTIFICATE PEM block".to_owned())
}

/// Requires `domain/path`, with at least two labels in the domain.
pub(crate) fn signer_name(field: &FieldRef<'_>, errors: &mut Errors) {
    let text = field.text();
    if text.is_empty() {
        errors.push(field.required(""));
        return;
    }
    let parts: Vec<&str> = text.split('/').collect();
    let [domain, path] = parts[..] else {
        let detail =
            "must be a fully qualified domain and path of the form 'example.com/signer-name'";
        errors.push(field.invalid(detail));
        return;
    };
    if domain.len() > MAX_SIGNER_DOMAIN_BYTES {
        errors.push(field.too_long(MAX_SIGNER_DOMAIN_BYTES));
    }
    labels_of(domain, names::dns_label, field, errors);
    if !domain.contains('.') {
        let detail = "should be a domain with at least two segments separated by dots";
        errors.push(field.invalid_as(domain, detail));
    }
    labels_of(path, names::dns_subdomain, field, errors);
    if text.len() > MAX_SIGNER_BYTES {
        errors.push(field.too_long(MAX_SIGNER_BYTES));
    }
}

/// Reports the first invalid label.
fn labels_of(part: &str, rule: names::NameRule, field: &FieldRef<'_>, errors: &mut Errors) {
    let mut checked = part.split('.').map(|label| (label, rule(label)));
    if let Some((label, all)) = checked.find(|(_, detail)| !detail.is_empty()) {
        for detail in all {
            let detail = format!("validating label {}: {detail}", quoted(label));
            errors.push(field.invalid_as(part, detail));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_blocks_are_skipped_and_headers_are_noticed() {
        let block =
            |end: &str, body: &str| format!("-----BEGIN A-----\r\n{body}\n-----END {end}-----\n");
        let blocks =
            [block("A", "Y Q=="), block("B", "Yg=="), block("A", "!"), block("A", "K: v\n\nYw==")];
        let found: Vec<(Vec<u8>, bool)> = blocks_with_headers(blocks.join("a: b\n").as_bytes())
            .map(|(block, has_headers)| (block.contents, has_headers))
            .collect();
        assert_eq!(found, [(b"a".to_vec(), false), (b"c".to_vec(), true)]);
        let certificate = "-----BEGIN CERTIFICATE-----\nK: v\n\nYQ==\n-----END CERTIFICATE-----";
        assert_eq!(
            chain_error(certificate.as_bytes()).unwrap(),
            "no PEM block headers are permitted"
        );
    }

    #[test]
    fn bundles_are_named_after_their_signers() {
        for (name, signer, is_good) in [
            ("b", "", true),
            ("a:b", "", false),
            ("example.com:s:b", "example.com/s", true),
            ("b", "example.com/s", false),
        ] {
            assert_eq!(bundle_name_errors(name, signer).is_empty(), is_good, "{name} {signer}");
        }
    }
}
