//! A quick run of the differential test in `tests/differential`, which sends the same generated requests to
//! kube-apiserver and to Mainstay, which emulates its release.
//!
//! `MAINSTAY_TEST_KUBE_BIN` names the directory of `kube-apiserver`. `MAINSTAY_TEST_SEED` replaces the fixed seed.

use std::process::Command;

use mainstay_tests::{etcd, process, skip};

const WHAT: &str = "differential test against kube-apiserver";
/// Enough for one sequence of every resource.
const REQUESTS: &str = "1500";

#[test]
fn responses_equal_those_of_kube_apiserver() {
    if std::env::var_os("MAINSTAY_TEST_KUBE_BIN").is_none() {
        return skip(WHAT, "MAINSTAY_TEST_KUBE_BIN is not set");
    }
    if !etcd::is_present(WHAT) {
        return;
    }
    let seed = std::env::var("MAINSTAY_TEST_SEED").unwrap_or_else(|_| "1".to_owned());
    let output = Command::new("python3")
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .args(["-B", "-m", "differential", "--seed", &seed, "--requests", REQUESTS, "--mainstay"])
        .arg(process::binary())
        .output()
        .expect("python3 is on PATH");
    let report = String::from_utf8_lossy(&output.stdout);
    println!("{report}");
    assert!(output.status.success(), "{report}{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn both_servers_read_what_the_other_stored() {
    let Some(folder) = std::env::var_os("MAINSTAY_TEST_KUBE_BIN") else {
        return skip("a store shared with kube-apiserver", "MAINSTAY_TEST_KUBE_BIN is not set");
    };
    let output = Command::new("python3")
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .args(["-B", "-m", "differential.shared_store"])
        .arg(process::binary())
        .arg(std::path::Path::new(&folder).join("kube-apiserver"))
        .output()
        .expect("python3 is on PATH");
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{report}{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn versions_webhooks_policies_and_audit_combine_as_in_kube_apiserver() {
    let arguments = ["differential.combinations", "--seed=1", "--sequences=20"];
    compare("features in combination against kube-apiserver", &arguments);
}

#[test]
fn users_paths_and_connections_are_treated_as_in_kube_apiserver() {
    let seed = std::env::var("MAINSTAY_TEST_SEED").unwrap_or_else(|_| "1".to_owned());
    let mut arguments = vec!["differential.edge", "--seed", &seed];
    match std::env::var_os("MAINSTAY_TEST_SLOW_CLIENTS") {
        Some(_) => arguments.push("--timers"),
        None => arguments.extend(["--requests=600", "--scripts=90"]),
    }
    compare("identity against kube-apiserver", &arguments);
}

#[test]
fn deletions_leave_what_they_leave_under_kube_controller_manager() {
    let seed = std::env::var("MAINSTAY_TEST_SEED").unwrap_or_else(|_| "1".to_owned());
    let arguments = ["differential.controllers", "--seed", &seed, "--graphs=30"];
    compare("controllers against kube-controller-manager", &arguments);
}

/// Runs a Python module that takes both servers as its last arguments.
fn compare(what: &str, arguments: &[&str]) {
    let Some(folder) = std::env::var_os("MAINSTAY_TEST_KUBE_BIN") else {
        return skip(what, "MAINSTAY_TEST_KUBE_BIN is not set");
    };
    if !etcd::is_present(what) {
        return;
    }
    let output = Command::new("python3")
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .args(["-B", "-m"])
        .args(arguments)
        .arg(process::binary())
        .arg(std::path::Path::new(&folder).join("kube-apiserver"))
        .output()
        .expect("python3 is on PATH");
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{report}{}", String::from_utf8_lossy(&output.stderr));
}
