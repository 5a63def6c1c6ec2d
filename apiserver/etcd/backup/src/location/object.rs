//! Operations on a file, an object in a bucket or a pipe.

use std::fs::{self, File};
use std::io::{self, Read, Write as _};

use crate::location::{Medium, Object, Upload, only_one_file};

impl Object {
    /// Whether this names a file, and not a folder or nothing.
    pub fn exists(&self) -> io::Result<bool> {
        match &self.medium {
            Medium::Disk => Ok(self.path.try_exists()? && !self.path.is_dir()),
            Medium::Bucket(bucket) => bucket.has(self.key()),
            Medium::Pipe => Ok(true),
        }
    }

    pub(crate) fn open_stored(&self) -> io::Result<Box<dyn Read + Send>> {
        Ok(match &self.medium {
            Medium::Disk => Box::new(File::open(&self.path)?),
            Medium::Bucket(bucket) => Box::new(bucket.download(self.key())),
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
}
