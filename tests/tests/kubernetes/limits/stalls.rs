//! Wide and large requests of users with few rights do not hold an executor.

use serde_json::{Value, json};

use super::{MAPS, RBAC, metric};
use crate::support::{Server, until};

/// In CPU time. It leaves room for a debug build, in which these requests took seconds.
const LONGEST_STALL_SECONDS: f64 = 0.3;

#[track_caller]
fn assert_no_stall(server: &Server) {
    let longest = metric(server, "mainstay_executor_longest_stall_seconds");
    assert!(longest < LONGEST_STALL_SECONDS, "{}", server.process.stderr());
}

fn many(prefix: &str, count: usize) -> Vec<String> {
    (0..count).map(|number| format!("{prefix}{number}")).collect()
}

#[test]
fn a_wide_role_is_judged_quickly() {
    let server = Server::start(&["--cores=1"]);
    let (mut admin, mut tenant) = (server.api.connect(), server.api.connect_as("tenant", &[]));
    let roles = format!("{RBAC}/namespaces/default/roles");
    let role = |name: &str, rules: Value| json!({"metadata": {"name": name}, "rules": rules});
    let wide = |verbs: &[String]| json!({"apiGroups": many("g", 300), "resources": many("r", 300), "verbs": verbs});
    let authoring = json!({"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles"], "verbs": ["create"]});
    admin.create(&roles, &role("author", json!([authoring, wide(&many("held", 300))])));
    let binding = json!({
        "metadata": {"name": "author"}, "roleRef": {"kind": "Role", "name": "author"},
        "subjects": [{"kind": "User", "name": "tenant"}],
    });
    admin.create(&format!("{RBAC}/namespaces/default/rolebindings"), &binding);
    until("the binding applies", || tenant.post(&roles, &role("empty", json!([]))).status == 201);

    tenant.create(&roles, &role("held", json!([wide(&many("held", 299))])));
    let refused = tenant.post(&roles, &role("other", json!([wide(&many("other", 300))])));
    assert_eq!(refused.status, 403);
    let message = refused.json()["message"].as_str().unwrap().to_owned();
    assert!(message.contains(r#"{APIGroups:["g0"], Resources:["r0"], Verbs:["other0" "other1""#));
    assert!(message.ends_with("and more") && message.len() < 1 << 20, "{} bytes", message.len());
    assert_no_stall(&server);
}

#[test]
fn large_bodies_are_decoded_off_the_executor() {
    let server = Server::start(&["--cores=1"]);
    let labels: serde_json::Map<String, Value> =
        many("k", 200_000).into_iter().map(|key| (key, "".into())).collect();
    let large = json!({"metadata": {"name": "default", "labels": labels}});
    let mut nobody = server.api.connect_as("nobody", &[]);
    for (path, status) in [
        ("/apis/authentication.k8s.io/v1/selfsubjectreviews", 201),
        ("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", 422),
        ("/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", 400),
    ] {
        assert_eq!(nobody.post(path, &large).status, status, "{path}");
        assert_no_stall(&server);
    }
    let mut admin = server.api.connect();
    for (method, path, status) in [
        ("POST", "/apis/authentication.k8s.io/v1/tokenreviews".to_owned(), 400),
        ("POST", "/api/v1/namespaces/default/pods/default/eviction".to_owned(), 404),
        ("PUT", "/apis/apps/v1/namespaces/default/deployments/default/scale".to_owned(), 404),
        ("DELETE", format!("{MAPS}/default"), 404),
    ] {
        let response =
            admin.ask(method, &path, "Content-Type: application/json\r\n", Some(large.to_string()));
        assert_eq!(response.status, status, "{path}");
        assert_no_stall(&server);
    }
}
