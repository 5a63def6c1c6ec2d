//! PodCertificateRequests, which kubelets create on behalf of pods (KEP-4317).

pub(crate) mod proof;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::Value;
use mainstay_machinery::clock::{Now, parse_time};
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use crate::Features;
use crate::kind::{Create, Kind, Protected, Status, Storage, Update};
use crate::table::{Cell, Column, NAME, Table, cells};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::signers::{lifetime_seconds, signer_name, user_annotations};
use crate::validation::{common, conditions};
use crate::{convert, defaulting, immutable};

pub(crate) static KIND: Kind = Kind {
    defaults: |request, _| {
        object::default(object::map_mut(request, "spec"), "maxExpirationSeconds", 86_400)
    },
    create: Create { validate: validate_new, ..Create::DEFAULT },
    update: Update {
        validate: |new, old, _| {
            immutable::spec_is_fixed("certificates.PodCertificateRequestSpec", new, old)
        },
        needs_version: true,
        ..Update::DEFAULT
    },
    status: Status {
        validate: |new, old, features| validate_status(new, old, defaulting::now(), features),
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    storage: Storage {
        // `v1beta1` writes its deprecated fields even when they are absent.
        convert: |request, _, to| convert::canonicalize(request, to),
        ..Storage::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("certificates.k8s.io", "podcertificaterequests")
};

const MAX_ID_BYTES: usize = 128;
const MAX_KEY_BYTES: usize = 10 * 1024;
const MAX_CHAIN_BYTES: usize = 100 * 1024;
const MAX_SKEW_SECONDS: i64 = 300;
const FINAL_CONDITIONS: [&str; 3] = ["Issued", "Denied", "Failed"];
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("PodName", Cell::Text(&["spec", "podName"], "")).like("io.k8s.api.certificates.v1.PodCertificateRequestSpec", "podName"),
    Column::string("ServiceAccountName", Cell::Text(&["spec", "serviceAccountName"], "")).like("io.k8s.api.certificates.v1.PodCertificateRequestSpec", "serviceAccountName"),
    Column::string("NodeName", Cell::Text(&["spec", "nodeName"], "")).like("io.k8s.api.certificates.v1.PodCertificateRequestSpec", "nodeName"),
    Column::string("SignerName", Cell::Text(&["spec", "signerName"], "")).like("io.k8s.api.certificates.v1.PodCertificateRequestSpec", "signerName"),
    Column::string("State", Cell::Computed(state_cell)).about("Is the request Pending, Issued, Denied, or Failed?"),
    Column::string("UnverifiedUserAnnotations", Cell::Selector(&["spec", "unverifiedUserAnnotations"], "<none>")).like("io.k8s.api.certificates.v1.PodCertificateRequestSpec", "unverifiedUserAnnotations"),
];

fn state_cell(request: &Object) -> Value {
    let ends = ["Issued", "Denied", "Failed"];
    let end = ends.iter().find(|kind| cells::condition(request, kind).is_some());
    (*end.unwrap_or(&"Pending")).into()
}

fn validate_new(object: &Object, _: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let signer = spec.child("signerName");
    signer_name(&signer, &mut errors);
    user_annotations(&spec.child("unverifiedUserAnnotations"), &mut errors);
    for (name, id) in [
        ("podName", "podUID"),
        ("serviceAccountName", "serviceAccountUID"),
        ("nodeName", "nodeUID"),
    ] {
        common::named(&spec.child(name), names::dns_subdomain, &mut errors);
        let id = spec.child(id);
        if id.is_empty() {
            errors.push(id.invalid_text("must not be empty"));
        }
        if id.text().len() > MAX_ID_BYTES {
            errors.push(id.too_long(MAX_ID_BYTES));
        }
    }
    let seconds = spec.child("maxExpirationSeconds");
    let (least, most) = lifetime_seconds(spec.child("signerName").text());
    if !(least..=most).contains(&seconds.number_or_zero()) {
        let detail = format!("must be in the range [{least}, {most}]");
        errors.push(seconds.invalid(detail));
    }
    errors.extend(key(&spec).err());
    errors
}

fn bytes(field: &FieldRef<'_>) -> Vec<u8> {
    STANDARD.decode(field.text()).unwrap_or_default()
}

/// Validates the public key and its proof of possession.
fn key(spec: &FieldRef<'_>) -> Result<(), FieldError> {
    let [request, public, proof] =
        ["stubPKCS10Request", "pkixPublicKey", "proofOfPossession"].map(|name| spec.child(name));
    let limited = |field: &FieldRef<'_>| {
        let bytes = bytes(field);
        if bytes.len() > MAX_KEY_BYTES { Err(field.too_long(MAX_KEY_BYTES)) } else { Ok(bytes) }
    };
    let error = |field: &FieldRef<'_>, refusal: proof::Refusal| match refusal.value {
        Some(value) => field.invalid_as(value, refusal.detail),
        None => field.invalid_without_value(refusal.detail),
    };
    match (request.is_empty(), public.is_empty(), proof.is_empty()) {
        (false, true, true) => {
            proof::check(&limited(&request)?).map_err(|refusal| error(&request, refusal))
        }
        (true, false, false) => {
            let pod = spec.child("podUID").text().as_bytes();
            proof::prove(&limited(&public)?, pod, &limited(&proof)?).map_err(|refusal| {
                let field = if refusal.detail == proof::NOT_PROVEN { &proof } else { &public };
                error(field, refusal)
            })
        }
        _ => Err(spec.invalid_without_value(
            "exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set",
        )),
    }
}

/// Validates the status. It changes exactly once, when the request is issued, denied or failed.
fn validate_status(new: &Object, old: &Object, now: Now, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let [status, before] = [new, old].map(|object| FieldRef::of(object, "status"));
    let conditions = status.child("conditions");
    let mut has_ended = false;
    for (index, condition) in conditions.items().iter().enumerate() {
        // kube-apiserver puts a dot before the index in this path.
        let child = |name: &str| {
            condition.child(name).with_path(format!("status.conditions.[{index}].{name}"))
        };
        let kind = child("type");
        let state = child("status");
        if !FINAL_CONDITIONS.contains(&kind.text()) {
            errors.push(kind.unsupported(&FINAL_CONDITIONS));
            continue;
        }
        if has_ended {
            let detail = "There may be at most one condition with type \"Issued\", \"Denied\", or \"Failed\"";
            errors.push(kind.invalid(detail));
        }
        has_ended = true;
        common::listed(&state, &["True"], &mut errors);
    }
    conditions::conditions(&conditions, &mut errors, features);
    if !errors.is_empty() || object::same(Some(status.value()), Some(before.value())) {
        return errors;
    }
    let has_only_conditions = status.len() == 1;
    let detail = match (end(&before), end(&status)) {
        (Some(_), _) => "immutable after PodCertificateRequest is issued, denied, or failed",
        (None, None) => {
            "status is immutable unless transitioning to \"Issued\", \"Denied\", or \"Failed\""
        }
        (None, Some("Issued")) => return certificate(new, &status, now),
        (None, Some(_)) if has_only_conditions => return errors,
        (None, Some(_)) => {
            "non-condition status fields must be empty when denying or failing the PodCertificateRequest"
        }
    };
    vec![status.invalid_without_value(detail)]
}

fn end<'a>(status: &FieldRef<'a>) -> Option<&'a str> {
    status.child("conditions").items().first().map(|condition| condition.child("type").text())
}

/// The certificate must be for the requested key, and the status times must match it.
fn certificate(request: &Object, status: &FieldRef<'_>, now: Now) -> Errors {
    let chain = status.child("certificateChain");
    if chain.text().len() > MAX_CHAIN_BYTES {
        return vec![chain.too_long(MAX_CHAIN_BYTES)];
    }
    let spec = FieldRef::of(request, "spec");
    let [requested, public] =
        ["stubPKCS10Request", "pkixPublicKey"].map(|name| bytes(&spec.child(name)));
    let leaf = match proof::leaf(chain.text(), &requested, &public) {
        Ok(leaf) => leaf,
        Err(detail) => return vec![chain.invalid_text(detail)],
    };
    let bad_names = leaf.bad_names.iter();
    let mut errors: Errors =
        bad_names.map(|(name, detail)| chain.invalid_as(name.as_str(), detail)).collect();
    if !leaf.has_requested_key {
        errors.push(chain.invalid("leaf certificate was not issued to the requested public key"));
        return errors;
    }
    let times = [
        ("notBefore", "must be present and consistent with the issued certificate"),
        ("notAfter", "must be present and consistent with the issued certificate"),
        ("beginRefreshAt", "must be present and in the range [notbefore+10min, notafter-10min]"),
    ];
    for (field, detail) in times.iter().filter(|(field, _)| !status.child(field).is_set()) {
        errors.push(status.child(field).required(detail));
    }
    if errors.is_empty() {
        let most = spec.child("maxExpirationSeconds").number_or_zero();
        errors.extend(time_error(status, &leaf, most, now).or_else(|| {
            proof::intermediate_error(chain.text()).map(|detail| chain.invalid(detail))
        }));
    }
    errors
}

/// The first error in the times of an issued request.
fn time_error(
    status: &FieldRef<'_>,
    leaf: &proof::Leaf,
    most_seconds: i64,
    now: Now,
) -> Option<FieldError> {
    let [chain, start, end, refresh] =
        ["certificateChain", "notBefore", "notAfter", "beginRefreshAt"]
            .map(|name| status.child(name));
    let time = |field: &FieldRef<'_>| parse_time(field.text()).unwrap_or(0);
    let nanoseconds = leaf.seconds().saturating_mul(1_000_000_000);
    Some(if time(&start) != leaf.not_before {
        start.invalid("must be set to the NotBefore time encoded in the leaf certificate")
    } else if (leaf.not_before - now.unix_seconds()).abs() >= MAX_SKEW_SECONDS {
        start.invalid("must be set to within 5 minutes of kube-apiserver's current time")
    } else if time(&end) != leaf.not_after {
        end.invalid("must be set to the NotAfter time encoded in the leaf certificate")
    } else if leaf.seconds() < 3600 {
        chain.invalid_as(nanoseconds, "leaf certificate lifetime must be >= 1 hour")
    } else if leaf.seconds() > most_seconds {
        let detail = format!(
            "leaf certificate lifetime must be <= spec.maxExpirationSeconds ({most_seconds})"
        );
        chain.invalid_as(nanoseconds, detail)
    } else if time(&refresh) < leaf.not_before + 600 {
        refresh.invalid("must be at least 10 minutes after status.notBefore")
    } else if time(&refresh) > leaf.not_after - 600 {
        refresh.invalid("must be at least 10 minutes before status.notAfter")
    } else {
        return None;
    })
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn each_version_has_only_its_own_fields() {
        let [beta, stable] = ["certificates.k8s.io/v1beta1", "certificates.k8s.io/v1"];
        let spec = json!({"podName": "p", "pkixPublicKey": "YQ==", "proofOfPossession": null});
        let mut request = into_object(json!({"kind": "PodCertificateRequest", "spec": spec}));
        let has = |request: &Object| {
            ["podName", "pkixPublicKey", "proofOfPossession"]
                .map(|field| object::at(request, &["spec", field]).is_some())
        };
        KIND.convert(&mut request, beta, stable);
        assert_eq!(has(&request), [true, false, false]);
        KIND.convert(&mut request, stable, beta);
        assert_eq!(has(&request), [true; 3]);
        assert!(request["spec"]["pkixPublicKey"].is_null());
    }

    #[test]
    fn requests_end_once() {
        let with = |kind: &str| {
            let condition = json!({"type": kind, "status": "True", "reason": "R", "lastTransitionTime": "2024-01-01T00:00:00Z"});
            into_object(json!({"status": {"conditions": [condition]}}))
        };
        let pending = into_object(json!({"status": {}}));
        for (new, old, expected) in [
            (with("Denied"), &pending, ""),
            (with("Odd"), &pending, "status.conditions.[0].type"),
            (with("Failed"), &with("Denied"), "status"),
            (with("Issued"), &pending, "status.certificateChain"),
            (pending.clone(), &pending, ""),
            (into_object(json!({"status": {"certificateChain": "x"}})), &pending, "status"),
        ] {
            let errors = validate_status(&new, old, defaulting::now(), &Features::default());
            let fields: String = errors.into_iter().map(|error| error.field).collect();
            assert_eq!(fields, expected);
        }
    }

    #[test]
    fn an_issued_certificate_is_new_and_has_valid_names() {
        let key = rcgen::KeyPair::generate().unwrap();
        let stub = rcgen::CertificateParams::default().serialize_request(&key).unwrap();
        let spec = json!({"stubPKCS10Request": STANDARD.encode(stub.der()), "maxExpirationSeconds": 86_400});
        for (name, age_seconds, expected) in [
            ("a.example", 299, ""),
            ("a.example", 300, "status.notBefore"),
            ("a..example", 0, "status.certificateChain"),
        ] {
            let mut parameters = rcgen::CertificateParams::new(vec![name.to_owned()]).unwrap();
            parameters.not_before = rcgen::date_time_ymd(1970, 1, 1);
            parameters.not_after = rcgen::date_time_ymd(1970, 1, 2);
            let request = into_object(json!({"spec": spec, "status": {
                "certificateChain": parameters.self_signed(&key).unwrap().pem(),
                "notBefore": "1970-01-01T00:00:00Z", "notAfter": "1970-01-02T00:00:00Z",
                "beginRefreshAt": "1970-01-01T12:00:00Z",
            }}));
            let now = Now::new(UNIX_EPOCH + Duration::from_secs(age_seconds));
            let errors = certificate(&request, &FieldRef::of(&request, "status"), now);
            let fields: String = errors.into_iter().map(|error| error.field).collect();
            assert_eq!(fields, expected, "{name} {age_seconds}");
        }
    }
}
