//! Generated certificates, kubeconfigs, join tokens and the rotation of the CA.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_tests::cluster::free_port;
use mainstay_tests::kubectl::Kubectl;
use mainstay_tests::process::{Directory, binary};
use mainstay_tests::tls::Authority;
use mainstay_tests::wait::wait_for;
use serde_json::json;

use super::{ctl, drop_in, has_kubectl, kubectl_with, start};

const SERVE: &str = "serve --listen-client-urls=http://127.0.0.1:0";

fn is_served(kubectl: &Kubectl) -> bool {
    kubectl.run_with(&["auth", "whoami"], "").success
}

#[test]
fn the_serving_certificate_has_every_configured_name() {
    if !has_kubectl("names in the serving certificate") {
        return;
    }
    let directory = Directory::new();
    let flags = "--secure-port=0 --advertise-address=192.0.2.7 --external-hostname=out.example:443 \
                 --tls-san=a.example,2001:db8::1";
    let _server = start(binary(), directory.path(), &format!("{SERVE} {flags}"));
    let kubectl = Kubectl::new(&directory.path().join("mainstay-data"));
    for name in ["192.0.2.7", "out.example", "a.example", "2001:db8::1", "b.example"] {
        let result = kubectl.run_with(&["--tls-server-name", name, "get", "--raw", "/livez"], "");
        assert_eq!(result.success, name != "b.example", "{name}: {}", result.stderr);
    }
}

#[test]
fn issued_credentials_authenticate() {
    if !has_kubectl("issued credentials") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let _server =
        start(binary(), path, &format!("{SERVE} --secure-port=0 --enable-bootstrap-token-auth"));
    let user = |kubeconfig: &str| {
        kubectl_with(path, "client", kubeconfig).json(&["auth", "whoami"])["status"]["userInfo"]
            .clone()
    };
    let jane = user(&ctl(path, "kubeconfig --user jane --group a --group b"));
    assert_eq!(
        (&jane["username"], &jane["groups"]),
        (&json!("jane"), &json!(["a", "b", "system:authenticated"]))
    );
    ctl(path, "components node --node-name one");
    ctl(path, "join-token worker");
    for (file, expected) in [
        ("node/kubelet", "system:node:one"),
        ("node/kube-controller-manager", "system:kube-controller-manager"),
        ("node/kube-scheduler", "system:kube-scheduler"),
        ("node/kube-proxy", "system:kube-proxy"),
        ("worker/bootstrap", "system:bootstrap:"),
    ] {
        let user = user(&std::fs::read_to_string(path.join(format!("{file}.kubeconfig"))).unwrap());
        assert!(user["username"].as_str().unwrap().starts_with(expected), "{file}: {user}");
    }
}

#[test]
fn signing_goes_on_beside_a_controller_manager() {
    if !has_kubectl("signing beside a controller manager") {
        return;
    }
    let directory = Directory::new();
    let server = start(binary(), directory.path(), &format!("{SERVE} --secure-port=0"));
    let kubectl = Kubectl::new(&directory.path().join("mainstay-data"));
    let lease = json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": {"name": "kube-controller-manager", "namespace": "kube-system"},
        "spec": {"holderIdentity": "other", "leaseDurationSeconds": 600, "renewTime": "2090-01-01T00:00:00.000000Z"}});
    kubectl.ok_with(&["create", "-f-"], &lease.to_string());
    wait_for("the pause", || server.stderr().contains("controllers paused"));
    let key = rcgen::KeyPair::generate().unwrap();
    let pem = rcgen::CertificateParams::default().serialize_request(&key).unwrap().pem().unwrap();
    let request = json!({"apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest",
        "metadata": {"name": "a"}, "spec": {"request": STANDARD.encode(pem),
        "signerName": "kubernetes.io/kube-apiserver-client", "usages": ["client auth"]}});
    kubectl.ok_with(&["create", "-f-"], &request.to_string());
    kubectl.ok(&["certificate", "approve", "a"]);
    wait_for("the certificate", || {
        kubectl.json(&["get", "csr", "a"])["status"]["certificate"].is_string()
    });
}

#[test]
fn an_unknown_ca_is_not_published_and_expiry_is_reported() {
    if !has_kubectl("an unknown CA") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let port = free_port();
    drop_in::prepare(path);
    let expired = Authority::new("other").sign_user("old", &[], 2001).certificate;
    let own = std::fs::read_to_string(path.join("ca.crt")).unwrap();
    std::fs::write(path.join("clients.crt"), own + &expired).unwrap();
    let flags =
        "--tls-cert-file=server.crt --tls-private-key-file=server.key --client-ca-file=clients.crt";
    let server = start(binary(), path, &format!("{SERVE} --secure-port={port} {flags}"));
    let kubectl = drop_in::admin(path, port, "ca.crt");
    wait_for("the controllers", || kubectl.run_with(&["get", "sa", "default"], "").success);
    assert_eq!(kubectl.ok(&["get", "configmaps", "-o", "name"]), "");
    wait_for("the warning", || server.stderr().contains("in clients.crt expired on 2001-12-31"));
}

#[test]
fn credentials_work_across_one_step_of_a_rotation_and_not_across_all() {
    if !has_kubectl("CA rotation") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let line = format!("{SERVE} --secure-port={}", free_port());
    let mut server = start(binary(), path, &line);
    let first = kubectl_with(path, "first", &ctl(path, "kubeconfig --user a"));
    for step in ["start", "switch", "finish"] {
        let before = kubectl_with(path, step, &ctl(path, "kubeconfig --user a"));
        ctl(path, &format!("ca rotate {step}"));
        server.kill();
        server = start(binary(), path, &line);
        assert!(is_served(&before), "{step}");
        assert!(is_served(&Kubectl::new(&path.join("mainstay-data"))), "{step}");
    }
    let authority =
        format!("--certificate-authority={}", path.join("mainstay-data/pki/ca.crt").display());
    let error = first.fails(&[&authority, "get", "--raw", "/api"], "");
    assert!(
        error.contains("unknown certificate authority") || error.contains("logged in"),
        "{error}"
    );
}
