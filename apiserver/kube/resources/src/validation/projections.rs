//! Validation of projected volumes.

use std::collections::HashSet;

use super::field_ref::{Errors, FieldRef};
use super::signers::signer_name;
use super::volumes::{downward_file, key_to_path};
use super::{common, security, selectors, signers};

const MAX_TOKEN_SECONDS: i64 = 1 << 32;
const MIN_TOKEN_SECONDS: i64 = 600;
const KEY_TYPES: [&str; 6] =
    ["RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519"];

pub(super) fn projected(field: &FieldRef<'_>, errors: &mut Errors) {
    common::file_mode(&field.child("defaultMode"), errors);
    security::file_owner(field, "defaultUser", errors);
    let mut paths: HashSet<&str> = HashSet::new();
    for source in field.child("sources").items() {
        let kinds = [
            "secret",
            "configMap",
            "downwardAPI",
            "serviceAccountToken",
            "clusterTrustBundle",
            "podCertificate",
        ];
        let set: Vec<&str> = kinds.into_iter().filter(|kind| source.child(kind).is_set()).collect();
        for kind in &set {
            let own = source.child(kind);
            projection(kind, &own, field, &mut paths, errors);
            security::file_owner(&own, "user", errors);
        }
        if set.len() > 1 {
            errors.push(source.forbidden("may not specify more than 1 volume type per source"));
        }
    }
}

/// Projected files must have distinct paths.
fn claim_path<'a>(
    path: &'a str,
    formatted: &str,
    field: &FieldRef<'_>,
    paths: &mut HashSet<&'a str>,
    errors: &mut Errors,
) {
    if !path.is_empty() && !paths.insert(path) {
        errors.push(field.invalid_as(formatted, "conflicting duplicate paths"));
    }
}

fn projection<'a>(
    kind: &str,
    source: &FieldRef<'a>,
    field: &FieldRef<'_>,
    paths: &mut HashSet<&'a str>,
    errors: &mut Errors,
) {
    match kind {
        "secret" | "configMap" => {
            let name = source.child("name");
            common::required(&name, errors);
            for item in source.child("items").items() {
                key_to_path(&item, errors);
                claim_path(item.child("path").text(), name.text(), field, paths, errors);
            }
        }
        "downwardAPI" => {
            for file in source.child("items").items() {
                downward_file(&file.with_path(source.path()), errors);
                let path = file.child("path").text();
                claim_path(path, path, field, paths, errors);
            }
        }
        "serviceAccountToken" => {
            let seconds = source.child("expirationSeconds");
            if seconds.number_or_zero() < MIN_TOKEN_SECONDS {
                let detail = "may not specify a duration less than 10 minutes";
                errors.push(seconds.invalid_number(detail));
            }
            if seconds.number_or_zero() > MAX_TOKEN_SECONDS {
                let detail = "may not specify a duration larger than 2^32 seconds";
                errors.push(seconds.invalid_number(detail));
            }
            let path = source.child("path").with_path(format!("{}.path", field.path()));
            common::required(&path, errors);
            common::unreserved_path(&path, errors);
        }
        "clusterTrustBundle" => {
            let path = source.child("path");
            trust_bundle(source, errors);
            claim_path(path.text(), path.text(), field, paths, errors);
        }
        _ => {
            pod_certificate(source, errors);
            let files = ["credentialBundlePath", "keyPath", "certificateChainPath"];
            for file in files.map(|name| source.child(name)) {
                common::unreserved_path(&file, errors);
                claim_path(file.text(), file.text(), field, paths, errors);
            }
            if files.iter().all(|name| source.child(name).is_empty()) {
                let detail = "specify at least one of credentialBundlePath, keyPath, and certificateChainPath";
                errors.push(source.required(detail));
            }
        }
    }
}

fn trust_bundle(source: &FieldRef<'_>, errors: &mut Errors) {
    let [name, signer, selector] =
        ["name", "signerName", "labelSelector"].map(|field| source.child(field));
    match (name.is_set(), signer.is_set()) {
        (true, true) => errors.push(source.invalid("only one of name and signerName may be used")),
        (true, false) => {
            if name.is_empty() {
                errors.push(name.required("must be a valid object name"));
            }
            let signer =
                name.text().rsplit_once(':').map_or("", |(signer, _)| signer).replace(':', "/");
            for detail in signers::bundle_name_errors(name.text(), &signer) {
                errors.push(name.invalid(format!("not a valid clustertrustbundlename: {detail}")));
            }
            if selector.is_set() {
                errors.push(selector.invalid("labelSelector must be unset if name is specified"));
            }
        }
        (false, true) => {
            if signer.is_empty() {
                errors.push(signer.required("must be a valid signer name"));
            }
            signer_name(&signer, errors);
            selectors::label_selector(&selector, errors);
        }
        (false, false) => {
            errors.push(source.required("either name or signerName must be specified"))
        }
    }
    common::required(&source.child("path"), errors);
    common::unreserved_path(&source.child("path"), errors);
}

fn pod_certificate(source: &FieldRef<'_>, errors: &mut Errors) {
    let signer = source.child("signerName");
    let seconds = source.child("maxExpirationSeconds");
    signer_name(&signer, errors);
    signers::user_annotations(&source.child("userAnnotations"), errors);
    common::listed(&source.child("keyType"), &KEY_TYPES, errors);
    let (least, most) = signers::lifetime_seconds(signer.text());
    match seconds.number() {
        Some(number) if number < least => errors
            .push(seconds.invalid(format!("if provided, maxExpirationSeconds must be >= {least}"))),
        Some(number) if number > most => errors
            .push(seconds.invalid(format!("if provided, maxExpirationSeconds must be <= {most}"))),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn certificates_and_trust_bundles_are_checked() {
        let certificate = |signer: &str, seconds: i64| {
            json!({"podCertificate": {
                "signerName": signer, "keyType": "ED25519", "keyPath": "a", "maxExpirationSeconds": seconds,
            }})
        };
        let bundle = |field: &str, name: &str| {
            let mut source = json!({"clusterTrustBundle": {"path": "a"}});
            source["clusterTrustBundle"][field] = name.into();
            source
        };
        for (source, expected) in [
            (certificate("example.com/a", 90_000), &[][..]),
            (certificate("kubernetes.io/a", 90_000), &["podCertificate.maxExpirationSeconds"]),
            (
                certificate("a", 3599),
                &["podCertificate.signerName", "podCertificate.maxExpirationSeconds"],
            ),
            (bundle("name", "example.com:a:b"), &[]),
            (bundle("name", "example.com:a:B"), &["clusterTrustBundle.name"]),
            (bundle("signerName", "a"), &["clusterTrustBundle.signerName"]),
        ] {
            let mut errors = Errors::new();
            projected(&FieldRef::at("p", &json!({"sources": [source]})), &mut errors);
            let fields: Vec<&str> = errors
                .iter()
                .map(|error| error.field.trim_start_matches("p.sources[0]."))
                .collect();
            assert_eq!(fields, expected, "{source}");
        }
    }
}
