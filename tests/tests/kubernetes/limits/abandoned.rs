//! A write changes nothing after its timeout, or after its client has disconnected.

use std::sync::{Arc, Mutex};

use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Webhook, base64, verdict};
use serde_json::json;

use super::{MAPS, config_map, metric};
use crate::support::{MERGE, Server};

#[test]
fn a_write_that_waits_for_a_webhook_ends_with_its_request() {
    let delay = Arc::new(Mutex::new(()));
    let of_webhook = delay.clone();
    let webhook = Webhook::start(&["127.0.0.1"], move |_, review| {
        drop(of_webhook.lock());
        verdict(review, true, &json!({}))
    });
    let server = Server::start(&["--cores=1", "--controllers=-*"]);
    let mut client = server.api.connect();
    let stored = ["a", "b"].map(|name| client.create(MAPS, &config_map(name, 1)));
    let hook = json!({
        "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "failurePolicy": "Ignore",
        "clientConfig": {"url": format!("https://127.0.0.1:{}", webhook.port), "caBundle": base64(&webhook.authority)},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "default"}},
        "rules": [{"operations": ["*"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}],
    });
    client.create(
        "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
        &json!({"metadata": {"name": "a"}, "webhooks": [hook]}),
    );
    let merge = format!("Content-Type: {MERGE}\r\n");
    let stopped = || metric(&server, "mainstay_requests_stopped_total");
    for (method, name, lines, body) in [
        ("POST", "", "", config_map("c", 1)),
        ("PUT", "/a", "", config_map("a", 2)),
        ("PATCH", "/a", &merge, config_map("a", 2)),
        ("DELETE", "/a", "", json!({})),
        ("DELETE", "", "", json!({})),
    ] {
        for query in ["?timeout=500ms", ""] {
            let before = stopped();
            let calls = webhook.asked().len();
            let delayed = delay.lock().unwrap();
            let mut writer = server.api.connect();
            let body = body.to_string();
            writer.begin(method, &format!("{MAPS}{name}{query}"), lines, body.len()).unwrap();
            writer.send(body).unwrap();
            if query.is_empty() {
                wait_for("the webhook is called", || webhook.asked().len() > calls);
                drop(writer);
                // The core has seen the disconnection when it has served a later connection.
                assert_eq!(server.api.connect().get(MAPS).status, 200);
            } else {
                assert_eq!(writer.answer().unwrap().status, 504);
            }
            drop(delayed);
            wait_for(&format!("{method} {name}{query} is stopped"), || stopped() > before);
            assert_eq!(["a", "b"].map(|name| client.get(&format!("{MAPS}/{name}")).json()), stored);
            assert_eq!(client.get(&format!("{MAPS}/c")).status, 404);
        }
    }
}

/// On an external etcd, a pod is marked and removed in two writes.
#[test]
fn a_collection_whose_deletion_fails_has_no_half_deleted_object() {
    const PODS: &str = "/api/v1/namespaces/default/pods";
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &[]);
    let server = Server::on_external(&store.etcd);
    let mut client = server.api.connect().patiently();
    client
        .create("/api/v1/namespaces/default/serviceaccounts", &json!({"metadata": {"name": "a"}}));
    let spec = json!({"serviceAccountName": "a", "containers": [{"name": "a", "image": "a"}]});
    for number in 0..100 {
        client.create(PODS, &json!({"metadata": {"name": format!("a{number}")}, "spec": spec}));
    }
    let policies = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["DELETE"], "resources": ["pods"]});
    let policy = json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "oldObject.metadata.name != 'a99'"}]});
    client.create(policies, &json!({"metadata": {"name": "a"}, "spec": policy}));
    let binding = json!({"policyName": "a", "validationActions": ["Deny"]});
    client.create(
        &policies.replace("ies", "ybindings"),
        &json!({"metadata": {"name": "a"}, "spec": binding}),
    );
    wait_for("the policy applies", || {
        client.ask("DELETE", &format!("{PODS}/a99?dryRun=All"), "", None).status == 422
    });
    assert_eq!(client.ask("DELETE", PODS, "", None).status, 422);
    // The denied pod is the last one, so all other deletions had begun.
    assert_eq!(client.get(PODS).json()["items"].as_array().unwrap().len(), 1);
}
