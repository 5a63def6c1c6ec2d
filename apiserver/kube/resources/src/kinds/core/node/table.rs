//! The table of Nodes.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::changes;
use crate::table::cells::condition;
use crate::table::{AGE, Cell, Column, NAME};

#[rustfmt::skip]
pub(super) const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Status", Cell::Computed(status)).about("The status of the node"),
    Column::string("Roles", Cell::Computed(roles)).about("The roles of the node"),
    AGE,
    Column::string("Version", Cell::Text(&["status", "nodeInfo", "kubeletVersion"], "")).like("io.k8s.api.core.v1.NodeSystemInfo", "kubeletVersion"),
    Column::string("Internal-IP", Cell::Computed(|node| address(node, "InternalIP"))).wide().like("io.k8s.api.core.v1.NodeStatus", "addresses"),
    Column::string("External-IP", Cell::Computed(|node| address(node, "ExternalIP"))).wide().like("io.k8s.api.core.v1.NodeStatus", "addresses"),
    Column::string("OS-Image", Cell::Text(&["status", "nodeInfo", "osImage"], "<unknown>")).wide().like("io.k8s.api.core.v1.NodeSystemInfo", "osImage"),
    Column::string("Kernel-Version", Cell::OfRelease(kernel)).wide().like("io.k8s.api.core.v1.NodeSystemInfo", "kernelVersion"),
    Column::string("Container-Runtime", Cell::Text(&["status", "nodeInfo", "containerRuntimeVersion"], "<unknown>")).wide().like("io.k8s.api.core.v1.NodeSystemInfo", "containerRuntimeVersion"),
];

fn status(object: &Object) -> Value {
    let status = condition(object, "Ready").map(|ready| object::text(ready, "status"));
    let mut text = match status {
        Some("True") => "Ready",
        Some(_) => "NotReady",
        None => "Unknown",
    }
    .to_owned();
    if object::at(object, &["spec", "unschedulable"]) == Some(&Value::Bool(true)) {
        text.push_str(",SchedulingDisabled");
    }
    text.into()
}

/// The roles from the labels `node-role.kubernetes.io/ROLE` and `kubernetes.io/role`.
fn roles(object: &Object) -> Value {
    const PREFIX: &str = "node-role.kubernetes.io/";
    let mut roles: Vec<&str> = Vec::new();
    for (key, value) in object::labels(object).into_iter().flatten() {
        if let Some(role) = key.strip_prefix(PREFIX).filter(|role| !role.is_empty()) {
            roles.push(role);
        } else if key == "kubernetes.io/role" {
            roles.extend(value.as_str().filter(|role| !role.is_empty()));
        }
    }
    roles.sort_unstable();
    roles.dedup();
    if roles.is_empty() { "<none>".into() } else { roles.join(",").into() }
}

/// The node's first address of this type.
fn address(object: &Object, kind: &str) -> Value {
    let addresses = object::list_at(object, &["status", "addresses"]).iter();
    let mut addresses = addresses.filter_map(Value::as_object);
    let found = addresses.find(|one| object::text(one, "type") == kind);
    found.map_or("<none>", |one| object::text(one, "address")).into()
}

/// The kernel's version, and the architecture if the node reports one.
fn kernel(node: &Object, features: &Features) -> Value {
    let info = |field| object::text_at(node, &["status", "nodeInfo", field]);
    let version = Some(info("kernelVersion")).filter(|version| !version.is_empty());
    match (version.unwrap_or("<unknown>"), info("architecture")) {
        (version, "") => version.into(),
        (version, _) if !features.includes(changes::TABLE_DETAILS) => version.into(),
        (version, architecture) => format!("{version} ({architecture})").into(),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn nodes() {
        let object = into_object(json!({
            "metadata": {"name": "n", "labels": {"node-role.kubernetes.io/worker": "", "node-role.kubernetes.io/a": ""}},
            "spec": {"unschedulable": true},
            "status": {
                "conditions": [{"type": "Ready", "status": "False"}],
                "addresses": [{"type": "InternalIP", "address": "192.0.2.1"}],
            },
        }));
        assert_eq!(status(&object), "NotReady,SchedulingDisabled");
        assert_eq!(roles(&object), "a,worker");
        assert_eq!(address(&object, "InternalIP"), "192.0.2.1");
        assert_eq!(address(&object, "ExternalIP"), "<none>");
    }
}
