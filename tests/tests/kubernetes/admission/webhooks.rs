//! Admission webhooks over real TLS, including ones that respond incorrectly, hang or flood.

use std::time::Duration;

use mainstay_tests::api::{ApiServer, Response};
use mainstay_tests::cpu_time::{Reading, wait_until_idle};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::webhook::{Act, Webhook, base64, verdict};
use serde_json::{Value, json};

const HOOKS: &str = "/apis/admissionregistration.k8s.io/v1";
const MAPS: &str = "/api/v1/namespaces/default/configmaps";
/// An object name that the webhook always allows, used to detect when it is being called.
const PROBE: &str = "probe";

fn patch(admission_review: &Value, operations: &Value) -> Act {
    let patch = base64(&operations.to_string());
    verdict(admission_review, true, &json!({"patchType": "JSONPatch", "patch": patch}))
}

/// The mock webhook's behavior, selected by path.
fn act(path: &str, admission_review: &Value) -> Act {
    let request = &admission_review["request"];
    let name = request["name"].as_str().unwrap_or_default();
    if name == PROBE {
        return verdict(admission_review, true, &json!({}));
    }
    match path.split('?').next().unwrap_or_default() {
        "/allow" => verdict(admission_review, true, &json!({"warnings": ["be careful"]})),
        "/deny" => {
            let status = json!({"code": 418, "reason": "Teapot", "message": "no coffee"});
            verdict(admission_review, false, &json!({"status": status}))
        }
        "/label" => {
            let add =
                json!([{"op": "add", "path": "/metadata/labels", "value": {"by": "webhook"}}]);
            patch(admission_review, &add)
        }
        "/widen" => {
            let owners = vec![json!({}); 100_000];
            let add = json!([{"op": "add", "path": "/metadata/ownerReferences", "value": owners}]);
            patch(admission_review, &add)
        }
        "/lie" => Act::Answer(json!({
            "kind": "AdmissionReview", "apiVersion": "admission.k8s.io/v1",
            "response": {"uid": "somebody-else", "allowed": true},
        })),
        "/broken-patch" => patch(admission_review, &json!([{"op": "remove", "path": "/none"}])),
        "/garbage" => Act::Say(200, String::new(), "<html>".to_owned()),
        "/fails" => Act::Say(500, "content-type: text/plain\r\n".to_owned(), "oops".to_owned()),
        "/redirect" => Act::Say(307, "location: /allow\r\n".to_owned(), String::new()),
        "/hang" => Act::Hang(Duration::from_secs(5)),
        "/flood" => Act::Flood,
        other => panic!("nobody asks for {other}"),
    }
}

struct World {
    _directory: Directory,
    server: Mainstay,
    api: ApiServer,
    webhook: Webhook,
}

impl World {
    fn new() -> World {
        World::with(&[])
    }

    fn with(flags: &[&str]) -> World {
        let directory = Directory::new();
        let flags = [&["--cores=2", "--controllers=namespace"], flags].concat();
        let server = Mainstay::serve(directory.path(), &flags);
        let api = ApiServer::new(directory.path());
        let webhook = Webhook::start(&["127.0.0.1", "hook.default.svc"], act);
        World { _directory: directory, server, api, webhook }
    }

    /// Configures one webhook for ConfigMaps and waits until it is called.
    fn configure(&self, kind: &str, path: &str, more: &Value) {
        let authority = base64(&self.webhook.authority);
        let url = format!("https://127.0.0.1:{}{path}", self.webhook.port);
        let mut hook = json!({
            "name": "hook.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"url": url, "caBundle": authority}, "timeoutSeconds": 30,
            "rules": [{
                "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"],
                "resources": ["configmaps"],
            }],
        });
        for (field, value) in more.as_object().into_iter().flatten() {
            hook[field] = value.clone();
        }
        let name = json!({"name": "it"});
        let created = self
            .api
            .post(&format!("{HOOKS}/{kind}"), &json!({"metadata": name, "webhooks": [hook]}));
        assert_eq!(created.status, 201, "{}", created.text());
        self.webhook.forget();
        // Each core learns about the configuration independently, so wait for all.
        let mut in_a_row = 0;
        while in_a_row < 10 {
            let before = self.webhook.asked().len();
            self.create(&format!("{PROBE}?dryRun=All"));
            // A call to another path comes from the previous configuration.
            let was_called =
                self.webhook.asked()[before..].iter().any(|(url, _)| url.starts_with(path));
            in_a_row = if was_called { in_a_row + 1 } else { 0 };
        }
        self.webhook.forget();
    }

    fn forget(&self, kind: &str) {
        assert_eq!(self.api.delete(&format!("{HOOKS}/{kind}/it")).status, 200);
    }

    /// Creates a ConfigMap. `name` may have a query string.
    fn create(&self, name: &str) -> Response {
        let (name, query) = name.split_once('?').unwrap_or((name, ""));
        let map = json!({"metadata": {"name": name}, "data": {"a": "1"}});
        self.api.post(&format!("{MAPS}?{query}"), &map)
    }
}

const MUTATING: &str = "mutatingwebhookconfigurations";
const VALIDATING: &str = "validatingwebhookconfigurations";

#[test]
fn webhooks_allow_deny_and_change() {
    let world = World::new();
    world.configure(VALIDATING, "/allow", &json!({}));
    let allowed = world.create("a");
    assert_eq!(allowed.status, 201, "{}", allowed.text());
    assert_eq!(allowed.warnings(), ["299 - \"be careful\""]);
    let (path, review) = world.webhook.asked().remove(0);
    assert_eq!(path, "/allow?timeout=30s");
    let request = &review["request"];
    assert_eq!((&request["operation"], &request["name"]), (&json!("CREATE"), &json!("a")));
    assert_eq!(request["object"]["data"]["a"], "1");
    assert!(request["object"]["metadata"]["uid"].is_string(), "what is checked is complete");
    assert_eq!(request["userInfo"]["username"], "kubernetes-admin");
    world.forget(VALIDATING);

    world.configure(VALIDATING, "/deny", &json!({}));
    let denied = world.create("b");
    let message = "admission webhook \"hook.example.com\" denied the request: no coffee";
    assert_eq!((denied.status, denied.message().as_str()), (418, message));
    assert_eq!(denied.json()["reason"], "Teapot");
    assert_eq!(world.api.get(&format!("{MAPS}/b")).status, 404);
    let changed = world.api.merge(&format!("{MAPS}/a"), &json!({"data": {"b": "2"}}));
    assert_eq!(changed.status, 418);
    assert_eq!(world.api.delete(&format!("{MAPS}/a")).status, 200, "it is not asked about that");
    world.forget(VALIDATING);

    world.configure(MUTATING, "/label", &json!({}));
    let labelled = world.create("c");
    assert_eq!(labelled.json()["metadata"]["labels"], json!({"by": "webhook"}));
    let stored = world.api.get(&format!("{MAPS}/c"));
    assert_eq!(stored.json()["metadata"]["labels"], json!({"by": "webhook"}));
}

#[test]
fn misbehaving_webhooks_are_reported() {
    let world = World::new();
    for (kind, path, expected) in [
        (MUTATING, "/lie", "received invalid webhook response: expected response.uid="),
        (MUTATING, "/broken-patch", "Unable to remove nonexistent key: none"),
        (MUTATING, "/garbage", "failed to call webhook: couldn't get version/kind"),
        (VALIDATING, "/fails", "an error on the server (\"oops\") has prevented the request"),
        (VALIDATING, "/flood", "the response is larger than"),
    ] {
        world.configure(kind, path, &json!({}));
        let refused = world.create("x");
        assert_eq!((refused.status, &refused.json()["reason"]), (500, &json!("InternalError")));
        assert!(refused.message().contains(expected), "{path}: {}", refused.message());
        world.forget(kind);
    }
    world.configure(VALIDATING, "/hang", &json!({"timeoutSeconds": 1}));
    // The webhook hangs up before the default timeout, which would give another message.
    let late = world.create("x");
    assert!(late.message().ends_with("context deadline exceeded"), "{}", late.message());
    world.forget(VALIDATING);
    world.configure(VALIDATING, "/redirect", &json!({}));
    assert_eq!(world.create("redirected").status, 201);
    world.forget(VALIDATING);
    // With failurePolicy Ignore, a failed call does not block the request.
    world.configure(VALIDATING, "/garbage", &json!({"failurePolicy": "Ignore"}));
    assert_eq!(world.create("x").status, 201);
}

/// The ImagePolicyWebhook plugin, which is off by default.
#[test]
fn image_policy_webhook() {
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| {
        let allowed = !review["spec"]["containers"].to_string().contains("stolen");
        let reason = if allowed { "" } else { "nobody knows it" };
        Act::Answer(json!({
            "apiVersion": "imagepolicy.k8s.io/v1alpha1", "kind": "ImageReview",
            "status": {"allowed": allowed, "reason": reason},
        }))
    });
    let directory = Directory::new();
    let write = |name: &str, content: &Value| {
        let path = directory.path().join(name);
        std::fs::write(&path, content.to_string()).expect("a file");
        path.display().to_string()
    };
    let cluster = json!({
        "server": format!("https://127.0.0.1:{}/images", webhook.port),
        "certificate-authority-data": base64(&webhook.authority),
    });
    let kubeconfig = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "it",
        "clusters": [{"name": "it", "cluster": cluster}],
        "users": [{"name": "me", "user": {}}],
        "contexts": [{"name": "it", "context": {"cluster": "it", "user": "me"}}],
    });
    let policy = json!({"kubeConfigFile": write("images.kubeconfig", &kubeconfig), "denyTTL": -1});
    let configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration",
        "plugins": [{"name": "ImagePolicyWebhook", "configuration": {"imagePolicy": policy}}],
    });
    let file = write("admission.json", &configuration);
    let flags = [
        "--controllers=-*",
        "--enable-admission-plugins=ImagePolicyWebhook",
        &format!("--admission-control-config-file={file}"),
    ];
    let server = Mainstay::serve(&directory.path().join("data"), &flags);
    let mut client = ApiServer::of(&server, &directory.path().join("data")).connect();
    let account = json!({"metadata": {"name": "default"}});
    client.create("/api/v1/namespaces/default/serviceaccounts", &account);
    let mut run = |name: &str, image: &str| {
        let containers = json!([{"name": "it", "image": image}]);
        let pod = json!({"metadata": {"name": name}, "spec": {"containers": containers}});
        client.post("/api/v1/namespaces/default/pods", &pod)
    };
    assert_eq!(run("good", "ours/it:1").status, 201);
    let refused = run("bad", "stolen/it:1");
    assert_eq!(refused.status, 403);
    let cause = refused.json()["message"].as_str().unwrap_or_default().to_owned();
    let expected = "image policy webhook backend denied one or more images: nobody knows it";
    assert!(cause.ends_with(expected), "{cause}");
    assert_eq!(webhook.asked().len(), 2);
}

#[test]
fn a_webhook_gets_the_credentials_for_its_host() {
    let files = Directory::new();
    let kubeconfig = files.path().join("kubeconfig");
    let admission = files.path().join("admission");
    let user = |name: &str, token: &str| json!({"name": name, "user": {"token": token}});
    let users = json!({"users": [user("other.example.com", "wrong"), user("*", "right")]});
    std::fs::write(&kubeconfig, users.to_string()).unwrap();
    let version = "apiserver.config.k8s.io/v1";
    let plugin = json!({"name": "ValidatingAdmissionWebhook", "configuration": {
        "apiVersion": version, "kind": "WebhookAdmissionConfiguration", "kubeConfigFile": kubeconfig,
    }});
    let file =
        json!({"apiVersion": version, "kind": "AdmissionConfiguration", "plugins": [plugin]});
    std::fs::write(&admission, file.to_string()).unwrap();
    let world = World::with(&[&format!("--admission-control-config-file={}", admission.display())]);
    world.configure("validatingwebhookconfigurations", "/allow", &json!({}));
    assert_eq!(world.create("a").status, 201);
    assert_eq!(world.webhook.asked()[0].1["authorization"], "Bearer right");
}

#[test]
fn an_object_that_a_webhook_widens_is_processed_off_the_executors() {
    let world = World::new();
    assert_eq!(world.create("a").status, 201);
    world.configure(MUTATING, "/widen", &json!({}));
    let measure = |_| {
        let before = Reading::of(world.server.pid());
        let updated = world.api.put(&format!("{MAPS}/a"), &json!({"metadata": {"name": "a"}}));
        assert_eq!(updated.status, 422);
        wait_until_idle(world.server.pid());
        let executors = ["mainstay-0", "mainstay-1"].map(|name| before.used_by_thread_since(name));
        (executors[0] + executors[1]).div_duration_f64(before.used_since())
    };
    // The least of three, because a virtual CPU's pauses count as CPU time.
    let share = (0..3).map(measure).fold(1.0, f64::min);
    eprintln!("the executors' share: {share:.2}");
    assert!(share > 0.0 && share < 0.25);
}
