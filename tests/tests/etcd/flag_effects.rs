//! Limits that etcd derives from other flags.

use mainstay_proto::{kv, lease, watch};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::users::{call, key};

use crate::support::put;

#[test]
fn the_shortest_lease_outlasts_an_election() {
    for (flag, expected) in [("--election-timeout=500", 2), ("--election-timeout=5000", 8)] {
        let directory = Directory::new();
        let server = Mainstay::store(directory.path(), &["--cores=1", flag]);
        block_on(async {
            let client = Client::connect(&server.etcd).await;
            let grant = lease::LeaseGrantRequest { ttl: 1, id: 0 };
            let granted: lease::LeaseGrantResponse =
                call(&client, "etcdserverpb.Lease/LeaseGrant", grant).await.unwrap();
            assert_eq!(granted.ttl, expected, "{flag}");
        });
    }
}

#[test]
fn fragments_are_as_large_as_a_request_may_be() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1", "--max-request-bytes=200000"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for number in 0..10 {
            put(&client, &format!("k{number}"), 100_000).await.unwrap();
        }
        let range_end = key("l");
        let key = key("k");
        let all = kv::DeleteRangeRequest {
            key: key.clone(),
            range_end: range_end.clone(),
            prev_kv: false,
        };
        let deleted: kv::DeleteRangeResponse =
            call(&client, "etcdserverpb.KV/DeleteRange", all).await.unwrap();
        let create = watch::WatchCreateRequest {
            key,
            range_end,
            start_revision: deleted.header.unwrap().revision,
            prev_kv: true,
            fragment: true,
            ..Default::default()
        };
        let mut stream: Stream<_, watch::WatchResponse> =
            client.stream("/etcdserverpb.Watch/Watch").await;
        let request_union = Some(watch::WatchRequestUnion::Create(create));
        stream.send(&watch::WatchRequest { request_union });
        assert!(stream.next().await.unwrap().created);
        // The limit is 200,000 bytes and 512 KiB.
        for expected in [(7, true), (3, false)] {
            let part = stream.next().await.unwrap();
            assert_eq!((part.events.len(), part.fragment), expected);
        }
    });
}
