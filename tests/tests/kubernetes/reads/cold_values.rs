//! Objects that share memory with a neighbour read as they did before.

use mainstay_tests::api::Connection;
use mainstay_tests::simulation::random::Random;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, metric, patch};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const OBJECTS: usize = 600;
const OBJECT_BYTES: usize = 20_000;

fn items(client: &mut Connection, query: &str) -> Vec<Value> {
    client.get(&format!("{MAPS}?{query}")).json()["items"].as_array().unwrap().clone()
}

#[test]
fn replicas_share_memory_although_an_index_covers_them_and_read_as_before() {
    // Values become cold from 8 MiB on.
    let server = Server::start(&["--cores=2", "--max-memory-bytes=268435456", "--controllers=-*"]);
    let mut client = server.api.connect();
    let mut random = Random::new(1);
    let text =
        String::from_iter((0..OBJECT_BYTES).map(|_| char::from(b'a' + random.below(26) as u8)));
    let created = Vec::from_iter((0..OBJECTS).map(|n| {
        let metadata =
            json!({"name": format!("m{n:03}"), "labels": {"tenth": (n % 10).to_string()}});
        client.create(MAPS, &json!({"metadata": metadata, "data": {"a": text, "n": n.to_string()}}))
    }));
    let queries =
        ["labelSelector=tenth%3D3", "labelSelector=tenth", "labelSelector=tenth&limit=450"];
    let before = queries.map(|query| items(&mut client, query));
    assert_eq!(before.each_ref().map(Vec::len), [OBJECTS / 10, OBJECTS, 450]);
    wait_for("the values are cold", || {
        let data: usize =
            metric(&mut client, "mainstay_memory_owned_bytes", "\"data\"").iter().sum();
        (1..OBJECTS * OBJECT_BYTES / 4).contains(&data)
    });
    assert!(queries.map(|query| items(&mut client, query)) == before);

    // The first one is the base of the others.
    assert_eq!(client.ask("DELETE", &format!("{MAPS}/m000"), "", None).status, 200);
    assert_eq!(client.get(&format!("{MAPS}/m001")).json(), created[1]);
    let patched =
        patch(&mut client, &format!("{MAPS}/m003"), MERGE, &json!({"data": {"n": "new"}}));
    assert_eq!(patched.json()["data"], json!({"a": text, "n": "new"}));
    let version = created[OBJECTS - 1]["metadata"]["resourceVersion"].as_str().unwrap();
    let exact = format!("{}&resourceVersionMatch=Exact&resourceVersion={version}", queries[0]);
    assert!(items(&mut client, &exact) == before[0]);
}
