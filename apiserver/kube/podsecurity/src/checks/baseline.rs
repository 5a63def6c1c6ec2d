//! The `baseline` checks, which forbid known privilege escalations.

use std::collections::BTreeSet;

use mainstay_json::Value;

use super::{Violation, unless_user_namespace};
use crate::pod::{Container, Pod};
use crate::text::{containers, plural, quote_all};

/// The capabilities that container runtimes grant by default.
const CAPABILITIES: [&str; 13] = [
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];

/// The safe sysctls, in the order in which they were added. Each version allows a prefix of the
/// list.
const SYSCTLS: [&str; 14] = [
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.ping_group_range",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_wmem",
    "net.ipv4.tcp_slow_start_after_idle",
    "net.ipv4.tcp_notsent_lowat",
];

/// The capabilities that a container adds beyond `allowed`.
pub(super) fn added<'a>(container: Container<'a>, allowed: &[&str]) -> Vec<&'a str> {
    let added = container.security("capabilities")["add"].as_array().into_iter().flatten();
    added.filter_map(Value::as_str).filter(|name| !allowed.contains(name)).collect()
}

pub(super) fn capabilities(pod: Pod<'_>) -> Option<Violation> {
    let bad = pod.containers_that(|one| !added(one, &CAPABILITIES).is_empty());
    let names: BTreeSet<&str> =
        pod.containers().flat_map(|one| added(one, &CAPABILITIES)).collect();
    (!bad.is_empty()).then(|| Violation {
        reason: "non-default capabilities",
        detail: format!(
            "{} must not include {} in securityContext.capabilities.add",
            containers(&bad),
            quote_all(names)
        ),
    })
}

pub(super) fn host_namespaces(pod: Pod<'_>) -> Option<Violation> {
    let shared = ["hostNetwork", "hostPID", "hostIPC"].into_iter();
    let mut shared: Vec<String> = shared
        .filter(|name| pod.field(name) == &Value::Bool(true))
        .map(|name| format!("{name}=true"))
        .collect();
    let bad = pod.containers_that(|one| one.field("hostCgroupNamespace") == &Value::Bool(true));
    if !bad.is_empty() {
        shared.push(format!("{} must not set hostCgroupNamespace=true", containers(&bad)));
    }
    (!shared.is_empty()).then(|| Violation { reason: "host namespaces", detail: shared.join(", ") })
}

pub(super) fn host_paths(pod: Pod<'_>) -> Option<Violation> {
    let of_host =
        pod.volumes().filter(|volume| volume.get("hostPath").is_some_and(|one| !one.is_null()));
    let names: Vec<&str> =
        of_host.map(|volume| volume.get("name").and_then(Value::as_str).unwrap_or("")).collect();
    (!names.is_empty()).then(|| Violation {
        reason: "hostPath volumes",
        detail: format!("{} {}", plural("volume", "volumes", names.len()), quote_all(names)),
    })
}

fn ports(container: Container<'_>) -> Vec<i64> {
    let ports = container.field("ports").as_array().into_iter().flatten();
    ports.filter_map(|port| port["hostPort"].as_i64()).filter(|port| *port != 0).collect()
}

pub(super) fn host_ports(pod: Pod<'_>) -> Option<Violation> {
    let bad = pod.containers_that(|one| !ports(one).is_empty());
    // Sorted as strings, as upstream does.
    let used: BTreeSet<String> =
        pod.containers().flat_map(ports).map(|port| port.to_string()).collect();
    let used: Vec<String> = used.into_iter().collect();
    (!bad.is_empty()).then(|| Violation {
        reason: "hostPort",
        detail: format!(
            "{} {} {} {}",
            containers(&bad),
            plural("uses", "use", bad.len()),
            plural("hostPort", "hostPorts", used.len()),
            used.join(", ")
        ),
    })
}

/// The hosts that a container's probes and handlers connect to, other than the pod itself.
fn probed(container: Container<'_>) -> Vec<&str> {
    let probes = ["livenessProbe", "readinessProbe", "startupProbe"];
    let lifecycle = container.field("lifecycle");
    let handlers = [&lifecycle["postStart"], &lifecycle["preStop"]];
    let all = probes.into_iter().map(|name| container.field(name)).chain(handlers);
    all.flat_map(|one| [&one["httpGet"]["host"], &one["tcpSocket"]["host"]])
        .filter_map(Value::as_str)
        .filter(|host| !host.is_empty())
        .collect()
}

pub(super) fn hosts_of_probes(pod: Pod<'_>) -> Option<Violation> {
    let mut bad = pod.containers_that(|one| !probed(one).is_empty());
    bad.sort_unstable();
    bad.dedup();
    let hosts: BTreeSet<&str> = pod.containers().flat_map(probed).collect();
    (!bad.is_empty()).then(|| Violation {
        reason: "probe or lifecycle host",
        detail: format!(
            "{} {} {} {}",
            containers(&bad),
            plural("uses", "use", bad.len()),
            plural("probe or lifecycle host", "probe or lifecycle hosts", hosts.len()),
            quote_all(hosts)
        ),
    })
}

pub(super) fn privileged(pod: Pod<'_>) -> Option<Violation> {
    let bad = pod.containers_that(|one| one.security("privileged") == &Value::Bool(true));
    (!bad.is_empty()).then(|| Violation {
        reason: "privileged",
        detail: format!("{} must not set securityContext.privileged=true", containers(&bad)),
    })
}

pub(super) fn proc_mount(pod: Pod<'_>) -> Option<Violation> {
    fn unmasked(container: Container<'_>) -> Option<&str> {
        container.security("procMount").as_str().filter(|kind| *kind != "Default")
    }
    let bad = pod.containers_that(|one| unmasked(one).is_some());
    let kinds: BTreeSet<&str> = pod.containers().filter_map(unmasked).collect();
    (!bad.is_empty()).then(|| Violation {
        reason: "procMount",
        detail: format!(
            "{} must not set securityContext.procMount to {}",
            containers(&bad),
            quote_all(kinds)
        ),
    })
}

pub(super) fn proc_mount_with_host_users(pod: Pod<'_>) -> Option<Violation> {
    unless_user_namespace(pod, proc_mount)
}

fn other_sysctls(pod: Pod<'_>, allowed: usize) -> Option<Violation> {
    let set = pod.security("sysctls").as_array().into_iter().flatten();
    let bad: Vec<&str> = set
        .map(|one| one["name"].as_str().unwrap_or(""))
        .filter(|name| !SYSCTLS[..allowed].contains(name))
        .collect();
    (!bad.is_empty()).then(|| Violation { reason: "forbidden sysctls", detail: bad.join(", ") })
}

pub(super) fn sysctls(pod: Pod<'_>) -> Option<Violation> {
    other_sysctls(pod, 5)
}

pub(super) fn sysctls_of_27(pod: Pod<'_>) -> Option<Violation> {
    other_sysctls(pod, 6)
}

pub(super) fn sysctls_of_29(pod: Pod<'_>) -> Option<Violation> {
    other_sysctls(pod, 10)
}

pub(super) fn sysctls_of_32(pod: Pod<'_>) -> Option<Violation> {
    other_sysctls(pod, 12)
}

pub(super) fn sysctls_of_37(pod: Pod<'_>) -> Option<Violation> {
    other_sysctls(pod, SYSCTLS.len())
}

pub(super) fn host_process(pod: Pod<'_>) -> Option<Violation> {
    let is_set = |options: &Value| options["hostProcess"] == true;
    let bad = pod.containers_that(|one| is_set(one.security("windowsOptions")));
    let mut who = Vec::new();
    if is_set(pod.security("windowsOptions")) {
        who.push("pod".to_owned());
    }
    if !bad.is_empty() {
        who.push(containers(&bad));
    }
    (!who.is_empty()).then(|| Violation {
        reason: "hostProcess",
        detail: format!(
            "{} must not set securityContext.windowsOptions.hostProcess=true",
            who.join(" and ")
        ),
    })
}
