//! The package's configuration closes the default etcd listener, unless it was open before.

use std::path::Path;
use std::process::Command;

use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::wait::wait_for;

const CONFIGURATION: &str = include_str!("../../../tools/packaging/mainstay.yaml");

/// A server on the default ports, in a network namespace of its own.
fn start(data: &Path, flags: &[&str]) -> Mainstay {
    let mut command = Command::new("unshare");
    command.args(["--net", "sh", "-c", r#"ip link set lo up && exec "$@""#, "sh"]).arg(binary());
    command.arg("serve").arg("--data-dir").arg(data).args(flags);
    Mainstay::spawn(command)
}

/// Whether the server's etcd API responds to curl with this certificate, if any.
fn serves(server: &Mainstay, scheme: &str, certificate: Option<&Path>) -> bool {
    let mut curl = Command::new("nsenter");
    curl.args(["--net", "--target", &server.pid().to_string()]);
    curl.args(["curl", "-qksf", "--noproxy", "*", "-m20"]);
    if let Some(path) = certificate {
        curl.arg("--cert").arg(path).arg("--key").arg(path.with_extension("key"));
    }
    curl.arg(format!("{scheme}://127.0.0.1:2379/version")).output().unwrap().status.success()
}

#[test]
fn new_installations_require_a_certificate_and_upgraded_ones_warn() {
    let probe = Command::new("unshare").args(["--net", "ip", "link", "set", "lo", "up"]).output();
    if !probe.is_ok_and(|probe| probe.status.success()) {
        return mainstay_tests::skip("the packaged listener", "cannot create a network namespace");
    }
    let directory = Directory::new();
    let [new, upgraded] = ["new", "upgraded"].map(|name| directory.path().join(name));
    // The test chooses the data directory.
    let file = directory.path().join("mainstay.yaml");
    std::fs::write(&file, CONFIGURATION.replace("\ndata-dir:", "\n#data-dir:")).unwrap();
    let packaged = ["--config-file", file.to_str().unwrap()];
    let assert_closed = |server: Mainstay, data: &Path| {
        assert!(serves(&server, "https", Some(&data.join("etcd-pki/client.crt"))));
        assert!(!serves(&server, "https", Some(&data.join("pki/admin.crt"))), "the cluster's CA");
        assert!(!serves(&server, "https", None) && !serves(&server, "http", None));
    };
    for _ in 0..2 {
        assert_closed(start(&new, &packaged), &new);
    }

    drop(start(&upgraded, &[]));
    let server =
        start(&upgraded, &[&packaged[..], &["--listen-peer-urls=http://0.0.0.0:2380"]].concat());
    assert!(serves(&server, "http", None));
    for warning in ["--require-etcd-certificate=always", "http://0.0.0.0:2380 is plain HTTP"] {
        wait_for(warning, || server.stderr().contains(warning));
    }
    drop(server);
    assert_closed(start(&upgraded, &["--require-etcd-certificate=always"]), &upgraded);
}
