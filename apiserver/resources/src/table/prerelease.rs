//! Table cells of the kinds that exist only in alpha and beta versions.

use mainstay_machinery::object;

use super::cells::{CellFunction, condition, holds};
use crate::kinds::apiserverinternal::storage_version::storage_versions;
use crate::kinds::resource::resource_pool_status_request::{pool_request_status, sum};
use crate::kinds::scheduling::pod_group::pod_group_status;

pub(super) fn function(word: &str) -> Option<CellFunction> {
    Some(match word {
        "pool_total" => |object| sum(object, "totalDevices"),
        "pool_available" => |object| sum(object, "availableDevices"),
        "pool_allocated" => |object| sum(object, "allocatedDevices"),
        "pool_unavailable" => |object| sum(object, "unavailableDevices"),
        "pool_errors" => |object| sum(object, "validationError"),
        "pool_request_status" => pool_request_status,
        "pod_certificate_state" => |object| {
            let ends = ["Issued", "Denied", "Failed"];
            let end = ends.iter().find(|kind| condition(object, kind).is_some());
            (*end.unwrap_or(&"Pending")).into()
        },
        "storage_versions" => storage_versions,
        "migrated_resource" => |object| {
            let part = |name: &str| object::text_at(object, &["spec", "resource", name]);
            match (part("resource"), part("group")) {
                (resource, "") => resource.into(),
                (resource, group) => format!("{resource}.{group}").into(),
            }
        },
        "migration_status" => |object| {
            let states = ["Succeeded", "Failed", "Running"];
            let state = states.iter().find(|kind| holds(object, kind).is_some());
            (*state.unwrap_or(&"Unknown")).into()
        },
        "pod_group_policy" => |object| {
            let gang = object::at(object, &["spec", "schedulingPolicy", "gang"]);
            if gang.is_some_and(|gang| !gang.is_null()) { "Gang" } else { "Basic" }.into()
        },
        "pod_group_status" => pod_group_status,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn prerelease_cells() {
        let pool = json!({"totalDevices": 4, "validationError": "x"});
        let condition = |kind: &str| json!([{"type": kind, "status": "True", "reason": "R"}]);
        let complete = json!({"status": {"poolCount": 2, "pools": [pool], "conditions": condition("Complete")}});
        for (word, object, expected) in [
            ("pool_total", json!({}), "-"),
            ("pool_total", complete.clone(), "4"),
            ("pool_errors", complete.clone(), "1"),
            ("pool_request_status", complete, "Complete (1/2 pools)"),
            ("pool_request_status", json!({}), "Pending"),
            (
                "migration_status",
                json!({"status": {"conditions": condition("Running")}}),
                "Running",
            ),
            (
                "migrated_resource",
                json!({"spec": {"resource": {"group": "apps", "resource": "d"}}}),
                "d.apps",
            ),
            (
                "pod_group_status",
                json!({"status": {"conditions": condition("PodGroupScheduled")}}),
                "Scheduled",
            ),
            (
                "storage_versions",
                json!({"status": {"storageVersions": [{"apiServerID": "a", "encodingVersion": "v1"}]}}),
                "a=v1",
            ),
        ] {
            let cell = function(word).unwrap()(&into_object(object));
            assert_eq!(cell, expected, "{word}");
        }
    }
}
