//! PodGroups.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use super::policy;
use crate::Features;
use crate::immutable::unchanged;
use crate::kind::{Create, Kind, Protected, Status, Update};
use crate::table::cells::{condition, holds};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, conditions};

pub(crate) static KIND: Kind = Kind {
    defaults: |group, _| {
        object::default_text(object::map_mut(group, "spec"), "disruptionMode", "Pod")
    },
    create: Create { validate: validate_new, ..Create::DEFAULT },
    update: Update { validate: |new, old, _| validate_update(new, old), ..Update::DEFAULT },
    status: Status {
        validate: validate_status,
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("scheduling.k8s.io", "podgroups")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Policy", Cell::Computed(policy_cell)).like("io.k8s.api.scheduling.v1alpha2.PodGroupSpec", "schedulingPolicy"),
    Column::string("Workload", Cell::Text(&["spec", "podGroupTemplateRef", "workload", "workloadName"], "<none>")).about("Name of the referenced Workload object"),
    Column::string("Status", Cell::Computed(pod_group_status)).about("Status of the PodGroup"),
    AGE,
];

fn policy_cell(group: &Object) -> Value {
    let gang = object::at(group, &["spec", "schedulingPolicy", "gang"]);
    if gang.is_some_and(|gang| !gang.is_null()) { "Gang" } else { "Basic" }.into()
}

fn validate_new(object: &Object, _: &Features) -> Errors {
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

fn validate_update(new: &Object, old: &Object) -> Errors {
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

fn validate_status(new: &Object, _: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(new, "status");
    conditions::conditions(&status.child("conditions"), &mut errors, features);
    errors
}

fn pod_group_status(object: &Object) -> Value {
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
