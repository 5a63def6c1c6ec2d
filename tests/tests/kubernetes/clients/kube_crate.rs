//! Tests the Kubernetes API with the `kube` crate and its runtime. Nothing else needs those
//! dependencies, so it is a separate program in `tests/kube-client`.

use std::process::Command;

use mainstay_tests::process::{Directory, Mainstay, client_program};

fn skip(reason: &str) {
    mainstay_tests::skip("the kube crate", reason);
}

#[test]
fn what_operators_in_rust_do() {
    let program = match client_program("kube-client") {
        Ok(program) => program,
        Err(reason) => return skip(&reason),
    };
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let output = Command::new(program)
        .arg(directory.path().join("admin.kubeconfig"))
        .arg(&server.etcd)
        .output()
        .expect("the program runs");
    let printed = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{printed}{errors}");
    assert_eq!(printed.lines().filter(|line| line.starts_with("ok ")).count(), 5, "{printed}");
}
