//! A large write runs on the background executor, under the same rules as on its core.

use mainstay_tests::process::Directory;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Webhook, base64, verdict};
use serde_json::{Map, Value, json};

use super::MAPS;
use crate::support::{MERGE, Server, metric, patch};

fn wide() -> Map<String, Value> {
    (0..30_000).map(|key| (format!("k{key}"), json!(""))).collect()
}

#[test]
fn a_write_leaves_the_core_whatever_makes_it_large() {
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| {
        let patch = base64(&json!([{"op": "add", "path": "/data", "value": wide()}]).to_string());
        verdict(
            review,
            true,
            &json!({"patchType": "JSONPatch", "patch": patch, "warnings": ["grown"]}),
        )
    });
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect().patiently();
    let moved =
        || metric(&mut server.api.connect(), "mainstay_background_writes_total", "configmaps");
    let hook = json!({
        "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"url": format!("https://127.0.0.1:{}", webhook.port), "caBundle": base64(&webhook.authority)},
        "objectSelector": {"matchLabels": {"grow": ""}},
        "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}],
    });
    client.create(
        "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
        &json!({"metadata": {"name": "a"}, "webhooks": [hook]}),
    );
    let small = client.create(MAPS, &json!({"metadata": {"name": "small"}}));
    assert!(moved().is_empty());
    client.create(MAPS, &json!({"metadata": {"name": "body"}, "data": wide()}));
    let owner = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "small", "uid": small["metadata"]["uid"]});
    let owned = json!({"metadata": {"ownerReferences": [owner]}});
    assert_eq!(patch(&mut client, &format!("{MAPS}/body"), MERGE, &owned).status, 200);
    let grown = client.post(MAPS, &json!({"metadata": {"name": "grown", "labels": {"grow": ""}}}));
    assert_eq!((grown.status, grown.head.matches("\"grown\"").count()), (201, 1));
    assert_eq!(grown.json()["data"], json!(wide()));
    assert_eq!(moved(), [3]);
    assert_eq!(webhook.asked().len(), 1);

    // The garbage collector and the deletion of a collection meet large objects too.
    assert_eq!(client.ask("DELETE", &format!("{MAPS}/small"), "", None).status, 200);
    wait_for("the dependent is gone", || client.get(&format!("{MAPS}/body")).status == 404);
    assert_eq!(client.ask("DELETE", MAPS, "", None).status, 200);
    assert_eq!(client.get(&format!("{MAPS}/grown")).status, 404);
}

#[test]
fn a_large_write_is_validated_by_the_current_definition() {
    const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    const THINGS: &str = "/apis/example.com/v1/things";
    let server = Server::start(&["--cores=2"]);
    let mut client = server.api.connect().patiently();
    let definition = |length: usize| {
        let schema = json!({"type": "object", "properties": {"text": {"type": "string", "maxLength": length}}});
        json!({"metadata": {"name": "things.example.com"}, "spec": {
            "group": "example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
            "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
        }})
    };
    client.create(DEFINITIONS, &definition(1));
    wait_for("things are served", || client.get(THINGS).status == 200);
    let thing = json!({"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"generateName": "a"}, "text": "x".repeat(200_000)});
    for (length, status) in [(200_000, 201), (10, 422), (300_000, 201)] {
        let changed = patch(
            &mut client,
            &format!("{DEFINITIONS}/things.example.com"),
            MERGE,
            &definition(length),
        );
        assert_eq!((changed.status, client.post(THINGS, &thing).status), (200, status));
    }
}

/// The reviews have a generated volume name and a time, and the second webhook's response moves the write.
#[test]
fn a_write_that_moves_calls_no_webhook_again_and_stores_what_they_saw() {
    let webhook = Webhook::start(&["127.0.0.1"], |path, review| {
        let is_last = path.starts_with("/last");
        std::thread::sleep(std::time::Duration::from_millis(if is_last { 0 } else { 1100 }));
        let patch = if is_last {
            json!([{"op": "add", "path": "/metadata/labels", "value": wide()}])
        } else {
            json!([{"op": "add", "path": "/metadata/annotations", "value": {"volume": review["request"]["object"]["spec"]["volumes"][0]["name"]}}])
        };
        verdict(
            review,
            true,
            &json!({"patchType": "JSONPatch", "patch": base64(&patch.to_string())}),
        )
    });
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect().patiently();
    client
        .create("/api/v1/namespaces/default/serviceaccounts", &json!({"metadata": {"name": "a"}}));
    let hooks = ["first", "last"].map(|name| json!({
        "name": format!("{name}.example.com"), "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"url": format!("https://127.0.0.1:{}/{name}", webhook.port), "caBundle": base64(&webhook.authority)},
        "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}],
    }));
    client.create(
        "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
        &json!({"metadata": {"name": "a"}, "webhooks": hooks}),
    );
    let spec = json!({"serviceAccountName": "a", "containers": [{"name": "a", "image": "a"}]});
    let pod = client.create(
        "/api/v1/namespaces/default/pods",
        &json!({"metadata": {"generateName": "a"}, "spec": spec}),
    );
    assert_eq!(metric(&mut client, "mainstay_background_writes_total", "pods"), [1]);
    assert_eq!(webhook.asked().len(), 2);
    assert_eq!(
        pod["metadata"]["annotations"]["volume"].as_str().unwrap(),
        pod["spec"]["volumes"][0]["name"]
    );
}

#[test]
fn a_repeated_write_does_not_take_the_uid_of_the_namespace_that_it_made() {
    let server = Server::start(&["--cores=1", "--enable-admission-plugins=NamespaceAutoProvision"]);
    let mut client = server.api.connect().patiently();
    // The rule runs after admission.
    let rules = json!([{"rule": "self.all(a, self.all(b, a + b > 0))"}]);
    let spec = json!({"type": "array", "maxItems": 250, "items": {"type": "integer"}, "x-kubernetes-validations": rules});
    let mut definition = super::definition_of_things(&spec, &json!({}));
    definition["spec"]["scope"] = json!("Namespaced");
    super::define(&mut client, &definition);
    for count in [1, 250] {
        let created = client.create(
            &format!("/apis/example.com/v1/namespaces/n{count}/things"),
            &super::thing(vec![1; count].into()),
        );
        let namespace = client.get(&format!("/api/v1/namespaces/n{count}")).json();
        assert_ne!(created["metadata"]["uid"], namespace["metadata"]["uid"]);
    }
}

/// Some of these sizes use up their slice between admission and the commit.
#[test]
fn an_event_that_moves_takes_one_token_of_its_rate_limit() {
    let directory = Directory::new();
    let limits = json!({"apiVersion": "eventratelimit.admission.k8s.io/v1alpha1", "kind": "Configuration", "limits": [{"type": "SourceAndObject", "qps": 1, "burst": 1}]});
    let configuration = json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": [{"name": "EventRateLimit", "configuration": limits}]});
    let file = directory.path().join("admission.json");
    std::fs::write(&file, configuration.to_string()).unwrap();
    let server = Server::start(&[
        "--cores=1",
        "--enable-admission-plugins=EventRateLimit",
        &format!("--admission-control-config-file={}", file.display()),
    ]);
    let mut client = server.api.connect().patiently();
    for count in (500..10_000).step_by(200) {
        let labels = Map::from_iter((0..count).map(|key| (format!("k{key}"), json!(""))));
        let subject = json!({"namespace": "default", "name": format!("a{count}")});
        let event =
            json!({"metadata": {"generateName": "a", "labels": labels}, "involvedObject": subject});
        client.create("/api/v1/namespaces/default/events", &event);
    }
    assert!(!metric(&mut client, "mainstay_background_writes_total", "events").is_empty());
}
