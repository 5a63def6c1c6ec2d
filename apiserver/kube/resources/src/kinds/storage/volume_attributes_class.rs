//! VolumeAttributesClasses.

use mainstay_machinery::object::Object;

use super::{class_name, parameters, provisioner};
use crate::immutable::Immutable;
use crate::kind::{Delete, Kind, Update};
use crate::table::{AGE, Cell, Column, Table};
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    validate: |object, _| validate(object),
    update: Update {
        immutable: &[
            Immutable::forbidden(&["driverName"], "updates to driverName are forbidden."),
            Immutable::forbidden(&["parameters"], "updates to parameters are forbidden."),
        ],
        errors_first: true,
        ..Update::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("storage.k8s.io", "volumeattributesclasses")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    Column::string("Name", Cell::Computed(|class| class_name(class, "volumeattributesclass.alpha.kubernetes.io/is-default-class"))).named().like_metadata("name"),
    Column::string("DriverName", Cell::Text(&["driverName"], "")).like("io.k8s.api.storage.v1.VolumeAttributesClass", "driverName").reworded("driverName is the name", "Name"),
    AGE,
];

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    provisioner(&FieldRef::of(object, "driverName"), &mut errors);
    let field = FieldRef::of(object, "parameters");
    parameters(&field, &mut errors);
    if field.is_empty() {
        errors.push(field.required("must contain at least one key/value pair"));
    }
    errors
}
