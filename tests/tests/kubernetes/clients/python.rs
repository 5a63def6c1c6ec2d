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
