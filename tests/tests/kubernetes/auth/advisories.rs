//! Kubernetes' security advisories, as far as no other test covers them. SECURITY.md lists all.

use mainstay_tests::wait::wait_for;
use serde_json::json;

use crate::support::{MERGE, Server, patch};

/// CVE-2025-4563
#[test]
fn a_mirror_pod_refers_to_no_resource_claim() {
    let server = Server::start(&["--cores=1"]);
    let node = server.api.connect().create("/api/v1/nodes", &json!({"metadata": {"name": "a"}}));
    let uid = &node["metadata"]["uid"];
    let owner =
        json!({"apiVersion": "v1", "kind": "Node", "name": "a", "uid": uid, "controller": true});
    let pod = json!({
        "metadata": {"name": "m", "ownerReferences": [owner], "annotations": {"kubernetes.io/config.mirror": "x"}},
        "spec": {
            "nodeName": "a", "containers": [{"name": "c", "image": "i"}],
            "resourceClaims": [{"name": "c", "resourceClaimName": "other"}],
        },
    });
    let mut kubelet = server.api.connect_as("system:node:a", &["system:nodes"]);
    let refused = kubelet.post("/api/v1/namespaces/default/pods", &pod);
    assert!(
        refused.status == 403 && refused.text().contains("resourceclaims"),
        "{}",
        refused.text()
    );
}

/// CVE-2024-7598
#[test]
fn network_policies_outlast_the_pods_of_a_deleted_namespace() {
    const NAMESPACE: &str = "/api/v1/namespaces/n";
    const POLICIES: &str = "/apis/networking.k8s.io/v1/namespaces/n/networkpolicies";
    let server = Server::start(&["--cores=1", "--disable-admission-plugins=ServiceAccount"]);
    let mut client = server.api.connect();
    client.create("/api/v1/namespaces", &json!({"metadata": {"name": "n"}}));
    client.create(POLICIES, &json!({"metadata": {"name": "deny"}, "spec": {"podSelector": {}}}));
    let pod = json!({
        "metadata": {"name": "p", "finalizers": ["example.com/f"]},
        "spec": {"containers": [{"name": "c", "image": "i"}]},
    });
    client.create(&format!("{NAMESPACE}/pods"), &pod);
    assert_eq!(client.ask("DELETE", NAMESPACE, "", None).status, 200);
    wait_for("the controller has made a pass", || {
        client.get(NAMESPACE).text().contains("SomeResourcesRemain")
    });
    assert_eq!(client.get(&format!("{POLICIES}/deny")).status, 200);

    let released = json!({"metadata": {"finalizers": null}});
    assert_eq!(patch(&mut client, &format!("{NAMESPACE}/pods/p"), MERGE, &released).status, 200);
    wait_for("the policy is gone", || client.get(&format!("{POLICIES}/deny")).status == 404);
}

/// CVE-2025-30204
#[test]
fn a_token_of_dots_is_refused() {
    let server = Server::start(&["--cores=1"]);
    let review = json!({"spec": {"token": ".".repeat(1 << 20)}});
    let result =
        server.api.connect().create("/apis/authentication.k8s.io/v1/tokenreviews", &review);
    assert!(result["status"]["authenticated"] != true && result["status"]["error"].is_string());
}
