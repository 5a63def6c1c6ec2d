//! ResourceSlices.

mod request_policy;
pub(crate) mod validation;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::release::Release;

use super::{default_taint, v1beta1};
use crate::Features;
use crate::changes;
use crate::defaulting::each;
use crate::kind::{Create, Delete, Generation, Increment, Kind, Placeholder, Storage, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::FieldRef;

pub(crate) static KIND: Kind = Kind {
    generation: Generation { increment: Increment::BeforePrepare, ..Generation::OF_SPEC },
    defaults,
    warnings: |slice, _, features| {
        driver_warnings(&FieldRef::of(slice, "spec").child("driver"), features)
    },
    create: Create { validate: validation::validate_new, ..Create::DEFAULT },
    update: Update { validate: validation::validate_update, ..Update::DEFAULT },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage {
        convert: v1beta1::convert,
        placeholder: Some(Placeholder {
            is_written: |release| release < Release::new(35),
            owner: Some("spec"),
            field: "devices",
            value: || Value::Null,
        }),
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
    Column::string("Pool", Cell::Text(&["spec", "pool", "name"], "")).like("io.k8s.api.resource.v1.ResourcePool", "name")
        .reworded(" A field selector can be used to list only ResourceSlice objects belonging to a certain pool.", ""),
    AGE,
];

fn defaults(slice: &mut Object, features: &Features) {
    let has_optional_values = features.gates.release() >= Release::new(38);
    each(object::map_mut(slice, "spec"), "devices", |device| {
        each(device, "taints", default_taint);
        if !has_optional_values {
            each(device, "consumesCounters", default_counters);
        }
    });
}

fn default_counters(consumption: &mut Object) {
    let Some(Value::Object(counters)) = consumption.get_mut("counters") else { return };
    for counter in counters.values_mut().filter_map(Value::as_object_mut) {
        if !counter.contains_key("valueFrom") {
            object::default(counter, "value", "0");
        }
    }
}

fn driver_warnings(name: &FieldRef<'_>, features: &Features) -> Vec<String> {
    if !features.includes(changes::LOWERCASE_DRIVERS)
        || !name.text().chars().any(char::is_uppercase)
    {
        return Vec::new();
    }
    vec![format!(
        "spec.driver: driver names should be lowercase; {:?} contains uppercase characters",
        name.text()
    )]
}
