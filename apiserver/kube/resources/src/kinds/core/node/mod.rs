//! Nodes.

mod legacy;
mod table;
pub(crate) mod validation;

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::kind::{Create, Heartbeat, Kind, Status, Update};
use crate::table::Table;
use crate::validation::addresses;
use crate::validation::field_ref::FieldRef;
use crate::{disabled, fields, quantities};

pub(crate) static KIND: Kind = Kind {
    defaults,
    validate: validation::validate,
    warnings: |node, _, _| spec_warnings(&FieldRef::of(node, "spec")),
    create: Create { prepare: prepare_create, keeps_status: true, ..Create::DEFAULT },
    update: Update {
        prepare: |new, old, _| disabled::drop_unused(new, old, &["configSource"]),
        validate: validation::validate_update,
        ..Update::DEFAULT
    },
    status: Status {
        prepare: |new, old, _| {
            if !disabled::in_use(old, &["status", "config"]) {
                disabled::drop_fields(new, "status", &["config"]);
            }
        },
        validate: validation::validate_update,
        ..Status::DEFAULT
    },
    heartbeat: Heartbeat {
        conditions: &["lastHeartbeatTime", "lastTransitionTime"],
        ..Heartbeat::DEFAULT
    },
    derived_fields: &[("spec.unschedulable", |node| {
        fields::flag(node, &["spec", "unschedulable"])
    })],
    table: Table::of(table::COLUMNS),
    ..Kind::new("", "nodes")
};

fn defaults(object: &mut Object, _: &Features) {
    if let Some(Value::Object(status)) = object.get_mut("status") {
        if let Some(capacity) = status.get("capacity").cloned() {
            object::default(status, "allocatable", capacity);
        }
        quantities::round(status, "capacity");
        quantities::round(status, "allocatable");
    }
    let spec = object::map_mut(object, "spec");
    let first = object::list(spec, "podCIDRs").first().cloned();
    match (object::text(spec, "podCIDR").to_owned(), first) {
        // The singular field wins over a list that disagrees with it.
        (one, first) if !one.is_empty() && first.as_ref().and_then(Value::as_str) != Some(&one) => {
            spec.insert("podCIDRs", json!([one]));
        }
        (one, Some(first)) if one.is_empty() => {
            spec.insert("podCIDR", first);
        }
        _ => {}
    }
}

/// Drops the fields of dynamic kubelet configuration.
fn prepare_create(object: &mut Object, _: &Features) {
    disabled::drop_fields(object, "spec", &["configSource"]);
    disabled::drop_fields(object, "status", &["config"]);
}

fn spec_warnings(spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    if spec.child("configSource").is_set() {
        warnings.push("spec.configSource: the feature is removed".to_owned());
    }
    if !spec.child("externalID").is_empty() {
        let detail = "spec.externalID: this field is deprecated, and is unused by Kubernetes";
        warnings.push(detail.to_owned());
    }
    warnings.extend(spec.child("podCIDRs").items().iter().flat_map(addresses::range_warnings));
    warnings
}
