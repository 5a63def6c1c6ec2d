//! How `--etcd-servers` and `--etcd-prefix` may name an external etcd.

use std::path::Path;
use std::process::Child;

use mainstay_tests::cluster::free_port;
use mainstay_tests::etcdctl::{self, Etcdctl};
use mainstay_tests::kubectl::Kubectl;
use mainstay_tests::process::{Directory, binary};
use mainstay_tests::wait::wait_for;

use super::{command, drop_in, has_kubectl, start};

const STORE: &str = "store --listen-client-urls=http://127.0.0.1:0";
const ENCRYPTION: &str = "kind: EncryptionConfiguration
apiVersion: apiserver.config.k8s.io/v1
resources:
- resources: [secrets]
  providers: [{aesgcm: {keys: [{name: a, secret: MDEyMzQ1Njc4OWFiY2RlZg==}]}}]
";

#[test]
fn an_external_etcd_may_be_a_unix_socket_and_have_another_prefix() {
    if !has_kubectl("--etcd-prefix") {
        return;
    }
    if !etcdctl::is_present() {
        return etcdctl::skipped("--etcd-prefix");
    }
    let directory = Directory::new();
    let path = directory.path();
    let store = start(binary(), path, &format!("{STORE},unix://etcd.sock --data-dir=store"));
    std::fs::write(path.join("encryption.yaml"), ENCRYPTION).unwrap();
    let flags = "apiserver --data-dir=api --secure-port=0 --etcd-servers=unix://etcd.sock \
                 --etcd-prefix=tenants/a/ --encryption-provider-config=encryption.yaml";
    let _server = start(binary(), path, flags);
    let kubectl = Kubectl::new(&path.join("api"));
    kubectl.ok(&["create", "namespace", "n"]);
    kubectl.ok(&["-n", "n", "create", "secret", "generic", "s", "--from-literal=k=v"]);
    assert_eq!(kubectl.json(&["get", "secrets", "-n", "n"])["items"][0]["data"]["k"], "dg==");
    // The controller learns of the namespace from a watch.
    wait_for("the default account", || {
        kubectl.run_with(&["-n", "n", "get", "sa", "default"], "").success
    });
    let etcdctl = Etcdctl::new(store.etcd.split(',').next().unwrap());
    let keys = etcdctl.ok(&["get", "--prefix", "--keys-only", "/"]);
    assert!(keys.contains("/tenants/a/secrets/n/s\n") && !keys.contains("/registry"), "{keys}");
}

#[test]
fn an_external_etcd_may_require_certificates_on_a_unix_socket() {
    if !has_kubectl("--etcd-servers=unixs") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let line = "store --listen-client-urls=unixs://etcd.sock --client-cert-auth --data-dir=store";
    let _store = start(binary(), path, line);
    let authority =
        |name: &str| std::fs::read_to_string(path.join("store/pki").join(name)).unwrap();
    let key = rcgen::KeyPair::from_pem(&authority("ca.key")).unwrap();
    let issuer = rcgen::Issuer::from_ca_cert_pem(&authority("ca.crt"), key).unwrap();
    let key = rcgen::KeyPair::generate().unwrap();
    let mut client = rcgen::CertificateParams::default();
    client.distinguished_name.push(rcgen::DnType::OrganizationName, "system:masters");
    let client = client.signed_by(&key, &issuer).unwrap();
    std::fs::write(path.join("client.crt"), client.pem()).unwrap();
    std::fs::write(path.join("client.key"), key.serialize_pem()).unwrap();
    let line = "apiserver --data-dir=api --secure-port=0 --etcd-servers=unixs://etcd.sock \
                --etcd-cafile=store/pki/ca.crt --etcd-certfile=client.crt --etcd-keyfile=client.key";
    let _server = start(binary(), path, line);
    Kubectl::new(&path.join("api")).ok(&["create", "namespace", "n"]);
}

struct KilledOnDrop(Child);

impl Drop for KilledOnDrop {
    fn drop(&mut self) {
        let _gone = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// AES-GCM authenticates the key that a value is stored under, including the prefix.
#[test]
fn kube_apiserver_and_mainstay_decrypt_each_other_under_another_prefix() {
    const WHAT: &str = "kube-apiserver's encrypted values";
    let Some(programs) = std::env::var_os("MAINSTAY_TEST_KUBE_BIN") else {
        return mainstay_tests::skip(WHAT, "MAINSTAY_TEST_KUBE_BIN is not set");
    };
    if !has_kubectl(WHAT) {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    drop_in::prepare(path);
    std::fs::write(path.join("encryption.yaml"), ENCRYPTION).unwrap();
    let store = start(binary(), path, STORE);
    let flags = |port: u16| {
        format!(
            "--etcd-servers=http://{} --etcd-prefix=/tenants/a --secure-port={port} \
             --encryption-provider-config=encryption.yaml --bind-address=127.0.0.1 \
             --advertise-address=192.0.2.1 --service-cluster-ip-range=10.0.0.0/24 \
             --tls-cert-file=server.crt --tls-private-key-file=server.key --client-ca-file=ca.crt {}",
            store.etcd,
            drop_in::ACCOUNTS
        )
    };
    let real_port = free_port();
    let own_port = free_port();
    let mut real = command(&Path::new(&programs).join("kube-apiserver"), path, &flags(real_port));
    let log = path.join("kube-apiserver.log");
    let _real = KilledOnDrop(real.stderr(std::fs::File::create(&log).unwrap()).spawn().unwrap());
    let real = drop_in::admin(path, real_port, "ca.crt");
    wait_for("kube-apiserver", || {
        let log = std::fs::read_to_string(&log).unwrap();
        assert!(!log.contains("command failed"), "{log}");
        real.run_with(&["get", "namespace", "default"], "").success
    });
    let _own = start(&path.join("bin/kube-apiserver"), path, &flags(own_port));
    let servers = [real_port, own_port].map(|port| format!("--server=https://127.0.0.1:{port}"));
    for (name, writer, reader) in [("a", &servers[0], &servers[1]), ("b", &servers[1], &servers[0])]
    {
        real.ok(&[writer, "create", "secret", "generic", name, "--from-literal=k=v"]);
        assert_eq!(real.json(&[reader, "get", "secret", name])["data"]["k"], "dg==");
    }
}
