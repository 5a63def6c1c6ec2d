//! `--wal-dir`: keeps the log on another disk, behind the symbolic link `member/wal`.
//!
//! The link records the choice in the data directory, so the offline tools find the log without a
//! flag, and a start without the flag cannot begin an empty log.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, symlink};
use std::path::Path;

/// Makes `DATA_DIR/member/wal` a link to `wal_dir`, or checks that it is one. Never moves data.
pub fn link(data_dir: &Path, wal_dir: &Path) -> Result<(), String> {
    try_link(data_dir, wal_dir).map_err(|error| format!("--wal-dir {}: {error}", wal_dir.display()))
}

fn try_link(data_dir: &Path, wal_dir: &Path) -> io::Result<()> {
    let member = data_dir.join("member");
    let link = member.join("wal");
    // The store refuses a directory of etcd, with instructions.
    if super::etcd::holds_etcd_data(data_dir) {
        return Ok(());
    }
    let is_link = link.is_symlink();
    match (link.canonicalize(), wal_dir.canonicalize()) {
        (Ok(current), Ok(requested)) if current == requested => return Ok(()),
        (Err(_), _) if is_link => {
            return Err(io::Error::other(format!(
                "this member's log was in {}, which is missing. Is its disk mounted?",
                fs::read_link(&link)?.display()
            )));
        }
        (Ok(current), _) if is_link || !is_empty(&current)? => {
            return Err(io::Error::other(format!(
                "this member's log is in {}. To relocate it, move that directory to {} and make {} \
                 a symbolic link to it",
                current.display(),
                wal_dir.display(),
                link.display(),
            )));
        }
        _ => {}
    }
    let create = |path| DirBuilder::new().recursive(true).mode(0o700).create(path);
    create(wal_dir)?;
    let target = wal_dir.canonicalize()?;
    if !is_empty(&target)? {
        return Err(io::Error::other(
            "the directory is not empty and does not belong to this data directory. For a mount \
             point, name a subdirectory",
        ));
    }
    create(&member)?;
    let member = member.canonicalize()?;
    if member.starts_with(&target) {
        return Err(io::Error::other("the directory must not contain the data directory"));
    }
    if target == member.join("wal") {
        return Ok(());
    }
    if link.is_dir() {
        fs::remove_dir(&link)?;
    }
    symlink(&target, &link)?;
    // Both paths may consist of directories that were only just created. An ancestor that cannot
    // be opened is not one of those.
    for directory in target.ancestors().chain(member.ancestors()) {
        if let Ok(directory) = File::open(directory) {
            directory.sync_all().or_else(|error| match error.kind() {
                io::ErrorKind::InvalidInput | io::ErrorKind::ReadOnlyFilesystem => Ok(()),
                _ => Err(error),
            })?;
        }
    }
    Ok(())
}

fn is_empty(directory: &Path) -> io::Result<bool> {
    Ok(fs::read_dir(directory)?.next().is_none())
}
