//! ResourceClaims.

pub(crate) mod status;

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::default_devices;
use super::validation::{claim_spec, spec_change};
use crate::changes;
use crate::defaulting::each;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) fn defaults(claim: &mut Object) {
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
pub(crate) fn drop_deallocated_devices(new: &mut Object, old: &Object) {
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

pub fn validate_new(object: &Object) -> Errors {
    let mut errors = Errors::new();
    claim_spec(&FieldRef::of(object, "spec"), &mut errors);
    errors
}

/// The spec is immutable.
pub fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = spec_change("resource.ResourceClaimSpec", new, old);
    if !changes::DECLARATIVE_ERRORS.applies() {
        errors.extend(validate_new(new));
    }
    errors
}

/// The state of a ResourceClaim, such as `allocated,reserved`.
pub(crate) fn resource_claim_state(object: &Object) -> Value {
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
