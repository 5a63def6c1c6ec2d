//! The checks of both levels, and the versions in which each applies.

mod baseline;
mod profiles;
mod restricted;
#[cfg(test)]
mod tests;

use mainstay_json::Value;

use crate::pod::Pod;
use crate::policy::{Level, LevelVersion, Version};

/// A failed check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// A short reason that does not depend on the pod.
    pub reason: &'static str,
    /// The offending containers and values.
    pub detail: String,
}

/// Returns the pod's violation, if any.
type Check = fn(Pod<'_>) -> Option<Violation>;

/// The implementations of a check by first minor version. The check does not apply before the
/// first.
type Versions = &'static [(u64, Check)];

/// A `baseline` check. A `restricted` check can replace it by name.
struct Baseline {
    name: &'static str,
    versions: Versions,
}

/// A `restricted` check.
struct Restricted {
    versions: Versions,
    /// The weaker `baseline` check that this one replaces.
    replaces: &'static str,
}

/// In the order in which violations are reported.
const BASELINE: [Baseline; 12] = [
    Baseline { name: "appArmorProfile", versions: &[(0, profiles::app_armor)] },
    Baseline { name: "capabilities", versions: &[(0, baseline::capabilities)] },
    Baseline { name: "hostNamespaces", versions: &[(0, baseline::host_namespaces)] },
    Baseline { name: "hostPathVolumes", versions: &[(0, baseline::host_paths)] },
    Baseline { name: "hostPorts", versions: &[(0, baseline::host_ports)] },
    Baseline { name: "hostProbes", versions: &[(34, baseline::hosts_of_probes)] },
    Baseline { name: "privileged", versions: &[(0, baseline::privileged)] },
    Baseline {
        name: "procMount",
        versions: &[(0, baseline::proc_mount), (35, baseline::proc_mount_with_host_users)],
    },
    Baseline {
        name: "seLinuxOptions",
        versions: &[(0, profiles::se_linux), (31, profiles::se_linux_with_engines)],
    },
    Baseline {
        name: "seccompProfile",
        versions: &[(0, profiles::seccomp_annotations), (19, profiles::seccomp)],
    },
    Baseline {
        name: "sysctls",
        versions: &[
            (0, baseline::sysctls),
            (27, baseline::sysctls_of_27),
            (29, baseline::sysctls_of_29),
            (32, baseline::sysctls_of_32),
            (37, baseline::sysctls_of_37),
        ],
    },
    Baseline { name: "windowsHostProcess", versions: &[(0, baseline::host_process)] },
];

/// In the order in which violations are reported, after those of `baseline`.
const RESTRICTED: [Restricted; 8] = [
    Restricted {
        versions: &[
            (8, restricted::privilege_escalation),
            (25, |pod| not_for_windows(pod, restricted::privilege_escalation)),
        ],
        replaces: "",
    },
    Restricted {
        versions: &[
            (22, restricted::capabilities),
            (25, |pod| not_for_windows(pod, restricted::capabilities)),
        ],
        replaces: "capabilities",
    },
    Restricted { versions: &[(0, restricted::cgroup_options)], replaces: "" },
    Restricted { versions: &[(35, baseline::proc_mount)], replaces: "procMount" },
    Restricted { versions: &[(0, restricted::volumes)], replaces: "hostPathVolumes" },
    Restricted {
        versions: &[
            (0, restricted::run_as_non_root),
            (35, |pod| unless_user_namespace(pod, restricted::run_as_non_root)),
        ],
        replaces: "",
    },
    Restricted {
        versions: &[
            (23, restricted::run_as_user),
            (35, |pod| unless_user_namespace(pod, restricted::run_as_user)),
        ],
        replaces: "",
    },
    Restricted {
        versions: &[
            (19, profiles::seccomp_required),
            (25, |pod| not_for_windows(pod, profiles::seccomp_required)),
        ],
        replaces: "seccompProfile",
    },
];

/// The implementation of a check in a version.
fn in_version(versions: Versions, version: Version) -> Option<Check> {
    let applies = |(since, _): &&(u64, Check)| Version::Minor(*since) <= version;
    versions.iter().rev().find(applies).map(|(_, check)| *check)
}

/// The violations of a pod or pod template, given its `metadata` and `spec`.
pub fn evaluate(policy: LevelVersion, metadata: &Value, spec: &Value) -> Vec<Violation> {
    if policy.level == Level::Privileged {
        return Vec::new();
    }
    let pod = Pod::new(metadata, spec);
    let restricted: Vec<(Check, &str)> = RESTRICTED
        .iter()
        .filter(|_| policy.level == Level::Restricted)
        .filter_map(|one| Some((in_version(one.versions, policy.version)?, one.replaces)))
        .collect();
    let baseline = BASELINE
        .iter()
        .filter(|one| !restricted.iter().any(|(_, replaced)| *replaced == one.name))
        .filter_map(|one| in_version(one.versions, policy.version));
    baseline
        .chain(restricted.iter().map(|(check, _)| *check))
        .filter_map(|check| check(pod))
        .collect()
}

/// Formats violations with their details.
pub fn detailed(violations: &[Violation]) -> String {
    let texts: Vec<String> = violations
        .iter()
        .map(|one| match one.detail.as_str() {
            "" => one.reason.to_owned(),
            detail => format!("{} ({detail})", one.reason),
        })
        .collect();
    texts.join(", ")
}

/// Formats only the reasons, so that similar pods give the same text.
pub fn reasons(violations: &[Violation]) -> String {
    let texts: Vec<&str> = violations.iter().map(|one| one.reason).collect();
    texts.join(", ")
}

/// Applies a check to Linux pods only.
fn not_for_windows(pod: Pod<'_>, check: Check) -> Option<Violation> {
    if pod.is_for_windows() { None } else { check(pod) }
}

/// Applies a check only to pods without a user namespace.
fn unless_user_namespace(pod: Pod<'_>, check: Check) -> Option<Violation> {
    if pod.has_user_namespace() { None } else { check(pod) }
}
