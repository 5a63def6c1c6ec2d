//! Forged, revoked, expired and wrong-audience tokens are rejected.

use std::time::{SystemTime, UNIX_EPOCH};

use mainstay_credentials::jwt;
use mainstay_credentials::signer::Signer;
use mainstay_tests::kube::{Caller, Response, TestServer};
use serde_json::{Value, json};

const ISSUER: &str = "https://kubernetes.default.svc.cluster.local";
const ACCOUNTS: &str = "/api/v1/namespaces/default/serviceaccounts";
/// A path that every authenticated user may read.
const AUTHENTICATED_PATH: &str = "/apis";

fn now() -> i64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs();
    i64::try_from(now).expect("a while ago")
}

fn account(kube_api: &TestServer, name: &str) -> Value {
    kube_api.create(ACCOUNTS, json!({"metadata": {"name": name}}))
}

/// Requests a token from the server.
fn request(kube_api: &TestServer, name: &str, spec: Value) -> String {
    let made = kube_api.create(&format!("{ACCOUNTS}/{name}/token"), json!({"spec": spec}));
    made["status"]["token"].as_str().expect("a token").to_owned()
}

fn use_token(kube_api: &TestServer, token: &str) -> Response {
    kube_api.get(&Caller::bearer(token), AUTHENTICATED_PATH)
}

/// The status of a TokenReview for `token`.
fn review(kube_api: &TestServer, token: &str) -> Value {
    let review = json!({"spec": {"token": token}});
    kube_api.create("/apis/authentication.k8s.io/v1/tokenreviews", review)["status"].clone()
}

#[test]
fn forged_expired_and_foreign_tokens_are_rejected() {
    let kube_api = TestServer::open(&[]);
    let owner = account(&kube_api, "robot");
    let own = Signer::from_pem(kube_api.read("pki/sa.key").as_bytes()).expect("the server's key");
    let claims = |changes: Value| {
        let mut claims = json!({
            "iss": ISSUER, "aud": [ISSUER], "exp": now() + 600, "nbf": now() - 600,
            "iat": now() - 600, "sub": "system:serviceaccount:default:robot",
            "kubernetes.io": {
                "namespace": "default",
                "serviceaccount": {"name": "robot", "uid": owner["metadata"]["uid"]},
            },
        });
        for (name, value) in changes.as_object().into_iter().flatten() {
            claims[name] = value.clone();
        }
        claims
    };
    let sign = |claims: Value| jwt::sign(&own, &claims.clone().into()).expect("random bytes");
    // These tokens are signed with the server's key, so only their claims can be invalid.
    assert_eq!(use_token(&kube_api, &sign(claims(json!({})))).code, 200);
    for (changes, expected) in [
        (json!({"exp": now() - 100}), "has expired"),
        (json!({"nbf": now() + 600}), "not valid yet"),
        (json!({"aud": ["https://elsewhere"]}), "is invalid for the target audiences"),
        (json!({"iss": "https://elsewhere"}), "invalid bearer token"),
        (json!({"kubernetes.io": {}}), "not found"),
        (
            json!({"kubernetes.io": {"namespace": "default",
                "serviceaccount": {"name": "robot", "uid": "another"}}}),
            "does not match claim",
        ),
    ] {
        let token = sign(claims(changes.clone()));
        assert_eq!(use_token(&kube_api, &token).code, 401, "{changes}");
        let status = review(&kube_api, &token);
        assert!(status["authenticated"] != true, "{changes}: {status}");
        let message = status["error"].as_str().unwrap_or("");
        assert!(message.contains(expected), "{changes}: {message}, not {expected}");
    }
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
        .expect("a key")
        .serialize_pem();
    let other = Signer::from_pem(key.as_bytes()).expect("a key");
    let good = sign(claims(json!({})));
    let parts: Vec<&str> = good.split('.').collect();
    // {"alg":"none"} and {"alg":"HS256"}
    let none = "eyJhbGciOiJub25lIn0";
    let secret = "eyJhbGciOiJIUzI1NiJ9";
    for forged in [
        jwt::sign(&other, &claims(json!({})).into()).expect("random bytes"),
        format!("{none}.{}.", parts[1]),
        format!("{none}.{}.{}", parts[1], parts[2]),
        format!("{secret}.{}.{}", parts[1], parts[2]),
        format!("{}.{}.", parts[0], parts[1]),
        format!("{}.{}.{}", parts[0], parts[1], &parts[2][1..]),
        "x".to_owned(),
    ] {
        assert_eq!(use_token(&kube_api, &forged).code, 401, "{forged}");
    }
}

#[test]
fn a_token_that_is_not_ascii_is_not_anonymous() {
    let kube_api = TestServer::open(&[]);
    assert_eq!(kube_api.get(&Caller::nobody(), "/version").code, 200);
    assert_eq!(kube_api.get(&Caller::bearer("t\u{f6}ken"), "/version").code, 401);
}

#[test]
fn tokens_end_with_what_they_are_bound_to() {
    let kube_api = TestServer::open(&[]);
    account(&kube_api, "robot");
    let secrets = "/api/v1/namespaces/default/secrets";
    let secret = kube_api.create(secrets, json!({"metadata": {"name": "lock"}}));
    let reference = json!({
        "apiVersion": "v1", "kind": "Secret", "name": "lock", "uid": secret["metadata"]["uid"],
    });
    let free = request(&kube_api, "robot", json!({}));
    let bound = request(&kube_api, "robot", json!({"boundObjectRef": reference}));
    // Use each token twice, so that the checks below also cover cached results.
    for token in [&free, &bound, &free, &bound] {
        assert_eq!(use_token(&kube_api, token).code, 200);
    }
    kube_api.delete(&format!("{secrets}/lock"));
    assert_eq!(use_token(&kube_api, &bound).code, 401, "its secret is gone");
    kube_api.create(secrets, json!({"metadata": {"name": "lock"}}));
    assert_eq!(use_token(&kube_api, &bound).code, 401, "another secret of that name");
    assert_eq!(use_token(&kube_api, &free).code, 200);
    kube_api.delete(&format!("{ACCOUNTS}/robot"));
    assert_eq!(use_token(&kube_api, &free).code, 401, "its account is gone");
    account(&kube_api, "robot");
    assert_eq!(use_token(&kube_api, &free).code, 401, "another account of that name");
}

#[test]
fn token_binds_only_to_a_pod_of_the_same_account() {
    let kube_api = TestServer::open(&[]);
    account(&kube_api, "robot");
    account(&kube_api, "chief");
    let pod = kube_api.create(
        "/api/v1/namespaces/default/pods",
        json!({"metadata": {"name": "p"}, "spec": {
            "serviceAccountName": "robot", "containers": [{"name": "c", "image": "i"}]}}),
    );
    let reference =
        json!({"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": pod["metadata"]["uid"]});
    let spec = json!({"spec": {"boundObjectRef": reference}}).to_string();
    let ask = |name: &str| {
        kube_api.ask(kube_api.admin(), "POST", &format!("{ACCOUNTS}/{name}/token"), &spec)
    };
    assert_eq!(ask("robot").code, 201);
    let refused = ask("chief");
    assert_eq!(refused.code, 400);
    assert!(refused.text.contains("different serviceaccount name"), "{}", refused.text);
}

#[test]
fn secrets_and_tokens_are_never_in_the_log() {
    let directory = mainstay_tests::process::Directory::new();
    let file = directory.path().join("tokens.csv");
    std::fs::write(&file, "hunter2-file,alice,1\n").expect("a file");
    let flag = format!("--token-auth-file={}", file.display());
    let kube_api = TestServer::open(&["--log-level=debug", &flag]);
    account(&kube_api, "robot");
    let token = request(&kube_api, "robot", json!({}));
    assert_eq!(use_token(&kube_api, &token).code, 200);
    assert_eq!(use_token(&kube_api, "hunter2-file").code, 200);
    for wrong in ["hunter2-wrong", &format!("{token}hunter2"), "hunter2.hunter2.hunter2"] {
        assert_eq!(use_token(&kube_api, wrong).code, 401, "{wrong}");
        review(&kube_api, wrong);
    }
    let secrets = "/api/v1/namespaces/default/secrets";
    let data = json!({"metadata": {"name": "s"}, "stringData": {"password": "hunter2"}});
    kube_api.create(secrets, data);
    for body in [
        r#"{"metadata": {"name": "t"}, "stringData": {"password": "hunter2", "x": 7}}"#,
        r#"{"metadata": {"name": "t"}, "data": {"password": "hunter2!"}}"#,
        r#"{"stringData": {"password": "hunter2"#,
    ] {
        let refused = kube_api.ask(kube_api.admin(), "POST", secrets, body);
        assert!((400..500).contains(&refused.code), "{}", refused.text);
    }
    let output = kube_api.server.stderr();
    assert!(!output.contains("hunter2"), "{output}");
    let signature = token.rsplit('.').next().expect("a signature");
    assert!(!output.contains(signature), "{output}");
    assert!(kube_api.server.stop().success());
}
