//! Attempts at impersonation, unauthorized reads and privilege escalation.

use mainstay_tests::kube::{Caller, GOOD_YEAR, TestServer};
use mainstay_tests::tls::Authority;
use serde_json::{Value, json};

const SECRETS: &str = "/api/v1/namespaces/default/secrets";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";

fn rule(verbs: &[&str], group: &str, resources: &[&str]) -> Value {
    json!({"verbs": verbs, "apiGroups": [group], "resources": resources})
}

fn secret(api: &TestServer, name: &str) {
    api.create(SECRETS, json!({"metadata": {"name": name}, "stringData": {"a": "b"}}));
}

#[test]
fn untrusted_certificates_are_rejected() {
    let directory = mainstay_tests::process::Directory::new();
    let proxies = Authority::new("proxies");
    let file = directory.path().join("proxies.crt");
    std::fs::write(&file, &proxies.pem).expect("a file");
    let authority = format!("--requestheader-client-ca-file={}", file.display());
    let api = TestServer::open(&[
        &authority,
        "--requestheader-allowed-names=front",
        "--requestheader-username-headers=X-Remote-User",
        "--requestheader-group-headers=X-Remote-Group",
    ]);
    let masters: &[&str] = &["system:masters"];
    let stranger = Authority::new("clients").sign_user("root", masters, GOOD_YEAR);
    let late = api.authority.sign_user("root", masters, 2020);
    for (identity, what) in [(stranger, "of another authority"), (late, "that has expired")] {
        match api.try_request(&Caller::with(identity), "GET", SECRETS, "") {
            Ok(response) => assert_eq!(response.code, 401, "a certificate {what}"),
            Err(error) => assert!(!error.to_string().is_empty(), "refused by the handshake"),
        }
    }
    let boss = |caller: Caller| {
        caller.saying("X-Remote-User", "boss").saying("X-Remote-Group", "system:masters")
    };
    let front = Caller::with(proxies.sign_user("front", &[], GOOD_YEAR));
    let back = Caller::with(proxies.sign_user("back", masters, GOOD_YEAR));
    assert_eq!(api.get(&boss(front.clone()), SECRETS).code, 200, "the proxy is believed");
    assert_eq!(api.get(&front, SECRETS).code, 401, "it is no user itself");
    assert_eq!(api.get(&boss(back.clone()), SECRETS).code, 401, "a proxy of another name");
    assert_eq!(api.get(&back, SECRETS).code, 401, "its groups mean nothing");
    assert_eq!(api.get(&boss(api.user("alice", &[])), SECRETS).code, 403, "a user is no proxy");
    assert_eq!(api.get(&boss(Caller::nobody()), SECRETS).code, 403, "nobody is no proxy");
}

#[test]
fn impersonation_requires_permission() {
    let api = TestServer::open(&[]);
    secret(&api, "s");
    let alice = api.user("alice", &[]);
    let acting = |name: &str, groups: &[&str]| {
        let caller = alice.clone().saying("Impersonate-User", name);
        groups.iter().fold(caller, |caller, group| caller.saying("Impersonate-Group", group))
    };
    assert_eq!(api.get(&acting("kubernetes-admin", &["system:masters"]), SECRETS).code, 403);
    // Permission to impersonate users does not cover groups.
    api.allow("alice", "", json!([rule(&["impersonate"], "", &["users"])]));
    assert_eq!(api.get(&acting("bob", &[]), "/apis").code, 200);
    for group in ["system:masters", "system:nodes", "system:serviceaccounts", "dev"] {
        let refused = api.get(&acting("bob", &[group]), "/apis");
        assert_eq!(refused.code, 403, "{group}: {}", refused.text);
    }
    let accounts = acting("system:serviceaccount:kube-system:namespace-controller", &[]);
    assert_eq!(api.get(&accounts, "/apis").code, 403, "accounts are no users");
    for (header, value) in [("Impersonate-Uid", "7"), ("Impersonate-Extra-Scopes", "all")] {
        let caller = acting("bob", &[]).saying(header, value);
        assert_eq!(api.get(&caller, "/apis").code, 403, "{header}");
    }
    // Constrained impersonation also needs permission for the impersonated action.
    let constrained = json!([
        rule(&["impersonate:user-info"], "authentication.k8s.io", &["users"]),
        rule(&["impersonate-on:user-info:list"], "", &["configmaps"]),
    ]);
    api.allow("carol", "", constrained);
    api.allow("bob", "", json!([rule(&["list", "get"], "", &["configmaps", "secrets"])]));
    let carol = api.user("carol", &[]).saying("Impersonate-User", "bob");
    assert_eq!(api.get(&carol, "/api/v1/configmaps").code, 200);
    assert_eq!(api.get(&carol, "/api/v1/secrets").code, 403);
    assert_eq!(api.get(&carol, &format!("{SECRETS}/s")).code, 403);
}

#[test]
fn rbac_prevents_escalation() {
    let api = TestServer::open(&[]);
    let all_of_rbac = rule(
        &["create", "update", "patch", "get"],
        "rbac.authorization.k8s.io",
        &["roles", "rolebindings", "clusterroles", "clusterrolebindings"],
    );
    let pods = rule(&["get"], "", &["pods"]);
    api.allow("alice", "", json!([all_of_rbac, pods]));
    let alice = api.user("alice", &[]);
    let secrets = rule(&["get"], "", &["secrets"]);
    let role = |name: &str, rule: &Value| json!({"metadata": {"name": name}, "rules": [rule]});
    let in_default = format!("{RBAC}/namespaces/default");
    let create = |path: &str, object: Value| api.ask(&alice, "POST", path, &object.to_string());
    assert_eq!(create(&format!("{in_default}/roles"), role("own", &pods)).code, 201);
    assert_eq!(create(&format!("{RBAC}/clusterroles"), role("own", &pods)).code, 201);
    for path in [format!("{in_default}/roles"), format!("{RBAC}/clusterroles")] {
        let refused = create(&path, role("more", &secrets));
        assert_eq!(refused.code, 403, "{path}");
        assert!(refused.text.contains("not currently held"), "{}", refused.text);
    }
    let binding = |kind: &str, name: &str| {
        json!({
            "metadata": {"generateName": "b-"},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": name},
            "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "alice"}],
        })
    };
    for (path, name, code) in [
        (format!("{in_default}/rolebindings"), "cluster-admin", 403),
        (format!("{RBAC}/clusterrolebindings"), "cluster-admin", 403),
        (format!("{in_default}/rolebindings"), "edit", 403),
        (format!("{in_default}/rolebindings"), "own", 201),
    ] {
        assert_eq!(create(&path, binding("ClusterRole", name)).code, code, "{path} {name}");
    }
    // Escalation through role aggregation: by a selector, and by a label that another role selects.
    let aggregated = json!({"metadata": {"name": "all"}, "aggregationRule":
        {"clusterRoleSelectors": [{"matchLabels": {"kubernetes.io/bootstrapping": "rbac-defaults"}}]}});
    assert_eq!(create(&format!("{RBAC}/clusterroles"), aggregated).code, 403);
    api.create(&format!("{RBAC}/clusterroles"), role("powerful", &secrets));
    let label =
        json!({"metadata": {"labels": {"rbac.authorization.k8s.io/aggregate-to-view": "true"}}});
    let patch = |path: &str, change: &Value| {
        let caller = alice.clone().saying("Content-Type", "application/merge-patch+json");
        api.ask(&caller, "PATCH", path, &change.to_string()).code
    };
    assert_eq!(patch(&format!("{RBAC}/clusterroles/powerful"), &label), 403);
    assert_eq!(patch(&format!("{RBAC}/clusterroles/own"), &label), 200);
    assert_eq!(patch(&format!("{RBAC}/clusterroles/own"), &json!({"rules": [secrets]})), 403);
    assert_eq!(api.get(&alice, SECRETS).code, 403);
}

#[test]
fn a_node_reads_what_its_own_pods_need() {
    let api = TestServer::open(&[]);
    for name in ["a", "b"] {
        secret(&api, name);
        api.create("/api/v1/nodes", json!({"metadata": {"name": name}}));
        let volumes = json!([{"name": "v", "secret": {"secretName": name}}]);
        let containers = json!([{"name": "c", "image": "i"}]);
        let spec = json!({"nodeName": name, "volumes": volumes, "containers": containers});
        let pod = json!({"metadata": {"name": name}, "spec": spec});
        api.create("/api/v1/namespaces/default/pods", pod);
    }
    let node = api.user("system:node:a", &["system:nodes"]);
    assert_eq!(api.get(&node, &format!("{SECRETS}/a")).code, 200);
    for (path, what) in [
        (format!("{SECRETS}/b"), "the secret of another node's pod"),
        (SECRETS.to_owned(), "all secrets"),
        ("/api/v1/secrets".to_owned(), "all secrets of all"),
        (format!("{SECRETS}?fieldSelector=metadata.name%3Db"), "another's, by a selector"),
        ("/api/v1/nodes/b".to_owned(), "another node"),
        ("/api/v1/namespaces/default/pods/b".to_owned(), "another node's pod"),
        ("/api/v1/pods".to_owned(), "all pods"),
    ] {
        let refused = api.get(&node, &path);
        assert_eq!(refused.code, 403, "{what}: {}", refused.text);
    }
    // The node could otherwise gain access by creating a pod that references the Secret.
    let spec = json!({"nodeName": "a", "containers": [{"name": "c", "image": "i"}],
        "volumes": [{"name": "v", "secret": {"secretName": "b"}}]});
    let pod = json!({"metadata": {"name": "mirror"}, "spec": spec}).to_string();
    let refused = api.ask(&node, "POST", "/api/v1/namespaces/default/pods", &pod);
    assert_eq!(refused.code, 403, "{}", refused.text);
    let other = api.user("system:node:a", &["dev"]);
    assert_eq!(api.get(&other, &format!("{SECRETS}/a")).code, 403, "the name alone is no node");
}
