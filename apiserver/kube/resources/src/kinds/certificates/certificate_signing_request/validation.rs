//! Validation of CertificateSigningRequests.

use std::collections::HashSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use x509_parser::certification_request::X509CertificationRequest;
use x509_parser::error::X509Error;
use x509_parser::prelude::FromDer as _;
use x509_parser::public_key::PublicKey;

use crate::Features;
use crate::changes::ML_DSA_USAGES;
use crate::validation::conditions::STATES;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::signers::{pem_blocks, signer_name};
use crate::validation::{common, signers};

const USAGES: [&str; 23] = [
    "any",
    "cert sign",
    "client auth",
    "code signing",
    "content commitment",
    "crl sign",
    "data encipherment",
    "decipher only",
    "digital signature",
    "email protection",
    "encipher only",
    "ipsec end system",
    "ipsec tunnel",
    "ipsec user",
    "key agreement",
    "key encipherment",
    "microsoft sgc",
    "netscape sgc",
    "ocsp signing",
    "s/mime",
    "server auth",
    "signing",
    "timestamping",
];
const LEGACY_SIGNER: &str = "kubernetes.io/legacy-unknown";
const MIN_SECONDS: i64 = 600;

/// Validates a new CertificateSigningRequest.
pub(crate) fn validate_new(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let pem = spec.child("request");
    let bytes = STANDARD.decode(pem.text()).unwrap_or_default();
    let problem = request_error(&bytes);
    errors.extend(problem.map(|detail| pem.invalid(detail)));
    let usages = spec.child("usages");
    common::required(&usages, &mut errors);
    for usage in usages.items() {
        common::listed(&usage, &USAGES, &mut errors);
    }
    common::distinct(&usages, &mut errors);
    if features.includes(ML_DSA_USAGES) && has_ml_dsa_key(&bytes) {
        signing_usages(&usages, &mut errors);
    }
    let signer = spec.child("signerName");
    if signer.text() == LEGACY_SIGNER {
        let detail = "the legacy signerName is not allowed via this API version";
        errors.push(signer.invalid(detail));
    } else {
        signer_name(&signer, &mut errors);
    }
    let seconds = spec.child("expirationSeconds");
    if seconds.number().is_some_and(|number| number < MIN_SECONDS) {
        let detail = "may not specify a duration less than 600 seconds (10 minutes)";
        errors.push(seconds.invalid(detail));
    }
    errors
}

fn has_ml_dsa_key(pem: &[u8]) -> bool {
    let Some(block) = pem_blocks(pem).next() else { return false };
    X509CertificationRequest::from_der(&block.contents).is_ok_and(|(_, request)| {
        let name =
            request.certification_request_info.subject_pki.algorithm.algorithm.to_id_string();
        matches!(name.strip_prefix("2.16.840.1.101.3.4.3."), Some("17" | "18" | "19"))
    })
}

/// The usages of a key that can only sign.
fn signing_usages(usages: &FieldRef<'_>, errors: &mut Errors) {
    const SIGNING: [&str; 4] = ["digital signature", "content commitment", "cert sign", "crl sign"];
    const OTHERS: [&str; 5] = [
        "key encipherment",
        "key agreement",
        "data encipherment",
        "encipher only",
        "decipher only",
    ];
    if !usages.texts().iter().any(|usage| SIGNING.contains(usage)) {
        errors.push(usages.invalid(format!("must contain one of {SIGNING:?} for an ML-DSA key")));
    }
    for usage in usages.items().iter().filter(|usage| OTHERS.contains(&usage.text())) {
        errors.push(usage.invalid("is not allowed for an ML-DSA key"));
    }
}

/// Why this is not a PEM-encoded PKCS #10 request that its own key signed.
fn request_error(pem: &[u8]) -> Option<String> {
    let Some(block) = pem_blocks(pem).next().filter(|block| block.label == "CERTIFICATE REQUEST")
    else {
        return Some("PEM block type must be CERTIFICATE REQUEST".to_owned());
    };
    let Ok((_, request)) = X509CertificationRequest::from_der(&block.contents) else {
        return Some("x509: malformed certificate request".to_owned());
    };
    // The library verifies fewer algorithms and key sizes than Go. It must not refuse the others.
    let is_verifiable = match request.certification_request_info.subject_pki.parsed() {
        Ok(PublicKey::RSA(key)) => (2048..=8192).contains(&key.key_size()),
        _ => true,
    };
    let is_forged =
        matches!(signers::verify_request(&request), Err(X509Error::SignatureVerificationError));
    (is_verifiable && is_forged).then(|| "x509: invalid signature".to_owned())
}

/// Validates the conditions and certificate of a CertificateSigningRequest.
pub(crate) fn validate_status(new: &Object, old: &Object) -> Errors {
    let mut errors = request_conditions(new, old);
    let list = FieldRef::of(new, "status").child("conditions");
    for kind in ["Approved", "Denied"] {
        if count_conditions(new, kind) > count_conditions(old, kind) {
            errors.push(
                list.forbidden(format!("updates may not add a condition of type \"{kind}\"")),
            );
        }
    }
    let certificate = FieldRef::of(new, "status").child("certificate");
    let before = object::text_at(old, &["status", "certificate"]);
    if before != certificate.text() {
        let pem = STANDARD.decode(certificate.text()).unwrap_or_default();
        let problem = signers::chain_error(&pem);
        errors.extend(problem.map(|detail| certificate.invalid_as("<certificate data>", detail)));
        if !before.is_empty() {
            errors
                .push(certificate.forbidden("updates may not modify existing certificate content"));
        }
    }
    errors
}

fn count_conditions(request: &Object, kind: &str) -> usize {
    object::list_at(request, &["status", "conditions"])
        .iter()
        .filter(|one| one["type"] == kind)
        .count()
}

/// Validates the conditions of a CertificateSigningRequest. The final ones cannot be removed.
pub(super) fn request_conditions(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(new, "status");
    let list = status.child("conditions");
    let mut seen: HashSet<&str> = HashSet::new();
    for condition in list.items() {
        let kind = condition.child("type");
        let state = condition.child("status");
        common::required(&kind, &mut errors);
        let only_true = ["Approved", "Denied", "Failed"].contains(&kind.text());
        let states = if only_true { &["True"][..] } else { &STATES };
        common::one_of(&state, states, &mut errors);
        let other = match kind.text() {
            "Approved" => "Denied",
            "Denied" => "Approved",
            _ => "",
        };
        if !other.is_empty() && seen.contains(&other) {
            let detail = "Approved and Denied conditions are mutually exclusive";
            errors.push(list.invalid_as(kind.text(), detail));
        }
        if !seen.insert(kind.text()) {
            errors.push(kind.duplicate_of(kind.text()));
        }
    }
    for kind in ["Approved", "Denied", "Failed"] {
        if count_conditions(new, kind) < count_conditions(old, kind) {
            errors.push(
                list.forbidden(format!("updates may not remove a condition of type \"{kind}\"")),
            );
        }
    }
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::validation::testing::{fields, release};

    #[test]
    fn an_ml_dsa_key_is_only_for_signing() {
        // A request for ML-DSA-44 whose key and signature are one byte each.
        let der = "MC0wGgIBADAAMBEwCwYJYIZIAWUDBAMRAwIAAKAAMAsGCWCGSAFlAwQDEQMCAAA=";
        let pem = format!(
            "-----BEGIN CERTIFICATE REQUEST-----\n{der}\n-----END CERTIFICATE REQUEST-----\n"
        );
        for (minor, usage, expected) in
            [(37, "key agreement", 0), (38, "key agreement", 2), (38, "cert sign", 0)]
        {
            let spec = json!({"request": STANDARD.encode(&pem), "usages": [usage], "signerName": "example.com/a"});
            let errors = validate_new(&into_object(json!({"spec": spec})), &release(minor));
            assert_eq!(errors.len(), expected, "{minor} {usage}");
        }
    }

    #[test]
    fn requests_are_checked() {
        let key = rcgen::KeyPair::generate().unwrap();
        let signed = rcgen::CertificateParams::default().serialize_request(&key).unwrap();
        let armored = |der: &[u8]| {
            let label = "CERTIFICATE REQUEST-----";
            STANDARD
                .encode(format!("-----BEGIN {label}\n{}\n-----END {label}\n", STANDARD.encode(der)))
        };
        let mut forged = signed.der().to_vec();
        let pem = armored(&forged);
        *forged.last_mut().unwrap() ^= 1;
        for (more, expected) in [
            (json!({}), &[][..]),
            (json!({"request": "eA=="}), &["spec.request"]),
            (json!({"request": armored(b"x")}), &["spec.request"]),
            (json!({"request": armored(&forged)}), &["spec.request"]),
            (json!({"usages": ["x"]}), &["spec.usages[0]"]),
            (json!({"signerName": "nodomain"}), &["spec.signerName"]),
            (json!({"signerName": "A/b"}), &["spec.signerName", "spec.signerName"]),
            (json!({"expirationSeconds": 5}), &["spec.expirationSeconds"]),
        ] {
            let mut spec = into_object(json!({
                "request": pem, "usages": ["client auth"], "signerName": "example.com/signer",
            }));
            spec.extend(into_object(more.clone()));
            assert_eq!(fields(validate_new, json!({"spec": spec})), expected, "{more}");
        }
    }
}
