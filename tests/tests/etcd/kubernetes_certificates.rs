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
    let mut parameters = CertificateParams::default();
    let key = KeyPair::generate().unwrap();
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
fn only_masters_are_admitted_unless_the_ca_is_named() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("Kubernetes certificates on an etcd listener");
    }
    let directory = Directory::new();
    let data = directory.path();
    let listen = "--listen-client-urls=https://127.0.0.1:0";
    let start = |flag: &str| Mainstay::store(data, &[FLAGS[0], FLAGS[1], listen, flag]);
    let client = |server: &Mainstay, group| {
        Etcdctl::new(&format!("https://{}", server.etcd)).with(certificate(data, group))
    };
    let server = start("--client-cert-auth");
    let [admin, user] = ["system:masters", "developers"].map(|group| client(&server, group));
    admin.ok(&["put", SECRET, "value"]);
    let snapshot = data.join("snapshot").display().to_string();
    let assert_refused = || {
        for command in [
            &["get", SECRET][..],
            &["put", "own", "value"],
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
    assert_refused();
    set_up(&admin);
    assert_refused();
    assert!(server.stop().success());

    let server = start(&format!("--trusted-ca-file={}/pki/ca.crt", data.display()));
    assert!(client(&server, "developers").ok(&["get", SECRET]).contains("value"));
}

#[test]
fn the_commands_of_the_banner_can_be_pasted() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("the banner's command");
    }
    let directory = Directory::new();
    let data = directory.path().join("My Projects (Ann's)");
    for line in [
        "store --listen-client-urls=https://127.0.0.1:0",
        "store --listen-client-urls=https://127.0.0.1:0 --client-cert-auth",
        "store --listen-client-urls=https://0.0.0.0:0 --require-etcd-certificate=always",
        "serve --listen-client-urls=https://127.0.0.1:0 --secure-port=0",
        "serve --listen-client-urls=http://127.0.0.1:0 --secure-port=0",
    ] {
        let mut server = Command::new(binary());
        server.args(line.split(' ')).arg("--data-dir").arg(&data);
        let mut server = server.stdout(Stdio::piped()).spawn().unwrap();
        let banner = BufReader::new(server.stdout.take().unwrap()).lines().map_while(Result::ok);
        let mut script = String::new();
        for command in banner.skip_while(|line| line != "Try:").skip(1) {
            script += &command.replace("kubectl get namespaces", r#"test -s "$KUBECONFIG""#);
            script += "\n";
            if command.contains("etcdctl") {
                break;
            }
        }
        let mut shell = Command::new("sh");
        let output = shell.args(["-ec", &script]).env("ETCDCTL_CERT", "stale").output().unwrap();
        server.kill().unwrap();
        server.wait().unwrap();
        assert!(
            script.contains("etcdctl") && output.status.success(),
            "{line}: {script}{output:?}"
        );
    }
}
