//! The server under the names `etcd` and `kube-apiserver`, with the command lines of other tools.

use std::path::Path;

use mainstay_tests::cluster::free_port;
use mainstay_tests::kubectl::Kubectl;
use mainstay_tests::process::{Directory, binary, mainstayctl};
use mainstay_tests::tls::Authority;
use mainstay_tests::wait::wait_for;

use super::{ctl, has_kubectl, kubectl_with, run, start, text};

/// Writes the links and a CA's files: `ca.crt`, and `server` and `admin` with `.crt` and `.key`.
pub(crate) fn prepare(path: &Path) {
    ctl(path, &format!("link bin --mainstay {}", binary().display()));
    let authority = Authority::new("outside");
    std::fs::write(path.join("ca.crt"), &authority.pem).unwrap();
    for (name, identity) in [
        ("server", authority.sign("server", &["127.0.0.1"], 1)),
        ("admin", authority.sign_user("admin", &["system:masters"], 2090)),
    ] {
        std::fs::write(path.join(format!("{name}.crt")), identity.certificate).unwrap();
        std::fs::write(path.join(format!("{name}.key")), identity.key).unwrap();
    }
}

pub(crate) fn admin(path: &Path, port: u16, authority: &str) -> Kubectl {
    let kubeconfig = format!(
        "{{kind: Config, current-context: c, contexts: [{{name: c, context: {{cluster: c, user: u}}}}],
          clusters: [{{name: c, cluster: {{server: 'https://127.0.0.1:{port}', certificate-authority: ../{authority}}}}}],
          users: [{{name: u, user: {{client-certificate: ../admin.crt, client-key: ../admin.key}}}}]}}"
    );
    kubectl_with(path, "client", &format!("# YAML\n{kubeconfig}"))
}

pub(crate) const ACCOUNTS: &str = "--service-account-key-file=admin.crt --service-account-signing-key-file=admin.key \
    --service-account-issuer=https://kubernetes.default.svc.cluster.local";

#[test]
fn envtest_command_lines_work() {
    if !has_kubectl("envtest's command lines") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let etcd = free_port();
    let port = free_port();
    prepare(path);
    // envtest chooses its flags by this output.
    let help = text(&run(&path.join("bin/kube-apiserver"), path, "--help").stdout);
    assert!(help.contains("--secure-port") && !help.contains("--insecure-port"));
    let flags = format!(
        "--advertise-client-urls=http://127.0.0.1:{etcd} --data-dir=etcd --unsafe-no-fsync=true \
         --listen-client-urls=http://127.0.0.1:{etcd} --listen-peer-urls=http://localhost:0"
    );
    let _etcd = start(&path.join("bin/etcd"), path, &flags);
    let flags = format!(
        "--allow-privileged=true --authorization-mode=RBAC --bind-address=127.0.0.1 --cert-dir=certs \
         --client-ca-file=ca.crt --disable-admission-plugins=ServiceAccount --secure-port={port} \
         --etcd-servers=http://127.0.0.1:{etcd} --service-cluster-ip-range=10.0.0.0/24 {ACCOUNTS}"
    );
    let _server = start(&path.join("bin/kube-apiserver"), path, &flags);
    let kubectl = admin(path, port, "certs/apiserver.crt");
    kubectl.ok(&["run", "pod", "--image=none"]);
    assert_eq!(kubectl.ok(&["get", "serviceaccounts", "-o", "name"]), "", "no controller runs");
    assert!(!path.join("mainstay-data").exists());
}

#[test]
fn kwokctl_command_lines_work() {
    if !has_kubectl("kwokctl's command lines") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let etcd = free_port();
    let peer = free_port();
    let port = free_port();
    prepare(path);
    let flags = format!(
        "--name=node0 --auto-compaction-retention=1 --quota-backend-bytes=8589934592 \
         --initial-advertise-peer-urls=http://0.0.0.0:{peer} --listen-peer-urls=http://0.0.0.0:{peer} \
         --advertise-client-urls=http://0.0.0.0:{etcd} --listen-client-urls=http://0.0.0.0:{etcd} \
         --initial-cluster=node0=http://0.0.0.0:{peer}"
    );
    let _etcd = start(&path.join("bin/etcd"), path, &flags);
    assert!(path.join("node0.etcd/member").is_dir());
    let flags = format!(
        "--etcd-prefix=/registry --allow-privileged=true --max-requests-inflight=0 \
         --max-mutating-requests-inflight=0 --enable-priority-and-fairness=false --admission-control= \
         --etcd-servers=http://127.0.0.1:{etcd} --authorization-mode=Node,RBAC --bind-address=0.0.0.0 \
         --secure-port={port} --tls-cert-file=server.crt --tls-private-key-file=server.key \
         --client-ca-file=ca.crt --proxy-client-key-file=admin.key --proxy-client-cert-file=admin.crt \
         --requestheader-client-ca-file=ca.crt --requestheader-allowed-names=admin \
         --requestheader-username-headers=X-Remote-User --requestheader-group-headers=X-Remote-Group \
         --requestheader-extra-headers-prefix=X-Remote-Extra- --endpoint-reconciler-type=none \
         --runtime-config=api/legacy=false,api/alpha=false --cors-allowed-origins=.* {ACCOUNTS}"
    );
    let _server = start(&path.join("bin/kube-apiserver"), path, &flags);
    // With ServiceAccount admission, the missing account would refuse this.
    admin(path, port, "ca.crt").ok(&["run", "pod", "--image=none"]);
}

#[test]
fn serve_takes_both_command_lines_of_kubeadm() {
    if !has_kubectl("kubeadm's command lines") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let etcd = free_port();
    let peer = free_port();
    let port = free_port();
    prepare(path);
    let flags = format!(
        "serve --advertise-client-urls=https://127.0.0.1:{etcd} --cert-file=server.crt --client-cert-auth=true \
         --data-dir=etcd --feature-gates=InitialCorruptCheck=true --key-file=server.key --name=one \
         --initial-advertise-peer-urls=https://127.0.0.1:{peer} --initial-cluster=one=https://127.0.0.1:{peer} \
         --listen-client-urls=https://127.0.0.1:{etcd} --listen-metrics-urls=http://127.0.0.1:0 \
         --listen-peer-urls=https://127.0.0.1:{peer} --peer-cert-file=server.crt --peer-client-cert-auth=true \
         --peer-key-file=server.key --peer-trusted-ca-file=ca.crt --snapshot-count=10000 \
         --trusted-ca-file=ca.crt --watch-progress-notify-interval=5s \
         --advertise-address=127.0.0.1 --allow-privileged=true --authorization-mode=Node,RBAC \
         --client-ca-file=ca.crt --enable-admission-plugins=NodeRestriction --enable-bootstrap-token-auth=true \
         --etcd-cafile=ca.crt --etcd-certfile=admin.crt --etcd-keyfile=admin.key \
         --etcd-servers=https://127.0.0.1:{etcd} --kubelet-client-certificate=admin.crt \
         --kubelet-client-key=admin.key --secure-port={port} --service-cluster-ip-range=10.96.0.0/12 \
         --tls-cert-file=server.crt --tls-private-key-file=server.key {ACCOUNTS}"
    );
    let server = start(binary(), path, &flags);
    let kubectl = admin(path, port, "ca.crt");
    let root =
        || kubectl.run_with(&["get", "cm", "kube-root-ca.crt", r"-ojsonpath={.data.ca\.crt}"], "");
    wait_for("kube-root-ca.crt", || root().success);
    assert_eq!(root().stdout, std::fs::read_to_string(path.join("ca.crt")).unwrap());
    assert!(server.stderr().contains("certificate requests are not signed here"));
}

#[test]
fn link_does_not_replace_a_real_program() {
    let directory = Directory::new();
    let path = directory.path();
    std::fs::write(path.join("etcd"), "real").unwrap();
    let output = run(mainstayctl(), path, &format!("link . --mainstay {}", binary().display()));
    assert!(!output.status.success());
    assert_eq!(std::fs::read_to_string(path.join("etcd")).unwrap(), "real");
}
