//! Feature gates, API versions and admission plugins.

use mainstay_kube_base::options::ApiOptions;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::{RuntimeConfig, Schema};
use mainstay_resources::Features;

use super::{Checked, Findings};
use crate::ServeFlags;
use crate::config::Api;
use crate::corruption::{COMPACT_GATE, INITIAL_GATE};

/// etcd's gates that tune what this store does not have, like the flags without effect.
const STORE_GATES_WITHOUT_EFFECT: [&str; 7] = [
    "FastLeaseKeepAlive",
    "LeaseCheckpoint",
    "LeaseCheckpointPersist",
    "NonBlockingDefrag",
    "PriorityRequest",
    "StopGRPCServiceOnDefrag",
    "TxnModeWriteWithSharedBuffer",
];

/// Checks etcd's entries of `--feature-gates`, and returns the others, which are for Kubernetes.
pub(super) fn of_store(
    entries: &[String],
    has_kubernetes: bool,
    findings: &mut Findings,
) -> Vec<String> {
    let mut others = Vec::new();
    for entry in entries.iter().filter(|entry| !entry.is_empty()) {
        let Some((name, "true" | "false")) = entry.split_once('=') else {
            findings.refuse(format!(
                "--feature-gates: {entry:?} is not of the form NAME=true or NAME=false"
            ));
            continue;
        };
        match name.trim() {
            INITIAL_GATE | COMPACT_GATE => {}
            "SetMemberLocalAddr" if entry.ends_with("false") => {}
            name if STORE_GATES_WITHOUT_EFFECT.contains(&name) => {
                findings.warn(format!("--feature-gates: {name} has no effect: the store works otherwise"));
            }
            _ if has_kubernetes => others.push(entry.clone()),
            name => findings.refuse(format!(
                "--feature-gates: the store has no feature gate {name}. It has {INITIAL_GATE} and {COMPACT_GATE}"
            )),
        }
    }
    others
}

pub(super) fn api(
    flags: &ServeFlags,
    feature_gates: Vec<String>,
    findings: &mut Findings,
) -> Checked<Api> {
    let release = flags.api.emulated_version.given();
    if let Some(warning) = flags.api.emulated_version.warning() {
        findings.warn(format!("--emulated-version: {warning}"));
    }
    let runtime_config =
        runtime_config(flags, findings).map_err(|it| format!("--runtime-config: {it}"));
    let runtime_config = findings.take(runtime_config);
    let gates = findings.take(gates_of_some_release(release, &feature_gates))?;
    let features = Features { gates, allow_privileged: flags.api.allow_privileged };
    // Until the cluster's release is known, admission manifests may use all that it could have.
    let (newest, _) =
        findings.take(Gates::read(release.unwrap_or(Release::NEWEST), &feature_gates))?;
    let of_manifests = Features { gates: newest, ..Features::default() };
    let admission = findings.take(Api::read_admission(&flags.admission, features, of_manifests));
    let options = ApiOptions {
        features,
        runtime_config: runtime_config?,
        profiling: flags.api.profiling,
        object_bytes: Some(flags.store.bounds.max_request_bytes),
    };
    let admission_flags = flags.admission.clone();
    Some(Api { release, options, admission: admission?, feature_gates, admission_flags })
}

/// Without a `release`, the cluster may have any.
fn gates_of_some_release(release: Option<Release>, entries: &[String]) -> Result<Gates, String> {
    Api::gates(release.unwrap_or(Release::DEFAULT), entries).or_else(|error| {
        let mut others = Release::all().filter(|_| release.is_none());
        others.find_map(|other| Api::gates(other, entries).ok()).ok_or(error)
    })
}

fn runtime_config(flags: &ServeFlags, findings: &mut Findings) -> Result<RuntimeConfig, String> {
    let mut entries = flags.api.runtime_config.clone();
    for entry in entries.extract_if(.., |entry| entry.split('=').next() == Some("api/legacy")) {
        findings.warn(format!("--runtime-config: {entry} has no effect, as in kube-apiserver"));
    }
    let config = RuntimeConfig::parse(&entries)?;
    // The schema takes a while to load, which a start otherwise does beside the recovery.
    if entries.is_empty() {
        return Ok(config);
    }
    if let Some(key) = config.unknown_keys(Schema::builtin()).first() {
        return Err(format!(
            "{key:?} is no known API version or resource. Correct it, or remove it"
        ));
    }
    if entries == ["api/all=false"] {
        return Err("api/all=false alone would serve nothing. Turn some versions on".to_owned());
    }
    let setting = |key: &str| entries.iter().rfind(|entry| entry.split('=').next() == Some(key));
    let of_flow_control =
        ["flowcontrol.apiserver.k8s.io/v1", "api/ga", "api/all"].into_iter().find_map(setting);
    match of_flow_control.filter(|entry| entry.ends_with("=false")) {
        Some(entry) if flags.requests.enable_priority_and_fairness => Err(format!(
            "{entry} turns off the API of priority and fairness. Add \
             flowcontrol.apiserver.k8s.io/v1=true, or --enable-priority-and-fairness=false"
        )),
        _ => Ok(config),
    }
}
