//! A complete snapshot file.

use std::io;
use std::ops::ControlFlow;
use std::path::PathBuf;

use super::deletable::DeletableFile;
use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::disk::fs::{self, Access, File};
use crate::driver::disk::history::HistoryError;
use crate::driver::disk::history::lookup::Base;
use crate::record::{Record, Revision};
use crate::snapshot::layout::Block;
use crate::snapshot::policy::RetainedSnapshot;
use crate::snapshot::{Layout, Owner, SnapshotBytes, SnapshotError};

/// An open snapshot. It stays readable after its file is deleted.
#[derive(Debug)]
pub struct SnapshotFile {
    path: PathBuf,
    length: u64,
    /// Buffered, for single-key lookups.
    file: DeletableFile,
    /// Direct I/O, for sequential reads.
    direct: Option<DeletableFile>,
    layout: Layout,
    pub(in crate::driver) condition: crate::driver::disk::condition::Condition,
}

/// A file whose layout has not been read yet.
struct Unread<'a> {
    path: &'a PathBuf,
    length: u64,
    file: &'a File,
}

impl SnapshotBytes for Unread<'_> {
    fn name(&self) -> String {
        self.path.display().to_string()
    }

    fn length(&self) -> u64 {
        self.length
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(buffer, offset)
    }
}

impl SnapshotBytes for SnapshotFile {
    fn name(&self) -> String {
        self.path.display().to_string()
    }

    fn length(&self) -> u64 {
        self.length
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(buffer, offset)
    }
}

impl SnapshotFile {
    pub(super) fn open(
        path: PathBuf,
        owner: Owner,
        index: u64,
        direct: bool,
    ) -> Result<SnapshotFile, SnapshotError> {
        let unreadable = |error: io::Error| SnapshotError::Unreadable {
            file: path.display().to_string(),
            offset: 0,
            reason: error.to_string(),
        };
        let file = fs::open(&path, Access::READ).map_err(unreadable)?;
        let length = file.length().map_err(unreadable)?;
        let direct = direct.then(|| fs::open(&path, Access { direct, ..Access::READ }));
        let direct = direct.transpose().map_err(unreadable)?;
        let unread = Unread { path: &path, length, file: &file };
        let layout = Layout::read(&unread, owner, index)?;
        let file = file.into();
        let direct = direct.map(DeletableFile::from);
        Ok(SnapshotFile { path, length, file, direct, layout, condition: Default::default() })
    }

    pub fn layout(&self) -> &Layout {
        &self.layout
    }

    pub(crate) fn as_retained(&self) -> RetainedSnapshot {
        RetainedSnapshot { index: self.layout.header.index, end: self.layout.footer.end.revision }
    }

    /// Reads an extent, with direct I/O if available.
    pub(super) fn read_extent(
        &self,
        extent: &Extent,
        buffer: &mut AlignedBuffer,
    ) -> Result<(), SnapshotError> {
        buffer.resize(extent.bytes());
        self.read_extent_into(extent, buffer.bytes_mut())
    }

    /// `bytes` must be page-aligned and have the extent's length.
    pub(super) fn read_extent_into(
        &self,
        extent: &Extent,
        bytes: &mut [u8],
    ) -> Result<(), SnapshotError> {
        let file = self.direct.as_ref().unwrap_or(&self.file);
        file.read_exact_at(bytes, extent.start).map_err(|error| SnapshotError::Unreadable {
            file: self.name(),
            offset: extent.start,
            reason: error.to_string(),
        })
    }

    /// Groups the blocks `numbers` into extents of about `bytes` without compression.
    pub(super) fn extents(&self, numbers: std::ops::Range<usize>, bytes: u64) -> Vec<Extent> {
        let page = crate::snapshot::format::FILE_ALIGNMENT as u64;
        let mut extents: Vec<Extent> = Vec::new();
        for number in numbers {
            let block = &self.layout.blocks()[number];
            let end = (block.offset + block.bytes() as u64).next_multiple_of(page);
            let saved_bytes = (block.expanded_bytes() - block.bytes()) as u64;
            match extents.last_mut() {
                Some(last) if end - last.start + last.saved_bytes + saved_bytes <= bytes => {
                    last.saved_bytes += saved_bytes;
                    last.end = end;
                    last.blocks.end = number + 1;
                }
                _ => extents.push(Extent {
                    start: block.offset / page * page,
                    end,
                    saved_bytes,
                    blocks: number..number + 1,
                }),
            }
        }
        extents
    }
}

impl Base for SnapshotFile {
    fn revision(&self) -> Revision {
        self.layout.header.revision
    }

    fn find(
        &self,
        keys: &[&[u8]],
        found: &mut dyn FnMut(usize, Record) -> ControlFlow<()>,
    ) -> Result<(), HistoryError> {
        let result = self.layout.find(self, keys, |number, entry| found(number, entry.record));
        result.inspect_err(|_| self.condition.suspect()).map_err(|error| match error {
            SnapshotError::Damaged { file, offset, reason }
            | SnapshotError::Unreadable { file, offset, reason } => {
                HistoryError::Damaged { file, offset, reason }
            }
            newer => {
                HistoryError::Damaged { file: self.name(), offset: 0, reason: newer.to_string() }
            }
        })
    }
}

/// A page-aligned range of blocks that is read at once.
#[derive(Debug, Clone)]
pub(super) struct Extent {
    pub(super) start: u64,
    pub(super) end: u64,
    /// What the compression of its blocks saves.
    pub(super) saved_bytes: u64,
    pub(super) blocks: std::ops::Range<usize>,
}

impl Extent {
    pub(super) fn bytes(&self) -> usize {
        (self.end - self.start) as usize
    }

    pub(super) fn expanded_bytes(&self) -> usize {
        self.bytes() + self.saved_bytes as usize
    }

    /// The part of the extent's `bytes` that is this block.
    pub(super) fn block_in<'a>(&self, bytes: &'a [u8], block: &Block) -> &'a [u8] {
        &bytes[(block.offset - self.start) as usize..][..block.bytes()]
    }
}
