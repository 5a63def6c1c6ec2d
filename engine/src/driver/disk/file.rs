//! Creates, opens, reads and writes segment files in whole blocks, with direct or buffered I/O.

use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::path::{Path, PathBuf};

use super::buffer::AlignedBuffer;
use super::condition::Condition;
use super::error::DiskError;
use super::fs::{self, Access, File, FileHandle, is_full};
use crate::limits::BACKGROUND_URGENT_STEP_BYTES;
use crate::log::frame::{BLOCK_BYTES, HEADER_BYTES, frame_bytes};
use crate::log::packed::{self, Footer, Unpacked};
use crate::log::segment::{SegmentBytes, file_name, parse_file_name};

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
    /// The fixed file size, before any packing. Every block has been written at least once.
    pub(super) capacity: u64,
    /// This process has filled it with zeros.
    pub(super) was_zeroed: bool,
    pub(super) mode: OpenMode,
    form: Form,
    pub(super) condition: Condition,
}

#[derive(Debug)]
enum Form {
    Plain(File),
    /// Open for buffered I/O.
    Packed(SegmentReader),
}

impl SegmentFile {
    pub(super) fn open(wal: &Path, sequence: u64, mode: OpenMode) -> io::Result<SegmentFile> {
        let path = wal.join(file_name(sequence));
        let file = open(&path, mode)?;
        let capacity = file.length()?;
        let mut first = AlignedBuffer::zeroed(BLOCK_BYTES);
        if capacity >= BLOCK_BYTES as u64 {
            file.read_exact_at(first.bytes_mut(), 0)?;
        }
        if capacity < BLOCK_BYTES as u64 || first.bytes().starts_with(&packed::MAGIC) {
            return SegmentFile::open_packed(&path, sequence);
        }
        Ok(SegmentFile {
            sequence,
            path,
            capacity,
            was_zeroed: false,
            mode,
            form: Form::Plain(file),
            condition: Condition::default(),
        })
    }

    pub(super) fn open_packed(path: &Path, sequence: u64) -> io::Result<SegmentFile> {
        let packed = Unpacked::open(StoredFile::open(path, sequence, Access::WRITE)?)?;
        let capacity = packed.length();
        let mode = OpenMode { direct: false, synced: false };
        let path = path.to_owned();
        let form = Form::Packed(packed);
        Ok(SegmentFile {
            sequence,
            path,
            capacity,
            was_zeroed: false,
            mode,
            form,
            condition: Condition::default(),
        })
    }

    /// The same open file, after it got another name.
    pub(super) fn renamed(self, path: PathBuf) -> SegmentFile {
        SegmentFile { path, ..self }
    }

    pub(super) fn handle(&self) -> &dyn FileHandle {
        match &self.form {
            Form::Plain(file) => &**file,
            Form::Packed(packed) => &*packed.stored().file,
        }
    }

    /// Rereads what a packed file has besides its frames.
    pub(super) fn verify_layout(&self) -> io::Result<()> {
        match &self.form {
            Form::Plain(_) => Ok(()),
            Form::Packed(packed) => packed.verify_layout(),
        }
    }

    /// `None` unless the file is packed.
    pub(super) fn footer(&self) -> Option<&Footer> {
        match &self.form {
            Form::Plain(_) => None,
            Form::Packed(packed) => packed.footer(),
        }
    }

    /// Whether this is a history file, which lacks the entries that change no revision.
    pub(super) fn is_history(&self) -> bool {
        self.footer().is_some_and(|footer| footer.history_end.is_some())
    }

    /// The size of the file, if it is packed.
    pub(super) fn packed_bytes(&self) -> Option<u64> {
        match &self.form {
            Form::Plain(_) => None,
            Form::Packed(packed) => Some(packed.stored().length),
        }
    }

    /// Whether the payload of the frame at `offset` is compressed, and so cannot be replaced.
    pub(super) fn is_compressed_at(&self, offset: u64) -> io::Result<bool> {
        let Form::Packed(packed) = &self.form else { return Ok(false) };
        Ok(packed.locate(offset)?.compressed.is_some())
    }

    /// Durably overwrites the payload of the frame at `offset` with one of the same length.
    pub(super) fn replace_payload(&self, offset: u64, payload: &[u8]) -> io::Result<()> {
        if let Form::Packed(packed) = &self.form {
            let location = packed.locate(offset)?;
            assert_eq!(location.compressed, None);
            self.handle().write_all_at(payload, location.header + HEADER_BYTES as u64)?;
            return self.handle().sync_data();
        }
        let mut frame = AlignedBuffer::zeroed(frame_bytes(payload.len()));
        self.read(offset, &mut frame.bytes_mut()[..HEADER_BYTES])?;
        frame.bytes_mut()[HEADER_BYTES..][..payload.len()].copy_from_slice(payload);
        self.write_durably(offset, frame.bytes())
    }

    /// Writes whole blocks and makes them durable.
    pub(super) fn write_durably(&self, offset: u64, blocks: &[u8]) -> io::Result<()> {
        assert!(blocks.len().is_multiple_of(BLOCK_BYTES) && !self.is_packed());
        assert!(offset + blocks.len() as u64 <= self.capacity);
        self.handle().write_all_at(blocks, offset)?;
        if !self.mode.synced {
            self.handle().sync_data()?;
        }
        Ok(())
    }

    /// The descriptor, for io_uring.
    pub(super) fn raw_fd(&self) -> io::Result<RawFd> {
        self.handle()
            .os_file()
            .map(AsRawFd::as_raw_fd)
            .ok_or_else(|| io::ErrorKind::Unsupported.into())
    }

    /// Syncs the file, including writes by other processes.
    pub(super) fn sync(&self) -> io::Result<()> {
        self.handle().sync_all()
    }

    /// Fills `buffer` from `offset`. Both are block-aligned.
    pub(super) fn read_blocks(&self, offset: u64, buffer: &mut AlignedBuffer) -> io::Result<()> {
        match &self.form {
            Form::Plain(file) => file.read_exact_at(buffer.bytes_mut(), offset),
            Form::Packed(packed) => packed.read(offset, buffer.bytes_mut()),
        }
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

    fn is_packed(&self) -> bool {
        self.footer().is_some()
    }

    fn piece_end(&self, end: u64) -> u64 {
        match &self.form {
            Form::Plain(_) => end,
            Form::Packed(packed) => packed.piece_end(end),
        }
    }

    /// Reads the enclosing blocks of a plain file, because it may be open for direct I/O.
    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        if let Form::Packed(packed) = &self.form {
            return packed.read(offset, buffer);
        }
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
    let probe = directory.join("direct.tmp");
    let mode = OpenMode { direct: true, synced: false };
    let direct = match fs::open(&probe, Access::CREATE) {
        Ok(_) => {
            let direct = open(&probe, mode);
            fs::remove_file(&probe)?;
            direct
        }
        // On XFS even an empty file needs space. So try a file of this directory, or of the data directory.
        Err(error) if is_full(&error) => {
            let listed = directory.ancestors().take(3).flat_map(fs::list).flatten();
            let mut files = listed.filter(|path| !fs::is_directory(path));
            fs::open(&files.next().ok_or(error)?, Access { direct: true, ..Access::READ })
        }
        Err(error) => return Err(error),
    };
    match direct {
        Ok(_) => Ok(true),
        Err(error) if error.raw_os_error() == Some(libc::EINVAL) => Ok(false),
        Err(error) => Err(error),
    }
}

/// Creates a zero-filled file. The zeros are really written: overwriting allocated blocks needs no
/// metadata update, which halves the latency of a durable write. `before_step` receives the progress,
/// from 0 to 1, may wait, and returns how much to write.
pub(super) fn create_zeroed(
    path: &Path,
    capacity: u64,
    direct: bool,
    mut before_step: impl FnMut(f64) -> io::Result<usize>,
) -> io::Result<()> {
    assert!(capacity.is_multiple_of(BLOCK_BYTES as u64));
    let file = fs::open(path, Access { direct, in_place: true, ..Access::CREATE })?;
    let zeros = AlignedBuffer::zeroed(BACKGROUND_URGENT_STEP_BYTES.min(capacity as usize));
    let mut offset = 0;
    while offset < capacity {
        let done = offset as f64 / capacity as f64;
        let most = before_step(done)?.min(zeros.bytes().len());
        let length = (capacity - offset).min(most as u64);
        file.write_all_at(&zeros.bytes()[..length as usize], offset)?;
        offset += length;
        if !direct && most < zeros.bytes().len() {
            file.sync_data()?;
        }
    }
    file.sync_all()
}

/// Durably renames a prepared file to its segment name.
pub(super) fn install(draft: &Path, wal: &Path, sequence: u64) -> io::Result<()> {
    fs::rename(draft, &wal.join(file_name(sequence)))?;
    fs::sync_directory(wal)
}

/// A segment in either form, opened for recovery: sequential reads through the page cache.
pub(crate) type SegmentReader = Unpacked<StoredFile>;

/// The bytes of a segment's file, read through the page cache.
#[derive(Debug)]
pub(crate) struct StoredFile {
    sequence: u64,
    path: PathBuf,
    length: u64,
    file: File,
}

impl StoredFile {
    fn open(path: &Path, sequence: u64, access: Access) -> io::Result<StoredFile> {
        let file = fs::open(path, access)?;
        Ok(StoredFile { sequence, path: path.to_owned(), length: file.length()?, file })
    }
}

/// Whether the file at `path` is a packed segment.
pub(super) fn is_packed(path: &Path) -> io::Result<bool> {
    packed::is_packed(&StoredFile::open(path, 0, Access::READ)?)
}

/// Opens all segments for reading, in order, and returns their sequence numbers.
pub(super) fn open_segments(wal: &Path) -> Result<(Vec<u64>, Vec<SegmentReader>), DiskError> {
    let failed = DiskError::directory(wal, "listing its files");
    let sequences = fs::list_numbered(wal, parse_file_name).map_err(failed)?;
    let open = |&sequence: &u64| {
        Unpacked::open(StoredFile::open(&wal.join(file_name(sequence)), sequence, Access::READ)?)
    };
    let segments: io::Result<Vec<SegmentReader>> = sequences.iter().map(open).collect();
    Ok((sequences, segments.map_err(DiskError::directory(wal, "opening its files"))?))
}

impl SegmentBytes for StoredFile {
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
