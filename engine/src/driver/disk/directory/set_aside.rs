//! Sets a member's damaged WAL and snapshots aside, so that it can start empty and get the data
//! from its peers.
//!
//! Each file gets the suffix `.damaged` where it is, since the WAL may be on another file system.
//! The marker `member/rejoining` exists meanwhile, so that a start after a crash finishes the work.

use std::io;
use std::path::{Path, PathBuf};

use super::identity::{Marker, clear_marker};
use super::{DataDirectory, etcd};
use crate::driver::disk::error::DiskError;
use crate::driver::disk::format::{Contents, DirectoryFormat, FormatFile};
use crate::driver::disk::fs::{self, sync_directory};

const EXTENSION: &str = "damaged";

fn marker(root: &Path) -> PathBuf {
    root.join("member").join("rejoining")
}

fn folders(root: &Path) -> impl Iterator<Item = PathBuf> {
    let folders = ["wal", "snap"].map(|name| root.join("member").join(name));
    folders.into_iter().filter(|folder| fs::is_directory(folder))
}

fn is_set_aside(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == EXTENSION)
}

impl DataDirectory {
    /// Sets the WAL and the snapshots aside. The identity must have a new incarnation already.
    pub(in crate::driver) fn set_data_aside(self) -> Result<DataDirectory, DiskError> {
        let failed = DiskError::directory(self.path(), "writing member/rejoining");
        fs::replace(&marker(self.path()), b"").map_err(failed)?;
        self.finish_setting_aside()
    }

    /// Finishes [`set_data_aside`](Self::set_data_aside), if it was begun.
    pub(in crate::driver) fn finish_setting_aside(self) -> Result<DataDirectory, DiskError> {
        let root = self.path().to_owned();
        if !fs::exists(&marker(&root)) {
            return Ok(self);
        }
        let failed = DiskError::directory(&root, "setting the damaged files aside");
        rename_all(&root, &self.format()).map_err(failed)?;
        drop(self);
        DataDirectory::open(&root)
    }
}

fn rename_all(root: &Path, format: &DirectoryFormat) -> io::Result<()> {
    for folder in folders(root) {
        for path in fs::list(&folder)? {
            if !is_set_aside(&path) && !etcd::is_guard(&path) && !fs::is_directory(&path) {
                fs::rename(&path, &path.with_added_extension(EXTENSION))?;
            }
        }
        sync_directory(&folder)?;
    }
    clear_marker(root, Marker::HasLog)?;
    // Any other contents promise a WAL.
    format.update(|file| FormatFile { contents: Contents::Log, ..file })?;
    sync_directory(root)?;
    fs::remove_file(&marker(root))?;
    sync_directory(&root.join("member"))
}

/// Files that were set aside.
#[derive(Debug, Clone)]
pub(in crate::driver) struct SetAside(Vec<PathBuf>);

impl SetAside {
    /// Those of the data directory `root`, if it has any.
    pub(in crate::driver) fn find(root: &Path) -> Option<SetAside> {
        let paths = folders(root).filter_map(|folder| fs::list(&folder).ok()).flatten();
        let paths: Vec<PathBuf> = paths.filter(|path| is_set_aside(path)).collect();
        (!paths.is_empty()).then_some(SetAside(paths))
    }

    /// Deletes them. An operator may have done so already.
    pub(in crate::driver) fn delete(&self) -> io::Result<()> {
        self.0.iter().try_for_each(|path| match fs::remove_file(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result,
        })
    }
}
