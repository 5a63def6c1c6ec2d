//! Snapshots of a real store: taken while it works, loaded by the next start, and what they free.

mod support;

use std::fs;
use std::future::Future;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use bytes::Bytes;
use mainstay_engine::driver::disk::LogOptions;
use mainstay_engine::driver::{Options, StartError, Tuning, open};
use mainstay_engine::request::{
    DeleteRange, KeyRange, Operation, Put, RangeRequest, Transaction, WatchRequest,
};
use mainstay_engine::snapshot::policy::SnapshotPolicy;
use mainstay_engine::{Record, Store};
use mainstay_runtime::timer;
use mainstay_test_support::wait::Wait;

/// Long enough for a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A directory that is removed at the end.
struct Scratch(PathBuf);

impl Scratch {
    fn new(name: &str) -> Scratch {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("snapshots-{name}"));
        fs::remove_dir_all(&path).ok();
        Scratch(path)
    }

    fn files(&self, folder: &str, extension: &str) -> Vec<PathBuf> {
        let entries = fs::read_dir(self.0.join("member").join(folder)).expect("the folder exists");
        let paths = entries.map(|entry| entry.expect("an entry").path());
        let mut found: Vec<PathBuf> =
            paths.filter(|path| path.extension().is_some_and(|found| found == extension)).collect();
        found.sort();
        found
    }

    fn snapshots(&self) -> Vec<PathBuf> {
        self.files("snap", "snap")
    }

    /// Whether a complete snapshot starts after the entry `index`.
    fn has_snapshot_after(&self, index: u64) -> bool {
        let path = self.0.join("member/snap").join(format!("{index:016x}.snap"));
        self.snapshots().pop().is_some_and(|newest| newest > path)
    }

    fn segments(&self) -> Vec<PathBuf> {
        self.files("wal", "log")
    }

    fn log_bytes(&self) -> u64 {
        self.segments().iter().map(|path| fs::metadata(path).map_or(0, |facts| facts.len())).sum()
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).ok();
    }
}

/// Snapshots after every MiB of log.
const EAGER: SnapshotPolicy = SnapshotPolicy {
    log_bytes: 1 << 20,
    quiet_log_bytes: 1 << 18,
    idle_ms: 500,
    bytes_per_second: 1 << 30,
};

/// None at all.
const NEVER: SnapshotPolicy = SnapshotPolicy {
    log_bytes: u64::MAX,
    quiet_log_bytes: u64::MAX,
    idle_ms: u64::MAX,
    bytes_per_second: 1 << 30,
};

/// Runs `work` on core 0 of a store, then stops it.
fn try_on_core_0<D, F>(
    directory: &Scratch,
    cores: usize,
    pace: SnapshotPolicy,
    work: D,
) -> Result<(), StartError>
where
    D: Fn(Store) -> F + Clone + Send + 'static,
    F: Future<Output = ()> + 'static,
{
    let options = Options { data_dir: directory.0.clone(), cores, ..Options::default() };
    let log = LogOptions { segment_bytes: 1 << 20, ..LogOptions::default() };
    support::on_core_0(open(&options)?.tune(Tuning { log, snapshots: pace }).recover()?, work)
}

fn on_core_0<D, F>(directory: &Scratch, cores: usize, pace: SnapshotPolicy, work: D)
where
    D: Fn(Store) -> F + Clone + Send + 'static,
    F: Future<Output = ()> + 'static,
{
    try_on_core_0(directory, cores, pace, work).expect("the store starts and stops");
}

async fn put(store: &Store, key: &str, value: Vec<u8>, lease: i64) -> i64 {
    let put = Put {
        key: Bytes::copy_from_slice(key.as_bytes()),
        value: value.into(),
        lease,
        previous: false,
        ignore_value: false,
        ignore_lease: false,
    };
    let done = store.transact(Transaction::of(Operation::Put(put))).await;
    done.expect("the put is done").revision
}

async fn delete(store: &Store, key: &str) {
    let range = KeyRange::Single(Bytes::copy_from_slice(key.as_bytes()));
    let delete = Operation::DeleteRange(DeleteRange { range, previous: false });
    store.transact(Transaction::of(delete)).await.expect("the key is deleted");
}

async fn everything(store: &Store, revision: i64) -> Vec<Record> {
    let all = KeyRange::From(Bytes::from_static(b"\0"));
    let request = RangeRequest { revision, ..RangeRequest::new(all) };
    store.range(request).await.expect("a range").records
}

/// Sixteen kilobytes that depends on the number.
fn value(number: usize) -> Vec<u8> {
    (0..16_384).map(|byte| (byte * 31 + number * 7) as u8).collect()
}

async fn until(what: &str, condition: impl Fn() -> bool) {
    Wait::SLOW.eagerly().until_with(timer::sleep, what, async || condition()).await;
}

#[test]
fn a_store_comes_back_from_its_snapshot_on_any_number_of_cores() {
    let directory = Scratch::new("cores");
    let path = directory.0.clone();
    on_core_0(&directory, 1, EAGER, move |store| {
        let directory = Scratch(path.clone());
        async move {
            let (lease, _) = store.lease_grant(1000, 0).await.expect("a lease");
            for number in 0..300 {
                let lease = if number % 10 == 0 { lease } else { 0 };
                put(&store, &format!("/keys/{:04}", number % 170), value(number), lease).await;
                if number % 25 == 24 {
                    delete(&store, &format!("/keys/{:04}", number % 170)).await;
                }
            }
            until("a snapshot", || !directory.snapshots().is_empty()).await;
            store.put_document(b"doc", Bytes::from_static(b"content")).await.expect("a document");
            for number in 300..320 {
                put(&store, &format!("/later/{number}"), value(number), 0).await;
            }
            let all = everything(&store, 0).await;
            fs::write(directory.0.join("expected"), format!("{all:?}")).expect("a file");
            std::mem::forget(directory);
        }
    });
    for cores in [2, 4, 1, 5, 4, 3] {
        let path = directory.0.clone();
        on_core_0(&directory, cores, EAGER, move |store| {
            let path = path.clone();
            async move {
                let all = everything(&store, 0).await;
                let expected = fs::read_to_string(path.join("expected")).expect("it was written");
                assert!(format!("{all:?}") == expected, "with {cores} cores");
                let content = store.document(b"doc").await;
                assert_eq!(content, Some(Bytes::from_static(b"content")));
                let leases = store.leases().await.expect("leases");
                let status = store.lease_time_to_live(leases[0], true).await.expect("a status");
                assert_eq!((leases.len(), status.granted_ttl), (1, 1000));
                let attached = all.iter().filter(|record| record.lease() == leases[0]).count();
                assert_eq!(status.keys.len(), attached);
                assert!(attached > 0);
                // So that the next start has another snapshot, of as many runs as there are cores.
                let snapshots = Scratch(path.clone());
                let newest = snapshots.snapshots().pop();
                for number in 0..100 {
                    put(&store, "/other", value(number), 0).await;
                }
                delete(&store, "/other").await;
                until("another snapshot", || snapshots.snapshots().pop() != newest).await;
                std::mem::forget(snapshots);
            }
        });
    }
    // The first stays to be a base; a stop may come before another one is deleted.
    assert!(directory.snapshots().len() <= 3, "{:?}", directory.snapshots());
    assert_eq!(directory.segments()[0].file_name().unwrap(), "0000000000000001.log");
}

#[test]
fn compactions_free_the_log_and_keep_what_can_be_read() {
    let directory = Scratch::new("bounded");
    let path = directory.0.clone();
    on_core_0(&directory, 2, EAGER, move |store| {
        let directory = Scratch(path.clone());
        async move {
            for round in 0..24 {
                let start = store.status().raft_index;
                let mut revision = 0;
                for number in 0..100 {
                    let key = format!("/keys/{:03}", number % 20);
                    revision = put(&store, &key, value(round * 100 + number), 0).await;
                }
                // A compaction releases the log only up to a snapshot, and the writer can get any
                // number of rounds ahead of the snapshots unless it waits.
                until("a snapshot starts in the round", || directory.has_snapshot_after(start))
                    .await;
                if round > 0 {
                    store.compact(revision - 50, true).await.expect("a compaction");
                }
                // The base is at most three rounds of 2 MB old. Its segment and a preallocated one
                // come on top.
                until("the log is released", || directory.log_bytes() <= 9 << 20).await;
            }
            until("old snapshots are deleted", || directory.snapshots().len() <= 3).await;
            let compacted = store.status().compacted_revision;
            let mut old = String::new();
            for revision in [compacted, compacted + 1, compacted + 25, compacted + 49] {
                let all = everything(&store, revision).await;
                assert_eq!(all.len(), 20);
                old += &format!("{revision} {all:?}\n");
            }
            fs::write(directory.0.join("expected"), old).expect("a file");
            std::mem::forget(directory);
        }
    });
    assert_ne!(directory.segments()[0].file_name().unwrap(), "0000000000000001.log");
    let old = fs::read_to_string(directory.0.join("expected")).expect("it was written");
    on_core_0(&directory, 1, NEVER, move |store| {
        let old = old.clone();
        async move {
            let all = everything(&store, 0).await;
            assert_eq!(all.len(), 20);
            for (position, record) in all.iter().enumerate() {
                assert_eq!(record.value(), value(23 * 100 + 80 + position));
            }
            // What is not in memory any more is in the log, and what was before in the base.
            for line in old.lines() {
                let (revision, expected) = line.split_once(' ').expect("two fields");
                let all = everything(&store, revision.parse().expect("a number")).await;
                assert!(format!("{all:?}") == expected, "at revision {revision}");
            }
        }
    });
}

#[test]
fn a_damaged_snapshot_is_replaced_by_the_one_before_or_by_the_log() {
    let directory = Scratch::new("damaged");
    let path = directory.0.clone();
    on_core_0(&directory, 1, EAGER, move |store| {
        let directory = Scratch(path.clone());
        async move {
            for number in 0..200 {
                put(&store, &format!("/keys/{:03}", number % 20), value(number), 0).await;
            }
            // Behind the first segment, which has room for fifty.
            until("a later snapshot", || directory.has_snapshot_after(60)).await;
            std::mem::forget(directory);
        }
    });
    let all_is_there = |store: Store| async move {
        let all = everything(&store, 0).await;
        assert_eq!(all.len(), 20);
        for (position, record) in all.iter().enumerate() {
            assert_eq!(record.value(), value(180 + position));
        }
    };
    // The log is complete: no snapshot is needed.
    let newest = directory.snapshots().pop().expect("a snapshot");
    // The stop may have come before the one before was deleted.
    let others = directory.snapshots().into_iter().filter(|other| *other != newest);
    others.for_each(|other| fs::remove_file(other).expect("it is there"));
    let good = fs::read(&newest).expect("it can be read");
    let mut bad = good.clone();
    bad[200] ^= 1;
    fs::write(&newest, &bad).expect("it can be written");
    on_core_0(&directory, 1, NEVER, all_is_there);
    assert!(newest.exists(), "it stays for inspection");

    // A log whose beginning is not there needs one.
    fs::remove_file(&directory.segments()[0]).expect("the first segment");
    let refused = try_on_core_0(&directory, 1, NEVER, all_is_there);
    let text = refused.expect_err("the state is not complete").to_string();
    assert!(text.contains("damaged at byte 128"), "{text}");
    assert!(text.contains("restore a backup") && text.contains("salvage"), "{text}");
    fs::write(&newest, &good).expect("it can be written");
    on_core_0(&directory, 1, NEVER, all_is_there);

    // And a snapshot needs the log up to its own end.
    for segment in directory.segments() {
        fs::remove_file(segment).expect("a segment");
    }
    let refused = try_on_core_0(&directory, 1, NEVER, all_is_there);
    let text = refused.expect_err("the end of the log is missing").to_string();
    assert!(text.contains("the end of the log is missing"), "{text}");
}

/// A store whose newest snapshot begins and ends with the newest entry of the log, and which was
/// killed afterwards. There are several segments, each with many entries.
fn idle_snapshot(name: &str) -> Scratch {
    let directory = Scratch::new(name);
    let path = directory.0.clone();
    on_core_0(&directory, 1, EAGER, move |store| {
        let directory = Scratch(path.clone());
        async move {
            for number in 0..200 {
                put(&store, &format!("/keys/{:03}", number % 20), noise(number), 0).await;
            }
            let newest = |store: &Store| {
                let name = format!("{:016x}.snap", store.status().raft_index);
                directory.0.join("member/snap").join(name)
            };
            // The last one may have begun a moment ago: then there is too little behind it.
            let mut more = 0;
            while !newest(&store).exists() {
                more += 1;
                assert!(more < 100, "no snapshot begins with the newest entry");
                for number in 0..20 {
                    put(&store, "/more", noise(number), 0).await;
                }
                // As long as it takes to be idle, and for a snapshot.
                timer::sleep(Duration::from_millis(1_000)).await;
            }
            std::mem::forget(directory);
        }
    });
    fs::remove_file(directory.0.join("member/wal/STOPPED")).expect("it was stopped in order");
    // As after a crash of a version without this record, so that only the snapshot shows a loss.
    fs::remove_file(directory.0.join("member/wal/DURABLE")).ok();
    directory
}

/// It does not compress, so its segments are not packed. A packed one would show a loss by itself.
fn noise(number: usize) -> Vec<u8> {
    (0..16_384)
        .map(|byte| BuildHasherDefault::<DefaultHasher>::new().hash_one((number, byte)) as u8)
        .collect()
}

/// Overwrites the first block of the newest entry. A recycled segment also has frames with another number.
fn lose_the_last_entry(directory: &Scratch) {
    for segment in directory.segments().into_iter().rev() {
        let mut bytes = fs::read(&segment).expect("it can be read");
        let name = segment.file_stem().and_then(|name| name.to_str()).expect("a name");
        let number = u64::from_str_radix(name, 16).expect("a number").to_le_bytes();
        let used = |block: &[u8]| block.starts_with(b"MSLF") && block[24..32] == number;
        let Some(last) = bytes.chunks(4096).rposition(used) else { continue };
        bytes[last * 4096..][..4096].fill(0);
        fs::write(&segment, bytes).expect("it can be written");
        return;
    }
}

#[test]
fn a_log_that_ends_before_its_snapshot_is_refused() {
    let refused = |directory: &Scratch, what: &str| {
        let started = try_on_core_0(directory, 1, NEVER, |_| async {});
        let text = started.expect_err(what).to_string();
        assert!(text.contains("the end of the log is missing"), "{what}: {text}");
    };
    let directory = idle_snapshot("entry-short");
    lose_the_last_entry(&directory);
    refused(&directory, "an entry is missing");
    // The last one that has entries, and one that was made ready.
    let directory = idle_snapshot("segment-short");
    let segments = directory.segments();
    for segment in &segments[segments.len() - 2..] {
        fs::remove_file(segment).expect("a segment");
    }
    refused(&directory, "a segment is missing");
}

#[test]
fn a_store_that_lost_its_log_is_not_a_new_one() {
    let directory = idle_snapshot("no-log");
    for path in directory.segments() {
        fs::remove_file(path).expect("a segment");
    }
    for path in directory.snapshots() {
        let mut bytes = fs::read(&path).expect("it can be read");
        bytes[200] ^= 1;
        fs::write(&path, bytes).expect("it can be written");
    }
    let started = try_on_core_0(&directory, 1, NEVER, |_| async {});
    let text = started.expect_err("there was a log").to_string();
    assert!(text.contains("the log is missing"), "{text}");
    assert!(directory.segments().is_empty(), "{:?}", directory.segments());
}

#[test]
fn a_store_stops_in_the_middle_of_a_snapshot_on_two_cores() {
    let directory = Scratch::new("stop");
    // A snapshot is under way nearly all the time, and for long.
    let slow = SnapshotPolicy { log_bytes: 1 << 16, bytes_per_second: 4 << 20, ..EAGER };
    for round in 0..6 {
        let started = Instant::now();
        on_core_0(&directory, 2, slow, move |store| async move {
            for number in 0..100 {
                put(&store, &format!("/keys/{round}/{number}"), value(number), 0).await;
            }
            timer::sleep(Duration::from_millis(30 * round)).await;
        });
        assert!(started.elapsed() < TIMEOUT, "round {round}");
    }
}

#[test]
fn what_a_store_holds_counts_from_its_first_moment() {
    let directory = Scratch::new("facts");
    on_core_0(&directory, 2, NEVER, |store| async move {
        for number in 0..50 {
            put(&store, &format!("/keys/{number}"), value(number), 0).await;
        }
    });
    on_core_0(&directory, 2, NEVER, |store| async move {
        assert!(store.live_bytes() > 50 * 16_384, "{} bytes", store.live_bytes());
        assert_eq!(store.status().keys, 50);
    });
}

#[test]
fn lease_traffic_is_released_without_a_compaction() {
    let directory = Scratch::new("leases");
    let path = directory.0.clone();
    on_core_0(&directory, 1, EAGER, move |store| {
        let directory = std::mem::ManuallyDrop::new(Scratch(path.clone()));
        async move {
            put(&store, "/key", b"old".to_vec(), 0).await;
            let (lease, _) = store.lease_grant(1000, 0).await.expect("a lease");
            put(&store, "/key", b"new".to_vec(), lease).await;
            let started = Instant::now();
            while directory.segments()[0] < directory.0.join("member/wal/0000000000000004.log") {
                assert!(started.elapsed() < TIMEOUT, "the WAL is not released");
                let (passing, _) = store.lease_grant(1000, 0).await.expect("a lease");
                store.lease_revoke(passing).await.expect("it is revoked");
            }
            assert_eq!(directory.files("wal", "history").len(), 1);
        }
    });
    // The second start has to fall back on an older snapshot.
    for _ in 0..2 {
        on_core_0(&directory, 2, NEVER, |store| async move {
            assert_eq!(everything(&store, 2).await[0].value()[..], *b"old");
            let current = everything(&store, 0).await.remove(0);
            assert_eq!(current.value()[..], *b"new");
            assert_eq!(store.leases().await.expect("leases"), [current.lease()]);
            let range = KeyRange::prefix(b"/");
            let previous = false;
            let no_put = false;
            let no_delete = false;
            let request = WatchRequest { range, start_revision: 2, previous, no_put, no_delete };
            let mut watcher = store.watch(request).await.expect("nothing is compacted");
            assert_eq!(watcher.next(1 << 20).await.expect("events").events.len(), 2);
        });
        let newest = directory.snapshots().pop().expect("a snapshot");
        fs::write(newest, b"damaged").expect("it is overwritten");
    }
}
