//! Atomic file writes for certificates and keys.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, fchown};
use std::path::Path;

use mainstay_net::atomic_file::{replace, sync_parent, write_temporary};

use super::PkiError;

/// Permissions of keys.
pub(super) const SECRET: u32 = 0o600;
/// Permissions of certificates.
pub(super) const PUBLIC: u32 = 0o644;

pub(super) fn create_directory(path: &Path) -> Result<(), PkiError> {
    DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(|error| at(path, error))
}

/// Like [`create_directory`], for a directory within a data directory.
pub(super) fn create_subdirectory(path: &Path) -> Result<(), PkiError> {
    if path.is_dir() {
        return Ok(());
    }
    create_directory(path)?;
    let created = File::open(path).and_then(|directory| inherit_owner(&directory, path));
    created.and_then(|()| sync_parent(path)).map_err(|error| at(path, error))
}

/// Locks a directory against other users of this function until the result is dropped.
pub(super) fn lock(directory: &Path) -> Result<File, PkiError> {
    let file = File::open(directory).map_err(|error| at(directory, error))?;
    // Some network file systems cannot lock a directory. That must not keep a server from starting.
    let _unsupported = file.lock();
    Ok(file)
}

/// Removes a file if it exists.
pub(super) fn remove(path: &Path) -> Result<(), PkiError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| sync_parent(path)).map_err(|error| at(path, error)),
    }
}

/// The file's text, or `None` if it does not exist.
pub(super) fn read(path: &Path) -> Result<Option<String>, PkiError> {
    match mainstay_text::read_ascii(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(at(path, error)),
    }
}

/// The content of a file that must exist.
pub(super) fn read_bytes(path: &Path) -> Result<Vec<u8>, PkiError> {
    mainstay_text::read_ascii(path).map(String::into_bytes).map_err(|error| at(path, error))
}

/// Writes a temporary file, syncs and renames it, so that a crash leaves either the old or the new
/// file.
pub(super) fn write(path: &Path, content: &str, mode: u32) -> Result<(), PkiError> {
    let written = replace(path, content, mode, |file| inherit_owner(file, path));
    written.map_err(|error| at(path, error))
}

/// Writes without syncing, for files that every start validates and regenerates if necessary.
pub(super) fn write_derived(path: &Path, content: &str, mode: u32) -> Result<(), PkiError> {
    let written = write_temporary(path, content, mode, |file| inherit_owner(file, path))
        .and_then(|(_, temporary)| fs::rename(temporary, path));
    written.map_err(|error| at(path, error))
}

/// Reads a file written by [`write_derived`]. Also returns `None` if a power loss left invalid
/// UTF-8.
pub(super) fn read_derived(path: &Path) -> Result<Option<String>, PkiError> {
    match read(path) {
        Err(PkiError::File { error, .. }) if error.kind() == io::ErrorKind::InvalidData => Ok(None),
        read => read,
    }
}

/// `sudo mainstayctl` must leave files that the server's user can read.
fn inherit_owner(file: &File, path: &Path) -> io::Result<()> {
    if let Some(directory) = path.parent().and_then(|directory| directory.metadata().ok())
        && file.metadata()?.uid() == 0
        && directory.uid() != 0
    {
        let _not_permitted = fchown(file, Some(directory.uid()), Some(directory.gid()));
    }
    Ok(())
}

fn at(path: &Path, error: io::Error) -> PkiError {
    PkiError::File { path: path.to_owned(), error }
}
