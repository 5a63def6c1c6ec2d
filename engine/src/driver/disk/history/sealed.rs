//! Hands out the sealed segments and history files of a running WAL for verification.

use std::sync::Arc;

use super::frames::Frames;
use super::index::Extent;
use super::{HistoryError, HistoryReader};
use crate::driver::disk::file::SegmentFile;
use crate::log::outline::read_start;
use crate::log::segment::SegmentBytes;
use crate::log::verify::{Finding, Verifier};

/// A segment that is no longer written. It holds no file between two steps, so the space of one
/// that is packed or released meanwhile is free at once. Offsets are the same in all its forms.
pub(in crate::driver) struct SealedSegment {
    history: HistoryReader,
    sequence: u64,
    name: String,
    verifier: Option<Verifier>,
    /// The progress through a history file.
    offset: u64,
}

impl HistoryReader {
    /// The sequence number of the segment that is being written.
    pub(in crate::driver) fn newest_segment(&self) -> u64 {
        self.lock_index().files.keys().next_back().copied().unwrap_or(0)
    }

    /// The segments in which a reader has failed since they were verified.
    pub(in crate::driver) fn suspect_segments(&self) -> Vec<u64> {
        self.lock_index()
            .files
            .values()
            .filter(|file| file.condition.is_suspect())
            .map(|file| file.sequence)
            .collect()
    }

    pub(in crate::driver) fn segment_of(&self, index: u64) -> Option<u64> {
        Some(self.lock_index().find_entry(index)?.file.sequence)
    }

    /// The last index of the newest damaged segment, or 0. The WAL continues no snapshot before it.
    pub(in crate::driver) fn damaged_up_to(&self) -> u64 {
        let index = self.lock_index();
        let pairs = index.segments().zip(index.segments().skip(1));
        let damaged = pairs.filter(|((_, file), _)| file.condition.is_damaged());
        damaged.map(|(_, (next, _))| next.first_index - 1).max().unwrap_or(0)
    }

    /// The oldest sealed segment with a sequence number above `after`.
    pub(in crate::driver) fn sealed_segment_after(&self, after: u64) -> Option<SealedSegment> {
        let index = self.lock_index();
        let mut files = index.files.range(after + 1..);
        let (&sequence, file) = files.next()?;
        let _next = files.next()?;
        let history = self.clone();
        let name = file.name();
        Some(SealedSegment { history, sequence, name, verifier: None, offset: 0 })
    }
}

impl SealedSegment {
    pub(in crate::driver) fn sequence(&self) -> u64 {
        self.sequence
    }

    pub(in crate::driver) fn name(&self) -> String {
        self.name.clone()
    }

    pub(in crate::driver) fn set_damaged(&self, is_damaged: bool) {
        if let Some(file) = self.history.lock_index().files.get(&self.sequence) {
            file.condition.set_damaged(is_damaged);
        }
    }

    /// Verifies about `max_bytes` more and returns how many; `None` at the end. Blocks.
    pub(in crate::driver) fn verify_more(
        &mut self,
        max_bytes: usize,
        findings: &mut Vec<Finding>,
    ) -> Option<u64> {
        let file_of = |sequence| self.history.lock_index().files.get(&sequence).cloned();
        let file = file_of(self.sequence)?;
        let salt = self.history.salt;
        let is_first_step = self.verifier.is_none() && self.offset == 0;
        if is_first_step && let Err(error) = file.verify_layout() {
            self.name = file.name();
            findings.push(Finding { offset: 0, reason: error.to_string(), entry: None });
            return None;
        }
        if file.is_history() {
            self.name = file.name();
            return self.verify_history(&file, max_bytes, findings);
        }
        if self.verifier.is_none() {
            // Without this header the end is unknown. It is reported with its own segment.
            let next = read_start(&*file_of(self.sequence + 1)?, salt).ok()??;
            self.verifier = Some(Verifier::new(salt, next.header));
        }
        let verifier = self.verifier.as_mut().filter(|verifier| !verifier.is_done())?;
        Some(verifier.step(&*file, max_bytes, findings))
    }

    /// A history file has no chain. Reading it verifies the checksums of its pieces instead.
    fn verify_history(
        &mut self,
        file: &Arc<SegmentFile>,
        max_bytes: usize,
        findings: &mut Vec<Finding>,
    ) -> Option<u64> {
        let extent = Extent::of(file, self.offset, file.footer()?.end);
        let mut frames = Frames::of(&extent, self.history.salt);
        let mut bytes = 0;
        let mut verify = || -> Result<Option<u64>, HistoryError> {
            while let Some((offset, read)) = frames.next()? {
                if bytes >= max_bytes {
                    return Ok(Some(offset));
                }
                bytes += frames.payload(offset, &read)?.len();
            }
            Ok(None)
        };
        match verify() {
            Ok(next) => self.offset = next.unwrap_or(extent.end),
            Err(HistoryError::Damaged { offset, reason, .. }) => {
                findings.push(Finding { offset, reason, entry: None });
                return None;
            }
            Err(_) => return None,
        }
        (extent.offset < extent.end).then_some(bytes as u64)
    }
}
