//! DeviceTaintRules (KEP-5055).

use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::kind::{Create, Delete, Generation, Kind, Protected, Status, Update};
use crate::table::{AGE, Cell, Column, NAME, RowCell, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{claims, common, conditions};

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    validate,
    create: Create { prepare: stamp_taint, ..Create::DEFAULT },
    update: Update { prepare: stamp_change, ..Update::DEFAULT },
    status: Status {
        validate: |new, _| validate_status(new),
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("resource.k8s.io", "devicetaintrules")
};

const MAX_CONDITIONS: usize = 10;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Key", Cell::Text(&["spec", "taint", "key"], "")).like("io.k8s.api.resource.v1beta2.DeviceTaint", "key"),
    Column::string("Value", Cell::Text(&["spec", "taint", "value"], "")).like("io.k8s.api.resource.v1beta2.DeviceTaint", "value"),
    Column::string("Effect", Cell::Text(&["spec", "taint", "effect"], "")).like("io.k8s.api.resource.v1beta2.DeviceTaint", "effect"),
    Column::string("TimeAdded", Cell::Timed(taint_age)).like("io.k8s.api.resource.v1beta2.DeviceTaint", "timeAdded"),
    AGE,
];

fn taint(rule: &mut Object) -> &mut Object {
    object::map_mut(object::map_mut(rule, "spec"), "taint")
}

/// Defaults `timeAdded` to the creation time.
fn stamp_taint(rule: &mut Object) {
    let now = object::meta_text(rule, "creationTimestamp").to_owned();
    object::default(taint(rule), "timeAdded", now.as_str());
}

/// Keeps the stored `timeAdded` if an update omits it.
fn stamp_change(new: &mut Object, old: &Object) {
    if let Some(before) = object::at(old, &["spec", "taint", "timeAdded"]) {
        object::default(taint(new), "timeAdded", before.clone());
    }
}

fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let selector = spec.child("deviceSelector");
    let (driver, pool, device) =
        (selector.child("driver"), selector.child("pool"), selector.child("device"));
    if driver.is_set() {
        claims::driver_name(&driver, &mut errors);
    }
    if pool.is_set() {
        common::required(&pool, &mut errors);
        for part in pool.text().split('/').filter(|_| !pool.is_empty()) {
            let detail = names::dns_subdomain(part).into_iter();
            errors.extend(detail.map(|detail| pool.invalid_as(part, detail)));
        }
    }
    if device.is_set() {
        common::named(&device, names::dns_label, &mut errors);
    }
    let taint = spec.child("taint");
    common::named(&taint.child("key"), names::qualified_name, &mut errors);
    common::named(&taint.child("value"), names::label_value, &mut errors);
    common::one_of(&taint.child("effect"), super::validation::effects(), &mut errors);
    errors
}

fn validate_status(new: &Object) -> Errors {
    let mut errors = Errors::new();
    let conditions = FieldRef::of(new, "status").child("conditions");
    conditions::conditions(&conditions, &mut errors);
    if conditions.len() > MAX_CONDITIONS {
        errors.push(conditions.too_many(MAX_CONDITIONS));
    }
    errors
}

fn taint_age(object: &Object) -> RowCell {
    match object::text_at(object, &["spec", "taint", "timeAdded"]) {
        "" => RowCell::Fixed("".into()),
        time => RowCell::age(time),
    }
}
