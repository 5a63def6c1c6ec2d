//! Validation of CertificateSigningRequests and APIServices.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{FieldError, quoted};
use mainstay_machinery::{names, object};
use x509_parser::certification_request::X509CertificationRequest;
use x509_parser::error::X509Error;
use x509_parser::pem::Pem;
use x509_parser::prelude::FromDer as _;
use x509_parser::public_key::PublicKey;

use super::field_ref::{Errors, FieldRef};
use super::{admission, common};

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
const MAX_SIGNER_DOMAIN_BYTES: usize = 253;
/// A domain, a slash, and a path of a namespace, a dot and a name.
const MAX_SIGNER_BYTES: usize = MAX_SIGNER_DOMAIN_BYTES + 1 + 63 + 1 + 253;

/// Validates a new CertificateSigningRequest.
pub fn request(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let pem = spec.child("request");
    let problem = request_error(&STANDARD.decode(pem.text()).unwrap_or_default());
    errors.extend(problem.map(|detail| pem.invalid(detail)));
    let usages = spec.child("usages");
    common::required(&usages, &mut errors);
    for usage in usages.items() {
        common::listed(&usage, &USAGES, &mut errors);
    }
    common::distinct(&usages, &mut errors);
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

pub(crate) fn pem_blocks(pem: &[u8]) -> impl Iterator<Item = Pem> {
    // The reader repeats some errors forever, so the first one ends the input.
    Pem::iter_from_buffer(pem).map_while(Result::ok)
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
        matches!(request.verify_signature(), Err(X509Error::SignatureVerificationError));
    (is_verifiable && is_forged).then(|| "x509: invalid signature".to_owned())
}

/// Why this is neither empty nor a PEM-encoded chain of certificates.
pub(super) fn chain_error(pem: &[u8]) -> Option<String> {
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

/// Validates the status of an APIService.
pub(super) fn api_service_status(object: &Object) -> Errors {
    let mut errors = Errors::new();
    for condition in FieldRef::of(object, "status").child("conditions").items() {
        common::listed(&condition.child("status"), &["True", "False", "Unknown"], &mut errors);
    }
    errors
}

/// Requires `domain/path`, with at least two labels in the domain.
pub fn signer_name(field: &FieldRef<'_>, errors: &mut Errors) {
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

/// Validates an APIService.
pub fn api_service(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let (group, version) = (spec.child("group"), spec.child("version"));
    let (name, expected) = (object::name(object), format!("{}.{}", version.text(), group.text()));
    if names::path_segment(name).is_empty() && !name.is_empty() && name != expected {
        let detail = format!("must be `spec.version+\".\"+spec.group`: {}", quoted(&expected));
        errors.push(FieldError::invalid("metadata.name", name, detail));
    }
    if group.is_empty() && version.text() != "v1" {
        let detail = "only v1 may have an empty group and it better be legacy kube";
        errors.push(group.required(detail));
    }
    common::named_if_set(&group, names::dns_subdomain, &mut errors);
    common::named(&version, names::dns_1035_label, &mut errors);
    for (field, most) in [("groupPriorityMinimum", 20_000), ("versionPriority", 1000)] {
        let priority = spec.child(field);
        if !(1..=most).contains(&priority.number_or_zero()) {
            let detail = format!("must be positive and less than {most}");
            errors.push(priority.invalid_number(detail));
        }
    }
    let (service, insecure, bundle) =
        (spec.child("service"), spec.child("insecureSkipTLSVerify"), spec.child("caBundle"));
    if !service.is_set() {
        if !bundle.is_empty() {
            let bytes = STANDARD.decode(bundle.text()).map_or(0, |bytes| bytes.len());
            let detail = "local APIServices may not have a caBundle";
            errors.push(bundle.invalid_as(format!("{bytes} bytes"), detail));
        }
        if insecure.is_true() {
            errors.push(insecure.invalid("local APIServices may not have insecureSkipTLSVerify"));
        }
        return errors;
    }
    common::required(&service.child("namespace"), &mut errors);
    common::required(&service.child("name"), &mut errors);
    admission::webhook_port(&service, &mut errors);
    if insecure.is_true() && !bundle.is_empty() {
        errors.push(insecure.invalid("may not be true if caBundle is present"));
    }
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    fn fields(rule: fn(&Object) -> Errors, object: Value) -> Vec<String> {
        rule(&into_object(object)).into_iter().map(|error| error.field).collect()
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
            assert_eq!(fields(request, json!({"spec": spec})), expected, "{more}");
        }
    }

    #[test]
    fn api_services_are_checked() {
        let service = |name: &str, priority: i64| {
            json!({"metadata": {"name": name}, "spec": {
                "group": "example.org", "version": "v1", "groupPriorityMinimum": priority,
                "versionPriority": 1, "service": {"name": "s", "namespace": "n", "port": 443},
            }})
        };
        assert!(fields(api_service, service("v1.example.org", 1)).is_empty());
        assert_eq!(
            fields(api_service, service("wrong", 0)),
            ["metadata.name", "spec.groupPriorityMinimum"]
        );
    }
}
