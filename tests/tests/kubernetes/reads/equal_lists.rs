//! Equal lists and initial events are filtered, encoded and compressed once.

use std::io::Read as _;

use mainstay_tests::api::Connection;
use mainstay_tests::simulation::random::Random;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, metric, patch};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const OBJECTS: usize = 600;
const PROTOBUF: &str = "Accept: application/vnd.kubernetes.protobuf\r\n";
const GZIP: &str = "Accept-Encoding: gzip\r\n";

/// Every tenth object has the label that the lists exclude. Their data hardly compresses.
fn start() -> (Server, Connection) {
    let server = Server::start(&["--cores=2", "--controllers=-*"]);
    let mut client = server.api.connect();
    let mut random = Random::new(1);
    for n in 0..OBJECTS {
        let text: String = (0..5000).map(|_| char::from(b'a' + random.below(26) as u8)).collect();
        let labels = json!({if n % 10 == 0 { "skip" } else { "other" }: ""});
        let metadata = json!({"name": format!("m{n:03}"), "labels": labels});
        client.create(MAPS, &json!({"metadata": metadata, "data": {"a": text}}));
    }
    (server, client)
}

fn list(client: &mut Connection, query: &str, headers: &str) -> Vec<u8> {
    let response = client.ask("GET", &format!("{MAPS}?labelSelector=!skip&{query}"), headers, None);
    assert_eq!(response.status, 200);
    if !headers.contains(GZIP) {
        return response.body;
    }
    let mut plain = Vec::new();
    flate2::read::GzDecoder::new(&response.body[..]).read_to_end(&mut plain).unwrap();
    plain
}

/// The objects that were filtered, the segments that were made, and those that were reused.
fn work(client: &mut Connection) -> [usize; 3] {
    [
        ("mainstay_list_selector_evaluations_total", "configmaps"),
        ("mainstay_cache_misses_total", "shared_lists"),
        ("mainstay_cache_hits_total", "shared_lists"),
    ]
    .map(|(name, labels)| metric(client, name, labels).iter().sum())
}

#[test]
fn a_shared_list_has_the_bytes_of_the_first_one_in_every_format() {
    let (_server, mut client) = start();
    let version =
        client.get(&format!("{MAPS}?limit=1")).json()["metadata"]["resourceVersion"].clone();
    let exact = format!("resourceVersionMatch=Exact&resourceVersion={}", version.as_str().unwrap());
    let metadata = "Accept: application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1\r\n";
    for (query, headers) in [
        (exact.clone(), GZIP),
        (exact.clone(), PROTOBUF),
        (exact.clone(), metadata),
        (format!("{exact}&limit=500"), &[PROTOBUF, GZIP].concat()),
        (format!("{exact}&limit=90&pretty=true"), GZIP),
        (format!("{exact}&limit=90"), "Accept: application/yaml\r\n"),
        ("watch=1&timeoutSeconds=1".to_owned(), PROTOBUF),
    ] {
        let reused = work(&mut client)[2];
        let first = list(&mut client, &query, headers);
        // A sweep makes the server forget that the list was requested.
        let is_shared = (0..4).any(|_| {
            assert!(list(&mut client, &query, headers) == first, "{query} {headers}");
            work(&mut client)[2] > reused
        });
        assert!(is_shared, "{query} {headers}");
    }
}

#[test]
fn concurrent_lists_share_their_work_and_a_change_costs_a_part_of_it() {
    const CLIENTS: usize = 20;
    let (server, mut client) = start();
    list(&mut client, "", GZIP);
    std::thread::scope(|threads| {
        for _ in 0..CLIENTS {
            threads.spawn(|| list(&mut server.api.connect(), "", GZIP));
        }
    });
    let [filtered, made, reused] = work(&mut client);
    assert_eq!(filtered, OBJECTS);
    assert!(made > 4 && reused >= (CLIENTS / 2) * made, "{made} made, {reused} reused");

    let skip = json!({"metadata": {"labels": {"skip": ""}}});
    assert_eq!(patch(&mut client, &format!("{MAPS}/m555"), MERGE, &skip).status, 200);
    let changed = patch(&mut client, &format!("{MAPS}/m556"), MERGE, &json!({"data": {"b": ""}}));
    let after: Value = serde_json::from_slice(&list(&mut client, "", GZIP)).unwrap();
    let items = after["items"].as_array().unwrap();
    let expected = (0..OBJECTS).filter(|n| n % 10 != 0 && *n != 555).map(|n| format!("m{n:03}"));
    assert!(items.iter().map(|item| item["metadata"]["name"].clone()).eq(expected));
    assert!(items.iter().any(|item| item["data"] == changed.json()["data"]));
    let now = work(&mut client);
    assert!(now[0] - filtered <= 100 && now[1] - made <= 3, "{now:?} after {filtered} and {made}");
}

#[test]
fn a_list_beyond_the_cache_is_transcoded_once_for_clients_with_and_without_gzip() {
    // `shared_lists` then holds 8 MiB, and `encoded_objects` 6.
    let server = Server::start(&["--cores=1", "--max-memory-bytes=268435456", "--controllers=-*"]);
    let mut client = server.api.connect();
    for n in 0..OBJECTS {
        let data = json!({"a": format!("setting {n} ").repeat(2000)});
        client.create(MAPS, &json!({"metadata": {"name": format!("m{n:03}")}, "data": data}));
    }
    let transcoded = |client: &mut Connection| -> usize {
        metric(client, "mainstay_list_transcodings_total", "configmaps").iter().sum()
    };
    let first = list(&mut client, "", PROTOBUF);
    let compressed = list(&mut client, "", &[PROTOBUF, GZIP].concat());
    assert!(first.len() > 12 << 20 && first.len().abs_diff(compressed.len()) < 4);
    assert!(first[first.len() - (12 << 20)..] == compressed[compressed.len() - (12 << 20)..]);
    assert_eq!(transcoded(&mut client), OBJECTS);
    assert_eq!(
        patch(&mut client, &format!("{MAPS}/m300"), MERGE, &json!({"data": {"b": ""}})).status,
        200
    );
    list(&mut client, "", PROTOBUF);
    assert!((OBJECTS + 1..OBJECTS + 50).contains(&transcoded(&mut client)));
}

#[test]
fn gzip_shrinks_text_without_repetitions() {
    let (_server, mut client) = start();
    let plain = client.ask("GET", MAPS, "", None).body.len();
    let sent = client.ask("GET", MAPS, GZIP, None).body.len();
    assert!(sent < plain * 3 / 4, "{sent} of {plain} bytes");
}
