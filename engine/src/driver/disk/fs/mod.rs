//! The file interface beneath the WAL, recovery, snapshots and history lookups.
//!
//! A path belongs to the operating system, unless the thread runs a simulated process. The
//! io_uring WAL writer uses the same files, through [`FileHandle::os_file`].

mod last_reference;
mod os;

use std::fmt::Debug;
use std::io;
use std::path::{Path, PathBuf};

pub(super) use self::last_reference::is_last_reference;
use crate::driver::simulated;

/// How a file is opened.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Access {
    pub write: bool,
    /// Create the file if it is missing, readable only by its owner.
    pub create: bool,
    pub truncate: bool,
    /// O_DIRECT: bypass the page cache.
    pub direct: bool,
    /// O_DSYNC: a write returns once it is durable.
    pub synced: bool,
    /// A file that is created will be overwritten, which is to need no more space.
    pub in_place: bool,
}

impl Access {
    pub(super) const READ: Access = Access {
        write: false,
        create: false,
        truncate: false,
        direct: false,
        synced: false,
        in_place: false,
    };
    pub(super) const WRITE: Access = Access { write: true, ..Access::READ };
    pub(super) const CREATE: Access = Access { create: true, truncate: true, ..Access::WRITE };
}

/// What is known of a file or directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Metadata {
    pub length: u64,
    pub is_directory: bool,
    /// Distinguishes a file from an earlier one of the same name.
    pub inode: u64,
}

/// Operations on names. They are durable only after [`sync_directory`](FileSystem::sync_directory).
pub trait FileSystem {
    fn open(&self, path: &Path, access: Access) -> io::Result<Box<dyn FileHandle>>;
    fn metadata(&self, path: &Path) -> io::Result<Metadata>;
    fn list(&self, directory: &Path) -> io::Result<Vec<PathBuf>>;
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Swaps two files in one step. Fails with `Unsupported` where the file system cannot.
    fn exchange(&self, _first: &Path, _second: &Path) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
    fn remove_file(&self, path: &Path) -> io::Result<()>;
    fn create_directory(&self, path: &Path) -> io::Result<()>;
    fn sync_directory(&self, path: &Path) -> io::Result<()>;
    fn free_bytes(&self, directory: &Path) -> io::Result<u64>;
}

/// An open file, usable from several threads at once. It stays readable after its name is removed.
pub(super) type File = Box<dyn FileHandle>;

/// Operations on contents. They are durable only after a sync, unless the file was opened synced.
pub trait FileHandle: Debug + Send + Sync {
    fn length(&self) -> io::Result<u64>;
    fn set_length(&self, length: u64) -> io::Result<()>;
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
    fn sync_data(&self) -> io::Result<()>;
    fn sync_all(&self) -> io::Result<()>;
    /// Takes a lock that lasts as long as the handle. Returns false if another one conflicts.
    fn try_lock(&self, shared: bool) -> io::Result<bool>;
    /// Releases the lock early.
    fn unlock(&self) {}
    /// Hints that a range will be read soon.
    fn read_ahead(&self, _offset: u64, _bytes: u64) {}
    /// The operating system's file, unless this one is simulated.
    fn os_file(&self) -> Option<&std::fs::File> {
        None
    }
}

fn on<T>(operation: impl FnOnce(&dyn FileSystem) -> T) -> T {
    match simulated::host() {
        Some(host) => operation(host.file_system()),
        None => operation(&os::Os),
    }
}

pub(super) fn open(path: &Path, access: Access) -> io::Result<File> {
    on(|system| system.open(path, access))
}

pub(super) fn metadata(path: &Path) -> io::Result<Metadata> {
    on(|system| system.metadata(path))
}

pub(super) fn exists(path: &Path) -> bool {
    metadata(path).is_ok()
}

pub(super) fn is_directory(path: &Path) -> bool {
    metadata(path).is_ok_and(|found| found.is_directory)
}

/// The paths in a directory, in no particular order.
pub(super) fn list(directory: &Path) -> io::Result<Vec<PathBuf>> {
    on(|system| system.list(directory))
}

/// What `parse` makes of the names in a directory that it accepts, in ascending order.
pub(super) fn list_numbered(
    directory: &Path,
    parse: fn(&str) -> Option<u64>,
) -> io::Result<Vec<u64>> {
    let number = |path: &PathBuf| parse(path.file_name()?.to_str()?);
    let mut numbers: Vec<u64> = list(directory)?.iter().filter_map(number).collect();
    numbers.sort_unstable();
    Ok(numbers)
}

pub(super) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    on(|system| system.rename(from, to))
}

pub(super) fn exchange(first: &Path, second: &Path) -> io::Result<()> {
    on(|system| system.exchange(first, second))
}

pub(super) fn remove_file(path: &Path) -> io::Result<()> {
    on(|system| system.remove_file(path))
}

/// Creates one directory, accessible only to its owner.
pub(super) fn create_directory(path: &Path) -> io::Result<()> {
    on(|system| system.create_directory(path))
}

/// Makes the entries of a directory durable.
pub(super) fn sync_directory(path: &Path) -> io::Result<()> {
    on(|system| system.sync_directory(path))
}

/// Bytes available to an unprivileged user on the file system of `directory`.
pub(super) fn free_bytes(directory: &Path) -> io::Result<u64> {
    on(|system| system.free_bytes(directory))
}

/// Whether an operation has failed for lack of space or quota.
pub(super) fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// Reads a small file.
pub(super) fn read(path: &Path) -> io::Result<Vec<u8>> {
    let file = open(path, Access::READ)?;
    let mut bytes = vec![0; file.length()? as usize];
    file.read_exact_at(&mut bytes, 0)?;
    Ok(bytes)
}

pub(super) fn read_to_string(path: &Path) -> io::Result<String> {
    String::from_utf8(read(path)?)
        .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Replaces a small file atomically and durably, by way of `NAME.tmp`.
pub(super) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let draft = path.with_extension("tmp");
    let file = open(&draft, Access::CREATE)?;
    file.write_all_at(bytes, 0)?;
    file.sync_all()?;
    rename(&draft, path)?;
    sync_directory(path.parent().unwrap_or(Path::new("")))
}
