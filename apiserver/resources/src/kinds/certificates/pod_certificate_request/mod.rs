//! PodCertificateRequests, which kubelets create on behalf of pods (KEP-4317).

pub(crate) mod proof;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::immutable;
use crate::kind::{Create, Kind, Protected, Status, Update};
use crate::table::{Cell, Column, NAME, Table, cells};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::signers::{lifetime_seconds, signer_name, user_annotations};
use crate::validation::{common, conditions};

pub(crate) static KIND: Kind = Kind {
    defaults: |request| {
        object::default(object::map_mut(request, "spec"), "maxExpirationSeconds", 86_400)
    },
    create: Create { validate: validate_new, ..Create::DEFAULT },
    update: Update {
        validate: |new, old| {
            immutable::spec_is_fixed("certificates.PodCertificateRequestSpec", new, old)
        },
        needs_version: true,
        ..Update::DEFAULT
    },
    status: Status {
        validate: validate_status,
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("certificates.k8s.io", "podcertificaterequests")
};

const MAX_ID_BYTES: usize = 128;
const FINAL_CONDITIONS: [&str; 3] = ["Issued", "Denied", "Failed"];
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("PodName", Cell::Text(&["spec", "podName"], "")).like("io.k8s.api.certificates.v1beta1.PodCertificateRequestSpec", "podName"),
    Column::string("ServiceAccountName", Cell::Text(&["spec", "serviceAccountName"], "")).like("io.k8s.api.certificates.v1beta1.PodCertificateRequestSpec", "serviceAccountName"),
    Column::string("NodeName", Cell::Text(&["spec", "nodeName"], "")).like("io.k8s.api.certificates.v1beta1.PodCertificateRequestSpec", "nodeName"),
    Column::string("SignerName", Cell::Text(&["spec", "signerName"], "")).like("io.k8s.api.certificates.v1beta1.PodCertificateRequestSpec", "signerName"),
    Column::string("State", Cell::Computed(state_cell)).about("Is the request Pending, Issued, Denied, or Failed?"),
    Column::string("UnverifiedUserAnnotations", Cell::Selector(&["spec", "unverifiedUserAnnotations"], "<none>")).like("io.k8s.api.certificates.v1beta1.PodCertificateRequestSpec", "unverifiedUserAnnotations"),
];

fn state_cell(request: &Object) -> Value {
    let ends = ["Issued", "Denied", "Failed"];
    let end = ends.iter().find(|kind| cells::condition(request, kind).is_some());
    (*end.unwrap_or(&"Pending")).into()
}

fn validate_new(object: &Object) -> Errors {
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
    key(&spec, &mut errors);
    errors
}

/// Validates the public key and its proof of possession.
fn key(spec: &FieldRef<'_>, errors: &mut Errors) {
    let [request, public, proof] =
        ["stubPKCS10Request", "pkixPublicKey", "proofOfPossession"].map(|name| spec.child(name));
    let bytes = |field: &FieldRef<'_>| STANDARD.decode(field.text()).unwrap_or_default();
    let wrong = match (request.is_empty(), public.is_empty(), proof.is_empty()) {
        (false, true, true) => proof::check(&bytes(&request)).map_err(|detail| (&request, detail)),
        (true, false, false) => {
            let pod = spec.child("podUID");
            proof::prove(&bytes(&public), pod.text().as_bytes(), &bytes(&proof)).map_err(|detail| {
                (if detail == proof::NOT_PROVEN { &proof } else { &public }, detail)
            })
        }
        _ => {
            let detail = "exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set";
            Err((spec, detail))
        }
    };
    if let Err((field, detail)) = wrong {
        errors.push(field.invalid_without_value(detail));
    }
}

/// Validates the status. A request is issued, denied or failed exactly once.
fn validate_status(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "status"));
    let conditions = now.child("conditions");
    for (index, condition) in conditions.items().iter().enumerate() {
        // kube-apiserver puts a dot before the index in this path.
        let child = |name: &str| {
            condition.child(name).with_path(format!("status.conditions.[{index}].{name}"))
        };
        let (kind, state) = (child("type"), child("status"));
        if !FINAL_CONDITIONS.contains(&kind.text()) {
            errors.push(kind.unsupported(&FINAL_CONDITIONS));
            continue;
        }
        if index > 0 {
            let detail = "There may be at most one condition with type \"Issued\", \"Denied\", or \"Failed\"";
            errors.push(kind.invalid(detail));
        }
        common::listed(&state, &["True"], &mut errors);
    }
    conditions::conditions(&conditions, &mut errors);
    if !errors.is_empty() {
        return errors;
    }
    if end(&before).is_some() {
        if !object::same(Some(now.value()), Some(before.value())) {
            let detail = "immutable after PodCertificateRequest is issued, denied, or failed";
            errors.push(now.invalid_without_value(detail));
        }
        return errors;
    }
    match end(&now) {
        Some("Issued") => certificate(new, &now, &mut errors),
        Some(_) if now.map().is_some_and(|status| status.keys().any(|key| key != "conditions")) => {
            let detail = "non-condition status fields must be empty when denying or failing the PodCertificateRequest";
            errors.push(now.invalid_without_value(detail));
        }
        _ => {}
    }
    errors
}

fn end<'a>(status: &FieldRef<'a>) -> Option<&'a str> {
    status.child("conditions").items().first().map(|condition| condition.child("type").text())
}

/// The certificate must be for the requested key, and the status times must match it.
fn certificate(request: &Object, status: &FieldRef<'_>, errors: &mut Errors) {
    let chain = status.child("certificateChain");
    let spec = FieldRef::of(request, "spec");
    let requested = spec.child("stubPKCS10Request");
    let public = spec.child("pkixPublicKey");
    let bytes = |field_ref: &FieldRef<'_>| STANDARD.decode(field_ref.text()).unwrap_or_default();
    let leaf = match proof::issued(chain.text(), &bytes(&requested), &bytes(&public)) {
        Ok(leaf) => leaf,
        Err(detail) => return errors.push(chain.invalid_text(detail)),
    };
    let times = [
        ("notBefore", "must be present and consistent with the issued certificate"),
        ("notAfter", "must be present and consistent with the issued certificate"),
        ("beginRefreshAt", "must be present and in the range [notbefore+10min, notafter-10min]"),
    ];
    for (field, detail) in times.iter().filter(|(field, _)| !status.child(field).is_set()) {
        errors.push(status.child(field).required(detail));
    }
    if !errors.is_empty() {
        return;
    }
    let time = |field: &str| {
        let text = status.child(field).text().to_owned();
        mainstay_machinery::clock::parse_time(&text).unwrap_or(0)
    };
    let most = spec.child("maxExpirationSeconds").number_or_zero();
    let wrong = [
        (
            "notBefore",
            time("notBefore") != leaf.not_before,
            "must be set to the NotBefore time encoded in the leaf certificate".to_owned(),
        ),
        (
            "notAfter",
            time("notAfter") != leaf.not_after,
            "must be set to the NotAfter time encoded in the leaf certificate".to_owned(),
        ),
        (
            "certificateChain",
            leaf.seconds() < 3600,
            "leaf certificate lifetime must be >= 1 hour".to_owned(),
        ),
        (
            "certificateChain",
            leaf.seconds() > most,
            format!("leaf certificate lifetime must be <= spec.maxExpirationSeconds ({most})"),
        ),
        (
            "beginRefreshAt",
            time("beginRefreshAt") < leaf.not_before + 600,
            "must be at least 10 minutes after status.notBefore".to_owned(),
        ),
        (
            "beginRefreshAt",
            time("beginRefreshAt") > leaf.not_after - 600,
            "must be at least 10 minutes before status.notAfter".to_owned(),
        ),
    ];
    if let Some((field, _, detail)) = wrong.into_iter().find(|(_, is_wrong, _)| *is_wrong) {
        let field_ref = status.child(field);
        errors.push(match field {
            "certificateChain" => field_ref.invalid_as(go_duration(leaf.seconds()), detail),
            _ => field_ref.invalid(detail),
        });
    }
}

fn go_duration(seconds: i64) -> Value {
    format!("{}h{}m{}s", seconds / 3600, seconds / 60 % 60, seconds % 60).into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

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
        ] {
            let fields: String =
                validate_status(&new, old).into_iter().map(|error| error.field).collect();
            assert_eq!(fields, expected);
        }
    }
}
