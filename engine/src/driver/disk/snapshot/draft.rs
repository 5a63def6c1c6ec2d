//! Writes a snapshot under a temporary name and renames it when complete.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use mainstay_raft::Membership;
use rkyv::util::AlignedVec;

use super::file::{Extent, SnapshotFile};
use super::folder::SnapshotFolder;
use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::disk::fs::{self, Access, File};
use crate::driver::disk::scheduler::DiskScheduler;
use crate::limits::BACKGROUND_STEP_BYTES;
use crate::snapshot::{Encoder, End, Header, Slice, SnapshotError};

/// Size of each write and verification read, unless the scheduler asks for less.
pub(super) const IO_BYTES: usize = 1 << 20;

/// An unfinished snapshot. Dropping it removes its file.
pub struct Draft {
    folder: SnapshotFolder,
    index: u64,
    path: PathBuf,
    file: File,
    /// Taken when the file is completed.
    encoder: Option<Encoder>,
    buffer: AlignedBuffer,
    written: u64,
    /// The size of the next writes, in whole blocks.
    pub(in crate::driver) write_bytes: usize,
}

impl Draft {
    pub(super) fn create(folder: SnapshotFolder, header: &Header) -> io::Result<Draft> {
        let index = header.index;
        let path = folder.file(index).with_extension("tmp");
        let file = fs::open(&path, Access { direct: folder.direct(), ..Access::CREATE })?;
        let encoder = Some(Encoder::new(folder.salt(), header));
        Ok(Draft {
            folder,
            index,
            path,
            file,
            encoder,
            buffer: AlignedBuffer::default(),
            written: 0,
            write_bytes: IO_BYTES,
        })
    }

    /// Adds a slice from shard `run`. Returns the size so far, as it would be without compression.
    pub fn add(&mut self, run: u32, slice: Slice) -> io::Result<u64> {
        match slice {
            Slice::Entries(chunk) => {
                for entry in chunk.entries {
                    self.encoder().add_entry(run, entry);
                    self.write_pending()?;
                }
            }
            Slice::Leases(leases) => self.encoder().add_leases(&leases),
            Slice::Documents(documents) => self.encoder().add_documents(&documents),
        }
        self.write_pending()?;
        Ok(self.encoder().expanded_bytes())
    }

    /// Like dropping it, but lets `scheduler` free the blocks.
    pub(in crate::driver) fn abandon(self, scheduler: &Arc<DiskScheduler>) {
        let _tried_again_by_the_drop = scheduler.delete(&self.path);
    }

    fn encoder(&mut self) -> &mut Encoder {
        self.encoder.as_mut().expect("only completing takes it")
    }

    fn write_pending(&mut self) -> io::Result<()> {
        while self.encoder().pending().len() >= self.write_bytes {
            self.buffer.resize(self.write_bytes);
            let encoder = self.encoder.as_mut().expect("just used");
            self.buffer.bytes_mut().copy_from_slice(&encoder.pending()[..self.write_bytes]);
            encoder.take(self.write_bytes);
            self.file.write_all_at(self.buffer.bytes(), self.written)?;
            self.written += self.write_bytes as u64;
            if !self.folder.direct() {
                self.file.sync_data()?;
            }
        }
        Ok(())
    }

    /// Writes the remainder, syncs the file and gives it its final name. The WAL must be durable up
    /// to `end`. A cluster snapshot also records the `membership` at its first index.
    pub fn complete(
        mut self,
        end: End,
        membership: Option<&Membership>,
    ) -> io::Result<SnapshotFile> {
        let mut encoder = self.encoder.take().expect("completed once");
        if let Some(membership) = membership {
            encoder.add_membership(membership);
        }
        let rest = encoder.finish(end);
        for piece in rest.chunks(IO_BYTES) {
            self.buffer.resize(piece.len());
            self.buffer.bytes_mut().copy_from_slice(piece);
            self.file.write_all_at(self.buffer.bytes(), self.written)?;
            self.written += piece.len() as u64;
        }
        self.file.sync_all()?;
        fs::rename(&self.path, &self.folder.file(self.index))?;
        self.folder.sync()?;
        self.folder.read(self.index).map_err(io::Error::other)
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        // Does nothing after completion. The next start removes any leftover.
        let _ = fs::remove_file(&self.path);
    }
}

/// Rereads a snapshot and verifies every block, one extent at a time.
pub(crate) struct Verification {
    file: Arc<SnapshotFile>,
    extents: std::vec::IntoIter<Extent>,
    buffer: AlignedBuffer,
}

impl Verification {
    pub(crate) fn new(file: Arc<SnapshotFile>) -> Verification {
        let extents = file.extents(0..file.layout().blocks().len(), BACKGROUND_STEP_BYTES as u64);
        Verification { file, extents: extents.into_iter(), buffer: AlignedBuffer::default() }
    }

    /// Opens a snapshot again, which verifies its header, directory and footer too.
    pub(crate) fn reopen(
        folder: &SnapshotFolder,
        file: &SnapshotFile,
    ) -> Result<Verification, SnapshotError> {
        Ok(Verification::new(Arc::new(folder.read(file.as_retained().index)?)))
    }

    pub(super) fn finish(mut self) -> Result<(), SnapshotError> {
        while self.next(IO_BYTES)?.is_some() {}
        Ok(())
    }

    /// Verifies about `bytes` of expanded blocks with one read, and returns their number; `None` when done.
    pub(crate) fn next(&mut self, bytes: usize) -> Result<Option<u64>, SnapshotError> {
        let join = |all: Extent, next: Extent| Extent {
            end: next.end,
            saved_bytes: all.saved_bytes + next.saved_bytes,
            blocks: all.blocks.start..next.blocks.end,
            ..all
        };
        let Some(extent) =
            self.extents.by_ref().take(bytes.div_ceil(BACKGROUND_STEP_BYTES)).reduce(join)
        else {
            return Ok(None);
        };
        self.file.read_extent(&extent, &mut self.buffer)?;
        let layout = self.file.layout();
        let mut expanded = AlignedVec::new();
        for number in extent.blocks.clone() {
            let bytes = extent.block_in(self.buffer.bytes(), &layout.blocks()[number]);
            layout.expanded(number, bytes, &mut expanded)?;
        }
        Ok(Some(extent.expanded_bytes() as u64))
    }
}
