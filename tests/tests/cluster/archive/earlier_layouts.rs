//! What earlier releases have left at a backup location.

use std::fs;
use std::path::Path;

use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Directory, Mainstay};

use super::{Site, assert_refused, printed, restored};
use crate::support::{copy_directory, files, put};

const LATEST: &str = "--to-revision=latest";

/// The cluster and the history of the fixture `archive-3`.
const CLUSTER: &str = "4243fb7e8197056f";
const HISTORY: &str = "d36f97d61c9ef273";

fn with_fixture(name: &str) -> Site {
    let site = Site::new();
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures");
    copy_directory(&fixtures.join(name), &site.backups);
    site
}

#[test]
fn a_marker_is_not_taken_for_an_archive() {
    let site = with_fixture("archive-3");
    let marker = site.backups.join(format!("archive-{CLUSTER}-{HISTORY}-0"));
    fs::create_dir(&marker).unwrap();
    fs::write(marker.join("0000000000000000.wal"), b"MSTYARCH\x03\0\0\0").unwrap();
    assert!(!printed(&["archive", text(&site.backups)]).contains("-0:"));
    assert_eq!(restored(&site.backups, LATEST).revision, 7);
}

#[test]
fn data_that_a_rollback_to_a_disk_snapshot_has_abandoned_is_not_the_latest() {
    let site = with_fixture("archive-3");
    let abandoned = format!("mainstay-{CLUSTER}-20270101T025554Z-{HISTORY}.db.zst");
    let later = format!("mainstay-{CLUSTER}-20270101T025654Z.db.zst");
    fs::copy(site.backups.join(abandoned), site.backups.join(&later)).unwrap();
    let record = format!("histories/{HISTORY}_0_verified_{later}.record");
    fs::write(site.backups.join(record), "\n").unwrap();
    assert_refused(&site.backups, &[LATEST], &["has a lower revision"]);
}

#[test]
fn archives_of_layout_2_in_which_a_member_repeats_entries_are_refused() {
    let site = with_fixture("archive-2");
    let archive =
        |number| site.backups.join(format!("archive-cdf818194e3a8c32-8e9e05c52164694d-{number}"));
    copy_directory(&archive(1), &archive(2));
    assert_refused(&site.backups, &[LATEST], &["different histories"]);
    assert_eq!(restored(&archive(1), LATEST).revision, 7);
}

#[test]
fn settings_in_a_backup_of_layout_2_come_with_a_warning() {
    let site = Site::new();
    let data = Directory::new();
    let flags = ["--backup-dir", text(&site.backups), "--backup-interval=2s"];
    let server = Mainstay::store(&site.data, &flags);
    let settings = r#"{"format": 1, "flags": {}, "others": []}"#;
    let revision = put(&server.etcd, "/mainstay/settings/1", settings);
    server.wait_for_log(&format!("backup of revision {revision} "));
    assert!(server.stop().success());

    // The names of layout 2 lack the history.
    let backup = site.files("db").remove(0);
    let ending = format!("-{}", text(&backup).rsplit('-').next().unwrap());
    for path in files(&site.backups) {
        fs::rename(&path, text(&path).replace(&ending, ".db")).unwrap();
    }
    let report = tool(&["restore", text(&site.backups), "--data-dir", text(data.path())]);
    assert!(report.contains("does not record changes to settings"), "{report}");
}
