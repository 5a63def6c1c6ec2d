//! Validation of PersistentVolumeClaims.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names, object};

use crate::validation::claims::claim_spec;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, compute, conditions};

const RESIZE_STATES: [&str; 5] = [
    "ControllerResizeInProgress",
    "ControllerResizeInfeasible",
    "NodeResizeInProgress",
    "NodeResizeInfeasible",
    "NodeResizePending",
];

pub(super) fn validate_status(status: &FieldRef<'_>) -> Errors {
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
    for condition in status.descend(&["healthStatus", "healthConditions"]).items() {
        conditions::reason_if_set(&condition.child("reason"), &mut errors);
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

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    claim_spec(&FieldRef::of(object, "spec"), &mut errors);
    errors
}

/// Validates an update of a claim. Its volume and class may be set once, and a bound claim may be
/// resized.
pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    const SIZE: [&str; 3] = ["resources", "requests", "storage"];
    let mut errors = Errors::new();
    let now = FieldRef::of(new, "spec");
    let before = FieldRef::of(old, "spec");
    let bound = FieldRef::of(new, "status").child("phase").text() == "Bound";
    let mut normalized = now.map().cloned().unwrap_or_default();
    let mut original = before.map().cloned().unwrap_or_default();
    if before.child("volumeName").is_empty() {
        object::copy_field(&normalized, &mut original, "volumeName");
    }
    if may_set_class(new, old, &mut errors) {
        object::copy_field(&original, &mut normalized, "storageClassName");
    }
    if bound {
        object::copy_field(&original, &mut normalized, "volumeAttributesClassName");
        if now.descend(&SIZE[..2]).is_set() {
            let size = before.descend(&SIZE).value().clone();
            normalized["resources"]["requests"]["storage"] = size;
        }
    }
    let original = Value::Object(original);
    let normalized = Value::Object(normalized);
    if original != normalized {
        let lines = go_format::difference("core.PersistentVolumeClaimSpec", &original, &normalized);
        let detail = format!(
            "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n{lines}"
        );
        errors.push(FieldError::forbidden("spec", detail));
    }
    let size = |field: &FieldRef<'_>| common::quantity(&field.descend(&SIZE));
    let zero = || Quantity::parse("0").expect("zero is a quantity");
    let capacity = common::quantity(&FieldRef::of(old, "status").descend(&["capacity", "storage"]));
    let now_size = size(&now).unwrap_or_else(zero);
    if let Some(old_size) = size(&before)
        && now_size.compare(&old_size).is_lt()
        && now_size.compare(&capacity.unwrap_or_else(zero)).is_le()
    {
        let detail = "field can not be less than status.capacity";
        errors.push(FieldError::forbidden("spec.resources.requests.storage", detail));
    }
    let modes = [&now, &before].map(|spec| spec.child("volumeMode").with_path("volumeMode"));
    common::immutable(&modes[0], &modes[1], &mut errors);
    let class = now.child("volumeAttributesClassName");
    let current = FieldRef::of(old, "status").child("currentVolumeAttributesClassName");
    if current.is_set() && class.value() != before.child("volumeAttributesClassName").value() {
        let what = if class.is_set() { "empty string" } else { "nil" };
        if class.is_empty() {
            errors.push(class.forbidden(format!(
                "update to {what} is forbidden when status.currentVolumeAttributesClassName is not nil"
            )));
        }
    }
    errors
}

/// Whether an update may give a claim its first `storageClassName`. The beta annotation is immutable, except that the
/// field may replace it.
fn may_set_class(new: &Object, old: &Object, errors: &mut Errors) -> bool {
    const ANNOTATION: [&str; 2] = ["annotations", "volume.beta.kubernetes.io/storage-class"];
    let [annotation, old_annotation] =
        [new, old].map(|claim| FieldRef::of(claim, "metadata").descend(&ANNOTATION));
    let [class, old_class] =
        [new, old].map(|claim| FieldRef::of(claim, "spec").child("storageClassName"));
    let is_allowed = class.is_set()
        && !old_class.is_set()
        && (!old_annotation.is_set() || old_annotation.text() == class.text());
    if annotation.text() != old_annotation.text() && (annotation.is_set() || !is_allowed) {
        errors.push(annotation.invalid_text(common::IMMUTABLE));
    }
    is_allowed
}

#[cfg(test)]
mod tests {

    use mainstay_json::json;

    use super::*;
    use crate::validation::testing::{changed_fields, fields, merged};

    #[test]
    fn claims_are_checked() {
        let valid = json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
        for (spec, expected) in [
            (json!({}), &[][..]),
            (json!({"accessModes": []}), &["spec.accessModes"]),
            (json!({"resources": null}), &["spec.resources[storage]"]),
            (json!({"accessModes": ["ReadWriteOncePod", "ReadWriteOnce"]}), &["spec.accessModes"]),
            (json!({"dataSource": {"name": "a", "kind": "Pod"}}), &["spec.dataSource"]),
        ] {
            assert_eq!(
                fields(|object, _| validate(object), merged(&valid, json!({"spec": spec}))),
                expected,
                "{spec}"
            );
        }
    }

    #[test]
    fn claim_updates_are_checked() {
        let sized = |size: &str, phase: &str| json!({"spec": {"resources": {"requests": {"storage": size}}}, "status": {"phase": phase}});
        let bound_to = |name: &str| json!({"spec": {"volumeName": name}});
        for (new, old, expected) in [
            (bound_to("v"), json!({"spec": {}}), &[][..]),
            (bound_to("v"), bound_to("w"), &["spec"]),
            (sized("2Gi", "Bound"), sized("1Gi", "Bound"), &[]),
            (sized("2Gi", "Pending"), sized("1Gi", "Pending"), &["spec"]),
        ] {
            assert_eq!(
                changed_fields(|new, old, _| validate_update(new, old), new.clone(), old),
                expected,
                "{new}"
            );
        }
    }
}
