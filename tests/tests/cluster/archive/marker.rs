//! After an upgrade or a rollback, no release of `mainstayctl` may take an outdated state for the latest.

use std::fs;
use std::path::Path;
use std::process::Command;

use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Directory, Mainstay, binary};

use super::{Site, assert_refused, attempt, printed, restored, wait_until_archived};
use crate::runbook::run;
use crate::support::{copy_directory, put, wait_for};

#[test]
fn a_marker_lasts_as_long_as_the_backups_of_an_earlier_layout() {
    let site = Site::new();
    let _server = site.start_with(Mainstay::store, &["--backup-interval=2s"]);
    let marker = || run(r#"cat "$AT"/archive-*-0/*.wal"#, &[("AT", text(&site.backups))]);
    assert!(marker().is_err());
    let earlier = site.backups.join("mainstay-0000000000000001-20200101T000000Z.db");
    fs::copy(&site.files("db")[0], &earlier).unwrap();
    assert!(wait_for("a marker", marker).starts_with("MSTYARCH\x03"));
    assert!(!printed(&["archive", text(&site.backups)]).contains("-0:"));
    fs::remove_file(earlier).unwrap();
    wait_for("no marker", || marker().is_err());
}

#[test]
fn a_release_of_layout_2_refuses_latest_after_an_upgrade_and_can_be_rolled_back_to() {
    let Some(released) = crate::upgrade::program("MAINSTAY_TEST_LAYOUT_2_BINARY") else { return };
    for has_archive in [true, false] {
        let site = Site::new();
        let write_with = |program| {
            let mut command = Command::new(program);
            command.args([
                "store",
                "--listen-client-urls=http://127.0.0.1:0",
                "--backup-interval=1s",
            ]);
            command.args(["--data-dir", text(&site.data), "--backup-dir", text(&site.backups)]);
            command.args(has_archive.then_some("--backup-archive"));
            let server = Mainstay::spawn(command);
            let revision = put(&server.etcd, "key", "value");
            server.wait_for_log(&format!("backup of revision {revision} "));
            if has_archive {
                wait_until_archived(&server.etcd, revision);
            }
            assert!(!server.stderr().contains("ERROR"), "{}", server.stderr());
            assert!(server.stop().success());
            revision
        };
        let in_backups =
            |script: &str| run(&format!("cd '{}'; {script}", text(&site.backups)), &[]);
        let restore = |flags: &str| {
            let data = Directory::new();
            in_backups(&format!(
                "'{}ctl' restore --data-dir '{}' {flags}",
                text(&released),
                text(data.path())
            ))
        };
        let assert_gives = |flags: &str, revision: i64| {
            let report = restore(flags).unwrap();
            assert!(report.contains(&format!("revision {revision}")), "{report}");
        };
        let (before, file) = (write_with(released.as_path()), site.files("db").pop().unwrap());
        write_with(binary());
        restore(".").unwrap_err();
        for flags in ["", "--history $(basename histories/*.json .json)"] {
            let error = restore(&format!(". --to-revision=latest {flags}")).unwrap_err();
            assert!(error.contains("use a newer version"), "{error}");
        }
        assert_gives(text(&file), before);
        if has_archive {
            assert_gives(&format!(". --to-revision={before}"), before);
        }
        let after = write_with(released.as_path());
        assert_eq!(restored(&site.backups, "--to-revision=latest").revision, after);
        in_backups("rm -r archive-*-0").unwrap();
        assert_gives(". --to-revision=latest", after);
    }
}

/// Runs a store for some writes. Returns the last revision, which is archived or else backed up.
fn write(site: &Site, program: &Path, has_archive: bool, keys: &[&str]) -> i64 {
    let mut command = Command::new(program);
    command.args(["store", "--listen-client-urls=http://127.0.0.1:0"]);
    command.args(["--data-dir", text(&site.data), "--backup-dir", text(&site.backups)]);
    command.arg(if has_archive { "--backup-archive" } else { "--backup-interval=2s" });
    let server = Mainstay::spawn(command);
    if has_archive {
        let count = 1 + usize::from(program == binary());
        wait_for("each release has a backup", || {
            site.files("db").len() >= count && site.files("base").len() >= count
        });
    }
    let settings = r#"{"format": 1, "flags": {}, "others": []}"#;
    let revision = keys.iter().map(|key| put(&server.etcd, key, settings)).max().unwrap();
    if has_archive {
        wait_until_archived(&server.etcd, revision);
    } else {
        server.wait_for_log(&format!("backup of revision {revision} "));
    }
    assert!(server.stop().success());
    revision
}

#[test]
fn data_that_a_rollback_to_a_disk_snapshot_has_abandoned_is_not_the_latest() {
    let Some(released) = crate::upgrade::program("MAINSTAY_TEST_LAYOUT_2_BINARY") else { return };
    let latest = "--to-revision=latest";
    for has_archive in [true, false] {
        let site = Site::new();
        let snapshot = site.directory.path().join("snapshot");
        write(&site, &released, has_archive, &["before"]);
        copy_directory(&site.data, &snapshot);
        let bases = site.files("base");
        write(&site, binary(), has_archive, &["abandoned"; 6]);
        fs::remove_dir_all(&site.data).unwrap();
        fs::rename(snapshot, &site.data).unwrap();
        if !has_archive {
            // The second backup is later by its name too.
            write(&site, &released, false, &["real"]);
            write(&site, &released, false, &["real"]);
            assert_refused(&site.backups, &[latest], &["has a lower revision"]);
            continue;
        }
        // The real archive is first shorter than the abandoned one, and then longer.
        for count in [2, 10] {
            let revision = write(&site, &released, true, &vec!["real"; count]);
            for target in [latest, "--to-revision=4"] {
                assert_refused(&site.backups, &[target], &["different histories"]);
            }
            assert!(
                attempt(&["archive", text(&site.backups)])
                    .unwrap_err()
                    .contains("different histories")
            );
            assert_eq!(restored(bases[0].parent().unwrap(), latest).revision, revision);
        }
    }
}

#[test]
fn settings_in_a_backup_of_layout_2_come_with_a_warning() {
    let Some(released) = crate::upgrade::program("MAINSTAY_TEST_LAYOUT_2_BINARY") else { return };
    let (site, data) = (Site::new(), Directory::new());
    write(&site, &released, false, &["/mainstay/settings/1"]);
    let report = tool(&["restore", text(&site.backups), "--data-dir", text(data.path())]);
    assert!(report.contains("does not record changes to settings"), "{report}");
}
