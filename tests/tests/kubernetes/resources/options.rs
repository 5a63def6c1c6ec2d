//! Unusual values in requests that have a meaning of their own.

use serde_json::{Value, json};

use crate::support::{MERGE, Server, patch};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

#[test]
fn an_empty_list_of_managed_fields_ends_their_tracking() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    for name in ["put", "patch"] {
        let mut map = json!({"metadata": {"name": name}, "data": {"a": "1"}});
        assert!(client.create(MAPS, &map)["metadata"]["managedFields"].is_array());
        map["metadata"]["managedFields"] = json!([]);
        let path = format!("{MAPS}/{name}");
        let response = match name {
            "put" => client.put(&path, &map),
            _ => patch(&mut client, &path, MERGE, &map),
        };
        assert_eq!(response.status, 200, "{}", response.text());
        assert_eq!(response.json()["metadata"]["managedFields"], Value::Null, "{name}");
    }
}

#[test]
fn a_continue_token_is_checked_before_the_version_beside_it() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let page = client.get("/api/v1/namespaces?limit=1").json();
    for (token, expected) in [
        (page["metadata"]["continue"].as_str().unwrap(), "not allowed when using continue"),
        ("x", "continue key is not valid"),
    ] {
        for version in ["1", "x"] {
            let query = format!("continue={token}&resourceVersion={version}");
            let refused = client.get(&format!("/api/v1/namespaces?{query}")).text();
            assert!(refused.contains(expected), "{query}: {refused}");
        }
    }
}

#[test]
fn a_pod_group_gets_its_finalizer_only_with_the_feature_gate() {
    const GROUPS: &str = "/apis/scheduling.k8s.io/v1alpha2/namespaces/default/podgroups";
    for is_on in [false, true] {
        let gate = format!("--feature-gates=GenericWorkload={is_on}");
        let server = Server::start(&[
            "--cores=1",
            "--runtime-config=scheduling.k8s.io/v1alpha2=true",
            &gate,
        ]);
        let group = json!({"metadata": {"name": "g"}, "spec": {"schedulingPolicy": {"basic": {}}}});
        let created = server.api.connect().create(GROUPS, &group);
        assert_eq!(created["metadata"]["finalizers"].is_array(), is_on);
    }
}
