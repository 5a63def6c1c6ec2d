//! Writes the payload of a large frame before the frame is appended.
//!
//! A frame that deletes a million keys would block the WAL for too long. It gets its own segment,
//! which is written and synced in advance; appending then writes only the first block, with the
//! header. Until then the segment holds no valid frame, so a crash leaves the whole frame or none
//! of it.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

use super::state::Shared;
use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::disk::error::LogFailure;
use crate::driver::disk::file::{OpenMode, SegmentFile};
use crate::driver::disk::fs::{self, Access, free_bytes, sync_directory};
use crate::driver::disk::recovery::newest;
use crate::limits;
use crate::log::frame::{BLOCK_BYTES, HEADER_BYTES, frame_bytes, payload_crc};
use crate::log::segment::file_name;

/// Write size and the pause after each write: at most 256 MiB/s, which leaves bandwidth for WAL
/// writes.
const WRITE_BYTES: usize = 1 << 20;
const WRITE_PAUSE: Duration = Duration::from_millis(4);

/// Interval and limit for polling for a prepared segment.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
const POLLS_MAX: usize = 2000;

/// A frame whose payload is on disk.
pub(crate) struct Staged {
    /// The number under which it is appended.
    pub(crate) number: u64,
    /// The sequence number of its segment.
    pub(crate) sequence: u64,
    pub(crate) payload_length: u32,
    pub(crate) payload_crc: u32,
}

/// Stages large payloads. Clones can be used on any thread that may block.
#[derive(Clone)]
pub(crate) struct Stager {
    pub(crate) shared: Arc<Shared>,
    pub(crate) wal: PathBuf,
    pub(crate) mode: OpenMode,
}

impl Stager {
    /// Writes the payload of a frame that will be appended soon, and returns the number to append
    /// it under. Returns `None` if it should be appended normally: it is small, the disk is full,
    /// or another frame is staged.
    pub(crate) fn stage(&self, payload: &[u8]) -> Option<u64> {
        if payload.len() < limits::LOG_STAGED_BYTES {
            return None;
        }
        let number = self.shared.lock().next_staged_number();
        let draft = self.wal.join(format!("staged-{number}.tmp"));
        let is_staged = self.write(&draft, payload).is_ok_and(|()| {
            let payload_length = payload.len() as u32;
            let payload_crc = payload_crc(payload);
            let staged = Staged { number, sequence: 0, payload_length, payload_crc };
            self.insert_segment(&draft, staged)
        });
        if !is_staged {
            // If this fails, the next start deletes the file.
            let _ = fs::remove_file(&draft);
            return None;
        }
        Some(number)
    }

    /// Writes a segment with the whole frame except its header.
    fn write(&self, draft: &Path, payload: &[u8]) -> io::Result<()> {
        let frame_bytes = frame_bytes(payload.len());
        let capacity = (BLOCK_BYTES + frame_bytes) as u64;
        if free_bytes(&self.wal)? < capacity + limits::DISK_RESERVE_BYTES {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let file =
            fs::open(draft, Access { direct: self.mode.direct, in_place: true, ..Access::CREATE })?;
        // The segment start and the frame header are written on append.
        file.write_all_at(AlignedBuffer::zeroed(BLOCK_BYTES).bytes(), 0)?;
        let mut first_block = AlignedBuffer::zeroed(BLOCK_BYTES);
        let beginning = payload.len().min(BLOCK_BYTES - HEADER_BYTES);
        first_block.bytes_mut()[HEADER_BYTES..][..beginning].copy_from_slice(&payload[..beginning]);
        file.write_all_at(first_block.bytes(), BLOCK_BYTES as u64)?;
        let mut offset = 2 * BLOCK_BYTES as u64;
        for part in payload[beginning..].chunks(WRITE_BYTES) {
            let mut blocks = AlignedBuffer::zeroed(part.len());
            blocks.bytes_mut()[..part.len()].copy_from_slice(part);
            file.write_all_at(blocks.bytes(), offset)?;
            offset += blocks.bytes().len() as u64;
            thread::sleep(WRITE_PAUSE);
        }
        assert_eq!(offset, capacity, "every block is written");
        file.sync_all()
    }

    /// Inserts the segment between the current one and the prepared one. Returns whether it
    /// succeeded.
    fn insert_segment(&self, draft: &Path, mut staged: Staged) -> bool {
        let Some(ready) = self.borrow_prepared() else { return false };
        staged.sequence = ready.sequence;
        let failed = |error| LogFailure::new(&ready.path, 0, "renaming a segment", &error);
        let segments = self.rename(draft, &ready).map_err(failed).and_then(|segments| {
            segments.iter().try_for_each(|segment| self.shared.segment_locks.add(segment))?;
            Ok(segments)
        });
        let is_inserted = segments.is_ok();
        self.shared.change(|state| match segments {
            Ok(segments) => state.add_staged(segments, staged),
            // The state of the renames is unknown.
            Err(failure) => state.fail(failure),
        });
        is_inserted
    }

    /// Takes the prepared segment, waiting for one if necessary.
    fn borrow_prepared(&self) -> Option<Arc<SegmentFile>> {
        for _ in 0..POLLS_MAX {
            {
                let mut state = self.shared.lock();
                if state.failure.is_some() || state.closing || state.has_staged() {
                    return None;
                }
                if let Some(ready) = state.borrow_prepared() {
                    return Some(ready);
                }
                if state.prepare_failure.is_some() {
                    return None;
                }
                state.await_prepared(0);
            }
            thread::sleep(POLL_INTERVAL);
        }
        None
    }

    /// The order of the renames ensures that a crash leaves no gap in the sequence numbers.
    fn rename(&self, draft: &Path, ready: &SegmentFile) -> io::Result<[Arc<SegmentFile>; 2]> {
        let next = ready.sequence + 1;
        let aside = ready.path.with_extension("tmp");
        newest::record(&self.wal, ready.sequence - 1)?;
        fs::rename(&ready.path, &aside)?;
        fs::rename(draft, &ready.path)?;
        fs::rename(&aside, &self.wal.join(file_name(next)))?;
        sync_directory(&self.wal)?;
        newest::record(&self.wal, next)?;
        let open = |sequence| SegmentFile::open(&self.wal, sequence, self.mode).map(Arc::new);
        Ok([open(ready.sequence)?, open(next)?])
    }
}
