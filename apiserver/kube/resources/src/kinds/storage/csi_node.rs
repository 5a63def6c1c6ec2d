//! CSINodes.

use std::collections::{HashMap, HashSet};

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::release::Release;
use mainstay_machinery::{feature, names};

use crate::Features;
use crate::kind::{Delete, Kind, Placeholder, Protected, Status, Storage, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::claims::{ACCESS_MODES, driver_name};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, conditions};

pub(crate) static KIND: Kind = Kind {
    validate,
    update: Update { validate: validate_update, needs_version: true, ..Update::DEFAULT },
    status: Status {
        validate: validate_status,
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage {
        placeholder: Some(Placeholder {
            is_written: |release| release >= Release::new(37),
            owner: None,
            field: "status",
            value: || Object::new().into(),
        }),
        ..Storage::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("storage.k8s.io", "csinodes")
};

const MAX_NODE_ID_BYTES: usize = 256;
const MAX_HEALTH_CONDITIONS: usize = 16;
const MAX_REASON_BYTES: usize = 256;
const MAX_MESSAGE_BYTES: usize = 1024;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Drivers", Cell::Count(&["spec", "drivers"])).about("Drivers indicates the number of CSI drivers registered on the node"),
    AGE,
];

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let mut seen: HashSet<&str> = HashSet::new();
    for driver in FieldRef::of(object, "spec").child("drivers").items() {
        let name = driver.child("name");
        let node = driver.child("nodeID");
        driver_name(&name, &mut errors, features);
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

fn validate_status(new: &Object, _: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let mut seen: HashSet<&str> = HashSet::new();
    for driver in FieldRef::of(new, "status").child("storageHealth").items() {
        let name = driver.child("name");
        if !seen.insert(name.text()) {
            errors.push(driver.duplicate_of(name.text()));
        }
        driver_name(&name, &mut errors, features);
        let list = driver.child("healthConditions");
        if list.len() > MAX_HEALTH_CONDITIONS {
            errors.push(list.too_many(MAX_HEALTH_CONDITIONS));
        } else {
            list.items().iter().for_each(|condition| health_condition(condition, &mut errors));
        }
    }
    errors
}

fn health_condition(condition: &FieldRef<'_>, errors: &mut Errors) {
    common::listed(&condition.child("status"), &["StorageDegraded", "StorageUnreachable"], errors);
    common::required(&condition.child("reason"), errors);
    conditions::reason_if_set(&condition.child("reason"), errors);
    for (field, limit) in [("reason", MAX_REASON_BYTES), ("message", MAX_MESSAGE_BYTES)] {
        if condition.child(field).text().len() > limit {
            errors.push(condition.child(field).too_long(limit));
        }
    }
    common::one_of_if_set(&condition.child("accessMode"), &ACCESS_MODES, errors);
    common::one_of_if_set(&condition.child("volumeMode"), &["Filesystem", "Block"], errors);
}

/// The existing drivers of a CSINode are immutable, except for `allocatable`.
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let drivers = |object| FieldRef::of(object, "spec").child("drivers").items();
    let by_name: HashMap<&str, FieldRef<'_>> =
        drivers(new).into_iter().map(|one| (one.child("name").text(), one)).collect();
    for before in drivers(old) {
        if let Some(now) = by_name.get(before.child("name").text()) {
            let fixed = |driver: &FieldRef<'_>| {
                let mut fields = driver.map().cloned().unwrap_or_default();
                if features.has(feature!(MutableCSINodeAllocatableCount)) {
                    fields.remove("allocatable");
                }
                Value::Object(fields)
            };
            let now = fixed(now);
            let before = fixed(&before);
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
