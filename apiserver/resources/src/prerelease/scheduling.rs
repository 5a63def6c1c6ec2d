//! Validation of Workloads and PodGroups (KEP-4671).

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names, object};

use super::unchanged;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, statuses};

const MAX_TEMPLATES: usize = 8;
/// Fields of features that are off: TopologyAwareWorkloadScheduling, DRAWorkloadResourceClaims and
/// WorkloadAwarePreemption.
const DISABLED: [&str; 5] =
    ["disruptionMode", "priority", "priorityClassName", "resourceClaims", "schedulingConstraints"];

pub(super) fn drop_disabled(spec: &mut Object) {
    DISABLED.iter().for_each(|field| drop(spec.remove(field)));
}

/// Drops disabled fields unless the stored object already has them.
pub(super) fn drop_new_disabled(new: &mut Object, old: &Object) {
    let spec = object::map_mut(new, "spec");
    for field in DISABLED.iter().filter(|field| object::at(old, &["spec", field]).is_none()) {
        spec.remove(field);
    }
}

pub(super) fn drop_from_templates(workload: &mut Object) {
    let spec = object::map_mut(workload, "spec");
    if let Some(Value::Array(templates)) = spec.get_mut("podGroupTemplates") {
        templates.iter_mut().filter_map(Value::as_object_mut).for_each(drop_disabled);
    }
}

pub(super) fn workload(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let controller = spec.child("controllerRef");
    if controller.is_set() {
        common::named_if_set(&controller.child("apiGroup"), names::dns_subdomain, &mut errors);
        for field in ["kind", "name"] {
            common::required_name(&controller.child(field), names::path_segment, &mut errors);
        }
    }
    let templates = spec.child("podGroupTemplates");
    if templates.len() > MAX_TEMPLATES {
        errors.push(templates.too_many(MAX_TEMPLATES));
        return errors;
    }
    common::required(&templates, &mut errors);
    let all = templates.items();
    let name = |template: &FieldRef<'_>| template.child("name").text().to_owned();
    for (index, template) in all.iter().enumerate() {
        if all[..index].iter().any(|other| name(other) == name(template)) {
            let text = go_format::text("scheduling.PodGroupTemplate", template.value());
            errors.push(FieldError::duplicate_raw(template.path(), &text, ""));
        }
    }
    for template in &all {
        common::required_name(&template.child("name"), names::dns_label, &mut errors);
        policy(&template.child("schedulingPolicy"), &mut errors);
    }
    errors
}

pub(super) fn group(object: &Object) -> Errors {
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

/// Exactly one of `basic` and `gang` must be set.
fn policy(field: &FieldRef<'_>, errors: &mut Errors) {
    let (basic, gang) = (field.child("basic"), field.child("gang"));
    match (basic.is_set(), gang.is_set()) {
        (false, false) => {
            errors.push(field.invalid_as("", "must specify one of: `basic`, `gang`"));
        }
        (true, true) => {
            let detail = "must specify exactly one of: `basic`, `gang`";
            errors.push(field.invalid_as("{basic, gang}", detail));
        }
        _ => {}
    }
    let least = gang.child("minCount");
    match least.number_or_zero() {
        _ if !gang.is_set() => {}
        0 => errors.push(least.required("")),
        number if number < 1 => {
            errors.push(least.invalid("must be greater than or equal to 1"));
        }
        _ => {}
    }
}

pub(super) fn workload_change(new: &Object, old: &Object) -> Errors {
    let fields = ["controllerRef", "podGroupTemplates"];
    fields.iter().flat_map(|field| unchanged(&["spec", field], new, old)).collect()
}

pub(super) fn group_change(new: &Object, old: &Object) -> Errors {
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

pub(super) fn group_status(new: &Object, _: &Object) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(new, "status");
    statuses::conditions(&status.child("conditions"), &mut errors);
    errors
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
            let errors = group_change(&new, &group(2, "Pod"));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected);
        }
    }

    #[test]
    fn disabled_fields_are_dropped() {
        let mut workload =
            into_object(json!({"spec": {"podGroupTemplates": [{"name": "t", "priority": 1}]}}));
        drop_from_templates(&mut workload);
        assert_eq!(workload["spec"]["podGroupTemplates"], json!([{"name": "t"}]));
    }
}
