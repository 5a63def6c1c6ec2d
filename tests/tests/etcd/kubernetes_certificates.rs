//! What a certificate of the Kubernetes CA may do on an etcd listener.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use mainstay_tests::etcdctl::{self, Etcdctl};
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::users::{FLAGS, set_up};
use rcgen::{CertificateParams, DnType, Issuer, KeyPair};

const SECRET: &str = "/registry/secrets/default/password";

/// Signs a certificate for the Kubernetes user `root` in `group`, and returns etcdctl's flags for it.
fn certificate(data: &Path, group: &str) -> Vec<String> {
    let read = |name| std::fs::read_to_string(data.join("pki").join(name)).unwrap();
    let issuer =
        Issuer::from_ca_cert_pem(&read("ca.crt"), KeyPair::from_pem(&read("ca.key")).unwrap());
    let (mut parameters, key) = (CertificateParams::default(), KeyPair::generate().unwrap());
    parameters.distinguished_name.push(DnType::CommonName, "root");
    parameters.distinguished_name.push(DnType::OrganizationName, group);
    let signed = parameters.signed_by(&key, &issuer.unwrap()).unwrap();
    let write = |(flag, pem): (&str, String)| {
        let file = data.join("pki").join(format!("{group}.{flag}"));
        std::fs::write(&file, pem).unwrap();
        format!("--{flag}={}", file.display())
    };
    [("cacert", read("ca.crt")), ("cert", signed.pem()), ("key", key.serialize_pem())]
        .map(write)
        .into()
}

#[test]
fn only_masters_reach_kubernetes_data_unless_the_ca_is_named() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("Kubernetes certificates on an etcd listener");
    }
    let directory = Directory::new();
    let (data, listen) = (directory.path(), "--listen-client-urls=https://127.0.0.1:0");
    let start = |flag: &str| Mainstay::store(data, &[FLAGS[0], FLAGS[1], listen, flag]);
    let client = |server: &Mainstay, group| {
        Etcdctl::new(&format!("https://{}", server.etcd)).with(certificate(data, group))
    };
    let server = start("--client-cert-auth");
    let [admin, user] = ["system:masters", "developers"].map(|group| client(&server, group));
    admin.ok(&["put", SECRET, "value"]);
    let snapshot = data.join("snapshot").display().to_string();
    let assert_restricted = || {
        user.ok(&["put", "own", "value"]);
        for command in [
            &["get", SECRET][..],
            &["get", "--prefix", ""],
            &["del", SECRET],
            &["watch", SECRET],
            &["snapshot", "save", &snapshot],
            &["compaction", "2"],
            &["role", "add", "mine"],
        ] {
            let printed = user.run_with(command, "");
            let text = printed.stdout + &printed.stderr;
            assert!(text.contains("system:masters"), "{command:?}: {text}");
        }
    };
    assert_restricted();
    set_up(&admin);
    assert_restricted();
    assert!(user.ok(&["--user=root:rp", "get", SECRET]).contains("value"));
    assert!(server.stop().success());

    let server = start(&format!("--trusted-ca-file={}/pki/ca.crt", data.display()));
    assert!(client(&server, "developers").ok(&["get", SECRET]).contains("value"));
}

#[test]
fn every_key_that_a_server_writes_for_itself_is_closed_to_other_users() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("Kubernetes certificates on an etcd listener");
    }
    let directory = Directory::new();
    let (data, port) = (directory.path().join("data"), mainstay_tests::cluster::free_port());
    let flags = [
        &format!("--listen-peer-urls=https://127.0.0.1:{port}"),
        &format!("--backup-dir={}/backups", directory.path().display()),
        "--cluster-init",
        "--join-port=0",
        "--backup-archive",
        "--etcd-compaction-interval=100ms",
    ];
    let server = Mainstay::serve(&data, &flags);
    let list = ["get", "--prefix", "--keys-only", ""];
    let keys = mainstay_tests::wait::wait_for("the server's keys", || {
        let keys = Etcdctl::new(&server.etcd).ok(&list);
        ["/mainstay/", "compact_rev_key"].iter().all(|key| keys.contains(key)).then_some(keys)
    });
    assert!(server.stop().success());
    let flags = ["--listen-client-urls=https://127.0.0.1:0", "--client-cert-auth"];
    let server = Mainstay::store(&data, &flags);
    let user =
        Etcdctl::new(&format!("https://{}", server.etcd)).with(certificate(&data, "developers"));
    for key in keys.split_whitespace().filter(|key| !key.starts_with("/registry/")) {
        assert!(user.run_with(&["put", key, "x"], "").stderr.contains("system:masters"), "{key}");
    }
    assert!(!user.run_with(&["get", "--prefix", "/mainstay/"], "").success);
}

#[test]
fn trusting_the_ca_of_kubernetes_users_causes_a_warning() {
    let (directory, other) = (Directory::new(), Directory::new());
    let warns = |data: &Path, flag: &str| {
        let server = Mainstay::serve(data, &["--listen-client-urls=https://127.0.0.1:0", flag]);
        server.stderr().contains("give etcd a CA of its own")
    };
    assert!(!warns(directory.path(), "--client-cert-auth"));
    let trusted = format!("--trusted-ca-file={}/pki/ca.crt", directory.path().display());
    assert!(warns(directory.path(), &trusted));
    assert!(!warns(other.path(), &trusted));

    let peers = trusted.replace("--trusted", "--peer-trusted");
    let server = Mainstay::serve(directory.path(), &[&peers]);
    assert!(server.stderr().contains("give the members a CA of their own"));
}

#[test]
fn a_url_that_needs_no_certificate_causes_a_warning() {
    const HTTPS: &str = "--listen-client-urls=https://127.0.0.1:0";
    const REQUIRE: &str = "--require-etcd-certificate=always";
    let directory = Directory::new();
    let warnings = |flags: &[&str]| {
        // `Mainstay::serve` would add a URL without TLS.
        let mut server = Command::new(binary());
        server.args(["serve", "--secure-port=0", "--data-dir"]).arg(directory.path()).args(flags);
        let log = Mainstay::spawn(server).stderr();
        ["anyone who reaches this URL", "--require-etcd-certificate has no effect"]
            .map(|warning| log.contains(warning))
    };
    assert_eq!(warnings(&[HTTPS]), [true, false]);
    assert_eq!(warnings(&[HTTPS, REQUIRE]), [true, true]);
    assert_eq!(warnings(&[HTTPS, REQUIRE, "--client-cert-auth"]), [false, false]);
    let gateway = "--listen-client-http-urls=http://127.0.0.1:0";
    assert_eq!(warnings(&[HTTPS, "--client-cert-auth", gateway]), [true, false]);
}

#[test]
fn a_peer_url_that_needs_no_certificate_causes_a_warning() {
    let log = |scheme: &str, flags: &[&str]| {
        let url = format!("{scheme}://127.0.0.1:{}", mainstay_tests::cluster::free_port());
        let urls = ["listen", "initial-advertise"].map(|flag| format!("--{flag}-peer-urls={url}"));
        let directory = Directory::new();
        Mainstay::store(directory.path(), &[&[&*urls[0], &urls[1]], flags].concat()).stderr()
    };
    assert!(log("https", &["--peer-auto-tls"]).contains("--peer-auto-tls verifies no member"));
    let closed = ["--listen-client-urls=https://127.0.0.1:0", "--client-cert-auth"];
    assert!(log("http", &closed).contains("is plain HTTP"));
    assert!(!log("http", &[]).contains("is plain HTTP"));
}

#[test]
fn the_banner_has_the_certificates_that_etcdctl_needs() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("the banner's command");
    }
    let directory = Directory::new();
    // The files of an earlier start with the default listener, which these flags do not use.
    std::fs::create_dir(directory.path().join("etcd-pki")).unwrap();
    let unused = ["--client-cert-auth", "--require-etcd-certificate=always"];
    for flags in [&[][..], &["--client-cert-auth"], &unused] {
        let mut server = Command::new(binary());
        server.args(["store", "--listen-client-urls=https://127.0.0.1:0", "--data-dir"]);
        let mut server =
            server.arg(directory.path()).args(flags).stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(server.stdout.take().unwrap()).lines().map_while(Result::ok);
        let output = lines
            .find(|line| line.contains("etcdctl"))
            .map(|line| Command::new("sh").args(["-c", &line]).env("ETCDCTL_API", "3").output());
        server.kill().unwrap();
        server.wait().unwrap();
        let output = output.expect("the banner has a command").unwrap();
        assert!(output.status.success(), "{flags:?}: {output:?}");
    }
}
