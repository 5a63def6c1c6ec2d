//! Tests the etcd API with the `etcd-client` crate. It needs `protoc` to build, so it is a separate
//! program in `tests/etcd-client`.

use std::process::{Command, Stdio};

use mainstay_tests::process::{Directory, Mainstay, client_program};

fn skip(reason: &str) {
    mainstay_tests::skip("the etcd-client crate", reason);
}

fn has_protoc() -> bool {
    let protoc = std::env::var_os("PROTOC").unwrap_or_else(|| "protoc".into());
    Command::new(protoc).arg("--version").stdout(Stdio::null()).status().is_ok()
}

#[test]
fn everything_the_client_offers() {
    if !has_protoc() {
        return skip("protoc is not on PATH (Debian: apt-get install protobuf-compiler)");
    }
    let program = match client_program("etcd-client") {
        Ok(program) => program,
        Err(reason) => return skip(&reason),
    };
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    let output = Command::new(program).arg(&server.etcd).output().expect("the program runs");
    let printed = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{printed}{errors}");
    assert_eq!(printed.lines().filter(|line| line.starts_with("ok ")).count(), 17, "{printed}");
}
