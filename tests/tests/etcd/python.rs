//! Tests the etcd API with the Python package `etcd3`, in a virtual environment.

use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::python;

fn skip(reason: &str) {
    mainstay_tests::skip("the Python package etcd3", reason);
}

#[test]
fn everything_the_package_offers() {
    let python = match python::interpreter("etcd3", "etcd3, grpc") {
        Ok(python) => python,
        Err(reason) => return skip(&reason),
    };
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    let (host, port) = server.etcd.rsplit_once(':').expect("an address");
    assert_eq!(python::run(&python, "etcd3_check.py", &[host, port]), 7);
}

#[test]
fn patroni_fails_over() {
    if std::env::var_os("MAINSTAY_TEST_SLOW_CLIENTS").is_none() {
        return mainstay_tests::skip(
            "Patroni in the long run",
            "MAINSTAY_TEST_SLOW_CLIENTS is not set",
        );
    }
    let python = match python::interpreter("patroni", "patroni, psycopg2") {
        Ok(python) => python,
        Err(reason) => return mainstay_tests::skip("the Python package patroni", &reason),
    };
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    assert_eq!(python::run(&python, "patroni_check.py", &[&server.etcd]), 4);
}
