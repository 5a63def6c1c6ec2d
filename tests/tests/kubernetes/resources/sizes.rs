//! The size limit of stored objects.

use mainstay_tests::api::{ApiServer, Response};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Map, Value, json};

use crate::support::{APPLY, MERGE, Server, patch};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const LIMIT: &str = "--max-request-bytes=100000";

fn map(name: &str, data: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data})
}

/// 60 kB, and as much again in `managedFields`.
fn many_keys() -> Value {
    (0..300).map(|number| (format!("{number:0200}"), json!(""))).collect::<Map<_, _>>().into()
}

#[test]
fn an_object_that_etcd_would_refuse_is_refused() {
    let earlier = Server::start(&["--cores=1"]);
    earlier.api.connect().create(MAPS, &map("old", json!({"a": "x".repeat(200_000)})));
    let Server { process, directory, .. } = earlier;
    drop(process);

    let server = Server::start_in(directory, &["--cores=1", LIMIT]);
    let mut client = server.api.connect();
    let refused = client.post(MAPS, &map("large", json!({"a": "x".repeat(100_000)})));
    assert_eq!(refused.status, 500);
    assert!(refused.text().contains("--max-request-bytes allows 100000"), "{}", refused.text());
    // Escapes do not count, because etcd would get protobuf.
    client.create(MAPS, &map("quotes", json!({"a": "\"".repeat(90_000)})));

    let old = format!("{MAPS}/old");
    for change in [
        json!({"metadata": {"labels": {"a": "b"}, "finalizers": ["example.com/f"]}}),
        json!({"data": {"a": "y".repeat(201_000)}}),
    ] {
        let changed = patch(&mut client, &old, MERGE, &change);
        assert_eq!(changed.status, 200, "{}", changed.text());
        assert!(changed.json()["metadata"]["managedFields"].is_array());
    }
    let larger = json!({"data": {"a": "x".repeat(300_000)}});
    assert_eq!(patch(&mut client, &old, MERGE, &larger).status, 500);
    assert_eq!(client.ask("DELETE", &old, "", None).status, 200);
    let finalized = json!({"metadata": {"finalizers": null}});
    assert_eq!(patch(&mut client, &old, MERGE, &finalized).status, 200);
    assert_eq!(client.get(&old).status, 404);
}

#[test]
fn managed_fields_give_way_except_in_an_apply() {
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &["--cores=1", LIMIT]);
    let own = Directory::new();
    let frontend = Mainstay::apiserver(own.path(), &format!("http://{}", store.etcd), &[]);
    let embedded = Server::start(&["--cores=1", LIMIT]);
    for api in [&embedded.api, &ApiServer::of(&frontend, own.path())] {
        let mut client = api.connect();
        let created = client.create(MAPS, &map("created", many_keys()));
        assert_eq!(created["metadata"]["managedFields"], Value::Null);

        client.create(MAPS, &map("updated", json!({"a": "b"})));
        let updated = client.put(&format!("{MAPS}/updated"), &map("updated", many_keys()));
        assert_eq!(updated.status, 200, "{}", updated.text());
        assert_eq!(updated.json()["metadata"]["managedFields"], Value::Null);

        // The first apply to an object gives all its fields a manager.
        let nothing = json!({"apiVersion": "v1", "kind": "ConfigMap"});
        for (name, body) in [("applied", map("applied", many_keys())), ("created", nothing)] {
            let refused =
                patch(&mut client, &format!("{MAPS}/{name}?fieldManager=m"), APPLY, &body);
            assert!(refused.text().contains("request is too large"), "{name}: {}", refused.status);
        }
    }
}

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const THINGS: &str = "/apis/example.com/v1/things";

/// A definition with a version for each description.
fn definition(descriptions: &[&str]) -> Value {
    let version = |(index, description): (usize, &&str)| {
        let schema = json!({"type": "object", "description": description, "properties": {"a": {"type": "string"}}});
        json!({"name": format!("v{}", index + 1), "served": true, "storage": index == 0, "schema": {"openAPIV3Schema": schema}})
    };
    let versions: Vec<Value> = descriptions.iter().enumerate().map(version).collect();
    json!({"metadata": {"name": "things.example.com", "finalizers": ["example.com/f"]}, "spec": {
        "group": "example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
        "versions": versions,
    }})
}

#[test]
fn objects_count_as_kube_apiserver_stores_them() {
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &["--cores=1"]);
    let own = Directory::new();
    let frontend = Mainstay::apiserver(own.path(), &format!("http://{}", store.etcd), &[]);
    let embedded = Server::start(&["--cores=1"]);
    let long = "a".repeat(1_250_000);
    for api in [&embedded.api, &ApiServer::of(&frontend, own.path())] {
        let mut client = api.connect();
        let is_too_large = |response: Response| {
            response.status == 500 && response.text().contains("request is too large")
        };
        assert!(is_too_large(client.post(DEFINITIONS, &definition(&[&long, &long[..400_000]]))));
        assert!(is_too_large(client.post(DEFINITIONS, &definition(&[&"&".repeat(300_000)]))));
        let created = client.create(DEFINITIONS, &definition(&[&long, &long]));
        wait_for("things are served", || client.get(THINGS).status == 200);

        let thing = |text: String| json!({"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": "a"}, "a": text});
        assert!(is_too_large(client.post(THINGS, &thing("<".repeat(300_000)))));
        client.create(THINGS, &thing("<".repeat(250_000)));

        let path = format!("{DEFINITIONS}/things.example.com");
        let label = json!({"metadata": {"labels": {"a": "b"}}});
        assert_eq!(patch(&mut client, &path, MERGE, &label).status, 200);
        assert!(client.get(&path).json()["spec"] == created["spec"], "the spec has changed");
        assert_eq!(client.ask("DELETE", &path, "", None).status, 200);
        wait_for("its objects are deleted", || {
            client.get(&path).json()["metadata"]["finalizers"] == json!(["example.com/f"])
        });
        let finalized = json!({"metadata": {"finalizers": null}});
        assert_eq!(patch(&mut client, &path, MERGE, &finalized).status, 200);
        assert_eq!(client.get(&path).status, 404);
    }
}

#[test]
fn a_renewal_of_a_lease_has_the_same_limit() {
    let server = Server::start(&["--cores=1", LIMIT]);
    let mut client = server.api.connect();
    let leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
    let spec = json!({"holderIdentity": "a", "renewTime": "2020-01-01T00:00:00.000000Z"});
    let mut lease = client.create(leases, &json!({"metadata": {"name": "l"}, "spec": spec}));
    lease["spec"]["holderIdentity"] = "a".repeat(100_000).into();
    assert_eq!(client.put(&format!("{leases}/l"), &lease).status, 500);
}
