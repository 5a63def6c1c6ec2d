//! What admission adds to the audit log.

use std::path::PathBuf;

use mainstay_tests::api::{Connection, Response};
use mainstay_tests::process::Directory;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Webhook, base64, verdict};
use serde_json::{Value, json};

use super::scope::{bind, register, rules};
use crate::support::Server;

const CORE: &str = "/api/v1/namespaces/default";
const POLICY: &str = "
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: Request, resources: [{group: '', resources: [configmaps]}]}
- {level: Metadata}
";

struct Audited {
    client: Connection,
    log: PathBuf,
    server: Server,
}

impl Audited {
    fn start() -> Audited {
        let directory = Directory::new();
        let policy = directory.path().join("policy");
        let log = directory.path().join("audit.log");
        std::fs::write(&policy, POLICY).unwrap();
        let flags = [
            "--cores=1",
            "--controllers=-*",
            "--disable-admission-plugins=ServiceAccount",
            &format!("--audit-policy-file={}", policy.display()),
            &format!("--audit-log-path={}", log.display()),
        ];
        let server = Server::start_in(directory, &flags);
        Audited { client: server.api.connect(), log, server }
    }

    /// The annotations of a request's event, which is written before the response is sent.
    fn of(&self, response: &Response) -> Value {
        let id = response.header("audit-id").unwrap();
        let text = std::fs::read_to_string(&self.log);
        let line = text.as_ref().unwrap().lines().find(|line| line.contains(&id)).unwrap();
        serde_json::from_str::<Value>(line).unwrap()["annotations"].take()
    }

    fn post(&mut self, path: &str, body: &Value) -> (u16, Value) {
        let response = self.client.post(path, body);
        (response.status, self.of(&response))
    }
}

#[test]
fn policies_annotate_every_kind_of_write_even_if_it_is_denied() {
    const FAILURE: &str = "validation.policy.admission.k8s.io/validation_failure";
    let mut audited = Audited::start();
    let account = json!({"metadata": {"name": "a"}});
    audited.client.create(&format!("{CORE}/serviceaccounts"), &account);
    let policy = json!({
        "matchConstraints": {"resourceRules": rules(&["serviceaccounts", "serviceaccounts/token", "bindings"])},
        "validations": [{"expression": "false", "message": "never"}],
        "auditAnnotations": [{"key": "verb", "valueExpression": "string(request.operation)"}],
    });
    bind(
        &mut audited.client,
        "validating",
        policy,
        json!({"validationActions": ["Deny", "Audit"]}),
    );
    let token = format!("{CORE}/serviceaccounts/a/token");
    wait_for("the policy is in force", || audited.client.post(&token, &json!({})).status == 422);

    let binding = json!({"metadata": {"name": "p"}, "target": {"name": "n"}});
    for (method, path, body, operation) in [
        ("POST", "serviceaccounts", json!({"metadata": {"name": "b"}}), "CREATE"),
        ("PUT", "serviceaccounts/a", account, "UPDATE"),
        ("DELETE", "serviceaccounts/a", json!({}), "DELETE"),
        ("POST", "serviceaccounts/a/token", json!({}), "CREATE"),
        ("POST", "bindings", binding, "CREATE"),
    ] {
        let path = format!("{CORE}/{path}");
        let lines = "Content-Type: application/json\r\n";
        let response = audited.client.ask(method, &path, lines, Some(body.to_string()));
        assert_eq!(response.status, 422, "{}", response.text());
        let annotations = audited.of(&response);
        assert_eq!(annotations["authorization.k8s.io/decision"], "allow");
        assert_eq!(annotations["p/verb"], operation, "{method} {path}");
        let failure = r#"[{"message":"never","policy":"p","binding":"p","expressionIndex":0,"validationActions":["Deny","Audit"]}]"#;
        assert_eq!(annotations[FAILURE], failure);
    }
}

/// Some of these sizes use up their slice after the token is signed.
#[test]
fn a_token_request_that_moves_annotates_the_token_that_it_returns() {
    let mut audited = Audited::start();
    audited.client.create(&format!("{CORE}/serviceaccounts"), &json!({"metadata": {"name": "a"}}));
    for count in (1000..20_000).step_by(1000) {
        let request = json!({"spec": {"audiences": vec!["a"; count]}});
        let issued = audited.client.post(&format!("{CORE}/serviceaccounts/a/token"), &request);
        let spec = json!({"token": issued.json()["status"]["token"], "audiences": ["a"]});
        let review = audited
            .client
            .create("/apis/authentication.k8s.io/v1/tokenreviews", &json!({"spec": spec}));
        let id =
            &review["status"]["user"]["extra"]["authentication.kubernetes.io/credential-id"][0];
        assert_eq!(
            audited.of(&issued)["authentication.kubernetes.io/issued-credential-id"],
            id.as_str().unwrap()
        );
    }
}

#[test]
fn pod_security_tokens_and_deprecated_apis_annotate() {
    let mut audited = Audited::start();
    let labels = json!({"pod-security.kubernetes.io/audit": "restricted"});
    audited
        .client
        .create("/api/v1/namespaces", &json!({"metadata": {"name": "n", "labels": labels}}));
    let pod =
        json!({"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": "i"}]}});
    let (code, annotations) = audited.post("/api/v1/namespaces/n/pods", &pod);
    assert_eq!(code, 201);
    let violations = annotations["pod-security.kubernetes.io/audit-violations"].as_str().unwrap();
    assert!(
        violations.starts_with("would violate PodSecurity \"restricted:latest\""),
        "{violations}"
    );

    audited.client.create(&format!("{CORE}/serviceaccounts"), &json!({"metadata": {"name": "a"}}));
    let (_, annotations) = audited.post(&format!("{CORE}/serviceaccounts/a/token"), &json!({}));
    let id = annotations["authentication.kubernetes.io/issued-credential-id"].as_str().unwrap();
    assert!(id.starts_with("JTI="), "{id}");

    let (_, annotations) =
        audited.post(&format!("{CORE}/endpoints"), &json!({"metadata": {"name": "e"}}));
    assert_eq!(annotations["k8s.io/deprecated"], "true");
}

#[test]
fn webhooks_annotate_and_their_patches_need_the_request_level() {
    let mut audited = Audited::start();
    let webhook = Webhook::start(&["127.0.0.1"], |path, review| {
        let mut more = json!({"auditAnnotations": {"note": "seen"}});
        if path.starts_with("/mutating") {
            more["patchType"] = "JSONPatch".into();
            more["patch"] = base64(r#"[{"op":"add","path":"/immutable","value":true}]"#).into();
        }
        verdict(review, true, &more)
    });
    let named = json!({"metadata": {"name": "x"}});
    let path = |plural: &str| format!("{CORE}/{plural}?dryRun=All");
    for kind in ["mutating", "validating"] {
        register(&mut audited.client, kind, &webhook, &["configmaps", "secrets"]);
        let key = format!("{kind}.example.com/note");
        wait_for(&key, || audited.post(&path("secrets"), &named).1[&key] == "seen");
    }
    for (plural, has_patch) in [("configmaps", true), ("secrets", false)] {
        let (_, annotations) = audited.post(&path(plural), &named);
        assert!(annotations["mutation.webhook.admission.k8s.io/round_0_index_0"].is_string());
        let patch = &annotations["patch.webhook.admission.k8s.io/round_0_index_0"];
        assert_eq!(patch.is_string(), has_patch, "{annotations}");
    }
}

#[test]
fn a_mutating_webhook_that_denies_is_recorded_in_the_text_of_kube_apiserver() {
    let mut audited = Audited::start();
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| verdict(review, false, &json!({})));
    register(&mut audited.client, "mutating", &webhook, &["configmaps"]);
    let path = format!("{CORE}/configmaps?dryRun=All");
    let map = json!({"metadata": {"name": "m"}});
    wait_for("the webhook is called", || audited.client.post(&path, &map).status != 201);
    assert_eq!(
        audited.post(&path, &map).1["mutation.webhook.admission.k8s.io/round_0_index_0"],
        r#"{"configuration":"w","webhook":"mutating.example.com","mutated":false}"#
    );
}

#[test]
fn a_slow_webhook_is_named_in_the_log_and_timed_in_the_event() {
    let mut audited = Audited::start();
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| {
        std::thread::sleep(std::time::Duration::from_millis(1500));
        verdict(review, true, &json!({}))
    });
    for (kind, plural) in [("mutating", "configmaps"), ("validating", "secrets")] {
        register(&mut audited.client, kind, &webhook, &[plural]);
        let object = json!({"metadata": {"name": "slow"}, "data": {"a": "c2VjcmV0"}});
        let response = audited.client.post(&format!("{CORE}/{plural}"), &object);
        for name in [&format!("{kind}-webhook"), "total"] {
            let time = &audited.of(&response)[format!("apiserver.latency.k8s.io/{name}")];
            let seconds = time.as_str().and_then(|time| time.strip_suffix('s')?.parse().ok());
            assert!(seconds >= Some(1.0), "{name}: {time}");
        }
        let id = response.header("audit-id").unwrap();
        let process = &audited.server.process;
        process.wait_for_log(&id);
        let log = process.stderr();
        let line = log.lines().find(|line| line.contains(&id)).unwrap();
        for field in [
            &format!("stages={kind}_webhook:"),
            &format!("webhooks={kind}.example.com:"),
            "key=slow",
        ] {
            assert!(line.contains(field), "{line}");
        }
        assert!(!log.contains("c2VjcmV0"));
    }
}
