//! Validation of status updates.

use super::field_ref::FieldRef;
use super::replicas;
use super::replicas::REPLICA_COUNTS;
use crate::kinds::apps::daemon_set::COUNTS;
use crate::kinds::apps::{deployment, stateful_set};
use crate::kinds::certificates::certificate_signing_request;
use crate::kinds::core::{namespace, node, persistent_volume_claim, resource_quota};
use crate::kinds::policy::pod_disruption_budget;
use crate::kinds::storage::volume_attachment;
use crate::strategy::CheckChange;

#[doc(hidden)]
pub use crate::compat::paths::validation::statuses::*;

/// The status validator of a resource, if this module has one.
pub fn rule(plural: &str) -> Option<CheckChange> {
    Some(match plural {
        "daemonsets" => |new, old| replicas::status(new, old, &COUNTS),
        "deployments" => |new, old| replicas::status(new, old, &deployment::COUNTS),
        "replicasets" | "replicationcontrollers" => {
            |new, old| replicas::status(new, old, &REPLICA_COUNTS)
        }
        "statefulsets" => |new, old| replicas::status(new, old, &stateful_set::COUNTS),
        "certificatesigningrequests" => certificate_signing_request::validation::validate_status,
        "namespaces" => namespace::validate_status,
        "nodes" => node::validation::validate_update,
        "persistentvolumeclaims" => |new, _| {
            persistent_volume_claim::validation::validate_status(&FieldRef::of(new, "status"))
        },
        "poddisruptionbudgets" => {
            |new, _| pod_disruption_budget::validate_status(&FieldRef::of(new, "status"))
        }
        "resourcequotas" => |new, _| resource_quota::validate_status(&FieldRef::of(new, "status")),
        "volumeattachments" => {
            |new, _| volume_attachment::validate_status(&FieldRef::of(new, "status"))
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::{Object, into_object};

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
