//! Creates and locks the data directory and checks its format.
//!
//! `FORMAT` holds the format number and the checksum salt. `LOCK` is flocked by the process that
//! uses the directory and holds its pid. The WAL is in `member/wal`.

pub(super) mod etcd;
pub(super) mod identity;
pub(super) mod set_aside;
pub mod wal_dir;

use std::io;
use std::path::{Path, PathBuf};

use self::identity::{Identity, IdentityFile};
use super::error::DiskError;
use super::format::{Contents, Density, DirectoryFormat, FormatFile};
use super::fs::{self, Access, File};
use super::offline::STAGING_DIRECTORY;
use super::recovery::Recovery;
use super::recovery::durable::DurableFile;
use super::snapshot::SnapshotFolder;
use crate::driver::disk::wal::segment_locks::await_earlier_writes;
use crate::log::replay::{Commitment, LogPosition};

pub(super) const FORMAT_SNAPSHOTS: Contents = Contents::Snapshots;
pub(super) const FORMAT_MEMBERS: Contents = Contents::Members;

/// A data directory, locked exclusively for the lifetime of this value.
#[derive(Debug)]
pub struct DataDirectory {
    path: PathBuf,
    wal: PathBuf,
    salt: u64,
    contents: Contents,
    format: DirectoryFormat,
    /// Dropping the file releases the lock.
    _lock: File,
}

impl DataDirectory {
    /// Opens `path`, creating it if necessary.
    pub fn open(path: &Path) -> Result<DataDirectory, DiskError> {
        let wal = path.join("member").join("wal");
        if etcd::holds_etcd_data(path) {
            return Err(DiskError::ForeignDirectory { path: path.to_owned() });
        }
        if fs::exists(&path.join(STAGING_DIRECTORY)) {
            return Err(DiskError::Incomplete { path: path.to_owned() });
        }
        create_directories(&wal).map_err(DiskError::directory(path, "creating directories"))?;
        let lock = lock(path)?;
        await_earlier_writes(&wal)?;
        etcd::set_database_aside(path)?;
        let file = read_or_create_format(path, &wal)?;
        let salt = file.salt;
        let contents = file.contents;
        let format = DirectoryFormat::new(path, file);
        Ok(DataDirectory { path: path.to_owned(), wal, salt, contents, format, _lock: lock })
    }

    /// Whether a start at `path` would begin without data. Changes nothing.
    pub fn is_unused(path: &Path) -> bool {
        let member = path.join("member");
        let has_no_wal = is_empty(&member.join("wal"))
            .unwrap_or_else(|error| error.kind() == io::ErrorKind::NotFound);
        has_no_wal
            && !fs::exists(&member.join("identity"))
            && !identity::has_marker(path, identity::Marker::HasLog)
    }

    /// Starts WAL recovery from the first entry.
    pub fn recover(self, commitment: Commitment) -> Result<Recovery, DiskError> {
        self.recover_after(commitment, LogPosition::default())
    }

    /// Starts WAL recovery after `snapshot_position`.
    pub fn recover_after(
        self,
        commitment: Commitment,
        snapshot_position: LogPosition,
    ) -> Result<Recovery, DiskError> {
        Recovery::new(self, commitment, snapshot_position)
    }

    pub(in crate::driver) fn wal_files(&self) -> super::WalFiles {
        let had_log = identity::has_marker(&self.path, identity::Marker::HasLog);
        super::WalFiles { wal: self.wal.clone(), salt: self.salt, contents: self.contents, had_log }
    }

    /// Opens the snapshot directory.
    pub fn snapshots(&self) -> Result<SnapshotFolder, DiskError> {
        let cluster_id = self.identity()?.map_or(0, |identity| identity.cluster_id);
        SnapshotFolder::open(&self.path, self.format(), self.salt, cluster_id)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn wal(&self) -> &Path {
        &self.wal
    }

    pub(super) fn salt(&self) -> u64 {
        self.salt
    }

    /// The switch to later formats.
    pub(in crate::driver) fn format(&self) -> DirectoryFormat {
        self.format.clone()
    }

    /// The record of the WAL's durable position.
    pub(in crate::driver) fn durable_file(&self) -> DurableFile {
        DurableFile::new(&self.wal, self.salt)
    }

    pub(super) fn has_snapshots(&self) -> bool {
        self.contents >= FORMAT_SNAPSHOTS
    }

    /// Whether the WAL belongs to a current or former cluster member.
    pub(crate) fn has_members(&self) -> bool {
        self.contents >= FORMAT_MEMBERS
    }

    /// Durably raises the format to that of a cluster member.
    pub(crate) fn begin_to_have_members(&mut self) -> Result<(), DiskError> {
        if !self.has_members() {
            let failed = DiskError::directory(&self.path, "raising its format");
            self.format.raise(FORMAT_MEMBERS).map_err(failed)?;
            self.contents = FORMAT_MEMBERS;
        }
        Ok(())
    }

    /// Whether the directory has never held data.
    pub(crate) fn is_fresh(&self) -> Result<bool, DiskError> {
        let failed = DiskError::directory(&self.path, "checking for a WAL");
        let is_empty = is_empty(&self.wal).map_err(failed)?;
        let had_log = identity::has_marker(&self.path, identity::Marker::HasLog);
        Ok(is_empty && !had_log && !self.has_snapshots() && self.identity()?.is_none())
    }

    /// Reads the member identity, if one was written.
    pub fn identity(&self) -> Result<Option<Identity>, DiskError> {
        identity::read(&self.path, self.salt)
    }

    /// Durably writes the member identity.
    pub fn write_identity(&self, identity: &Identity) -> Result<(), DiskError> {
        identity::write(&self.path, self.salt, identity)
    }

    pub(in crate::driver) fn identity_file(&self) -> IdentityFile {
        IdentityFile { root: self.path.clone(), salt: self.salt }
    }
}

/// Creates the WAL directory and its missing parents, then syncs them. Syncing last lets one file
/// system journal commit cover all of them.
fn create_directories(wal: &Path) -> io::Result<()> {
    let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !fs::is_directory(path);
    let missing: Vec<&Path> = wal.ancestors().take_while(is_missing).collect();
    for path in missing.iter().rev() {
        match fs::create_directory(path) {
            Err(error)
                if error.kind() == io::ErrorKind::AlreadyExists && fs::is_directory(path) => {}
            result => result?,
        }
    }
    // `wal`, `member` and the data directory are synced even if they existed: a process that was
    // killed may have left names in them that are not durable, and this one will rely on them.
    wal.ancestors().take((missing.len() + 1).max(3)).try_for_each(fs::sync_directory)
}

/// Whether the WAL directory has no file but the guard.
fn is_empty(wal: &Path) -> io::Result<bool> {
    Ok(fs::list(wal)?.iter().all(|path| etcd::is_guard(path)))
}

fn lock(path: &Path) -> Result<File, DiskError> {
    let failed = DiskError::directory(path, "opening its LOCK file");
    let name = path.join("LOCK");
    let file = fs::open(&name, Access { create: true, ..Access::WRITE }).map_err(&failed)?;
    if !file.try_lock(false).map_err(DiskError::directory(path, "locking its LOCK file"))? {
        // Best effort: the pid is only for the error message.
        let pid = fs::read_to_string(&name).ok().and_then(|holder| holder.trim().parse().ok());
        return Err(DiskError::Locked { path: path.to_owned(), pid });
    }
    let pid = format!("{}\n", std::process::id());
    match file.set_length(0).and_then(|()| file.write_all_at(pid.as_bytes(), 0)) {
        Err(error) if !fs::is_full(&error) => Err(failed(error)),
        _ => Ok(file),
    }
}

/// Reads the salt of an existing data directory.
pub(super) fn read_salt(path: &Path) -> Result<u64, DiskError> {
    Ok(read_format(path)?.salt)
}

pub(super) fn read_format(path: &Path) -> Result<FormatFile, DiskError> {
    let failed = DiskError::directory(path, "reading its FORMAT file");
    let missing = || failed(io::Error::from_raw_os_error(libc::ENOENT));
    FormatFile::read(path)?.ok_or_else(missing)
}

fn read_or_create_format(path: &Path, wal: &Path) -> Result<FormatFile, DiskError> {
    if let Some(file) = FormatFile::read(path)? {
        return Ok(file);
    }
    let failed = DiskError::directory(path, "creating its FORMAT file");
    if !is_empty(wal).map_err(&failed)? {
        return Err(DiskError::BadFormat {
            path: path.join("FORMAT"),
            reason: "the file is missing, although a WAL exists".to_owned(),
        });
    }
    // A killed process may have created the directory. The parent need not be readable.
    let _ = path.parent().map(fs::sync_directory);
    let salt = mainstay_runtime::random().map_err(&failed)?;
    let file = FormatFile { salt, contents: Contents::Log, density: Density::Padded };
    file.write(path).map_err(failed)?;
    Ok(file)
}

/// Whether the directory may hold what a cluster member writes. False if `FORMAT` is unreadable.
pub(super) fn has_members(path: &Path, salt: u64) -> bool {
    let file = FormatFile::read(path).ok().flatten();
    file.is_some_and(|file| file.salt == salt && file.contents == Contents::Members)
}
