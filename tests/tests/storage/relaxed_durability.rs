//! What a crash of a real process may lose under relaxed durability.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use mainstay_proto::{kv, watch};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};

const CLASSES: &str = "--durability=/m/=memory,/r/=replicated";
const BLOCK_BYTES: usize = 4096;

async fn try_put(client: &Client, key: &str, value: &str) -> Option<i64> {
    let request = kv::PutRequest {
        key: Bytes::copy_from_slice(key.as_bytes()),
        value: Bytes::copy_from_slice(value.as_bytes()),
        ..kv::PutRequest::default()
    };
    let path = "/etcdserverpb.KV/Put";
    let reply = client.try_unary::<_, kv::PutResponse>(path, &request).await?.ok()?;
    Some(reply.header.expect("a header").revision)
}

async fn put(client: &Client, key: &str, value: &str) -> i64 {
    try_put(client, key, value).await.expect("the server answers")
}

fn range(key: &str, revision: i64) -> kv::RangeRequest {
    let mut range_end = key.as_bytes().to_vec();
    *range_end.last_mut().expect("not empty") += 1;
    let key = Bytes::copy_from_slice(key.as_bytes());
    kv::RangeRequest { key, range_end: range_end.into(), revision, ..kv::RangeRequest::default() }
}

/// All keys with their revisions and values, and the store's revision.
async fn everything(address: &str) -> (BTreeMap<Bytes, (i64, Bytes)>, i64) {
    let client = Client::connect(address).await;
    let response: kv::RangeResponse =
        client.unary("/etcdserverpb.KV/Range", &range("/", 0)).await.expect("a range");
    let records = response.kvs.into_iter().map(|kv| (kv.key, (kv.mod_revision, kv.value)));
    (records.collect(), response.header.expect("a header").revision)
}

/// Zeroes all log frames from `revision` on, as a power failure may do to unsynced writes.
fn lose_from(directory: &Path, revision: i64) -> usize {
    let mut lost = 0;
    for entry in fs::read_dir(directory.join("member/wal")).expect("a log") {
        let path = entry.expect("an entry").path();
        if path.extension().is_none_or(|extension| extension != "log") {
            continue;
        }
        let bytes = fs::read(&path).expect("a segment");
        let file = OpenOptions::new().write(true).open(&path).expect("it can be changed");
        for (number, block) in bytes.chunks(BLOCK_BYTES).enumerate() {
            let before = |offset: usize| {
                i64::from_le_bytes(block[offset..offset + 8].try_into().expect("eight bytes"))
            };
            if block.starts_with(b"MSLF") && block[16] == 2 && before(64) >= revision {
                let offset = (number * BLOCK_BYTES) as u64;
                file.write_all_at(&[0; BLOCK_BYTES], offset).expect("a write");
                lost += 1;
            }
        }
        file.sync_all().expect("a sync");
    }
    // Frames that never reached the disk would not have been recorded as durable.
    fs::remove_file(directory.join("member/wal/DURABLE")).ok();
    lost
}

#[test]
fn visible_revisions_are_not_reused_after_power_loss() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[CLASSES]);
    let (durable_revision, visible) = block_on(async {
        let client = Client::connect(&server.etcd).await;
        put(&client, "/m/first", "x").await;
        let durable_revision = put(&client, "/f/kept", "x").await;
        let mut visible = durable_revision;
        for number in 0..200 {
            visible = put(&client, &format!("/m/{number}"), "lost").await;
        }
        (durable_revision, visible)
    });
    assert_eq!(visible, durable_revision + 200);
    server.kill();
    assert!(lose_from(directory.path(), durable_revision) > 0, "nothing could be lost");

    let server = Mainstay::store(directory.path(), &[CLASSES]);
    block_on(async {
        let (records, revision) = everything(&server.etcd).await;
        let keys: Vec<&[u8]> = records.keys().map(|key| &key[..]).collect();
        assert_eq!(keys, [&b"/f/kept"[..], b"/m/first"]);
        assert!(revision > visible + 1, "{revision} may have been shown, up to {visible}");
        let client = Client::connect(&server.etcd).await;
        // Reads and watches at possibly lost revisions get a compaction error.
        let old: Result<kv::RangeResponse, _> =
            client.unary("/etcdserverpb.KV/Range", &range("/", visible)).await;
        assert!(format!("{old:?}").contains("compacted"), "{old:?}");
        let create = watch::WatchCreateRequest {
            key: Bytes::from_static(b"/m/"),
            range_end: Bytes::from_static(b"/m0"),
            start_revision: visible + 1,
            ..watch::WatchCreateRequest::default()
        };
        let mut stream = client
            .stream::<watch::WatchRequest, watch::WatchResponse>("/etcdserverpb.Watch/Watch")
            .await;
        stream.send(&watch::WatchRequest {
            request_union: Some(watch::WatchRequestUnion::Create(create)),
        });
        let mut reported = None;
        while reported.is_none() {
            let response = stream.try_next().await.flatten().expect("a response");
            reported = (response.compact_revision > 0).then_some(response.compact_revision);
        }
        assert_eq!(reported, Some(revision));
        assert_eq!(put(&client, "/f/new", "x").await, revision + 1);
    });
    assert!(server.stop().success());
    // Revisions are skipped only once, and never after a clean shutdown.
    let server = Mainstay::store(directory.path(), &[]);
    let (records, revision) = block_on(everything(&server.etcd));
    assert_eq!(records.get(&b"/f/new"[..]).expect("written").0, revision);
    assert!(server.stop().success());
}

/// Acknowledged writes by revision: key, value and whether the class is `fsync`.
type AcknowledgedWrites = BTreeMap<i64, (String, String, bool)>;

#[test]
fn kills_lose_only_what_may_be_lost() {
    const KILLS: usize = 12;
    let directory = Directory::new();
    let reported = Arc::new(Mutex::new(AcknowledgedWrites::new()));
    let mut lost = 0;
    let mut acknowledged = 0;
    for round in 0..KILLS {
        let server = Mainstay::store(directory.path(), &[CLASSES]);
        let (records, revision) = block_on(everything(&server.etcd));
        {
            let mut reported = reported.lock().expect("no panic");
            acknowledged += reported.len();
            let durable = reported.iter().rev().find(|(_, (.., fsync))| *fsync);
            let durable = durable.map_or(0, |(&revision, _)| revision);
            for (&at, (key, value, _)) in reported.iter() {
                assert!(at <= revision, "round {round}: {at} is to come again after {revision}");
                let found = records.get(key.as_bytes());
                let there = found.is_some_and(|(now, found)| *now == at && found == value);
                assert!(there || at > durable, "round {round}: {key} of {at} is gone");
                lost += usize::from(!there);
            }
            reported.clear();
        }
        let address = server.etcd.clone();
        let notes = Arc::clone(&reported);
        let clients = std::thread::spawn(move || block_on(write(&address, round, notes)));
        std::thread::sleep(Duration::from_millis(200 + (round as u64 * 37) % 160));
        server.kill();
        clients.join().expect("the clients end when the server does");
    }
    assert!(acknowledged > 100, "only {acknowledged} writes");
    println!("{KILLS} kills, {acknowledged} acknowledged writes, {lost} relaxed ones lost");
}

async fn write(address: &str, round: usize, reported: Arc<Mutex<AcknowledgedWrites>>) {
    let mut tasks = tokio::task::JoinSet::new();
    // Mostly relaxed writers, so that there are stretches without an `fsync` write.
    for (writer, prefix) in ["m", "m", "r", "f"].into_iter().enumerate() {
        let address = address.to_owned();
        let reported = Arc::clone(&reported);
        tasks.spawn(async move {
            let Some(client) = Client::try_connect(&address).await else { return };
            for number in 0.. {
                let key = format!("/{prefix}/{round}/{writer}/{number}");
                let value = format!("{round}.{writer}.{number}");
                let Some(revision) = try_put(&client, &key, &value).await else { return };
                let before = reported
                    .lock()
                    .expect("no panic")
                    .insert(revision, (key, value, prefix == "f"));
                assert_eq!(before, None, "revision {revision} was used twice");
                if prefix == "f" {
                    tokio::time::sleep(Duration::from_millis(30)).await;
                }
            }
        });
    }
    tasks.join_all().await;
}
