//! A cluster with one real node on Mainstay: runs `tests/node/check.sh`.
//!
//! It needs root, the Kubernetes programs in `MAINSTAY_TEST_KUBE_BIN`, and what `tests/node/bed.sh` lists.

use std::env;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;

use mainstay_tests::{process, skip};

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

#[test]
fn workloads_run_on_a_real_node() {
    let Some(programs) = env::var_os("MAINSTAY_TEST_KUBE_BIN").map(PathBuf::from) else {
        return skip(WHAT, "MAINSTAY_TEST_KUBE_BIN is not set");
    };
    // The script finds the server on PATH, whatever the binary under test is called.
    let directory = process::Directory::new();
    std::os::unix::fs::symlink(
        process::binary().canonicalize().unwrap(),
        directory.path().join("mainstay"),
    )
    .unwrap();
    let inherited = env::var_os("PATH").unwrap_or_default();
    let directories =
        [directory.path().to_owned(), programs].into_iter().chain(env::split_paths(&inherited));
    let path = env::join_paths(directories).unwrap();
    if let Some(reason) = missing(&path) {
        return skip(WHAT, reason);
    }
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("node/check.sh");
    let output = Command::new(script).env("PATH", path).output().unwrap();
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{report}{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(report.lines().filter(|line| line.starts_with("ok ")).count(), PARTS, "{report}");
}
