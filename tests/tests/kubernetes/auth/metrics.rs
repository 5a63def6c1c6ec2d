//! The metrics of authorization, impersonation and Pod Security.

use std::time::Duration;

use mainstay_tests::kube::TestServer;
use mainstay_tests::process::Directory;
use mainstay_tests::webhook::{Act, Webhook, base64};
use serde_json::json;

use crate::support::samples;

#[test]
fn authorizers_and_impersonations_are_counted() {
    let hook = Webhook::start(&["localhost"], |_, _| Act::Hang(Duration::from_secs(5)));
    let directory = Directory::new();
    let [kubeconfig, file] = ["kubeconfig", "authorization"].map(|it| directory.path().join(it));
    let cluster = json!({
        "server": format!("https://localhost:{}", hook.port),
        "certificate-authority-data": base64(&hook.authority),
    });
    let connection = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "x",
        "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "u", "user": {}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
    });
    std::fs::write(&kubeconfig, connection.to_string()).unwrap();
    let webhook = json!({
        "timeout": "200ms", "failurePolicy": "Deny", "subjectAccessReviewVersion": "v1",
        "matchConditionSubjectAccessReviewVersion": "v1",
        "matchConditions": [{"expression": "request.user == 'bob'"}],
        "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": kubeconfig},
    });
    let configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthorizationConfiguration",
        "authorizers": [
            {"type": "Webhook", "name": "slow", "webhook": webhook},
            {"type": "RBAC", "name": "rbac"},
        ],
    });
    std::fs::write(&file, configuration.to_string()).unwrap();
    // Admission asks the authorizers about the writes of controllers.
    let server = TestServer::open(&[
        &format!("--authorization-config={}", file.display()),
        "--controllers=-*",
    ]);

    let as_alice = server.admin().clone().saying("Impersonate-User", "alice");
    assert_eq!(server.get(&as_alice, "/apis").code, 200);
    let as_bob = server.user("carol", &[]).saying("Impersonate-User", "bob");
    assert_eq!(server.get(&as_bob, "/apis").code, 403);
    assert_eq!(server.get(&server.user("bob", &[]), "/apis").code, 500);
    for (name, labels, expected) in [
        ("authorization_decisions_total", r#""allowed",name="rbac",type="RBAC""#, &[1.0][..]),
        ("authorization_decisions_total", r#""denied",name="slow",type="Webhook""#, &[1.0]),
        ("authorization_match_condition_exclusions_total", "slow", &[3.0]),
        ("authorization_webhook_evaluations_total", "timeout", &[1.0]),
        ("authorization_webhook_evaluations_fail_open_total", "", &[]),
        ("impersonation_attempts_total", r#""allowed",mode="user-info""#, &[1.0]),
        ("impersonation_attempts_total", r#""denied",mode="""#, &[1.0]),
        ("impersonation_authorization_attempts_total", r#""denied",mode="legacy""#, &[1.0]),
    ] {
        assert_eq!(samples(&server, &format!("apiserver_{name}"), labels), expected, "{name}");
    }
}

#[test]
fn pod_security_evaluations_are_counted() {
    let server = TestServer::open(&["--disable-admission-plugins=ServiceAccount"]);
    let labels = json!({
        "pod-security.kubernetes.io/enforce": "baseline",
        "pod-security.kubernetes.io/enforce-version": "v1.999",
        "pod-security.kubernetes.io/warn": "restricted",
    });
    server.create("/api/v1/namespaces", json!({"metadata": {"name": "n", "labels": labels}}));
    for (name, is_on_host, code) in [("a", false, 201), ("b", true, 403)] {
        let spec = json!({"hostPID": is_on_host, "containers": [{"name": "c", "image": "i"}]});
        let pod = json!({"metadata": {"name": name}, "spec": spec}).to_string();
        assert_eq!(
            server.ask(server.admin(), "POST", "/api/v1/namespaces/n/pods", &pod).code,
            code
        );
    }
    for labels in [
        r#""allow",mode="enforce",policy_level="baseline",policy_version="future""#,
        r#""deny",mode="enforce",policy_level="baseline",policy_version="future""#,
        r#""deny",mode="warn",policy_level="restricted",policy_version="latest""#,
    ] {
        assert_eq!(samples(&server, "pod_security_evaluations_total", labels), [1.0], "{labels}");
    }
    assert_eq!(samples(&server, "pod_security_exemptions_total", ""), [0.0]);
}
