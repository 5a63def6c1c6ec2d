//! Runs every built-in `mainstay-bench kube` workload against a real server. No request may fail,
//! and results must be reported per request kind.

use std::process::Command;

use mainstay_tests::process::{Directory, Mainstay, binary, mainstay_bench};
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
        ("page", &["page"]),
        ("list-gzip", &["list"]),
        ("list-node", &["list"]),
        ("list-label", &["list"]),
        ("list-metadata", &["list"]),
        ("list-stream", &["list"]),
        ("table", &["list"]),
        ("kubelets", &["lease"]),
        ("pods", &["pod-bind", "pod-create", "pod-delete", "pod-status"]),
        ("nodes", &["lease"]),
        ("watch", &["configmap"]),
        ("pod-create", &["create"]),
        ("pod-watch", &["patch"]),
        ("apply-deployment", &["apply"]),
        ("apply-custom", &["apply"]),
        ("pods-table", &["list"]),
        ("lease-rebuilt", &["update"]),
    ] {
        let output = Command::new(mainstay_bench())
            .args(["kube", "--quiet", "--clients=4", "--objects=8", "--duration=1s"])
            .args(["--warmup=0s", "--mix", mix, "--json"])
            .arg(&json)
            .env("KUBECONFIG", directory.path().join("admin.kubeconfig"))
            .output()
            .expect("mainstay-bench runs");
        let printed = String::from_utf8_lossy(&output.stdout);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{mix}: {printed} {errors}");
        let figures = std::fs::read(&json).expect("figures were written");
        let figures: Value = serde_json::from_slice(&figures).expect("figures are JSON");
        assert!(figures["operations"].as_u64() > Some(0), "{mix}: {printed}");
        for part in parts {
            assert!(figures["parts"][part]["requests"].as_u64() > Some(0), "{mix}: {figures}");
        }
    }
}

#[test]
fn a_simulated_cluster_loses_no_event_and_leaves_nothing_behind() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    for (shape, identity, scenario) in [
        ("light", "certificates", "steady"),
        ("rollouts", "impersonation", "relist"),
        ("load-test", "impersonation", "relist"),
    ] {
        let output = Command::new(mainstay_bench())
            .args(["cluster", "--nodes=5", "--duration=2s", "--warmup=0s", "--pod-churn=400"])
            .args(["--lease-interval=1s", "--status-interval=2s", "--endpoint-interval=1s"])
            .args(["--request-slo=20s", "--watch-slo=20s"])
            .args(["--shape", shape, "--identity", identity, "--scenario", scenario])
            .env("KUBECONFIG", directory.path().join("admin.kubeconfig"))
            .output()
            .expect("mainstay-bench runs");
        let printed = [output.stdout, output.stderr].concat();
        let printed = String::from_utf8_lossy(&printed);
        assert!(output.status.success() && printed.contains("pod startup"), "{printed}");
        assert!(!printed.contains("may be left on the server"), "{printed}");
    }
}

#[test]
fn clients_that_are_nodes_have_the_rights_of_nodes() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let mix = directory.path().join("mix.json");
    std::fs::write(&mix, r#"{"name": "m", "actions": {"get-pod": 1}, "as_nodes": true}"#).unwrap();
    let output = Command::new(mainstay_bench())
        .args(["kube", "--quiet", "--clients=2", "--duration=1s", "--warmup=0s", "--mix"])
        .arg(&mix)
        .env("KUBECONFIG", directory.path().join("admin.kubeconfig"))
        .output()
        .expect("mainstay-bench runs");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(!output.status.success() && printed.contains("is forbidden"), "{printed}");
}

#[test]
fn starts_are_timed_without_leases_and_with_them() {
    let directory = Directory::new();
    let output = Command::new(mainstay_bench())
        .args(["start", "--leases=100", "--rounds=1", "--mainstay-bin"])
        .arg(binary())
        .arg("--directory")
        .arg(directory.path())
        .output()
        .expect("mainstay-bench runs");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && printed.contains("100 Leases, after a kill"), "{printed}");
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 0, "something was left");
}
