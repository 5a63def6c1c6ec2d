//! The etcd API over TLS, with generated and supplied certificates.

use std::path::Path;
use std::process::Command;

use mainstay_tests::api::ApiServer;
use mainstay_tests::etcdctl::{self, Etcdctl};
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::raw;

fn flags(directory: &Path, client: Option<&str>) -> Vec<String> {
    let file = |name: &str| directory.join("pki").join(name).display().to_string();
    let mut flags = vec![format!("--cacert={}", file("ca.crt"))];
    if let Some(client) = client {
        flags.push(format!("--cert={}", file(&format!("{client}.crt"))));
        flags.push(format!("--key={}", file(&format!("{client}.key"))));
    }
    flags
}

#[test]
fn tls_with_generated_certificates() {
    if !etcdctl::is_present() {
        etcdctl::skipped("TLS");
        return;
    }
    let directory = Directory::new();
    let listen = "--listen-client-urls=https://127.0.0.1:0";
    let server = Mainstay::store(directory.path(), &["--cores=2", listen]);
    let etcdctl = Etcdctl::new(&format!("https://{}", server.etcd));
    let trusting = etcdctl.clone().with(flags(directory.path(), None));
    assert_eq!(trusting.ok(&["put", "k", "v"]), "OK\n");
    let mut watch = trusting.start(&["watch", "k", "--rev=1"]);
    assert_eq!(watch.next(3), "PUT|k|v");
    let short = vec!["--command-timeout=2s".to_owned(), "--dial-timeout=2s".to_owned()];
    etcdctl.clone().with(short.clone()).fails(&["get", "k"]);
    drop(watch);
    assert!(server.stop().success());

    // Restart with the same certificates, this time requiring client certificates.
    let authority = format!("--trusted-ca-file={}/pki/ca.crt", directory.path().display());
    for client_auth_flag in ["--client-cert-auth", &authority] {
        let server = Mainstay::store(directory.path(), &["--cores=2", listen, client_auth_flag]);
        let etcdctl = Etcdctl::new(&format!("https://{}", server.etcd));
        let admin = etcdctl.clone().with(flags(directory.path(), Some("admin")));
        assert_eq!(admin.ok(&["get", "k"]), "k\nv\n", "{client_auth_flag}");
        for others in [flags(directory.path(), None), flags(directory.path(), Some("apiserver"))] {
            etcdctl.clone().with([others, short.clone()].concat()).fails(&["get", "k"]);
        }
        assert!(server.stop().success());
    }
}

#[test]
fn invalid_certificates_fail_at_startup() {
    let directory = Directory::new();
    let file = directory.path().join("nonsense.pem");
    std::fs::write(&file, "nonsense").expect("a file");
    let file = file.display().to_string();
    let data = directory.path().join("data").display().to_string();
    for (flags, expected) in [
        (vec!["--cert-file", &file, "--key-file", &file], "no certificate in it"),
        (
            vec!["--cert-file", "/no/such", "--key-file", &file],
            "--cert-file: /no/such: No such file",
        ),
        (vec!["--trusted-ca-file", &file], "--trusted-ca-file: "),
        (vec!["--cert-file", &file], "--key-file"),
    ] {
        let output = Command::new(binary())
            .args(["store", "--data-dir", &data, "--listen-client-urls=https://127.0.0.1:0"])
            .args(&flags)
            .output()
            .expect("it runs");
        let printed = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success(), "{flags:?}");
        assert!(printed.contains(expected), "{flags:?}: {printed}");
    }
}

#[test]
fn pings_are_limited_only_where_etcd_limits_them_or_the_operator_asks() {
    for (flag, is_limited) in [
        ("--log-level=info", false),
        ("--grpc-keepalive-min-time=5s", true),
        ("--listen-client-http-urls=https://127.0.0.1:0", true),
    ] {
        let directory = Directory::new();
        let listen = "--listen-client-urls=https://127.0.0.1:0";
        let server = Mainstay::store(directory.path(), &["--cores=1", listen, flag]);
        let mut client = ApiServer::at(&server.etcd, directory.path()).connect();
        client
            .send([&b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"[..], &raw::settings(&[])].concat())
            .unwrap();
        client.send(raw::frame(raw::kind::PING, 0, 0, &[0; 8]).repeat(10)).unwrap();
        let kinds = std::iter::from_fn(|| {
            let head = client.receive(9).ok()?;
            client.receive(head[2].into()).ok().map(|_| head[3])
        });
        let acknowledged = kinds.filter(|kind| *kind == raw::kind::PING).take(10).count();
        assert_eq!(acknowledged, if is_limited { 3 } else { 10 }, "{flag}");
    }
}
