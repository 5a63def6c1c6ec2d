//! Small writes take little space once their segments are sealed, and stay readable.

use std::path::Path;
use std::process::Command;

use mainstay_proto::kv::{PutRequest, PutResponse, RangeRequest, RangeResponse};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay, mainstayctl};
use mainstay_tests::wait::wait_for;

/// The writes of a lone client that fill the first two segments, of 1 and 4 MiB.
const SEALED_WRITES: u64 = 1280;
const WRITES: u64 = SEALED_WRITES + 20;
/// 50,000 writes in 10 MiB.
const BYTES_PER_WRITE: u64 = (10 << 20) / 50_000;

/// The size of the first two segments and their key indexes.
fn sealed_bytes(directory: &Path) -> u64 {
    let size = |name: &str| {
        let path = directory.join(format!("member/wal/000000000000000{name}"));
        std::fs::metadata(path).map_or(0, |file| file.len())
    };
    ["1.log", "1.keys", "2.log", "2.keys"].into_iter().map(size).sum()
}

#[test]
fn small_writes_are_packed_and_stay_readable() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for revision in 2..WRITES + 2 {
            let value = format!("{revision:010}").into();
            let put = PutRequest { key: "key".into(), value, ..PutRequest::default() };
            let _: PutResponse = client.unary("/etcdserverpb.KV/Put", &put).await.unwrap();
        }
    });
    wait_for("the sealed segments are packed", || {
        let bytes = sealed_bytes(directory.path());
        (bytes <= SEALED_WRITES * BYTES_PER_WRITE)
            .then_some(())
            .ok_or_else(|| format!("{bytes} bytes"))
    });
    server.kill();

    let mut verify = Command::new(mainstayctl());
    let verified = verify.args(["log", "verify", "--data-dir"]).arg(directory.path()).output();
    let report = String::from_utf8(verified.unwrap().stdout).unwrap();
    assert!(report.contains(&format!("with {WRITES} changes")), "{report}");

    let server = Mainstay::store(directory.path(), &[]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let range = RangeRequest { key: "key".into(), revision: 700, ..RangeRequest::default() };
        let old: RangeResponse = client.unary("/etcdserverpb.KV/Range", &range).await.unwrap();
        assert_eq!(old.kvs[0].value, "0000000700");

        let mut stream: Stream<WatchRequest, WatchResponse> =
            client.stream("/etcdserverpb.Watch/Watch").await;
        let key = "key".into();
        let start_revision = 3;
        let create =
            WatchCreateRequest { key, start_revision, prev_kv: true, ..Default::default() };
        stream.send(&WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) });
        let mut revision = 3;
        while revision < WRITES + 2 {
            for event in stream.next().await.unwrap().events {
                assert_eq!(event.kv.unwrap().value, format!("{revision:010}"));
                assert_eq!(event.prev_kv.unwrap().value, format!("{:010}", revision - 1));
                revision += 1;
            }
        }
    });
}
