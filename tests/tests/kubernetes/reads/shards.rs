//! Lists, watches and deletions with a `shardSelector`.

use mainstay_machinery::request::shard_selector::ShardSelector;
use mainstay_tests::api::Connection;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{Server, read_events};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const WITH_SHARDS: [&str; 3] = ["--cores=1", "--controllers=-*", "--emulated-version=1.38"];
const HALVES: [&str; 2] = [
    "shardRange(object.metadata.uid, '0x0000000000000000', '0x8000000000000000')",
    "shardRange(object.metadata.uid, '0x8000000000000000', '0x10000000000000000')",
];

fn parameter(selector: &str) -> String {
    format!("shardSelector={}", selector.replace(' ', "+").replace('\'', "%27"))
}

/// Creates so many ConfigMaps that each half has some, in the order of their names.
fn create_maps(client: &mut Connection, prefix: &str, bytes: usize) -> Vec<Value> {
    let data = json!({"a": "x".repeat(bytes)});
    let create = |number: usize| {
        let metadata = json!({"name": format!("{prefix}{number:02}")});
        client.create(MAPS, &json!({"metadata": metadata, "data": data}))
    };
    (0..80).map(create).collect()
}

fn uid(object: &Value) -> String {
    object["metadata"]["uid"].as_str().unwrap_or_default().to_owned()
}

fn uids_in(selector: &str, objects: &[Value]) -> Vec<String> {
    let selector = ShardSelector::parse(selector).unwrap();
    objects.iter().map(uid).filter(|uid| selector.matches(uid)).collect()
}

fn listed(list: &Value) -> Vec<String> {
    list["items"].as_array().unwrap().iter().map(uid).collect()
}

#[test]
fn lists_pages_and_deletions_have_only_their_shard() {
    let server = Server::start(&WITH_SHARDS);
    let mut client = server.api.connect();
    // Long enough for equal lists to share their encoding.
    let maps = create_maps(&mut client, "m", 8000);
    for half in HALVES.repeat(3) {
        let list = client.get(&format!("{MAPS}?pretty=true&{}", parameter(half))).json();
        assert_eq!(listed(&list), uids_in(half, &maps));
        assert_eq!(list["metadata"]["shardInfo"]["selector"], half);
    }
    let path = format!("{MAPS}?{}", parameter(HALVES[0]));
    let mut token = String::new();
    for expected in uids_in(HALVES[0], &maps).chunks(7) {
        let page = client.get(&format!("{path}&limit=7&continue={token}")).json();
        assert_eq!(listed(&page), expected);
        assert_eq!(page["metadata"]["remainingItemCount"], Value::Null);
        token = page["metadata"]["continue"].as_str().unwrap_or_default().to_owned();
    }
    let deleted = client.ask("DELETE", &path, "", None).json();
    assert_eq!(listed(&deleted), uids_in(HALVES[0], &maps));
    assert_eq!(listed(&client.get(MAPS).json()), uids_in(HALVES[1], &maps));
    for (method, query) in [("GET", ""), ("GET", "&watch=1"), ("DELETE", "")] {
        let refused = client.ask(method, &format!("{MAPS}?shardSelector=x{query}"), "", None);
        assert_eq!(refused.status, 400, "{method} {query}");
    }
    assert_eq!(client.get("/api/v1/componentstatuses?shardSelector=x").status, 200);
    // The hash of the empty namespace.
    let unscoped =
        "shardRange(object.metadata.namespace, '0xcbf29ce484222325', '0xcbf29ce484222326')";
    for (resource, count) in [("namespaces", 4), ("configmaps", 0)] {
        let list = client.get(&format!("/api/v1/{resource}?{}", parameter(unscoped))).json();
        assert_eq!(listed(&list).len(), count, "{resource}");
    }
}

#[test]
fn watches_of_different_shards_share_no_events() {
    let server = Server::start(&WITH_SHARDS);
    let mut client = server.api.connect();
    let mut maps = create_maps(&mut client, "a", 0);
    let query = "watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan";
    // Enough of each shard for a group.
    let watches = Vec::from_iter(HALVES.repeat(20).into_iter().map(|half| {
        let mut watch = server.api.connect();
        watch.begin("GET", &format!("{MAPS}?{query}&{}", parameter(half)), "", 0).unwrap();
        (half, watch)
    }));
    maps.extend(create_maps(&mut client, "b", 0));
    for (half, mut watch) in watches {
        let expected = uids_in(half, &maps);
        let events = read_events(&mut watch, expected.len());
        assert_eq!(Vec::from_iter(events.iter().map(|event| uid(&event["object"]))), expected);
    }
}

#[test]
fn the_release_and_the_gate_decide_which_lists_name_their_shard() {
    const THINGS: &str = "/apis/example.com/v1/things";
    let schema = json!({"openAPIV3Schema": {"type": "object"}});
    let definition = json!({"metadata": {"name": "things.example.com"}, "spec": {
        "group": "example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema}],
    }});
    for (release, is_on, expected) in [
        ("1.37", true, [true, true, false, false, false]),
        ("1.38", true, [true, true, true, true, false]),
        ("1.38", false, [false; 5]),
    ] {
        let server = Server::start(&[
            "--cores=1",
            &format!("--emulated-version={release}"),
            &format!("--feature-gates=ShardedListAndWatch={is_on}"),
        ]);
        let mut client = server.api.connect();
        client.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", &definition);
        wait_for("the definition is served", || client.get(THINGS).status == 200);
        let lists = [
            (MAPS, "application/json"),
            (MAPS, "application/vnd.kubernetes.protobuf"),
            (THINGS, "application/json"),
            (MAPS, "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"),
            (MAPS, "application/json;as=Table;g=meta.k8s.io;v=v1"),
        ];
        let names_shard = lists.map(|(path, accept)| {
            let path = format!("{path}?{}", parameter(HALVES[0]));
            let response = client.ask("GET", &path, &format!("Accept: {accept}\r\n"), None);
            assert_eq!(response.status, 200, "{accept}");
            String::from_utf8_lossy(&response.body).contains(HALVES[0])
        });
        assert_eq!(names_shard, expected, "{release} {is_on}");
        let invalid = client.get(&format!("{MAPS}?shardSelector=x"));
        assert_eq!(invalid.status, if is_on { 400 } else { 200 });
    }
}
