//! Namespaces.

use mainstay_json::json;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) fn label_namespace(object: &mut Object) {
    let name = object::name(object).to_owned();
    if !name.is_empty() {
        let labels = object::map_mut(object::metadata_mut(object), "labels");
        labels.insert("kubernetes.io/metadata.name", name.into());
    }
}

pub(crate) fn prepare_create(object: &mut Object) {
    label_namespace(object);
    let spec = object::map_mut(object, "spec");
    let has_own = object::list(spec, "finalizers").iter().any(|name| name == "kubernetes");
    if !has_own {
        let mut finalizers = object::list(spec, "finalizers").to_vec();
        finalizers.push("kubernetes".into());
        spec.insert("finalizers", finalizers.into());
    }
    object.insert("status", json!({"phase": "Active"}));
}

/// `spec.finalizers` changes only through `/finalize`.
pub(crate) fn prepare_update(new: &mut Object, old: &Object) {
    object::copy_field(old, new, "spec");
    object::copy_field(old, new, "status");
}

/// Validates the finalizers of a Namespace.
pub fn validate(namespace: &Object) -> Errors {
    let mut errors = Errors::new();
    let list = FieldRef::of(namespace, "spec").child("finalizers");
    for finalizer in list.items().iter().map(|one| one.with_path(list.path())) {
        namespace_finalizer(&finalizer, &mut errors);
    }
    errors
}

/// Validates an update through `/finalize`.
pub(crate) fn validate_finalize(namespace: &Object) -> Errors {
    let mut errors = Errors::new();
    for finalizer in FieldRef::of(namespace, "spec").child("finalizers").items() {
        namespace_finalizer(&finalizer, &mut errors);
    }
    errors
}

fn namespace_finalizer(finalizer: &FieldRef<'_>, errors: &mut Errors) {
    const OWN: [&str; 3] = ["kubernetes", "orphan", "foregroundDeletion"];
    common::named(finalizer, names::qualified_name, errors);
    if !finalizer.text().contains('/') && !OWN.contains(&finalizer.text()) {
        let detail = "name is neither a standard finalizer name nor is it fully qualified";
        errors.push(finalizer.invalid_text(detail));
    }
}

pub(crate) fn validate_status(new: &Object, _: &Object) -> Errors {
    let phase = FieldRef::of(new, "status").child("phase").with_path("status.Phase");
    let (expected, state) = match object::is_being_deleted(new) {
        true => ("Terminating", "not empty"),
        false => ("Active", "empty"),
    };
    if phase.text() == expected {
        return Errors::new();
    }
    vec![phase.invalid_text(format!("may only be '{expected}' if `deletionTimestamp` is {state}"))]
}
