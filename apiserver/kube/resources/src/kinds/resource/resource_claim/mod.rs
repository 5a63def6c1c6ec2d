//! ResourceClaims.

pub(crate) mod status;

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::validation::{claim_spec, spec_change};
use super::{admin_access, default_devices, label_of_requests, v1beta1};
use crate::Features;
use crate::changes;
use crate::defaulting::each;
use crate::kind::{Create, Delete, Kind, Protected, RequiredLabel, Status, Storage, Update};
use crate::kinds::status_owning_metadata;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    defaults,
    create: Create {
        validate: validate_new,
        namespace_label: |claim| label_of_requests(claim, &["spec"]),
        ..Create::DEFAULT
    },
    update: Update { validate: validate_update, ..Update::DEFAULT },
    status: Status {
        prepare: |new, old, _| drop_deallocated_devices(new, old),
        validate: status::validate,
        namespace_label: label_of_allocation,
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    field_filter: |subresource, features| {
        status_owning_metadata(subresource, changes::CLAIM_STATUS_OWNERSHIP, features)
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage { convert: v1beta1::convert, ..Storage::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("resource.k8s.io", "resourceclaims")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("State", Cell::Computed(resource_claim_state)).about("A summary of the current state (allocated, pending, reserved, etc.)."),
    AGE,
];

fn defaults(claim: &mut Object, _: &Features) {
    default_devices(object::map_mut(claim, "spec"));
    let allocated =
        claim.get_mut("status").and_then(|status| status.pointer_mut("/allocation/devices"));
    if let Some(Value::Object(devices)) = allocated {
        each(devices, "results", |result| {
            each(result, "tolerations", |one| object::default_text(one, "operator", "Equal"))
        });
    }
}

/// Drops the status of each device that an update deallocates, so that a scheduler need not know about it.
fn drop_deallocated_devices(new: &mut Object, old: &Object) {
    const RESULTS: [&str; 4] = ["status", "allocation", "devices", "results"];
    let id =
        |device: &Value| ["driver", "pool", "device", "shareID"].map(|field| device[field].clone());
    let remaining: HashSet<_> = object::list_at(new, &RESULTS).iter().map(id).collect();
    let deallocated: HashSet<_> = object::list_at(old, &RESULTS)
        .iter()
        .map(id)
        .filter(|one| !remaining.contains(one))
        .collect();
    if let Some(Value::Array(devices)) =
        new.get_mut("status").and_then(|status| status.get_mut("devices"))
    {
        devices.retain(|device| !deallocated.contains(&id(device)));
    }
}

/// The label that a status write needs if it is the first to allocate admin access.
fn label_of_allocation(new: &Object, old: &Object) -> Option<RequiredLabel> {
    let granted = |claim: &Object| {
        let results = object::list_at(claim, &["status", "allocation", "devices", "results"]);
        results.iter().position(|result| result["adminAccess"] == Value::Bool(true))
    };
    let (Some(index), None) = (granted(new), granted(old)) else { return None };
    Some(admin_access(format!("status.allocation.devices.results[{index}].adminAccess")))
}

pub(crate) fn validate_new(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    claim_spec(&FieldRef::of(object, "spec"), &mut errors, features);
    errors
}

/// The spec is immutable.
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = spec_change("resource.ResourceClaimSpec", new, old);
    if !features.includes(changes::DECLARATIVE_ERRORS) {
        errors.extend(validate_new(new, features));
    }
    errors
}

/// The state of a ResourceClaim, such as `allocated,reserved`.
fn resource_claim_state(object: &Object) -> Value {
    let deleted = object::is_being_deleted(object);
    let allocated = object::at(object, &["status", "allocation"]).is_some_and(|one| !one.is_null());
    let reserved = !object::list_at(object, &["status", "reservedFor"]).is_empty();
    let states = [
        (deleted, "deleted"),
        (!allocated && !deleted, "pending"),
        (allocated, "allocated"),
        (allocated && reserved, "reserved"),
    ];
    let states = states.iter().filter(|(holds, _)| *holds).map(|(_, state)| *state);
    states.collect::<Vec<_>>().join(",").into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn deallocation_drops_the_status_of_the_devices() {
        let device = |name: &str| json!({"driver": "d", "pool": "p", "device": name});
        let old =
            into_object(json!({"status": {"allocation": {"devices": {"results": [device("a")]}}}}));
        let mut new = into_object(json!({"status": {"devices": [device("a"), device("b")]}}));
        drop_deallocated_devices(&mut new, &old);
        assert_eq!(new["status"]["devices"], json!([device("b")]));
    }

    #[test]
    fn states_of_claims() {
        for (object, expected) in [
            (json!({}), "pending"),
            (json!({"status": {"allocation": {}}}), "allocated"),
            (json!({"status": {"allocation": {}, "reservedFor": [{}]}}), "allocated,reserved"),
            (json!({"metadata": {"deletionTimestamp": "2024-01-01T00:00:00Z"}}), "deleted"),
        ] {
            assert_eq!(resource_claim_state(&into_object(object)), expected);
        }
    }
}
