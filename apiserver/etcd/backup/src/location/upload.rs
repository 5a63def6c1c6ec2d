//! Writes a file that appears whole or not at all, and reads it back.

use std::fs::{self, File};
use std::io::{self, Read as _, Write};
use std::os::unix::fs::OpenOptionsExt as _;

use aws_lc_rs::digest::{Context, SHA256};

use crate::limits::UNSYNCED_BYTES;
use crate::location::bucket::Parts;
use crate::location::codec::Stage;
use crate::location::{Medium, Object};

/// A file that is being written. Dropping it removes what was written.
pub struct Upload {
    target: Object,
    stages: Box<dyn Stage>,
}

/// The last stage, with the checksum of what it was given.
pub struct Stored {
    sink: Sink,
    digest: Context,
    unsynced_bytes: usize,
}

enum Sink {
    Disk(File, Draft),
    Bucket(Parts),
    Pipe,
}

struct Draft(Object);

impl Drop for Draft {
    fn drop(&mut self) {
        let _replaced_next_time = self.0.remove();
    }
}

impl Upload {
    pub fn begin(target: &Object, draft: &str) -> io::Result<Upload> {
        let sink = match &target.medium {
            Medium::Disk => {
                let draft = target.parent().object(draft);
                Sink::Disk(
                    File::options()
                        .write(true)
                        .create(true)
                        .truncate(true)
                        .mode(0o600)
                        .open(&draft.path)?,
                    Draft(draft),
                )
            }
            Medium::Bucket(bucket) => Sink::Bucket(bucket.upload(target.key())),
            Medium::Pipe => Sink::Pipe,
        };
        let stages = target.codec.encode(Box::new(Stored {
            sink,
            digest: Context::new(&SHA256),
            unsynced_bytes: 0,
        }))?;
        Ok(Upload { target: target.clone(), stages })
    }

    /// Makes the file durable under its name, if it reads back as it was written.
    pub fn finish(self) -> io::Result<()> {
        let Stored { sink, digest, .. } = self.stages.finish()?;
        let target = self.target;
        let differs = || io::Error::other("the file differs when it is read back");
        match sink {
            Sink::Disk(file, draft) => {
                file.sync_all()?;
                reads_as(&draft.0, digest)?.then_some(()).ok_or_else(differs)?;
                fs::rename(&draft.0.path, &target.path)?;
                File::open(target.parent().path)?.sync_all()
            }
            Sink::Bucket(parts) => {
                parts.finish()?;
                if reads_as(&target, digest)? {
                    Ok(())
                } else {
                    target.remove().and(Err(differs()))
                }
            }
            Sink::Pipe => io::stdout().flush(),
        }
    }
}

fn reads_as(file: &Object, written: Context) -> io::Result<bool> {
    let mut file = file.open_stored()?;
    let mut digest = Context::new(&SHA256);
    let mut piece = vec![0; 1 << 16];
    while let length @ 1.. = file.read(&mut piece)? {
        digest.update(&piece[..length]);
    }
    Ok(digest.finish().as_ref() == written.finish().as_ref())
}

impl Write for Upload {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.stages.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.stages.flush()
    }
}

impl Write for Stored {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = match &mut self.sink {
            Sink::Disk(file, Draft(draft)) => {
                draft.room.spend(&draft.path, bytes.len() as u64)?;
                file.write(bytes)
            }
            Sink::Bucket(parts) => parts.write(bytes),
            Sink::Pipe => io::stdout().write(bytes),
        }?;
        self.digest.update(&bytes[..length]);
        self.unsynced_bytes += length;
        if let (Sink::Disk(file, _), UNSYNCED_BYTES..) = (&self.sink, self.unsynced_bytes) {
            self.unsynced_bytes = 0;
            file.sync_data()?;
        }
        Ok(length)
    }

    /// Nothing is visible before [`Upload::finish`].
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Stage for Stored {
    fn finish(self: Box<Self>) -> io::Result<Stored> {
        Ok(*self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_reads_back_changed_or_truncated_is_not_published() {
        let folder = tempfile::tempdir().unwrap();
        for (stored, is_published) in [("abd", false), ("ab", false), ("", false), ("abc", true)] {
            let mut upload = crate::location::Folder::from(folder.path())
                .object("file")
                .create("draft")
                .unwrap();
            upload.write_all(b"abc").unwrap();
            fs::write(folder.path().join("draft"), stored).unwrap();
            assert_eq!(upload.finish().is_ok(), is_published);
            assert_eq!(fs::read_dir(&folder).unwrap().count(), usize::from(is_published));
        }
    }
}
