//! Runs the sweeps that make values [cold](crate::cold), on core 0.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::timer::{monotonic_us, sleep};
use mainstay_runtime::{blocking, memory};

use super::CoreState;
use crate::cold::{PREFIX, Sweep};
use crate::driver::simulated;
use crate::limits::{
    COLD_AFTER, COLD_BUDGET_PARTS, COLD_LIVE_BYTES, COLD_PAUSE_FACTOR, COLD_SLICE_KEYS,
};
use crate::mvcc::Chunk;
use crate::placement::cores_in;
use crate::record::Record;
use crate::request::KeyRange;

/// The pause before a shard that was busy is tried again.
const RETRY_INTERVAL: Duration = Duration::from_millis(1);

impl CoreState {
    pub(super) async fn cool(self: Rc<Self>) {
        // A simulation has short histories and small values.
        let takes_all = simulated::is_entered();
        let least_pause = if takes_all { COLD_AFTER / 10 } else { COLD_AFTER };
        let mut pause = least_pause;
        let mut tried = 0;
        loop {
            let unchanged = self.shared.committed_revision();
            sleep(pause).await;
            let share = memory::budget_bytes().map_or(u64::MAX, |bytes| bytes / COLD_BUDGET_PARTS);
            pause = least_pause;
            if unchanged > tried
                && (takes_all || self.shared.live_bytes() >= share.min(COLD_LIVE_BYTES))
            {
                // A received snapshot has plain values of any age, and is compacted at its end.
                let from = if self.shared.compacted_revision() > tried { 0 } else { tried };
                let range = KeyRange::prefix(if takes_all { b"" } else { PREFIX });
                let spent = self.sweep(&range, Sweep::new(from, unchanged, takes_all)).await;
                pause = pause.max(COLD_PAUSE_FACTOR * spent);
                tried = unchanged;
            }
        }
    }

    /// Returns the time that it has computed.
    async fn sweep(self: &Rc<Self>, range: &KeyRange, mut sweep: Sweep) -> Duration {
        let mut after: Option<Bytes> = None;
        let mut spent_us = 0;
        loop {
            let mut slices = Vec::new();
            for shard in cores_in(self.shared.placement().owner_bits()) {
                let (slice, slice_us) = self.slice_of(shard, range, after.as_deref()).await;
                slices.push(slice);
                spent_us += slice_us;
                pace().await;
            }
            // All shards have shown their keys up to this one.
            after = slices.iter().filter_map(|slice| slice.resume_after.clone()).min();
            let end = after.clone();
            let visit = move || {
                let begun_us = monotonic_us();
                let mut records =
                    Vec::from_iter(slices.into_iter().flat_map(|slice| slice.records));
                records.retain(|record| end.as_ref().is_none_or(|end| record.key() <= &end[..]));
                records.sort_by(|one: &Record, other| one.key().cmp(other.key()));
                let forms = sweep.visit(records);
                (sweep, forms, monotonic_us() - begun_us)
            };
            let (forms, visit_us);
            (sweep, forms, visit_us) = blocking(visit).await;
            spent_us += visit_us;
            self.drive(|replica, out| replica.distribute_forms(forms, out));
            if after.is_none() {
                return Duration::from_micros(spent_us);
            }
        }
    }

    /// Also returns the microseconds that it took.
    async fn slice_of(&self, shard: usize, range: &KeyRange, after: Option<&[u8]>) -> (Chunk, u64) {
        loop {
            if let Some(owner) = self.replica.try_borrow(shard) {
                let begun_us = monotonic_us();
                let slice = owner.shard().mvcc().newest_chunk(
                    range,
                    after,
                    simulated::at_most(COLD_SLICE_KEYS),
                );
                return (slice, monotonic_us() - begun_us);
            }
            sleep(RETRY_INTERVAL).await;
        }
    }
}
