//! What a store refuses for its memory budget, and what it does while a core is blocked.

mod support;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use mainstay_engine::driver::{Options, Recovered, open};
use mainstay_engine::placement::{hash, shard_of};
use mainstay_engine::request::{
    DeleteRange, KeyRange, Operation, Put, RangeRequest, Transaction, WatchRequest,
};
use mainstay_engine::{Revision, Store, StoreError, Watcher};
use mainstay_runtime::{memory, timer};
use mainstay_test_support::wait::Wait;

const MIB: usize = 1 << 20;

/// Together twice what a request may take without room. A slice of 512 keys takes less.
const KEYS: usize = 2048;
const VALUE_BYTES: usize = 8 << 10;

/// A data directory, and the turn at the process's budget.
struct Scratch {
    path: PathBuf,
    _turn: MutexGuard<'static, ()>,
}

impl Scratch {
    fn new(name: &str) -> Scratch {
        static BUDGET: Mutex<()> = Mutex::new(());
        let _turn = BUDGET.lock().unwrap_or_else(PoisonError::into_inner);
        set_room(0);
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("bounds-{name}"));
        std::fs::remove_dir_all(&path).ok();
        Scratch { path, _turn }
    }

    fn open(&self, cores: usize) -> Recovered {
        let options = Options { data_dir: self.path.clone(), cores, ..Options::default() };
        open(&options).expect("the directory can be used").recover().expect("it can be read")
    }

    fn on_one_core(&self, work: impl AsyncFn(Store) + Clone + Send + 'static) {
        let ran = support::on_core_0(self.open(1), move |store| {
            let work = work.clone();
            async move { work(store).await }
        });
        ran.expect("the store starts and stops");
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        std::fs::remove_dir_all(&self.path).ok();
    }
}

/// Nothing measures the use here, so only claims change it.
fn set_room(bytes: usize) {
    memory::set_budget_bytes(memory::used_bytes() + bytes as u64);
}

async fn wait_until(condition: impl AsyncFn() -> bool) {
    Wait::SLOW.eagerly().until_with(timer::sleep, "the condition", condition).await;
}

fn key(number: usize) -> Bytes {
    Bytes::from(format!("k{number:04}"))
}

fn put(key: Bytes, bytes: usize) -> Operation {
    let value = vec![1; bytes].into();
    let (previous, ignore_value, ignore_lease) = Default::default();
    Operation::Put(Put { key, value, lease: 0, previous, ignore_value, ignore_lease })
}

/// Writes all keys, deletes them at once, and returns the revision of that.
async fn fill_and_delete(store: &Store) -> Revision {
    for first in (0..KEYS).step_by(128) {
        let success = (first..first + 128).map(|number| put(key(number), VALUE_BYTES)).collect();
        store.transact(Transaction { success, ..Transaction::default() }).await.expect("written");
    }
    let delete = DeleteRange { range: KeyRange::prefix(b"k"), previous: false };
    store.transact(Transaction::of(Operation::DeleteRange(delete))).await.expect("deleted").revision
}

async fn watch(store: &Store, start_revision: Revision, previous: bool) -> Watcher {
    let range = KeyRange::prefix(b"k");
    let request = WatchRequest { range, start_revision, previous, no_put: false, no_delete: false };
    store.watch(request).await.expect("a watch")
}

/// The number of previous values in the next batch, which must be the deletion.
async fn previous_values(watcher: &mut Watcher) -> Result<usize, StoreError> {
    let events = watcher.next(MIB).await?.events;
    assert_eq!(events.len(), KEYS);
    Ok(events.iter().filter(|event| event.previous.is_some()).count())
}

/// The same for a new watcher. It is gone before any assertion, whose panic would abort in its drop.
async fn watch_once(
    store: &Store,
    revision: Revision,
    previous: bool,
) -> Result<usize, StoreError> {
    previous_values(&mut watch(store, revision, previous).await).await
}

#[track_caller]
fn assert_no_room(result: Result<usize, StoreError>) {
    let error = result.expect_err("there is no room").to_string();
    assert!(error.contains("memory budget"), "{error}");
}

#[test]
fn watchers_of_a_large_deletion_share_the_room() {
    Scratch::new("ring").on_one_core(async |store: Store| {
        let revision = fill_and_delete(&store).await;
        set_room(5 * KEYS * VALUE_BYTES / 2);
        assert_eq!(watch_once(&store, revision, true).await, Ok(KEYS));
        assert_no_room(watch_once(&store, revision, true).await);
        assert_eq!(watch_once(&store, revision, false).await, Ok(0));
        // A watch that has ended must not continue after the events that it lacks.
        let mut ended = watch(&store, revision, true).await;
        let _refused = ended.next(MIB).await;
        store.transact(Transaction::of(put(key(0), 1))).await.expect("written");
        let synced = ended.synced_revision();
        let next = ended.next(MIB).await;
        drop(ended);
        assert_eq!(synced, None);
        assert_no_room(next.map(|batch| batch.events.len()));
    });
}

#[test]
fn previous_values_are_read_from_the_wal_only_if_they_fit() {
    let scratch = Scratch::new("wal");
    scratch.on_one_core(async |store: Store| _ = fill_and_delete(&store).await);
    scratch.on_one_core(async |store: Store| {
        let revision = store.revision();
        assert_no_room(watch_once(&store, revision, true).await);
        assert_eq!(watch_once(&store, revision, false).await, Ok(0));
        set_room(4 * KEYS * VALUE_BYTES);
        assert_eq!(watch_once(&store, revision, true).await, Ok(KEYS));
    });
}

#[test]
fn a_read_at_an_old_revision_is_refused_if_it_does_not_fit() {
    let scratch = Scratch::new("old");
    scratch.on_one_core(async |store: Store| _ = fill_and_delete(&store).await);
    scratch.on_one_core(async |store: Store| {
        let revision = store.revision() - 1;
        let all = RangeRequest { revision, ..RangeRequest::new(KeyRange::prefix(b"k")) };
        let page = RangeRequest { limit: 300, ..all.clone() };
        let read = async |request: &RangeRequest| {
            store.range(request.clone()).await.map(|response| response.records.len())
        };
        assert_no_room(read(&all).await);
        assert_eq!(read(&page).await, Ok(300));
        let success = vec![Operation::Range(page); 8];
        let pages = store.transact(Transaction { success, ..Transaction::default() }).await;
        assert_no_room(pages.map(|response| response.responses.len()));
        // These keep no values.
        let count = store.range(RangeRequest { count_only: true, ..all.clone() }).await;
        assert_eq!(count.map(|response| response.count), Ok(KEYS));
        store.hash_kv(revision).await.expect("a hash");
        set_room(3 * KEYS * VALUE_BYTES);
        assert_eq!(read(&all).await, Ok(KEYS));
    });
}

#[test]
fn a_lookup_of_a_few_large_values_is_refused_too() {
    let scratch = Scratch::new("large");
    scratch.on_one_core(async |store: Store| {
        for (number, bytes) in [MIB, 0].into_iter().flat_map(|bytes| (0..12).zip([bytes; 12])) {
            store.transact(Transaction::of(put(key(number), bytes))).await.expect("written");
        }
    });
    scratch.on_one_core(async |store: Store| {
        let revision = store.revision() - 12;
        let all = RangeRequest { revision, ..RangeRequest::new(KeyRange::prefix(b"k")) };
        assert_no_room(store.range(all.clone()).await.map(|response| response.records.len()));
        set_room(32 * MIB);
        assert_eq!(store.range(all).await.map(|response| response.records.len()), Ok(12));
    });
}

#[test]
fn small_pages_counts_and_hashes_of_large_deleted_values_need_no_room() {
    const COUNT: usize = 96;
    let scratch = Scratch::new("pages");
    scratch.on_one_core(async |store: Store| {
        let write = async |one| store.transact(Transaction::of(one)).await.expect("written");
        for number in 0..COUNT {
            write(put(key(number), MIB / 4)).await;
        }
        // Every third key stays in memory, between those that have to be looked up.
        let delete = |number| {
            Operation::DeleteRange(DeleteRange {
                range: KeyRange::Single(key(number)),
                previous: false,
            })
        };
        let success = (0..COUNT).filter(|number| number % 3 > 0).map(delete).collect();
        store.transact(Transaction { success, ..Transaction::default() }).await.expect("deleted");
        // A page passes over these later keys, which makes its next slice a large one.
        for number in 0..8 {
            write(put(format!("k-{number}").into(), 1)).await;
        }
    });
    scratch.on_one_core(async |store: Store| {
        let revision = store.revision() - 9;
        let page = RangeRequest { revision, limit: 4, ..RangeRequest::new(KeyRange::prefix(b"k")) };
        let page = store.range(page).await.expect("a page");
        let keys = Vec::from_iter(page.records.iter().map(|record| record.key()));
        assert_eq!(keys, Vec::from_iter((0..4).map(key)));
        assert_eq!(page.count, COUNT);
        let in_parts = store.hash_kv(revision).await.expect("a hash").hash;
        set_room(1024 * MIB);
        assert_eq!(store.hash_kv(revision).await.expect("a hash").hash, in_parts);
    });
}

#[test]
fn writes_are_refused_while_a_core_reads_no_commits() {
    let scratch = Scratch::new("commits");
    let is_held = Arc::new(AtomicBool::new(false));
    let ran = support::on_every_core(scratch.open(2), move |core| {
        let is_held = Arc::clone(&is_held);
        async move {
            if core.number == 1 {
                is_held.store(true, Ordering::SeqCst);
                while is_held.load(Ordering::SeqCst) && !core.shutdown.is_requested() {
                    std::thread::sleep(Duration::from_millis(5));
                }
                return core.shutdown.requested().await;
            }
            wait_until(async || is_held.load(Ordering::SeqCst)).await;
            let own = (0..).map(key).find(|key| shard_of(hash(key), 2) == 0).expect("some key");
            let write = async || core.store.transact(Transaction::of(put(own.clone(), MIB))).await;
            let mut written = 0;
            while write().await.is_ok() {
                written += 1;
                assert!(written <= 32, "nothing limits the commits that wait");
            }
            assert!(written >= 16, "refused after {written}");
            assert_eq!(write().await.map(drop), Err(StoreError::TooManyRequests));
            assert!(core.store.get(&own, false).await.expect("reads go on").0.is_some());
            is_held.store(false, Ordering::SeqCst);
            wait_until(async || write().await.is_ok()).await;
        }
    });
    ran.expect("the store starts and stops");
}

#[test]
fn a_lease_waits_for_a_renewal_that_a_held_core_has_not_read() {
    for cores in [4, 1] {
        let scratch = Scratch::new("lease");
        let ran = support::on_every_core(scratch.open(cores), move |core| async move {
            if core.number != cores - 1 {
                return core.shutdown.requested().await;
            }
            let store = core.store;
            let (abandoned, _) = store.lease_grant(3, 0).await.expect("a lease");
            let (renewed, _) = store.lease_grant(3, 0).await.expect("a lease");
            std::thread::sleep(Duration::from_secs(4));
            assert_eq!(store.lease_keep_alive(renewed).await, Ok(3), "{cores} cores");
            wait_until(async || !store.leases().await.expect("ids").contains(&abandoned)).await;
        });
        ran.expect("the store starts and stops");
    }
}
