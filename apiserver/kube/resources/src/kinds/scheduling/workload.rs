//! Workloads.

use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names};

use super::policy;
use crate::Features;
use crate::immutable::unchanged;
use crate::kind::{Create, Kind, Update};
use crate::table::{AGE, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    create: Create { validate: validate_new, ..Create::DEFAULT },
    update: Update { validate: validate_update, ..Update::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("scheduling.k8s.io", "workloads")
};

const MAX_TEMPLATES: usize = 8;
const COLUMNS: &[Column] = &[NAME, AGE];

fn validate_new(object: &Object, _: &Features) -> Errors {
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

fn validate_update(new: &Object, old: &Object, _: &Features) -> Errors {
    let fields = ["controllerRef", "podGroupTemplates"];
    fields.iter().flat_map(|field| unchanged(&["spec", field], new, old)).collect()
}
