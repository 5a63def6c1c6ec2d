//! Archives that are damaged, fall behind, or see their member fail.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use mainstay_proto::kv::{CompactionRequest, CompactionResponse, PutRequest, PutResponse};
use mainstay_tests::cluster::{Cluster, Kind, Options, SmallDisk};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::migration::{look_at, refused, text, tool};
use mainstay_tests::process::Mainstay;

use super::{
    Site, assert_refused, date, has_bytes, history_of, metric, restored, to_revision,
    wait_until_archived,
};
use crate::support::{copy_directory, files, flip_a_bit_of, get, id, marked, put, wait_for};

#[test]
fn damage_and_missing_files_are_named_and_never_passed() {
    let site = Site::new();
    // Each start begins a segment.
    let [first, second, third] = [1, 2, 3].map(|number| {
        let server = site.start();
        let revision = put(&server.etcd, "key", &marked(number));
        assert!(server.stop().success());
        revision
    });
    let with =
        |number| site.files("wal").into_iter().find(|it| has_bytes(it, marked(number).as_bytes()));
    let [oldest, middle, newest] = [1, 2, 3].map(|number| with(number).unwrap());
    let source = &site.backups;
    let intact = site.directory.path().join("intact");
    copy_directory(source, &intact);
    let history = ["history", "key", "--backup-dir", text(source)];
    let assert_named = |expected: &[&str], last_good: i64| {
        let advice = format!("--to-revision {last_good}");
        assert_refused(source, &["--to-revision=latest"], &[expected, &[&advice]].concat());
        assert_refused(source, &[&to_revision(third)], expected);
        assert_eq!(restored(source, &to_revision(last_good)).revision, last_good);
        for error in [refused(&history), refused(&["archive", text(source)])] {
            assert!(expected.iter().all(|part| error.contains(part)), "{error}");
        }
    };

    flip_a_bit_of(source, "wal", marked(2).as_bytes());
    assert_named(&[text(&middle), "is damaged at byte"], first);
    let printed = tool(&[&history[..], &["-o", "value", "--accept-loss"]].concat());
    assert!(printed.starts_with(&marked(3)) && printed.contains("is damaged"), "{printed}");
    fs::remove_file(&middle).unwrap();
    assert_named(&[&format!("between revisions {first} and {second} are missing")], first);

    copy_directory(&intact, source);
    fs::remove_file(oldest).unwrap();
    assert_named(&["has a gap"], first - 1);

    copy_directory(&intact, source);
    flip_a_bit_of(source, "wal", marked(3).as_bytes());
    assert_named(&[text(&newest), "is damaged at byte"], second);
    assert!(
        refused(&[&history[..], &["-o", "value", "--accept-loss"]].concat())
            .contains("last version is unknown")
    );
    // The WAL still has what the newest segment has lost.
    assert!(site.start().stop().success());
    tool(&["archive", text(source)]);
    assert_eq!(restored(source, "--to-revision=latest").revision, third);

    let server = site.start_with(Mainstay::store, &["--backup-interval=1s"]);
    wait_for("a second backup", || site.files("base").len() > 1);
    let last = put(&server.etcd, "key", "last");
    assert!(server.stop().success());
    site.files("db")[1..].iter().for_each(|backup| fs::write(backup, "overwritten").unwrap());
    assert!(refused(&["archive", text(source)]).contains(text(&site.files("db")[1])));
    assert_eq!(restored(source, "--to-revision=latest").revision, last);
}

#[test]
fn a_gap_before_an_unreadable_end_is_named() {
    let site = Site::new();
    for number in 1..=2 {
        let server = site.start();
        put(&server.etcd, "key", &marked(number));
        assert!(server.stop().success());
    }
    let mut segments = site.files("wal");
    let newest = segments.pop().unwrap();
    segments.iter().for_each(|path| fs::remove_file(path).unwrap());
    // The magic number of its header.
    let mut bytes = fs::read(&newest).unwrap();
    bytes[0] ^= 0x10;
    fs::write(&newest, bytes).unwrap();

    let source = text(&site.backups);
    assert_refused(&site.backups, &["--to-revision=latest"], &["has a gap"]);
    for command in [&["archive", source][..], &["history", "key", "--backup-dir", source]] {
        let error = refused(command);
        assert!(error.contains("has a gap") && error.contains(text(&newest)), "{error}");
    }
}

/// Writes and compacts so that a snapshot makes the first segment of the WAL unnecessary.
fn outdate_the_wal(server: &Mainstay, data: &Path) -> i64 {
    let put_and_compact = |count: usize, value: &str| {
        let revision = (0..count).map(|_| put(&server.etcd, "large", value)).max().unwrap();
        block_on(async {
            let request = CompactionRequest { revision, physical: true };
            let client = Client::connect(&server.etcd).await;
            let _: CompactionResponse =
                client.unary("/etcdserverpb.KV/Compact", &request).await.unwrap();
        });
        revision
    };
    put_and_compact(18, &"x".repeat(1 << 20));
    let is_snapshot = |path: &std::path::PathBuf| path.extension().is_some_and(|it| it == "snap");
    wait_for("a snapshot", || files(data).iter().any(is_snapshot));
    put_and_compact(1, "small")
}

fn has_first_segment(data: &Path) -> bool {
    files(data).iter().any(|path| path.ends_with("0000000000000001.log"))
}

#[test]
fn an_unreachable_archive_catches_up_after_a_compaction_and_a_restart() {
    let site = Site::new();
    let server = site.start();
    let aside = site.directory.path().join("aside");
    fs::rename(&site.backups, &aside).unwrap();
    let early = put(&server.etcd, "early", "1");
    let last = outdate_the_wal(&server, &site.data);
    let failures = metric(&server.etcd, "failures_total");
    wait_for("failures are counted", || metric(&server.etcd, "failures_total") >= failures + 3);
    assert!(metric(&server.etcd, "revision") < early && has_first_segment(&site.data));
    server.wait_for_log("archiving the WAL to");
    server.kill();

    fs::rename(&aside, &site.backups).unwrap();
    let server = site.start();
    wait_until_archived(&server.etcd, last);
    wait_for("the WAL is released", || !has_first_segment(&site.data));
    assert_eq!(metric(&server.etcd, "last_gap_timestamp_seconds"), 0);
    assert_eq!(restored(&site.backups, &to_revision(early)).keys.len(), 1);
}

#[test]
fn a_gap_is_named_and_a_new_archive_starts_after_it() {
    let site = Site::new();
    let after_gap = |bases: usize| {
        let server = site.start();
        wait_for("a new archive has a backup", || site.files("base").len() == bases);
        assert!(metric(&server.etcd, "last_gap_timestamp_seconds") > 0);
        wait_for("it is logged", || server.stderr().contains("the WAL archive has a gap"));
        server
    };
    let server = site.start();
    let before = put(&server.etcd, "key", "before");
    assert!(server.stop().success());
    let server = Mainstay::store(&site.data, &[]);
    let last_lost = outdate_the_wal(&server, &site.data);
    wait_for("the WAL is released", || !has_first_segment(&site.data));
    assert!(server.stop().success());
    let old_disk = site.directory.path().join("old disk");
    copy_directory(&site.data, &old_disk);

    let server = after_gap(2);
    let after = put(&server.etcd, "key", "after");
    assert!(server.stop().success());
    let gap = format!("revisions {} to {last_lost} are missing", before + 1);
    assert!(refused(&["history", "key", "--backup-dir", text(&site.backups)]).contains(&gap));
    assert_refused(&site.backups, &[&to_revision(before + 1)], &["is not in the archive"]);
    for revision in [before, after] {
        assert_eq!(restored(&site.backups, &to_revision(revision)).revision, revision);
    }

    // An older copy of the data directory reaches the same revision with another value.
    copy_directory(&old_disk, &site.data);
    let server = Mainstay::store(&site.data, &[]);
    assert_eq!(put(&server.etcd, "key", "other"), after);
    assert!(server.stop().success());
    let server = after_gap(3);
    assert_refused(&site.backups, &[&to_revision(after)], &["different histories"]);
    let is_new = |path: &std::path::PathBuf| text(path).contains(&history_of(&server.etcd));
    let newest = site.files("base").into_iter().find(is_new).unwrap().parent().unwrap().to_owned();
    assert_eq!(restored(&newest, &to_revision(after)), look_at(&server.etcd));

    // Somebody makes room.
    fs::rename(&site.backups, site.directory.path().join("deleted")).unwrap();
    fs::create_dir(&site.backups).unwrap();
    wait_for("a new archive has a backup", || site.files("base").len() == 1);
    wait_until_archived(&server.etcd, put(&server.etcd, "key", "again"));
    assert_eq!(restored(&site.backups, "--to-revision=latest"), look_at(&server.etcd));
}

#[test]
fn writes_do_not_wait_for_a_stalled_or_full_archive() {
    let disk = match SmallDisk::ext4(32 << 20) {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip("an archive on a faulty disk", reason),
    };
    let site = Site { backups: disk.path().join("backups"), ..Site::new() };
    let server = site.start();
    // One write for each look, so that all of them fit the disk however fast the server is.
    let write = || put(&server.etcd, "key", &"x".repeat(10_000));
    let frozen = disk.freeze();
    let now = || std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() as i64;
    // An idle archive succeeds without touching its disk, so the time is taken after a write.
    let first = write();
    let frozen_at = now();
    wait_for("the archive is seconds behind", || write() > 0 && now() > frozen_at + 2);
    assert!(metric(&server.etcd, "revision") < first);
    assert!(metric(&server.etcd, "last_success_timestamp_seconds") <= frozen_at);
    drop(frozen);
    wait_until_archived(&server.etcd, write());

    disk.fill();
    wait_for("a failure is counted", || write() > 0 && metric(&server.etcd, "failures_total") > 1);
    disk.empty();
    wait_until_archived(&server.etcd, write());
    tool(&["archive", text(&site.backups)]);
    assert_eq!(restored(&site.backups, "--to-revision=latest"), look_at(&server.etcd));
}

#[test]
fn an_archive_leaves_the_last_space_of_a_shared_disk_to_the_store() {
    let disk = match SmallDisk::new(192 << 20) {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip("an archive on the store's disk", reason),
    };
    let backup_dir = format!("--backup-dir={}", text(&disk.path().join("backups")));
    let server = Mainstay::store(&disk.path().join("data"), &["--backup-archive", &backup_dir]);
    wait_for("it pauses", || server.stderr().contains("of its disk are left to the store"));
    put(&server.etcd, "key", "1");
    wait_for("a failure is counted", || metric(&server.etcd, "failures_total") > 0);
    assert_eq!(metric(&server.etcd, "revision"), 0);
}

#[test]
fn every_member_archives_what_was_committed_and_nothing_else() {
    let site = Site::new();
    let flags =
        vec!["--backup-archive".to_owned(), format!("--backup-dir={}", text(&site.backups))];
    let mut cluster = Cluster::start(Options { flags, ..Options::three(Kind::Mainstay) });
    wait_for("each archive has a backup", || site.files("base").len() >= 3);
    let (leader, followers) = cluster.roles();
    let archive_of = |member| {
        let name = format!("{:0>16}-1", id(&cluster, member));
        let mut archives = site.files("base").into_iter().map(|it| it.parent().unwrap().to_owned());
        archives.find(|archive| text(archive).ends_with(&name)).unwrap()
    };
    let archives = [0, 1, 2].map(archive_of);
    put(cluster.client(leader), "key", "first");

    followers.iter().for_each(|member| cluster.kill(*member));
    let cut_off = Instant::now();
    let request = PutRequest { key: "key".into(), value: marked(0).into(), ..Default::default() };
    let lost = cluster.ask::<_, PutResponse>(leader, "/etcdserverpb.KV/Put", &request);
    assert!(lost.is_none_or(|result| result.is_err()));
    cluster.kill(leader);
    followers.iter().for_each(|member| cluster.start_member(*member));
    cluster.wait_member_healthy(followers[0]);
    let missed = put(cluster.client(followers[0]), "key", "missed by the old leader");
    wait_until_archived(cluster.client(followers[0]), missed);
    // Beyond what a restore tolerates as the uncertainty of a time.
    std::thread::sleep(Duration::from_secs(6).saturating_sub(cut_off.elapsed()));
    let while_stopped = format!("--to-time={}", date("now", "+%FT%T.%3NZ"));
    cluster.start_member(leader);
    cluster.wait_member_healthy(leader);
    let last = put(cluster.client(leader), "key", "last");
    assert_eq!(get(cluster.client(leader), "key").as_deref(), Some("last"));
    let expected = look_at(cluster.client(leader));

    for (member, archive) in archives.iter().enumerate() {
        wait_until_archived(cluster.client(member), last);
        assert_eq!(restored(archive, "--to-revision=latest"), expected);
    }
    assert!(site.files("wal").iter().all(|path| !has_bytes(path, marked(0).as_bytes())));
    assert_eq!(site.history("key").len() as i64, expected.keys[0].version);
    assert_refused(&archives[leader], &[&while_stopped], &["while this member was stopped"]);
    assert_eq!(restored(&archives[followers[0]], &while_stopped).revision, missed);
    // The archive of the member that was stopped is now the one that reaches furthest.
    followers.iter().for_each(|member| cluster.kill(*member));
    cluster.stop(leader);
    assert_eq!(restored(&site.backups, &while_stopped).revision, missed);
}

#[test]
fn a_failed_backup_is_repeated_within_seconds() {
    let site = Site::new();
    let obstacle = site.backups.join("histories");
    fs::create_dir(&site.backups).unwrap();
    fs::write(&obstacle, "").unwrap();
    let server = Mainstay::store(&site.data, &["--backup-dir", text(&site.backups)]);
    wait_for("the third attempt succeeds", || {
        if server.stderr().matches("backup to ").count() == 2 && obstacle.is_file() {
            fs::remove_file(&obstacle).unwrap();
        }
        server.stderr().contains("backup of revision")
    });
}

#[test]
fn a_short_absence_does_not_pass_for_a_time_without_changes() {
    let site = Site::new();
    let flags =
        vec!["--backup-archive".to_owned(), format!("--backup-dir={}", text(&site.backups))];
    let mut cluster = Cluster::start(Options { flags, ..Options::three(Kind::Mainstay) });
    wait_for("each archive has a backup", || site.files("base").len() >= 3);
    let (leader, followers) = cluster.roles();
    let absent = followers[0];
    let name = format!("{:0>16}-1", id(&cluster, followers[0]));
    wait_until_archived(cluster.client(absent), put(cluster.client(leader), "key", "first"));
    cluster.kill(absent);
    let missed = put(cluster.client(leader), "key", "missed");
    wait_until_archived(cluster.client(leader), missed);
    // This is more than clocks may differ, and less than an election may take.
    std::thread::sleep(Duration::from_millis(600));
    let target = format!("--to-time={}", date("now", "+%FT%T.%3NZ"));
    cluster.start_member(absent);
    cluster.wait_member_healthy(absent);
    let last = put(cluster.client(leader), "key", "last");
    (0..3).for_each(|member| wait_until_archived(cluster.client(member), last));
    drop(cluster);
    assert_eq!(restored(&site.backups, &target).revision, missed);

    for path in site.files("wal").iter().filter(|path| !text(path).contains(&name)) {
        fs::write(path, [0xff; 200]).unwrap();
    }
    assert_refused(&site.backups, &[&target], &["cannot restore"]);
}
