//! Backups and logs never stop the store.

use std::fs;

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::SmallDisk;
use mainstay_tests::migration::{refused, text};
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::json;

use super::Site;
use crate::support::{noise, put, try_put, wait_for};

const LEFT: &str = "of its disk are left to the store";

fn disk(what: &str, mebibytes: u64) -> Option<SmallDisk> {
    SmallDisk::new(mebibytes << 20).map_err(|reason| mainstay_tests::skip(what, reason)).ok()
}

fn write_mebibytes(server: &Mainstay, count: usize) {
    let value = noise(1 << 20);
    (0..count).for_each(|number| _ = put(&server.etcd, &number.to_string(), &value));
}

#[test]
fn backups_leave_the_store_its_room_and_expire_while_they_fail() {
    let Some(disk) = disk("backups on the store's disk", 500) else { return };
    let site = Site {
        data: disk.path().join("data"),
        backups: disk.path().join("backups"),
        ..Site::new()
    };
    let backup_dir = format!("--backup-dir={}", text(&site.backups));
    let server = Mainstay::store(&site.data, &[&backup_dir, "--backup-interval=1s"]);
    write_mebibytes(&server, 20);
    server.wait_for_log(LEFT);
    let count = site.files("db").len();
    assert!(count > 2, "{count} backups");
    try_put(&server.etcd, "key", "value").unwrap();
    let manual = disk.path().join("manual.db");
    let error = refused(&[
        "backup",
        "--endpoints",
        &server.etcd,
        "--data-dir",
        text(&site.data),
        text(&manual),
    ]);
    assert!(error.contains(LEFT) && !manual.exists(), "{error}");
    assert!(server.stop().success());

    disk.fill();
    let _server = Mainstay::store(&site.data, &[&backup_dir, "--backup-retention=1"]);
    wait_for("the expired backups are deleted", || site.files("db").len() == 1);
}

#[test]
fn the_audit_log_leaves_the_store_its_room() {
    let Some(disk) = disk("an audit log on the store's disk", 300) else { return };
    let [data, policy, log] = ["data", "policy", "audit.log"].map(|name| disk.path().join(name));
    let rules = json!({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "RequestResponse"}]});
    fs::write(&policy, rules.to_string()).unwrap();
    let flags = [
        format!("--audit-policy-file={}", text(&policy)),
        format!("--audit-log-path={}", text(&log)),
    ];
    let server = Mainstay::serve(&data, &[&flags[0], &flags[1], "--audit-log-maxsize=0"]);
    let api = ApiServer::of(&server, &data);
    let maps = "/api/v1/namespaces/default/configmaps";
    let map = json!({"metadata": {"generateName": "a"}, "data": {"a": "x".repeat(900_000)}});
    for _ in 0..200 {
        api.post(&format!("{maps}?dryRun=All"), &map);
    }
    server.wait_for_log(LEFT);
    assert_eq!(api.post(maps, &map).status, 201);
    assert!(server.stop().success());

    let strict = "--audit-log-mode=blocking-strict";
    let server = Mainstay::serve(&data, &[&flags[0], &flags[1], "--audit-log-maxsize=0", strict]);
    assert_eq!(ApiServer::of(&server, &data).post(maps, &map).status, 201);
    assert!(server.stop().success());

    let rotated = disk.path().join("audit-2001-01-01T00-00-00.000.log");
    fs::rename(&log, &rotated).unwrap();
    fs::write(disk.path().join("audit-2002-01-01T00-00-00.000.log"), "").unwrap();
    let server = Mainstay::serve(&data, &[&flags[0], &flags[1], "--audit-log-maxbackup=1"]);
    wait_for("the expired file is deleted", || {
        ApiServer::of(&server, &data).post(&format!("{maps}?dryRun=All"), &map);
        !rotated.exists()
    });
}

#[test]
fn a_server_serves_without_its_backup_folder_and_uses_it_once_it_can() {
    let directory = Directory::new();
    let obstacle = directory.path().join("mount");
    let data = directory.path().join("data");
    fs::write(&obstacle, "").unwrap();
    let backup_dir = format!("--backup-dir={}/backups", text(&obstacle));
    let server = Mainstay::store(&data, &[&backup_dir, "--backup-archive", "--backup-interval=1s"]);
    server.wait_for_log("backups failed");
    try_put(&server.etcd, "key", "value").unwrap();
    let page = mainstay_tests::http::get(&server.etcd, "/metrics").body;
    // With these two, `MainstayBackupOverdue` fires.
    for line in
        ["mainstay_backup_interval_seconds 1", "mainstay_backup_last_success_timestamp_seconds 0"]
    {
        assert!(page.lines().any(|found| found == line), "{line}");
    }
    fs::remove_file(&obstacle).unwrap();
    server.wait_for_log("backup of revision");
}
