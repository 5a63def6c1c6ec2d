//! What a TokenRequest must agree with, and the feature gates that relax it.

use mainstay_tests::kube::TestServer;
use serde_json::{Value, json};

const CORE: &str = "/api/v1/namespaces/default";

/// The codes for another namespace, another UID, and a kubelet that asks for an unused audience.
fn codes(gates: &str) -> [u16; 3] {
    let server = TestServer::open(&[&format!("--feature-gates={gates}")]);
    server.create(&format!("{CORE}/serviceaccounts"), json!({"metadata": {"name": "robot"}}));
    let spec = json!({
        "nodeName": "a", "serviceAccountName": "robot", "containers": [{"name": "c", "image": "i"}],
    });
    let pod =
        server.create(&format!("{CORE}/pods"), json!({"metadata": {"name": "p"}, "spec": spec}));
    let rule =
        json!({"verbs": ["create"], "apiGroups": [""], "resources": ["serviceaccounts/token"]});
    server.allow("system:node:a", "default", json!([rule]));
    let kubelet = server.user("system:node:a", &["system:nodes"]);
    let bound =
        json!({"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": pod["metadata"]["uid"]});
    let path = format!("{CORE}/serviceaccounts/robot/token");
    let ask = |who, request: Value| server.ask(who, "POST", &path, &request.to_string()).code;
    [
        ask(server.admin(), json!({"metadata": {"namespace": "other"}, "spec": {}})),
        ask(server.admin(), json!({"metadata": {"uid": "other"}, "spec": {}})),
        ask(&kubelet, json!({"spec": {"audiences": ["vault"], "boundObjectRef": bound}})),
    ]
}

#[test]
fn a_token_request_must_fit_its_account_and_pod() {
    let gates = |is_on: bool| {
        format!(
            "TokenRequestServiceAccountUIDValidation={is_on},ServiceAccountNodeAudienceRestriction={is_on}"
        )
    };
    assert_eq!(codes(&gates(true)), [400, 409, 403]);
    assert_eq!(codes(&gates(false)), [400, 201, 201]);
}

#[test]
fn errors_about_the_bound_pod_have_upstreams_words() {
    let server = TestServer::open(&[]);
    server.create(&format!("{CORE}/serviceaccounts"), json!({"metadata": {"name": "robot"}}));
    let spec = json!({
        "nodeName": "a", "serviceAccountName": "robot", "containers": [{"name": "c", "image": "i"}],
    });
    server.create(&format!("{CORE}/pods"), json!({"metadata": {"name": "p"}, "spec": spec}));
    let rule =
        json!({"verbs": ["create"], "apiGroups": [""], "resources": ["serviceaccounts/token"]});
    server.allow("system:node:a", "default", json!([rule]));
    let kubelet = server.user("system:node:a", &["system:nodes"]);
    let path = format!("{CORE}/serviceaccounts/robot/token");
    let message = |who, name: &str| {
        let bound = json!({"apiVersion": "v1", "kind": "Pod", "name": name, "uid": "other"});
        let request = json!({"spec": {"boundObjectRef": bound}});
        server.ask(who, "POST", &path, &request.to_string()).json()["message"].to_string()
    };
    let conflict = message(server.admin(), "p");
    assert!(conflict.contains(r#"cannot be fulfilled on Pod \"p\""#), "{conflict}");
    let missing = message(&kubelet, "absent");
    assert!(missing.contains(r#"pod \"absent\" not found"#), "{missing}");
}
