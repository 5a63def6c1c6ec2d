//! What restores and `history` make of intact archives.

use std::path::Path;
use std::process::Command;

use mainstay_proto::lease::{LeaseRevokeRequest, LeaseRevokeResponse};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::migration::{
    compact_and_go_on, fill, keys_at, look, look_at, refused, text, tool,
};
use mainstay_tests::process::{Directory, Mainstay, binary};

use super::{
    Site, assert_refused, metric, printed, restored, restored_server, to_revision,
    wait_until_archived,
};
use crate::support::{get, has_etcdctl, put, wait_for};

#[test]
fn a_restore_has_the_keys_and_leases_of_its_revision_across_a_crash() {
    let site = Site::new();
    let server = site.start();
    let (filled, revoked) = block_on(async {
        let client = Client::connect(&server.etcd).await;
        fill(&client).await;
        let filled = look(&client).await;
        let request = LeaseRevokeRequest { id: 7 };
        let revoked = client.unary("/etcdserverpb.Lease/LeaseRevoke", &request).await;
        let _: LeaseRevokeResponse = revoked.unwrap();
        (filled, look(&client).await)
    });
    server.kill();

    let server = site.start();
    // Concurrent writes share WAL entries, so that some targets lie within one.
    std::thread::scope(|scope| {
        for writer in 0..8 {
            let address = &server.etcd;
            scope.spawn(move || (0..5).map(|_| put(address, &format!("/{writer}"), "")).max());
        }
    });
    let last = look_at(&server.etcd);
    wait_until_archived(&server.etcd, last.revision);
    for expected in [&filled, &revoked] {
        assert_eq!(&restored(&site.backups, &to_revision(expected.revision)), expected);
    }
    for revision in [1, last.revision - 22, last.revision - 21, last.revision - 20] {
        let expected =
            block_on(async { keys_at(&Client::connect(&server.etcd).await, revision).await });
        let found = restored(&site.backups, &to_revision(revision));
        assert_eq!((found.revision, found.keys), (revision, expected.unwrap().kvs));
    }
    assert_eq!(metric(&server.etcd, "last_gap_timestamp_seconds"), 0);
    put(&server.etcd, "just before the stop", "");
    let last = look_at(&server.etcd);
    assert!(server.stop().success());
    assert_eq!(restored(&site.backups, "--to-revision=latest"), last);

    let changes = site.history("/registry/pods/namespace-3/pod-3");
    assert_eq!(Vec::from_iter(changes.iter().map(|it| &it.1)), ["created", "deleted", "created"]);
    let history = ["history", "/txn/a", "--backup-dir", text(&site.backups), "-o"];
    assert_eq!(printed(&[&history[..], &["value"]].concat()), "of a transaction");
    assert!(refused(&[&history[..], &["yaml"]].concat()).contains("is not a Kubernetes object"));

    // Machines that restore the same archive must get the same cluster id.
    let [one, two] = [(); 2].map(|()| {
        let data = Directory::new();
        let flags = ["--to-revision=latest", "--initial-cluster=default=http://localhost:2380"];
        let restore = ["restore", text(&site.backups), "--data-dir", text(data.path())];
        let report = tool(&[&restore[..], &flags].concat());
        report.lines().find(|line| line.contains(" of cluster ")).unwrap().to_owned()
    });
    assert_eq!(one, two);
}

#[test]
fn the_archive_reaches_back_to_the_oldest_backup_that_is_kept() {
    if !has_etcdctl("the retention of the WAL archive") {
        return;
    }
    let site = Site::new();
    let flags = ["--backup-interval=1s", "--backup-retention=2"];
    let server = site.start_with(Mainstay::store, &flags);
    let etcdctl = Etcdctl::new(&server.etcd);
    etcdctl.ok(&["role", "add", "in-a-backup"]);
    let old = put(&server.etcd, "old", "1");
    let written = || server.stderr().matches("backup of revision").count();
    let before = written();
    wait_for("four more backups", || {
        wait_until_archived(&server.etcd, put(&server.etcd, "busy", "1"));
        written() >= before + 4
    });
    etcdctl.ok(&["role", "add", "in-the-archive"]);
    let last = put(&server.etcd, "busy", "2");
    assert!(server.stop().success());

    // The stop may have come between a backup and the deletion of the oldest.
    assert!(["db", "base"].iter().all(|kind| (2..=3).contains(&site.files(kind).len())));
    assert!(site.files("wal").len() <= 5, "{:?}", site.files("wal"));
    tool(&["archive", text(&site.backups)]);
    assert_refused(&site.backups, &[&to_revision(old)], &["is not in the archive"]);
    assert_eq!(site.history("old"), [(old, "existing".to_owned())]);
    let (server, _data) = restored_server(&site.backups, &to_revision(last));
    assert_eq!(get(&server.etcd, "old").as_deref(), Some("1"));
    assert_eq!(Etcdctl::new(&server.etcd).ok(&["role", "list"]), "in-a-backup\nin-the-archive\n");
}

#[test]
fn archiving_needs_a_backup_directory() {
    let data = Directory::new();
    let mut store = Command::new(binary());
    store.args(["store", "--backup-archive", "--listen-client-urls=http://127.0.0.1:0"]);
    let output = store.arg("--data-dir").arg(data.path()).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("needs --backup-dir"), "{output:?}");
}

#[test]
fn a_running_server_has_the_history_since_its_last_compaction() {
    let data = Directory::new();
    let server = Mainstay::store(data.path(), &[]);
    let compacted = block_on(async {
        let client = Client::connect(&server.etcd).await;
        fill(&client).await;
        compact_and_go_on(&client).await
    });
    let history =
        |flags: &[&str]| tool(&[&["history", "--endpoints", &server.etcd], flags].concat());
    let listed = history(&["/registry/pods/namespace-3/pod-3"]);
    let changes = listed.lines().skip(1).map(|line| line.split_whitespace().nth(2).unwrap());
    assert_eq!(Vec::from_iter(changes), ["existing", "deleted", "created"], "{listed}");
    let kept = block_on(async { keys_at(&Client::connect(&server.etcd).await, compacted).await });
    let existing = history(&["", "--prefix"]).matches(" existing ").count();
    assert_eq!(existing, kept.unwrap().kvs.len());
    // The last revision has deleted it.
    assert_eq!(history(&["/registry/pods/namespace-5/pod-5", "-o", "value"]), "x".repeat(65));
    let error = refused(&["history", "--endpoints", &server.etcd, "/absent"]);
    assert!(error.contains(&format!("revisions {compacted} to")), "{error}");
}

#[test]
fn an_archive_of_format_1_is_read_whole() {
    assert_read_whole("archive-1");
}

#[test]
fn an_archive_of_format_2_is_read_whole() {
    assert_read_whole("archive-2");
    let listed = tool(&["archive", concat!(env!("CARGO_MANIFEST_DIR"), "/fixtures/archive-2")]);
    assert!(listed.contains("the store started empty"), "{listed}");
}

#[test]
fn an_archive_of_layout_3_is_read_whole() {
    assert_read_whole("archive-3");
}

/// A fixture must never be written again: a later format gets one of its own.
fn assert_read_whole(name: &str) {
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures").join(name);
    let listed = printed(&["history", "/", "--prefix", "--backup-dir", text(&fixture)]);
    assert_eq!(listed, std::fs::read_to_string(fixture.join("history.txt")).unwrap());
    let time = |revision: &str| {
        let line = listed.lines().find(|line| line.starts_with(revision)).unwrap();
        format!("--to-time={}", line.split_whitespace().nth(1).unwrap())
    };
    for (target, revision, keys, leases) in [
        (to_revision(2), 2, &["/a=1"][..], 0),
        (time("4 "), 4, &["/a=2", "/leased=1"], 1),
        ("--to-revision=latest".to_owned(), 7, &["/b=1"], 0),
    ] {
        let found = restored(&fixture, &target);
        let pairs = found
            .keys
            .iter()
            .map(|kv| format!("{}={}", kv.key.escape_ascii(), kv.value.escape_ascii()));
        assert_eq!(Vec::from_iter(pairs), keys, "{target}");
        assert_eq!((found.revision, found.leases.len()), (revision, leases), "{target}");
    }
    let data = Directory::new();
    let report =
        tool(&["restore", text(&fixture), "--to-revision=5", "--data-dir", text(data.path())]);
    assert!(report.contains("0 leases, 0 users, 1 roles"), "{report}");
}
