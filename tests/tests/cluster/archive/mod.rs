//! The WAL archive, point-in-time restore and `mainstayctl history`.

mod bucket;
mod choice;
mod credentials;
mod earlier_layouts;
mod faults;
mod histories;
mod keys;
mod model;
mod replaced;
mod restore;
mod retention;
mod room;
mod runbook;
mod s3;
mod undelete;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use mainstay_tests::migration::{StoreContents, look_at, refused, text, tool};
use mainstay_tests::process::{Directory, Mainstay, mainstayctl};
use serde_json::Value;

use crate::support::{files, wait_for};

/// A data directory and a backup directory.
struct Site {
    directory: Directory,
    data: PathBuf,
    backups: PathBuf,
}

impl Site {
    fn new() -> Site {
        let directory = Directory::new();
        let [data, backups] = ["data", "backups"].map(|name| directory.path().join(name));
        Site { directory, data, backups }
    }

    /// Starts a server with `start`, and waits until its archive has a backup.
    fn start_with(&self, start: fn(&Path, &[&str]) -> Mainstay, flags: &[&str]) -> Mainstay {
        let backup_dir = format!("--backup-dir={}", text(&self.backups));
        let server = start(&self.data, &[&["--backup-archive", &backup_dir], flags].concat());
        wait_until_archived(&server.etcd, 1);
        wait_for("the archive has a backup", || !self.files("base").is_empty());
        server
    }

    fn start(&self) -> Mainstay {
        self.start_with(Mainstay::store, &[])
    }

    /// The files with this extension in the backup directory, by name.
    fn files(&self, extension: &str) -> Vec<PathBuf> {
        let mut found = files(&self.backups);
        found.retain(|path| path.extension().is_some_and(|own| own == extension));
        found.sort();
        found
    }

    /// The versions of a key, as revisions and changes.
    fn history(&self, key: &str) -> Vec<(i64, String)> {
        let listed = printed(&["history", key, "--backup-dir", text(&self.backups), "-o", "json"]);
        let lines = listed.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        lines
            .map(|it| (it["revision"].as_i64().unwrap(), it["change"].as_str().unwrap().into()))
            .collect()
    }
}

/// Runs mainstayctl, and returns its standard output, or its errors if it fails.
fn attempt(arguments: &[&str]) -> Result<String, String> {
    let output = Command::new(mainstayctl()).args(arguments).output().unwrap();
    let [out, errors] =
        [output.stdout, output.stderr].map(|it| String::from_utf8_lossy(&it).into_owned());
    if output.status.success() { Ok(out) } else { Err(errors) }
}

#[track_caller]
fn printed(arguments: &[&str]) -> String {
    attempt(arguments).unwrap()
}

/// The ID of a running member's history.
fn history_of(address: &str) -> String {
    let page = mainstay_tests::http::get(address, "/metrics").body;
    let line = page.lines().find(|line| line.starts_with("mainstay_backup_history_info"));
    line.unwrap().split('"').nth(1).unwrap().to_owned()
}

fn metric(address: &str, name: &str) -> i64 {
    let page = mainstay_tests::http::get(address, "/metrics").body;
    let value =
        page.lines().find_map(|line| line.strip_prefix(&format!("mainstay_archive_{name} ")));
    value.unwrap().parse().unwrap()
}

#[track_caller]
fn wait_until_archived(address: &str, revision: i64) {
    wait_for("the revision is archived", || metric(address, "revision") >= revision);
}

/// Restores from `source` with its revisions, and starts a store on the result.
#[track_caller]
fn restored_server(source: &Path, target: &str) -> (Mainstay, Directory) {
    let directory = Directory::new();
    let data = text(directory.path());
    tool(&["restore", text(source), target, "--bump-revision=0", "--data-dir", data]);
    (Mainstay::store(directory.path(), &["--cores=1"]), directory)
}

#[track_caller]
fn restored(source: &Path, target: &str) -> StoreContents {
    look_at(&restored_server(source, target).0.etcd)
}

/// Asserts that a restore fails with all of `expected` in its error, and leaves nothing behind.
#[track_caller]
fn assert_refused(source: &Path, flags: &[&str], expected: &[&str]) {
    let directory = Directory::new();
    let data = directory.path().join("data");
    let error = refused(&[&["restore", text(source), "--data-dir", text(&data)], flags].concat());
    assert!(
        expected.iter().all(|part| error.contains(part)) && !data.exists(),
        "{flags:?}: {error}"
    );
}

fn to_revision(revision: i64) -> String {
    format!("--to-revision={revision}")
}

/// What `date` makes of a description, in RFC 3339.
fn date(description: &str, format: &str) -> String {
    let output = Command::new("date").args(["-u", "-d", description, format]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    files(directory).into_iter().map(|path| (path.clone(), fs::read(path).unwrap())).collect()
}

fn has_bytes(path: &Path, bytes: &[u8]) -> bool {
    fs::read(path).unwrap().windows(bytes.len()).any(|window| window == bytes)
}
