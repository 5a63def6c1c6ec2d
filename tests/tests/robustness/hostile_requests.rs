//! Requests designed to confuse or exhaust the Kubernetes API. HTTP/2 floods, slow clients and
//! connection limits are in `abuse.rs`, since both APIs share the network code.

use std::time::Duration;

use mainstay_tests::cpu_time::Reading;
use mainstay_tests::kube::{Caller, TestServer};
use serde_json::json;

/// Far longer than a rejection takes, and far shorter than an unbounded expansion.
const REJECTION_CPU_TIME: Duration = Duration::from_secs(10);

#[test]
fn path_tricks_do_not_bypass_authorization() {
    let kube_api = TestServer::open(&[]);
    kube_api.create("/api/v1/namespaces", json!({"metadata": {"name": "b"}}));
    for namespace in ["default", "b"] {
        let secret = json!({"metadata": {"name": "s"}, "stringData": {"a": "hunter2"}});
        kube_api.create(&format!("/api/v1/namespaces/{namespace}/secrets"), secret);
    }
    let rule = json!({"verbs": ["*"], "apiGroups": [""], "resources": ["configmaps", "secrets"]});
    kube_api.allow("alice", "default", json!([rule]));
    let paths = json!([{"verbs": ["get"], "nonResourceURLs": ["/healthz", "/healthz/*"]}]);
    kube_api.allow("alice", "", paths);
    let alice = kube_api.user("alice", &[]);
    let hidden = "aHVudGVyMg=="; // hunter2
    assert!(kube_api.get(&alice, "/api/v1/namespaces/default/secrets/s").text.contains(hidden));
    for path in [
        "/api/v1/namespaces/b/secrets/s",
        "/api/v1/namespaces/default/../b/secrets/s",
        "/api/v1/namespaces/default/%2e%2e/b/secrets/s",
        "/api/v1/namespaces/default%2f..%2fb/secrets/s",
        "/api/v1/namespaces/default/secrets/..%2f..%2fb%2fsecrets%2fs",
        "/api/v1/namespaces/default/secrets/..%2fb%2fs",
        "/api/v1/namespaces/default/secrets/%2e%2e/%2e%2e/b/secrets/s",
        "/api/v1/namespaces/default/secrets/../../b/secrets/s",
        "/api/v1/namespaces/default/configmaps/../../../b/secrets/s",
        "/api/v1//namespaces/b/secrets/s",
        "//api/v1/namespaces/b/secrets/s",
        "/./api/v1/namespaces/b/secrets/s",
        "/healthz/../api/v1/namespaces/b/secrets/s",
        "/healthz/%2e%2e/api/v1/namespaces/b/secrets/s",
        "/api/v1/namespaces/b%00default/secrets/s",
        "/api/v1/namespaces/default;b/secrets/s",
        "/api/v1/namespaces//secrets/b%2fs",
        "/api/v1/namespaces//secrets/s",
        "/api/v1/namespaces/%20/secrets",
        "/api/v1/namespaces/default/secrets/?namespace=b",
        "/api/v1/watch/namespaces/b/secrets?timeoutSeconds=1",
        "/api/v1/secrets?fieldSelector=metadata.namespace%3Db",
        "/api/v1/secrets/b%2fs",
        "/api/v1/namespaces/b/secrets?watch=1&timeoutSeconds=1",
        "https://localhost/api/v1/namespaces/b/secrets/s",
        "/healthz/../metrics",
        "/%6detrics",
    ] {
        let Ok(response) = kube_api.try_request(&alice, "GET", path, "") else { continue };
        // One path legitimately lists the caller's own namespace.
        let leaked = response.text.contains(hidden) && !path.ends_with("?namespace=b");
        assert!(!leaked, "{path}: {} {}", response.code, response.text);
        assert!(!response.text.contains("\"namespace\":\"b\""), "{path}: {}", response.text);
        assert!(!response.text.contains("process_cpu_seconds_total"), "{path}");
    }
    let before = kube_api.get(kube_api.admin(), "/api/v1/namespaces/b/secrets/s").text;
    for method in ["DELETE", "PATCH", "PUT"] {
        let path = "/api/v1/namespaces/default/secrets/..%2f..%2fb%2fsecrets%2fs";
        let response = kube_api.ask(&alice, method, path, "{}");
        assert!(response.code >= 400, "{method}: {}", response.text);
    }
    assert_eq!(kube_api.get(kube_api.admin(), "/api/v1/namespaces/b/secrets/s").text, before);
}

#[test]
fn expansion_and_nesting_attacks_are_rejected() {
    let kube_api = TestServer::open(&[]);
    let path = "/api/v1/namespaces/default/configmaps";
    // Nine levels of nine aliases each, which would expand to 3 GB.
    let mut laughs = "a0: &a0 [lol]\n".to_owned();
    for level in 1..10 {
        let before = format!("*a{},", level - 1).repeat(9);
        laughs += &format!("a{level}: &a{level} [{before}]\n");
    }
    let yaml = |body: String| ("application/yaml", body);
    let json = |body: String| ("application/json", body);
    let deep = 100_000;
    let before = kube_api.server.memory_bytes();
    for (kind, body) in [
        yaml(format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: x}}\n{laughs}")),
        yaml(format!("{}{}", "[".repeat(deep), "]".repeat(deep))),
        yaml(format!("{}x", "- ".repeat(deep))),
        yaml("a: &a {b: *a}\n".to_owned()),
        json(format!("{}{}", "[".repeat(deep), "]".repeat(deep))),
        json(format!("{}1{}", "{\"a\":".repeat(deep), "}".repeat(deep))),
        json(format!(
            "{{\"metadata\":{{\"name\":\"x\"}},\"data\":{}1{}}}",
            "[".repeat(deep),
            "]".repeat(deep)
        )),
        json(format!("{{\"a\":1{}}}", "0".repeat(1 << 20))),
        json(format!("\"{}\"", "\\u0000".repeat(1 << 18))),
    ] {
        let start: String = body.chars().take(40).collect();
        let caller = kube_api.admin().clone().saying("Content-Type", kind);
        let begun = Reading::of(kube_api.server.pid());
        let response = kube_api.ask(&caller, "POST", path, &body);
        assert!(
            (400..500).contains(&response.code),
            "{start}: {} {}",
            response.code,
            response.text
        );
        assert!(begun.used_since() < REJECTION_CPU_TIME, "{start}: {:?}", begun.used_since());
    }
    let grown = kube_api.server.memory_bytes().saturating_sub(before);
    assert!(grown < 256 << 20, "{grown} bytes are held");
    // Patches and selectors use different parsers.
    kube_api.create(path, json!({"metadata": {"name": "x"}}));
    let many = format!("[{}]", vec![r#"{"op":"copy","from":"","path":"/data"}"#; 64].join(","));
    for (kind, body) in [
        ("application/json-patch+json", many),
        (
            "application/merge-patch+json",
            format!("{}1{}", "{\"a\":".repeat(deep), "}".repeat(deep)),
        ),
        ("application/apply-patch+yaml", format!("{}x", "- ".repeat(deep))),
    ] {
        let caller = kube_api.admin().clone().saying("Content-Type", kind);
        let begun = Reading::of(kube_api.server.pid());
        let response = kube_api.ask(&caller, "PATCH", &format!("{path}/x?fieldManager=m"), &body);
        assert!((400..500).contains(&response.code), "{kind}: {} {}", response.code, response.text);
        assert!(begun.used_since() < REJECTION_CPU_TIME, "{kind}: {:?}", begun.used_since());
    }
    assert_eq!(kube_api.get(kube_api.admin(), &format!("{path}/x")).code, 200);
}

#[test]
fn huge_heads_are_refused() {
    let kube_api = TestServer::open(&[]);
    let lines: String = (0..5000).map(|number| format!("x-{number}: y\r\n")).collect();
    for caller in [
        Caller::bearer(&"x".repeat(4 << 20)),
        Caller::nobody().saying("x", &format!("y\r\n{}z: z", lines)),
    ] {
        if let Ok(response) = kube_api.try_request(&caller, "GET", "/version", "") {
            assert!((400..500).contains(&response.code), "{}", response.code);
        }
    }
    let long = format!("/version?{}", "x".repeat(4 << 20));
    if let Ok(response) = kube_api.try_request(&Caller::nobody(), "GET", &long, "") {
        assert!((400..500).contains(&response.code), "{}", response.code);
    }
    assert_eq!(kube_api.get(&Caller::nobody(), "/version").code, 200);
}
