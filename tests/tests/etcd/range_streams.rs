//! Streamed ranges and snapshots.

use std::time::{Duration, Instant};

use mainstay_proto::kv::*;
use mainstay_proto::maintenance::*;
use mainstay_tests::grpc::{Client, Failure, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for_async;
use prost::Message;

use crate::support::{RANGE, delete, failure, put};

const STREAM: &str = "/etcdserverpb.KV/RangeStream";

/// All responses of a streamed range, and its final status.
async fn streamed(
    client: &Client,
    request: &RangeRequest,
) -> (Vec<RangeResponse>, Option<Failure>) {
    let mut stream: Stream<RangeRequest, RangeStreamResponse> = client.open(STREAM, request).await;
    let mut responses = Vec::new();
    while let Some(response) = stream.next().await {
        responses.push(response.range_response.expect("always there"));
    }
    (responses, stream.end().await)
}

#[test]
fn a_streamed_range_is_the_range_in_parts() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for number in 0..300 {
            put(&client, &format!("s/{number:03}"), 20_000).await.expect("a put");
        }
        put(&client, "t", 1).await.expect("a put");
        let all = RangeRequest { key: "s/".into(), range_end: "s0".into(), ..Default::default() };
        let key = |key: &str| RangeRequest { key: key.to_owned().into(), ..Default::default() };
        for request in [
            all.clone(),
            RangeRequest { limit: 5, ..all.clone() },
            RangeRequest { limit: 10, ..all.clone() },
            RangeRequest { limit: 37, ..all.clone() },
            RangeRequest { limit: 300, ..all.clone() },
            RangeRequest { limit: 1000, ..all.clone() },
            RangeRequest { revision: 50, ..all.clone() },
            RangeRequest { keys_only: true, ..all.clone() },
            RangeRequest { count_only: true, ..all.clone() },
            RangeRequest { sort_order: SortOrder::Ascend.into(), ..all.clone() },
            RangeRequest { range_end: "\0".into(), ..all.clone() },
            key("s/007"),
            key("missing"),
            RangeRequest { range_end: "a".into(), ..all.clone() },
        ] {
            let whole: RangeResponse = client.unary(RANGE, &request).await.expect("a range");
            let (responses, end) = streamed(&client, &request).await;
            assert_eq!(end, None, "{request:?}");
            let (last, before) = responses.split_last().expect("at least one response");
            for response in before {
                assert_eq!((response.header, response.more, response.count), (None, false, 0));
            }
            let kvs: Vec<_> = responses.iter().flat_map(|response| response.kvs.clone()).collect();
            assert_eq!(RangeResponse { kvs, ..last.clone() }, whole, "{request:?}");
        }
        let (responses, _) = streamed(&client, &all).await;
        assert_eq!(responses[0].kvs.len(), 10, "the first answer comes at once");
        let largest = responses.iter().map(Message::encoded_len).max().expect("responses");
        assert!((700_000..4_000_000).contains(&largest), "{largest} bytes in one response");
    });
}

/// Chunks stay bounded even when small values are followed by very large ones.
#[test]
fn a_streamed_range_is_cut_before_it_is_too_large() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for number in 0..400 {
            put(&client, &format!("s/{number:03}"), 10).await.expect("a put");
        }
        for number in 0..20 {
            put(&client, &format!("s/x{number:02}"), 1_000_000).await.expect("a put");
        }
        let key = "s/".into();
        let range_end = "s0".into();
        let request = RangeRequest { key, range_end, ..RangeRequest::default() };
        let (responses, end) = streamed(&client, &request).await;
        assert_eq!(end, None);
        let keys: usize = responses.iter().map(|response| response.kvs.len()).sum();
        let last = responses.last().expect("some");
        assert_eq!((keys, last.count, last.more), (420, 420, false));
        let kvs = responses.iter().flat_map(|response| &response.kvs);
        assert!(kvs.is_sorted_by(|one, other| one.key < other.key), "each once, in order");
        for response in &responses {
            assert!(response.encoded_len() < 1_600_000, "{} bytes", response.encoded_len());
        }
        // The limit counts keys sent, not keys read.
        let request = RangeRequest { limit: 405, ..request };
        let (responses, _) = streamed(&client, &request).await;
        let keys: usize = responses.iter().map(|response| response.kvs.len()).sum();
        let last = responses.last().expect("some");
        assert_eq!((keys, last.count, last.more), (405, 420, true));
    });
}

/// Clients that do not read their snapshots block other backups only temporarily.
#[test]
fn unread_snapshot_releases_its_slot() {
    const SNAPSHOT: &str = "/etcdserverpb.Maintenance/Snapshot";
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for number in 0..5 {
            put(&client, &format!("k/{number}"), 1_000_000).await.expect("a put");
        }
        let mut stalled = Vec::new();
        for _ in 0..4 {
            let other = Client::connect(&server.etcd).await;
            let stream: Stream<SnapshotRequest, SnapshotResponse> =
                other.open(SNAPSHOT, &SnapshotRequest {}).await;
            stalled.push((other, stream));
        }
        let begun = Instant::now();
        let refused = async || {
            let mut stream: Stream<SnapshotRequest, SnapshotResponse> =
                client.open(SNAPSHOT, &SnapshotRequest {}).await;
            while stream.next().await.is_some() {}
            stream.end().await
        };
        assert_eq!(refused().await, Some(failure(8, "etcdserver: too many requests")));
        wait_for_async("a place is free", async || refused().await.is_none()).await;
        assert!(begun.elapsed() > Duration::from_secs(25), "they have their time");
        let mut failures = Vec::new();
        for (_client, stream) in stalled {
            failures.extend(stream.end().await);
        }
        // One makes room for the next download, and at most one more while that takes the last slot.
        assert!((1..=2).contains(&failures.len()), "the others go on: {failures:?}");
        let end = &failures[0];
        assert_eq!(end.code, 4, "{end:?}");
        assert!(end.message.contains("nothing was taken for 30 s"), "{end:?}");
    });
}

#[test]
fn a_streamed_range_stays_at_its_revision() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for number in 0..50 {
            // More data than the connection window, so that the rest waits for the client.
            put(&client, &format!("s/{number:02}"), 1_000_000).await.expect("a put");
        }
        let all = RangeRequest { key: "s/".into(), range_end: "s0".into(), ..Default::default() };
        let mut stream: Stream<RangeRequest, RangeStreamResponse> = client.open(STREAM, &all).await;
        let first = stream.next().await.expect("a response").range_response.expect("always there");
        let other = Client::connect(&server.etcd).await;
        put(&other, "s/49", 1).await.expect("a put");
        delete(&other, "s/48").await;
        put(&other, "s/50", 1).await.expect("a put");
        let mut kvs = first.kvs;
        let mut last = None;
        while let Some(response) = stream.next().await {
            let response = response.range_response.expect("always there");
            kvs.extend(response.kvs.clone());
            last = Some(response);
        }
        let last = last.expect("more than one response");
        assert_eq!((kvs.len(), last.count, last.more), (50, 50, false));
        assert!(kvs.iter().all(|kv| kv.value.len() == 1_000_000));
        assert_eq!(last.header.expect("in the last").revision, 51);
    });
}

#[test]
fn streamed_ranges_refuse_what_etcd_refuses() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let all = RangeRequest { key: "s".into(), range_end: "\0".into(), ..Default::default() };
        let sorted = || failure(12, "RangeStream does not support custom sort orders");
        let filtered = || failure(12, "RangeStream does not support revision filters");
        for (request, expected) in [
            (RangeRequest::default(), failure(3, "etcdserver: key is not provided")),
            (
                RangeRequest { sort_order: 9, ..all.clone() },
                failure(3, "etcdserver: invalid sort option"),
            ),
            (RangeRequest { sort_order: 2, ..all.clone() }, sorted()),
            (RangeRequest { sort_target: 3, sort_order: 1, ..all.clone() }, sorted()),
            (RangeRequest { min_mod_revision: 1, ..all.clone() }, filtered()),
            (RangeRequest { max_create_revision: 1, ..all.clone() }, filtered()),
            (
                RangeRequest { revision: 99, ..all.clone() },
                failure(11, "etcdserver: mvcc: required revision is a future revision"),
            ),
        ] {
            let (responses, end) = streamed(&client, &request).await;
            assert_eq!((responses, end), (vec![], Some(expected)), "{request:?}");
        }
    });
}
