//! Table cells of the kinds that exist only in alpha and beta versions.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::cells::CellFunction;
use super::nodes::condition;
use super::{RowCell, truncated_list};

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

pub(super) fn taint_age(object: &Object) -> RowCell {
    match object::text_at(object, &["spec", "taint", "timeAdded"]) {
        "" => RowCell::Fixed("".into()),
        time => RowCell::age(time),
    }
}

pub(super) fn pool_request_age(object: &Object) -> RowCell {
    match completed(object) {
        Some(condition) => RowCell::age(object::text(condition, "lastTransitionTime")),
        None => RowCell::Fixed("<none>".into()),
    }
}

/// The condition of this type, if it is true.
fn holds<'a>(object: &'a Object, kind: &str) -> Option<&'a Object> {
    condition(object, kind).filter(|condition| object::text(condition, "status") == "True")
}

fn completed(object: &Object) -> Option<&Object> {
    holds(object, "Complete")
}

/// The sum of a field over all pools. For a string field, the number of pools that set it.
fn sum(object: &Object, field: &str) -> Value {
    let has_status = object::at(object, &["status"]).is_some_and(|status| !status.is_null());
    if !has_status || holds(object, "Failed").is_some() {
        return "-".into();
    }
    let pools = object::list_at(object, &["status", "pools"]).iter();
    let amounts = pools.filter_map(|pool| match pool.get(field) {
        Some(Value::String(_)) => Some(1),
        other => other.and_then(Value::as_i64),
    });
    amounts.sum::<i64>().to_string().into()
}

fn pool_request_status(object: &Object) -> Value {
    if completed(object).is_none() {
        return if holds(object, "Failed").is_some() { "Failed" } else { "Pending" }.into();
    }
    let listed = object::list_at(object, &["status", "pools"]).len();
    match object::integer_at(object, &["status", "poolCount"]) {
        all if all > listed as i64 => format!("Complete ({listed}/{all} pools)").into(),
        _ => "Complete".into(),
    }
}

fn storage_versions(object: &Object) -> Value {
    const LISTED: usize = 3;
    let servers = object::list_at(object, &["status", "storageVersions"]);
    let part = |server: &Value, name: &str| server[name].as_str().unwrap_or("").to_owned();
    let texts: Vec<String> = servers
        .iter()
        .map(|server| {
            format!("{}={}", part(server, "apiServerID"), part(server, "encodingVersion"))
        })
        .collect();
    match texts.len() {
        0 => "<unset>".into(),
        count => truncated_list(texts, LISTED, ",", count).into(),
    }
}

fn pod_group_status(object: &Object) -> Value {
    if let Some(disruption) = condition(object, "DisruptionTarget") {
        return object::text(disruption, "reason").into();
    }
    match (condition(object, "PodGroupScheduled"), holds(object, "PodGroupScheduled")) {
        (None, _) => "Pending",
        (_, None) => "Unschedulable",
        _ => "Scheduled",
    }
    .into()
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
