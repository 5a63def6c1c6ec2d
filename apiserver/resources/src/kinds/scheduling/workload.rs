//! Workloads.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names, object};

use super::{drop_disabled, policy};
use crate::immutable::unchanged;
use crate::kind::{Create, Kind, Update};
use crate::table::{AGE, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    create: Create { prepare: drop_from_templates, validate: validate_new, ..Create::DEFAULT },
    update: Update {
        prepare: |new, _| drop_from_templates(new),
        validate: validate_update,
        ..Update::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("scheduling.k8s.io", "workloads")
};

const MAX_TEMPLATES: usize = 8;
const COLUMNS: &[Column] = &[NAME, AGE];

fn drop_from_templates(workload: &mut Object) {
    let spec = object::map_mut(workload, "spec");
    if let Some(Value::Array(templates)) = spec.get_mut("podGroupTemplates") {
        templates.iter_mut().filter_map(Value::as_object_mut).for_each(drop_disabled);
    }
}

fn validate_new(object: &Object) -> Errors {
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

fn validate_update(new: &Object, old: &Object) -> Errors {
    let fields = ["controllerRef", "podGroupTemplates"];
    fields.iter().flat_map(|field| unchanged(&["spec", field], new, old)).collect()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn disabled_fields_are_dropped() {
        let mut workload =
            into_object(json!({"spec": {"podGroupTemplates": [{"name": "t", "priority": 1}]}}));
        drop_from_templates(&mut workload);
        assert_eq!(workload["spec"]["podGroupTemplates"], json!([{"name": "t"}]));
    }
}
