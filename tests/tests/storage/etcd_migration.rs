//! Migration from a real etcd and back preserves keys, revisions, versions and leases.

use std::path::Path;
use std::process::Command;

use mainstay_proto::{Event, KeyValue};
use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::migration::{
    StoreContents, compact_and_go_on, delete, events, fill, keys_at, look, look_at, refused, text,
    tool,
};
use mainstay_tests::process::{Directory, Mainstay};

/// Runs etcdctl without a server.
#[track_caller]
fn etcdctl(arguments: &[&str]) -> String {
    let output = Command::new("etcdctl")
        .env("ETCDCTL_API", "3")
        .args(arguments)
        .output()
        .expect("etcdctl runs");
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "etcdctl {arguments:?}: {printed}{errors}");
    printed
}

/// Saves a snapshot of a server, checks it with etcdctl, and starts a real etcd from it.
fn etcd_from_snapshot(address: &str, directory: &Path) -> Etcd {
    let file = directory.join("snapshot.db");
    Etcdctl::new(address).ok(&["snapshot", "save", text(&file)]);
    etcd_from_file(&file, directory)
}

fn etcd_from_file(file: &Path, directory: &Path) -> Etcd {
    let restored = directory.join("restored");
    let status = etcdctl(&["snapshot", "status", text(file), "--write-out=json"]);
    let status: serde_json::Value = serde_json::from_str(&status).expect("JSON");
    assert!(status["totalKey"].as_u64() > Some(0), "{status}");
    etcdctl(&["snapshot", "restore", text(file), &format!("--data-dir={}", text(&restored))]);
    Etcd::start(&restored)
}

#[test]
fn a_real_etcd_starts_from_a_snapshot() {
    if !etcd::is_present("an etcd started from Mainstay's snapshot") {
        return;
    }
    let data = Directory::new();
    let other = Directory::new();
    let server = Mainstay::store(data.path(), &["--cores=2"]);
    block_on(async { fill(&Client::connect(&server.etcd).await).await });
    let before = look_at(&server.etcd);
    assert!(before.keys.len() > 250 && before.leases.len() == 2);
    let etcd = etcd_from_snapshot(&server.etcd, other.path());
    let after = look_at(&etcd.address);
    // etcd also rebuilds the keys attached to each lease, so everything must match.
    assert_eq!(after, before);
    // The next write gets the next revision.
    let next = block_on(async {
        let client = Client::connect(&etcd.address).await;
        delete(&client, "/large", "").await;
        look(&client).await
    });
    assert_eq!(next.revision, before.revision + 1);
    assert!(server.stop().success());
}

#[test]
fn an_empty_store_is_a_snapshot_too() {
    if !etcd::is_present("a snapshot of an empty store") {
        return;
    }
    let data = Directory::new();
    let other = Directory::new();
    let server = Mainstay::store(data.path(), &["--cores=1"]);
    let etcd = etcd_from_snapshot(&server.etcd, other.path());
    let after = look_at(&etcd.address);
    assert_eq!((after.revision, after.keys.len(), after.leases.len()), (1, 0, 0));
}

/// An etcd's current state and its history since `compacted`.
struct Original {
    state: StoreContents,
    compacted: i64,
    history: Vec<(i64, Vec<KeyValue>)>,
    events: Vec<Event>,
}

impl Original {
    async fn of(client: &Client, compacted: i64) -> Original {
        let state = look(client).await;
        let mut history = Vec::new();
        for revision in (compacted..=state.revision).step_by(17) {
            let read = keys_at(client, revision).await.expect("not compacted");
            history.push((revision, read.kvs));
        }
        let events = events(client, compacted + 1, state.revision).await;
        Original { state, compacted, history, events }
    }

    /// Asserts that the server at `address` has the same state and history.
    fn compare(&self, address: &str) {
        block_on(async {
            let client = Client::connect(address).await;
            assert_eq!(look(&client).await, self.state);
            for (revision, keys) in &self.history {
                let read = keys_at(&client, *revision).await.expect("not compacted");
                assert!(read.kvs == *keys, "the keys at revision {revision}");
            }
            let older = keys_at(&client, self.compacted - 1).await.expect_err("compacted");
            assert!(older.message.contains("required revision has been compacted"), "{older:?}");
            let events = events(&client, self.compacted + 1, self.state.revision).await;
            assert_eq!(events.len(), self.events.len());
            for (one, other) in events.iter().zip(&self.events) {
                assert_eq!((&one.kv, one.kind), (&other.kv, other.kind));
                assert_eq!(one.prev_kv, other.prev_kv, "{:?}", one.kv);
            }
        });
    }
}

#[test]
fn an_etcd_moves_in_with_its_history() {
    if !etcd::is_present("import of an etcd's data") {
        return;
    }
    let data = Directory::new();
    let work = Directory::new();
    let etcd = Etcd::start(&data.path().join("etcd"));
    let original = block_on(async {
        let client = Client::connect(&etcd.address).await;
        fill(&client).await;
        let compacted = compact_and_go_on(&client).await;
        Original::of(&client, compacted).await
    });
    let path = |name: &str| text(&work.path().join(name)).to_owned();
    let file = path("snapshot.db");
    Etcdctl::new(&etcd.address).ok(&["snapshot", "save", &file]);

    // Import from a snapshot file, a running server and a data directory.
    let printed = tool(&["import", "--from", &file, "--data-dir", &path("a")]);
    let expected =
        format!("revision {}, compacted up to {};", original.state.revision, original.compacted);
    assert!(printed.contains(&expected) && printed.contains(" 2 leases,"), "{printed}");
    tool(&["import", "--endpoints", &etcd.address, "--data-dir", &path("b")]);
    let directory = text(&data.path().join("etcd")).to_owned();
    let printed = refused(&["import", "--from", &directory, "--data-dir", &path("c")]);
    assert!(printed.contains("in use by a running etcd"), "{printed}");
    etcd.stop();
    let printed = tool(&["import", "--from", &directory, "--data-dir", &path("c")]);
    assert!(printed.contains(&expected) && !printed.contains("warning"), "{printed}");
    let printed = refused(&["import", "--from", &file, "--data-dir", &path("a")]);
    assert!(printed.contains("is not empty"), "{printed}");

    for (name, cores) in [("a", "--cores=2"), ("b", "--cores=1"), ("c", "--cores=2")] {
        let verified = tool(&["log", "verify", "--data-dir", &path(name)]);
        assert!(verified.contains("the log is intact"), "{verified}");
        let server = Mainstay::store(Path::new(&path(name)), &[cores]);
        original.compare(&server.etcd);
        assert!(server.stop().success());
        // Check again after a restart.
        let server = Mainstay::store(Path::new(&path(name)), &[]);
        original.compare(&server.etcd);
        assert!(server.stop().success());
    }

    // Export the latest state back to a real etcd.
    let exported = path("exported.db");
    let printed = tool(&["export", "--data-dir", &path("a"), "--to", &exported]);
    assert!(printed.contains(&format!("at revision {}", original.state.revision)), "{printed}");
    let etcd = etcd_from_file(Path::new(&exported), work.path());
    assert_eq!(look_at(&etcd.address), original.state);
}

#[test]
fn a_damaged_snapshot_is_refused_and_leaves_nothing_behind() {
    if !etcd::is_present("import of a damaged snapshot") {
        return;
    }
    let data = Directory::new();
    let work = Directory::new();
    let server = Mainstay::store(data.path(), &["--cores=1"]);
    block_on(async { fill(&Client::connect(&server.etcd).await).await });
    let path = |name: &str| text(&work.path().join(name)).to_owned();
    tool(&["export", "--endpoints", &server.etcd, "--to", &path("good.db")]);
    let printed = refused(&["export", "--endpoints", &server.etcd, "--to", &path("good.db")]);
    assert!(printed.contains("already exists"), "{printed}");
    let printed = refused(&["log", "verify", "--data-dir", text(data.path())]);
    assert!(printed.contains("is in use by another process"), "{printed}");

    let good = std::fs::read(path("good.db")).expect("just written");
    let mut changed = good.clone();
    changed[good.len() / 2] ^= 1;
    std::fs::write(path("changed.db"), &changed).expect("written");
    std::fs::write(path("cut.db"), &good[..good.len() / 2 / 4096 * 4096]).expect("written");
    for (file, flags, expected) in [
        ("changed.db", &[][..], "checksum at its end does not match"),
        ("cut.db", &[], "it was cut short"),
        ("none.db", &[], "No such file"),
    ] {
        let file = path(file);
        let to = path("to");
        let mut arguments = vec!["import", "--from", &file, "--data-dir", &to];
        arguments.extend_from_slice(flags);
        let printed = refused(&arguments);
        assert!(printed.contains(expected), "{printed}");
        assert!(!Path::new(&to).exists() && !Path::new(&path("to.importing")).exists());
    }
    tool(&["import", "--from", &path("good.db"), "--data-dir", &path("to")]);
    let before = look_at(&server.etcd);
    let moved = Mainstay::store(Path::new(&path("to")), &["--cores=2"]);
    assert_eq!(look_at(&moved.etcd), before);
}
