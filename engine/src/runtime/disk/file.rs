//! Creates, opens, reads and writes segment files in whole blocks, with direct or buffered I/O.

use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::path::{Path, PathBuf};

use super::buffer::AlignedBuffer;
use super::error::DiskError;
use super::fs::{self, Access, File};
use crate::log::frame::BLOCK_BYTES;
use crate::log::segment::{SegmentBytes, file_name, parse_file_name};

/// Size of each write when zero-filling a segment.
const FILL_BYTES: usize = 1 << 20;
/// Write size when the fill is not urgent. A WAL sync waits for zeros that were submitted before
/// it.
const GENTLE_FILL_BYTES: usize = 64 << 10;

/// Reads of at least this size count as sequential.
const AHEAD_FROM_BYTES: usize = 1 << 20;
/// Read-ahead for sequential reads: a few milliseconds of a fast disk.
const AHEAD_BYTES: u64 = 8 << 20;

/// Open flags of a segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct OpenMode {
    /// O_DIRECT: bypass the page cache.
    pub(super) direct: bool,
    /// O_DSYNC: a write returns once it is durable.
    pub(super) synced: bool,
}

/// A segment file, usable from several threads at once.
#[derive(Debug)]
pub(crate) struct SegmentFile {
    pub(super) sequence: u64,
    pub(super) path: PathBuf,
    /// The fixed file size. Every block has been written at least once.
    pub(super) capacity: u64,
    pub(super) mode: OpenMode,
    file: File,
}

impl SegmentFile {
    pub(super) fn open(wal: &Path, sequence: u64, mode: OpenMode) -> io::Result<SegmentFile> {
        let path = wal.join(file_name(sequence));
        let file = open(&path, mode)?;
        let capacity = file.length()?;
        Ok(SegmentFile { sequence, path, capacity, mode, file })
    }

    /// Writes whole blocks and makes them durable.
    pub(super) fn write_durably(&self, offset: u64, blocks: &[u8]) -> io::Result<()> {
        assert!(blocks.len().is_multiple_of(BLOCK_BYTES));
        assert!(offset + blocks.len() as u64 <= self.capacity);
        self.file.write_all_at(blocks, offset)?;
        if !self.mode.synced {
            self.file.sync_data()?;
        }
        Ok(())
    }

    /// The descriptor, for io_uring.
    pub(super) fn raw_fd(&self) -> io::Result<RawFd> {
        self.file.os_file().map(AsRawFd::as_raw_fd).ok_or_else(|| io::ErrorKind::Unsupported.into())
    }

    /// Syncs the file, including writes by other processes.
    pub(super) fn sync(&self) -> io::Result<()> {
        self.file.sync_all()
    }

    /// Fills `buffer` from `offset`. Both are block-aligned.
    pub(super) fn read_blocks(&self, offset: u64, buffer: &mut AlignedBuffer) -> io::Result<()> {
        self.file.read_exact_at(buffer.bytes_mut(), offset)
    }
}

impl SegmentBytes for SegmentFile {
    fn sequence(&self) -> u64 {
        self.sequence
    }

    fn name(&self) -> String {
        self.path.display().to_string()
    }

    fn length(&self) -> u64 {
        self.capacity
    }

    /// Reads the enclosing blocks, because the file may be open for direct I/O.
    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let block = BLOCK_BYTES as u64;
        let start = offset / block * block;
        let end = (offset + buffer.len() as u64).next_multiple_of(block);
        let mut blocks = AlignedBuffer::default();
        blocks.resize((end - start) as usize);
        self.read_blocks(start, &mut blocks)?;
        buffer.copy_from_slice(&blocks.bytes()[(offset - start) as usize..][..buffer.len()]);
        Ok(())
    }
}

pub(super) fn open(path: &Path, mode: OpenMode) -> io::Result<File> {
    fs::open(path, Access { direct: mode.direct, synced: mode.synced, ..Access::WRITE })
}

/// Whether the file system of `directory` supports direct I/O.
pub(super) fn supports_direct(directory: &Path) -> io::Result<bool> {
    let path = directory.join("direct.tmp");
    fs::open(&path, Access::CREATE)?;
    let direct = open(&path, OpenMode { direct: true, synced: false });
    fs::remove_file(&path)?;
    match direct {
        Ok(_) => Ok(true),
        Err(error) if error.raw_os_error() == Some(libc::EINVAL) => Ok(false),
        Err(error) => Err(error),
    }
}

/// Creates a zero-filled file. The zeros are really written: overwriting allocated blocks needs no
/// metadata update, which halves the latency of a durable write. `is_urgent` receives the progress,
/// from 0 to 1.
pub(super) fn create_zeroed(
    path: &Path,
    capacity: u64,
    direct: bool,
    is_urgent: impl Fn(f64) -> bool,
) -> io::Result<()> {
    assert!(capacity.is_multiple_of(BLOCK_BYTES as u64));
    let file = fs::open(path, Access { direct, ..Access::CREATE })?;
    let zeros = AlignedBuffer::zeroed(FILL_BYTES.min(capacity as usize));
    let mut offset = 0;
    while offset < capacity {
        let done = offset as f64 / capacity as f64;
        let most = if is_urgent(done) { FILL_BYTES } else { GENTLE_FILL_BYTES };
        let length = (capacity - offset).min(most as u64);
        file.write_all_at(&zeros.bytes()[..length as usize], offset)?;
        offset += length;
    }
    file.sync_all()
}

/// Durably renames a prepared file to its segment name.
pub(super) fn install(draft: &Path, wal: &Path, sequence: u64) -> io::Result<()> {
    fs::rename(draft, &wal.join(file_name(sequence)))?;
    fs::sync_directory(wal)
}

/// A segment opened for recovery: sequential reads through the page cache.
#[derive(Debug)]
pub(super) struct SegmentReader {
    sequence: u64,
    path: PathBuf,
    length: u64,
    file: File,
}

impl SegmentReader {
    pub(super) fn open(wal: &Path, sequence: u64) -> io::Result<SegmentReader> {
        let path = wal.join(file_name(sequence));
        let file = fs::open(&path, Access::READ)?;
        let length = file.length()?;
        Ok(SegmentReader { sequence, path, length, file })
    }
}

/// Opens all segments for reading, in order, and returns their sequence numbers.
pub(super) fn open_segments(wal: &Path) -> Result<(Vec<u64>, Vec<SegmentReader>), DiskError> {
    let failed = DiskError::directory(wal, "listing its files");
    let sequences = fs::list_numbered(wal, parse_file_name).map_err(failed)?;
    let open = |&sequence: &u64| SegmentReader::open(wal, sequence);
    let segments: io::Result<Vec<SegmentReader>> = sequences.iter().map(open).collect();
    Ok((sequences, segments.map_err(DiskError::directory(wal, "opening its files"))?))
}

impl SegmentBytes for SegmentReader {
    fn sequence(&self) -> u64 {
        self.sequence
    }

    fn name(&self) -> String {
        self.path.display().to_string()
    }

    fn length(&self) -> u64 {
        self.length
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(buffer, offset)?;
        if buffer.len() >= AHEAD_FROM_BYTES {
            // Read ahead while the caller decodes.
            self.file.read_ahead(offset + buffer.len() as u64, AHEAD_BYTES);
        }
        Ok(())
    }
}
