//! Atomic file writes for certificates and keys.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use super::PkiError;

/// Permissions of keys.
pub(super) const SECRET: u32 = 0o600;
/// Permissions of certificates.
pub(super) const PUBLIC: u32 = 0o644;

pub(super) fn create_directory(path: &Path) -> Result<(), PkiError> {
    DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(|error| at(path, error))
}

/// The file's text, or `None` if it does not exist.
pub(super) fn read(path: &Path) -> Result<Option<String>, PkiError> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(at(path, error)),
    }
}

/// The content of a file that must exist.
pub(super) fn read_bytes(path: &Path) -> Result<Vec<u8>, PkiError> {
    fs::read(path).map_err(|error| at(path, error))
}

/// Writes a temporary file, syncs and renames it, so that a crash leaves either the old or the new
/// file.
pub(super) fn write(path: &Path, content: &str, mode: u32) -> Result<(), PkiError> {
    let written = write_temporary(path, content, mode).and_then(|(file, write_temporary)| {
        file.sync_all()?;
        fs::rename(write_temporary, path)?;
        path.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all())
    });
    written.map_err(|error| at(path, error))
}

/// Writes without syncing, for files that every start validates and regenerates if necessary.
pub(super) fn write_derived(path: &Path, content: &str, mode: u32) -> Result<(), PkiError> {
    let written = write_temporary(path, content, mode)
        .and_then(|(_, write_temporary)| fs::rename(write_temporary, path));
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

fn write_temporary(path: &Path, content: &str, mode: u32) -> io::Result<(File, PathBuf)> {
    let mut temporary = path.as_os_str().to_owned();
    temporary.push(".new");
    // A temporary file left by a crash may have different permissions.
    match fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&temporary)?;
    file.write_all(content.as_bytes())?;
    Ok((file, temporary.into()))
}

fn at(path: &Path, error: io::Error) -> PkiError {
    PkiError::File { path: path.to_owned(), error }
}
