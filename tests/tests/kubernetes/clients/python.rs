//! Tests the Kubernetes API with the Python package `kubernetes`, in a virtual environment.

use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::python;

fn skip(reason: &str) {
    mainstay_tests::skip("the Python package kubernetes", reason);
}

#[test]
fn what_programs_in_python_do() {
    let python = match python::interpreter("kubernetes", "kubernetes.informer") {
        Ok(python) => python,
        Err(reason) => return skip(&reason),
    };
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let kubeconfig = directory.path().join("admin.kubeconfig");
    let kubeconfig = kubeconfig.to_str().expect("a path in letters");
    assert_eq!(python::run(&python, "kubernetes_check.py", &[kubeconfig, &server.etcd]), 7);
}

#[test]
fn ansible_creates_scales_and_deletes() {
    if std::env::var_os("MAINSTAY_TEST_SLOW_CLIENTS").is_none() {
        return mainstay_tests::skip(
            "Ansible in the long run",
            "MAINSTAY_TEST_SLOW_CLIENTS is not set",
        );
    }
    let python = match python::interpreter("ansible", "ansible, kubernetes") {
        Ok(python) => python,
        Err(reason) => return mainstay_tests::skip("the Python package ansible", &reason),
    };
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let kubeconfig = directory.path().join("admin.kubeconfig");
    assert_eq!(python::run(&python, "ansible_check.py", &[kubeconfig.to_str().unwrap()]), 8);
}
