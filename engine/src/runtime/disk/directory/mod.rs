//! Creates and locks the data directory and checks its format.
//!
//! `FORMAT` holds the format number and the checksum salt. `LOCK` is flocked by the process that
//! uses the directory and holds its pid. The WAL is in `member/wal`.

pub(super) mod identity;
pub mod wal_dir;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use self::identity::{Identity, IdentityFile};
use super::error::DiskError;
use super::fs::{self, Access, File};
use super::offline::STAGING_DIRECTORY;
use super::recovery::Recovery;
use super::snapshot::SnapshotFolder;
use crate::log::replay::{Behind, Commitment};

/// The initial format: the WAL holds the complete state.
const FORMAT_LOG: u32 = 1;

/// The format with snapshots. The WAL may be truncated, so versions without snapshot support must
/// not open it.
pub(super) const FORMAT_SNAPSHOTS: u32 = 2;

/// The format of a cluster member: the WAL may hold uncommitted entries, overwritten entries and
/// membership changes. The newest supported format.
pub(super) const FORMAT_MEMBERS: u32 = 3;

const FORMAT_NEWEST: u32 = FORMAT_MEMBERS;

/// A data directory, locked exclusively for the lifetime of this value.
#[derive(Debug)]
pub struct DataDirectory {
    path: PathBuf,
    wal: PathBuf,
    salt: u64,
    /// The current format number.
    version: u32,
    /// Dropping the file releases the lock.
    _lock: File,
}

impl DataDirectory {
    /// Opens `path`, creating it if necessary.
    pub fn open(path: &Path) -> Result<DataDirectory, DiskError> {
        let wal = path.join("member").join("wal");
        if fs::exists(&path.join("member").join("snap").join("db")) {
            return Err(DiskError::ForeignDirectory { path: path.to_owned() });
        }
        if fs::exists(&path.join(STAGING_DIRECTORY)) {
            return Err(DiskError::Incomplete { path: path.to_owned() });
        }
        create_directories(&wal).map_err(DiskError::directory(path, "creating directories"))?;
        let lock = lock(path)?;
        let (version, salt) = read_or_create_format(path, &wal)?;
        Ok(DataDirectory { path: path.to_owned(), wal, salt, version, _lock: lock })
    }

    /// Starts WAL recovery from the first entry.
    pub fn recover(self, commitment: Commitment) -> Result<Recovery, DiskError> {
        self.recover_behind(commitment, Behind::default())
    }

    /// Starts WAL recovery after the snapshot position `behind`.
    pub fn recover_behind(
        self,
        commitment: Commitment,
        behind: Behind,
    ) -> Result<Recovery, DiskError> {
        Recovery::new(self, commitment, behind)
    }

    /// Opens the snapshot directory.
    pub fn snapshots(&self) -> Result<SnapshotFolder, DiskError> {
        let cluster_id = self.identity()?.map_or(0, |identity| identity.cluster_id);
        SnapshotFolder::open(&self.path, self.salt, cluster_id)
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

    pub(super) fn has_snapshots(&self) -> bool {
        self.version >= FORMAT_SNAPSHOTS
    }

    /// Whether the WAL belongs to a current or former cluster member.
    pub fn has_members(&self) -> bool {
        self.version >= FORMAT_MEMBERS
    }

    /// Durably raises the format to that of a cluster member.
    pub fn begin_to_have_members(&mut self) -> Result<(), DiskError> {
        if !self.has_members() {
            let failed = DiskError::directory(&self.path, "raising its format");
            raise_format(&self.path, self.salt, FORMAT_MEMBERS).map_err(failed)?;
            self.version = FORMAT_MEMBERS;
        }
        Ok(())
    }

    /// Whether the directory has never held data.
    pub fn is_fresh(&self) -> Result<bool, DiskError> {
        let failed = DiskError::directory(&self.path, "looking whether there is a log");
        let files = fs::list(&self.wal).map_err(&failed)?;
        Ok(files.is_empty() && self.version < FORMAT_SNAPSHOTS && self.identity()?.is_none())
    }

    /// Reads the member identity, if one was written.
    pub fn identity(&self) -> Result<Option<Identity>, DiskError> {
        identity::read(&self.path, self.salt)
    }

    /// Durably writes the member identity.
    pub fn write_identity(&self, identity: &Identity) -> Result<(), DiskError> {
        identity::write(&self.path, self.salt, identity)
    }

    pub(in crate::runtime) fn identity_file(&self) -> IdentityFile {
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

fn lock(path: &Path) -> Result<File, DiskError> {
    let failed = DiskError::directory(path, "opening the file LOCK in it");
    let name = path.join("LOCK");
    let file = fs::open(&name, Access { create: true, ..Access::WRITE }).map_err(&failed)?;
    if !file.try_lock(false).map_err(DiskError::directory(path, "locking the file LOCK in it"))? {
        // Best effort: the pid is only for the error message.
        let pid = fs::read_to_string(&name).ok().and_then(|holder| holder.trim().parse().ok());
        return Err(DiskError::Locked { path: path.to_owned(), pid });
    }
    file.set_length(0).map_err(&failed)?;
    file.write_all_at(format!("{}\n", std::process::id()).as_bytes(), 0).map_err(&failed)?;
    Ok(file)
}

/// Reads the salt of an existing data directory.
pub(super) fn read_salt(path: &Path) -> Result<u64, DiskError> {
    let file = path.join("FORMAT");
    let text = fs::read_to_string(&file)
        .map_err(DiskError::directory(path, "reading the file FORMAT in it"))?;
    parse_format(&file, &text).map(|(_, salt)| salt)
}

fn read_or_create_format(path: &Path, wal: &Path) -> Result<(u32, u64), DiskError> {
    let file = path.join("FORMAT");
    match fs::read_to_string(&file) {
        Ok(text) => parse_format(&file, &text),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let failed = DiskError::directory(path, "creating the file FORMAT in it");
            if !fs::list(wal).map_err(&failed)?.is_empty() {
                return Err(DiskError::BadFormat {
                    path: file,
                    reason: "the file is missing while there is a log".to_owned(),
                });
            }
            create_format(path, &file).map(|salt| (FORMAT_LOG, salt)).map_err(failed)
        }
        Err(error) => Err(DiskError::directory(path, "reading the file FORMAT in it")(error)),
    }
}

fn create_format(path: &Path, file: &Path) -> io::Result<u64> {
    // A killed process may have created the directory. The parent need not be readable.
    let _ = path.parent().map(fs::sync_directory);
    let salt = crate::runtime::random()?;
    fs::replace(file, format_text(FORMAT_LOG, salt).as_bytes())?;
    Ok(salt)
}

/// Durably raises the format to `version`, unless it is already at least that.
pub(super) fn raise_format(path: &Path, salt: u64, version: u32) -> io::Result<()> {
    // The WAL and the snapshots raise it from different threads.
    static RAISING: Mutex<()> = Mutex::new(());
    let _raising = RAISING.lock().unwrap_or_else(PoisonError::into_inner);
    let file = path.join("FORMAT");
    let text = fs::read_to_string(&file)?;
    if (version..=FORMAT_NEWEST).any(|version| text == format_text(version, salt)) {
        return Ok(());
    }
    fs::replace(&file, format_text(version, salt).as_bytes())
}

/// Whether the directory has the cluster member format. False if `FORMAT` is unreadable.
pub(super) fn has_members(path: &Path, salt: u64) -> bool {
    let text = fs::read_to_string(&path.join("FORMAT")).unwrap_or_default();
    (FORMAT_MEMBERS..=FORMAT_NEWEST).any(|version| text == format_text(version, salt))
}

/// Three text lines. The last is the checksum of the first two.
fn format_text(version: u32, salt: u64) -> String {
    let text = format!("mainstay-format {version}\nsalt {salt:016x}\n");
    let crc = crc32fast::hash(text.as_bytes());
    format!("{text}crc32 {crc:08x}\n")
}

/// Returns the format number and the salt.
fn parse_format(file: &Path, text: &str) -> Result<(u32, u64), DiskError> {
    let mut lines = text.lines();
    let version = lines
        .next()
        .and_then(|line| line.strip_prefix("mainstay-format "))
        .and_then(|version| version.parse::<u32>().ok());
    if let Some(found) = version.filter(|&found| found > FORMAT_NEWEST) {
        return Err(DiskError::NewerFormat {
            path: file.to_owned(),
            found,
            supported: FORMAT_NEWEST,
        });
    }
    let salt = lines
        .next()
        .and_then(|line| line.strip_prefix("salt "))
        .and_then(|salt| u64::from_str_radix(salt, 16).ok());
    match (version, salt) {
        (Some(version), Some(salt)) if text == format_text(version, salt) => Ok((version, salt)),
        _ => Err(DiskError::BadFormat {
            path: file.to_owned(),
            reason: "its lines or their checksum are wrong".to_owned(),
        }),
    }
}
