//! The command lines and configuration files that Kubernetes distributions generate, with the test's
//! own paths and addresses. Each starts a working server, or is refused with what to change.

use std::path::Path;

use mainstay_tests::cluster::free_port;
use mainstay_tests::kubectl::Kubectl;
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::tunnel::{Protocol, Tunnel};
use serde_json::{Value, json};

use super::drop_in::{ACCOUNTS, admin, prepare};
use super::{command, has_kubectl, run, start, text};

/// What all of them pass to kube-apiserver.
const COMMON: &str = "--allow-privileged=true --bind-address=127.0.0.1 --secure-port=PORT \
    --client-ca-file=ca.crt --tls-cert-file=server.crt --tls-private-key-file=server.key \
    --etcd-cafile=ca.crt --etcd-certfile=admin.crt --etcd-keyfile=admin.key --etcd-servers=CLIENT_URL \
    --kubelet-client-certificate=admin.crt --kubelet-client-key=admin.key \
    --kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname \
    --proxy-client-cert-file=admin.crt --proxy-client-key-file=admin.key \
    --requestheader-client-ca-file=front.crt --requestheader-extra-headers-prefix=X-Remote-Extra- \
    --requestheader-group-headers=X-Remote-Group --requestheader-username-headers=X-Remote-User \
    --service-cluster-ip-range=10.96.0.0/12";

/// What kubeadm, kOps and Talos all pass to etcd.
const ETCD: &str = "--name=one --data-dir=etcd --initial-cluster=one=PEER_URL \
    --listen-client-urls=CLIENT_URL --advertise-client-urls=CLIENT_URL --client-cert-auth=true \
    --listen-peer-urls=PEER_URL --initial-advertise-peer-urls=PEER_URL --peer-client-cert-auth=true \
    --cert-file=server.crt --key-file=server.key --trusted-ca-file=ca.crt \
    --peer-cert-file=server.crt --peer-key-file=server.key --peer-trusted-ca-file=ca.crt";

/// What k3s and Gardener both write into etcd's configuration file.
const ETCD_FILE: &str = "
name: one
data-dir: etcd
initial-cluster: one=PEER_URL
listen-client-urls: CLIENT_URL
advertise-client-urls: CLIENT_URL
listen-peer-urls: PEER_URL
initial-advertise-peer-urls: PEER_URL
client-transport-security: {cert-file: server.crt, key-file: server.key, client-cert-auth: true, trusted-ca-file: ca.crt}
peer-transport-security: {cert-file: server.crt, key-file: server.key, client-cert-auth: true, trusted-ca-file: ca.crt}
";

/// The files that the flags name.
const FILES: [(&str, &str); 6] = [
    ("tokens.csv", "secret,health-check,health-check\n"),
    ("audit.yaml", "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n- level: Metadata\n"),
    (
        "encryption.yaml",
        "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:
- resources: [secrets]
  providers:
  - secretbox: {keys: [{name: key2, secret: MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=}]}
  - identity: {}\n",
    ),
    (
        "admission.yaml",
        "apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\nplugins:
- name: PodSecurity
  configuration:
    apiVersion: pod-security.admission.config.k8s.io/v1alpha1
    kind: PodSecurityConfiguration
    defaults: {enforce: baseline, enforce-version: latest, audit: restricted, warn: restricted}
    exemptions: {namespaces: [kube-system], runtimeClasses: [], usernames: []}\n",
    ),
    (
        "authorization.yaml",
        "apiVersion: apiserver.config.k8s.io/v1beta1\nkind: AuthorizationConfiguration
authorizers: [{type: Node, name: node}, {type: RBAC, name: rbac}]\n",
    ),
    (
        "authentication.yaml",
        "apiVersion: apiserver.config.k8s.io/v1beta1\nkind: AuthenticationConfiguration\njwt: []
anonymous: {enabled: true, conditions: [{path: /livez}, {path: /readyz}, {path: /healthz}]}\n",
    ),
];

/// A control plane node with its files.
struct Node {
    directory: Directory,
    port: u16,
    /// The text that replaces each placeholder.
    values: [(&'static str, String); 4],
    _tunnel: Tunnel,
}

impl Node {
    fn new(name: &str) -> Option<Node> {
        if !has_kubectl(&format!("the command lines of {name}")) {
            return None;
        }
        let directory = Directory::new();
        let port = free_port();
        let path = directory.path();
        prepare(path);
        let front = mainstay_tests::tls::Authority::new("front").pem;
        let tunnel = Tunnel::start(Protocol::ConnectTls, &path.join("tunnel"));
        let direct = json!({"proxyProtocol": "Direct"});
        let egress = json!({
            "kind": "EgressSelectorConfiguration", "apiVersion": "apiserver.k8s.io/v1alpha1",
            "egressSelections": [
                {"name": "cluster", "connection": tunnel.connection},
                {"name": "controlplane", "connection": direct}, {"name": "etcd", "connection": direct},
            ],
        });
        let egress = egress.to_string();
        for (name, content) in
            FILES.into_iter().chain([("front.crt", &*front), ("egress.yaml", &*egress)])
        {
            std::fs::write(path.join(name), content).unwrap();
        }
        let url = || format!("https://127.0.0.1:{}", free_port());
        let values = [
            ("CLIENT_URL", url()),
            ("PEER_URL", url()),
            ("OTHER_URL", url()),
            ("PORT", port.to_string()),
        ];
        Some(Node { directory, port, values, _tunnel: tunnel })
    }

    fn path(&self) -> &Path {
        self.directory.path()
    }

    fn fill(&self, text: &str) -> String {
        self.values.iter().fold(text.to_owned(), |text, (name, value)| text.replace(name, value))
    }

    fn etcd(&self, flags: &str) -> Mainstay {
        start(&self.path().join("bin/etcd"), self.path(), &self.fill(flags))
    }

    fn etcd_with_file(&self, more: &str) -> Mainstay {
        std::fs::write(self.path().join("etcd.yaml"), self.fill(&format!("{ETCD_FILE}{more}")))
            .unwrap();
        self.etcd("--config-file=etcd.yaml")
    }

    /// A second etcd, at `OTHER_URL`.
    fn etcd_for_events(&self) -> Mainstay {
        self.etcd(
            "--data-dir=events --listen-client-urls=OTHER_URL --listen-peer-urls=http://127.0.0.1:0 \
             --cert-file=server.crt --key-file=server.key --trusted-ca-file=ca.crt",
        )
    }

    fn line(&self, flags: &str) -> String {
        self.fill(&format!("{COMMON} {ACCOUNTS} {flags}"))
    }

    /// Starts the API server and checks that it works.
    fn kube_apiserver(&self, flags: &str) -> (Mainstay, Kubectl) {
        let server = start(&self.path().join("bin/kube-apiserver"), self.path(), &self.line(flags));
        (server, self.check())
    }

    fn check(&self) -> Kubectl {
        let kubectl = admin(self.path(), self.port, "ca.crt");
        kubectl.until(&["get", "--raw", "/readyz"], |output| output.success);
        for (plural, mut object) in [
            ("secrets", json!({"stringData": {"a": "b"}})),
            ("events", json!({"involvedObject": {"namespace": "default"}})),
        ] {
            let path = format!("/api/v1/namespaces/default/{plural}");
            object["metadata"] = json!({"name": "written"});
            kubectl.ok_with(&["create", "--raw", &path, "-f", "-"], &object.to_string());
            kubectl.ok(&["get", "--raw", &format!("{path}/written")]);
        }
        kubectl
    }

    #[track_caller]
    fn assert_refused(&self, program: &Path, line: &str, remedy: &str) {
        let output = run(program, self.path(), line);
        let error = text(&output.stderr);
        assert!(!output.status.success() && error.contains(remedy), "{error}");
    }
}

const ENDPOINTS: &str = "/api/v1/namespaces/default/endpoints/kubernetes";

#[test]
fn kubeadm() {
    let Some(node) = Node::new("kubeadm") else { return };
    let _etcd = node.etcd(&format!(
        "{ETCD} --feature-gates=InitialCorruptCheck=true --listen-metrics-urls=http://127.0.0.1:0 \
         --snapshot-count=10000 --watch-progress-notify-interval=5s"
    ));
    node.kube_apiserver(
        "--advertise-address=127.0.0.1 --authorization-mode=Node,RBAC --enable-bootstrap-token-auth=true \
         --enable-admission-plugins=NodeRestriction --requestheader-allowed-names=front-proxy-client",
    );
}

#[test]
fn k3s() {
    let Some(node) = Node::new("k3s") else { return };
    let _etcd = node.etcd_with_file(
        "election-timeout: 5000\nheartbeat-interval: 500\nsnapshot-count: 10000\nlogger: zap
log-outputs: [stderr]\nlisten-client-http-urls: OTHER_URL\nlisten-metrics-urls: http://127.0.0.1:0
experimental-initial-corrupt-check: true\nexperimental-watch-progress-notify-interval: 5000000000
socket-options: {reuse-address: true, reuse-port: true}\n",
    );
    let (_server, kubectl) = node.kube_apiserver(
        "--advertise-address=192.0.2.10 --advertise-port=6443 --anonymous-auth=false --cert-dir=temporary \
         --api-audiences=https://kubernetes.default.svc.cluster.local,k3s --authorization-mode=Node,RBAC \
         --egress-selector-config-file=egress.yaml --enable-admission-plugins=NodeRestriction \
         --enable-aggregator-routing=true --enable-bootstrap-token-auth=true --profiling=false \
         --encryption-provider-config=encryption.yaml --encryption-provider-config-automatic-reload=true \
         --kubelet-certificate-authority=ca.crt --requestheader-allowed-names=system:auth-proxy \
         --service-node-port-range=30000-32767 --storage-backend=etcd3",
    );
    let endpoints: Value = serde_json::from_str(&kubectl.ok(&["get", "--raw", ENDPOINTS])).unwrap();
    assert_eq!(endpoints["subsets"][0]["ports"][0]["port"], 6443);
}

#[test]
fn kops() {
    let Some(node) = Node::new("kOps") else { return };
    // etcd-manager passes everything in variables.
    let more = "--enable-v2=false --initial-cluster-state=new --initial-cluster-token=a \
                --logger=zap --log-outputs=stdout --strict-reconfig-check=true";
    let mut etcd = command(&node.path().join("bin/etcd"), node.path(), "");
    for flag in node.fill(&format!("{ETCD} {more}")).split_whitespace() {
        let (name, value) = flag[2..].split_once('=').unwrap();
        etcd.env(format!("ETCD_{}", name.to_uppercase().replace('-', "_")), value);
    }
    let flags = "--anonymous-auth=false --api-audiences=kubernetes.svc.default --apiserver-count=1 \
        --authorization-mode=Node,RBAC --etcd-servers-overrides=/events#OTHER_URL \
        --enable-admission-plugins=NamespaceLifecycle,LimitRanger,ServiceAccount,DefaultStorageClass,\
        DefaultTolerationSeconds,MutatingAdmissionWebhook,ValidatingAdmissionWebhook,NodeRestriction,\
        ResourceQuota --requestheader-allowed-names=aggregator --storage-backend=etcd3 --v=2 \
        --service-account-jwks-uri=https://api.internal.example/openid/v1/jwks";
    let for_old_releases = node.line(&format!("{flags} --cloud-provider=external"));
    node.assert_refused(
        &node.path().join("bin/kube-apiserver"),
        &for_old_releases,
        "remove the flag",
    );
    let joined = format!("serve {} {}", node.fill(ETCD), node.line(flags));
    node.assert_refused(binary(), &joined, "requires `mainstay apiserver`. Remove the flag");
    let _stores = (Mainstay::spawn(etcd), node.etcd_for_events());
    node.kube_apiserver(flags);
}

#[test]
fn talos() {
    let Some(node) = Node::new("Talos") else { return };
    let _etcd = node.etcd(&format!(
        "{ETCD} --auto-tls=false --peer-auto-tls=false --initial-cluster-state=new \
         --experimental-initial-corrupt-check=true --experimental-compact-hash-check-enabled=true \
         --experimental-watch-progress-notify-interval=5s"
    ));
    let (_server, kubectl) = node.kube_apiserver(
        "--admission-control-config-file=admission.yaml --api-audiences=https://cluster.example:6443 \
         --audit-log-maxage=30 --audit-log-maxbackup=10 --audit-log-maxsize=100 --audit-log-path=audit.log \
         --audit-policy-file=audit.yaml --authentication-config=authentication.yaml \
         --authorization-config=authorization.yaml --enable-admission-plugins=NodeRestriction \
         --enable-bootstrap-token-auth=true --encryption-provider-config=encryption.yaml --profiling=false \
         --requestheader-allowed-names=front-proxy-client --tls-min-version=VersionTLS12 \
         --tls-cipher-suites=TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384,TLS_CHACHA20_POLY1305_SHA256,\
         TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,\
         TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
    );
    kubectl.ok(&["create", "serviceaccount", "default"]);
    let privileged = ["run", "pod", "--image=none", "--privileged", "--dry-run=server"];
    kubectl.until(&privileged, |output| output.stderr.contains("violates PodSecurity \"baseline"));
}

#[test]
fn gardener() {
    let Some(node) = Node::new("Gardener") else { return };
    let _etcd = node.etcd_with_file(
        "metrics: extensive\nsnapshot-count: 75000\nenable-v2: false\nquota-backend-bytes: 8589934592
initial-cluster-token: etcd-cluster\ninitial-cluster-state: new
auto-compaction-mode: periodic\nauto-compaction-retention: 30m\n",
    );
    let _events = node.etcd_for_events();
    let (_server, kubectl) = node.kube_apiserver(
        "--admission-control-config-file=admission.yaml --advertise-address=192.0.2.10 --anonymous-auth=false \
         --api-audiences=kubernetes --audit-log-maxbackup=5 --audit-log-maxsize=100 --audit-log-path=audit.log \
         --audit-policy-file=audit.yaml --authorization-config=authorization.yaml --disable-admission-plugins= \
         --default-not-ready-toleration-seconds=300 --default-unreachable-toleration-seconds=300 \
         --egress-selector-config-file=egress.yaml --enable-admission-plugins=Priority,NodeRestriction \
         --enable-aggregator-routing=true --enable-bootstrap-token-auth=true --event-ttl=1h0m0s \
         --encryption-provider-config=encryption.yaml --etcd-servers-overrides=/events#OTHER_URL \
         --external-hostname=api.shoot.example --http2-max-streams-per-connection=1000 \
         --livez-grace-period=1m --max-mutating-requests-inflight=200 --max-requests-inflight=400 \
         --profiling=false --service-account-extend-token-expiration=true \
         --service-account-issuer=https://api.shoot.example --service-account-max-token-expiration=2160h0m0s \
         --runtime-config=apps/v1=false,autoscaling/v2=false,batch/v1=false,policy/v1/poddisruptionbudgets=false,\
         storage.k8s.io/v1/csidrivers=false,storage.k8s.io/v1/csinodes=false --shutdown-delay-duration=15s \
         --tls-sni-cert-key=server.crt,server.key:api.shoot.example --token-auth-file=tokens.csv \
         --watch-cache-sizes=secrets#0 --endpoint-reconciler-type=none",
    );
    let missing = kubectl.fails(&["get", "--raw", ENDPOINTS], "");
    assert!(missing.contains("not found"), "{missing}");
    kubectl.ok(&["get", "--raw", "/api/v1/namespaces/default/services/kubernetes"]);
}

#[test]
fn serve_takes_overrides_for_its_own_store_and_can_do_without_garbage_collection() {
    let Some(node) = Node::new("one process") else { return };
    let flags = "--etcd-servers-overrides=/events#CLIENT_URL --enable-garbage-collector=false";
    let line = format!("serve {} {}", node.fill(ETCD), node.line(flags));
    let _server = start(binary(), node.path(), &line);
    let kubectl = node.check();
    let owner = json!({"apiVersion": "v1", "kind": "Secret", "name": "gone", "uid": "gone"});
    let map = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "kept", "ownerReferences": [owner]},
    });
    kubectl.ok_with(&["create", "--validate=false", "-f", "-"], &map.to_string());
    // No finalizer waits for a collector.
    kubectl.ok(&["delete", "secret", "written", "--cascade=foreground", "--wait=false"]);
    assert!(kubectl.fails(&["get", "secret", "written"], "").contains("not found"));
    // Once the other controllers have worked, a collector would have too.
    kubectl.ok(&["create", "namespace", "later"]);
    kubectl.until(&["get", "-n", "later", "serviceaccount", "default"], |output| output.success);
    kubectl.ok(&["get", "configmap", "kept"]);
}
