//! Objects that share memory with a neighbour read as they did before, and stay within the budget.

use mainstay_proto::kv::{CompactionRequest, CompactionResponse};
use mainstay_tests::api::Connection;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::simulation::random::Random;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, metric, patch};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const OBJECTS: usize = 600;
const OBJECT_BYTES: usize = 20_000;
const BUDGET_BYTES: usize = 256 << 20;

/// Values become cold from 8 MiB on.
fn start(flags: &[&str]) -> Server {
    let budget = format!("--max-memory-bytes={BUDGET_BYTES}");
    Server::start(&[&["--cores=2", &budget, "--controllers=-*"], flags].concat())
}

fn text(bytes: usize) -> String {
    let mut random = Random::new(1);
    String::from_iter((0..bytes).map(|_| char::from(b'a' + random.below(26) as u8)))
}

fn replica(n: usize, text: &str) -> Value {
    let metadata = json!({"name": format!("m{n:04}"), "labels": {"tenth": (n % 10).to_string()}});
    json!({"metadata": metadata, "data": {"a": text, "n": n.to_string()}})
}

fn create_replicas(client: &mut Connection) -> Vec<Value> {
    let text = text(OBJECT_BYTES);
    Vec::from_iter((0..OBJECTS).map(|n| client.create(MAPS, &replica(n, &text))))
}

fn sum(client: &mut Connection, name: &str, label: &str) -> usize {
    metric(client, name, label).iter().sum()
}

fn wait_until_cold(client: &mut Connection) {
    wait_for("the values are cold", || {
        let live_bytes = sum(client, "mainstay_store_live_bytes", "");
        (1..live_bytes / 4).contains(&sum(client, "mainstay_memory_owned_bytes", "\"data\""))
    });
}

fn items(client: &mut Connection, query: &str) -> Vec<Value> {
    client.get(&format!("{MAPS}?{query}")).json()["items"].as_array().unwrap().clone()
}

#[test]
fn replicas_share_memory_although_an_index_covers_them_and_read_as_before() {
    let server = start(&[]);
    let mut client = server.api.connect();
    let created = create_replicas(&mut client);
    let queries =
        ["labelSelector=tenth%3D3", "labelSelector=tenth", "labelSelector=tenth&limit=450"];
    let before = queries.map(|query| items(&mut client, query));
    assert_eq!(before.each_ref().map(Vec::len), [OBJECTS / 10, OBJECTS, 450]);
    wait_until_cold(&mut client);
    assert!(queries.map(|query| items(&mut client, query)) == before);

    // The first one is the base of the others.
    assert_eq!(client.ask("DELETE", &format!("{MAPS}/m0000"), "", None).status, 200);
    assert_eq!(client.get(&format!("{MAPS}/m0001")).json(), created[1]);
    let patched =
        patch(&mut client, &format!("{MAPS}/m0003"), MERGE, &json!({"data": {"n": "new"}}));
    assert_eq!(patched.json()["data"], json!({"a": text(OBJECT_BYTES), "n": "new"}));
    let version = created[OBJECTS - 1]["metadata"]["resourceVersion"].as_str().unwrap();
    let exact = format!("{}&resourceVersionMatch=Exact&resourceVersion={version}", queries[0]);
    assert!(items(&mut client, &exact) == before[0]);
}

#[test]
fn waiting_lists_hold_no_expanded_values_and_outlast_a_compaction() {
    const LISTS: usize = 20;
    let server = start(&[]);
    let mut client = server.api.connect();
    create_replicas(&mut client);
    let before = items(&mut client, "labelSelector=tenth");
    wait_until_cold(&mut client);

    let indexed = sum(&mut client, "mainstay_lists_indexed_total", "");
    let resident_bytes = server.process.memory_bytes();
    let mut lists = Vec::from_iter((0..LISTS).map(|_| server.api.connect()));
    for list in &mut lists {
        list.begin("GET", &format!("{MAPS}?labelSelector=tenth"), "", 0).unwrap();
    }
    wait_for("all have begun", || {
        sum(&mut client, "mainstay_lists_indexed_total", "") == indexed + LISTS
    });
    let grown_bytes = server.process.memory_bytes().saturating_sub(resident_bytes);
    assert!(grown_bytes < LISTS * (2 << 20), "{grown_bytes}");

    let last = format!("{MAPS}/m{:04}", OBJECTS - 1);
    let patched = patch(&mut client, &last, MERGE, &json!({"data": {"n": "new"}})).json();
    let revision = patched["metadata"]["resourceVersion"].as_str().unwrap().parse().unwrap();
    let _: CompactionResponse = block_on(async {
        let request = CompactionRequest { revision, physical: true };
        let store = Client::connect(&server.process.etcd).await;
        store.unary("/etcdserverpb.KV/Compact", &request).await.unwrap()
    });
    assert!(lists[0].answer().unwrap().json()["items"].as_array() == Some(&before));
}

#[test]
fn what_cold_values_save_is_no_room_for_data_that_a_restart_could_not_load() {
    let server = start(&["--quota-backend-bytes=10000000000"]);
    let mut client = server.api.connect();
    let text = text(60_000);
    let mut names = 0..;
    // A quarter of the budget at a time, so that plain values alone never fill it.
    let quarter = BUDGET_BYTES / 4 / text.len();
    let refusal = (0..4).find_map(|_| {
        let mut responses =
            names.by_ref().take(quarter).map(|n| client.post(MAPS, &replica(n, &text)));
        let refusal = responses.find(|response| response.status != 201);
        if refusal.is_none() {
            wait_until_cold(&mut client);
        }
        refusal
    });
    let message = refusal.expect("the data stays below the budget").message();
    assert!(message.contains("space exceeded"), "{message}");
    // The last sweep frees memory, but makes no room.
    wait_until_cold(&mut client);
    assert_eq!(client.post(MAPS, &replica(9999, &text)).message(), message);
    assert!(sum(&mut client, "mainstay_store_live_bytes", "") < BUDGET_BYTES / 100 * 80);
}
