//! Hands out the sealed segments of a running WAL for verification.

use std::sync::{Arc, PoisonError};

use super::HistoryReader;
use crate::log::outline::read_start;
use crate::log::segment::SegmentBytes;
use crate::log::verify::{Finding, Verifier};
use crate::runtime::disk::file::SegmentFile;

/// A segment that is no longer written. Its blocks are not reused while this exists.
pub(in crate::runtime) struct SealedSegment {
    file: Arc<SegmentFile>,
    next: Arc<SegmentFile>,
    salt: u64,
    verifier: Option<Verifier>,
}

impl HistoryReader {
    /// The sequence number of the segment that is being written.
    pub(in crate::runtime) fn newest_segment(&self) -> u64 {
        let index = self.index.lock().unwrap_or_else(PoisonError::into_inner);
        index.files.keys().next_back().copied().unwrap_or(0)
    }

    /// The oldest sealed segment with a sequence number above `after`.
    pub(in crate::runtime) fn sealed_segment_after(&self, after: u64) -> Option<SealedSegment> {
        let index = self.index.lock().unwrap_or_else(PoisonError::into_inner);
        let mut files = index.files.range(after + 1..).map(|(_, file)| Arc::clone(file));
        let (file, next) = (files.next()?, files.next()?);
        Some(SealedSegment { file, next, salt: self.salt, verifier: None })
    }
}

impl SealedSegment {
    pub(in crate::runtime) fn sequence(&self) -> u64 {
        self.file.sequence()
    }

    pub(in crate::runtime) fn name(&self) -> String {
        self.file.name()
    }

    /// Verifies about `max_bytes` more and returns how many; `None` at the end. Blocks.
    pub(in crate::runtime) fn verify_more(
        &mut self,
        max_bytes: usize,
        findings: &mut Vec<Finding>,
    ) -> Option<u64> {
        if self.verifier.is_none() {
            // Without this header the end is unknown. It is reported with its own segment.
            let next = read_start(&*self.next, self.salt).ok()??;
            self.verifier = Some(Verifier::new(self.salt, next.header));
        }
        let verifier = self.verifier.as_mut().filter(|verifier| !verifier.is_done())?;
        Some(verifier.step(&*self.file, max_bytes, findings))
    }
}
