//! The import of a killed etcd, whose last writes are only in its WAL.

use std::fs;
use std::path::Path;

use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::migration::{compact_and_go_on, fill, look_at, refused, text, tool};
use mainstay_tests::process::{Directory, Mainstay};

/// Runs `before` and `after` at an etcd, and leaves its directory with only the first in the database.
fn crash(directory: &Path, before: impl FnOnce(&str), after: impl FnOnce(&str)) {
    let etcd = Etcd::start(directory);
    before(&etcd.address);
    etcd.stop();
    let database = directory.join("member/snap/db");
    let old = fs::read(&database).unwrap();
    let etcd = Etcd::start(directory);
    after(&etcd.address);
    drop(etcd);
    fs::write(&database, old).unwrap();
}

#[test]
fn the_import_has_what_etcd_itself_recovers() {
    if !etcd::is_present("the import of a killed etcd") {
        return;
    }
    let source = Directory::new();
    let data = Directory::new();
    crash(
        source.path(),
        |address| drop(Etcdctl::new(address).ok(&["put", "first", "1"])),
        |address| {
            block_on(async {
                let client = Client::connect(address).await;
                fill(&client).await;
                compact_and_go_on(&client).await
            });
            let etcdctl = Etcdctl::new(address);
            etcdctl.ok(&["lease", "revoke", "7"]);
            etcdctl.fails(&["put", "orphan", "1", "--lease=7"]);
            for value in ["wrong", "1"] {
                let input =
                    format!("value(\"first\") = \"{value}\"\n\nput first 2\n\nput else 1\n\n");
                etcdctl.run_with(&["txn"], &input);
            }
        },
    );
    tool(&["import", "--from", text(source.path()), "--data-dir", text(data.path())]);
    let ours = Mainstay::store(data.path(), &[]);
    let theirs = Etcd::start(source.path());
    let expected = look_at(&theirs.address);
    assert!(expected.keys.len() > 100);
    assert_eq!(look_at(&ours.etcd), expected);
}

#[test]
fn a_refused_write_stays_out_and_what_cannot_be_replayed_is_a_loss() {
    if !etcd::is_present("the import of a killed etcd with users") {
        return;
    }
    let source = Directory::new();
    let data = Directory::new();
    let as_user =
        |address: &str, name: &str| Etcdctl::new(address).with(vec![format!("--user={name}:x")]);
    crash(
        source.path(),
        |address| {
            for command in [
                "user add root:x",
                "user grant-role root root",
                "user add guest:x",
                "role add guest",
                "role grant-permission guest write own",
                "user grant-role guest guest",
                "auth enable",
            ] {
                Etcdctl::new(address).ok(&Vec::from_iter(command.split(' ')));
            }
            as_user(address, "root").ok(&["put", "first", "1"]);
        },
        |address| {
            as_user(address, "guest").ok(&["put", "own", "allowed"]);
            as_user(address, "guest").fails(&["put", "other", "refused"]);
            as_user(address, "root").ok(&["role", "add", "late"]);
        },
    );
    let import = [
        "import",
        "--from",
        text(source.path()),
        "--data-dir",
        text(data.path()),
        "--without-auth",
    ];
    let error = refused(&import);
    assert!(error.contains("users or roles") && error.contains("--accept-loss"), "{error}");
    tool(&[&import[..], &["--accept-loss"]].concat());
    let keys = look_at(&Mainstay::store(data.path(), &[]).etcd).keys;
    assert_eq!(Vec::from_iter(keys.iter().map(|pair| &pair.key[..])), [&b"first"[..], b"own"]);
}

#[test]
fn a_damaged_or_missing_wal_is_a_loss() {
    if !etcd::is_present("the import of an etcd with a damaged WAL") {
        return;
    }
    let source = Directory::new();
    let data = Directory::new();
    let put = |address: &str, value| drop(Etcdctl::new(address).ok(&["put", "key", value]));
    crash(source.path(), |address| put(address, "1"), |address| put(address, "to be damaged"));
    let wal = source.path().join("member/wal");
    let file = wal.join("0000000000000000-0000000000000000.wal");
    let mut bytes = fs::read(&file).unwrap();
    let offset = bytes.windows(13).position(|window| window == b"to be damaged").unwrap();
    bytes[offset] ^= 1;
    fs::write(&file, &bytes).unwrap();
    let import = ["import", "--from", text(source.path()), "--data-dir", text(data.path())];
    assert!(refused(&import).contains("is damaged at byte"));
    // Zeros are the end only if nothing follows them.
    bytes[..offset].fill(0);
    fs::write(&file, &bytes).unwrap();
    assert!(refused(&import).contains("is damaged at byte"));
    fs::remove_dir_all(&wal).unwrap();
    assert!(refused(&import).contains("has no WAL"));
}
