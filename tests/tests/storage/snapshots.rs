//! Kills the server during snapshots, log truncation and recovery, while clients write and compact.
//!
//! Snapshot and segment sizes are the defaults. Large values make them occur often.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use bytes::Bytes;
use mainstay_proto::kv;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::Wait;

const KILLS: usize = 16;
const WRITERS: usize = 8;
/// Keys per writer.
const KEYS: usize = 20;
const VALUE_BYTES: usize = 64 << 10;
/// Revisions that each compaction retains.
const RETAINED_REVISIONS: i64 = 100;

/// The acknowledged writes and the requested compactions.
#[derive(Default)]
struct Acknowledged {
    /// The key and value prefix of each write, by revision.
    writes: BTreeMap<i64, (String, String)>,
    /// The highest requested compaction revision, whether or not it succeeded.
    compacted: i64,
}

#[test]
fn kills_during_snapshots_lose_nothing() {
    let directory = Directory::new();
    let acknowledged = Arc::new(Mutex::new(Acknowledged::default()));
    let mut snapshots = 0;
    let mut interrupted = 0;
    let mut old_reads = 0;
    let mut newest = String::new();
    for round in 0..KILLS {
        let server = Mainstay::store(directory.path(), &[]);
        let address = server.etcd.clone();
        old_reads += block_on(check(&address, &acknowledged.lock().expect("no panic"), round));
        let writing = Arc::clone(&acknowledged);
        let before = acknowledged.lock().expect("no panic").writes.len();
        let clients = std::thread::spawn(move || block_on(work(&address, round, writing)));
        Wait::EAGER.until(&format!("a write in round {round}"), || {
            acknowledged.lock().expect("no panic").writes.len() != before
        });
        // Every other round ends during or just after a snapshot.
        let started = Instant::now();
        let wait = Duration::from_millis(300 + (round as u64 * 137) % 900);
        while started.elapsed() < wait
            || (round % 2 == 0
                && files(directory.path(), "snap", "tmp").is_empty()
                && started.elapsed() < 10 * wait)
        {
            std::thread::sleep(Duration::from_millis(1));
        }
        server.kill();
        clients.join().expect("the clients end when the server does");
        interrupted += files(directory.path(), "snap", "tmp").len();
        let found = files(directory.path(), "snap", "snap").pop().unwrap_or_default();
        snapshots += usize::from(found != newest);
        newest = found;
    }
    let left = files(directory.path(), "snap", "tmp");
    let server = Mainstay::store(directory.path(), &[]);
    old_reads += block_on(check(&server.etcd, &acknowledged.lock().expect("no panic"), KILLS));
    // The new server may be writing a snapshot of its own.
    let written = files(directory.path(), "snap", "tmp");
    assert!(!left.iter().any(|name| written.contains(name)), "what was interrupted is removed");
    let first = files(directory.path(), "wal", "log").remove(0);
    println!(
        "{KILLS} kills, {} acknowledged writes, {old_reads} reads of old revisions; {snapshots} \
         rounds completed a snapshot, {interrupted} were killed while one was written; the log \
         begins with {first}",
        acknowledged.lock().expect("no panic").writes.len(),
    );
    assert!(snapshots > 0, "no snapshot was taken");
    assert!(old_reads > 0, "no old revision was read");
    assert_ne!(first, "0000000000000001.log", "no segment was released");
    assert!(server.stop().success());
}

fn files(directory: &Path, folder: &str, extension: &str) -> Vec<String> {
    let entries = std::fs::read_dir(directory.join("member").join(folder));
    let names = entries.into_iter().flatten().flatten().map(|entry| entry.file_name());
    let mut names: Vec<String> = names
        .filter_map(|name| name.into_string().ok())
        .filter(|name| name.rsplit('.').next() == Some(extension))
        .collect();
    names.sort();
    names
}

async fn range(client: &Client, key: &str, end: &str, revision: i64) -> kv::RangeResponse {
    let request = kv::RangeRequest {
        key: Bytes::copy_from_slice(key.as_bytes()),
        range_end: Bytes::copy_from_slice(end.as_bytes()),
        revision,
        keys_only: !end.is_empty(),
        ..kv::RangeRequest::default()
    };
    client.unary("/etcdserverpb.KV/Range", &request).await.expect("a range")
}

/// Checks the server's contents against the acknowledged writes. Returns the number of historical
/// reads.
async fn check(address: &str, acknowledged: &Acknowledged, round: usize) -> usize {
    let client = Client::connect(address).await;
    let all = range(&client, "/crash/", "/crash0", 0).await;
    let found: BTreeMap<&[u8], i64> =
        all.kvs.iter().map(|record| (&record.key[..], record.mod_revision)).collect();
    let reached = all.header.expect("a header").revision;
    for (&revision, (key, _)) in &acknowledged.writes {
        assert!(revision <= reached, "round {round}: {revision} of {key} is gone, now {reached}");
        let now = found.get(key.as_bytes());
        let now = now.unwrap_or_else(|| panic!("round {round}: {key} of {revision} is gone"));
        assert!(*now >= revision, "round {round}: {key} fell back from {revision} to {now}");
    }
    // Every acknowledged revision that is not compacted reads back unchanged.
    let readable: Vec<_> = acknowledged.writes.range(acknowledged.compacted..).collect();
    let mut old_reads = 0;
    for &(&revision, (key, begins)) in readable.iter().step_by(7) {
        let read = range(&client, key, "", revision).await;
        let record = read.kvs.first().unwrap_or_else(|| panic!("{key} at {revision} is gone"));
        assert_eq!(record.mod_revision, revision, "round {round}: {key} at {revision}");
        assert!(record.value.starts_with(begins.as_bytes()), "round {round}: {key} at {revision}");
        old_reads += usize::from(found[key.as_bytes()] > revision);
    }
    // The same holds for the state at the compaction revision, however old its keys are.
    let mut oldest: BTreeMap<&String, (i64, &String)> = BTreeMap::new();
    for (&revision, (key, begins)) in acknowledged.writes.range(..=acknowledged.compacted) {
        oldest.insert(key, (revision, begins));
    }
    for (key, (revision, _)) in oldest {
        let read = range(&client, key, "", acknowledged.compacted.max(1)).await;
        let record = read.kvs.first().unwrap_or_else(|| panic!("{key} at {revision} is gone"));
        // A committed but unacknowledged write may lie in between.
        assert!(
            record.mod_revision >= revision,
            "round {round}: {key} at {}",
            acknowledged.compacted
        );
        old_reads += usize::from(found[key.as_bytes()] > record.mod_revision);
    }
    old_reads
}

/// Writes and compacts until the server is gone.
async fn work(address: &str, round: usize, acknowledged: Arc<Mutex<Acknowledged>>) {
    let mut tasks = tokio::task::JoinSet::new();
    for writer in 0..WRITERS {
        let address = address.to_owned();
        let acknowledged = Arc::clone(&acknowledged);
        tasks.spawn(async move {
            let Some(client) = Client::try_connect(&address).await else { return };
            for number in 0.. {
                let key = format!("/crash/{writer}/{}", number % KEYS);
                let begins = format!("{round}.{writer}.{number}.");
                let mut value = begins.clone().into_bytes();
                value.resize(VALUE_BYTES, b'x');
                let request = kv::PutRequest {
                    key: key.clone().into(),
                    value: value.into(),
                    ..kv::PutRequest::default()
                };
                let path = "/etcdserverpb.KV/Put";
                let reply = client.try_unary::<_, kv::PutResponse>(path, &request).await;
                let Some(Ok(response)) = reply else { return };
                let revision = response.header.expect("a header").revision;
                let before =
                    acknowledged.lock().expect("no panic").writes.insert(revision, (key, begins));
                assert_eq!(before, None, "revision {revision} was used twice");
            }
        });
    }
    let address = address.to_owned();
    tasks.spawn(async move {
        let Some(client) = Client::try_connect(&address).await else { return };
        loop {
            tokio::time::sleep(Duration::from_millis(150)).await;
            let revision = {
                let mut acknowledged = acknowledged.lock().expect("no panic");
                let newest = acknowledged.writes.keys().next_back().copied().unwrap_or(0);
                let revision = newest - RETAINED_REVISIONS;
                if revision <= acknowledged.compacted {
                    continue;
                }
                acknowledged.compacted = revision;
                revision
            };
            let request = kv::CompactionRequest { revision, ..kv::CompactionRequest::default() };
            let path = "/etcdserverpb.KV/Compact";
            let reply = client.try_unary::<_, kv::CompactionResponse>(path, &request).await;
            if !matches!(reply, Some(Ok(_))) {
                return;
            }
        }
    });
    while let Some(ended) = tasks.join_next().await {
        ended.expect("no panic");
    }
}
