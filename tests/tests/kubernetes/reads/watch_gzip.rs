//! Large fan-outs are compressed once for all their watches, and streamed lists from 1.37 on.

use std::io::Read as _;

use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{Server, metric};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const STREAMED: &str =
    "sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan";

#[test]
fn only_streamed_lists_of_1_37_are_compressed() {
    for minor in [36, 37] {
        let server = Server::start(&["--cores=1", &format!("--emulated-version=1.{minor}")]);
        let mut client = server.api.connect();
        let data = "x".repeat(100_000);
        client.create(MAPS, &json!({"metadata": {"name": "a"}, "data": {"a": data}}));
        for (query, accepted) in [(STREAMED, "gzip"), (STREAMED, "identity"), ("", "gzip")] {
            let path = format!("{MAPS}?watch=1&timeoutSeconds=1&{query}");
            let response =
                client.ask("GET", &path, &format!("Accept-Encoding: {accepted}\r\n"), None);
            let is_gzipped = (minor, query, accepted) == (37, STREAMED, "gzip");
            assert_eq!(
                response.header("content-encoding").as_deref(),
                is_gzipped.then_some("gzip")
            );
            assert_eq!(response.body.len() < 10_000, is_gzipped);
            if is_gzipped {
                let text =
                    std::io::read_to_string(flate2::read::GzDecoder::new(&response.body[..]))
                        .unwrap();
                assert!(text.contains(&data) && text.contains("k8s.io/initial-events-end"));
            }
        }
    }
}

/// The watches are enough for a group, which has members with and without gzip.
#[test]
fn go_clients_get_each_compressed_event_without_waiting_for_the_next() {
    if !kubectl::is_present() {
        return kubectl::skipped("compressed watches");
    }
    let server = Server::start(&["--cores=1", "--emulated-version=1.37", "--controllers=-*"]);
    let kubectl = Kubectl::new(server.directory.path());
    let path = format!("{MAPS}?watch=1&{STREAMED}");
    let start = |number| {
        kubectl.start(&[
            "get",
            "--raw",
            &path,
            &format!("--disable-compression={}", number % 3 == 0),
        ])
    };
    let watches: Vec<_> = (0..9).map(start).collect();
    assert!(watches.iter().all(|watch| watch.line().contains("initial-events-end")));
    for bytes in [1, 2, 50_000, 3] {
        let data = "x".repeat(bytes);
        server
            .api
            .connect()
            .create(MAPS, &json!({"metadata": {"generateName": "a"}, "data": {"a": data}}));
        for watch in &watches {
            let event = std::iter::repeat_with(|| watch.line()).find(|line| line.contains("ADDED"));
            assert!(event.unwrap().contains(&format!("\"{data}\"")));
        }
    }
}

const SLICES: &str = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
const PROTOBUF: &str = "Accept: application/vnd.kubernetes.protobuf\r\n";
const GZIP: &str = "Accept-Encoding: gzip\r\n";

fn slice(number: usize) -> Value {
    let endpoint =
        |host| json!({"addresses": [format!("10.0.{number}.{host}")], "nodeName": "worker"});
    json!({
        "metadata": {"name": format!("shop-{number}")},
        "addressType": "IPv4",
        "endpoints": Value::from_iter((1..100).map(endpoint)),
    })
}

/// The contents of a body that is exactly one gzip member, with the right checksum.
fn inflated(body: &[u8]) -> Vec<u8> {
    let mut decoder = flate2::bufread::GzDecoder::new(body);
    let mut plain = Vec::new();
    decoder.read_to_end(&mut plain).unwrap();
    assert!(decoder.into_inner().is_empty());
    plain
}

#[test]
fn only_protobuf_watches_of_slices_and_services_use_gzip_unless_that_is_turned_off() {
    let both = format!("{PROTOBUF}{GZIP}");
    for is_on in [true, false] {
        let gate = format!("--feature-gates=APIResponseCompression={is_on}");
        let server = Server::start(&["--cores=1", &gate]);
        for (path, headers, is_fan_out) in [
            (SLICES, &both[..], true),
            ("/api/v1/services", &both, true),
            ("/api/v1/secrets", &both, false),
            (SLICES, PROTOBUF, false),
            (SLICES, GZIP, false),
        ] {
            let path = format!("{path}?watch=1&timeoutSeconds=1");
            let response = server.api.connect().ask("GET", &path, headers, None);
            let encoding = response.header("content-encoding");
            assert_eq!(encoding.as_deref(), (is_on && is_fan_out).then_some("gzip"), "{path}");
        }
    }
}

/// The watches begin with shared initial events, and end with a bookmark of their own.
#[test]
fn a_large_fan_out_gets_the_same_events_in_a_third_of_the_bytes() {
    const WATCHES: usize = 48;
    let server = Server::start(&["--cores=1", "--controllers=-*"]);
    let mut client = server.api.connect();
    (0..100).for_each(|number| drop(client.create(SLICES, &slice(number))));
    let path = format!("{SLICES}?watch=1&timeoutSeconds=15&{STREAMED}");
    let watch =
        |headers: &str| server.api.connect().patiently().ask("GET", &path, headers, None).body;
    let (plain, compressed) = std::thread::scope(|threads| {
        let plain = threads.spawn(|| watch(PROTOBUF));
        let start = |_| threads.spawn(|| watch(&format!("{PROTOBUF}{GZIP}")));
        let compressed = Vec::from_iter((0..WATCHES).map(start));
        wait_for("all watches have begun", || {
            let running = metric(&mut client, "apiserver_longrunning_requests", "endpointslices");
            running.iter().sum::<usize>() > WATCHES
        });
        (100..200).for_each(|number| drop(client.create(SLICES, &slice(number))));
        (
            plain.join().unwrap(),
            Vec::from_iter(compressed.into_iter().map(|one| one.join().unwrap())),
        )
    });
    // Each frame of a protobuf watch begins with its length. The type follows the field's tag and length.
    let events = |mut body: &[u8]| {
        let mut events = Vec::new();
        while let Some((length, rest)) = body.split_first_chunk() {
            let (event, rest) = rest.split_at(u32::from_be_bytes(*length) as usize);
            events.extend(event[2..].starts_with(b"ADDED").then(|| event.to_vec()));
            body = rest;
        }
        events
    };
    assert_eq!(events(&plain).len(), 200);
    assert!(compressed.iter().all(|body| events(&inflated(body)) == events(&plain)));
    let sent_bytes: usize = compressed.iter().map(Vec::len).sum();
    assert!(sent_bytes < WATCHES * plain.len() / 3, "{sent_bytes} for {} each", plain.len());
}
