//! The lease expiry heap, with one valid entry per lease that is corrected lazily.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::record::LeaseId;

/// Keep-alives do not touch the heap: an entry that pops early is pushed again with the current
/// deadline.
#[derive(Debug, Default)]
pub(super) struct Expiry(BinaryHeap<Reverse<(u64, LeaseId)>>);

impl Expiry {
    pub(super) fn push(&mut self, at_ms: u64, lease: LeaseId) {
        self.0.push(Reverse((at_ms, lease)));
    }

    /// The first entry that is due.
    pub(super) fn pop_due(&mut self, now_ms: u64) -> Option<(u64, LeaseId)> {
        let Reverse((at_ms, _)) = self.0.peek()?;
        if *at_ms > now_ms {
            return None;
        }
        self.0.pop().map(|Reverse(entry)| entry)
    }

    /// The earliest deadline in the heap.
    pub(super) fn next_ms(&self) -> Option<u64> {
        self.0.peek().map(|Reverse((at_ms, _))| *at_ms)
    }
}
