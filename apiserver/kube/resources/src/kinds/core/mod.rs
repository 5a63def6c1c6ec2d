//! The core group, and what several of its kinds share.

pub(super) mod component_status;
pub(super) mod config_map;
pub(crate) mod endpoints;
pub(crate) mod event;
pub(crate) mod limit_range;
pub(crate) mod namespace;
pub(crate) mod node;
pub(crate) mod persistent_volume;
pub(crate) mod persistent_volume_claim;
pub(crate) mod pod;
pub(super) mod pod_template;
pub(crate) mod replication_controller;
pub(crate) mod resource_quota;
pub(super) mod secret;
pub mod service;
pub mod service_account;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

/// The access modes in display order, with their abbreviations.
const ACCESS_MODES: [(&str, &str); 4] = [
    ("ReadWriteOnce", "RWO"),
    ("ReadOnlyMany", "ROX"),
    ("ReadWriteMany", "RWX"),
    ("ReadWriteOncePod", "RWOP"),
];

fn decoded_bytes(map: Option<&Object>) -> usize {
    let decoded = |value: &Value| {
        let text = value.as_str().unwrap_or("");
        let padding = text.bytes().rev().take_while(|byte| *byte == b'=').count();
        (text.len() / 4 * 3).saturating_sub(padding)
    };
    map.into_iter().flatten().map(|(_, value)| decoded(value)).sum()
}

fn validate_keys(map: Option<&Object>, field: &str) -> Vec<FieldError> {
    let mut errors = Vec::new();
    for (key, _) in map.into_iter().flatten() {
        for detail in names::config_key(key) {
            errors.push(FieldError::invalid(format!("{field}[{key}]"), key.as_str(), detail));
        }
    }
    errors
}

fn immutable_fields(new: &Object, old: &Object, fields: &[&str]) -> Vec<FieldError> {
    let mut errors = Vec::new();
    if old.get("immutable") != Some(&Value::Bool(true)) {
        return errors;
    }
    let detail = "field is immutable when `immutable` is set";
    if new.get("immutable") != Some(&Value::Bool(true)) {
        errors.push(FieldError::forbidden("immutable", detail));
    }
    for field in fields {
        if !object::same(new.get(field), old.get(field)) {
            errors.push(FieldError::forbidden(*field, detail));
        }
    }
    errors
}

/// The abbreviated `accessModes` of the structure at `path`.
fn access_modes(object: &Object, path: &[&str]) -> Value {
    let modes = object::at(object, path).and_then(|owner| owner.get("accessModes"));
    let has = |mode: &str| {
        modes.and_then(Value::as_array).is_some_and(|modes| modes.iter().any(|one| one == mode))
    };
    let short = ACCESS_MODES.iter().filter(|(mode, _)| has(mode)).map(|(_, short)| *short);
    short.collect::<Vec<_>>().join(",").into()
}

fn volume_phase(object: &Object) -> Value {
    if object::is_being_deleted(object) {
        "Terminating".into()
    } else {
        object::text_at(object, &["status", "phase"]).into()
    }
}

/// The storage class of a volume or claim. The beta annotation takes precedence.
fn volume_class(object: &Object) -> Value {
    const ANNOTATION: &str = "volume.beta.kubernetes.io/storage-class";
    let annotated = object::at(object, &["metadata", "annotations", ANNOTATION]);
    match annotated.and_then(Value::as_str) {
        Some(class) => class.into(),
        None => object::text_at(object, &["spec", "storageClassName"]).into(),
    }
}

#[cfg(test)]
mod tests {
    use crate::Features;
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::persistent_volume_claim::{claim_access_modes, claim_capacity};
    use super::*;
    use crate::kind::Check;
    use crate::kinds::coordination::lease;
    use crate::kinds::node::runtime_class;
    use crate::kinds::policy::pod_disruption_budget;
    use crate::kinds::scheduling::priority_class;

    #[test]
    fn cluster_resources_are_checked() {
        let cases: Vec<(Check, Value, &[&str])> = vec![
            (
                node::validation::validate,
                json!({"spec": {"podCIDRs": ["10.0.0.0/24", "10.0.1.0/24"]}}),
                &["spec.podCIDRs"],
            ),
            (
                node::validation::validate,
                json!({"spec": {"taints": [{"key": "a", "effect": "X"}]}}),
                &["metadata.taints[0].effect"],
            ),
            (runtime_class::validate, json!({"handler": "A"}), &["handler"]),
            (
                runtime_class::validate,
                json!({"handler": "h", "overhead": {"podFixed": {"x": "1"}}}),
                &["overhead.limits[x]", "overhead.limits[x]"],
            ),
            (
                |object, _| priority_class::validate_new(object),
                json!({"metadata": {"name": "a"}, "value": 1_000_000_001}),
                &["value"],
            ),
            (
                |object, _| priority_class::validate_new(object),
                json!({"metadata": {"name": "system-x"}, "value": 1}),
                &["metadata.name"],
            ),
            (
                |object, _| pod_disruption_budget::validate(object),
                json!({"spec": {"minAvailable": 1, "maxUnavailable": 1}}),
                &["spec"],
            ),
            (
                |object, _| pod_disruption_budget::validate(object),
                json!({"spec": {"minAvailable": "200%"}}),
                &["spec.minAvailable"],
            ),
            (
                |object, _| lease::validate(object),
                json!({"spec": {"leaseDurationSeconds": 0, "leaseTransitions": -1}}),
                &["spec.leaseDurationSeconds", "spec.leaseTransitions"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }

    #[test]
    fn quotas_and_ranges_are_checked() {
        let cases: Vec<(Check, Value, &[&str])> = vec![
            (
                |object, _| resource_quota::validate(object),
                json!({"spec": {"hard": {"pods": "1", "count/x.example.com": "2"}}}),
                &[],
            ),
            (
                |object, _| resource_quota::validate(object),
                json!({"spec": {"hard": {"pods": "-1"}}}),
                &["spec.hard[pods]"],
            ),
            (
                |object, _| resource_quota::validate(object),
                json!({"spec": {"hard": {"cpu": "1"}, "scopes": ["BestEffort"]}}),
                &["spec.scopes"],
            ),
            (
                |object, _| resource_quota::validate(object),
                json!({"spec": {"scopeSelector": {"matchExpressions": [{"scopeName": "PriorityClass", "operator": "In"}]}}}),
                &["spec.scopeSelector.matchExpressions.values"],
            ),
            (
                |object, _| limit_range::validate(object),
                json!({"spec": {"limits": [{"type": "Pod", "default": {"cpu": "1"}}]}}),
                &["spec.limits[0].default"],
            ),
            (
                |object, _| limit_range::validate(object),
                json!({"spec": {"limits": [{"type": "Container", "min": {"cpu": "2"}, "max": {"cpu": "1"}}]}}),
                &["spec.limits[0].min[cpu]"],
            ),
            (
                |object, _| resource_quota::validate(object),
                json!({"spec": {"hard": {"hugepages-2Mi": "0"}, "scopes": ["Terminating"]}}),
                &["spec.scopes"],
            ),
            (
                |object, _| limit_range::validate(object),
                json!({"spec": {"limits": [{"type": "X"}]}}),
                &["spec.limits[0].type"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }

    #[test]
    fn claim_cells() {
        let mut claim = into_object(json!({
            "spec": {"volumeName": "pv", "storageClassName": "fast"},
            "status": {"capacity": {"storage": "2Gi"}, "accessModes": ["ReadOnlyMany", "ReadWriteOnce"]},
        }));
        assert_eq!(claim_capacity(&claim), "2Gi");
        assert_eq!(claim_access_modes(&claim), "RWO,ROX");
        assert_eq!(volume_class(&claim), "fast");
        claim.insert("spec", json!({}));
        assert_eq!(claim_capacity(&claim), "");
        assert_eq!(claim_access_modes(&claim), "");
    }
}
