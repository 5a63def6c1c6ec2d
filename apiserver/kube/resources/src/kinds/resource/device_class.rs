//! DeviceClasses.

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use super::v1beta1;
use super::validation::{MAX_CONFIGURATIONS, MAX_SELECTORS, configuration, each, selector};
use crate::Features;
use crate::kind::{Delete, Generation, Kind, Storage};
use crate::table::{AGE, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    name_rule: common::long_name,
    generation: Generation::OF_SPEC,
    validate,
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage { convert: v1beta1::convert, ..Storage::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("resource.k8s.io", "deviceclasses")
};

const COLUMNS: &[Column] = &[NAME, AGE];

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    each(
        &spec.child("selectors"),
        MAX_SELECTORS,
        &mut errors,
        |item, errors| selector(item, errors, features),
        features,
    );
    each(
        &spec.child("config"),
        MAX_CONFIGURATIONS,
        &mut errors,
        |item, errors| configuration(item, errors, features),
        features,
    );
    let resource = spec.child("extendedResourceName");
    let name = resource.text();
    let is_own = name.contains('/')
        && !name.contains("kubernetes.io/")
        && !name.starts_with("requests.")
        && names::qualified_name(&format!("requests.{name}")).is_empty();
    if resource.is_set() && !is_own {
        errors.push(resource.invalid_text("must be a valid extended resource name"));
    }
    errors
}
