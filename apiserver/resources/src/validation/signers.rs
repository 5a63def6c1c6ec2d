//! Validation of signers and PEM blocks, for certificates and the volumes that project them.

use mainstay_machinery::names;
use mainstay_machinery::status::quoted;
use x509_parser::pem::Pem;

use super::field_ref::{Errors, FieldRef};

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
        let detail = names::qualified_name(&key.to_lowercase());
        errors.extend(detail.into_iter().map(|detail| field.invalid_as(key, detail)));
        if !key.contains('/') {
            let detail = "must be a domain-prefixed key (such as \"acme.io/foo\")";
            errors.push(field.invalid_as(key, detail));
        }
    }
}

/// The name of a bundle with a signer starts with the signer's name.
pub(crate) fn bundle_name_errors(name: &str, signer: &str) -> Vec<String> {
    if signer.is_empty() {
        return match name.contains(':') {
            true => {
                vec![
                    "ClusterTrustBundle without signer name must not have \":\" in its name"
                        .to_owned(),
                ]
            }
            false => names::dns_subdomain(name),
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
    // The reader repeats some errors forever, so the first one ends the input.
    Pem::iter_from_buffer(pem).map_while(Result::ok)
}

/// Why this is neither empty nor a PEM-encoded chain of certificates.
pub(crate) fn chain_error(pem: &[u8]) -> Option<String> {
    let mut is_valid = pem.is_empty();
    for block in pem_blocks(pem) {
        if block.label != "CERTIFICATE" {
            return Some(format!(
                "only CERTIFICATE PEM blocks are allowed, found {}",
                quoted(&block.label)
            ));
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
