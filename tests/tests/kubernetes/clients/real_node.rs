//! A cluster with one real node on Mainstay: runs the scripts of `tests/node`.
//!
//! It needs root, the Kubernetes programs in `MAINSTAY_TEST_KUBE_BIN`, and what `tests/node/bed.sh` lists.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;

use mainstay_tests::{process, skip};
use serde_json::Value;

const WHAT: &str = "a real node";
/// The number of `ok` lines that the script prints.
const PARTS: usize = 8;

/// The first requirement that this machine does not meet.
fn missing(path: &OsStr) -> Option<String> {
    let programs = "kubectl kubelet kube-proxy kube-controller-manager kube-scheduler containerd runc iptables ip busybox";
    let exists = |name: &str| env::split_paths(path).any(|directory| directory.join(name).exists());
    if let Some(name) = programs.split(' ').find(|name| !exists(name)) {
        return Some(format!("{name} is not installed"));
    }
    let probe = Command::new("unshare").args(["--net", "--mount", "--cgroup", "true"]).output();
    let may_unshare = probe.is_ok_and(|output| output.status.success());
    (!may_unshare).then(|| "creating namespaces needs root".to_owned())
}

/// Runs a script of `tests/node`, and returns what it prints. `None` if this machine cannot.
fn run(script: &str) -> Option<String> {
    let Some(programs) = env::var_os("MAINSTAY_TEST_KUBE_BIN").map(PathBuf::from) else {
        skip(WHAT, "MAINSTAY_TEST_KUBE_BIN is not set");
        return None;
    };
    // The script finds the programs on PATH, whatever those under test are called.
    let directory = process::Directory::new();
    for (name, program) in [
        ("mainstay", process::binary().canonicalize()),
        ("mainstay-bench", process::mainstay_bench().canonicalize()),
    ] {
        std::os::unix::fs::symlink(program.unwrap(), directory.path().join(name)).unwrap();
    }
    let inherited = env::var_os("PATH").unwrap_or_default();
    let directories =
        [directory.path().to_owned(), programs].into_iter().chain(env::split_paths(&inherited));
    let path = env::join_paths(directories).unwrap();
    if let Some(reason) = missing(&path) {
        skip(WHAT, reason);
        return None;
    }
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("node").join(script);
    let output = Command::new(script).env("PATH", path).output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{printed}{}", String::from_utf8_lossy(&output.stderr));
    Some(printed)
}

#[test]
fn workloads_run_on_a_real_node() {
    let Some(report) = run("check.sh") else { return };
    assert_eq!(report.lines().filter(|line| line.starts_with("ok ")).count(), PARTS, "{report}");
}

/// The requests of each kind that the kubelets of an audit log have sent for one pod's life in a namespace.
fn requests_of_a_pod(audit_log: &str, namespace: &str) -> BTreeMap<String, f64> {
    let requests = audit_log.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let requests =
        Vec::from_iter(requests.filter(|one| one["objectRef"]["namespace"] == namespace));
    let name =
        |request: &Value| request["objectRef"]["name"].as_str().unwrap_or_default().to_owned();
    let pods = |verb: &str| {
        let own = requests
            .iter()
            .filter(|one| one["verb"] == verb && one["objectRef"]["resource"] == "pods");
        BTreeSet::from_iter(own.map(name))
    };
    let started = pods("get");
    let ended = pods("delete");
    assert!(ended.len() >= 3, "only these pods have ended in {namespace}: {ended:?}");
    let mut counts = BTreeMap::new();
    for request in &requests {
        let verb = request["verb"].as_str().unwrap();
        let resource = request["objectRef"]["resource"].as_str().unwrap();
        let name = name(request);
        let pods = match (verb, resource) {
            // An Event's name begins with its pod's.
            (_, "pods" | "events") if ended.contains(name.split('.').next().unwrap()) => {
                ended.len()
            }
            // These do not name their pod. A kubelet of 1.34 also lists what it watches.
            ("create", "serviceaccounts") => started.len(),
            ("watch", "configmaps" | "secrets") if name != "kube-root-ca.crt" => started.len(),
            _ => continue,
        };
        *counts.entry(format!("{verb} {resource}")).or_default() += 1.0 / pods as f64;
    }
    counts
}

#[test]
fn the_simulated_kubelet_sends_the_requests_of_a_real_one() {
    let Some(audit_log) = run("kubelet-load.sh") else { return };
    let real = requests_of_a_pod(&audit_log, "default");
    let simulated = requests_of_a_pod(&audit_log, "mainstay-bench-cluster-1");
    let table = format!("real:      {real:.1?}\nsimulated: {simulated:.1?}");
    println!("{table}");
    assert!(real.keys().eq(simulated.keys()), "{table}");
    let total = |counts: &BTreeMap<String, f64>| counts.values().sum::<f64>();
    for ratio in
        [total(&simulated) / total(&real), simulated["create events"] / real["create events"]]
    {
        assert!((0.75..=1.25).contains(&ratio), "{table}");
    }
}
