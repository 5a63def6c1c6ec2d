//! PodGroups.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use super::{DISABLED, policy};
use crate::immutable::unchanged;
use crate::table::cells::{condition, holds};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, conditions};

/// Drops disabled fields unless the stored object already has them.
pub(crate) fn drop_new_disabled(new: &mut Object, old: &Object) {
    let spec = object::map_mut(new, "spec");
    for field in DISABLED.iter().filter(|field| object::at(old, &["spec", field]).is_none()) {
        spec.remove(field);
    }
}

pub(crate) fn validate_new(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let reference = spec.child("podGroupTemplateRef");
    if reference.is_set() {
        let workload = reference.child("workload");
        if workload.is_set() {
            let name = workload.child("workloadName");
            common::required_name(&name, names::dns_subdomain, &mut errors);
            let template = workload.child("podGroupTemplateName");
            common::required_name(&template, names::dns_label, &mut errors);
        } else {
            errors.push(reference.invalid_as("", "must specify one of: `workload`"));
        }
    }
    policy(&spec.child("schedulingPolicy"), &mut errors);
    errors
}

pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let fields = ["podGroupTemplateRef", "schedulingPolicy", "resourceClaims"];
    let mut errors: Errors =
        fields.iter().flat_map(|field| unchanged(&["spec", field], new, old)).collect();
    let [now, before] =
        [new, old].map(|object| FieldRef::of(object, "spec").child("disruptionMode"));
    if now.text() != before.text() {
        errors.push(FieldError::forbidden(now.path(), ""));
    }
    errors
}

pub(crate) fn validate_status(new: &Object, _: &Object) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(new, "status");
    conditions::conditions(&status.child("conditions"), &mut errors);
    errors
}

pub(crate) fn pod_group_status(object: &Object) -> Value {
    if let Some(disruption) = condition(object, "DisruptionTarget") {
        return object::text(disruption, "reason").into();
    }
    match (condition(object, "PodGroupScheduled"), holds(object, "PodGroupScheduled")) {
        (None, _) => "Pending",
        (_, None) => "Unschedulable",
        _ => "Scheduled",
    }
    .into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn pod_groups_are_immutable() {
        let group = |count: i64, mode: &str| {
            into_object(json!({"spec": {
                "schedulingPolicy": {"gang": {"minCount": count}}, "disruptionMode": mode,
            }}))
        };
        for (new, expected) in [
            (group(2, "Pod"), &[][..]),
            (group(3, "Pod"), &["spec.schedulingPolicy"]),
            (group(2, "PodGroup"), &["spec.disruptionMode"]),
        ] {
            let errors = validate_update(&new, &group(2, "Pod"));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected);
        }
    }
}
