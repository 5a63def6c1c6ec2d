//! Validation of status updates.

use std::collections::HashSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use super::field_ref::{Errors, FieldRef};
use super::{common, compute, quotas};
use crate::strategy::CheckChange;

const STATES: [&str; 3] = ["False", "True", "Unknown"];
const MAX_REASON_BYTES: usize = 1024;
const MAX_MESSAGE_BYTES: usize = 32 * 1024;
const REASON: &str = "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')";
const RESIZE_STATES: [&str; 5] = [
    "ControllerResizeInProgress",
    "ControllerResizeInfeasible",
    "NodeResizeInProgress",
    "NodeResizeInfeasible",
    "NodeResizePending",
];

/// The status validator of a resource, if this module has one.
pub fn rule(plural: &str) -> Option<CheckChange> {
    Some(match plural {
        "daemonsets" => |new, old| workload(new, old, &DAEMON_SET),
        "deployments" => |new, old| workload(new, old, &DEPLOYMENT),
        "replicasets" | "replicationcontrollers" => |new, old| workload(new, old, &REPLICA_SET),
        "statefulsets" => |new, old| workload(new, old, &STATEFUL_SET),
        "certificatesigningrequests" => certificate_request,
        "namespaces" => namespace,
        "nodes" => super::cluster::node_change,
        "persistentvolumeclaims" => |new, _| claim(&FieldRef::of(new, "status")),
        "poddisruptionbudgets" => |new, _| disruption_budget(&FieldRef::of(new, "status")),
        "resourcequotas" => |new, _| quota(&FieldRef::of(new, "status")),
        "volumeattachments" => |new, _| attachment(&FieldRef::of(new, "status")),
        _ => return None,
    })
}

/// The counters in a workload's status, in the order of validation.
struct Counts {
    fields: &'static [&'static str],
    /// The counters that cannot exceed `replicas`.
    parts: &'static [&'static str],
    /// How errors name the upper bound of `availableReplicas`. Empty if there is none.
    ready: &'static str,
}

const DAEMON_SET: Counts = Counts {
    fields: &[
        "currentNumberScheduled",
        "numberMisscheduled",
        "desiredNumberScheduled",
        "numberReady",
        "observedGeneration",
        "updatedNumberScheduled",
        "numberAvailable",
        "numberUnavailable",
        "collisionCount",
    ],
    parts: &[],
    ready: "",
};
const DEPLOYMENT: Counts = Counts {
    fields: &[
        "observedGeneration",
        "replicas",
        "updatedReplicas",
        "readyReplicas",
        "availableReplicas",
        "unavailableReplicas",
        "terminatingReplicas",
        "collisionCount",
    ],
    parts: &["updatedReplicas", "readyReplicas", "availableReplicas"],
    ready: "readyReplicas",
};
const REPLICA_SET: Counts = Counts {
    fields: &[
        "replicas",
        "fullyLabeledReplicas",
        "readyReplicas",
        "availableReplicas",
        "observedGeneration",
        "terminatingReplicas",
    ],
    parts: &["fullyLabeledReplicas", "readyReplicas", "availableReplicas"],
    ready: "readyReplicas",
};
const STATEFUL_SET: Counts = Counts {
    fields: &[
        "replicas",
        "readyReplicas",
        "currentReplicas",
        "updatedReplicas",
        "availableReplicas",
        "observedGeneration",
        "collisionCount",
    ],
    parts: &["readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas"],
    ready: "status.readyReplicas",
};

/// Counters must be non-negative and within their totals.
fn workload(new: &Object, old: &Object, counts: &Counts) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(new, "status");
    let count = |name: &str| status.child(name).number_or_zero();
    for field in counts.fields {
        common::non_negative(&status.child(field), &mut errors);
    }
    for field in counts.parts.iter().filter(|field| count(field) > count("replicas")) {
        let detail = "cannot be greater than status.replicas";
        errors.push(status.child(field).invalid_number(detail));
    }
    if !counts.ready.is_empty() && count("availableReplicas") > count("readyReplicas") {
        let detail = format!("cannot be greater than {}", counts.ready);
        errors.push(status.child("availableReplicas").invalid_number(detail));
    }
    let before = FieldRef::of(old, "status").child("collisionCount").number();
    // Removing the count, even a zero, is a decrement.
    if status.child("collisionCount").number() < before {
        errors.push(status.child("collisionCount").invalid_number("cannot be decremented"));
    }
    errors
}

/// Validates a list of `metav1.Condition`.
pub fn conditions(list: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: HashSet<&str> = HashSet::new();
    for condition in list.items() {
        let kind = condition.child("type");
        if !seen.insert(kind.text()) {
            errors.push(kind.duplicate_of(kind.text()));
        }
        common::named(&kind, names::qualified_name, errors);
        common::listed(&condition.child("status"), &STATES, errors);
        let generation = condition.child("observedGeneration");
        if generation.number_or_zero() < 0 {
            errors.push(generation.invalid("must be greater than or equal to zero"));
        }
        common::required_value(&condition.child("lastTransitionTime"), errors);
        let (reason, message) = (condition.child("reason"), condition.child("message"));
        if reason.is_empty() {
            errors.push(reason.required(""));
        } else if !is_reason(reason.text()) {
            errors.push(reason.invalid(REASON));
        }
        if reason.text().len() > MAX_REASON_BYTES {
            errors.push(reason.too_long(MAX_REASON_BYTES));
        }
        if message.text().len() > MAX_MESSAGE_BYTES {
            errors.push(message.too_long(MAX_MESSAGE_BYTES));
        }
    }
}

fn is_reason(text: &str) -> bool {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    let bytes = text.as_bytes();
    bytes.first().is_some_and(u8::is_ascii_alphabetic)
        && bytes.last().is_some_and(|byte| fits(*byte))
        && bytes.iter().all(|byte| fits(*byte) || b",:".contains(byte))
}

fn namespace(new: &Object, _: &Object) -> Errors {
    let phase = FieldRef::of(new, "status").child("phase").with_path("status.Phase");
    let (expected, state) = match object::is_being_deleted(new) {
        true => ("Terminating", "not empty"),
        false => ("Active", "empty"),
    };
    if phase.text() == expected {
        return Errors::new();
    }
    vec![phase.invalid_text(format!("may only be '{expected}' if `deletionTimestamp` is {state}"))]
}

fn claim(status: &FieldRef<'_>) -> Errors {
    let mut errors = Errors::new();
    let valid = |field: &FieldRef<'_>, errors: &mut Errors| {
        let is_negative = common::sign(field).is_lt();
        if is_negative {
            let amount = common::quantity(field).map_or(0.0, |quantity| quantity.to_f64().floor());
            errors.push(field.invalid_as(amount as i64, "must be a valid resource quantity"));
        }
        !is_negative
    };
    for (_, amount) in status.child("capacity").entries() {
        valid(&amount, &mut errors);
    }
    let states = status.child("allocatedResourceStatuses");
    for (name, state) in states.entries() {
        claimed_resource(name, &states, &mut errors);
        if !RESIZE_STATES.contains(&state.text()) {
            errors.push(FieldError::not_supported(states.path(), name, &RESIZE_STATES));
        }
    }
    let amounts = status.child("allocatedResources");
    for (name, amount) in amounts.entries() {
        if claimed_resource(name, &amounts, &mut errors) && valid(&amount, &mut errors) {
            compute::amount("storage", &amount, &mut errors);
        }
    }
    errors
}

/// A claim's resources are `storage` and extended resources.
fn claimed_resource(name: &str, field: &FieldRef<'_>, errors: &mut Errors) -> bool {
    let detail = names::qualified_name(name);
    let is_own = !name.contains('/') || name.contains("kubernetes.io/");
    if detail.is_empty() && is_own && name != "storage" {
        errors.push(FieldError::not_supported(field.path(), name, &["storage"]));
        return false;
    }
    let is_readable = detail.is_empty();
    errors.extend(detail.into_iter().map(|detail| field.invalid_as(name, detail)));
    is_readable
}

fn disruption_budget(status: &FieldRef<'_>) -> Errors {
    let mut errors = Errors::new();
    conditions(&status.child("conditions"), &mut errors);
    for field in ["disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"] {
        common::non_negative(&status.child(field), &mut errors);
    }
    errors
}

fn quota(status: &FieldRef<'_>) -> Errors {
    let mut errors = Errors::new();
    for field in ["hard", "used"] {
        quotas::amounts(&status.child(field), &mut errors);
    }
    errors
}

fn attachment(status: &FieldRef<'_>) -> Errors {
    let mut errors = Errors::new();
    for field in ["attachError", "detachError"] {
        common::within(&status.child(field).child("errorCode"), 0, i32::MAX.into(), &mut errors);
    }
    errors
}

/// Validates the conditions and certificate of a CertificateSigningRequest.
pub fn certificate_request(new: &Object, old: &Object) -> Errors {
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
        let problem = super::certificates::chain_error(&pem);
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
pub(crate) fn request_conditions(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(new, "status");
    let list = status.child("conditions");
    let mut seen: HashSet<&str> = HashSet::new();
    for condition in list.items() {
        let (kind, state) = (condition.child("type"), condition.child("status"));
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
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn statuses_are_checked() {
        let condition = |reason: &str| json!([{"type": "T", "status": "True", "reason": reason, "lastTransitionTime": "2024-01-02T03:04:05Z"}]);
        let cases: Vec<(&str, Value, &[&str])> = vec![
            ("deployments", json!({"replicas": 1, "readyReplicas": 1}), &[]),
            (
                "deployments",
                json!({"availableReplicas": 1}),
                &["status.availableReplicas", "status.availableReplicas"],
            ),
            ("daemonsets", json!({"numberReady": -1}), &["status.numberReady"]),
            ("namespaces", json!({"phase": "Terminating"}), &["status.Phase"]),
            ("persistentvolumeclaims", json!({"capacity": {"storage": "1"}}), &[]),
            (
                "persistentvolumeclaims",
                json!({"allocatedResources": {"cpu": "1"}}),
                &["status.allocatedResources"],
            ),
            ("poddisruptionbudgets", json!({"conditions": condition("R")}), &[]),
            (
                "poddisruptionbudgets",
                json!({"conditions": condition("R:")}),
                &["status.conditions[0].reason"],
            ),
            (
                "certificatesigningrequests",
                json!({"conditions": [{"type": "Approved", "status": "False"}]}),
                &["status.conditions[0].status", "status.conditions"],
            ),
        ];
        for (plural, status, expected) in cases {
            let object = into_object(json!({"status": status}));
            let errors = rule(plural).expect("a rule")(&object, &Object::new());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{plural} {status}");
        }
    }
}
