//! CSINodes.

use std::collections::{HashMap, HashSet};

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names};

use crate::features::is_on;
use crate::kind::{Delete, Kind, Protected, Status, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::claims::driver_name;
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    validate,
    update: Update { validate: validate_update, needs_version: true, ..Update::DEFAULT },
    status: Status { protected: Protected::UserMetadata, ..Status::DEFAULT },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("storage.k8s.io", "csinodes")
};

const MAX_NODE_ID_BYTES: usize = 256;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Drivers", Cell::Count(&["spec", "drivers"])).about("Drivers indicates the number of CSI drivers registered on the node"),
    AGE,
];

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let mut seen: HashSet<&str> = HashSet::new();
    for driver in FieldRef::of(object, "spec").child("drivers").items() {
        let (name, node) = (driver.child("name"), driver.child("nodeID"));
        driver_name(&name, &mut errors);
        common::required(&node, &mut errors);
        if node.text().len() > MAX_NODE_ID_BYTES {
            let detail = format!("must be {MAX_NODE_ID_BYTES} characters or less");
            errors.push(node.invalid_text(detail));
        }
        common::non_negative(&driver.descend(&["allocatable", "count"]), &mut errors);
        if !seen.insert(name.text()) {
            errors.push(name.duplicate_of(name.text()));
        }
        for (key, is_repeated) in common::with_repeats(&driver.child("topologyKeys")) {
            let key = key.text();
            if key.is_empty() {
                errors.push(driver.required(""));
            }
            if is_repeated {
                errors.push(driver.duplicate_of(key));
            }
            let detail = names::qualified_name(key);
            errors.extend(detail.into_iter().map(|detail| driver.invalid_as(key, detail)));
        }
    }
    errors
}

/// The existing drivers of a CSINode are immutable, except for `allocatable`.
pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let drivers = |object| FieldRef::of(object, "spec").child("drivers").items();
    let by_name: HashMap<&str, FieldRef<'_>> =
        drivers(new).into_iter().map(|one| (one.child("name").text(), one)).collect();
    for before in drivers(old) {
        if let Some(now) = by_name.get(before.child("name").text()) {
            let fixed = |driver: &FieldRef<'_>| {
                let mut fields = driver.map().cloned().unwrap_or_default();
                if is_on(feature!(MutableCSINodeAllocatableCount)) {
                    fields.remove("allocatable");
                }
                Value::Object(fields)
            };
            let (now, before) = (fixed(now), fixed(&before));
            common::immutable_formatted(
                "storage.CSINodeDriver",
                &FieldRef::at("spec.drivers", &now),
                &FieldRef::at("spec.drivers", &before),
                &mut errors,
            );
        }
    }
    errors
}
