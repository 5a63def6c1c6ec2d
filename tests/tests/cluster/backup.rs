//! `mainstayctl backup`, `restore` and `salvage` on one node, and scheduled backups.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use mainstay_tests::cluster::{SmallDisk, free_port};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::migration::{fill, look_at, refused, text, tool};
use mainstay_tests::process::{Directory, Mainstay, binary};

use crate::support::{
    DISK_BYTES, copy_directory, files, flip_a_bit_of, get, get_at, has_etcdctl, has_programs,
    marked, put, wait_for,
};

fn paths<const N: usize>(directory: &Directory, names: [&str; N]) -> [PathBuf; N] {
    names.map(|name| directory.path().join(name))
}

#[test]
fn restore_keeps_everything_and_can_raise_the_revision() {
    let directory = Directory::new();
    let [data, file, plain, raised] = paths(&directory, ["data", "backup.db", "plain", "raised"]);
    let server = Mainstay::store(&data, &[]);
    block_on(async { fill(&Client::connect(&server.etcd).await).await });
    let before = look_at(&server.etcd);
    tool(&["backup", "--endpoints", &server.etcd, text(&file)]);
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);

    tool(&["restore", text(&file), "--data-dir", text(&plain), "--bump-revision=0"]);
    assert_eq!(look_at(&Mainstay::store(&plain, &[]).etcd), before);

    let restore = ["restore", text(&file), "--data-dir", text(&raised)];
    let with = |flags: &[&'static str]| [&restore[..], flags].concat();
    for (flags, expected) in [
        (&["--bump-revision=1000", "--mark-compacted=false"][..], "--mark-compacted required"),
        (&["--bump-revision=0", "--mark-compacted"], "--mark-compacted required"),
        (&["--bump-revision=18446744073709551615", "--mark-compacted"], "too large"),
        (&["--initial-cluster=a=http://127.0.0.1:1"], "couldn't find local name"),
    ] {
        let error = refused(&with(flags));
        assert!(error.contains(expected) && !raised.exists(), "{flags:?}: {error}");
    }
    tool(&with(&["--bump-revision=1000000000", "--mark-compacted"]));
    let server = Mainstay::store(&raised, &[]);
    let after = look_at(&server.etcd);
    assert_eq!((after.revision, after.keys), (before.revision + 1_000_000_000, before.keys));
    assert!(get_at(&server.etcd, "a", before.revision).unwrap_err().message.contains("compacted"));
    assert_eq!(put(&server.etcd, "a", "1"), after.revision + 1);
}

#[test]
fn restore_fills_links_and_mount_points_and_refuses_what_is_not_safe() {
    let directory = Directory::new();
    let [data, file, cut, real, link] = paths(&directory, ["data", "b.db", "cut", "real", "link"]);
    let server = Mainstay::store(&data, &[]);
    put(&server.etcd, "a", "1");
    assert!(server.stop().success());
    tool(&["backup", "--data-dir", text(&data), text(&file)]);
    let keyless = refused(&["backup", "--data-dir", text(&data), "--include-keys", text(&cut)]);
    assert!(keyless.contains("--include-keys"), "{keyless}");
    assert!(refused(&["restore", text(&file), "--data-dir", text(&data)]).contains("not empty"));
    let bytes = fs::read(&file).unwrap();
    fs::write(&cut, &bytes[..bytes.len() - 32]).unwrap();
    assert!(refused(&["restore", text(&cut), "--data-dir", text(&real)]).contains("missing hash"));

    // What an interrupted restore leaves is not served.
    fs::create_dir_all(real.join("incomplete")).unwrap();
    let mut store = Command::new(binary());
    store.args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir", text(&real)]);
    assert!(String::from_utf8_lossy(&store.output().unwrap().stderr).contains("is incomplete"));
    fs::remove_dir(real.join("incomplete")).unwrap();

    symlink(&real, &link).unwrap();
    tool(&["restore", text(&file), "--data-dir", text(&link)]);
    assert!(link.is_symlink());
    assert_eq!(get(&Mainstay::store(&real, &[]).etcd, "a").as_deref(), Some("1"));
    match SmallDisk::ext4(DISK_BYTES) {
        Ok(disk) => {
            tool(&["restore", text(&file), "--data-dir", text(disk.path())]);
            assert_eq!(get(&Mainstay::store(disk.path(), &[]).etcd, "a").as_deref(), Some("1"));
        }
        Err(reason) => mainstay_tests::skip("a restore into a mount point", reason),
    }
}

#[test]
fn restore_puts_the_log_into_the_wal_dir() {
    let directory = Directory::new();
    let [data, file, restored, wal, other] =
        paths(&directory, ["data", "b.db", "new", "wal", "other"]);
    let server = Mainstay::store(&data, &[]);
    put(&server.etcd, "a", "1");
    tool(&["backup", "--endpoints", &server.etcd, text(&file)]);
    tool(&["restore", text(&file), "--data-dir", text(&restored), "--wal-dir", text(&wal)]);
    assert_eq!(fs::read_link(restored.join("member/wal")).unwrap(), wal.canonicalize().unwrap());
    let error =
        refused(&["restore", text(&file), "--data-dir", text(&other), "--wal-dir", text(&wal)]);
    assert!(error.contains("not empty") && !other.exists(), "{error}");
    let server = Mainstay::store(&restored, &["--wal-dir", text(&wal)]);
    assert_eq!(get(&server.etcd, "a").as_deref(), Some("1"));
}

#[test]
fn an_offline_backup_has_every_acknowledged_write_of_its_members_log() {
    let directory = Directory::new();
    let mut cluster = crate::support::start(3);
    let leader = cluster.leader();
    let id = cluster.wait_member_id(2);
    let last = (0..50).map(|_| put(cluster.client(leader), "a", "1")).max().unwrap();
    (0..3).for_each(|member| cluster.kill(member));
    let has_all = |member: &usize| {
        let file = directory.path().join(member.to_string());
        let data = Directory::new();
        let said = tool(&["backup", text(&file), "--data-dir", text(cluster.data(*member))]);
        assert!(said.contains("Its WAL ends at term") && said.contains(&id), "{said}");
        tool(&["import", "--from", text(&file), "--data-dir", text(data.path())]);
        look_at(&Mainstay::store(data.path(), &[]).etcd).revision == last
    };
    assert!((0..3).filter(has_all).count() >= 2);
}

#[test]
fn compressed_snapshots_restore_and_truncated_ones_are_refused() {
    if !has_programs("compressed snapshots", &["gzip", "zip", "zstd"]) {
        return;
    }
    let source = Directory::new();
    let server = Mainstay::store(source.path(), &[]);
    block_on(async { fill(&Client::connect(&server.etcd).await).await });
    for pack in ["gzip <b.db", "zstd <b.db", "zip -q - b.db"] {
        let folder = Directory::new();
        let script = format!(
            "cd \"$FOLDER\"; mainstayctl backup - --endpoints={} >b.db; {pack} >packed; head -c -40 packed >cut",
            server.etcd
        );
        crate::runbook::run(&script, &[("FOLDER", text(folder.path()))]).unwrap();
        let [packed, cut, data] = paths(&folder, ["packed", "cut", "data"]);
        assert!(refused(&["restore", text(&cut), "--data-dir", text(&data)]).contains(text(&cut)));
        tool(&["restore", text(&packed), "--bump-revision=0", "--data-dir", text(&data)]);
        assert_eq!(look_at(&Mainstay::store(&data, &[]).etcd), look_at(&server.etcd), "{pack}");
    }
}

#[test]
fn a_restore_across_a_rotation_does_not_ask_for_the_retired_authority() {
    let directory = Directory::new();
    let [data, file, new] = paths(&directory, ["data", "b.db", "new"]);
    let server = Mainstay::serve(&data, &[]);
    let published =
        |server: &Mainstay| get(&server.etcd, "/registry/configmaps/default/kube-root-ca.crt");
    wait_for("the authority is published", || published(&server).is_some());
    let retired = published(&server);
    tool(&["backup", "--endpoints", &server.etcd, text(&file)]);
    assert!(server.stop().success());
    for step in ["start", "switch", "finish"] {
        tool(&["ca", "rotate", step, "--data-dir", text(&data)]);
        assert!(Mainstay::serve(&data, &[]).stop().success());
    }
    let said = tool(&["restore", text(&file), "--data-dir", text(&new), "--keys", text(&data)]);
    assert!(said.contains("nothing is to be done") && !said.contains("warning"), "{said}");
    let server = Mainstay::serve(&new, &[]);
    wait_for("the current one is published", || published(&server) != retired);
    assert!(!server.stderr().contains("SHA-256"), "{}", server.stderr());
}

#[test]
fn scheduled_backups_are_pruned_and_restore_with_their_keys() {
    let directory = Directory::new();
    let [data, backups, restored, etcd] = paths(&directory, ["data", "backups", "new", "etcd"]);
    fs::create_dir(&backups).unwrap();
    let foreign = backups.join("mainstay-0000000000000001-20200101T000000Z.db");
    fs::write(&foreign, "of another cluster").unwrap();
    let backup_dir = format!("--backup-dir={}", text(&backups));
    let flags = [
        &backup_dir,
        "--backup-interval=1s",
        "--backup-retention=2",
        "--backup-include-keys",
        "--backup-abandon-history=0000000000000001",
    ];
    let server = Mainstay::serve(&data, &flags);
    put(&server.etcd, "a", "1");
    let written = || server.stderr().matches("backup of revision").count();
    let before = written();
    wait_for("three more backups", || written() >= before + 3);
    let metric = |name: &str| -> u64 {
        let page = mainstay_tests::http::get(&server.etcd, "/metrics").body;
        page.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().parse().unwrap()
    };
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    assert!(metric("mainstay_backup_last_success_timestamp_seconds").abs_diff(now) < 60);
    assert_eq!(metric("mainstay_backup_failures_total"), 0);
    let unmounted = directory.path().join("unmounted");
    fs::rename(&backups, &unmounted).unwrap();
    wait_for("a failure is counted", || metric("mainstay_backup_failures_total") > 0);
    fs::rename(&unmounted, &backups).unwrap();
    let before = written();
    wait_for("backups resume", || written() > before);
    assert!(server.stop().success());

    let mut kept = files(&backups);
    kept.retain(|file| file.parent() == Some(&backups) && !text(file).ends_with(".part"));
    kept.sort();
    assert_eq!((kept.len(), &kept[0]), (3, &foreign), "{kept:?}");
    tool(&["restore", text(&kept[2]), "--data-dir", text(&restored)]);
    let server = Mainstay::serve(&restored, &[]);
    assert_eq!(get(&server.etcd, "a").as_deref(), Some("1"));
    for name in ["pki/ca.crt", "pki/ca.key", "pki/sa.key"] {
        assert_eq!(fs::read(data.join(name)).unwrap(), fs::read(restored.join(name)).unwrap());
    }
    if has_etcdctl("etcd restores a backup with keys") {
        let restore = ["snapshot", "restore", text(&kept[2]), "--data-dir", text(&etcd)];
        Etcdctl::new(&server.etcd).ok(&restore);
    }
}

#[test]
fn retention_continues_after_a_restart_and_spares_the_backups_of_lost_data() {
    let directory = Directory::new();
    let [data, backups] = paths(&directory, ["data", "backups"]);
    let peer = format!("http://127.0.0.1:{}", free_port());
    // These flags give every new store the same cluster ID.
    let flags = [
        "--name=one",
        &format!("--listen-peer-urls={peer}"),
        &format!("--initial-advertise-peer-urls={peer}"),
        &format!("--initial-cluster=one={peer}"),
        &format!("--backup-dir={}", text(&backups)),
        "--backup-interval=1s",
        "--backup-retention=1",
    ];
    let run = |more: &[&str]| {
        let server = Mainstay::store(&data, &[&flags, more].concat());
        server.wait_for_log("backup of revision");
        let has_warned = server.stderr().contains("backups of another history");
        assert!(server.stop().success());
        let mut found = files(&backups);
        found.retain(|file| file.extension().is_some_and(|extension| extension == "db"));
        (found, has_warned)
    };
    let (first, _) = run(&[]);
    let (second, has_warned) = run(&[]);
    assert!(!has_warned && !second.contains(&first[0]), "{first:?}, {second:?}");
    fs::remove_dir_all(&data).unwrap();
    let (_, history) = text(&second[0]).trim_end_matches(".db").rsplit_once('-').unwrap();
    let (third, has_warned) = run(&["--backup-abandon-history", history]);
    assert!(second.iter().all(|file| third.contains(file)), "{second:?}, {third:?}");
    assert!(has_warned);
}

#[test]
fn no_backup_is_scheduled_without_a_quorum() {
    let backups = Directory::new();
    let mut cluster = crate::support::start(3);
    cluster.stop(0);
    cluster.start_member_with(0, &["--backup-dir", text(backups.path()), "--backup-interval=1s"]);
    wait_for("a backup", || cluster.log(0).contains("backup of revision"));
    cluster.kill(1);
    cluster.kill(2);
    let refusals = || {
        cluster
            .log(0)
            .lines()
            .filter(|line| line.contains("failed") && line.contains("no quorum"))
            .count()
    };
    let earlier = refusals();
    wait_for("a backup fails", || refusals() > earlier);
    let before = files(backups.path()).len();
    wait_for("the next one fails", || refusals() > earlier + 1);
    assert_eq!(files(backups.path()).len(), before);
}

#[test]
fn salvage_reports_exactly_the_revisions_that_it_loses() {
    let directory = Directory::new();
    let [data, whole, salvaged] = paths(&directory, ["data", "whole", "salvaged"]);
    let server = Mainstay::store(&data, &[]);
    let revisions: Vec<i64> = (0..12)
        .map(|number| put(&server.etcd, &format!("key-{number}"), &marked(number)))
        .collect();
    let before = look_at(&server.etcd);
    let salvage =
        |to| ["salvage", "--bump-revision=0", "--data-dir", text(&data), "--to", text(to)];
    assert!(refused(&salvage(&whole)).contains("in use"));
    assert!(server.stop().success());
    assert!(tool(&salvage(&whole)).contains("up to 13: none\nrevision 13 was the last one"));
    assert_eq!(look_at(&Mainstay::store(&whole, &[]).etcd), before);

    let lost = [3, 7, 8, 11];
    lost.iter().for_each(|number| flip_a_bit_of(&data, "log", marked(*number).as_bytes()));
    let report = tool(&[&salvage(&salvaged)[..], &["--accept-loss"]].concat());
    assert!(report.contains("missing revisions up to 13: 5, 9-10, 13\n"), "{report}");
    let after = look_at(&Mainstay::store(&salvaged, &[]).etcd);
    let mut expected = before.keys;
    expected.retain(|kv| lost.iter().all(|number| revisions[*number] != kv.mod_revision));
    assert_eq!((after.revision, after.keys), (before.revision, expected));
}

/// The fixture has three snapshots, and a WAL that reaches back only to the oldest.
#[test]
fn salvage_falls_back_to_older_snapshots_and_to_the_wal() {
    const FIRST_RECORD: usize = 200;
    let directory = Directory::new();
    let [data] = paths(&directory, ["data"]);
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    copy_directory(&root.join("engine/tests/fixtures/format-2/data"), &data);
    fs::write(data.join("LOCK"), "").unwrap();
    let salvage = |name: &str| {
        let to = directory.path().join(name);
        let report =
            tool(&["salvage", "--accept-loss", "--data-dir", text(&data), "--to", text(&to)]);
        (report, look_at(&Mainstay::store(&to, &[]).etcd).keys)
    };
    let (_, intact) = salvage("intact");
    assert_eq!(intact.len(), 3);
    let mut snapshots = files(&data.join("member/snap"));
    snapshots.sort();
    while let Some(newest) = snapshots.pop() {
        let mut bytes = fs::read(&newest).unwrap();
        bytes[FIRST_RECORD] ^= 1;
        fs::write(&newest, bytes).unwrap();
        let (report, keys) = salvage(&snapshots.len().to_string());
        assert_eq!(keys, intact, "{report}");
        assert_eq!(report.contains("records of the snapshot are lost"), snapshots.is_empty());
    }
}
