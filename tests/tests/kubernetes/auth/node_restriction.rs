//! What a kubelet may read and write, by the Node authorizer and the NodeRestriction plugin. The
//! expected codes are those of kube-apiserver.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_tests::kube::{Caller, Response, TestServer};
use mainstay_tests::wait::wait_for;
use rcgen::{CertificateParams, DnType, KeyPair};
use serde_json::{Value, json};

const CORE: &str = "/api/v1/namespaces/default";
const KUBELET: &str = "system:node:a";

/// A server with the nodes `a` and `b`, and the kubelet of `a`.
struct Cluster {
    server: TestServer,
    kubelet: Caller,
    node_uid: Value,
}

impl Cluster {
    fn start() -> Cluster {
        let server = TestServer::open(&[]);
        let node = server.create("/api/v1/nodes", json!({"metadata": {"name": "a"}}));
        server.create("/api/v1/nodes", json!({"metadata": {"name": "b"}}));
        let kubelet = server.user(KUBELET, &["system:nodes"]);
        Cluster { server, kubelet, node_uid: node["metadata"]["uid"].clone() }
    }

    /// Creates a pod on node `a`.
    fn pod(&self, name: &str, mut spec: Value) -> Value {
        spec["nodeName"] = "a".into();
        spec["containers"] = json!([{"name": "c", "image": "i"}]);
        let pod = json!({"metadata": {"name": name}, "spec": spec});
        self.server.create(&format!("{CORE}/pods"), pod)
    }

    fn post(&self, path: &str, body: Value) -> Response {
        self.server.ask(&self.kubelet, "POST", path, &body.to_string())
    }

    fn patch(&self, path: &str, body: Value) -> Response {
        let kubelet = self.kubelet.clone().saying("Content-Type", "application/merge-patch+json");
        self.server.ask(&kubelet, "PATCH", path, &body.to_string())
    }

    /// Repeats a read until it has `code`, because each core's index follows asynchronously.
    #[track_caller]
    fn expect_read(&self, path: &str, code: u16) {
        wait_for(&format!("{path} returns {code}"), || {
            self.server.get(&self.kubelet, path).code == code
        });
    }
}

#[track_caller]
fn assert_forbidden(response: Response, reason: &str) {
    let message = response.json()["message"].as_str().unwrap_or("").to_owned();
    assert!(response.code == 403 && message.contains(reason), "{}", response.text);
}

#[test]
fn a_kubelet_writes_only_what_it_reports() {
    let cluster = Cluster::start();
    let owner = json!({"apiVersion": "v1", "kind": "Namespace", "name": "x", "uid": "1"});
    let owned = json!({"metadata": {"ownerReferences": [owner]}});
    for path in ["/api/v1/nodes/a", "/api/v1/nodes/a/status"] {
        assert_forbidden(cluster.patch(path, owned.clone()), "modify ownerReferences");
    }

    let spec =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let claims = format!("{CORE}/persistentvolumeclaims");
    cluster.server.create(&claims, json!({"metadata": {"name": "c"}, "spec": spec}));
    cluster
        .pod("p", json!({"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}]}));
    let status = format!("{claims}/c/status");
    assert_eq!(
        cluster.patch(&status, json!({"status": {"capacity": {"storage": "2Gi"}}})).code,
        200
    );
    assert_forbidden(cluster.patch(&status, json!({"status": {"phase": "Lost"}})), "status.phase");

    let claimed =
        json!({"status": {"resourceClaimStatuses": [{"name": "x", "resourceClaimName": "y"}]}});
    assert_forbidden(cluster.patch(&format!("{CORE}/pods/p/status"), claimed), "resource claim");
    let allocated =
        json!({"status": {"nodeAllocatableResourceClaimStatuses": [{"resourceClaimName": "y"}]}});
    assert_forbidden(
        cluster.patch(&format!("{CORE}/pods/p/status"), allocated),
        "node allocatable",
    );

    let slice = |node: &str| {
        let pool = json!({"name": "p", "generation": 1, "resourceSliceCount": 1});
        json!({"metadata": {"name": node}, "spec": {"driver": "d.example.com", "nodeName": node, "pool": pool}})
    };
    let slices = "/apis/resource.k8s.io/v1/resourceslices";
    assert_eq!(cluster.post(slices, slice("a")).code, 201);
    assert_forbidden(cluster.post(slices, slice("b")), "can only create ResourceSlice");
}

#[test]
fn further_roles_do_not_lift_the_restrictions() {
    let cluster = Cluster::start();
    cluster.pod("p", json!({}));
    cluster.server.allow(
        KUBELET,
        "",
        json!([{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}]),
    );
    let leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
    assert_forbidden(cluster.post(leases, json!({"metadata": {"name": "a"}})), "system namespace");
    let labelled = json!({"metadata": {"labels": {"a": "b"}}});
    assert_forbidden(cluster.patch(&format!("{CORE}/pods/p"), labelled), "unexpected operation");
    let binding = json!({"metadata": {"name": "p"}, "target": {"kind": "Node", "name": "a"}});
    let response = cluster.post(&format!("{CORE}/pods/p/binding"), binding);
    assert_forbidden(response, "unexpected pod subresource");
    let response = cluster.server.ask(&cluster.kubelet, "DELETE", "/api/v1/nodes/b", "");
    assert_forbidden(response, "is not allowed to modify node");
}

#[test]
fn the_stored_node_role_does_not_decide() {
    let cluster = Cluster::start();
    cluster.server.delete("/apis/rbac.authorization.k8s.io/v1/clusterroles/system:node");
    // A later binding is effective only after the deletion has reached every core.
    cluster.server.allow(
        KUBELET,
        "",
        json!([{"verbs": ["list"], "apiGroups": [""], "resources": ["limitranges"]}]),
    );
    cluster.expect_read("/api/v1/limitranges", 200);
    assert_eq!(cluster.server.get(&cluster.kubelet, "/api/v1/services").code, 200);
}

#[test]
fn mirror_pods_refer_to_no_api_object() {
    let cluster = Cluster::start();
    let create = |uid: &Value, volumes: Value| {
        let owner = json!({"apiVersion": "v1", "kind": "Node", "name": "a", "uid": uid, "controller": true});
        let pod = json!({
            "metadata": {
                "generateName": "m-", "ownerReferences": [owner],
                "annotations": {"kubernetes.io/config.mirror": "x"},
            },
            "spec": {"nodeName": "a", "containers": [{"name": "c", "image": "i"}], "volumes": volumes},
        });
        cluster.post(&format!("{CORE}/pods"), pod)
    };
    assert_eq!(create(&cluster.node_uid, json!([{"name": "v", "emptyDir": {}}])).code, 201);
    assert_forbidden(create(&json!("other"), json!([])), "UID mismatch");
    for (volume, reference) in [
        (json!({"name": "v", "configMap": {"name": "m"}}), "configmaps"),
        (
            json!({"name": "v", "persistentVolumeClaim": {"claimName": "c"}}),
            "persistentvolumeclaims",
        ),
        (json!({"name": "v", "csi": {"driver": "d.example.com"}}), "csidrivers"),
    ] {
        assert_forbidden(create(&cluster.node_uid, json!([volume])), reference);
    }
}

#[test]
fn a_kubelet_requests_certificates_in_its_own_name() {
    let cluster = Cluster::start();
    let request = |name: &str| {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.distinguished_name.push(DnType::OrganizationName, "system:nodes");
        let pem = params.serialize_request(&KeyPair::generate().unwrap()).unwrap().pem().unwrap();
        let spec = json!({
            "request": STANDARD.encode(pem), "usages": ["digital signature", "client auth"],
            "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
        });
        let path = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
        cluster.post(path, json!({"metadata": {"generateName": "r-"}, "spec": spec}))
    };
    assert_eq!(request(KUBELET).code, 201);
    assert_forbidden(request("system:node:b"), "can only create a node CSR with CN=system:node:a");
}

#[test]
fn a_kubelet_gets_tokens_for_the_audiences_of_its_pods() {
    let cluster = Cluster::start();
    let server = &cluster.server;
    server.create(&format!("{CORE}/serviceaccounts"), json!({"metadata": {"name": "s"}}));
    let driver = json!({"metadata": {"name": "d.example.com"}, "spec": {"tokenRequests": [{"audience": "csi"}]}});
    server.create("/apis/storage.k8s.io/v1/csidrivers", driver);
    let token = json!({"serviceAccountToken": {"path": "t", "audience": "projected"}});
    let pod = cluster.pod(
        "p",
        json!({"serviceAccountName": "s", "volumes": [
            {"name": "t", "projected": {"sources": [token]}},
            {"name": "d", "csi": {"driver": "d.example.com"}},
        ]}),
    );
    let request = |audiences: &[&str]| {
        let bound =
            json!({"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": pod["metadata"]["uid"]});
        let spec = json!({"audiences": audiences, "boundObjectRef": bound});
        cluster.post(&format!("{CORE}/serviceaccounts/s/token"), json!({"spec": spec}))
    };
    for audiences in [&[][..], &["projected"], &["csi"]] {
        assert_eq!(request(audiences).code, 201, "{audiences:?}");
    }
    assert_forbidden(request(&["vault"]), "is not authorized to request tokens for audience");
    assert_forbidden(request(&["projected", "csi"]), "0 or 1 audiences");
    let verb = "request-serviceaccounts-token-audience";
    server.allow(
        KUBELET,
        "",
        json!([{"verbs": [verb], "apiGroups": [""], "resources": ["vault"]}]),
    );
    assert_eq!(request(&["vault"]).code, 201);
}

#[test]
fn a_kubelet_reads_the_node_secrets_of_its_volumes() {
    let cluster = Cluster::start();
    let secret = |name: &str| {
        cluster.server.create(&format!("{CORE}/secrets"), json!({"metadata": {"name": name}}));
        json!({"namespace": "default", "name": name})
    };
    let csi = json!({
        "driver": "d.example.com", "volumeHandle": "h",
        "nodeStageSecretRef": secret("stage"), "controllerPublishSecretRef": secret("controller"),
    });
    cluster.server.create(
        "/api/v1/persistentvolumes",
        json!({"metadata": {"name": "v"}, "spec": {
            "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "csi": csi,
            "claimRef": {"namespace": "default", "name": "c"},
        }}),
    );
    let read = |name: &str| cluster.server.get(&cluster.kubelet, &format!("{CORE}/secrets/{name}"));
    assert_forbidden(read("stage"), "no relationship");
    cluster
        .pod("p", json!({"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}]}));
    cluster.expect_read(&format!("{CORE}/secrets/stage"), 200);
    assert_forbidden(read("controller"), "no relationship");

    let admin =
        cluster.server.admin().clone().saying("Content-Type", "application/merge-patch+json");
    let unbound = r#"{"spec": {"claimRef": null}}"#;
    assert_eq!(
        cluster.server.ask(&admin, "PATCH", "/api/v1/persistentvolumes/v", unbound).code,
        200
    );
    cluster.expect_read(&format!("{CORE}/secrets/stage"), 403);
}

#[test]
fn an_enforcing_service_account_limits_the_secrets_of_its_pods() {
    let server = TestServer::open(&[]);
    let annotations = json!({"kubernetes.io/enforce-mountable-secrets": "true"});
    let account = json!({"metadata": {"name": "s", "annotations": annotations}, "secrets": [{"name": "listed"}]});
    server.create(&format!("{CORE}/serviceaccounts"), account);
    let create = |secret: &str| {
        let container =
            json!({"name": "c", "image": "i", "envFrom": [{"secretRef": {"name": secret}}]});
        let pod = json!({"metadata": {"name": secret}, "spec": {"serviceAccountName": "s", "containers": [container]}});
        server.ask(server.admin(), "POST", &format!("{CORE}/pods"), &pod.to_string())
    };
    assert_eq!(create("listed").code, 201);
    assert_forbidden(
        create("other"),
        "container c with envFrom referencing secret.secretName=\"other\"",
    );
}

#[test]
fn the_eviction_of_a_missing_pod_names_its_kind() {
    let cluster = Cluster::start();
    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "x"}});
    let response = cluster.post(&format!("{CORE}/pods/x/eviction"), eviction);
    assert_eq!(response.code, 404, "{}", response.text);
    assert_eq!(response.json()["message"], r#"pod "x" not found"#);
}
