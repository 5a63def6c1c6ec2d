//! The size limit of stored objects.

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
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
        json!({"data": {"a": "x".repeat(300_000)}}),
    ] {
        let changed = patch(&mut client, &old, MERGE, &change);
        assert_eq!(changed.status, 200, "{}", changed.text());
        assert!(changed.json()["metadata"]["managedFields"].is_array());
    }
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
