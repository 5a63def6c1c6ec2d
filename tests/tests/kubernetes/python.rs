//! Tests the Kubernetes API with the Python package `kubernetes`, in a virtual environment.

use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::python;

fn left_out(reason: &str) {
    mainstay_tests::skip("the Python package kubernetes", reason);
}

#[test]
fn what_programs_in_python_do() {
    let python = match python::interpreter("kubernetes", "kubernetes.informer") {
        Ok(python) => python,
        Err(reason) => return left_out(&reason),
    };
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let kubeconfig = directory.path().join("admin.kubeconfig");
    let kubeconfig = kubeconfig.to_str().expect("a path in letters");
    assert_eq!(python::run(&python, "kubernetes_check.py", &[kubeconfig, &server.etcd]), 7);
}
