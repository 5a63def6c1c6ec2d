//! Where backups are kept: a folder, an S3 bucket or a pipe. Every operation blocks.
//!
//! A [`Location`] names a file or a folder of files. What is written through it is compressed and
//! encrypted as its [`Codec`] says, appears whole or not at all, and is read back. What is read is
//! recognized by its content.

#![doc(hidden)]

mod bucket;
mod codec;
pub mod http_agent;
mod limits;
mod upload;

use std::fmt;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Read, Write as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use bucket::Bucket;
pub use codec::{Codec, Recipient, is_encoded, without_suffix};
pub use upload::Upload;

/// A file or folder, with the encoding of its files.
#[derive(Debug, Clone)]
pub struct Location {
    medium: Medium,
    /// In a bucket, the key or prefix.
    path: PathBuf,
    codec: Arc<Codec>,
    /// The URL names a whole bucket or ends in a slash, so it can never be an object's.
    is_prefix: bool,
}

/// What a location turns out to name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A file, an object or a pipe.
    File,
    /// A folder or a prefix.
    Folder,
    Absent,
}

#[derive(Debug, Clone)]
enum Medium {
    Disk,
    Bucket(Arc<Bucket>),
    Pipe,
}

/// A file or folder in a listing.
#[derive(Debug, Clone)]
pub struct Entry {
    pub name: String,
    pub is_folder: bool,
    pub bytes: u64,
    pub modified: Option<SystemTime>,
}

/// A local path, whatever it looks like.
impl<P: AsRef<Path> + ?Sized> From<&P> for Location {
    fn from(path: &P) -> Location {
        Location {
            medium: Medium::Disk,
            path: path.as_ref().to_owned(),
            codec: Arc::default(),
            is_prefix: false,
        }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.medium {
            Medium::Bucket(bucket) => write!(formatter, "s3://{}/{}", bucket.name(), self.key()),
            Medium::Disk | Medium::Pipe => self.path.display().fmt(formatter),
        }
    }
}

/// Whether a key, a permission or the bucket is missing. The file may then be intact.
pub fn is_inaccessible(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::PermissionDenied | io::ErrorKind::ConnectionAborted)
}

fn only_one_file() -> io::Error {
    io::Error::new(io::ErrorKind::NotADirectory, "a pipe holds only one file")
}

impl Location {
    /// Reads a path, `s3://BUCKET/PREFIX` or `-`. Contacts nobody.
    pub fn parse(text: &Path) -> Result<Location, String> {
        let (local, text) = (Location::from(text), text.to_string_lossy());
        let is_scheme =
            |name: &str| name.chars().all(|one| one.is_ascii_alphanumeric() || "+-".contains(one));
        match text.split_once(":/").filter(|(scheme, _)| is_scheme(scheme)) {
            None if text == "-" => Ok(Location { medium: Medium::Pipe, ..local }),
            None => Ok(local),
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("s3") && rest.starts_with('/') => {
                let (name, prefix) = rest[1..].split_once('/').unwrap_or((&rest[1..], ""));
                let parts: Vec<&str> = prefix.split('/').filter(|part| !part.is_empty()).collect();
                if parts.iter().any(|part| matches!(*part, "." | "..")) {
                    return Err(
                        "the prefix in a bucket must not have `.` or `..` as a part".to_owned()
                    );
                }
                Ok(Location {
                    medium: Medium::Bucket(Bucket::new(name)?.into()),
                    path: parts.join("/").into(),
                    is_prefix: parts.is_empty() || prefix.ends_with('/'),
                    ..local
                })
            }
            // The rest is not repeated, since it may hold a password.
            Some((scheme, _)) => Err(format!(
                "this {scheme}: URL is not supported; give a path or s3://BUCKET/PREFIX"
            )),
        }
    }

    pub fn with_codec(self, codec: Codec) -> Location {
        Location { codec: codec.into(), ..self }
    }

    /// The same location, for files that are neither compressed nor encrypted.
    pub fn plain(self) -> Location {
        self.with_codec(Codec::default())
    }

    pub fn codec(&self) -> &Codec {
        &self.codec
    }

    /// The path, if it is on this machine.
    pub fn local(&self) -> Option<&Path> {
        matches!(self.medium, Medium::Disk).then_some(&self.path)
    }

    pub fn is_pipe(&self) -> bool {
        matches!(self.medium, Medium::Pipe)
    }

    /// Whether what is written here leaves the machine unencrypted.
    pub fn is_exposed(&self) -> bool {
        matches!(self.medium, Medium::Bucket(_)) && self.codec.recipients.is_empty()
    }

    pub fn join(&self, name: &str) -> Location {
        Location { path: self.path.join(name), is_prefix: false, ..self.clone() }
    }

    pub fn parent(&self) -> Location {
        let path = match (self.path.parent().unwrap_or(&self.path), &self.medium) {
            (path, Medium::Disk) if path.as_os_str().is_empty() => ".".into(),
            (path, _) => path.to_owned(),
        };
        Location { path, ..self.clone() }
    }

    /// With a local path that is absolute and has no links.
    pub fn canonical(&self) -> io::Result<Location> {
        let path = self.local().map_or_else(|| Ok(self.path.clone()), Path::canonicalize)?;
        Ok(Location { path, ..self.clone() })
    }

    pub fn name(&self) -> &str {
        self.path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
    }

    fn key(&self) -> &str {
        self.path.to_str().expect("a key is made of text")
    }

    /// Finds out what a user's path or URL names. In a bucket, one name may be both an object and a
    /// prefix. It then means the prefix, and nothing outside of that is requested.
    pub fn kind(&self) -> io::Result<Kind> {
        let is_folder = match &self.medium {
            Medium::Disk => self.path.is_dir(),
            Medium::Bucket(bucket) => self.is_prefix || bucket.has_below(self.key())?,
            Medium::Pipe => false,
        };
        Ok(match is_folder {
            true => Kind::Folder,
            false if self.is_file()? => Kind::File,
            false => Kind::Absent,
        })
    }

    /// The key for reading or writing an object.
    fn object_key(&self) -> io::Result<&str> {
        let refusal =
            || io::Error::new(io::ErrorKind::IsADirectory, "it is a prefix, not an object");
        (!self.is_prefix).then(|| self.key()).ok_or_else(refusal)
    }

    /// Whether this names a file, and not a folder or nothing.
    pub fn is_file(&self) -> io::Result<bool> {
        match &self.medium {
            Medium::Disk => Ok(self.path.try_exists()? && !self.path.is_dir()),
            Medium::Bucket(bucket) => Ok(!self.is_prefix && bucket.has(self.key())?),
            Medium::Pipe => Ok(true),
        }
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
    pub fn create_folder(&self) -> io::Result<()> {
        let Some(path) = self.local().filter(|path| !path.is_dir()) else { return Ok(()) };
        DirBuilder::new()
            .mode(0o700)
            .create(path)
            .or_else(|error| if path.is_dir() { Ok(()) } else { Err(error) })?;
        File::open(self.parent().path)?.sync_all()
    }

    fn open_stored(&self) -> io::Result<Box<dyn Read + Send>> {
        Ok(match &self.medium {
            Medium::Disk => Box::new(File::open(&self.path)?),
            Medium::Bucket(bucket) => Box::new(bucket.download(self.object_key()?)),
            Medium::Pipe => Box::new(io::stdin()),
        })
    }

    /// The content of a file, decrypted and decompressed.
    pub fn open(&self) -> io::Result<Box<dyn Read + Send>> {
        self.codec.decode(self.open_stored()?)
    }

    /// The same for a small file. Only its first `most_bytes` are read.
    pub fn read(&self, most_bytes: u64) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.open()?.take(most_bytes).read_to_end(&mut bytes).map(|_| bytes)
    }

    /// Begins a file. In a folder it has the name `draft` until it is complete, so the next upload with
    /// that name replaces what a crash has left.
    pub fn create(&self, draft: &str) -> io::Result<Upload> {
        Upload::begin(self, draft)
    }

    /// Creates or replaces a small file.
    pub fn write(&self, draft: &str, bytes: &[u8]) -> io::Result<()> {
        let mut upload = self.create(draft)?;
        upload.write_all(bytes)?;
        upload.finish()
    }

    /// Removes a file, unless it is gone.
    pub fn remove(&self) -> io::Result<()> {
        let removed = match &self.medium {
            Medium::Disk => fs::remove_file(&self.path),
            Medium::Bucket(bucket) => bucket.delete(self.key()),
            Medium::Pipe => Err(only_one_file()),
        };
        removed.or_else(
            |error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) },
        )
    }

    /// Removes a folder that has only files.
    pub fn remove_folder(&self) -> io::Result<()> {
        self.list()?.iter().try_for_each(|entry| self.join(&entry.name).remove())?;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_url_is_taken_for_a_path() {
        let parse = |text: &str| Location::parse(Path::new(text));
        for path in ["backups", "/a/s3://b", "./s3://b", "a:b", "./-"] {
            assert_eq!(parse(path).unwrap().local(), Some(Path::new(path)));
        }
        for url in [
            "gs://a",
            "https://a/b",
            "file:///a",
            "s3:/a",
            "s3://",
            "s3://key:secret@a",
            "s3://a/../b",
        ] {
            assert!(!parse(url).unwrap_err().contains("secret"), "{url}");
        }
        assert!(parse("-").unwrap().is_pipe());
        assert_eq!(parse("S3://a//b/c/").unwrap().parent().join("d").to_string(), "s3://a/b/d");
    }
}
