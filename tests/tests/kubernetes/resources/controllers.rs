//! The built-in controllers, observed with the real kubectl.

use std::thread;

use mainstay_tests::kubectl::{self, CommandOutput, Kubectl};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, patch};

/// Starts a server with all controllers and a kubectl client. Returns `None` if kubectl is missing.
fn start(what: &str) -> Option<(Directory, Mainstay, Kubectl)> {
    if !kubectl::is_present() {
        kubectl::skipped(what);
        return None;
    }
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let client = Kubectl::new(directory.path());
    client.until(&["get", "serviceaccount", "default"], |output| output.success);
    Some((directory, server, client))
}

fn is_gone(output: &CommandOutput) -> bool {
    !output.success && output.stderr.contains("NotFound")
}

fn config_map(name: &str, owners: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": name, "ownerReferences": owners}})
}

/// Creates an object and returns its UID.
fn create(kubectl: &Kubectl, object: &Value) -> String {
    let made = kubectl.ok_with(&["create", "-f", "-", "-o", "json"], &object.to_string());
    let made: Value = serde_json::from_str(&made).expect("kubectl prints JSON");
    made["metadata"]["uid"].as_str().expect("an object has a uid").to_owned()
}

fn owner(name: &str, uid: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": uid,
        "blockOwnerDeletion": true})
}

const DEFINITION: &str = r#"{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
    "metadata": {"name": "boxes.example.com"},
    "spec": {"group": "example.com", "scope": "Namespaced",
        "names": {"plural": "boxes", "singular": "box", "kind": "Box"},
        "versions": [{"name": "v1", "served": true, "storage": true,
            "schema": {"openAPIV3Schema": {"type": "object"}}}]}}"#;

#[test]
fn namespace_is_initialized_and_deleted_with_its_content() {
    let Some((_directory, _server, kubectl)) = start("namespaces") else { return };
    kubectl.ok(&["create", "namespace", "a"]);
    kubectl.until(&["get", "-n", "a", "serviceaccount/default"], |output| output.success);
    kubectl.until(&["get", "-n", "a", "configmap/kube-root-ca.crt"], |output| {
        output.success && output.stdout.contains("kube-root-ca.crt")
    });
    kubectl.ok_with(&["create", "-f", "-"], DEFINITION);
    kubectl.until(&["get", "-n", "a", "boxes"], |output| output.success);
    let held = json!({"apiVersion": "example.com/v1", "kind": "Box",
        "metadata": {"name": "b", "namespace": "a", "finalizers": ["example.com/hold"]}});
    kubectl.ok_with(&["create", "-f", "-"], &held.to_string());

    kubectl.ok(&["delete", "namespace", "a", "--wait=false"]);
    let output = kubectl.until(&["get", "namespace", "a", "-o", "json"], |output| {
        output.stdout.contains("SomeFinalizersRemain")
    });
    let status: Value = serde_json::from_str(&output.stdout).expect("kubectl prints JSON");
    let conditions = status["status"]["conditions"].as_array().expect("a list");
    let message = |kind: &str| {
        let found = conditions.iter().find(|one| one["type"] == kind).expect("a condition");
        found["message"].as_str().expect("a text").to_owned()
    };
    assert_eq!(
        message("NamespaceContentRemaining"),
        "Some resources are remaining: boxes.example.com has 1 resource instances"
    );
    assert_eq!(
        message("NamespaceFinalizersRemaining"),
        "Some content in the namespace has finalizers remaining: example.com/hold in 1 resource instances"
    );
    let free = "{\"metadata\":{\"finalizers\":null}}";
    kubectl.ok(&["patch", "-n", "a", "box/b", "--type=merge", "-p", free]);
    kubectl.until(&["get", "namespace", "a"], is_gone);
}

#[test]
fn orphans_are_garbage_collected() {
    let Some((_directory, _server, kubectl)) = start("garbage collection") else { return };
    for (policy, child_stays) in [("background", false), ("foreground", false), ("orphan", true)] {
        let uid = create(&kubectl, &config_map("parent", json!([])));
        let child = create(&kubectl, &config_map("child", json!([owner("parent", &uid)])));
        create(&kubectl, &config_map("grandchild", json!([owner("child", &child)])));
        kubectl.ok(&["delete", "configmap", "parent", &format!("--cascade={policy}")]);
        if child_stays {
            let left = kubectl.json(&["get", "configmap", "child"]);
            assert!(left["metadata"].get("ownerReferences").is_none(), "{left}");
            kubectl.ok(&["get", "configmap", "grandchild"]);
        } else {
            kubectl.until(&["get", "configmap", "grandchild"], is_gone);
            kubectl.until(&["get", "configmap", "child"], is_gone);
        }
    }
    let nobody = owner("nobody", "00000000-0000-0000-0000-000000000001");
    let uid = create(&kubectl, &config_map("somebody", json!([])));
    let both = json!([nobody, owner("somebody", &uid)]);
    create(&kubectl, &config_map("stays", both));
    create(&kubectl, &config_map("goes", json!([nobody])));
    kubectl.until(&["get", "configmap", "goes"], is_gone);
    kubectl.until(&["get", "configmap", "stays", "-o", "json"], |output| {
        output.success && output.stdout.contains(&uid) && !output.stdout.contains("nobody")
    });
}

#[test]
fn a_quota_lets_in_as_many_as_it_says_and_no_more() {
    const QUOTA: usize = 13;
    const CLIENTS: usize = 8;
    const EACH: usize = 5;
    const SECRETS: &str = "/api/v1/namespaces/q/secrets";
    const QUOTAS: &str = "/api/v1/namespaces/q/resourcequotas";
    let server = Server::start(&["--cores=2"]);
    let mut admin = server.api.connect();
    admin.create("/api/v1/namespaces", &json!({"metadata": {"name": "q"}}));
    let hard = json!({"count/secrets": QUOTA.to_string()});
    admin.create(QUOTAS, &json!({"metadata": {"name": "few"}, "spec": {"hard": hard}}));
    // Each client has its own connection, so they are spread over the cores.
    let clients = [(); CLIENTS].map(|()| {
        let mut client = server.api.connect();
        thread::spawn(move || {
            let is_created = |_: &usize| {
                let response = client.post(SECRETS, &json!({"metadata": {"generateName": "s-"}}));
                let text = response.text();
                assert!(response.status == 201 || text.contains("exceeded quota: few"), "{text}");
                response.status == 201
            };
            (0..EACH).filter(is_created).count()
        })
    });
    let made: usize = clients.into_iter().map(|client| client.join().expect("no panic")).sum();
    let there = admin.get(SECRETS).json()["items"].as_array().expect("a list").len();
    assert_eq!((made, there), (QUOTA, QUOTA));

    assert_eq!(admin.ask("DELETE", SECRETS, "", None).status, 200);
    wait_for("the quota is free", || {
        admin.get(&format!("{QUOTAS}/few")).json()["status"]["used"]["count/secrets"] == "0"
    });
}

#[test]
fn token_secrets_and_aggregated_roles_are_reconciled() {
    let Some((_directory, _server, kubectl)) = start("tokens and roles") else { return };
    kubectl.ok(&["create", "serviceaccount", "robot"]);
    let secret = json!({"apiVersion": "v1", "kind": "Secret",
        "type": "kubernetes.io/service-account-token",
        "metadata": {"name": "key", "annotations": {"kubernetes.io/service-account.name": "robot"}}});
    kubectl.ok_with(&["create", "-f", "-"], &secret.to_string());
    let template = "go-template={{.data.token | base64decode}}";
    let output = kubectl
        .until(&["get", "secret", "key", "-o", template], |output| output.stdout.starts_with("ey"));
    // Use a TokenReview, because kubectl prefers its certificate to a token.
    let review = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview",
        "spec": {"token": output.stdout}});
    let response = kubectl.ok_with(&["create", "-f", "-", "-o", "json"], &review.to_string());
    assert!(response.contains("system:serviceaccount:default:robot"), "{response}");
    let labelled =
        kubectl.ok(&["get", "secrets", "-l", "kubernetes.io/legacy-token-last-used", "-o", "name"]);
    assert_eq!(labelled.trim(), "secret/key");
    kubectl.ok(&["delete", "serviceaccount", "robot"]);
    kubectl.until(&["get", "secret", "key"], is_gone);

    let whole = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": {"name": "whole"},
        "aggregationRule": {"clusterRoleSelectors": [{"matchLabels": {"to": "whole"}}]}});
    kubectl.ok_with(&["create", "-f", "-"], &whole.to_string());
    kubectl.ok(&["create", "clusterrole", "part", "--verb=get", "--resource=pods"]);
    kubectl.ok(&["label", "clusterrole", "part", "to=whole"]);
    kubectl.until(&["get", "clusterrole", "whole", "-o", "json"], |output| {
        output.stdout.contains("\"pods\"")
    });
}

#[test]
fn a_claim_stays_while_a_pod_uses_it() {
    let Some((_directory, _server, kubectl)) = start("protection of claims") else { return };
    let claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "c"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"},
        "spec": {"nodeName": "nowhere", "containers": [{"name": "c", "image": "i"}],
            "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}]}});
    kubectl.ok_with(&["create", "-f", "-"], &claim.to_string());
    kubectl.ok_with(&["create", "-f", "-"], &pod.to_string());
    kubectl.ok(&["delete", "pvc", "c", "--wait=false"]);
    thread::sleep(std::time::Duration::from_secs(1));
    kubectl.ok(&["get", "pvc", "c"]);
    // The pod's node does not exist, so no kubelet finishes the deletion.
    kubectl.ok(&["delete", "pod", "p", "--grace-period=1"]);
    kubectl.until(&["get", "pvc", "c"], is_gone);
}

#[test]
fn lease_is_collected_with_its_node() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let uid =
        &client.create("/api/v1/nodes", &json!({"metadata": {"name": "n"}}))["metadata"]["uid"];
    let owners = json!([{"apiVersion": "v1", "kind": "Node", "name": "n", "uid": uid}]);
    let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
    client.create(leases, &json!({"metadata": {"name": "owned", "ownerReferences": owners}}));
    client.create(leases, &json!({"metadata": {"name": "adopted"}}));
    let adoption = json!({"metadata": {"ownerReferences": owners}});
    assert_eq!(patch(&mut client, &format!("{leases}/adopted"), MERGE, &adoption).status, 200);
    assert_eq!(client.ask("DELETE", "/api/v1/nodes/n", "", None).status, 200);
    wait_for("both leases are gone", || client.get(leases).json()["items"] == json!([]));
}
