//! Where backups are kept: a folder, an S3 bucket or a pipe. Every operation blocks.
//!
//! An [`Object`] is read and written, and a [`Folder`] is listed. A plain [`Location`] is a user's path
//! or URL, which must first become one of the two. What is written is compressed and encrypted as the
//! [`Codec`] says, appears whole or not at all, and is read back. What is read is recognized by its content.

mod bucket;
mod codec;
mod folder;
pub mod http_agent;
mod object;
mod upload;

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bucket::Bucket;
pub use codec::{Codec, is_encoded, without_suffix};
pub use folder::Entry;
use mainstay_net::disk_room::Room;
pub use upload::Upload;

/// A file or folder, with the encoding of its files.
#[derive(Debug, Clone)]
pub struct Location<Kind = kind::Unresolved> {
    medium: Medium,
    /// In a bucket, the key or prefix.
    path: PathBuf,
    codec: Arc<Codec>,
    room: Room,
    kind: Kind,
}

/// A file, an object in a bucket, or a pipe.
pub type Object = Location<kind::Object>;

/// A folder, or a prefix in a bucket.
pub type Folder = Location<kind::Folder>;

/// The type parameters of [`Location`].
pub mod kind {
    #[derive(Debug, Clone, Default)]
    pub struct Unresolved {
        /// The URL names a whole bucket or ends in a slash, so it can never be an object's.
        pub(crate) is_prefix: bool,
    }

    #[derive(Debug, Clone, Default)]
    pub struct Object;

    #[derive(Debug, Clone, Default)]
    pub struct Folder;
}

/// What a user's path or URL turns out to name.
#[derive(Debug)]
pub enum Resolved {
    Object(Object),
    Folder(Folder),
    /// Nothing has the name, so this object may be created.
    Absent(Object),
}

#[derive(Debug, Clone)]
enum Medium {
    Disk,
    Bucket(Arc<Bucket>),
    Pipe,
}

/// A local path, whatever it looks like.
impl<P: AsRef<Path> + ?Sized, Kind: Default> From<&P> for Location<Kind> {
    fn from(path: &P) -> Self {
        Location {
            medium: Medium::Disk,
            path: path.as_ref().to_owned(),
            codec: Arc::default(),
            room: Room::default(),
            kind: Kind::default(),
        }
    }
}

impl<Kind> fmt::Display for Location<Kind> {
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
        let local = Self::from(text);
        let text = text.to_string_lossy();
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
                    kind: kind::Unresolved { is_prefix: parts.is_empty() || prefix.ends_with('/') },
                    ..local
                })
            }
            // The rest is not repeated, since it may hold a password.
            Some((scheme, _)) => Err(format!(
                "this {scheme}: URL is not supported; give a path or s3://BUCKET/PREFIX"
            )),
        }
    }

    /// Finds out what a user's path or URL names. In a bucket, one name may be both an object and a
    /// prefix. It then means the prefix, and nothing outside of that is requested.
    pub fn resolve(&self) -> io::Result<Resolved> {
        let is_folder = match &self.medium {
            Medium::Disk => self.path.is_dir(),
            Medium::Bucket(bucket) => self.kind.is_prefix || bucket.has_below(self.key())?,
            Medium::Pipe => false,
        };
        if is_folder {
            return Ok(Resolved::Folder(self.to_folder()));
        }
        let object = self.to_object()?;
        Ok(if object.exists()? { Resolved::Object(object) } else { Resolved::Absent(object) })
    }

    /// Takes it for a folder, where a flag can mean nothing else.
    pub fn to_folder(&self) -> Folder {
        self.at(self.path.clone())
    }

    /// Takes it for an object, where a flag can mean nothing else.
    pub fn to_object(&self) -> io::Result<Object> {
        let refusal =
            || io::Error::new(io::ErrorKind::IsADirectory, "it is a prefix, not an object");
        (!self.kind.is_prefix).then(|| self.at(self.path.clone())).ok_or_else(refusal)
    }
}

impl<Kind> Location<Kind> {
    /// Another path on the same medium.
    fn at<Other: Default>(&self, path: PathBuf) -> Location<Other> {
        Location {
            medium: self.medium.clone(),
            path,
            codec: self.codec.clone(),
            room: self.room.clone(),
            kind: Other::default(),
        }
    }

    pub fn with_codec(self, codec: Codec) -> Self {
        Location { codec: codec.into(), ..self }
    }

    /// The same location, whose uploads fail rather than fill the disk of the store in `data_dir`.
    pub fn beside_store(self, data_dir: &Path) -> Self {
        Location { room: Room::for_backups(data_dir), ..self }
    }

    /// The same location, for files that are neither compressed nor encrypted.
    pub fn plain(self) -> Self {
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

    pub fn parent(&self) -> Folder {
        let path = match (self.path.parent().unwrap_or(&self.path), &self.medium) {
            (path, Medium::Disk) if path.as_os_str().is_empty() => ".".into(),
            (path, _) => path.to_owned(),
        };
        self.at(path)
    }

    pub fn name(&self) -> &str {
        self.path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
    }

    fn key(&self) -> &str {
        self.path.to_str().expect("a key is made of text")
    }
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
        assert!(["s3://a", "s3://a/b/"].iter().all(|url| parse(url).unwrap().to_object().is_err()));
        assert!(parse("-").unwrap().is_pipe());
        assert_eq!(parse("S3://a//b/c/").unwrap().parent().object("d").to_string(), "s3://a/b/d");
    }
}
