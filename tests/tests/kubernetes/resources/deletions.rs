//! The server deletes nothing that Kubernetes would keep, and leaves nothing that it would delete.

use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use mainstay_tests::api::Connection;
use mainstay_tests::extension;
use mainstay_tests::kubelet::Head;
use mainstay_tests::process::{self, Directory};
use mainstay_tests::tls::Authority;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Webhook, base64, verdict};
use serde_json::{Value, json};

use crate::support::{MERGE, Server, metric, patch};

const NAMESPACES: &str = "/api/v1/namespaces";
const SECRETS: &str = "/api/v1/namespaces/a/secrets";
const WEBHOOKS: &str = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const LAMPS: &str = "/apis/example.com/v1/lamps";

fn named(name: &str) -> Value {
    json!({"metadata": {"name": name}})
}

/// A server with the namespace `a`.
fn start(flags: &[&str]) -> (Server, Connection) {
    let server = Server::start(&[&["--cores=1"], flags].concat());
    let mut client = server.api.connect();
    client.create(NAMESPACES, &named("a"));
    (server, client)
}

fn delete(client: &mut Connection, path: &str) {
    assert_eq!(client.ask("DELETE", path, "", None).status, 200, "{path}");
}

fn until_gone(client: &mut Connection, path: &str) {
    wait_for(&format!("{path} is gone"), || client.get(path).status == 404);
}

fn guard_secrets(client: &mut Connection, operation: &str, webhook: &Webhook) {
    client.create(WEBHOOKS, &json!({"metadata": {"name": "guard"}, "webhooks": [{
        "name": "guard.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30,
        "clientConfig": {"url": format!("https://127.0.0.1:{}", webhook.port), "caBundle": base64(&webhook.authority)},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"], "operations": [operation]}],
    }]}));
}

fn define_lamps(client: &mut Connection, properties: &Value) {
    let schema = json!({"openAPIV3Schema": {"type": "object", "properties": properties}});
    client.create(DEFINITIONS, &json!({"metadata": {"name": "lamps.example.com"}, "spec": {
        "group": "example.com", "scope": "Cluster", "names": {"plural": "lamps", "kind": "Lamp"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema}],
    }}));
    wait_for("lamps are served", || client.get(LAMPS).status == 200);
}

#[test]
fn every_kind_of_every_release_is_counted_orphaned_and_deleted() {
    for release in ["1.34", "1.35", "1.36", "1.37"] {
        let mut python = Command::new("python3");
        python.current_dir(env!("CARGO_MANIFEST_DIR")).args([
            "-B",
            "-m",
            "differential.controllers.every_kind",
        ]);
        let Ok(output) = python.arg(process::binary()).arg(release).output() else {
            return mainstay_tests::skip("controllers for every kind", "python3 is not on PATH");
        };
        assert!(output.status.success(), "{release}: {}", String::from_utf8_lossy(&output.stderr));
    }
}

#[test]
fn a_cluster_is_left_to_its_controller_manager_until_the_operator_says_otherwise() {
    const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
    const RECORD: &str = "/api/v1/namespaces/kube-system/configmaps/mainstay-controllers";
    const ACCOUNT: &str = "/api/v1/namespaces/later/serviceaccounts/default";
    let (server, mut client) = start(&[]);
    client.create(LEASES, &named("kube-controller-manager"));
    wait_for("the pause is recorded", || client.get(RECORD).json()["data"]["state"] == "paused");
    delete(&mut client, &format!("{LEASES}/kube-controller-manager"));
    client.create(NAMESPACES, &named("later"));
    assert!(server.process.stop().success());

    let server = Server::start_in(server.directory, &["--cores=1"]);
    let mut client = server.api.connect();
    server.process.wait_for_log("controllers paused");
    assert_eq!(metric(&mut client, "mainstay_controllers_state", "paused"), [1]);
    assert_eq!(client.get(ACCOUNT).status, 404);
    assert_eq!(
        patch(&mut client, RECORD, MERGE, &json!({"data": {"state": "running"}})).status,
        200
    );
    wait_for("the controllers resume", || client.get(ACCOUNT).status == 200);
    assert_eq!(metric(&mut client, "mainstay_controllers_state", "running"), [1]);
}

#[test]
fn dependents_outlast_a_refusal_and_their_owners_kind_under_the_collectors_name() {
    const COLLECTOR: &str = "system:serviceaccount:kube-system:generic-garbage-collector";
    let files = Directory::new();
    let [policy, log] = ["policy", "log"].map(|name| files.path().join(name));
    let rules = json!([{"level": "Request", "users": [COLLECTOR], "verbs": ["delete"]}]);
    std::fs::write(
        &policy,
        json!({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": rules}).to_string(),
    )
    .unwrap();
    let (_server, mut client) = start(&[
        &format!("--audit-policy-file={}", policy.display()),
        &format!("--audit-log-path={}", log.display()),
    ]);
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| verdict(review, false, &json!({})));
    guard_secrets(&mut client, "DELETE", &webhook);
    define_lamps(&mut client, &json!({}));
    let lamp = client.create(
        LAMPS,
        &json!({"apiVersion": "example.com/v1", "kind": "Lamp", "metadata": {"name": "l"}}),
    );
    let owner = json!({"apiVersion": "example.com/v1", "kind": "Lamp", "name": "l", "uid": lamp["metadata"]["uid"]});
    client.create(SECRETS, &json!({"metadata": {"name": "s", "ownerReferences": [owner]}}));
    delete(&mut client, &format!("{DEFINITIONS}/lamps.example.com"));
    until_gone(&mut client, LAMPS);
    wait_for("an Event names the webhook", || {
        client.get("/api/v1/events").text().contains("guard.example.com")
    });
    let groups =
        ["system:serviceaccounts", "system:serviceaccounts:kube-system", "system:authenticated"];
    assert_eq!(
        webhook.asked()[0].1["request"]["userInfo"],
        json!({"username": COLLECTOR, "groups": groups})
    );
    delete(&mut client, &format!("{WEBHOOKS}/guard"));
    until_gone(&mut client, &format!("{SECRETS}/s"));
    wait_for("the deletion is audited", || {
        std::fs::read_to_string(&log)
            .unwrap()
            .lines()
            .any(|line| line.contains(SECRETS) && line.contains(r#""code":200"#))
    });
}

#[test]
fn owners_and_namespaces_wait_for_an_aggregated_server_and_say_so() {
    const SERVICES: &str = "/apis/apiregistration.k8s.io/v1/apiservices";
    const OWNERS: &str = "/api/v1/namespaces/default/secrets";
    let (_server, mut client) = start(&[]);
    client.create(SERVICES, &json!({"metadata": {"name": "v1.example.com"}, "spec": {
        "group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
        "service": {"namespace": "default", "name": "absent"},
    }}));
    wait_for("it is routed", || client.get("/apis/example.com/v1").status == 503);
    client.create(OWNERS, &named("o"));
    delete(&mut client, &format!("{OWNERS}/o?propagationPolicy=Orphan"));
    delete(&mut client, &format!("{NAMESPACES}/a"));
    wait_for("an Event names the APIService", || {
        client.get("/api/v1/events").text().contains("v1.example.com")
    });
    wait_for("a condition does", || {
        client.get(&format!("{NAMESPACES}/a")).text().contains("1 failing: example.com/v1")
    });
    assert_eq!(client.get(&format!("{OWNERS}/o")).status, 200);
    delete(&mut client, &format!("{SERVICES}/v1.example.com"));
    until_gone(&mut client, &format!("{OWNERS}/o"));
    until_gone(&mut client, &format!("{NAMESPACES}/a"));
}

#[test]
fn an_orphan_deletion_waits_for_the_dependents_in_an_aggregated_server_that_has_just_returned() {
    // The test takes the part of a controller manager that has not discovered the server yet.
    let (_server, mut client) = start(&["--controllers=-*"]);
    let uid = client.create(SECRETS, &named("o"))["metadata"]["uid"].clone();
    let owners = json!([{"apiVersion": "v1", "kind": "Secret", "name": "o", "uid": uid}]);
    let owners = Arc::new(Mutex::new(owners));
    let served = owners.clone();
    let document = move |head: &Head| match head.target.split('?').next()? {
        "/apis/things.test/v1" => Some(json!({
            "kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "things.test/v1",
            "resources": [{"name": "things", "namespaced": true, "kind": "Thing", "verbs": ["list", "watch", "delete"]}],
        })),
        "/apis/things.test/v1/namespaces/a/things" => Some(json!({
            "items": [{"metadata": {"name": "one", "ownerReferences": *served.lock().unwrap()}}],
        })),
        _ => None,
    };
    let trust = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication";
    let trust = client.get(trust).json()["data"]["requestheader-client-ca-file"].take();
    let authority = Authority::new("things");
    let identity = authority.sign("things", &["things.a.svc"], 2);
    let address = extension::start_with(&identity, trust.as_str().unwrap(), document);
    client.create("/api/v1/namespaces/a/services", &json!({
        "metadata": {"name": "things"}, "spec": {"type": "ExternalName", "externalName": "localhost"},
    }));
    client.create("/apis/apiregistration.k8s.io/v1/apiservices", &json!({"metadata": {"name": "v1.things.test"}, "spec": {
        "group": "things.test", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
        "service": {"namespace": "a", "name": "things", "port": address.port()}, "caBundle": base64(&authority.pem),
    }}));
    wait_for("it is served", || client.get("/apis/things.test/v1").status == 200);

    let owner = format!("{SECRETS}/o");
    delete(&mut client, &format!("{owner}?propagationPolicy=Orphan"));
    let finish = json!({"metadata": {"finalizers": null}});
    let refusal = wait_for("its resources are known", || {
        Some(patch(&mut client, &owner, MERGE, &finish)).filter(|response| response.status != 429)
    });
    assert!(refusal.message().contains("\"one\" is not orphaned"), "{}", refusal.text());
    *owners.lock().unwrap() = json!([]);
    assert_eq!(patch(&mut client, &owner, MERGE, &finish).status, 200);
    assert_eq!(client.get(&owner).status, 404);
}

#[test]
fn a_foreground_deletion_can_be_repeated() {
    let (_server, mut client) = start(&[]);
    let finalizers = json!(["example.com/hold"]);
    client.create(SECRETS, &json!({"metadata": {"name": "s", "finalizers": finalizers}}));
    for _ in 0..2 {
        delete(&mut client, &format!("{SECRETS}/s?propagationPolicy=Foreground"));
        wait_for("the collector is done", || {
            client.get(&format!("{SECRETS}/s")).json()["metadata"]["finalizers"] == finalizers
        });
    }
}

#[test]
fn a_slow_creation_is_not_left_to_the_next_namespace_of_that_name() {
    let (server, mut client) = start(&[]);
    let is_waiting = Arc::new(AtomicBool::new(false));
    let flag = is_waiting.clone();
    let webhook = Webhook::start(&["127.0.0.1"], move |_, review| {
        flag.store(true, Ordering::SeqCst);
        wait_for("the namespace is replaced", || !flag.load(Ordering::SeqCst));
        verdict(review, true, &json!({}))
    });
    guard_secrets(&mut client, "CREATE", &webhook);
    let mut slow = server.api.connect();
    let creation = std::thread::spawn(move || slow.post(SECRETS, &named("late")).status);
    wait_for("the webhook is called", || is_waiting.load(Ordering::SeqCst));
    delete(&mut client, &format!("{NAMESPACES}/a"));
    until_gone(&mut client, &format!("{NAMESPACES}/a"));
    client.create(NAMESPACES, &named("a"));
    is_waiting.store(false, Ordering::SeqCst);
    assert_eq!(creation.join().unwrap(), 403);
    assert_eq!(client.get(SECRETS).json()["items"], json!([]));
}

#[test]
fn objects_that_outlive_their_definition_are_pruned_by_the_next() {
    let (_server, mut client) = start(&[]);
    define_lamps(&mut client, &json!({"shade": {"type": "string"}}));
    let metadata = json!({"name": "l", "finalizers": ["example.com/hold"]});
    client.create(LAMPS, &json!({"apiVersion": "example.com/v1", "kind": "Lamp", "metadata": metadata, "shade": "red"}));
    let definition = format!("{DEFINITIONS}/lamps.example.com");
    delete(&mut client, &definition);
    patch(&mut client, &definition, MERGE, &json!({"metadata": {"finalizers": []}}));
    until_gone(&mut client, LAMPS);
    define_lamps(&mut client, &json!({}));
    let lamp = client.get(&format!("{LAMPS}/l")).json();
    assert_eq!((&lamp["kind"], &lamp["shade"]), (&json!("Lamp"), &Value::Null));
}

#[test]
fn a_pod_and_its_ephemeral_claim_do_not_wait_for_each_other() {
    const PODS: &str = "/api/v1/namespaces/a/pods";
    const CLAIMS: &str = "/api/v1/namespaces/a/persistentvolumeclaims";
    let (_server, mut client) = start(&["--disable-admission-plugins=ServiceAccount"]);
    let claim =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let pod = client.create(
        PODS,
        &json!({"metadata": {"name": "p"}, "spec": {
            "nodeName": "n", "containers": [{"name": "c", "image": "i"}],
            "volumes": [{"name": "v", "ephemeral": {"volumeClaimTemplate": {"spec": claim}}}],
        }}),
    );
    let owner = json!({
        "apiVersion": "v1", "kind": "Pod", "name": "p", "uid": pod["metadata"]["uid"],
        "controller": true, "blockOwnerDeletion": true,
    });
    client.create(
        CLAIMS,
        &json!({"metadata": {"name": "p-v", "ownerReferences": [owner]}, "spec": claim}),
    );
    delete(&mut client, &format!("{PODS}/p?propagationPolicy=Foreground"));
    wait_for("the claim is terminating", || {
        client.get(&format!("{CLAIMS}/p-v")).text().contains("deletionTimestamp")
    });
    delete(&mut client, &format!("{PODS}/p?gracePeriodSeconds=0"));
    until_gone(&mut client, &format!("{PODS}/p"));
    until_gone(&mut client, &format!("{CLAIMS}/p-v"));
}
