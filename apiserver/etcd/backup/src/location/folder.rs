//! Operations on a folder, or a prefix in a bucket.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::time::SystemTime;

use crate::location::{Folder, Medium, Object, only_one_file};

/// A file or folder in a listing.
#[derive(Debug, Clone)]
pub struct Entry {
    pub name: String,
    pub is_folder: bool,
    pub bytes: u64,
    pub modified: Option<SystemTime>,
}

impl Folder {
    /// The file with this name in it.
    pub fn object(&self, name: &str) -> Object {
        self.at(self.path.join(name))
    }

    /// The folder with this name in it.
    pub fn folder(&self, name: &str) -> Folder {
        self.at(self.path.join(name))
    }

    /// With a local path that is absolute and has no links.
    pub fn canonical(&self) -> io::Result<Folder> {
        Ok(self.at(self.local().map_or_else(|| Ok(self.path.clone()), Path::canonicalize)?))
    }

    /// The contents of a folder, by name.
    pub fn list(&self) -> io::Result<Vec<Entry>> {
        let mut entries = match &self.medium {
            Medium::Disk => list_folder(&self.path)?,
            Medium::Bucket(bucket) => bucket.list(self.key())?,
            Medium::Pipe => return Err(only_one_file()),
        };
        entries.sort_unstable_by(|left, right| left.name.cmp(&right.name));
        Ok(entries)
    }

    /// Durably makes this a folder, unless it is one. Its parent must exist.
    pub fn create(&self) -> io::Result<()> {
        let Some(path) = self.local().filter(|path| !path.is_dir()) else { return Ok(()) };
        DirBuilder::new()
            .mode(0o700)
            .create(path)
            .or_else(|error| if path.is_dir() { Ok(()) } else { Err(error) })?;
        File::open(self.parent().path)?.sync_all()
    }

    /// Fails if `bytes` more would take the room of the [store](crate::location::Location::beside_store) on this disk.
    pub fn check_room(&self, bytes: u64) -> io::Result<()> {
        self.local().map_or(Ok(()), |path| self.room.check(path, bytes))
    }

    /// Removes a folder that has only files.
    pub fn remove_all(&self) -> io::Result<()> {
        self.list()?.iter().try_for_each(|entry| self.object(&entry.name).remove())?;
        self.local().map_or(Ok(()), fs::remove_dir)
    }
}

fn list_folder(path: &Path) -> io::Result<Vec<Entry>> {
    let mut entries = Vec::new();
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        let found = match fs::metadata(entry.path()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            found => found?,
        };
        let name = entry.file_name().to_string_lossy().into_owned();
        entries.push(Entry {
            name,
            is_folder: found.is_dir(),
            bytes: found.len(),
            modified: found.modified().ok(),
        });
    }
    Ok(entries)
}
