//! ResourceSlices.

mod request_policy;
pub(crate) mod validation;

use std::time::{SystemTime, UNIX_EPOCH};

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::timestamp::{Precision, Timestamp};

use super::v1beta1;
use crate::changes;
use crate::defaulting::each;
use crate::kind::{Create, Delete, Generation, Increment, Kind, Storage, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::FieldRef;

pub(crate) static KIND: Kind = Kind {
    generation: Generation { increment: Increment::BeforePrepare, ..Generation::OF_SPEC },
    defaults,
    warnings: |slice, _| driver_warnings(&FieldRef::of(slice, "spec").child("driver")),
    create: Create { validate: validation::validate_new, ..Create::DEFAULT },
    update: Update { validate: validation::validate_update, ..Update::DEFAULT },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage {
        convert: v1beta1::convert,
        null_in_spec: Some((Release::new(35), "devices")),
        ..Storage::DEFAULT
    },
    unknown_field: |field, api_version| {
        format!("field label not supported for {api_version}, Kind=ResourceSlice: {field}")
    },
    table: Table::of(COLUMNS),
    ..Kind::new("resource.k8s.io", "resourceslices")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Node", Cell::Text(&["spec", "nodeName"], "")).like("io.k8s.api.resource.v1.ResourceSliceSpec", "nodeName"),
    Column::string("Driver", Cell::Text(&["spec", "driver"], "")).like("io.k8s.api.resource.v1.ResourceSliceSpec", "driver"),
    Column::string("Pool", Cell::Text(&["spec", "pool", "name"], "")).like("io.k8s.api.resource.v1.ResourcePool", "name"),
    AGE,
];

/// A device taint without `timeAdded` gets the current time.
fn defaults(slice: &mut Object) {
    let seconds =
        SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs() as i64);
    let now = Timestamp { seconds, nanos: 0 }.format(Precision::Seconds);
    each(object::map_mut(slice, "spec"), "devices", |device| {
        each(device, "taints", |taint| object::default(taint, "timeAdded", now.as_str()));
    });
}

fn driver_warnings(name: &FieldRef<'_>) -> Vec<String> {
    if !changes::LOWERCASE_DRIVERS.applies() || !name.text().chars().any(char::is_uppercase) {
        return Vec::new();
    }
    vec![format!(
        "spec.driver: driver names should be lowercase; {:?} contains uppercase characters",
        name.text()
    )]
}
