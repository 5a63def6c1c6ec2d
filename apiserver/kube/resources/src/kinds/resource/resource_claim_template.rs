//! ResourceClaimTemplates.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::validation::{claim_spec, spec_change};
use super::{default_devices, label_of_requests, v1beta1};
use crate::Features;
use crate::kind::{Create, Delete, Kind, Storage, Update};
use crate::table::{AGE, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::selectors;

pub(crate) static KIND: Kind = Kind {
    defaults: |template, _| {
        default_devices(object::map_mut(object::map_mut(template, "spec"), "spec"))
    },
    validate,
    create: Create {
        namespace_label: |template| label_of_requests(template, &["spec", "spec"]),
        ..Create::DEFAULT
    },
    update: Update { validate: |new, old, _| validate_update(new, old), ..Update::DEFAULT },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage { convert: v1beta1::convert, ..Storage::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("resource.k8s.io", "resourceclaimtemplates")
};

const COLUMNS: &[Column] = &[NAME, AGE];

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    selectors::template_metadata(&spec.child("metadata"), &mut errors);
    claim_spec(&spec.child("spec"), &mut errors, features);
    errors
}

pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    spec_change("resource.ResourceClaimTemplateSpec", new, old)
}
