//! The additional checks of `restricted`.

use std::collections::BTreeSet;

use mainstay_json::Value;

use super::Violation;
use super::baseline::added;
use crate::pod::{Container, Pod};
use crate::text::{containers, plural, quote_all};

/// The volume sources that expose nothing of the node.
const VOLUMES: [&str; 9] = [
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

pub(super) fn privilege_escalation(pod: Pod<'_>) -> Option<Violation> {
    let bad =
        pod.containers_that(|one| one.security("allowPrivilegeEscalation") != &Value::Bool(false));
    (!bad.is_empty()).then(|| Violation {
        reason: "allowPrivilegeEscalation != false",
        detail: format!(
            "{} must set securityContext.allowPrivilegeEscalation=false",
            containers(&bad)
        ),
    })
}

pub(super) fn capabilities(pod: Pod<'_>) -> Option<Violation> {
    const ALLOWED: [&str; 1] = ["NET_BIND_SERVICE"];
    let keeping = pod.containers_that(|one| {
        let dropped = one.security("capabilities")["drop"].as_array();
        !dropped.is_some_and(|names| names.iter().any(|name| name == "ALL"))
    });
    let adding = pod.containers_that(|one| !added(one, &ALLOWED).is_empty());
    let names: BTreeSet<&str> = pod.containers().flat_map(|one| added(one, &ALLOWED)).collect();
    let mut details = Vec::new();
    if !keeping.is_empty() {
        details.push(format!(
            "{} must set securityContext.capabilities.drop=[\"ALL\"]",
            containers(&keeping)
        ));
    }
    if !adding.is_empty() {
        details.push(format!(
            "{} must not include {} in securityContext.capabilities.add",
            containers(&adding),
            quote_all(names)
        ));
    }
    (!details.is_empty())
        .then(|| Violation { reason: "unrestricted capabilities", detail: details.join("; ") })
}

fn forbidden_mount_mode(container: Container<'_>) -> Option<&str> {
    container.security("cgroupOptions")["mountMode"].as_str().filter(|mode| *mode != "ReadOnly")
}

pub(super) fn cgroup_options(pod: Pod<'_>) -> Option<Violation> {
    let bad = pod.containers_that(|one| forbidden_mount_mode(one).is_some());
    let modes: BTreeSet<&str> = pod.containers().filter_map(forbidden_mount_mode).collect();
    (!bad.is_empty()).then(|| Violation {
        reason: "cgroupOptions",
        detail: format!(
            "{} must not set securityContext.cgroupOptions.mountMode to {}",
            containers(&bad),
            quote_all(modes)
        ),
    })
}

pub(super) fn volumes(pod: Pod<'_>) -> Option<Violation> {
    let mut names = Vec::new();
    let mut kinds = BTreeSet::new();
    for volume in pod.volumes() {
        let mut sources = volume
            .iter()
            .filter(|(key, value)| *key != "name" && !value.is_null())
            .map(|(key, _)| key.as_str());
        let source = sources.next().unwrap_or("unknown");
        if !VOLUMES.contains(&source) {
            names.push(volume.get("name").and_then(Value::as_str).unwrap_or(""));
            kinds.insert(source);
        }
    }
    (!names.is_empty()).then(|| Violation {
        reason: "restricted volume types",
        detail: format!(
            "{} {} {} {} {}",
            plural("volume", "volumes", names.len()),
            quote_all(&names),
            plural("uses", "use", names.len()),
            plural("restricted volume type", "restricted volume types", kinds.len()),
            quote_all(kinds)
        ),
    })
}

pub(super) fn run_as_non_root(pod: Pod<'_>) -> Option<Violation> {
    const FIELD: &str = "runAsNonRoot";
    const REASON: &str = "runAsNonRoot != true";
    let is_false = |value: &Value| value == &Value::Bool(false);
    let mut who = Vec::new();
    if is_false(pod.security(FIELD)) {
        who.push("pod".to_owned());
    }
    let bad = pod.containers_that(|one| is_false(one.security(FIELD)));
    if !bad.is_empty() {
        who.push(containers(&bad));
    }
    if !who.is_empty() {
        let detail =
            format!("{} must not set securityContext.runAsNonRoot=false", who.join(" and "));
        return Some(Violation { reason: REASON, detail });
    }
    if pod.security(FIELD) == &Value::Bool(true) {
        return None;
    }
    let unset = pod.containers_that(|one| one.security(FIELD).is_null());
    (!unset.is_empty()).then(|| Violation {
        reason: REASON,
        detail: format!("pod or {} must set securityContext.runAsNonRoot=true", containers(&unset)),
    })
}

pub(super) fn run_as_user(pod: Pod<'_>) -> Option<Violation> {
    let is_root = |value: &Value| value.as_i64() == Some(0);
    let mut who = Vec::new();
    if is_root(pod.security("runAsUser")) {
        who.push("pod".to_owned());
    }
    let bad = pod.containers_that(|one| is_root(one.security("runAsUser")));
    if !bad.is_empty() {
        who.push(containers(&bad));
    }
    (!who.is_empty()).then(|| Violation {
        reason: "runAsUser=0",
        detail: format!("{} must not set runAsUser=0", who.join(" and ")),
    })
}
