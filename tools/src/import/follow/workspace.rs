//! What a follower keeps in `DIR/incomplete`, so that it can continue after its own restart.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use mainstay_engine::driver::disk::offline::STAGING_DIRECTORY;
use mainstay_net::atomic_file;

use crate::failure::Failure;
use crate::files::sync_parent;
use crate::keys::KeySource;
use crate::report::Losses;
use crate::staging::Staging;

/// Locked by the running follower. No other command leaves this file.
const LOCK: &str = "follow.lock";
/// The source's cluster id. It exists while the copy is whole up to some revision.
const SOURCE: &str = "source";
/// It exists while the copy is being moved into place.
const MOVING: &str = "moving";
/// What is moved then.
const MOVED: [&str; 5] = ["FORMAT", "LOCK", "member", "pki", "proxy"];
/// Where the copy is rewritten.
const NEXT: &str = "next";

/// Dropping it removes `DIR/incomplete`, unless that holds a copy.
pub(super) struct Workspace {
    directory: PathBuf,
    /// Taken by `complete`.
    staging: Option<Staging>,
    _lock: File,
}

impl Workspace {
    /// Continues what an earlier follower left in `target`, or begins in an empty directory.
    pub(super) fn open(
        target: &Path,
        keys: &KeySource,
        losses: &Losses,
    ) -> Result<Workspace, Failure> {
        let directory = target.join(STAGING_DIRECTORY);
        let path = directory.join(LOCK);
        let begun = if path.exists() { None } else { Some(Staging::begin(target, losses)?) };
        let lock = File::create(&path).map_err(Failure::file("creating", &path))?;
        match lock.try_lock() {
            Ok(()) => sync_parent(&path)?,
            Err(TryLockError::WouldBlock) => {
                return Err(Failure::other(format!(
                    "another import is following into {}; use --status or --finish without --follow",
                    target.display()
                )));
            }
            Err(TryLockError::Error(error)) => return Err(Failure::file("locking", &path)(error)),
        }
        let staging =
            Some(begun.unwrap_or_else(|| Staging::resume(target, losses)).with_keys(keys)?);
        let workspace = Workspace { directory, staging, _lock: lock };
        workspace.undo_move(target)?;
        Ok(workspace)
    }

    pub(super) fn staging(&self) -> &Staging {
        self.staging.as_ref().expect("only completing takes it")
    }

    /// The id of the cluster that was copied; `None` if there is no copy.
    pub(super) fn source(&self) -> Result<Option<u64>, Failure> {
        Ok(self.read(SOURCE)?.and_then(|id| u64::from_str_radix(id.trim(), 16).ok()))
    }

    /// Replaces the copy with the one that `write` makes. After a crash in between there is none.
    pub(super) fn replace_copy<T>(
        &self,
        cluster_id: u64,
        write: impl FnOnce() -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        remove(&self.directory.join(SOURCE))?;
        remove(&self.staging().data())?;
        let written = write()?;
        self.write(SOURCE, &format!("{cluster_id:x}\n"))?;
        Ok(written)
    }

    /// An unused path for a second data directory.
    pub(super) fn next(&self) -> Result<PathBuf, Failure> {
        let path = self.directory.join(NEXT);
        remove(&path).map(|()| path)
    }

    /// Moves the copy into place.
    pub(super) fn complete(&mut self) -> Result<(), Failure> {
        self.write(MOVING, "")?;
        self.staging.take().expect("completed once").complete()
    }

    /// Takes back what an interrupted `complete` has moved. It reported no success, so the source's
    /// clients may be running again.
    fn undo_move(&self, target: &Path) -> Result<(), Failure> {
        if self.read(MOVING)?.is_none() {
            return Ok(());
        }
        let data = self.staging().data();
        fs::create_dir_all(&data).map_err(Failure::file("creating", &data))?;
        for name in MOVED.into_iter().filter(|name| target.join(name).exists()) {
            let from = target.join(name);
            let to = data.join(name);
            fs::rename(&from, &to).map_err(Failure::file("moving", &from))?;
            sync_parent(&to).and_then(|()| sync_parent(&from))?;
        }
        remove(&self.directory.join(MOVING))
    }

    fn read(&self, name: &str) -> Result<Option<String>, Failure> {
        let path = self.directory.join(name);
        match fs::read_to_string(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            text => text.map(Some).map_err(Failure::file("reading", &path)),
        }
    }

    fn write(&self, name: &str, text: &str) -> Result<(), Failure> {
        let path = self.directory.join(name);
        atomic_file::replace(&path, text, 0o666, |_| Ok(()))
            .map_err(Failure::file("writing", &path))
    }
}

impl Drop for Workspace {
    fn drop(&mut self) {
        if self.directory.join(SOURCE).exists() {
            std::mem::forget(self.staging.take());
        }
    }
}

/// Durably removes a file or directory, if it exists.
pub(super) fn remove(path: &Path) -> Result<(), Failure> {
    match if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) } {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => {
            removed.map_err(Failure::file("removing", path)).and_then(|()| sync_parent(path))
        }
    }
}
