//! Keeps the replay of the WAL within the memory budget.
//!
//! The store accepted each write with the memory that it had freed by then. Replay leaves gaps in its chunks, and
//! is too fast for the allocator to return pages by itself. So when memory is short, it frees both.

use mainstay_runtime::memory::{self, Level, release};

use crate::limits::{REPLAY_CHECK_BYTES, REPLAY_GROWTH_SHARE};
use crate::log::raw::RawBatch;
use crate::shard::Restoring;

/// The memory use as the thread of one shard has seen it.
pub(super) struct ReplayMemory {
    shards: usize,
    /// The bytes of the batches since the last measurement.
    unmeasured_bytes: usize,
    /// The least use since memory was last freed. Freeing again is worthwhile once the use has grown.
    least_used_bytes: u64,
}

impl ReplayMemory {
    pub(super) fn new(shards: usize) -> ReplayMemory {
        ReplayMemory { shards, unmeasured_bytes: 0, least_used_bytes: 0 }
    }

    /// Prepares for the replay of `batch`.
    pub(super) fn make_room(&mut self, restoring: &mut Restoring, batch: &RawBatch) {
        self.unmeasured_bytes += batch.bytes();
        if self.unmeasured_bytes < REPLAY_CHECK_BYTES {
            return;
        }
        self.unmeasured_bytes = 0;
        self.free_if_short(restoring);
        // The other half is for the index of tombstones, and for the batches that follow.
        restoring.set_room_bytes(memory::measure_room_bytes() / 2 / self.shards);
    }

    fn free_if_short(&mut self, restoring: &mut Restoring) {
        let Some(budget_bytes) = memory::budget_bytes() else { return };
        let used_bytes = memory::resident_bytes();
        self.least_used_bytes = self.least_used_bytes.min(used_bytes);
        let has_grown = used_bytes - self.least_used_bytes > budget_bytes / REPLAY_GROWTH_SHARE;
        if has_grown && Level::of(used_bytes, budget_bytes) >= Level::Shrink {
            // The copies need room before the first chunk is freed.
            release::of_thread();
            restoring.relocate();
            self.least_used_bytes = memory::resident_bytes();
        }
    }
}
