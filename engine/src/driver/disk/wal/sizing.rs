//! Chooses the size of the next segment.
//!
//! A new file must be filled with zeros, and a recycled one need not. So a WAL stays at each size for long enough
//! to recycle its few files many times, and grows sooner only if its writes need that. Its size never falls here;
//! [`Space::segment_bytes`](crate::space::Space::segment_bytes) lowers it on a full disk.

use crate::driver::simulated;
use crate::limits::{LOG_SEGMENT_GROWTH, LOG_SEGMENT_WRITES, LOG_SEGMENTS_PER_SIZE};

/// The sizes are `first_bytes`, multiplied by [`LOG_SEGMENT_GROWTH`] until they reach `most_bytes`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sizes {
    pub(crate) first_bytes: u64,
    pub(crate) most_bytes: u64,
}

/// How the current segment has been used.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Demand {
    writes: u64,
    written_bytes: u64,
    /// A write had to wait for this segment.
    was_awaited: bool,
}

impl Demand {
    pub(super) fn new(was_awaited: bool) -> Demand {
        Demand { was_awaited, ..Demand::default() }
    }

    pub(super) fn add_write(&mut self, bytes: usize) {
        self.writes += 1;
        self.written_bytes += bytes as u64;
    }
}

impl Sizes {
    /// The size of segment `sequence`, which follows one of `current_bytes`, and should hold `backlog_bytes`.
    pub(super) fn next(
        self,
        sequence: u64,
        current_bytes: u64,
        demand: Demand,
        backlog_bytes: u64,
    ) -> u64 {
        let write_bytes = demand.written_bytes / demand.writes.max(1);
        let for_writes = write_bytes * simulated::at_most(LOG_SEGMENT_WRITES) as u64;
        let least_bytes = (current_bytes + u64::from(demand.was_awaited))
            // One large write may be an exception.
            .max(for_writes.min(current_bytes * LOG_SEGMENT_GROWTH))
            .max(backlog_bytes);
        let steps = (sequence - 1) / simulated::at_most(LOG_SEGMENTS_PER_SIZE) as u64;
        let larger = |bytes: &u64| (*bytes < self.most_bytes).then(|| bytes * LOG_SEGMENT_GROWTH);
        let mut sizes = std::iter::successors(Some(self.first_bytes), larger).skip(steps as usize);
        sizes.find(|bytes| *bytes >= least_bytes).unwrap_or(u64::MAX).min(self.most_bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segments_grow_with_their_number_and_with_their_writes() {
        let sizes = Sizes { first_bytes: 1 << 20, most_bytes: 64 << 20 };
        for (case, sequence, current_mib, write_kib, was_awaited, queued_mib, expected_mib) in [
            ("lone small writes", 2, 1, 4, false, 0, 1),
            ("the last of the first size", 16, 1, 4, false, 0, 1),
            ("the first of the next", 17, 1, 4, false, 0, 4),
            ("a long WAL after a full disk", 1_000_000, 4, 4, false, 0, 64),
            ("pods", 2, 1, 12, false, 0, 4),
            ("the writes are small again", 3, 16, 4, false, 0, 16),
            ("a bulk load", 2, 1, 1024, false, 0, 4),
            ("a write has waited", 3, 4, 4, true, 0, 16),
            ("a backlog", 2, 1, 4, false, 9, 16),
            ("after a segment for one large frame", 3, 200, 4, false, 0, 64),
        ] {
            let mut demand = Demand::new(was_awaited);
            (0..3).for_each(|_| demand.add_write(write_kib << 10));
            let bytes = sizes.next(sequence, current_mib << 20, demand, queued_mib << 20);
            assert_eq!(bytes >> 20, expected_mib, "{case}");
        }
    }
}
