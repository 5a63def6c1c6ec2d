//! The memory budget, and reads whose cost must grow no faster than the data.

use bytes::Bytes;
use mainstay_proto::kv::*;
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::cpu_time::{Reading, cpu_time_of, wait_until_idle};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for_async;

use crate::support::{DELETE, RANGE, failure, put, status};

const TXN: &str = "/etcdserverpb.KV/Txn";
const MIB: usize = 1 << 20;

fn operation(request: Request) -> RequestOp {
    RequestOp { request: Some(request) }
}

/// The keys that start with a letter.
fn keys_of(letter: u8) -> RangeRequest {
    RangeRequest {
        key: vec![letter].into(),
        range_end: vec![letter + 1].into(),
        ..Default::default()
    }
}

/// Writes a multiple of 100 keys, and returns the last revision.
async fn fill(client: &Client, letter: u8, keys: usize, value_bytes: usize) -> i64 {
    let value = Bytes::from(vec![7; value_bytes]);
    let mut revision = 0;
    for first in (0..keys).step_by(100) {
        let put = |number| {
            let key = format!("{}{number:08}", char::from(letter)).into();
            operation(Request::Put(PutRequest { key, value: value.clone(), ..Default::default() }))
        };
        let request =
            TxnRequest { success: (first..first + 100).map(put).collect(), ..Default::default() };
        let response: TxnResponse = client.unary(TXN, &request).await.expect("written");
        revision = response.header.expect("a header").revision;
    }
    revision
}

async fn delete_all(client: &Client, letter: u8) -> usize {
    let RangeRequest { key, range_end, .. } = keys_of(letter);
    let request = DeleteRangeRequest { key, range_end, ..Default::default() };
    client.unary::<_, DeleteRangeResponse>(DELETE, &request).await.expect("deleted").deleted
        as usize
}

#[test]
fn a_page_of_deleted_keys_costs_the_same_however_many_follow() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    let sizes = [(b'a', 1000), (b'b', 10_000)];
    let revision = block_on(async {
        let client = Client::connect(&server.etcd).await;
        fill(&client, b'a', 1000, 10).await;
        let revision = fill(&client, b'b', 10_000, 10).await;
        for (letter, keys) in sizes {
            assert_eq!(delete_all(&client, letter).await, keys);
        }
        revision
    });
    // After a restart only the WAL has the deleted versions.
    server.stop();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    wait_until_idle(server.pid());
    // Only the first page counts the keys. The best of three rounds of further pages is compared.
    let cost = async |letter, keys: usize| {
        let client = Client::connect(&server.etcd).await;
        let mut request = RangeRequest { revision, limit: 2, ..keys_of(letter) };
        let mut left = keys;
        let mut costs = Vec::new();
        for pages in [1, 30, 30, 30] {
            let before = Reading::of(server.pid());
            for _ in 0..pages {
                let page: RangeResponse = client.unary(RANGE, &request).await.expect("a page");
                assert_eq!((page.count as usize, page.kvs.len(), page.more), (left, 2, true));
                request.key = [&page.kvs[1].key[..], b"\0"].concat().into();
                left -= 2;
            }
            costs.push(before.used_since());
        }
        costs[1..].iter().copied().min().expect("three")
    };
    let [few, many] = sizes.map(|(letter, keys)| block_on(cost(letter, keys)));
    assert!(many < 4 * few, "{few:?} before 1,000 keys, and {many:?} before 10,000");
}

/// Such a revision is encoded on another thread, while later ones are ready.
#[test]
fn a_watcher_gets_a_huge_revision_whole_and_in_order() {
    const KEYS: usize = 10_000;
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let filled = fill(&client, b'a', KEYS, 200).await;
        let mut streams = Vec::new();
        for fragment in [false, true] {
            let RangeRequest { key, range_end, .. } = keys_of(b'a');
            let create = WatchCreateRequest {
                key,
                range_end,
                fragment,
                prev_kv: true,
                ..Default::default()
            };
            let own = Client::connect(&server.etcd).await;
            let mut stream =
                own.stream::<WatchRequest, WatchResponse>("/etcdserverpb.Watch/Watch").await;
            stream.send(&WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) });
            assert!(stream.next().await.expect("created").created);
            streams.push((fragment, stream, own));
        }
        assert_eq!(delete_all(&client, b'a').await, KEYS);
        put(&client, "a", 1).await.expect("written");
        for (fragment, mut stream, _client) in streams {
            let mut revisions = Vec::new();
            let mut was_split = false;
            while revisions.len() <= KEYS {
                let response = stream.next().await.expect("events");
                was_split |= response.fragment;
                let records = response.events.into_iter().map(|event| event.kv.expect("a record"));
                revisions.extend(records.map(|record| record.mod_revision));
            }
            assert!(revisions == [vec![filled + 1; KEYS], vec![filled + 2]].concat());
            assert_eq!(was_split, fragment);
        }
    });
}

#[test]
fn a_transaction_counts_keys_as_cheaply_as_a_range() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async { fill(&Client::connect(&server.etcd).await, b'a', 20_000, 1).await });
    let count = RangeRequest { count_only: true, ..keys_of(b'a') };
    let counted = |success: Vec<RequestOp>| -> Vec<i64> {
        let request = TxnRequest { success, ..Default::default() };
        let response: TxnResponse =
            block_on(async { Client::connect(&server.etcd).await.unary(TXN, &request).await })
                .expect("done");
        let count_of = |one: ResponseOp| match one.response {
            Some(Response::Range(range)) => Some(range.count),
            _ => None,
        };
        response.responses.into_iter().filter_map(count_of).collect()
    };
    let counting = operation(Request::Range(count.clone()));
    wait_until_idle(server.pid());
    let apart = cpu_time_of(server.pid(), || {
        block_on(async {
            let client = Client::connect(&server.etcd).await;
            for _ in 0..100 {
                let response: RangeResponse = client.unary(RANGE, &count).await.expect("counted");
                assert_eq!(response.count, 20_000);
            }
        });
    });
    let together = || assert_eq!(counted(vec![counting.clone(); 100]), [20_000; 100]);
    let together = (0..3).map(|_| cpu_time_of(server.pid(), together)).min().expect("three");
    assert!(together < 3 * apart, "{together:?} in a transaction, and {apart:?} one by one");

    // A count sees the writes before it.
    let put = |key: &'static str| {
        operation(Request::Put(PutRequest { key: key.into(), ..Default::default() }))
    };
    let delete = DeleteRangeRequest { key: "a00000001".into(), ..Default::default() };
    let writes = [put("a00000000"), put("a-new"), operation(Request::DeleteRange(delete))];
    let operations = writes.into_iter().flat_map(|write| [write, counting.clone()]).collect();
    assert_eq!(counted(operations), [20_000, 20_001, 20_000]);
}

#[test]
fn the_measured_memory_limits_a_quota_that_is_too_large() {
    let directory = Directory::new();
    let budget = format!("--max-memory-bytes={}", 96 * MIB);
    let flags = ["--cores=2", &budget, "--quota-backend-bytes=8589934592"];
    let server = Mainstay::store(directory.path(), &flags);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let mut keys = 0;
        let refused = loop {
            match put(&client, &format!("a{keys}"), 100_000).await {
                Ok(_) => keys += 1,
                Err(refused) => break refused,
            }
            assert!(keys < 3000, "three times the budget was accepted");
        };
        assert_eq!(refused, failure(8, "etcdserver: mvcc: database space exceeded"));
        assert!(keys > 100, "refused after {keys} keys");
        assert_eq!(status(&client).await.db_size_quota, 8 << 30);
        put(&client, "a0", 100_000).await.expect("this write does not grow the data");
        assert_eq!(delete_all(&client, b'a').await, keys);
    });
}

#[test]
fn data_above_the_budget_opens_and_its_memory_is_returned() {
    let directory = Directory::new();
    let budget = format!("--max-memory-bytes={}", 64 * MIB);
    let server =
        Mainstay::store(directory.path(), &["--cores=2", &budget, "--quota-backend-bytes=-1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        assert_eq!(status(&client).await.db_size_quota, 0);
        fill(&client, b'a', 12_000, 10_000).await;
    });
    server.stop();
    let server = Mainstay::store(directory.path(), &["--cores=2", &budget]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let own = status(&client).await;
        assert_eq!(own.db_size_quota as usize, 8 * MIB);
        assert!(own.errors[0].contains("NOSPACE"), "{:?}", own.errors);
        assert!(put(&client, "b", 1).await.is_err());
        let whole = client.unary::<_, RangeResponse>(RANGE, &keys_of(b'a')).await;
        let refusal = whole.map(drop).expect_err("a second copy of the data does not fit");
        assert!(refusal.message.contains("--max-memory-bytes"), "{refusal:?}");
        let RangeRequest { key, range_end, .. } = keys_of(b'a');
        let returning = DeleteRangeRequest { key, range_end, prev_kv: true };
        let success = vec![operation(Request::DeleteRange(returning.clone()))];
        let transaction = TxnRequest { success, ..Default::default() };
        for refusal in [
            client.unary::<_, DeleteRangeResponse>(DELETE, &returning).await.map(drop),
            client.unary::<_, TxnResponse>(TXN, &transaction).await.map(drop),
        ] {
            let refusal = refusal.expect_err("the previous values do not fit either");
            assert!(refusal.message.starts_with("nothing was deleted"), "{refusal:?}");
        }
        let page = RangeRequest { limit: 100, ..keys_of(b'a') };
        let page: RangeResponse = client.unary(RANGE, &page).await.expect("pages are served");
        assert_eq!((page.kvs.len(), page.count), (100, 12_000));
        let few = DeleteRangeRequest { range_end: "a00000010".into(), ..returning };
        let few: DeleteRangeResponse = client.unary(DELETE, &few).await.expect("a few values fit");
        assert_eq!(few.prev_kvs.len(), 10);
        let full = server.memory_bytes();
        assert_eq!(delete_all(&client, b'a').await, 11_990);
        wait_for_async("memory is released", async || {
            let kept = server.memory_bytes();
            (kept <= full - 80 * MIB).then_some(()).ok_or_else(|| format!("{kept} of {full} bytes"))
        })
        .await;
        wait_for_async("writes are accepted", async || put(&client, "b", 1).await.is_ok()).await;
    });
}
