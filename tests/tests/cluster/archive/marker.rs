//! Earlier releases of `mainstayctl` must not take the state at an upgrade for the latest.

use std::fs;
use std::process::Command;

use mainstay_tests::migration::text;
use mainstay_tests::process::{Directory, Mainstay, binary};

use super::{Site, printed, restored, wait_until_archived};
use crate::runbook::run;
use crate::support::{put, wait_for};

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
fn the_last_release_refuses_latest_after_an_upgrade_and_can_be_rolled_back_to() {
    let Some(released) = crate::upgrade::program("MAINSTAY_TEST_RELEASED_BINARY") else { return };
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
