//! ClusterTrustBundles (KEP-3257).

use std::collections::BTreeMap;

use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};
use x509_parser::pem::Pem;

use crate::Features;
use crate::kind::{Create, Kind, Update};
use crate::table::{Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::signers::signer_name;
use crate::validation::{common, signers};

pub(crate) static KIND: Kind = Kind {
    // The name is validated together with the signer.
    name_rule: |_| Vec::new(),
    create: Create { validate: |bundle, _| validate(bundle, None), ..Create::DEFAULT },
    update: Update { validate: validate_update, needs_version: true, ..Update::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("certificates.k8s.io", "clustertrustbundles")
};

const MAX_BUNDLE_BYTES: usize = 1024 * 1024;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("SignerName", Cell::Text(&["spec", "signerName"], "<none>")).like("io.k8s.api.certificates.v1.ClusterTrustBundleSpec", "signerName"),
];

/// Validates a bundle. Unchanged certificates are not validated again.
fn validate(bundle: &Object, old: Option<&Object>) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(bundle, "spec");
    let signer = spec.child("signerName");
    let text = spec.child("trustBundle");
    let metadata = FieldRef::of(bundle, "metadata");
    let prefix = metadata.child("generateName");
    let name = metadata.child("name");
    let masked = names::masked_trailing_dash(prefix.text());
    for (field, checked) in [(&prefix, masked.as_str()), (&name, name.text())] {
        if !field.is_empty() {
            let details = signers::bundle_name_errors(checked, signer.text());
            errors.extend(details.into_iter().map(|detail| field.invalid_text(detail)));
        }
    }
    if !signer.is_empty() {
        signer_name(&signer, &mut errors);
    }
    let before = old.map(|old| object::text_at(old, &["spec", "trustBundle"]));
    if before != Some(text.text()) {
        certificates(&text, &mut errors);
    }
    errors
}

fn validate_update(new: &Object, old: &Object, _: &Features) -> Errors {
    let mut errors = validate(new, Some(old));
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec").child("signerName"));
    if now.text() != before.text() {
        errors.push(now.invalid_text(common::IMMUTABLE));
    }
    errors
}

fn certificates(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.text().len() > MAX_BUNDLE_BYTES {
        errors.push(field.too_long(MAX_BUNDLE_BYTES));
        return;
    }
    let before = errors.len();
    let mut seen: BTreeMap<Vec<u8>, Vec<usize>> = BTreeMap::new();
    let blocks = signers::blocks_with_headers(field.text().as_bytes());
    for (index, (block, has_headers)) in blocks.enumerate() {
        match block_error(&block, has_headers) {
            Some(detail) => {
                errors.push(field.invalid_as("<value omitted>", format!("entry {index} {detail}")));
            }
            None => seen.entry(block.contents).or_default().push(index),
        }
    }
    if errors.len() > before {
        return;
    }
    if seen.is_empty() {
        let detail = "at least one trust anchor must be provided";
        errors.push(field.invalid_as("<value omitted>", detail));
    }
    for indices in seen.values().filter(|indices| indices.len() > 1) {
        let indices: Vec<String> = indices.iter().map(usize::to_string).collect();
        let detail = format!("duplicate trust anchor (indices [{}])", indices.join(" "));
        errors.push(field.invalid_as("<value omitted>", detail));
    }
}

fn block_error(block: &Pem, has_headers: bool) -> Option<String> {
    if block.label != "CERTIFICATE" {
        return Some(format!("has bad block type: {}", block.label));
    }
    if has_headers {
        return Some("has PEM block headers".to_owned());
    }
    let Ok(certificate) = block.parse_x509() else {
        return Some("does not parse as X.509".to_owned());
    };
    match certificate.basic_constraints() {
        Err(_) => Some("does not parse as X.509".to_owned()),
        Ok(Some(constraints)) if constraints.value.ca => None,
        Ok(_) => Some("does not have the CA bit set".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bundles_hold_distinct_ca_certificates() {
        let key = rcgen::KeyPair::generate().unwrap();
        let pem = |is_ca: bool| {
            let mut parameters =
                rcgen::CertificateParams::new(vec!["a.example".to_owned()]).unwrap();
            if is_ca {
                parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
            }
            parameters.self_signed(&key).unwrap().pem()
        };
        let authority = pem(true);
        for (text, expected) in [
            (authority.clone(), ""),
            (pem(false), "entry 0 does not have the CA bit set"),
            (format!("{authority}{authority}"), "duplicate trust anchor (indices [0 1])"),
            (authority.replacen("-----\n", "-----\nK: v\n\n", 1), "entry 0 has PEM block headers"),
            ("nothing".to_owned(), "at least one trust anchor must be provided"),
        ] {
            let value = mainstay_json::Value::from(text);
            let mut errors = Errors::new();
            certificates(&FieldRef::at("f", &value), &mut errors);
            let messages = errors.iter().map(|error| error.message()).collect::<String>();
            assert!(
                messages.ends_with(expected) && messages.is_empty() == expected.is_empty(),
                "{messages}"
            );
        }
    }
}
