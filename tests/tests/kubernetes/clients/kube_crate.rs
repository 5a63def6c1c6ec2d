//! Tests the Kubernetes API with the `kube` crate and its runtime. Nothing else needs those
//! dependencies, so it is a separate program in `tests/kube-client`.

use std::path::Path;
use std::process::Command;

use mainstay_tests::process::{Directory, Mainstay};

fn skip(reason: &str) {
    mainstay_tests::skip("the kube crate", reason);
}

#[test]
fn what_operators_in_rust_do() {
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("kube-client");
    // Build inside the workspace's target directory, so that it is cached with it.
    let test = std::env::current_exe().expect("a test has a path");
    let target = test.ancestors().nth(3).expect("a target directory").join("kube-client");
    let cargo = |command: &str| {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.arg(command).arg("--quiet").arg("--locked").current_dir(&program);
        cargo.env("CARGO_TARGET_DIR", &target);
        cargo
    };
    if !cargo("fetch").status().expect("cargo runs").success() {
        return skip("its crates can't be fetched");
    }
    assert!(cargo("build").status().expect("cargo runs").success(), "it does not build");
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let output = Command::new(target.join("debug/kube-client-check"))
        .arg(directory.path().join("admin.kubeconfig"))
        .arg(&server.etcd)
        .output()
        .expect("the program runs");
    let printed = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{printed}{errors}");
    assert_eq!(printed.lines().filter(|line| line.starts_with("ok ")).count(), 5, "{printed}");
}
