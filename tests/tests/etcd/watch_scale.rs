//! Many watchers: the memory of idle ones, and the isolation of slow ones.
//!
//! `MAINSTAY_WATCHERS` sets the number of idle watchers. A run with fewer than 100,000 reports a
//! skip.

use std::io::Write as _;
use std::time::Instant;

use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::http::get;
use mainstay_tests::process::{Directory, Mainstay};

const PUT: &str = "/etcdserverpb.KV/Put";
const WATCH: &str = "/etcdserverpb.Watch/Watch";

/// The design target.
const ALL_IDLE: usize = 100_000;
/// The default, for short runs.
const SOME_IDLE: usize = 20_000;
/// Streams that idle watchers share.
const STREAMS: usize = 8;
/// Watchers whose clients do not read, each on its own stream.
const SLOW: usize = 1_000;

type WatchStream = Stream<WatchRequest, WatchResponse>;

fn watch(stream: &mut WatchStream, key: String, range_end: String) {
    let create = WatchCreateRequest {
        key: key.into(),
        range_end: range_end.into(),
        progress_notify: true,
        ..WatchCreateRequest::default()
    };
    stream.send(&WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) });
}

async fn put(client: &Client, key: &str, bytes: usize) {
    let key = key.to_owned().into();
    let value = vec![b'v'; bytes].into();
    let request = PutRequest { key, value, ..PutRequest::default() };
    let _answer: PutResponse = client.unary(PUT, &request).await.expect("a put");
}

fn metric(server: &Mainstay, name: &str) -> f64 {
    let page = get(&server.etcd, "/metrics").body;
    let line = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    line.and_then(|value| value.parse().ok()).expect("a figure")
}

fn resident_bytes(server: &Mainstay) -> f64 {
    metric(server, "process_resident_memory_bytes")
}

fn report(text: &str) {
    let _lost = writeln!(std::io::stderr(), "{text}");
}

/// The server's CPU seconds for 100 writes and their events. Other load does not add to them.
async fn cost_of_events(server: &Mainstay) -> f64 {
    let client = Client::connect(&server.etcd).await;
    let mut stream: WatchStream = client.stream(WATCH).await;
    watch(&mut stream, "other".to_owned(), String::new());
    assert!(stream.next().await.expect("created").created);
    let before = metric(server, "process_cpu_seconds_total");
    for _ in 0..100 {
        put(&client, "other", 10).await;
        while stream.next().await.expect("an event").events.is_empty() {}
    }
    metric(server, "process_cpu_seconds_total") - before
}

#[test]
fn an_idle_watcher_costs_little() {
    let requested = std::env::var("MAINSTAY_WATCHERS").ok().and_then(|text| text.parse().ok());
    let watchers = requested.unwrap_or(SOME_IDLE);
    if watchers < ALL_IDLE {
        mainstay_tests::skip(
            "all idle watchers",
            format_args!("MAINSTAY_WATCHERS is {watchers}, not {ALL_IDLE}"),
        );
    }
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let alone = cost_of_events(&server).await;
        let before = resident_bytes(&server);
        let mut streams: Vec<WatchStream> = Vec::new();
        for _ in 0..STREAMS {
            let client = Client::connect(&server.etcd).await;
            streams.push(client.stream(WATCH).await);
        }
        let per_stream = watchers.div_ceil(STREAMS);
        let begun = Instant::now();
        for (number, stream) in streams.iter_mut().enumerate() {
            for sent in 0..per_stream {
                let key = format!("/registry/things/{number}-{sent:06}");
                watch(stream, format!("{key}/"), format!("{key}0"));
                // Read responses while sending, so that neither side's buffers fill up.
                if sent >= 100 {
                    assert!(stream.next().await.expect("created").created);
                }
            }
            for _ in 0..per_stream.min(100) {
                assert!(stream.next().await.expect("created").created);
            }
        }
        let took = begun.elapsed();
        let after = resident_bytes(&server);
        let each = (after - before) / (per_stream * STREAMS) as f64;
        let beside = cost_of_events(&server).await;
        report(&format!(
            "{} idle watchers on {STREAMS} streams: made in {took:?}, {each:.0} bytes each; \
             events elsewhere cost {beside:.2} CPU seconds, and {alone:.2} without them",
            per_stream * STREAMS,
        ));
        // A watcher copies its key and range end instead of retaining the request, and takes about
        // 3.1 KB.
        assert!(each < 3_600.0, "{each} bytes for an idle watcher");
        assert!(beside < 1.0 + 3.0 * alone, "{beside} CPU seconds for events elsewhere");

        // The first and the last watcher both receive events.
        let client = Client::connect(&server.etcd).await;
        for (number, sent) in [(0, 0), (STREAMS - 1, per_stream - 1)] {
            put(&client, &format!("/registry/things/{number}-{sent:06}/x"), 10).await;
            let response = streams[number].next().await.expect("an event");
            assert_eq!((response.watch_id, response.events.len()), (sent as i64, 1));
        }
    });
}

#[test]
fn slow_watchers_do_not_affect_others() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let before = resident_bytes(&server);
        let mut slow: Vec<WatchStream> = Vec::new();
        let clients = [
            Client::connect(&server.etcd).await,
            Client::connect(&server.etcd).await,
            Client::connect(&server.etcd).await,
            Client::connect(&server.etcd).await,
        ];
        for number in 0..SLOW {
            let mut stream = clients[number % clients.len()].stream(WATCH).await;
            watch(&mut stream, "hot/".to_owned(), "hot0".to_owned());
            assert!(stream.next().await.expect("created").created);
            slow.push(stream);
        }
        let late_client = Client::connect(&server.etcd).await;
        let mut late: WatchStream = late_client.stream(WATCH).await;
        watch(&mut late, "hot/".to_owned(), "hot0".to_owned());
        assert!(late.next().await.expect("created").created);
        let writer = Client::connect(&server.etcd).await;
        // Use a separate connection: an event can arrive before its put's response and use up the
        // window.
        let mut fast: WatchStream = Client::connect(&server.etcd).await.stream(WATCH).await;
        watch(&mut fast, "hot/".to_owned(), "hot0".to_owned());
        assert!(fast.next().await.expect("created").created);
        // It receives every event, although the others never read.
        for number in 0..400 {
            put(&writer, &format!("hot/{}", number % 10), 100_000).await;
            while fast.next().await.expect("an event").events.is_empty() {}
        }
        let after = resident_bytes(&server);
        let each = (after - before) / SLOW as f64;
        report(&format!(
            "{SLOW} watchers that do not read, 40 MB of events for each: {:.0} MB in all, {each:.0} \
             bytes each",
            (after - before) / 1e6,
        ));
        assert!(after - before < 700e6, "{} bytes for {SLOW} slow watchers", after - before);

        // A watcher that starts reading now receives everything, in order.
        let mut revisions = Vec::new();
        while revisions.len() < 400 {
            let response = late.next().await.expect("events");
            let kvs = response.events.iter().filter_map(|event| event.kv.as_ref());
            revisions.extend(kvs.map(|kv| kv.mod_revision));
        }
        assert_eq!(revisions, (2..402).collect::<Vec<i64>>());
    });
}
