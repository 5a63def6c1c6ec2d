//! Requests designed to confuse or exhaust the Kubernetes API. HTTP/2 floods, slow clients and
//! connection limits are in `abuse.rs`, since both APIs share the network code.

use std::net::TcpStream;
use std::time::{Duration, Instant};

use mainstay_tests::kube::{Caller, Door};
use serde_json::json;

/// Far longer than a rejection takes, and far shorter than an unbounded expansion.
const PROMPT: Duration = Duration::from_secs(10);

#[test]
fn paths_mean_what_authorization_took_them_for() {
    let door = Door::open(&[]);
    door.create("/api/v1/namespaces", json!({"metadata": {"name": "b"}}));
    for namespace in ["default", "b"] {
        let secret = json!({"metadata": {"name": "s"}, "stringData": {"a": "hunter2"}});
        door.create(&format!("/api/v1/namespaces/{namespace}/secrets"), secret);
    }
    let rule = json!({"verbs": ["*"], "apiGroups": [""], "resources": ["configmaps", "secrets"]});
    door.allow("alice", "default", json!([rule]));
    let paths = json!([{"verbs": ["get"], "nonResourceURLs": ["/healthz", "/healthz/*"]}]);
    door.allow("alice", "", paths);
    let alice = door.user("alice", &[]);
    let hidden = "aHVudGVyMg=="; // hunter2
    assert!(door.get(&alice, "/api/v1/namespaces/default/secrets/s").text.contains(hidden));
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
        let Ok(answer) = door.try_ask(&alice, "GET", path, "") else { continue };
        // One path legitimately lists the caller's own namespace.
        let shown = answer.text.contains(hidden) && !path.ends_with("?namespace=b");
        assert!(!shown, "{path}: {} {}", answer.code, answer.text);
        assert!(!answer.text.contains("\"namespace\":\"b\""), "{path}: {}", answer.text);
        assert!(!answer.text.contains("process_cpu_seconds_total"), "{path}");
    }
    let before = door.get(door.admin(), "/api/v1/namespaces/b/secrets/s").text;
    for method in ["DELETE", "PATCH", "PUT"] {
        let path = "/api/v1/namespaces/default/secrets/..%2f..%2fb%2fsecrets%2fs";
        let answer = door.ask(&alice, method, path, "{}");
        assert!(answer.code >= 400, "{method}: {}", answer.text);
    }
    assert_eq!(door.get(door.admin(), "/api/v1/namespaces/b/secrets/s").text, before);
}

#[test]
fn bombs_do_not_go_off() {
    let door = Door::open(&[]);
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
    let before = door.server.memory_bytes();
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
        let caller = door.admin().clone().saying("Content-Type", kind);
        let begun = Instant::now();
        let answer = door.ask(&caller, "POST", path, &body);
        assert!((400..500).contains(&answer.code), "{start}: {} {}", answer.code, answer.text);
        assert!(begun.elapsed() < PROMPT, "{start}: {:?}", begun.elapsed());
    }
    let grown = door.server.memory_bytes().saturating_sub(before);
    assert!(grown < 256 << 20, "{grown} bytes are held");
    // Patches and selectors use different parsers.
    door.create(path, json!({"metadata": {"name": "x"}}));
    let many = format!("[{}]", vec![r#"{"op":"copy","from":"","path":"/data"}"#; 64].join(","));
    for (kind, body) in [
        ("application/json-patch+json", many),
        (
            "application/merge-patch+json",
            format!("{}1{}", "{\"a\":".repeat(deep), "}".repeat(deep)),
        ),
        ("application/apply-patch+yaml", format!("{}x", "- ".repeat(deep))),
    ] {
        let caller = door.admin().clone().saying("Content-Type", kind);
        let begun = Instant::now();
        let answer = door.ask(&caller, "PATCH", &format!("{path}/x?fieldManager=m"), &body);
        assert!((400..500).contains(&answer.code), "{kind}: {} {}", answer.code, answer.text);
        assert!(begun.elapsed() < PROMPT, "{kind}: {:?}", begun.elapsed());
    }
    assert_eq!(door.get(door.admin(), &format!("{path}/x")).code, 200);
}

#[test]
fn huge_heads_are_refused() {
    let door = Door::open(&[]);
    let lines: String = (0..5000).map(|number| format!("x-{number}: y\r\n")).collect();
    for caller in [
        Caller::bearer(&"x".repeat(4 << 20)),
        Caller::nobody().saying("x", &format!("y\r\n{}z: z", lines)),
    ] {
        if let Ok(answer) = door.try_ask(&caller, "GET", "/version", "") {
            assert!((400..500).contains(&answer.code), "{}", answer.code);
        }
    }
    let long = format!("/version?{}", "x".repeat(4 << 20));
    if let Ok(answer) = door.try_ask(&Caller::nobody(), "GET", &long, "") {
        assert!((400..500).contains(&answer.code), "{}", answer.code);
    }
    assert_eq!(door.get(&Caller::nobody(), "/version").code, 200);
}

/// Ten thousand idle connections use little memory and do not block other clients.
#[test]
fn a_silent_crowd_keeps_nobody_out() {
    mainstay_net::open_files::raise_limit();
    let door = Door::open(&[]);
    let before = door.server.memory_bytes();
    let begun = Instant::now();
    let mut crowd = Vec::new();
    while crowd.len() < 10_000 && begun.elapsed() < Duration::from_secs(20) {
        match TcpStream::connect(door.address()) {
            Ok(stream) => crowd.push(stream),
            // The operating system's limit is reached.
            Err(_) => break,
        }
    }
    if crowd.len() < 10_000 {
        mainstay_tests::skip(
            "the full number of connections",
            format_args!("only {} could be opened", crowd.len()),
        );
    }
    let begun = Instant::now();
    assert_eq!(door.get(door.admin(), "/api/v1/namespaces/default").code, 200);
    assert!(begun.elapsed() < PROMPT, "{:?}", begun.elapsed());
    let grown = door.server.memory_bytes().saturating_sub(before);
    assert!(grown < 512 << 20, "{} connections hold {grown} bytes", crowd.len());
    drop(crowd);
    assert!(door.server.stop().success());
}
