//! Opens an etcd database from a file, a data directory or a server.

use std::fs::TryLockError;
use std::path::{Path, PathBuf};

use mainstay_backup::location::Object;
use mainstay_bbolt::keys::Keys;
use mainstay_bbolt::reader::{FileSource, Source};

use crate::failure::Failure;
use crate::files::{SUM_BYTES, check_sum, has_sum};
use crate::remote::{self, Access};
use crate::staging::Staging;

/// The database and the WAL in an etcd's data directory.
const IN_DIRECTORY: &str = "member/snap/db";
const WAL: &str = "member/wal";

/// A database file that is open.
pub(crate) struct Database {
    pub(super) path: PathBuf,
    pub(crate) source: FileSource,
    /// The folder with the WAL, if the database is in an etcd's data directory.
    pub(super) wal: Option<PathBuf>,
}

/// How a database file is read.
#[derive(Clone, Copy, Default)]
pub(crate) struct Reading<'a> {
    pub(crate) skip_hash_check: bool,
    /// The folder for a copy of one that is remote, compressed or encrypted.
    pub(crate) scratch: Option<&'a Path>,
}

impl Database {
    /// A snapshot file, a database file, or that of an etcd's data directory.
    pub(super) fn find(file: &Object, reading: Reading<'_>) -> Result<Database, Failure> {
        if let Some(path) = file.local().filter(|path| path.is_dir()) {
            return Database::of_directory(path);
        }
        if let Some(path) = file.local().and_then(|path| path.canonicalize().ok())
            && path.ends_with(IN_DIRECTORY)
            && let Some(directory) = path.ancestors().nth(3).filter(|it| it.join(WAL).exists())
        {
            return Database::of_directory(directory);
        }
        let database = Database::open(file, reading.scratch)?;
        if has_sum(database.source.length()) && !reading.skip_hash_check {
            check_sum(&database.path, &database.source)?;
        }
        Ok(database)
    }

    /// A backup file. Unlike a database that was copied from an etcd, it must have a checksum.
    pub(crate) fn of_backup(file: &Object, reading: Reading<'_>) -> Result<Database, Failure> {
        let database = Database::find(file, reading)?;
        if !has_sum(database.source.length()) && !reading.skip_hash_check {
            return Err(Failure::other(format!(
                "{}: snapshot missing hash but --skip-hash-check=false: the file is truncated, or \
                 is not a backup",
                database.path.display()
            )));
        }
        Ok(database)
    }

    /// The keys that a backup has after its database.
    pub(crate) fn keys(&self) -> Result<Keys, Failure> {
        let length = self.source.length();
        if !has_sum(length) {
            return Ok(Keys::default());
        }
        Keys::decode(&self.source, length - SUM_BYTES).map_err(Failure::file("reading", &self.path))
    }

    /// Downloads a running server's database.
    pub(super) fn fetch(
        endpoint: &str,
        access: &Access,
        staging: &Staging,
    ) -> Result<Database, Failure> {
        let path = staging.scratch();
        remote::everything(endpoint, access, &path, &staging.losses)?;
        Database::open(&(&path).into(), None)
    }

    fn of_directory(directory: &Path) -> Result<Database, Failure> {
        let path = directory.join(IN_DIRECTORY);
        if !path.is_file() {
            return Err(Failure::other(format!(
                "{} is not an etcd data directory: it has no {IN_DIRECTORY}",
                directory.display()
            )));
        }
        let database = Database::open(&(&path).into(), None)?;
        Ok(Database { wal: Some(directory.join(WAL)), ..database })
    }

    fn open(file: &Object, scratch: Option<&Path>) -> Result<Database, Failure> {
        let path = PathBuf::from(file.to_string());
        let file = crate::location::open_unpacked(file, scratch)
            .map_err(Failure::file("opening", &path))?;
        match file.try_lock_shared() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                return Err(Failure::other(format!(
                    "{} is in use by a running etcd: stop it, or give its address with \
                     --endpoints instead",
                    path.display()
                )));
            }
            Err(TryLockError::Error(error)) => return Err(Failure::file("locking", &path)(error)),
        }
        let source = FileSource::new(file).map_err(Failure::file("opening", &path))?;
        Ok(Database { path, source, wal: None })
    }
}
