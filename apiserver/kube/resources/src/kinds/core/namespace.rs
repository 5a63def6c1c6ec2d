//! Namespaces.

use mainstay_json::json;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::FieldFilter;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::{names, object};
use mainstay_request::Lazy;

use crate::Features;
use crate::kind::{Create, Delete, Kind, Status, Subresource, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::{defaulting, finalizers};

pub(crate) static KIND: Kind = Kind {
    name_rule: names::dns_label,
    defaults: |namespace, _| {
        label_namespace(namespace);
        defaulting::default_phase(namespace, "Active");
    },
    validate: |object, _| validate(object),
    create: Create { prepare: prepare_create, ..Create::DEFAULT },
    update: Update { prepare: prepare_update, ..Update::DEFAULT },
    status: Status { validate: validate_status, ..Status::DEFAULT },
    subresources: &[Subresource {
        name: "finalize",
        writes_status: false,
        prepare: |_, _, _, _| {},
        validate: |new, _, _| validate_finalize(new),
    }],
    field_filter,
    delete: Delete {
        failed_precondition,
        mark: Some(mark_terminating),
        // The namespace controller clears them after it has emptied the namespace.
        blocks_removal: |namespace| !object::list_at(namespace, &["spec", "finalizers"]).is_empty(),
        ..Delete::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("", "namespaces")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Status", Cell::Text(&["status", "phase"], "")).about("The status of the namespace"),
    AGE,
];

fn label_namespace(object: &mut Object) {
    let name = object::name(object).to_owned();
    if !name.is_empty() {
        let labels = object::map_mut(object::metadata_mut(object), "labels");
        labels.insert("kubernetes.io/metadata.name", name.into());
    }
}

fn prepare_create(object: &mut Object, _: &Features) {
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
fn prepare_update(new: &mut Object, old: &Object, _: &Features) {
    object::copy_field(old, new, "spec");
    object::copy_field(old, new, "status");
}

fn field_filter(subresource: &str, _: &Features) -> Option<&'static FieldFilter> {
    static NO_STATUS: Lazy<FieldFilter> = Lazy::new(|| FieldFilter::except_fields(&[&["status"]]));
    (subresource == "finalize").then(|| &*NO_STATUS)
}

fn failed_precondition(namespace: &Object, options: &DeleteOptions) -> Option<String> {
    let preconditions = [
        ("UID", &options.uid, "uid"),
        ("ResourceVersion", &options.resource_version, "resourceVersion"),
    ];
    preconditions.into_iter().find_map(|(what, expected, field)| {
        let found = object::meta_text(namespace, field);
        let expected = expected.as_ref().filter(|expected| *expected != found)?;
        Some(format!(
            "Precondition failed: {what} in precondition: {expected}, {what} in object meta: {found}"
        ))
    })
}

/// The first deletion only marks a namespace, even one without finalizers.
fn mark_terminating(old: &Object, options: &DeleteOptions, now: Now) -> Object {
    let mut new = old.clone();
    object::metadata_mut(&mut new).insert("deletionTimestamp", now.seconds().into());
    object::map_mut(&mut new, "status").insert("phase", "Terminating".into());
    finalizers::set_policy(&mut new, options.propagation);
    new
}

/// Validates the finalizers of a Namespace.
pub(crate) fn validate(namespace: &Object) -> Errors {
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

fn validate_status(new: &Object, _: &Object, _: &Features) -> Errors {
    let phase = FieldRef::of(new, "status").child("phase").with_path("status.Phase");
    let (expected, state) = if object::is_being_deleted(new) {
        ("Terminating", "not empty")
    } else {
        ("Active", "empty")
    };
    if phase.text() == expected {
        return Errors::new();
    }
    vec![phase.invalid_text(format!("may only be '{expected}' if `deletionTimestamp` is {state}"))]
}
