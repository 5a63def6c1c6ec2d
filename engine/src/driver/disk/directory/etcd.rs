//! Keeps etcd out of this server's directories, and recognizes etcd's own.
//!
//! etcd takes a WAL directory without a file `*.wal` for that of a new member, deletes it and serves
//! an empty store. Two guard files prevent that:
//!
//! * [`ROOT_GUARD`] makes the program `etcd` exit before it touches anything, whatever its
//!   `--wal-dir`: it refuses a data directory that has both `member` and `proxy`.
//! * [`WAL_GUARD`] stops an etcd that is embedded in another program, or that shares only the WAL
//!   directory. It finds a log that it cannot open, but only after creating `member/snap/db`.
//!
//! They hold no data, and earlier releases ignore them, so they do not change the format number.

use std::io;
use std::path::{Path, PathBuf};

use mainstay_runtime::shell::quoted;

use crate::driver::disk::error::DiskError;
use crate::driver::disk::fs::{self, Access};

const ROOT_GUARD: &str = "proxy";
const ROOT_GUARD_TEXT: &str = "\
This directory belongs to Mainstay. This file keeps etcd from starting on it, which would lose the data.
To move the data to etcd, run `mainstayctl export`, and restore the result into another directory.
";

/// etcd logs this name when it exits.
const WAL_GUARD: &str = "this-directory-belongs-to-mainstay.wal";

/// Creates the guard files that `data_dir` lacks. Call it once the WAL exists: earlier releases take
/// any file in `member/wal` for data.
pub fn place_guards(data_dir: &Path) -> Result<(), DiskError> {
    let place = |directory: &Path, name: &str, text: &str| -> io::Result<()> {
        let path = directory.join(name);
        if fs::exists(&path) {
            return Ok(());
        }
        // Only the name has to be durable.
        fs::open(&path, Access::CREATE)?.write_all_at(text.as_bytes(), 0)?;
        fs::sync_directory(directory)
    };
    place(&wal(data_dir), WAL_GUARD, "")
        .and_then(|()| place(data_dir, ROOT_GUARD, ROOT_GUARD_TEXT))
        .map_err(DiskError::directory(data_dir, "writing the files that keep etcd out"))
}

pub(super) fn is_guard(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name == WAL_GUARD)
}

/// Whether `data_dir` holds an etcd's data: its log, or its database and no log of this server.
pub(super) fn holds_etcd_data(data_dir: &Path) -> bool {
    let files = fs::list(&wal(data_dir)).unwrap_or_default();
    let has_file = |extension: &str| {
        let mut others = files.iter().filter(|path| !is_guard(path));
        others.any(|path| path.extension().is_some_and(|found| found == extension))
    };
    has_file("wal") || (fs::exists(&database(data_dir)) && !has_file("log"))
}

/// Renames the database that an etcd created before the guard stopped it, because earlier releases
/// refuse a directory with that file. It is kept, since somebody may have copied data there.
pub(super) fn set_database_aside(data_dir: &Path) -> Result<(), DiskError> {
    let database = database(data_dir);
    if !fs::exists(&database) {
        return Ok(());
    }
    let mut names = (1_u32..).map(|number| data_dir.join(format!("member/etcd-{number}.db")));
    let unused = names.find(|name| !fs::exists(name)).expect("a directory has fewer files");
    fs::rename(&database, &unused)
        .map_err(DiskError::directory(data_dir, "moving member/snap/db away"))?;
    tracing::warn!(
        "{} is a database of etcd, probably from an attempt to start etcd here. It is not served, \
         and was moved to {}. Delete it, unless it has data for `mainstayctl import --from`",
        database.display(),
        unused.display()
    );
    Ok(())
}

/// The command that imports etcd's directory `path`, and the flag that then serves the result.
pub(in crate::driver::disk) fn import_advice(path: &Path) -> String {
    let from = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let from: PathBuf = from.components().collect();
    let to = quoted(from.with_added_extension("mainstay"));
    let from = quoted(&from);
    format!(
        "run `mainstayctl import --from {from} --data-dir {to}`, which leaves etcd's files as they \
         are, and start with --data-dir {to}"
    )
}

fn wal(data_dir: &Path) -> PathBuf {
    data_dir.join("member").join("wal")
}

fn database(data_dir: &Path) -> PathBuf {
    data_dir.join("member").join("snap").join("db")
}
