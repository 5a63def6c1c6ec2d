//! Progress notifications while a watcher still has unsent history.

use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_proto::watch::{
    WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchRequestUnion, WatchResponse,
};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay};

const PUT: &str = "/etcdserverpb.KV/Put";
const WATCH: &str = "/etcdserverpb.Watch/Watch";

/// Writes of 1 MiB each. They exceed the in-memory history, so the first ones are only in the log.
const WRITES: i64 = 80;
const VALUE_BYTES: usize = 1 << 20;

fn send(stream: &mut Stream<WatchRequest, WatchResponse>, request: WatchRequestUnion) {
    stream.send(&WatchRequest { request_union: Some(request) });
}

#[test]
fn progress_does_not_overtake_history() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let mut newest = 0;
        for _ in 0..WRITES {
            let value = vec![b'v'; VALUE_BYTES].into();
            let request = PutRequest { key: "k".into(), value, ..PutRequest::default() };
            let reply: PutResponse = client.unary(PUT, &request).await.expect("a put");
            newest = reply.header.expect("a header").revision;
        }
        // Start in the log, in memory several batches back, and at the last write.
        for behind in [WRITES, 20, 1] {
            let mut stream: Stream<WatchRequest, WatchResponse> = client.stream(WATCH).await;
            let create = |key: &'static str, start_revision| {
                let create =
                    WatchCreateRequest { key: key.into(), start_revision, ..Default::default() };
                WatchRequestUnion::Create(create)
            };
            // Also add a watcher that has no events.
            send(&mut stream, create("other", 0));
            send(&mut stream, create("k", newest + 1 - behind));
            for _ in 0..3 {
                send(&mut stream, WatchRequestUnion::Progress(WatchProgressRequest {}));
            }
            let mut received = 0;
            loop {
                let response = stream.next().await.expect("open");
                assert!(!response.canceled, "{response:?}");
                if response.watch_id == -1 {
                    let revision = response.header.expect("a header").revision;
                    assert_eq!((received, revision), (behind, newest), "{behind} behind");
                    break;
                }
                received += response.events.len() as i64;
            }
        }
    });
    assert!(server.stop().success());
}

/// A client resumes from the last notification. If that were older than a delivered event, it would
/// get the event twice.
#[test]
fn progress_is_not_behind_an_event_that_was_sent() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let writer = Client::connect(&server.etcd).await;
        let reader = Client::connect(&server.etcd).await;
        let put = async |key: &'static str, times| {
            let value = vec![b'v'; VALUE_BYTES].into();
            let request = PutRequest { key: key.into(), value, ..PutRequest::default() };
            for _ in 0..times {
                let _: PutResponse = writer.unary(PUT, &request).await.expect("a put");
            }
        };
        put("slow", 16).await;
        let mut stream: Stream<WatchRequest, WatchResponse> = reader.stream(WATCH).await;
        for key in ["fast", "slow"] {
            let create =
                WatchCreateRequest { key: key.into(), start_revision: 1, ..Default::default() };
            send(&mut stream, WatchRequestUnion::Create(create));
        }
        send(&mut stream, WatchRequestUnion::Progress(WatchProgressRequest {}));
        // By now the progress request has arrived, and flow control is delaying its response.
        for _ in 0..4 {
            stream.next().await.expect("open");
        }
        put("slow", 4).await;
        put("fast", 1).await;
        let mut latest = 0;
        loop {
            let response = stream.next().await.expect("open");
            if response.watch_id == -1 {
                assert_eq!(response.header.expect("a header").revision, latest);
                break;
            }
            let revisions = response.events.iter().flat_map(|event| &event.kv);
            latest = revisions.map(|pair| pair.mod_revision).fold(latest, i64::max);
        }
    });
    assert!(server.stop().success());
}
