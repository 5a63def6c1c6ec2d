//! CertificateSigningRequests, and which of their conditions each subresource may change.

pub(crate) mod validation;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::FieldFilter;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::status::FieldError;
use mainstay_request::Lazy;

use crate::Features;
use crate::kind::{Create, Kind, Status, Subresource, Update};
use crate::table::cells::condition;
use crate::table::{AGE, Cell, Column, NAME, Table, duration_text};

pub(crate) static KIND: Kind = Kind {
    // Only the rules of a path segment apply, which every name gets.
    name_rule: |_| Vec::new(),
    create: Create { validate: validation::validate_new, ..Create::DEFAULT },
    update: Update {
        // The spec, including its requester, is immutable.
        prepare: |new, old, _| object::copy_field(old, new, "spec"),
        ..Update::DEFAULT
    },
    status: Status {
        stamp: |new, old, now| set_status(new, old, &now.seconds()),
        validate: |new, old, _| validation::validate_status(new, old),
        ..Status::DEFAULT
    },
    subresources: &[Subresource {
        name: "approval",
        writes_status: true,
        prepare: |new, old, now, _| approve(new, old, &now.seconds()),
        validate: |new, old, _| check_approval(new, old),
    }],
    field_filter,
    table: Table::of(COLUMNS),
    ..Kind::new("certificates.k8s.io", "certificatesigningrequests")
};

/// The conditions set through `/approval`.
const APPROVAL_CONDITIONS: [&str; 2] = ["Approved", "Denied"];
const CONDITIONS: [&str; 2] = ["status", "conditions"];
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    AGE,
    Column::string("SignerName", Cell::Text(&["spec", "signerName"], "<none>")).about("Requested signer for the request. It is a qualified name in the form: `scope-hostname.io/name`. If empty, it will be defaulted:\n 1. If it's a kubelet client certificate, it is assigned\n    \"kubernetes.io/kube-apiserver-client-kubelet\".\n 2. If it's a kubelet serving certificate, it is assigned\n    \"kubernetes.io/kubelet-serving\".\n 3. Otherwise, it is assigned \"kubernetes.io/legacy-unknown\".\nDistribution of trust for signers happens out of band. You can select on this field using `spec.signerName`."),
    Column::string("Requestor", Cell::Text(&["spec", "username"], "")).about("Base64-encoded PKCS#10 CSR data"),
    Column::string("RequestedDuration", Cell::Computed(certificate_duration)).like("io.k8s.api.certificates.v1.CertificateSigningRequestSpec", "expirationSeconds"),
    Column::string("Condition", Cell::Computed(certificate_condition)).about("Conditions applied to the request, such as approval or denial."),
];

/// Whether the resource is `certificatesigningrequests`.
pub fn are_of(resource: &Resource) -> bool {
    resource.group == "certificates.k8s.io" && resource.plural == "certificatesigningrequests"
}

/// Prepares an update through `/approval`, which changes only the conditions.
pub(crate) fn approve(new: &mut Object, old: &Object, now: &str) {
    stamp_conditions(new, old, now);
    let mut status = object::map(old, "status").cloned().unwrap_or_default();
    let own = object::map(new, "status").cloned().unwrap_or_default();
    object::copy_field(&own, &mut status, "conditions");
    new.insert("status", Value::Object(status));
}

/// Prepares an update through `/status`, which cannot modify the approval conditions. Validation refuses an update
/// that adds or removes one.
pub(crate) fn set_status(new: &mut Object, old: &Object, now: &str) {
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
pub(crate) fn check_approval(new: &Object, old: &Object) -> Vec<FieldError> {
    validation::request_conditions(new, old)
}

/// The spec belongs to the server, the conditions to the approver, and the certificate to the signer.
fn field_filter(subresource: &str, _: &Features) -> Option<&'static FieldFilter> {
    static FILTERS: Lazy<[FieldFilter; 3]> = Lazy::new(|| {
        [&["status"][..], &["status", "conditions"], &["status", "certificate"]]
            .map(|other| FieldFilter::except_fields(&[&["spec"], other]))
    });
    let index = ["", "status", "approval"].iter().position(|name| *name == subresource)?;
    Some(&FILTERS[index])
}

fn certificate_duration(object: &Object) -> Value {
    let seconds = object::at(object, &["spec", "expirationSeconds"]).and_then(Value::as_i64);
    seconds.map_or_else(|| "<none>".to_owned(), duration_text).into()
}

/// The state of a CertificateSigningRequest, such as `Approved,Issued`.
fn certificate_condition(object: &Object) -> Value {
    let is = |kind: &str| condition(object, kind).is_some();
    let decision = match (is("Denied"), is("Approved")) {
        (true, _) => "Denied",
        (false, true) => "Approved",
        (false, false) => "Pending",
    };
    let failed = if is("Failed") { ",Failed" } else { "" };
    let issued = !object::text_at(object, &["status", "certificate"]).is_empty();
    format!("{decision}{failed}{}", if issued { ",Issued" } else { "" }).into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn approval_conditions_change_only_through_approval() {
        let with = |kinds: &[&str]| {
            let conditions: Value =
                kinds.iter().map(|kind| json!({"type": kind, "status": "True"})).collect();
            into_object(json!({"status": {"conditions": conditions}}))
        };
        let status = validation::validate_status;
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
        let old = request("old", "");
        let mut approved = request("new", "x");
        let mut signed = request("new", "x");
        approve(&mut approved, &old, "t");
        set_status(&mut signed, &old, "t");
        for (result, reason, certificate) in [(approved, "new", ""), (signed, "old", "x")] {
            let status = &result["status"];
            assert_eq!(status["conditions"][0]["reason"], reason);
            assert_eq!(status["conditions"][0]["lastUpdateTime"], "t");
            assert_eq!(status["certificate"], certificate);
        }
    }

    #[test]
    fn certificates() {
        for (status, expected) in [
            (json!({}), "Pending"),
            (
                json!({"conditions": [{"type": "Approved"}], "certificate": "eA=="}),
                "Approved,Issued",
            ),
            (json!({"conditions": [{"type": "Approved"}, {"type": "Denied"}]}), "Denied"),
            (json!({"conditions": [{"type": "Approved"}, {"type": "Failed"}]}), "Approved,Failed"),
        ] {
            assert_eq!(certificate_condition(&into_object(json!({"status": status}))), expected);
        }
    }
}
