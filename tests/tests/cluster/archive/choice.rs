//! Which history, backup and position a target leads to.

use std::fs;
use std::path::Path;
use std::process::Command;

use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Mainstay, binary};
use serde_json::{Value, json};

use super::{
    Site, assert_refused, attempt, date, printed, restored, to_revision, wait_until_archived,
};
use crate::runbook::run;
use crate::support::{copy_directory, has_programs, put, shifted_clock, wait_for};

/// Writes a value and stops the server. Returns its revision, and a `--to-time` that gives it.
fn write_and_stop(server: Mainstay, value: &str) -> (i64, String) {
    let revision = put(&server.etcd, "key", value);
    wait_until_archived(&server.etcd, revision);
    let time = date("now", "+--to-time=%FT%T.%3NZ");
    wait_until_archived(&server.etcd, put(&server.etcd, "later", value));
    assert!(server.stop().success());
    (revision, time)
}

#[test]
fn a_time_that_a_clock_has_passed_twice_is_refused() {
    if !has_programs("a wrong clock", &["cc"]) {
        return;
    }
    for offset in [-3600, 3600] {
        let site = Site::new();
        let library = shifted_clock(site.directory.path(), &offset.to_string());
        let before = write_and_stop(site.start(), "before");
        let mut wrong = Command::new(binary());
        wrong.args(["store", "--listen-client-urls=http://127.0.0.1:0", "--backup-archive"]);
        wrong
            .args(["--data-dir", text(&site.data), "--backup-dir", text(&site.backups)])
            .env("LD_PRELOAD", library);
        write_and_stop(Mainstay::spawn(wrong), "wrong");
        let server = site.start();
        wait_until_archived(&server.etcd, put(&server.etcd, "key", "corrected"));
        // A clock may go back by half a second without a refusal.
        std::thread::sleep(std::time::Duration::from_millis(600));
        let after = write_and_stop(server, "after");
        let (twice, once) = if offset < 0 { (before, after) } else { (after, before) };
        assert_refused(
            &site.backups,
            &[&twice.1],
            &["was set back", &format!("near revision {}", twice.0)],
        );
        assert_eq!(restored(&site.backups, &once.1).revision, once.0);
    }
}

#[test]
fn a_target_chooses_the_history_that_alone_has_it_and_a_listing_has_all() {
    let site = Site::new();
    let first = write_and_stop(site.start(), "first");
    let backups = text(&site.backups);
    fs::remove_dir_all(&site.data).unwrap();
    tool(&[
        "restore",
        backups,
        "--to-revision=latest",
        "--bump-revision=100",
        "--mark-compacted",
        "--data-dir",
        text(&site.data),
    ]);
    let server = site.start();
    server.wait_for_log("backup of revision");
    let second = write_and_stop(server, "second");
    for (revision, time) in [&first, &second] {
        for target in [time, &to_revision(*revision)] {
            assert_eq!(restored(&site.backups, target).revision, *revision);
        }
    }
    assert_refused(&site.backups, &[&to_revision(50)], &["is not in the archive"]);
    assert_eq!(
        Vec::from_iter(site.history("key").into_iter().map(|it| it.1)),
        ["created", "existing", "modified"]
    );
    let value = ["history", "key", "-ovalue", "--backup-dir", backups];
    assert!(attempt(&value).unwrap_err().contains("--history"));
    assert_eq!(printed(&[&value[..], &["--revision", &first.0.to_string()]].concat()), "first");
}

#[test]
fn one_archive_uses_the_backups_of_other_members() {
    let site = Site::new();
    let (revision, time) = write_and_stop(site.start(), "first");
    site.start_with(Mainstay::store, &["--backup-interval=1s"]).wait_for_log("backup of revision");
    let oldest = site.files("base").remove(0);
    let own = oldest.parent().unwrap();
    let other = format!("{}-00000000000000ff-1", text(own).rsplitn(3, '-').last().unwrap());
    copy_directory(own, Path::new(&other));
    fs::remove_file(&oldest).unwrap();
    assert_eq!(restored(own, &time).revision, revision);
}

#[test]
fn a_backup_is_not_the_latest_of_a_history_that_went_on_in_its_childs_archive() {
    let site = Site::new();
    copy_directory(
        &Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/archive-2"),
        &site.backups,
    );
    fs::write(site.files("base")[0].with_file_name("history"), "00000000000000ff\n").unwrap();
    assert_refused(
        &site.backups,
        &["--history=a892", "--to-revision=latest"],
        &["--history 00000000000000ff"],
    );
    assert_eq!(restored(&site.backups, &to_revision(7)).revision, 7);
}

#[test]
fn a_bump_needs_the_listing_of_every_archive() {
    let site = Site::new();
    let (revision, _) = write_and_stop(site.start(), "first");
    let variables = [("SITE", text(site.directory.path())), ("REVISION", &revision.to_string())];
    // Root could list the folder in spite of its mode.
    let script = r#"cd "$SITE"
        mkdir -m 0 backups/archive-1-2-3-1
        limited() { if [ "$(id -u)" = 0 ]; then setpriv --bounding-set=-all --inh-caps=-all "$@"; else "$@"; fi; }
        limited mainstayctl restore backups --history "$(basename backups/histories/*.json .json)" \
            --to-revision "$REVISION" --bump-revision 9 --mark-compacted 2>&1 || echo refused
        rmdir backups/archive-1-2-3-1"#;
    let report = run(script, &variables).unwrap();
    assert!(report.contains("listing ") && report.contains("refused"), "{report}");
}

#[test]
fn a_drill_does_not_stand_in_for_the_expired_backups_of_its_original() {
    let site = Site::new();
    let backups = text(&site.backups);
    let drill = site.directory.path().join("drill");
    write_and_stop(site.start(), "first");
    let first = site.files("db").remove(0);
    tool(&["restore", backups, "--to-revision=latest", "--data-dir", text(&drill)]);
    let server = Mainstay::store(&drill, &["--backup-archive", "--backup-dir", backups]);
    server.wait_for_log("backup of revision");
    put(&server.etcd, "drill", "only");
    let (_, time) = write_and_stop(server, "drill");
    let server =
        site.start_with(Mainstay::store, &["--backup-interval=1s", "--backup-retention=1"]);
    wait_for("it expires", || !first.exists());
    write_and_stop(server, "original");
    assert_refused(&site.backups, &[&time], &["Choose one with --history"]);
    assert!(
        attempt(&["history", "drill", "-ovalue", "--backup-dir", backups])
            .unwrap_err()
            .contains("--history")
    );
}

#[test]
fn a_backup_is_not_the_latest_of_an_archive_that_has_lost_its_segments() {
    let site = Site::new();
    write_and_stop(site.start(), "first");
    for lose in [|path| fs::write(path, ""), fs::remove_file] {
        site.files("wal").into_iter().try_for_each(lose).unwrap();
        assert_refused(&site.backups, &["--to-revision=latest"], &["gap"]);
        assert!(attempt(&["archive", text(&site.backups)]).unwrap_err().contains("gap"));
    }
}

#[test]
fn a_backup_without_its_base_file_is_not_the_latest_of_a_damaged_archive() {
    let site = Site::new();
    write_and_stop(site.start(), "first");
    fs::remove_file(&site.files("base")[0]).unwrap();
    for segment in site.files("wal") {
        let mut bytes = fs::read(&segment).unwrap();
        bytes[20] ^= 1;
        fs::write(segment, bytes).unwrap();
    }
    assert_refused(&site.backups, &["--to-revision=latest"], &["damaged"]);
}

#[test]
fn no_members_value_is_chosen_for_a_setting_that_must_agree() {
    let site = Site::new();
    let server = site.start();
    let data = site.directory.path().join("restored");
    let names = ["anonymous-auth", "enable-admission-plugins", "token-auth-file"];
    for member in ["1", "2"] {
        let flags = Value::from_iter(names.map(|name| (name, vec![member])));
        let record = json!({"format": 1, "flags": flags, "others": []});
        put(&server.etcd, &format!("/mainstay/settings/{member}"), &record.to_string());
    }
    write_and_stop(server, "last");
    tool(&["restore", text(&site.backups), "--to-revision=latest", "--data-dir", text(&data)]);
    let left = fs::read(data.join("restored-settings.json")).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&left).unwrap()["others"], json!(names));
}
