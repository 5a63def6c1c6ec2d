//! Which conditions of a CertificateSigningRequest each subresource may change.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::status::FieldError;

/// The conditions set through `/approval`.
const APPROVAL_CONDITIONS: [&str; 2] = ["Approved", "Denied"];
const CONDITIONS: [&str; 2] = ["status", "conditions"];

/// Whether the resource is `certificatesigningrequests`.
pub fn are_of(resource: &Resource) -> bool {
    resource.group == "certificates.k8s.io" && resource.plural == "certificatesigningrequests"
}

/// Prepares an update through `/approval`, which changes only the conditions.
pub fn approve(new: &mut Object, old: &Object, now: &str) {
    stamp_conditions(new, old, now);
    let mut status = object::map(old, "status").cloned().unwrap_or_default();
    let own = object::map(new, "status").cloned().unwrap_or_default();
    object::copy_field(&own, &mut status, "conditions");
    if !status.is_empty() {
        new.insert("status", Value::Object(status));
    }
}

/// Prepares an update through `/status`, which cannot modify the approval conditions. Validation refuses an update
/// that adds or removes one.
pub fn set_status(new: &mut Object, old: &Object, now: &str) {
    for kind in APPROVAL_CONDITIONS {
        let stored: Vec<&Value> =
            object::list_at(old, &CONDITIONS).iter().filter(|one| one["type"] == kind).collect();
        let sent: Vec<&mut Value> = conditions_mut(new).filter(|one| one["type"] == kind).collect();
        if sent.len() == stored.len() {
            sent.into_iter().zip(stored).for_each(|(sent, stored)| *sent = stored.clone());
        }
    }
    stamp_conditions(new, old, now);
}

/// Fills in the missing timestamps of the conditions.
fn stamp_conditions(new: &mut Object, old: &Object, now: &str) {
    let previous = object::list_at(old, &CONDITIONS);
    for condition in conditions_mut(new) {
        if condition["lastUpdateTime"].is_null() {
            condition["lastUpdateTime"] = now.into();
        }
        if condition["lastTransitionTime"].is_null() {
            let same = previous.iter().find(|one| {
                one["type"] == condition["type"] && one["status"] == condition["status"]
            });
            let time =
                same.map(|one| one["lastTransitionTime"].clone()).filter(|time| !time.is_null());
            condition["lastTransitionTime"] = time.unwrap_or_else(|| now.into());
        }
    }
}

fn conditions_mut(request: &mut Object) -> impl Iterator<Item = &mut Value> {
    let conditions = request.get_mut("status").and_then(|status| status.get_mut("conditions"));
    conditions.and_then(Value::as_array_mut).into_iter().flatten().filter(|one| one.is_object())
}

/// Validates the conditions, without regard to the stored ones.
pub fn check(object: &Object) -> Vec<FieldError> {
    check_approval(object, object)
}

/// Validates an update through `/approval`.
pub fn check_approval(new: &Object, old: &Object) -> Vec<FieldError> {
    crate::validation::statuses::request_conditions(new, old)
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use mainstay_json::json;

    use super::*;

    #[test]
    fn approval_conditions_change_only_through_approval() {
        let with = |kinds: &[&str]| {
            let conditions: Value =
                kinds.iter().map(|kind| json!({"type": kind, "status": "True"})).collect();
            into_object(json!({"status": {"conditions": conditions}}))
        };
        let status = crate::validation::statuses::certificate_request;
        for (old, new, by_approval, by_status) in [
            (&[][..], &["Approved"][..], true, false),
            (&["Approved"], &["Approved", "Failed"], true, true),
            (&["Approved"], &[], false, false),
            (&["Approved"], &["Approved", "Denied"], false, false),
            (&["Failed"], &[], false, false),
        ] {
            assert_eq!(check_approval(&with(new), &with(old)).is_empty(), by_approval, "{new:?}");
            assert_eq!(status(&with(new), &with(old)).is_empty(), by_status, "{new:?}");
        }
    }

    #[test]
    fn each_subresource_keeps_the_fields_of_the_other() {
        let request = |reason: &str, certificate: &str| {
            into_object(
                json!({"status": {"certificate": certificate, "conditions": [{"type": "Approved", "status": "True", "reason": reason}]}}),
            )
        };
        let (old, mut approved, mut signed) =
            (request("old", ""), request("new", "x"), request("new", "x"));
        approve(&mut approved, &old, "t");
        set_status(&mut signed, &old, "t");
        for (result, reason, certificate) in [(approved, "new", ""), (signed, "old", "x")] {
            let status = &result["status"];
            assert_eq!(status["conditions"][0]["reason"], reason);
            assert_eq!(status["conditions"][0]["lastUpdateTime"], "t");
            assert_eq!(status["certificate"], certificate);
        }
    }
}
