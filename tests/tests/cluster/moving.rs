//! Runs the commands of docs/how-to/migration.md as they are written there, and with likely
//! mistakes.

use std::fs;
use std::path::Path;

use mainstay_tests::api::ApiServer;
use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::migration::text;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::{self, Authority, Identity};
use serde_json::json;

use crate::keys::{WARNING, section};
use crate::runbook::{blocks, run, shell};
use crate::support::{get, wait_for};

const PAGE: &str = include_str!("../../../docs/how-to/migration.md");
const PORTS: &str = "--secure-port=0 --listen-client-urls=http://127.0.0.1:0";

/// RSA keys in PKCS #1, as kubeadm writes them.
const KUBEADM_KEYS: &str = r#"cd "$PKI"
openssl genrsa -traditional -out ca.key 2048
openssl genrsa -traditional -out sa.key 2048
openssl req -x509 -new -key ca.key -subj /CN=kubernetes -days 3650 -out ca.crt"#;

/// An etcd with TLS and a Kubernetes cluster's data. Returns a service account's token too.
fn old_cluster(old: &Path) -> (Etcd, String) {
    let pki = old.join("pki");
    fs::create_dir_all(pki.join("etcd")).unwrap();
    run(KUBEADM_KEYS, &[("PKI", text(&pki))]).unwrap();
    let authority = Authority::new("etcd-ca");
    let etcd = Etcd::start_with_tls(
        &pki.join("etcd"),
        &authority,
        &authority.sign("etcd", &["127.0.0.1"], 1),
    );
    let client = authority.sign("client", &[], 2);
    fs::write(pki.join("apiserver-etcd-client.crt"), client.certificate).unwrap();
    fs::write(pki.join("apiserver-etcd-client.key"), client.key).unwrap();
    let flags = format!(
        "--etcd-cafile={0}/etcd/ca.crt --etcd-certfile={0}/apiserver-etcd-client.crt \
         --etcd-keyfile={0}/apiserver-etcd-client.key --service-cluster-ip-range=10.96.0.0/12",
        pki.display()
    );
    let flags: Vec<&str> = flags.split(' ').collect();
    let server = Mainstay::apiserver(old, &format!("https://{}", etcd.address), &flags);
    let mut api = ApiServer::of(&server, old).connect();
    let accounts = "/api/v1/namespaces/default/serviceaccounts";
    api.create(accounts, &json!({"metadata": {"name": "robot"}}));
    let token = api.create(&format!("{accounts}/robot/token"), &json!({"spec": {}}));
    assert!(!server.stderr().contains(WARNING));

    // Another API server is started on that etcd, without the cluster's keys.
    let flags = [&flags[..], &["--controllers=-*"]].concat();
    let other =
        Mainstay::apiserver(&old.join("other"), &format!("https://{}", etcd.address), &flags);
    wait_for("its warning", || other.stderr().contains(WARNING));
    (etcd, token["status"]["token"].as_str().unwrap().to_owned())
}

/// Checks that the old cluster's administrator, token and Service range are in effect.
fn assert_same_cluster(server: &Mainstay, old: &Path, token: &str) {
    let mut api = ApiServer::of(server, old).connect();
    let review = json!({"spec": {"token": token}});
    let review = api.create("/apis/authentication.k8s.io/v1/tokenreviews", &review);
    assert_eq!(review["status"]["user"]["username"], "system:serviceaccount:default:robot");
    let service = json!({"metadata": {"generateName": "a"}, "spec": {"ports": [{"port": 80}]}});
    let service = api.create("/api/v1/namespaces/default/services", &service);
    let address: std::net::Ipv4Addr =
        service["spec"]["clusterIP"].as_str().unwrap().parse().unwrap();
    assert_eq!(address.to_bits() >> 20, 0x0a6, "{address} is not in 10.96.0.0/12");

    // Pods reach the server by the address of the stored Service.
    let read = |name: &str| fs::read_to_string(old.join("pki").join(name)).unwrap();
    let admin = Identity { certificate: read("admin.crt"), key: read("admin.key") };
    let address = api.peer_address().to_string();
    wait_for("the certificate names 10.96.0.1", || {
        let (_, served) = tls::get(&address, "/livez", &read("ca.crt"), Some(&admin)).unwrap();
        served.windows(6).any(|name| name == [0x87, 4, 10, 96, 0, 1])
    });
    assert!(!server.stderr().contains(WARNING), "{}", server.stderr());
}

#[test]
fn a_cluster_moves_in_and_out_with_its_keys() {
    if !etcd::is_present("the migration runbook") {
        return;
    }
    let scripts: Vec<&str> = blocks(PAGE).into_iter().map(|(_, script)| script).collect();
    let [import, serve, go_back, inspect] = scripts[..] else { panic!("a command is not run") };
    let directory = Directory::new();
    let [old, new, keyless] = ["old", "new", "keyless"].map(|name| directory.path().join(name));
    let (etcd, token) = old_cluster(&old);
    let url = format!("https://{}", etcd.address);
    let pki = old.join("pki");
    let variables =
        |data| [("ETCD", &url[..]), ("PKI", text(&pki)), ("DATA_DIR", data), ("FLAGS", PORTS)];
    let start = |data| Mainstay::spawn(shell(&format!("exec {serve}"), &variables(data)));
    let with_keys = |flag: &str| import.replace(r#"--keys "$PKI""#, flag);

    let mixed = old.join("mixed");
    fs::create_dir(&mixed).unwrap();
    for (from, to) in [("ca.crt", "ca.crt"), ("sa.key", "ca.key"), ("sa.key", "sa.key")] {
        fs::copy(pki.join(from), mixed.join(to)).unwrap();
    }
    for (flag, expected) in [
        (r#"--keys "$PKI/etcd""#, "has no ca.key and no sa.key"),
        (r#"--keys "$PKI/absent""#, "has no ca.crt"),
        (r#"--keys "$PKI/../mixed""#, "ca.key is not the key of"),
    ] {
        let error = run(&with_keys(flag), &variables(text(&new))).unwrap_err();
        assert!(error.contains(expected) && !new.exists(), "{flag}: {error}");
    }
    let output = run(import, &variables(text(&new))).unwrap();
    assert!(!output.contains("warning"), "{output}");
    assert!(run(import, &variables(text(&new))).unwrap_err().contains("is not empty"));
    let output = run(&with_keys(""), &variables(text(&keyless))).unwrap();
    assert!(output.contains("came without its certificate authority"), "{output}");
    etcd.stop();

    let server = start(text(&new));
    assert_same_cluster(&server, &old, &token);
    assert!(run(go_back, &variables(text(&new))).unwrap_err().contains("in use"));
    assert!(server.stop().success());
    run(inspect, &variables(text(&new))).unwrap();
    run(go_back, &variables(text(&new))).unwrap();
    let etcd = Etcd::start(&new.with_extension("etcd"));
    assert!(get(&etcd.address, "/registry/serviceaccounts/default/robot").is_some());

    let server = start(text(&keyless));
    wait_for("the warning", || server.stderr().contains(WARNING));
    assert!(server.stop().success());
    section("Missing keys", &keyless, &pki).unwrap();
    assert_same_cluster(&start(text(&keyless)), &old, &token);
}
