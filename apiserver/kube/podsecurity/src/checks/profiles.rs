//! Checks of AppArmor, SELinux and seccomp settings, at pod and container level.

use std::collections::BTreeSet;

use mainstay_json::Value;

use super::Violation;
use crate::pod::Pod;
use crate::text::{containers, plural, quote_all, quoted};

const APP_ARMOR_ANNOTATION: &str = "container.apparmor.security.beta.kubernetes.io/";
const SECCOMP_ANNOTATION: &str = "seccomp.security.alpha.kubernetes.io/pod";
const SECCOMP_CONTAINER_ANNOTATION: &str = "container.seccomp.security.alpha.kubernetes.io/";

/// The SELinux types that confine a process to its container.
const SE_LINUX_TYPES: [&str; 5] =
    ["", "container_t", "container_init_t", "container_kvm_t", "container_engine_t"];

/// Names the pod and the containers whose security context sets `field` to a forbidden value.
fn setters(pod: Pod<'_>, field: &str, is_bad: impl Fn(&Value) -> bool) -> Vec<String> {
    let mut setters = Vec::new();
    let is_bad = |value: &Value| !value.is_null() && is_bad(value);
    if is_bad(pod.security(field)) {
        setters.push("pod".to_owned());
    }
    let bad = pod.containers_that(|one| is_bad(one.security(field)));
    if !bad.is_empty() {
        setters.push(containers(&bad));
    }
    setters
}

/// The values of a security context field in the pod and all its containers.
fn settings<'a>(pod: Pod<'a>, field: &'static str) -> impl Iterator<Item = &'a Value> {
    let of_containers = pod.containers().map(move |one| one.security(field));
    std::iter::once(pod.security(field)).chain(of_containers).filter(|value| !value.is_null())
}

fn kind(profile: &Value) -> &str {
    profile["type"].as_str().unwrap_or("")
}

/// Whether a profile is `RuntimeDefault` or `Localhost`.
fn is_confined(profile: &Value) -> bool {
    matches!(kind(profile), "RuntimeDefault" | "Localhost")
}

fn bad_kinds(pod: Pod<'_>, field: &'static str) -> Vec<String> {
    let bad = settings(pod, field).filter(|profile| !is_confined(profile)).map(kind);
    let bad: BTreeSet<&str> = bad.collect();
    bad.into_iter().map(str::to_owned).collect()
}

pub(super) fn app_armor(pod: Pod<'_>) -> Option<Violation> {
    let mut who = setters(pod, "appArmorProfile", |profile| !is_confined(profile));
    let mut bad = bad_kinds(pod, "appArmorProfile");
    let is_good = |profile: &str| {
        profile.is_empty() || profile == "runtime/default" || profile.starts_with("localhost/")
    };
    let mut annotations: Vec<String> = pod
        .annotations()
        .filter(|(key, profile)| key.starts_with(APP_ARMOR_ANNOTATION) && !is_good(profile))
        .map(|(key, profile)| format!("{key}={}", quoted(profile)))
        .collect();
    if !annotations.is_empty() {
        annotations.sort();
        who.push(plural("annotation", "annotations", annotations.len()).to_owned());
        bad.extend(annotations);
    }
    (!who.is_empty()).then(|| Violation {
        reason: plural("forbidden AppArmor profile", "forbidden AppArmor profiles", bad.len()),
        detail: format!(
            "{} must not set AppArmor profile type to {}",
            who.join(" and "),
            quote_all(&bad)
        ),
    })
}

fn se_linux_except(pod: Pod<'_>, types: &[&str]) -> Option<Violation> {
    let text = |options: &Value, name: &str| options[name].as_str().unwrap_or("").to_owned();
    let is_type = |kind: &str| types.contains(&kind);
    let who = setters(pod, "seLinuxOptions", |options| {
        !is_type(&text(options, "type"))
            || !text(options, "user").is_empty()
            || !text(options, "role").is_empty()
    });
    if who.is_empty() {
        return None;
    }
    let all: Vec<&Value> = settings(pod, "seLinuxOptions").collect();
    let kinds: BTreeSet<String> =
        all.iter().map(|options| text(options, "type")).filter(|kind| !is_type(kind)).collect();
    let mut bad = Vec::new();
    if !kinds.is_empty() {
        bad.push(format!("{} {}", plural("type", "types", kinds.len()), quote_all(&kinds)));
    }
    for field in ["user", "role"] {
        if all.iter().any(|options| !text(options, field).is_empty()) {
            bad.push(format!("{field} may not be set"));
        }
    }
    Some(Violation {
        reason: "seLinuxOptions",
        detail: format!(
            "{} set forbidden securityContext.seLinuxOptions: {}",
            who.join(" and "),
            bad.join("; ")
        ),
    })
}

pub(super) fn se_linux(pod: Pod<'_>) -> Option<Violation> {
    se_linux_except(pod, &SE_LINUX_TYPES[..4])
}

pub(super) fn se_linux_with_engines(pod: Pod<'_>) -> Option<Violation> {
    se_linux_except(pod, &SE_LINUX_TYPES)
}

/// Checks the seccomp annotations that predate the field.
pub(super) fn seccomp_annotations(pod: Pod<'_>) -> Option<Violation> {
    let is_good = |profile: &str| {
        matches!(profile, "runtime/default" | "docker/default") || profile.starts_with("localhost/")
    };
    let counts = |key: &str| {
        let container = key.strip_prefix(SECCOMP_CONTAINER_ANNOTATION);
        key == SECCOMP_ANNOTATION
            || container.is_some_and(|name| pod.containers().any(|one| one.name() == name))
    };
    let bad: BTreeSet<String> = pod
        .annotations()
        .filter(|(key, profile)| counts(key) && !is_good(profile))
        .map(|(key, profile)| format!("{key}={}", quoted(profile)))
        .collect();
    let bad: Vec<String> = bad.into_iter().collect();
    (!bad.is_empty()).then(|| Violation {
        reason: "seccompProfile",
        detail: format!(
            "forbidden {} {}",
            plural("annotation", "annotations", bad.len()),
            bad.join(", ")
        ),
    })
}

pub(super) fn seccomp(pod: Pod<'_>) -> Option<Violation> {
    let who = setters(pod, "seccompProfile", |profile| !is_confined(profile));
    (!who.is_empty()).then(|| Violation {
        reason: "seccompProfile",
        detail: format!(
            "{} must not set securityContext.seccompProfile.type to {}",
            who.join(" and "),
            quote_all(bad_kinds(pod, "seccompProfile"))
        ),
    })
}

/// `restricted` requires a profile for every container.
pub(super) fn seccomp_required(pod: Pod<'_>) -> Option<Violation> {
    if let Some(violation) = seccomp(pod) {
        return Some(violation);
    }
    // A pod-level profile has passed the check above.
    if !pod.security("seccompProfile").is_null() {
        return None;
    }
    let bad = pod.containers_that(|one| one.security("seccompProfile").is_null());
    (!bad.is_empty()).then(|| Violation {
        reason: "seccompProfile",
        detail: format!(
            "pod or {} must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\"",
            containers(&bad)
        ),
    })
}
