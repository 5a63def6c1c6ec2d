//! A store at its quota recovers in each way that the manual describes, and stays within its budget.

use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::future::join_all;
use mainstay_proto::kv::*;
use mainstay_proto::lease::*;
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::cluster::scenario::{is_extended, is_long, one_at_a_time};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::grpc::{Client, Failure, Stream, block_on};
use mainstay_tests::memory::{ConfinedServer, Peak, anonymous_bytes};
use mainstay_tests::process::Directory;

use crate::support::{try_put, wait_for};

const BUDGET_BYTES: usize = 512 << 20;
const TXN: &str = "/etcdserverpb.KV/Txn";
/// Cases that repeat another test with other keys or more members, and take a minute each.
const FURTHER_CASES: &str = "further cases of a full store";
const LEASE: i64 = 7;
const RESOURCE_EXHAUSTED: u32 = 8;
const UNAVAILABLE: u32 = 14;

/// What a store is filled with.
#[derive(Clone, Copy)]
struct Shape {
    key_bytes: usize,
    value_bytes: usize,
    lease: i64,
}

const LONG_KEYS: Shape = Shape { key_bytes: 152, value_bytes: 20, lease: 0 };
const TINY_KEYS: Shape = Shape { key_bytes: 9, value_bytes: 0, lease: 0 };
const SMALL_VALUES: Shape = Shape { key_bytes: 50, value_bytes: 200, lease: 0 };
const MEDIUM_VALUES: Shape = Shape { key_bytes: 40, value_bytes: 3000, lease: 0 };
const LARGE_VALUES: Shape = Shape { key_bytes: 9, value_bytes: 1_000_000, lease: 0 };
const LARGE_KEYS: Shape = Shape { key_bytes: 30_000, value_bytes: 0, lease: 0 };
const LEASED_KEYS: Shape = Shape { lease: LEASE, ..LONG_KEYS };

impl Shape {
    /// The keys start with `a`. Their order differs from that of their memory.
    fn key(self, number: usize) -> Bytes {
        let scattered = (number as u32).wrapping_mul(0x9e37_79b1);
        format!("a{}{scattered:08x}", "k".repeat(self.key_bytes - 9)).into()
    }

    fn put(self, number: usize) -> PutRequest {
        let value = vec![7; self.value_bytes].into();
        PutRequest { key: self.key(number), value, lease: self.lease, ..Default::default() }
    }
}

fn transaction(requests: impl Iterator<Item = Request>) -> TxnRequest {
    let success = requests.map(|request| RequestOp { request: Some(request) }).collect();
    TxnRequest { success, ..Default::default() }
}

struct FullStore {
    cluster: Cluster,
    peak: Peak,
    /// The revision before anything was deleted.
    revision: i64,
    keys: i64,
    _program: ConfinedServer,
}

impl FullStore {
    fn start(members: usize, shape: Shape, flags: &[&str]) -> FullStore {
        let program = ConfinedServer::new(BUDGET_BYTES);
        let mut flags = Vec::from_iter(flags.iter().map(ToString::to_string));
        flags.push(format!("--max-memory-bytes={BUDGET_BYTES}"));
        let options = Options { members, flags, ..Options::three(Kind::Mainstay) };
        let cluster = Cluster::start_from(options, Some(program.program()));
        let peak = Peak::default();
        (0..members).for_each(|member| peak.follow(cluster.pid(member)));
        let mut store = FullStore { cluster, peak, revision: 0, keys: 0, _program: program };
        let grant = LeaseGrantRequest { id: LEASE, ttl: 3600 };
        let _: LeaseGrantResponse = store.call("/etcdserverpb.Lease/LeaseGrant", &grant).unwrap();
        store.fill(shape, 0);
        store
    }

    fn leader(&self) -> &str {
        self.cluster.client(self.cluster.leader())
    }

    fn call<A: prost::Message + Default>(
        &self,
        path: &str,
        request: &impl prost::Message,
    ) -> Result<A, Failure> {
        self.cluster.ask(self.cluster.leader(), path, request).expect("a response")
    }

    /// Puts the keys from `first_number` on, until the store refuses them.
    fn fill(&mut self, shape: Shape, first_number: usize) {
        const WRITERS: usize = 8;
        const FILL_TIMEOUT: Duration = Duration::from_secs(300);
        let at_once = (1_000_000 / (shape.key_bytes + shape.value_bytes)).clamp(1, 128);
        let leader = self.leader();
        let begun = Instant::now();
        let write = async |writer: usize| {
            let client = Client::connect(leader).await;
            for first in (first_number + writer * at_once..).step_by(WRITERS * at_once) {
                let puts = (first..first + at_once).map(|number| Request::Put(shape.put(number)));
                // An unoptimized client would take longer to decode the response than the server to make it.
                match client.unary::<_, ()>(TXN, &transaction(puts)).await {
                    Err(refusal) if refusal.message.contains("space exceeded") => return,
                    Err(failure) => assert!(may_be_applied(&failure), "{failure:?}"),
                    Ok(()) => {}
                }
                assert!(begun.elapsed() < FILL_TIMEOUT, "the store does not fill");
            }
        };
        block_on(join_all((0..WRITERS).map(write)));
        (self.keys, self.revision) = self.count(self.cluster.leader());
        self.check(&format!("{} keys fill it", self.keys));
    }

    /// The keys that start with `a`, and the revision.
    fn count(&self, member: usize) -> (i64, i64) {
        let request = RangeRequest {
            key: "a".into(),
            range_end: "b".into(),
            count_only: true,
            ..Default::default()
        };
        let response: RangeResponse = wait_for("the keys are counted", || {
            self.cluster.ask(member, "/etcdserverpb.KV/Range", &request)?.ok()
        });
        (response.count, response.header.unwrap().revision)
    }

    #[track_caller]
    fn check(&self, what: &str) {
        let bytes = self.peak.take_bytes();
        eprintln!("{} members; {what}: at most {} MiB", self.cluster.size(), bytes >> 20);
        assert!(bytes < BUDGET_BYTES, "{what}: {} MiB", bytes >> 20);
    }

    fn start_member(&mut self, member: usize) {
        self.cluster.start_member(member);
        self.peak.follow(self.cluster.pid(member));
    }

    fn restart(&mut self, end: fn(&mut Cluster, usize)) {
        (0..self.cluster.size()).for_each(|member| end(&mut self.cluster, member));
        (0..self.cluster.size()).for_each(|member| self.start_member(member));
        (0..self.cluster.size()).for_each(|member| _ = self.count(member));
        self.check("a restart");
    }

    /// All keys went at one revision.
    #[track_caller]
    fn expect_empty(&self) {
        for member in 0..self.cluster.size() {
            wait_for("the keys are gone", || self.count(member) == (0, self.revision + 1));
        }
        self.check("the deletion");
    }

    /// Compacts, after which writes are accepted and the memory returns.
    fn expect_recovery(&self) {
        self.expect_recovery_below(BUDGET_BYTES / 3);
    }

    fn expect_recovery_below(&self, most_bytes: usize) {
        let request = CompactionRequest { revision: self.revision + 1, physical: false };
        let _: CompactionResponse = self.call("/etcdserverpb.KV/Compact", &request).unwrap();
        wait_for("a new key is accepted", || try_put(self.leader(), "c", "1").is_ok());
        for member in 0..self.cluster.size() {
            wait_for("the memory returns", || {
                let bytes = anonymous_bytes(self.cluster.pid(member)).expect("it runs");
                (bytes < most_bytes).then_some(()).ok_or(format!("{} MiB", bytes >> 20))
            });
        }
        self.check("the compaction");
    }

    /// Deletes and compacts all keys, and gives their memory to others.
    fn replace_keys(&mut self, shape: Shape) {
        delete(self.leader(), self.keys);
        let request = CompactionRequest { revision: self.revision + 1, physical: true };
        let _: CompactionResponse = self.call("/etcdserverpb.KV/Compact", &request).unwrap();
        wait_for("a new key is accepted", || try_put(self.leader(), "c", "1").is_ok());
        self.fill(shape, 0);
    }

    /// Every member has the keys of the last fill.
    fn expect_full(&self) {
        for member in 0..self.cluster.size() {
            wait_for("the keys are there", || self.count(member).0 == self.keys);
        }
    }

    async fn watch(
        &self,
        key: Bytes,
        range_end: &'static str,
    ) -> Stream<WatchRequest, WatchResponse> {
        let start_revision = self.revision + 1;
        let create = WatchCreateRequest {
            key,
            range_end: range_end.into(),
            start_revision,
            ..Default::default()
        };
        let request = WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) };
        let client = Client::connect(self.cluster.client(0)).await;
        let mut stream = client.stream_with("/etcdserverpb.Watch/Watch", &request).await;
        assert!(stream.next().await.is_some_and(|response: WatchResponse| response.created));
        stream
    }

    /// A watcher of one key gets its event. One of all keys gets them all, or is told why not.
    fn expect_events(&self, shape: Shape, meanwhile: impl FnOnce() + Send) {
        block_on(async {
            let mut of_one = self.watch(shape.key(0), "").await;
            let mut of_all = self.watch("a".into(), "b").await;
            std::thread::scope(|threads| threads.spawn(meanwhile).join().unwrap());
            assert_eq!(of_one.next().await.unwrap().events.len(), 1);
            let response = of_all.next().await.unwrap();
            let reason = format!("no room for the events of revision {}", self.revision + 1);
            assert!(
                response.events.len() as i64 == self.keys
                    || response.cancel_reason.contains(&reason),
                "{} events, {:?}",
                response.events.len(),
                response.cancel_reason
            );
        });
        self.check("watchers");
    }
}

/// The members share a disk, on which a large write may time out or cost the leadership.
fn may_be_applied(failure: &Failure) -> bool {
    failure.code == UNAVAILABLE
}

/// Repeats the request as a user would. An attempt that failed may have deleted the keys.
fn delete(address: &str, keys: i64) {
    let request = DeleteRangeRequest { key: "a".into(), range_end: "b".into(), prev_kv: false };
    let mut has_failed = false;
    wait_for("the deletion is acknowledged", || {
        let deleted: Result<DeleteRangeResponse, _> = block_on(async {
            Client::connect(address).await.unary("/etcdserverpb.KV/DeleteRange", &request).await
        });
        match &deleted {
            Ok(response) if has_failed => assert!([0, keys].contains(&response.deleted)),
            Ok(response) => assert_eq!(response.deleted, keys),
            Err(failure) => assert!(may_be_applied(failure), "{failure:?}"),
        }
        has_failed = deleted.is_err();
        !has_failed
    });
}

fn with_full_store(members: usize, shape: Shape, test: impl FnOnce(FullStore)) {
    if is_long("the recovery of a full store") {
        let _alone = one_at_a_time();
        test(FullStore::start(members, shape, &[]));
    }
}

fn delete_and_replay(members: usize, shape: Shape) {
    with_full_store(members, shape, |mut store| {
        let leader = store.leader().to_owned();
        let keys = store.keys;
        store.expect_events(shape, move || delete(&leader, keys));
        store.expect_empty();
        store.restart(Cluster::kill);
        store.expect_empty();
        // Now the events are only in the WAL.
        store.expect_events(shape, || {});
        store.expect_recovery();
    });
}

fn restart_and_delete(members: usize, shape: Shape) {
    with_full_store(members, shape, |mut store| {
        store.restart(Cluster::stop);
        delete(store.leader(), store.keys);
        store.expect_empty();
        store.expect_recovery();
    });
}

/// The tombstones of each round are still there in the next, which has partly the same keys.
fn delete_repeatedly(members: usize, shape: Shape) {
    if std::env::var_os("MAINSTAY_TEST_REFILLS").is_none() {
        return mainstay_tests::skip(
            "refills of a store in the long run",
            "MAINSTAY_TEST_REFILLS is not set",
        );
    }
    let _alone = one_at_a_time();
    let backups = Directory::new();
    let flags = [&format!("--backup-dir={}", backups.path().display()), "--backup-archive"];
    let mut store = FullStore::start(members, shape, &flags);
    let half = store.keys as usize / 2;
    for first_number in [0, half] {
        delete(store.leader(), store.keys);
        store.expect_empty();
        wait_for("a new key is accepted", || try_put(store.leader(), "c", "1").is_ok());
        store.fill(shape, first_number);
    }
    delete(store.leader(), store.keys);
    store.expect_empty();
    store.restart(Cluster::kill);
    // The newest WAL segment can have five million of these changes, whose index is in memory.
    store.expect_recovery_below(BUDGET_BYTES / 3 + (80 << 20));
}

fn revoke(members: usize) {
    with_full_store(members, LEASED_KEYS, |store| {
        let listing = LeaseTimeToLiveRequest { id: LEASE, keys: true };
        match store.call::<LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", &listing)
        {
            Ok(response) => assert_eq!(response.keys.len() as i64, store.keys),
            Err(refusal) => assert!(refusal.message.contains("--max-memory-bytes"), "{refusal:?}"),
        }
        store.check("the lease's keys");
        let request = LeaseRevokeRequest { id: LEASE };
        wait_for("the revocation is acknowledged", || {
            match store.call::<LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", &request) {
                Err(failure) if may_be_applied(&failure) => false,
                Err(failure) if !failure.message.contains("lease not found") => {
                    panic!("{failure:?}")
                }
                _ => true,
            }
        });
        store.expect_empty();
        store.expect_recovery();
    });
}

#[test]
fn long_keys_are_deleted_alone() {
    if is_extended(FURTHER_CASES) {
        delete_and_replay(1, LONG_KEYS);
    }
}

#[test]
fn long_keys_are_deleted_on_three_members() {
    if is_extended(FURTHER_CASES) {
        delete_and_replay(3, LONG_KEYS);
    }
}

#[test]
fn tiny_keys_are_deleted_alone() {
    delete_and_replay(1, TINY_KEYS);
}

#[test]
fn tiny_keys_are_deleted_on_three_members() {
    if is_extended(FURTHER_CASES) {
        delete_and_replay(3, TINY_KEYS);
    }
}

#[test]
fn large_keys_are_deleted() {
    delete_and_replay(1, LARGE_KEYS);
}

#[test]
fn large_keys_are_deleted_repeatedly_on_three_members() {
    delete_repeatedly(3, LARGE_KEYS);
}

#[test]
fn tiny_keys_are_deleted_repeatedly_on_three_members() {
    delete_repeatedly(3, TINY_KEYS);
}

#[test]
fn concurrent_reads_of_all_keys_are_served_or_refused() {
    with_full_store(1, TINY_KEYS, |store| {
        let all = RangeRequest { key: "a".into(), range_end: "b".into(), ..Default::default() };
        let sorted =
            RangeRequest { limit: 1, sort_order: SortOrder::Descend.into(), ..all.clone() };
        let leader = store.leader();
        for (request, least_served) in [(all, 0), (sorted, 1)] {
            let read = async |_| {
                let client = Client::connect(leader).await;
                let read =
                    client.unary::<_, RangeResponse>("/etcdserverpb.KV/Range", &request).await;
                read.inspect(|response| assert_eq!(response.count, store.keys))
                    .inspect_err(|refusal| {
                        assert_eq!(refusal.code, RESOURCE_EXHAUSTED, "{refusal:?}")
                    })
                    .is_ok()
            };
            let served = block_on(join_all((0..48).map(read)));
            assert!(served.into_iter().filter(|is_served| *is_served).count() >= least_served);
            store.check("48 reads");
        }
        let compare = Compare { key: "a".into(), range_end: "b".into(), ..Default::default() };
        let request = TxnRequest { compare: vec![compare], ..Default::default() };
        let compare = async |_| {
            // They run two at a time, so the last waits for the scans of all others.
            const LAST_TIMEOUT: Duration = Duration::from_secs(180);
            let client = Client::connect(leader).await;
            let comparing = client.try_unary::<_, TxnResponse>(TXN, &request);
            let response = tokio::time::timeout(LAST_TIMEOUT, comparing).await.expect("in time");
            response.expect("a response").is_ok_and(|response| !response.succeeded)
        };
        assert!(block_on(join_all((0..48).map(compare))).contains(&true));
        store.check("48 compares");
    });
}

#[test]
fn a_deletion_returns_its_values_or_changes_nothing_beside_readers() {
    with_full_store(1, Shape { key_bytes: 100, value_bytes: 4000, lease: 0 }, |store| {
        let leader = store.leader();
        let page = RangeRequest {
            key: "a".into(),
            range_end: "b".into(),
            limit: 1500,
            ..Default::default()
        };
        let request = DeleteRangeRequest { key: "a".into(), range_end: "b".into(), prev_kv: true };
        let read = async |_| {
            let client = Client::connect(leader).await;
            for _ in 0..100 {
                let _served_or_refused =
                    client.try_unary::<_, RangeResponse>("/etcdserverpb.KV/Range", &page).await;
            }
        };
        let deleted = std::thread::scope(|threads| {
            threads.spawn(|| block_on(join_all((0..4).map(read))));
            wait_for("the deletion is not refused", || {
                let result =
                    store.call::<DeleteRangeResponse>("/etcdserverpb.KV/DeleteRange", &request);
                let is_refused =
                    result.as_ref().is_err_and(|failure| failure.code == RESOURCE_EXHAUSTED);
                (!is_refused).then_some(result)
            })
        });
        assert_eq!(deleted.unwrap().prev_kvs.len() as i64, store.keys);
        store.check("a deletion with its values");
    });
}

#[test]
fn small_values_are_deleted_after_a_restart() {
    restart_and_delete(1, SMALL_VALUES);
}

#[test]
fn large_values_are_deleted_after_a_restart_of_three_members() {
    restart_and_delete(3, LARGE_VALUES);
}

#[test]
fn a_lease_with_all_keys_is_revoked_alone() {
    revoke(1);
}

#[test]
fn a_lease_with_all_keys_is_revoked_on_three_members() {
    if is_extended(FURTHER_CASES) {
        revoke(3);
    }
}

#[test]
fn a_member_that_was_down_catches_up_with_the_deletion() {
    with_full_store(3, LONG_KEYS, |mut store| {
        let absent = store.cluster.roles().1[0];
        store.count(absent);
        store.cluster.stop(absent);
        delete(store.leader(), store.keys);
        store.start_member(absent);
        store.expect_empty();
        store.expect_recovery();
    });
}

#[test]
fn a_restart_replays_a_compaction_and_the_data_that_took_its_memory() {
    with_full_store(1, LONG_KEYS, |mut store| {
        store.replace_keys(MEDIUM_VALUES);
        store.restart(Cluster::kill);
        store.expect_full();
    });
}

#[test]
fn a_paused_member_applies_a_compaction_and_the_data_that_took_its_memory() {
    with_full_store(3, LONG_KEYS, |mut store| {
        let paused = store.cluster.roles().1[0];
        wait_for("the member has all keys", || store.count(paused).0 == store.keys);
        store.cluster.pause(paused);
        store.replace_keys(MEDIUM_VALUES);
        store.cluster.resume(paused);
        store.expect_full();
        store.check("the catch-up");
    });
}

#[test]
fn a_restart_with_more_memory_ends_the_refusals() {
    with_full_store(1, SMALL_VALUES, |mut store| {
        store.cluster.stop(0);
        store.cluster.set_binary(0, None);
        store.cluster.start_member_with(0, &[&format!("--max-memory-bytes={}", 2 * BUDGET_BYTES)]);
        assert_eq!(store.count(0), (store.keys, store.revision));
        wait_for("a new key is accepted", || try_put(store.leader(), "c", "1").is_ok());
    });
}

#[test]
fn puts_that_keep_all_values_are_refused_and_a_few_are_served() {
    with_full_store(1, LARGE_VALUES, |store| {
        let keep = |number| {
            let key = LARGE_VALUES.key(number);
            Request::Put(PutRequest { key, ignore_value: true, ..Default::default() })
        };
        let nested = |first| Request::Txn(transaction((first..first + 16).map(keep)));
        let all = transaction((0..176).step_by(16).map(nested));
        let refusal = store.call::<TxnResponse>(TXN, &all).unwrap_err();
        assert!(refusal.message.contains("nothing was changed"), "{refusal:?}");
        assert_eq!(store.count(0), (store.keys, store.revision));
        store.call::<TxnResponse>(TXN, &transaction((0..8).map(keep))).unwrap();
        store.check("puts that keep their values");
    });
}
