//! Atomically created files, and the checksum at the end of a snapshot file.

use std::io::{IsTerminal as _, Write};
use std::path::Path;
use std::sync::Arc;

use aws_lc_rs::digest;
use mainstay_backup::location::{Location, Object, Resolved, Upload};
use mainstay_bbolt::etcd::write::{Chunks, Contents, KeyVersion};
use mainstay_bbolt::keys::Keys;
use mainstay_bbolt::reader::{FileSource, Source};

use crate::failure::Failure;
use crate::progress::Progress;

/// Bytes read at once.
const READ_BYTES: usize = 1 << 20;

/// Bytes of a database made and written at once.
const WRITE_BYTES: usize = 1 << 20;

/// Bytes of the checksum that `etcdctl snapshot save` appends to a database.
pub(crate) const SUM_BYTES: u64 = 32;

/// A database's length is a multiple of this, which reveals an appended checksum.
const SECTOR_BYTES: u64 = 512;

/// A file that is written under a temporary name.
pub(crate) struct Draft {
    path: Object,
    upload: Upload,
}

impl Draft {
    /// Fails if `path` exists.
    pub(crate) fn create(path: &Location) -> Result<Draft, Failure> {
        let failed = Failure::at("creating", path);
        if path.is_pipe() && std::io::stdout().is_terminal() {
            return Err(Failure::other(
                "standard output is a terminal: redirect it, or give a file",
            ));
        }
        let path = match path.resolve().map_err(&failed)? {
            Resolved::Object(_) if !path.is_pipe() => {
                return Err(Failure::other(format!("{path} already exists")));
            }
            Resolved::Folder(folder) => {
                let example = folder.object("manual.db");
                return Err(Failure::other(format!(
                    "{path} already exists as a folder or prefix: name a file, such as {example}"
                )));
            }
            Resolved::Object(file) | Resolved::Absent(file) => file,
        };
        Ok(Draft {
            path: path.clone(),
            upload: path.create(&format!("{}.part", path.name())).map_err(failed)?,
        })
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.upload.write_all(bytes).map_err(Failure::at("writing", &self.path))
    }

    /// Appends the keys and the checksum to a database whose hash so far is `context`, and renames
    /// the synced file to its final name. Returns the number of appended bytes.
    pub(crate) fn complete_snapshot(
        mut self,
        mut context: digest::Context,
        keys: &Keys,
    ) -> Result<u64, Failure> {
        let block = keys.encode();
        context.update(&block);
        self.write(&block)?;
        self.write(context.finish().as_ref())?;
        self.complete()?;
        Ok(block.len() as u64 + SUM_BYTES)
    }

    /// Syncs the file and gives it its name.
    pub(crate) fn complete(self) -> Result<(), Failure> {
        self.upload.finish().map_err(Failure::at("writing", &self.path))
    }
}

/// Writes a database, then the keys, then the checksum. Gives the length.
pub(crate) fn write_database<V: KeyVersion>(
    path: &Location,
    contents: Arc<Contents<V>>,
    keys: &Keys,
) -> Result<u64, Failure> {
    let mut draft = Draft::create(path)?;
    let plan = contents.plan();
    let mut chunks = Chunks::new(contents, plan);
    let mut context = digest::Context::new(&digest::SHA256);
    let mut progress = Progress::new("writing");
    let mut written = 0;
    while let Some(chunk) = chunks.next_chunk(WRITE_BYTES) {
        context.update(&chunk);
        draft.write(&chunk)?;
        written += chunk.len() as u64;
        progress.show(written, plan.file_bytes());
    }
    let trailer = draft.complete_snapshot(context, keys)?;
    progress.end();
    Ok(written + trailer)
}

/// Syncs the directory that contains `path`.
pub(crate) fn sync_parent(path: &Path) -> Result<(), Failure> {
    mainstay_net::atomic_file::sync_parent(path)
        .map_err(Failure::file("syncing the directory of", path))
}

/// Whether there is a checksum behind the database of this length.
pub(crate) fn has_sum(length: u64) -> bool {
    length % SECTOR_BYTES == SUM_BYTES
}

/// Checks the checksum at the end of a file that has one.
pub(crate) fn check_sum(path: &Path, source: &FileSource) -> Result<(), Failure> {
    let mut progress = Progress::new("checking the checksum");
    let mut context = digest::Context::new(&digest::SHA256);
    let length = source.length() - SUM_BYTES;
    let mut buffer = vec![0; READ_BYTES];
    let mut offset = 0;
    let read = |offset, buffer: &mut [u8]| {
        source.read(offset, buffer).map_err(Failure::file("reading", path))
    };
    while offset < length {
        let bytes = (length - offset).min(READ_BYTES as u64) as usize;
        read(offset, &mut buffer[..bytes])?;
        context.update(&buffer[..bytes]);
        offset += bytes as u64;
        progress.show(offset, length);
    }
    progress.end();
    let mut sum = [0; SUM_BYTES as usize];
    read(length, &mut sum)?;
    if context.finish().as_ref() != sum {
        return Err(Failure::other(format!(
            "{}: the checksum at its end does not match: the file is damaged or truncated. Save \
             the \
             snapshot again; --skip-hash-check reads it as it is",
            path.display()
        )));
    }
    Ok(())
}
