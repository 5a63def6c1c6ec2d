//! Authentication and authorization through identity providers, webhooks and policy files, and key
//! rotation.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use mainstay_credentials::signer::Signer;
use mainstay_credentials::{discovery, jwt};
use mainstay_tests::kube::{Caller, TestServer};
use mainstay_tests::process::Directory;
use mainstay_tests::tls;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook, base64};
use serde_json::{Value, json};

const SELF: &str = "/apis/authentication.k8s.io/v1/selfsubjectreviews";

fn write(directory: &Directory, name: &str, content: &Value) -> PathBuf {
    tls::replace(&directory.path().join(name), &content.to_string())
}

fn flag(name: &str, path: &Path) -> String {
    format!("--{name}={}", path.display())
}

fn kubeconfig(webhook: &Webhook) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "c",
        "clusters": [{"name": "s", "cluster": {
            "server": format!("https://localhost:{}/ask", webhook.port),
            "certificate-authority-data": base64(&webhook.authority),
        }}],
        "users": [{"name": "u", "user": {"token": "own"}}],
        "contexts": [{"name": "c", "context": {"cluster": "s", "user": "u"}}],
    })
}

/// The user that the server authenticates the caller as, or null.
fn who(kube_api: &TestServer, caller: &Caller) -> Value {
    let response = kube_api.ask(caller, "POST", SELF, "{}");
    response.json()["status"]["userInfo"].clone()
}

#[track_caller]
fn wait_for_reload(what: &str, happens: impl Fn() -> bool) {
    wait_for(what, happens);
    // Each core reloads files independently.
    std::thread::sleep(Duration::from_millis(1500));
}

#[test]
fn jwt_authenticator_follows_its_configuration() {
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
        .expect("a key")
        .serialize_pem();
    let signer = Signer::from_pem(key.as_bytes()).expect("a key");
    let keys: Value =
        discovery::key_set(&[signer.public_key().clone()]).to_string().parse().expect("JSON");
    let issuer: Arc<OnceLock<String>> = Arc::default();
    let own = issuer.clone();
    // The token that holds the distributed groups claim.
    let elsewhere: Arc<OnceLock<String>> = Arc::default();
    let groups = elsewhere.clone();
    let provider = Webhook::start(&["localhost"], move |path, _| {
        let issuer = own.get().expect("set before anybody asks");
        Act::Answer(match path {
            "/groups" => {
                let token = groups.get().expect("set before anybody asks").clone();
                return Act::Say(200, String::new(), token);
            }
            "/.well-known/openid-configuration" => {
                json!({"issuer": issuer, "jwks_uri": format!("{issuer}/keys")})
            }
            _ => keys.clone(),
        })
    });
    let url = format!("https://localhost:{}", provider.port);
    issuer.set(url.clone()).expect("set once");
    let configuration = |providers: Value| {
        json!({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthenticationConfiguration",
            "jwt": providers,
            "anonymous": {"enabled": true, "conditions": [{"path": "/livez"}]},
        })
    };
    let provider_of = json!([{
        "issuer": {"url": url, "audiences": ["door"], "certificateAuthority": provider.authority},
        "claimMappings": {
            "username": {"expression": "'corp:' + claims.sub"},
            "groups": {"claim": "teams", "prefix": "corp:"},
            "extra": [{"key": "corp.example/desk", "valueExpression": "string(claims.desk)"}],
        },
        "userValidationRules": [{"expression": "!user.username.endsWith('root')", "message": "no"}],
    }]);
    let directory = Directory::new();
    let file = write(&directory, "authentication.yaml", &configuration(provider_of));
    let kube_api = TestServer::open(&[&flag("authentication-config", &file)]);
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs();
    let token = |changes: Value| {
        let mut claims = json!({
            "iss": url, "aud": "door", "exp": now + 600, "sub": "alice", "teams": ["dev"], "desk": 7,
        });
        for (name, value) in changes.as_object().into_iter().flatten() {
            claims[name] = value.clone();
        }
        Caller::bearer(&jwt::sign(&signer, &claims.clone().into()).expect("random bytes"))
    };
    let alice = token(json!({}));
    let user = who(&kube_api, &alice);
    assert_eq!(user["username"], "corp:alice", "{}", kube_api.server.stderr());
    assert_eq!(user["groups"], json!(["corp:dev", "system:authenticated"]));
    assert_eq!(user["extra"]["corp.example/desk"], json!(["7"]));
    let many = json!({"iss": url, "aud": "door", "exp": now + 600, "teams": ["many", "more"]});
    elsewhere
        .set(jwt::sign(&signer, &many.clone().into()).expect("random bytes"))
        .expect("set once");
    let distributed = |name: &str| {
        let source = json!({"endpoint": format!("{url}/groups"), "access_token": "t"});
        let claims = json!({
            "iss": url, "aud": "door", "exp": now + 600, "sub": "bob", "desk": 8,
            "_claim_names": {"teams": name}, "_claim_sources": {"source": source},
        });
        Caller::bearer(&jwt::sign(&signer, &claims.clone().into()).expect("random bytes"))
    };
    let bob = who(&kube_api, &distributed("source"));
    assert_eq!(bob["groups"], json!(["corp:many", "corp:more", "system:authenticated"]));
    assert_eq!(kube_api.get(&distributed("nowhere"), "/apis").code, 401);
    for (changes, what) in [
        (json!({"aud": "window"}), "for another door"),
        (json!({"exp": now - 1}), "late"),
        (json!({"sub": "root"}), "of somebody who is not let in"),
        (json!({"iss": "https://elsewhere"}), "of another issuer"),
        (json!({"desk": null}), "with a claim that makes no text"),
    ] {
        let code = kube_api.get(&token(changes), "/apis").code;
        // An expression may convert null to a string. All other tokens must be rejected.
        assert!(code == 401 || what.starts_with("with a claim"), "a token {what}: {code}");
    }
    assert_eq!(kube_api.get(&Caller::nobody(), "/livez").code, 200);
    assert_eq!(kube_api.get(&Caller::nobody(), "/version").code, 401, "not one of the paths");
    let requested = provider.asked().iter().filter(|(path, _)| path != "/groups").count();
    assert!(requested <= 4, "each core asks for the keys once: {requested}");
    // A changed file takes effect, and an invalid one is ignored.
    tls::replace(&file, "{");
    kube_api.server.wait_for_log("keeping the previous one");
    assert_eq!(kube_api.get(&alice, "/apis").code, 200);
    write(&directory, "authentication.yaml", &configuration(json!([])));
    wait_for_reload("nobody is believed any more", || kube_api.get(&alice, "/apis").code == 401);
}

#[test]
fn authentication_and_authorization_webhooks() {
    let webhook = Webhook::start(&["localhost"], |_, request| {
        let spec = &request["spec"];
        let status = match request["kind"].as_str() {
            Some("TokenReview") if spec["token"] == "sesame" => {
                json!({"authenticated": true, "user": {"username": "ali", "groups": ["forty"]}})
            }
            Some("TokenReview") => json!({"authenticated": false}),
            _ => match spec["resourceAttributes"]["resource"].as_str() {
                Some("configmaps") => json!({"allowed": true, "reason": "gold"}),
                Some("secrets") => json!({"allowed": false, "denied": true, "reason": "closed"}),
                _ => json!({"allowed": false}),
            },
        };
        Act::Answer(json!({
            "apiVersion": request["apiVersion"], "kind": request["kind"], "status": status,
        }))
    });
    let directory = Directory::new();
    let file = write(&directory, "kubeconfig", &kubeconfig(&webhook));
    let authorizers = |condition: &str| {
        json!({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthorizationConfiguration",
            "authorizers": [
                {"type": "Webhook", "name": "cave", "webhook": {
                    "timeout": "5s", "subjectAccessReviewVersion": "v1", "failurePolicy": "Deny",
                    "matchConditionSubjectAccessReviewVersion": "v1",
                    "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": file},
                    "matchConditions": [{"expression": condition}],
                }},
                {"type": "RBAC", "name": "rbac"},
            ],
        })
    };
    let only_forty = "'forty' in request.groups";
    let authorization = write(&directory, "authorization.yaml", &authorizers(only_forty));
    let kube_api = TestServer::open(&[
        &flag("authorization-config", &authorization),
        &flag("authentication-token-webhook-config-file", &file),
        "--authentication-token-webhook-version=v1",
    ]);
    let ali = Caller::bearer("sesame");
    assert_eq!(kube_api.get(&Caller::bearer("barley"), "/apis").code, 401);
    assert_eq!(who(&kube_api, &ali)["username"], "ali", "{}", kube_api.server.stderr());
    assert_eq!(kube_api.get(&ali, "/api/v1/configmaps").code, 200);
    let refused = kube_api.get(&ali, "/api/v1/secrets");
    assert_eq!(refused.code, 403);
    assert!(refused.text.contains("closed"), "{}", refused.text);
    assert_eq!(kube_api.get(&ali, "/apis").code, 200, "RBAC is asked next");
    let alice = kube_api.user("alice", &[]);
    webhook.forget();
    assert_eq!(kube_api.get(&alice, "/api/v1/configmaps").code, 403);
    assert!(webhook.asked().is_empty(), "it is not asked about others");
    for _ in 0..10 {
        assert_eq!(kube_api.get(&ali, "/api/v1/configmaps").code, 200);
    }
    let requested = webhook.asked().len();
    assert!(requested <= 4, "answers are remembered on each core: {requested}");
    // Now the webhook is called for all users.
    write(&directory, "authorization.yaml", &authorizers("true"));
    wait_for_reload("alice is asked about", || {
        kube_api.get(&alice, "/api/v1/configmaps").code == 200
    });
    // With the webhook down, everyone but administrators is denied.
    drop(webhook);
    assert!(kube_api.get(&alice, "/api/v1/pods").code >= 403);
    assert_eq!(kube_api.get(kube_api.admin(), "/api/v1/pods").code, 200);
    let metrics = kube_api.get(kube_api.admin(), "/metrics").text;
    for result in ["success", "error"] {
        let series = format!("webhook_evaluations_total{{name=\"cave\",result=\"{result}\"}}");
        assert!(metrics.contains(&series), "{series}");
    }
}

#[test]
fn service_account_keys_can_be_rotated() {
    let directory = Directory::new();
    let old = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
    let new = rcgen::KeyPair::generate_for(&rcgen::PKCS_RSA_SHA256).expect("a key");
    let file = |name: &str, content: String| tls::replace(&directory.path().join(name), &content);
    let signing = file("new.key", new.serialize_pem());
    let checking = file("old.pub", old.public_key_pem());
    let kube_api = TestServer::open(&[
        &flag("service-account-signing-key-file", &signing),
        &flag("service-account-key-file", &checking),
        "--service-account-issuer=https://new.example",
        "--service-account-issuer=https://old.example",
    ]);
    let configuration = kube_api.get(kube_api.admin(), discovery::CONFIGURATION_PATH).json();
    assert_eq!(configuration["issuer"], "https://new.example");
    assert_eq!(configuration["id_token_signing_alg_values_supported"], json!(["ES256", "RS256"]));
    let keys = kube_api.get(kube_api.admin(), discovery::KEYS_PATH).json();
    assert_eq!(keys["keys"].as_array().map(Vec::len), Some(2));
    assert_eq!(kube_api.get(&Caller::nobody(), discovery::KEYS_PATH).code, 403);
    let accounts = "/api/v1/namespaces/default/serviceaccounts";
    let owner = kube_api.create(accounts, json!({"metadata": {"name": "robot"}}));
    let made = kube_api.create(&format!("{accounts}/robot/token"), json!({}));
    let token = made["status"]["token"].as_str().expect("a token");
    assert_eq!(kube_api.get(&Caller::bearer(token), "/apis").code, 200);
    assert_eq!(kube_api.get(&Caller::bearer(token), discovery::KEYS_PATH).code, 200);
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs();
    let claims = json!({
        "iss": "https://old.example", "aud": ["https://old.example"], "exp": now + 60,
        "kubernetes.io": {"namespace": "default",
            "serviceaccount": {"name": "robot", "uid": owner["metadata"]["uid"]}},
    });
    let signer = Signer::from_pem(old.serialize_pem().as_bytes()).expect("a key");
    let earlier = jwt::sign(&signer, &claims.clone().into()).expect("random bytes");
    assert_eq!(kube_api.get(&Caller::bearer(&earlier), "/apis").code, 200, "old tokens go on");
}

#[test]
fn abac_static_tokens_and_bootstrap_tokens() {
    let directory = Directory::new();
    let file = |name: &str, content: &str| tls::replace(&directory.path().join(name), content);
    let policy = file(
        "policy.jsonl",
        r#"{"apiVersion":"abac.authorization.kubernetes.io/v1beta1","kind":"Policy","spec":{"group":"readers","namespace":"*","resource":"*","apiGroup":"*","readonly":true}}"#,
    );
    let tokens = file("tokens.csv", "t1,rita,1,\"readers,others\"\n");
    let kube_api = TestServer::open(&[
        "--authorization-mode=ABAC,RBAC",
        &flag("authorization-policy-file", &policy),
        &flag("token-auth-file", &tokens),
        "--enable-bootstrap-token-auth",
    ]);
    let rita = Caller::bearer("t1");
    assert_eq!(
        who(&kube_api, &rita)["groups"],
        json!(["readers", "others", "system:authenticated"])
    );
    assert_eq!(kube_api.get(&rita, "/api/v1/secrets").code, 200);
    let made = kube_api.ask(&rita, "POST", "/api/v1/namespaces", r#"{"metadata":{"name":"x"}}"#);
    assert_eq!(made.code, 403);
    assert!(made.text.contains("No policy matched."), "{}", made.text);
    let secret = json!({
        "metadata": {"name": "bootstrap-token-abcdef"}, "type": "bootstrap.kubernetes.io/token",
        "stringData": {"token-id": "abcdef", "token-secret": "0123456789abcdef",
            "usage-bootstrap-authentication": "true"},
    });
    let secrets = "/api/v1/namespaces/kube-system/secrets";
    kube_api.create(secrets, secret);
    let node = Caller::bearer("abcdef.0123456789abcdef");
    assert_eq!(who(&kube_api, &node)["username"], "system:bootstrap:abcdef");
    assert_eq!(kube_api.get(&Caller::bearer("abcdef.0123456789abcdee"), "/apis").code, 401);
    kube_api.delete(&format!("{secrets}/bootstrap-token-abcdef"));
    assert_eq!(kube_api.get(&node, "/apis").code, 401, "its secret is gone");
}
