//! The permissions of the default roles, as `kubectl auth can-i --list` (a SelfSubjectRulesReview)
//! reports them. kube-apiserver's results are in `rules.txt`.

use std::collections::{BTreeMap, BTreeSet};

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

/// Group, resource or path, and verb.
type Rights = BTreeSet<(String, String, String)>;

const NAMESPACE: &str = "rules";

/// The sections of the file.
fn expected() -> BTreeMap<String, (bool, Rights)> {
    let mut all = BTreeMap::new();
    let mut section = None;
    for line in include_str!("rules.txt").lines() {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        if let Some((name, rest)) = line.strip_prefix('[').and_then(|line| line.split_once(']')) {
            let is_incomplete = rest == " incomplete";
            section = Some(all.entry(name.to_owned()).or_insert((is_incomplete, Rights::new())));
            continue;
        }
        let [group, resources, verbs] = line.split(' ').collect::<Vec<_>>()[..] else {
            panic!("three words: {line}")
        };
        let (_, rights) = section.as_mut().expect("a section before its lines");
        for resource in resources.split(',') {
            let right = |verb: &str| (group.to_owned(), resource.to_owned(), verb.to_owned());
            rights.extend(verbs.split(',').map(right));
        }
    }
    all
}

fn texts(value: &Value) -> Vec<String> {
    let list = value.as_array().into_iter().flatten();
    list.filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Expands a review's rules into individual permissions.
fn reported(status: &Value) -> Rights {
    let mut rights = Rights::new();
    let rules = |name: &str| status[name].as_array().cloned().unwrap_or_default();
    for rule in rules("resourceRules") {
        let names = match texts(&rule["resourceNames"]) {
            names if names.is_empty() => vec![String::new()],
            names => names.iter().map(|name| format!(":{name}")).collect(),
        };
        for group in texts(&rule["apiGroups"]) {
            let group = if group.is_empty() { "core".to_owned() } else { group };
            for resource in texts(&rule["resources"]) {
                for name in &names {
                    let right = |verb| (group.clone(), format!("{resource}{name}"), verb);
                    rights.extend(texts(&rule["verbs"]).into_iter().map(right));
                }
            }
        }
    }
    for rule in rules("nonResourceRules") {
        for path in texts(&rule["nonResourceURLs"]) {
            let right = |verb| ("paths".to_owned(), path.clone(), verb);
            rights.extend(texts(&rule["verbs"]).into_iter().map(right));
        }
    }
    rights
}

#[test]
fn default_roles_allow_what_they_should() {
    const ROLES: [&str; 4] = ["cluster-admin", "admin", "edit", "view"];
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=1", "--emulated-version=1.36"]);
    let api = ApiServer::of(&server, directory.path());
    let mut administrator = api.connect();
    administrator.create("/api/v1/namespaces", &json!({"metadata": {"name": NAMESPACE}}));
    let group = "rbac.authorization.k8s.io";
    for role in ROLES {
        let binding = json!({
            "metadata": {"name": role},
            "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": role},
            "subjects": [{"apiGroup": group, "kind": "User", "name": role}],
        });
        let path = format!("/apis/{group}/v1/namespaces/{NAMESPACE}/rolebindings");
        administrator.create(&path, &binding);
        let pods = format!("/api/v1/namespaces/{NAMESPACE}/pods");
        wait_for("the binding applies", || api.connect_as(role, &[]).get(&pods).status == 200);
    }
    let account = format!("system:serviceaccount:{NAMESPACE}:default");
    let of_accounts = format!("system:serviceaccounts:{NAMESPACE}");
    let review = json!({"spec": {"namespace": NAMESPACE}});
    for (section, (is_incomplete, rights)) in expected() {
        let (user, groups): (&str, &[&str]) = match section.as_str() {
            "node" => ("system:node:n1", &["system:nodes"]),
            "serviceaccount" => (&account, &["system:serviceaccounts", &of_accounts]),
            "masters" => ("root", &["system:masters"]),
            "system:monitoring" => ("probe", &["system:monitoring"]),
            user => (user, &[]),
        };
        let groups = [groups, &["system:authenticated"]].concat();
        let response = api
            .connect_as(user, &groups)
            .post("/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", &review);
        assert_eq!(response.status, 201, "{section}: {}", response.text());
        let status = response.json()["status"].clone();
        let reported = reported(&status);
        let missing: Vec<_> = rights.difference(&reported).collect();
        let more: Vec<_> = reported.difference(&rights).collect();
        assert!(missing.is_empty() && more.is_empty(), "{section}: {missing:?} {more:?}");
        assert_eq!(status["incomplete"], is_incomplete, "{section}");
    }
}
