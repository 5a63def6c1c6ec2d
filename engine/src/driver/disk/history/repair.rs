//! Replaces the damaged payload of an entry by a peer's copy.

use std::sync::{Mutex, PoisonError};

use super::frames::Frames;
use super::index::Extent;
use super::pack::decompress;
use super::{HistoryError, HistoryReader};
use crate::log::frame::{HEADER_BYTES, ReadHeader, frame_bytes};
use crate::log::replay::EMPTY_BATCH;
use crate::sequencer::LogEntry;

/// Held during a repair, which may replace the file that another one writes.
static REPAIRING: Mutex<()> = Mutex::new(());

impl HistoryReader {
    /// Durably overwrites a damaged entry with an intact copy. Does nothing if the entry was
    /// released or overwritten.
    ///
    /// # Errors
    /// The write fails, or the copy does not match the stored checksum.
    pub(crate) fn repair_blocking(&self, entry: &LogEntry) -> Result<(), HistoryError> {
        self.try_to_repair(entry)?
    }

    /// Like [`repair_blocking`](Self::repair_blocking). The outer error means that the entry has no place to be
    /// written to: a header is unreadable, or its segment cannot be decompressed.
    pub(in crate::driver) fn try_to_repair(
        &self,
        entry: &LogEntry,
    ) -> Result<Result<(), HistoryError>, HistoryError> {
        let _repairing = REPAIRING.lock().unwrap_or_else(PoisonError::into_inner);
        let payload = if entry.payload.is_empty() { &EMPTY_BATCH[..] } else { &entry.payload };
        let is_its = |(frame, read): &(Extent, ReadHeader)| {
            read.header.term == entry.term && !frame.file.is_history()
        };
        while let Some((frame, read)) = self.frame_of(entry.index)?.filter(is_its) {
            let offset = frame.offset;
            let failed = |error: std::io::Error| frame.damaged(offset, error.to_string());
            if read.check_payload(payload).is_err() {
                let reason =
                    format!("the peer's copy of entry {} does not match its checksum", entry.index);
                return Ok(Err(frame.damaged(offset, reason)));
            }
            if !frame.file.is_compressed_at(offset).map_err(failed)? {
                return Ok(frame.file.replace_payload(offset, payload).map_err(failed));
            }
            if &Frames::of(&frame, self.salt).unverified(offset, &read)?[HEADER_BYTES..] == payload
            {
                break;
            }
            let unwritten = |error| {
                frame.damaged(
                    offset,
                    format!("a copy without compression cannot be written: {error}"),
                )
            };
            decompress(self, &frame.file).map_err(unwritten)?;
        }
        Ok(Ok(()))
    }

    /// Finds the frame and header of a durable entry.
    fn frame_of(&self, index: u64) -> Result<Option<(Extent, ReadHeader)>, HistoryError> {
        let mut next = self.outlined(|history| Ok(history.find_entry(index)))?;
        while let Some(stretch) = next {
            let mut frames = Frames::of(&stretch, self.salt);
            while let Some((offset, read)) = frames.next()? {
                let header = read.header;
                if header.kind.is_entry() && stretch.is_current(&header) && header.index == index {
                    let end = offset + frame_bytes(header.payload_length as usize) as u64;
                    return Ok(Some((Extent::of(&stretch.file, offset, end), read)));
                }
            }
            next =
                self.outlined(|history| Ok(history.after(stretch.file.sequence, stretch.end)))?;
        }
        Ok(None)
    }
}
