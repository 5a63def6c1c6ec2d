//! Which backups several members, a new key and a copy of the store leave at one location.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::migration::{look_at, text, tool};
use mainstay_tests::process::{Mainstay, binary};

use super::{Site, contents, history_of, restored, wait_until_archived};
use crate::runbook::run;
use crate::support::{copy_directory, has_programs, put, shifted_clock, wait_for};

#[test]
fn three_members_keep_as_many_intervals_as_one() {
    let site = Site::new();
    let flags = format!(
        "--backup-archive --backup-interval=1s --backup-retention=4 --backup-dir={}",
        text(&site.backups)
    );
    let flags = flags.split(' ').map(Into::into).collect();
    let mut cluster = Cluster::start(Options { flags, ..Options::three(Kind::Mainstay) });
    let first = wait_for("a backup", || site.files("db").into_iter().next());
    wait_for("it expires", || put(cluster.client(0), "key", "1") > 0 && !first.exists());
    let expected = look_at(cluster.client(0));
    wait_until_archived(cluster.client(0), expected.revision);
    (0..3).for_each(|member| cluster.kill(member));
    let times = BTreeSet::from_iter(
        site.files("db").iter().map(|it| fs::metadata(it).unwrap().modified().unwrap()),
    );
    let reach = times.last().unwrap().duration_since(*times.first().unwrap()).unwrap();
    assert!(reach.as_millis() >= 2_900, "{reach:?}");
    tool(&["archive", text(&site.backups)]);
    assert_eq!(restored(&site.backups, "--to-revision=latest"), expected);
}

#[test]
fn the_newest_key_alone_restores_the_latest_revision() {
    if !has_programs("a new key for backups", &["age"]) {
        return;
    }
    let site = Site::new();
    let shell = |script: &str| {
        run(&format!("cd '{}'\n{script}", text(site.directory.path())), &[]).unwrap()
    };
    shell("age-keygen -o a; age-keygen -o b");
    for key in ["a", "b", "a"] {
        let flag = format!("--backup-encrypt-to={}", shell(&format!("age-keygen -y {key}")).trim());
        let server = Mainstay::store(
            &site.data,
            &["--backup-archive", "--backup-dir", text(&site.backups), &flag],
        );
        server.wait_for_log("backup of revision");
        let revision = put(&server.etcd, "key", key);
        assert!(server.stop().success());
        let report = shell(&format!(
            "mainstayctl restore backups --to-revision=latest --identity={key} --data-dir={revision}"
        ));
        assert!(report.contains(&format!("give revision {revision},")), "{report}");
    }
    shell("mainstayctl archive backups --identity=a --identity=b");
}

#[test]
fn a_drill_on_a_copy_leaves_the_backups_and_the_history_of_the_original() {
    let site = Site::new();
    let server = site.start();
    put(&server.etcd, "key", "original");
    let history = history_of(&server.etcd);
    assert!(server.stop().success());
    let before = contents(&site.backups);
    let [copied, rebuilt] = ["copied", "rebuilt"].map(|name| site.directory.path().join(name));
    copy_directory(&site.data, &copied);
    tool(&["restore", text(&site.backups), "--to-revision=latest", "--data-dir", text(&rebuilt)]);
    for data in [copied, rebuilt] {
        let flags = [
            "--backup-archive",
            "--backup-interval=1s",
            "--backup-retention=1",
            "--backup-dir",
            text(&site.backups),
        ];
        let drill = Mainstay::store(&data, &flags);
        put(&drill.etcd, "key", "drill");
        wait_for("two backups", || drill.stderr().matches("backup of revision").count() >= 2);
    }
    let after = contents(&site.backups);
    assert!(before.iter().all(|(path, bytes)| after.get(path) == Some(bytes)));
    let server = site.start_with(Mainstay::store, &["--backup-interval=1s"]);
    server.wait_for_log("backup of revision");
    assert_eq!(history_of(&server.etcd), history);
    assert!(!server.stderr().contains("another history"), "{}", server.stderr());
}

#[test]
fn a_disk_that_is_put_back_between_two_backups_begins_a_history() {
    let site = Site::new();
    assert!(site.start().stop().success());
    let older = site.directory.path().join("older");
    copy_directory(&site.data, &older);
    let server = site.start();
    put(&server.etcd, "key", "lost");
    let history = history_of(&server.etcd);
    let lost = look_at(&server.etcd);
    assert!(server.stop().success());
    // As with a snapshot of the disk, the directory keeps its creation time.
    let script = r#"rm -r "$TO"/member/*; cp -a "$FROM"/member/* "$TO"/member"#;
    run(script, &[("FROM", text(&older)), ("TO", text(&site.data))]).unwrap();
    let server = site.start();
    server.wait_for_log("backup of revision");
    wait_until_archived(&server.etcd, put(&server.etcd, "key", "other"));
    assert_ne!(history_of(&server.etcd), history);
    let base = site.files("base").into_iter().find(|path| text(path).contains(&history)).unwrap();
    assert_eq!(restored(base.parent().unwrap(), "--to-revision=latest"), lost);
}

#[test]
fn a_backup_that_is_never_deleted_does_not_keep_the_archive() {
    let site = Site::new();
    let server = site.start();
    put(&server.etcd, "key", "after the backup");
    assert!(server.stop().success());
    site.files("record").iter().for_each(|record| fs::remove_file(record).unwrap());
    let [backup, segment] = ["db", "wal"].map(|extension| site.files(extension).pop().unwrap());
    let server =
        site.start_with(Mainstay::store, &["--backup-interval=1s", "--backup-retention=1"]);
    wait_for("the segment expires", || put(&server.etcd, "key", "1") > 0 && !segment.exists());
    assert!(backup.exists());
}

#[test]
fn the_longest_retention_of_any_member_applies() {
    let site = Site::new();
    let mut cluster = Cluster::start(Options::three(Kind::Mainstay));
    let mut back_up = |member, flags: &str, count| {
        cluster.stop(member);
        let before = cluster.log(member).matches("backup of revision").count();
        let flags = Vec::from_iter(flags.split(' ').chain(["--backup-dir", text(&site.backups)]));
        cluster.start_member_with(member, &flags);
        wait_for("backups", || {
            cluster.log(member).matches("backup of revision").count() >= before + count
        });
        site.files("db").remove(0)
    };
    let short = "--backup-interval=1s --backup-retention=1";
    let first = back_up(0, "--backup-retention=1", 1);
    assert_eq!(back_up(1, short, 2), first);
    back_up(0, short, 0);
    wait_for("it expires", || !first.exists());
}

#[test]
fn a_clock_that_was_ahead_neither_delays_nor_misdates_later_backups() {
    if !has_programs("a wrong clock", &["cc"]) {
        return;
    }
    let site = Site::new();
    let mut ahead = Command::new(binary());
    let flags = ["--backup-dir", text(&site.backups)];
    ahead
        .args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir", text(&site.data)])
        .args(flags);
    ahead.env("LD_PRELOAD", shifted_clock(site.directory.path(), "100000000"));
    Mainstay::spawn(ahead).wait_for_log("backup of revision");
    run(r#"touch -d '3 years' "$AT"/*.db"#, &[("AT", flags[1])]).unwrap();
    Mainstay::store(&site.data, &flags).wait_for_log("backup of revision");
    let day = run(r#"date -ur "$FILE" +%F"#, &[("FILE", text(&site.files("db")[1]))]).unwrap();
    let new = site.directory.path().join("new");
    fs::copy(&site.files("db")[0], site.backups.join("manual.db")).unwrap();
    fs::write(site.backups.join("notes.txt"), "A newer file that is no backup.").unwrap();
    let report = tool(&["restore", flags[1], "--accept-loss", "--data-dir", text(&new)]);
    assert!(!report.contains("notes.txt"), "{report}");
    assert!(
        report.contains(&format!("as of {}", day.trim())) && report.contains("manual.db"),
        "{report}"
    );
}
