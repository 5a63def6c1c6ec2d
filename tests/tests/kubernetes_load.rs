//! Every built-in load of `mainstay-bench kube` against a real server: no request fails, and what is
//! measured is told by kind.

use std::process::Command;

use mainstay_tests::process::{Directory, Mainstay, mainstay_bench};
use serde_json::Value;

#[test]
fn every_mix_runs_without_errors() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let json = directory.path().join("figures.json");
    for (mix, parts) in [
        ("lease", &["lease"][..]),
        ("node-status", &["node-status"]),
        ("events", &["event"]),
        ("event-repeats", &["event-repeat"]),
        ("lease-watched-protobuf", &["lease"]),
        ("configmap", &["configmap"]),
        ("get", &["get"]),
        ("list", &["list"]),
        ("pods", &["pod-bind", "pod-create", "pod-delete", "pod-status"]),
        ("nodes", &["lease"]),
        ("watch", &["configmap"]),
    ] {
        let output = Command::new(mainstay_bench())
            .args(["kube", "--quiet", "--clients=4", "--objects=8", "--duration=1s"])
            .args(["--warmup=0s", "--mix", mix, "--json"])
            .arg(&json)
            .env("KUBECONFIG", directory.path().join("admin.kubeconfig"))
            .output()
            .expect("mainstay-bench runs");
        let said = String::from_utf8_lossy(&output.stdout);
        let complained = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{mix}: {said} {complained}");
        let figures = std::fs::read(&json).expect("figures were written");
        let figures: Value = serde_json::from_slice(&figures).expect("figures are JSON");
        assert!(figures["operations"].as_u64() > Some(0), "{mix}: {said}");
        for part in parts {
            assert!(figures["parts"][part]["requests"].as_u64() > Some(0), "{mix}: {figures}");
        }
    }
}
