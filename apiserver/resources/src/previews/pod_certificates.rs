//! Validation of PodCertificateRequests, which kubelets create on behalf of pods (KEP-4317).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::previews::pod_request;
use crate::rules::certificates::signer_name;
use crate::rules::place::{Errors, Place};
use crate::rules::{common, statuses};

const MOST_ID_BYTES: usize = 128;
const LEAST_SECONDS: i64 = 3600;
const MOST_SECONDS: i64 = 91 * 86_400;
/// The `kubernetes.io` signers issue certificates for at most a day.
const MOST_OWN_SECONDS: i64 = 86_400;
const ENDS: [&str; 3] = ["Issued", "Denied", "Failed"];

pub(super) fn request(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = Place::of(object, "spec");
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
        if id.text().len() > MOST_ID_BYTES {
            errors.push(id.too_long(MOST_ID_BYTES));
        }
    }
    let seconds = spec.child("maxExpirationSeconds");
    let domain = signer.text().split('/').next().unwrap_or("");
    let is_own = domain == "kubernetes.io" || domain.ends_with(".kubernetes.io");
    let most = if is_own { MOST_OWN_SECONDS } else { MOST_SECONDS };
    if !(LEAST_SECONDS..=most).contains(&seconds.number_or_zero()) {
        let why = format!("must be in the range [{LEAST_SECONDS}, {most}]");
        errors.push(seconds.invalid(why));
    }
    key(&spec, &mut errors);
    errors
}

fn user_annotations(place: &Place<'_>, errors: &mut Errors) {
    for (key, _) in place.entries() {
        let why = names::qualified_name(&key.to_lowercase());
        errors.extend(why.into_iter().map(|why| place.invalid_as(key, why)));
        if !key.contains('/') {
            let why = "must be a domain-prefixed key (such as \"acme.io/foo\")";
            errors.push(place.invalid_as(key, why));
        }
    }
}

/// Validates the public key and its proof of possession.
fn key(spec: &Place<'_>, errors: &mut Errors) {
    let [request, public, proof] =
        ["stubPKCS10Request", "pkixPublicKey", "proofOfPossession"].map(|name| spec.child(name));
    let bytes = |place: &Place<'_>| STANDARD.decode(place.text()).unwrap_or_default();
    let wrong = match (request.is_empty(), public.is_empty(), proof.is_empty()) {
        (false, true, true) => pod_request::check(&bytes(&request)).map_err(|why| (&request, why)),
        (true, false, false) => {
            let pod = spec.child("podUID");
            pod_request::prove(&bytes(&public), pod.text().as_bytes(), &bytes(&proof))
                .map_err(|why| (if why == pod_request::NOT_PROVEN { &proof } else { &public }, why))
        }
        _ => {
            let why = "exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set";
            Err((spec, why))
        }
    };
    if let Err((place, why)) = wrong {
        errors.push(place.invalid_unshown(why));
    }
}

/// Validates the status. A request is issued, denied or failed exactly once.
pub(super) fn status(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| Place::of(object, "status"));
    let conditions = now.child("conditions");
    for (index, condition) in conditions.items().iter().enumerate() {
        // kube-apiserver puts a dot before the index in this path.
        let child = |name: &str| {
            condition.child(name).called(format!("status.conditions.[{index}].{name}"))
        };
        let (kind, state) = (child("type"), child("status"));
        if !ENDS.contains(&kind.text()) {
            errors.push(kind.unsupported(&ENDS));
            continue;
        }
        if index > 0 {
            let why = "There may be at most one condition with type \"Issued\", \"Denied\", or \"Failed\"";
            errors.push(kind.invalid(why));
        }
        common::listed(&state, &["True"], &mut errors);
    }
    statuses::conditions(&conditions, &mut errors);
    if !errors.is_empty() {
        return errors;
    }
    if end(&before).is_some() {
        if !object::same(Some(now.value()), Some(before.value())) {
            let why = "immutable after PodCertificateRequest is issued, denied, or failed";
            errors.push(now.invalid_unshown(why));
        }
        return errors;
    }
    match end(&now) {
        Some("Issued") => certificate(new, &now, &mut errors),
        Some(_) if now.map().is_some_and(|status| status.keys().any(|key| key != "conditions")) => {
            let why = "non-condition status fields must be empty when denying or failing the PodCertificateRequest";
            errors.push(now.invalid_unshown(why));
        }
        _ => {}
    }
    errors
}

fn end<'a>(status: &Place<'a>) -> Option<&'a str> {
    status.child("conditions").items().first().map(|condition| condition.child("type").text())
}

/// The certificate must be for the requested key, and the status times must match it.
fn certificate(request: &Object, status: &Place<'_>, errors: &mut Errors) {
    let chain = status.child("certificateChain");
    let spec = Place::of(request, "spec");
    let asked = spec.child("stubPKCS10Request");
    let public = spec.child("pkixPublicKey");
    let bytes = |place: &Place<'_>| STANDARD.decode(place.text()).unwrap_or_default();
    let leaf = match pod_request::issued(chain.text(), &bytes(&asked), &bytes(&public)) {
        Ok(leaf) => leaf,
        Err(why) => return errors.push(chain.invalid_text(why)),
    };
    let times = [
        ("notBefore", "must be present and consistent with the issued certificate"),
        ("notAfter", "must be present and consistent with the issued certificate"),
        ("beginRefreshAt", "must be present and in the range [notbefore+10min, notafter-10min]"),
    ];
    for (field, why) in times.iter().filter(|(field, _)| !status.child(field).is_set()) {
        errors.push(status.child(field).required(why));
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
    if let Some((field, _, why)) = wrong.into_iter().find(|(_, is_wrong, _)| *is_wrong) {
        let place = status.child(field);
        errors.push(match field {
            "certificateChain" => place.invalid_as(go_duration(leaf.seconds()), why),
            _ => place.invalid(why),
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
            let fields: String = status(&new, old).into_iter().map(|error| error.field).collect();
            assert_eq!(fields, expected);
        }
    }
}
