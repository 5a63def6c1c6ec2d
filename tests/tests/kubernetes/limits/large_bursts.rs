//! A burst of large requests waits for memory, and is served within the budget.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::future::join_all;
use h2::client::SendRequest;
use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_tests::cluster::scenario::is_long;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::memory::Peak;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use super::{BUDGET_BYTES, MAPS, config_map, metric, start_with_tenants};
use crate::support::{MERGE, Server};

/// How long the manual lets a request wait for memory.
const LONGEST_WAIT: Duration = Duration::from_secs(30);

/// Like [`send_once`], but repeats a request that was refused after its whole wait. On a busy machine, the
/// requests ahead of it can take that long.
async fn send(client: &SendRequest<Bytes>, request: http::request::Builder, body: Bytes) -> u16 {
    let request = request.header("content-length", body.len()).body(()).unwrap();
    let begun = Instant::now();
    match send_once(client, request.clone(), body.clone()).await {
        429 if begun.elapsed() >= LONGEST_WAIT => send_once(client, request, body).await,
        status => status,
    }
}

/// Sends a request and reads its whole response. A reset stream panics.
async fn send_once(client: &SendRequest<Bytes>, request: http::Request<()>, body: Bytes) -> u16 {
    let mut client = client.clone().ready().await.unwrap();
    let (response, mut sending) = client.send_request(request, false).unwrap();
    let _refused = sending.send_data(body, true);
    let (head, mut body) = response.await.expect("a response").into_parts();
    while let Some(chunk) = body.data().await {
        body.flow_control().release_capacity(chunk.expect("the whole response").len()).unwrap();
    }
    assert_eq!(head.status == 429, head.headers.contains_key("retry-after"));
    head.status.as_u16()
}

fn counted(statuses: Vec<u16>) -> BTreeMap<u16, usize> {
    let mut counts = BTreeMap::new();
    statuses.into_iter().for_each(|status| *counts.entry(status).or_default() += 1);
    counts
}

fn within_budget<T>(server: &Server, work: impl Future<Output = T>) -> T {
    let peak = Peak::default();
    peak.follow(server.process.pid());
    let result = block_on(work);
    let bytes = peak.take_bytes();
    eprintln!("at most {} MiB", bytes >> 20);
    assert!(bytes < BUDGET_BYTES);
    result
}

fn create_secrets(count: usize, connections: usize) -> BTreeMap<u16, usize> {
    let server = start_with_tenants();
    let secret =
        json!({"metadata": {"name": "a"}, "data": {"release": base64(&"x".repeat(900_000))}});
    let body = Bytes::from(secret.to_string());
    counted(within_budget(&server, async {
        let clients = join_all((0..connections).map(|_| server.api.connect_http2())).await;
        let create = |client| {
            let request = http::Request::post(
                "https://localhost/api/v1/namespaces/default/secrets?dryRun=All",
            );
            let request = request.header("impersonate-user", "tenant");
            send(client, request.header("content-type", "application/json"), body.clone())
        };
        join_all(clients.iter().cycle().take(count).map(create)).await
    }))
}

#[test]
fn a_burst_of_large_secrets_is_served() {
    if is_long("a burst of large Secrets") {
        assert_eq!(create_secrets(250, 1), [(201, 250)].into());
    }
}

#[test]
fn a_burst_that_is_too_large_to_wait_gets_refusals_that_clients_repeat() {
    if is_long("a burst of large Secrets") {
        let statuses = create_secrets(2400, 4);
        assert_eq!(Vec::from_iter(statuses.keys().copied()), [201, 429], "{statuses:?}");
    }
}

#[test]
fn an_administrator_labels_many_large_objects() {
    if !is_long("a burst of updates") {
        return;
    }
    let wide = Value::from_iter((0..30_000).map(|number| (format!("k{number}"), "v")));
    for data in [config_map("", 1_000_000)["data"].clone(), wide] {
        let server = start_with_tenants();
        let mut client = server.api.connect().patiently();
        for number in 0..100 {
            client.create(MAPS, &json!({"metadata": {"name": format!("m{number}")}, "data": data}));
        }
        let statuses = within_budget(&server, async {
            let client = server.api.connect_http2().await;
            let label = |number| {
                let request = http::Request::patch(format!("https://localhost{MAPS}/m{number}"));
                let body = r#"{"metadata": {"labels": {"a": "b"}}}"#.into();
                send(&client, request.header("content-type", MERGE), body)
            };
            join_all((0..100).map(label)).await
        });
        assert_eq!(counted(statuses), [(200, 100)].into());
    }
}

#[test]
fn a_burst_of_patches_near_the_quota_does_not_end_the_watch_of_its_user() {
    const OBJECTS: usize = 180;
    if !is_long("a burst of updates") {
        return;
    }
    let server = start_with_tenants();
    let mut client = server.api.connect().patiently();
    let mut create = |number| client.create(MAPS, &config_map(&format!("m{number}"), 1_000_000));
    let last = (0..OBJECTS).map(&mut create).last().unwrap();
    let version = last["metadata"]["resourceVersion"].as_str().unwrap();
    within_budget(&server, async {
        let mut watcher = server.api.connect_http2().await.ready().await.unwrap();
        let url = format!("https://localhost{MAPS}?watch=1&resourceVersion={version}");
        let request = http::Request::get(url).body(()).unwrap();
        let mut events = watcher.send_request(request, true).unwrap().0.await.unwrap().into_body();
        let client = server.api.connect_http2().await;
        for round in 0..4 {
            let label = async |number| {
                let body = Bytes::from(
                    json!({"metadata": {"labels": {"a": format!("b{round}")}}}).to_string(),
                );
                loop {
                    let request =
                        http::Request::patch(format!("https://localhost{MAPS}/m{number}"));
                    match send(&client, request.header("content-type", MERGE), body.clone()).await {
                        429 => {}
                        status => break assert_eq!(status, 200),
                    }
                }
            };
            let read = async {
                let mut lines = 0;
                while lines < OBJECTS {
                    let chunk = events.data().await.unwrap().expect("the watch goes on");
                    lines += chunk.iter().filter(|byte| **byte == b'\n').count();
                    events.flow_control().release_capacity(chunk.len()).unwrap();
                }
            };
            futures_util::future::join(join_all((0..OBJECTS).map(label)), read).await;
        }
    });
}

#[test]
fn a_burst_of_large_puts_is_served_with_the_previous_values() {
    let server = start_with_tenants();
    let value = Bytes::from(vec![7; 1_000_000]);
    let request = PutRequest { key: "a".into(), value, prev_kv: true, ..Default::default() };
    within_budget(&server, async {
        let client = Client::connect(&server.process.etcd).await;
        let put = async || client.unary::<_, PutResponse>("/etcdserverpb.KV/Put", &request).await;
        put().await.unwrap();
        for response in join_all((0..200).map(|_| put())).await {
            assert_eq!(response.unwrap().prev_kv.unwrap().value.len(), 1_000_000);
        }
    });
}

#[test]
fn the_gateway_sends_a_range_of_half_the_quota() {
    if !is_long("a large range at the gateway") {
        return;
    }
    let server = start_with_tenants();
    let post = |path, body: Value| {
        mainstay_tests::http::post(&server.process.etcd, path, &body.to_string())
    };
    let value = base64(&"v".repeat(1_000_000));
    for number in 0..100 {
        let put = json!({"key": base64(&format!("k{number}")), "value": value});
        assert_eq!(post("/v3/kv/put", put).status, 200);
    }
    let range = json!({"key": base64("k"), "range_end": base64("l")});
    let response = within_budget(&server, async { post("/v3/kv/range", range) });
    let response: Value = serde_json::from_str(&response.body).unwrap();
    assert!(
        response["kvs"].as_array().unwrap().iter().map(|kv| &kv["value"]).eq([&json!(value); 100])
    );
    assert_eq!(metric(&server, "mainstay_shed_responses_total"), 0.0);
}
