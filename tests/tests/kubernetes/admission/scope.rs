//! Which requests policies and webhooks see, and what they are told of those that store nothing.

use mainstay_tests::api::Connection;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Webhook, base64, verdict};
use serde_json::{Value, json};

use crate::support::Server;

pub(super) const GROUP: &str = "/apis/admissionregistration.k8s.io/v1";
const MAPS: &str = "/api/v1/namespaces/default/configmaps?dryRun=All";

pub(super) fn rules(resources: &[&str]) -> Value {
    json!([{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": resources}])
}

/// Creates a policy `p` and its binding `p`. `kind` is `mutating` or `validating`.
pub(super) fn bind(client: &mut Connection, kind: &str, policy: Value, mut binding: Value) {
    binding["policyName"] = "p".into();
    for (plural, spec) in [("policies", policy), ("policybindings", binding)] {
        let object = json!({"metadata": {"name": "p"}, "spec": spec});
        client.create(&format!("{GROUP}/{kind}admission{plural}"), &object);
    }
}

/// Registers a webhook as `KIND.example.com`, at the path `/KIND`.
pub(crate) fn register(client: &mut Connection, kind: &str, webhook: &Webhook, resources: &[&str]) {
    let url = format!("https://127.0.0.1:{}/{kind}", webhook.port);
    let configuration = json!({"metadata": {"name": "w"}, "webhooks": [{
        "name": format!("{kind}.example.com"), "rules": rules(resources), "timeoutSeconds": 30,
        "admissionReviewVersions": ["v1"], "sideEffects": "None",
        "clientConfig": {"url": url, "caBundle": base64(&webhook.authority)},
    }]});
    client.create(&format!("{GROUP}/{kind}webhookconfigurations"), &configuration);
}

/// A request of each kind of review.
fn reviews() -> [(String, Value); 6] {
    let attributes = json!({"namespace": "default", "verb": "get", "resource": "pods"});
    let access = json!({"spec": {"user": "u", "resourceAttributes": attributes}});
    [
        ("authentication", "tokenreviews", json!({"spec": {"token": "none"}})),
        ("authentication", "selfsubjectreviews", json!({})),
        ("authorization", "subjectaccessreviews", access.clone()),
        ("authorization", "namespaces/default/localsubjectaccessreviews", access),
        (
            "authorization",
            "selfsubjectaccessreviews",
            json!({"spec": {"resourceAttributes": attributes}}),
        ),
        ("authorization", "selfsubjectrulesreviews", json!({"spec": {"namespace": "default"}})),
    ]
    .map(|(group, path, body)| (format!("/apis/{group}.k8s.io/v1/{path}"), body))
}

#[test]
fn policies_guard_webhook_configurations_but_not_reviews_or_themselves() {
    let expression = "[JSONPatch{op: 'remove', path: string(object.none)}]";
    let failing = json!({"patchType": "JSONPatch", "jsonPatch": {"expression": expression}});
    for (kind, mut policy, binding) in [
        (
            "validating",
            json!({"validations": [{"expression": "false"}]}),
            json!({"validationActions": ["Deny"]}),
        ),
        ("mutating", json!({"reinvocationPolicy": "Never", "mutations": [failing]}), json!({})),
    ] {
        let server = Server::start(&["--cores=1", "--controllers=-*"]);
        let mut client = server.api.connect();
        policy["matchConstraints"] = json!({"resourceRules": rules(&["*"])});
        bind(&mut client, kind, policy, binding);
        let named = json!({"metadata": {"name": "x"}});
        wait_for("the policy is in force", || client.post(MAPS, &named).status != 201);

        for hooks in ["mutating", "validating"] {
            let refused = client.post(&format!("{GROUP}/{hooks}webhookconfigurations"), &named);
            assert!(refused.text().contains("denied request"), "{kind}: {}", refused.text());
        }
        for (path, review) in reviews() {
            client.create(&path, &review);
        }
        for plural in ["policybindings", "policies"] {
            let path = format!("{GROUP}/{kind}admission{plural}/p");
            assert_eq!(client.ask("DELETE", &path, "", None).status, 200, "{path}");
        }
    }
}

#[test]
fn webhooks_see_reviews_and_bindings_and_their_warnings_arrive() {
    // From 1.37 on, webhooks do not see reviews.
    let server = Server::start(&[
        "--cores=1",
        "--emulated-version=1.36",
        "--disable-admission-plugins=ServiceAccount",
    ]);
    let mut client = server.api.connect();
    let pod =
        json!({"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": "i"}]}});
    client.create("/api/v1/namespaces/default/pods", &pod);
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| {
        verdict(review, true, &json!({"warnings": ["seen"]}))
    });
    register(&mut client, "mutating", &webhook, &["*"]);
    let named = json!({"metadata": {"name": "x"}});
    wait_for("the webhook is called", || client.post(MAPS, &named).header("warning").is_some());

    let binding = json!({"metadata": {"name": "p"}, "target": {"name": "n"}});
    let bindings = "/api/v1/namespaces/default/bindings".to_owned();
    for (path, body) in reviews().into_iter().chain([(bindings, binding)]) {
        let response = client.post(&format!("{path}?timeout=20s"), &body);
        assert_eq!(response.status, 201, "{}", response.text());
        assert_eq!(response.header("warning").as_deref(), Some("299 - \"seen\""), "{path}");
        let is_it = |review: &Value| {
            let plural = review["request"]["resource"]["resource"].as_str().unwrap();
            path.ends_with(&format!("/{plural}"))
        };
        let (url, review) = webhook.asked().into_iter().find(|(_, review)| is_it(review)).unwrap();
        assert_eq!(review["request"]["name"], body["metadata"]["name"], "{path}");
        // The request has less time left than the webhook's own timeout.
        let seconds =
            url.strip_prefix("/mutating?timeout=").and_then(|rest| rest.strip_suffix('s'));
        assert!(seconds.unwrap().parse::<u32>().unwrap() <= 20, "{url}");
    }
}
