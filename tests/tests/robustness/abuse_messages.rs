//! Well-formed but excessive requests are served or refused with an accurate error, within the
//! memory limits.

use std::time::Duration;

use mainstay_proto::kv::{
    PutRequest, PutResponse, RangeRequest, RangeResponse, Request, RequestOp, TxnRequest,
};
use mainstay_proto::lease::{
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::raw::{self, Bystander, Raw, flag, kind};
use mainstay_tests::wait::wait_for_async;

const PUT: &str = "/etcdserverpb.KV/Put";
const RANGE: &str = "/etcdserverpb.KV/Range";
const TXN: &str = "/etcdserverpb.KV/Txn";
const WATCH: &str = "/etcdserverpb.Watch/Watch";
const KEEP_ALIVE: &str = "/etcdserverpb.Lease/LeaseKeepAlive";

const MIB: usize = 1 << 20;
/// Allowance for allocator and buffer overhead beyond the accounted memory.
const SLACK: usize = 64 * MIB;

fn start(directory: &Directory, flags: &[&str]) -> Mainstay {
    Mainstay::store(directory.path(), &[&["--cores=2"], flags].concat())
}

type WatchStream = Stream<WatchRequest, WatchResponse>;

/// Adds a watcher on a key of `key_bytes` bytes.
async fn watch(stream: &mut WatchStream, number: usize, key_bytes: usize) -> WatchResponse {
    let mut key = format!("{number:08}").into_bytes();
    key.resize(key_bytes, b'k');
    let create = WatchCreateRequest { key: key.into(), ..Default::default() };
    stream.send(&WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) });
    stream.next().await.expect("a response")
}

#[test]
fn watchers_hold_no_more_than_the_process_may() {
    const KEY_BYTES: usize = 4 << 10;
    let directory = Directory::new();
    let budget = 64 * MIB;
    let server = start(&directory, &[&format!("--max-held-bytes={budget}")]);
    let before = server.memory_bytes();
    let bystander = Bystander::start(&server.etcd);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let mut stream: WatchStream = client.stream(WATCH).await;
        // Add watchers until the budget is exhausted.
        let mut made = 0;
        let refused = loop {
            let response = watch(&mut stream, made, KEY_BYTES).await;
            if response.canceled {
                break response;
            }
            made += 1;
            assert!(made < 2 * budget / KEY_BYTES, "nobody is refused");
        };
        assert!(refused.created && refused.watch_id == -1, "{refused:?}");
        assert_eq!(refused.cancel_reason, "etcdserver: too many requests");
        assert!(made > budget / KEY_BYTES / 8, "{made} watchers");
        let grown = server.memory_bytes().saturating_sub(before);
        assert!(grown < budget + SLACK, "{grown} bytes more for {made} watchers");
        // The stream's existing watchers continue, and a stream with few watchers can still add
        // some.
        let mut small: WatchStream = client.stream(WATCH).await;
        assert!(!watch(&mut small, 0, 10).await.canceled);
        let put = |key: Vec<u8>| PutRequest { key: key.into(), ..Default::default() };
        let mut key = format!("{:08}", 7).into_bytes();
        key.resize(KEY_BYTES, b'k');
        let _: PutResponse = client.unary(PUT, &put(key)).await.expect("written");
        assert_eq!(stream.next().await.expect("an event").watch_id, 7);
        // Closing the stream frees its budget.
        drop(stream);
        for number in 1..100 {
            wait_for_async("there is room again", async || {
                !watch(&mut small, number, KEY_BYTES).await.canceled
            })
            .await;
        }
    });
    bystander.assert_fine("beside them");
    assert!(server.stop().success());
}

#[test]
fn all_leases_may_be_renewed_at_once() {
    const RENEWALS: usize = 25_000;
    // The test's HTTP/2 client buffers at most 200 small unread frames.
    const WAITING: usize = 100;
    let directory = Directory::new();
    let server = start(&directory, &[]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let grant = LeaseGrantRequest { ttl: 600, id: 7 };
        let _: LeaseGrantResponse =
            client.unary("/etcdserverpb.Lease/LeaseGrant", &grant).await.expect("a lease");
        let mut stream: Stream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> =
            client.stream(KEEP_ALIVE).await;
        for _ in 0..WAITING {
            stream.send(&LeaseKeepAliveRequest { id: 7 });
        }
        for number in 0..RENEWALS {
            if number + WAITING < RENEWALS {
                stream.send(&LeaseKeepAliveRequest { id: 7 });
            }
            let response = stream.next().await.unwrap_or_else(|| panic!("cut off after {number}"));
            assert_eq!((response.id, response.ttl), (7, 600));
        }
    });
    assert!(server.stop().success());
}

/// Write transactions whose responses exceed what a client that does not read may hold. Other clients are
/// served again while its connection stays open.
#[test]
fn committed_writes_keep_their_responses() {
    const WRITES: u32 = 100;
    let directory = Directory::new();
    let server = start(&directory, &["--max-held-bytes=33554432"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let large =
            PutRequest { key: "large".into(), value: vec![7; MIB].into(), ..Default::default() };
        let _: PutResponse = client.unary(PUT, &large).await.expect("written");
    });
    let mut raw = Raw::connect(&server.etcd, &[(raw::INITIAL_WINDOW, 0)]);
    let mut calls = Vec::new();
    for number in 0..WRITES {
        let key = format!("written/{number}").into();
        let operations = [
            Request::Put(PutRequest { key, ..Default::default() }),
            Request::Range(RangeRequest { key: "large".into(), ..Default::default() }),
        ];
        let success = operations.map(|operation| RequestOp { request: Some(operation) }).to_vec();
        let transaction = TxnRequest { success, ..Default::default() };
        calls.extend(raw::call(2 * number + 1, TXN, &transaction));
    }
    raw.send(&calls).expect("sent");
    // Each call gets either response headers or an error.
    let mut responded = 0;
    let mut failed = 0;
    let mut refused = 0;
    let mut messages = String::new();
    while responded + failed + refused < WRITES {
        let frame = raw.next(Duration::from_secs(30)).expect("in time").expect("open");
        match frame.kind {
            kind::RST_STREAM if frame.code() == raw::REFUSED_STREAM => refused += 1,
            kind::HEADERS if frame.flags & flag::END_STREAM != 0 => {
                failed += 1;
                messages += &String::from_utf8_lossy(&frame.payload);
            }
            kind::HEADERS => responded += 1,
            _ => {}
        }
    }
    assert!(responded > 0 && failed == 0, "{responded} answered, {refused} refused: {messages}");
    block_on(async {
        let all = RangeRequest {
            key: "written/".into(),
            range_end: "written0".into(),
            ..Default::default()
        };
        let found: RangeResponse = wait_for_async("another client is served", async || {
            Client::try_connect(&server.etcd).await?.try_unary(RANGE, &all).await?.ok()
        })
        .await;
        assert_eq!(found.count, i64::from(WRITES - refused), "what was refused was not begun");
    });
    assert!(server.stop().success());
}
