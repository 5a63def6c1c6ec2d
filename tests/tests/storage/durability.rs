//! Repeatedly kills the server while clients write.
//!
//! SIGKILL does not lose data that the kernel holds, so this tests recovery and acknowledgement.
//! `engine/src/log/crash_tests.rs` covers torn and lost disk writes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use mainstay_proto::{kv, watch};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::Wait;

const KILLS: usize = 30;
/// The number of cores changes with every restart.
const CORES: [&str; 4] = ["--cores=1", "--cores=2", "--cores=4", "--cores=8"];
const WRITERS: usize = 8;
/// Keys that all writers overwrite, in addition to their write-once keys.
const HOT_KEYS: usize = 4;

/// Everything that the server has reported as committed.
#[derive(Default)]
struct Acknowledged {
    /// The key and value of each acknowledged write or delivered event, by revision. Both must
    /// survive.
    writes: BTreeMap<i64, (Bytes, Bytes)>,
    acknowledged: usize,
    watched: usize,
}

impl Acknowledged {
    fn note(&mut self, revision: i64, key: Bytes, value: Bytes) {
        let before = self.writes.insert(revision, (key.clone(), value.clone()));
        if let Some(before) = before {
            assert_eq!(before, (key, value), "revision {revision} was used twice");
        }
    }
}

#[test]
fn kills_lose_nothing_acknowledged_on_the_default_backend() {
    kill_repeatedly("--io-backend=auto");
}

#[test]
fn kills_lose_nothing_acknowledged_on_the_threads_backend() {
    kill_repeatedly("--io-backend=threads");
}

#[test]
fn kills_lose_nothing_acknowledged_in_the_polling_mode() {
    kill_repeatedly("--io-polling");
}

fn kill_repeatedly(backend: &str) {
    let directory = Directory::new();
    let promises = Arc::new(Mutex::new(Acknowledged::default()));
    let mut written = 0;
    for round in 0..KILLS {
        let server = Mainstay::store(directory.path(), &[backend, CORES[round % CORES.len()]]);
        let address = server.etcd.clone();
        let found = block_on(everything(&address));
        check(&found, &promises.lock().expect("no panic"), round);
        let writing = Arc::clone(&promises);
        let clients = std::thread::spawn(move || block_on(write(&address, round, writing)));
        Wait::EAGER.until(&format!("a write in round {round}"), || {
            promises.lock().expect("no panic").acknowledged != written
        });
        // Vary the moment of the kill.
        std::thread::sleep(Duration::from_millis((round as u64 * 37) % 160));
        server.kill();
        clients.join().expect("the clients end when the server does");
        written = promises.lock().expect("no panic").acknowledged;
    }
    let server = Mainstay::store(directory.path(), &[backend]);
    let promises = promises.lock().expect("no panic");
    check(&block_on(everything(&server.etcd)), &promises, KILLS);
    assert!(promises.watched > 0, "no event was shown");
    println!(
        "{KILLS} kills, {} acknowledged writes and {} events shown, up to revision {}",
        promises.acknowledged,
        promises.watched,
        promises.writes.keys().next_back().expect("writes"),
    );
    assert!(server.stop().success());
}

/// The contents and revision of a restarted server.
struct Found {
    revision: i64,
    records: BTreeMap<Bytes, (i64, Bytes)>,
}

async fn everything(address: &str) -> Found {
    let client = Client::connect(address).await;
    let request = kv::RangeRequest {
        key: Bytes::from_static(b"/crash/"),
        range_end: Bytes::from_static(b"/crash0"),
        ..kv::RangeRequest::default()
    };
    let response: kv::RangeResponse =
        client.unary("/etcdserverpb.KV/Range", &request).await.expect("a range");
    let records =
        response.kvs.into_iter().map(|record| (record.key, (record.mod_revision, record.value)));
    Found { revision: response.header.expect("a header").revision, records: records.collect() }
}

fn check(found: &Found, promises: &Acknowledged, round: usize) {
    for (&revision, (key, value)) in &promises.writes {
        assert!(
            revision <= found.revision,
            "round {round}: revision {revision} of {key:?} is gone, the store is at {}",
            found.revision
        );
        let (now, newest) = found
            .records
            .get(key)
            .unwrap_or_else(|| panic!("round {round}: {key:?} of revision {revision} is gone"));
        assert!(*now >= revision, "round {round}: {key:?} fell back from {revision} to {now}");
        if *now == revision {
            assert_eq!(newest, value, "round {round}: {key:?} at {revision}");
        }
    }
    let mut revisions: Vec<i64> = found.records.values().map(|(revision, _)| *revision).collect();
    revisions.sort_unstable();
    assert!(revisions.windows(2).all(|pair| pair[0] < pair[1]), "a revision was used twice");
}

/// Writes and watches until the server is gone.
async fn write(address: &str, round: usize, promises: Arc<Mutex<Acknowledged>>) {
    let mut tasks = tokio::task::JoinSet::new();
    for writer in 0..WRITERS {
        let address = address.to_owned();
        let promises = Arc::clone(&promises);
        tasks.spawn(async move {
            let Some(client) = Client::try_connect(&address).await else { return };
            for number in 0.. {
                let key = if number % 3 == 0 {
                    format!("/crash/hot/{}", (writer + number) % HOT_KEYS)
                } else {
                    format!("/crash/{round}/{writer}/{number}")
                };
                let value = format!("{round}.{writer}.{number}");
                let request = kv::PutRequest {
                    key: key.into(),
                    value: value.into(),
                    ..kv::PutRequest::default()
                };
                let path = "/etcdserverpb.KV/Put";
                let reply = client.try_unary::<_, kv::PutResponse>(path, &request).await;
                let Some(Ok(response)) = reply else { return };
                let revision = response.header.expect("a header").revision;
                let mut promises = promises.lock().expect("no panic");
                promises.acknowledged += 1;
                promises.note(revision, request.key, request.value);
            }
        });
    }
    let address = address.to_owned();
    tasks.spawn(async move {
        let Some(client) = Client::try_connect(&address).await else { return };
        let create = watch::WatchCreateRequest {
            key: Bytes::from_static(b"/crash/"),
            range_end: Bytes::from_static(b"/crash0"),
            ..watch::WatchCreateRequest::default()
        };
        let request =
            watch::WatchRequest { request_union: Some(watch::WatchRequestUnion::Create(create)) };
        let opened = client
            .try_stream_with::<_, watch::WatchResponse>("/etcdserverpb.Watch/Watch", &request);
        let Some(mut stream) = opened.await else { return };
        while let Some(Some(response)) = stream.try_next().await {
            let mut promises = promises.lock().expect("no panic");
            for event in response.events {
                let record = event.kv.expect("a record");
                promises.watched += 1;
                promises.note(record.mod_revision, record.key, record.value);
            }
        }
    });
    while let Some(ended) = tasks.join_next().await {
        ended.expect("no panic");
    }
}
