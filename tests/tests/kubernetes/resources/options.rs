//! Unusual values in requests that have a meaning of their own.

use serde_json::{Value, json};

use crate::support::{MERGE, Server, patch, read_events};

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
            "--emulated-version=1.36",
            "--runtime-config=scheduling.k8s.io/v1alpha2=true",
            &gate,
        ]);
        let group = json!({"metadata": {"name": "g"}, "spec": {"schedulingPolicy": {"basic": {}}}});
        let created = server.api.connect().create(GROUPS, &group);
        assert_eq!(created["metadata"]["finalizers"].is_array(), is_on);
    }
}

#[test]
fn the_release_decides_on_the_versions_of_removals_and_of_gets() {
    let revision = |object: &Value| object["metadata"]["resourceVersion"].clone();
    for (release, has_revisions, refusal) in [("1.37", false, 400), ("1.38", true, 422)] {
        let flag = format!("--emulated-version={release}");
        let server = Server::start(&["--cores=1", "--controllers=-*", &flag]);
        let mut client = server.api.connect();
        let created = client.create(MAPS, &json!({"metadata": {"name": "a"}}));
        assert_eq!(client.get(&format!("{MAPS}/a?resourceVersion=x")).status, refusal);
        let status = client.ask("DELETE", &format!("{MAPS}/a"), "", None).json();
        client.create(MAPS, &json!({"metadata": {"name": "b", "finalizers": ["example.com/f"]}}));
        let path = format!("{MAPS}/b");
        let marked = client.ask("DELETE", &path, "", None).json();
        let finished = json!({"metadata": {"finalizers": null}});
        let removed = patch(&mut client, &path, MERGE, &finished).json();
        let after = created["metadata"]["resourceVersion"].as_str().unwrap();
        client.begin("GET", &format!("{MAPS}?watch=1&resourceVersion={after}"), "", 0).unwrap();
        let events = read_events(&mut client, 4);
        let expected = if has_revisions {
            [revision(&events[0]["object"]), revision(&events[3]["object"])]
        } else {
            [Value::Null, revision(&marked)]
        };
        assert_eq!([revision(&status), revision(&removed)], expected, "{release}");
    }
}

#[test]
fn a_deletion_checks_the_preconditions_in_its_query() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let created = client.create(MAPS, &json!({"metadata": {"name": "a"}}));
    let mut delete = |query: &str| client.ask("DELETE", &format!("{MAPS}/a?{query}"), "", None);
    assert_eq!([delete("uid=another").status, delete("resourceVersion=1").status], [409, 409]);
    let uid = created["metadata"]["uid"].as_str().unwrap();
    let start = r#"{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Success""#;
    assert_eq!(
        delete(&format!("uid={uid}&resourceVersion=")).text().trim_end(),
        format!(r#"{start},"details":{{"name":"a","kind":"configmaps","uid":"{uid}"}}}}"#)
    );
}

#[test]
fn a_put_of_a_deleted_lease_conflicts_only_by_its_uid() {
    const LEASE: &str = "/apis/coordination.k8s.io/v1/namespaces/default/leases/a";
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let mut lease = json!({"metadata": {"name": "a"}});
    for second in 0..4 {
        lease["spec"]["renewTime"] = format!("2020-01-01T00:00:0{second}.000000Z").into();
        lease = client.put(LEASE, &lease).json();
    }
    assert_eq!(client.ask("DELETE", LEASE, "", None).status, 200);
    lease["spec"]["renewTime"] = "2020-01-01T00:00:09.000000Z".into();
    assert_eq!(client.put(LEASE, &lease).status, 409);
    lease["metadata"]["uid"] = Value::Null;
    assert_eq!(client.put(LEASE, &lease).status, 201);
}

#[test]
fn a_strategic_patch_of_a_scale_may_name_the_parent_kind() {
    const PATH: &str = "/api/v1/namespaces/default/replicationcontrollers";
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let pod = json!({"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}});
    client.create(PATH, &json!({"metadata": {"name": "a"}, "spec": {"template": pod}}));
    let body =
        json!({"apiVersion": "v1", "kind": "ReplicationController", "spec": {"replicas": 3}});
    let lines = "Content-Type: application/strategic-merge-patch+json\r\n";
    let scale =
        client.ask("PATCH", &format!("{PATH}/a/scale"), lines, Some(body.to_string())).json();
    assert_eq!((&scale["kind"], &scale["spec"]["replicas"]), (&json!("Scale"), &json!(3)));
}
