//! A shard that is being restored from the log.

#[cfg(test)]
mod tests;

use super::Shard;
use crate::effect::Control;
use crate::lease::Attachments;
use crate::log::decode::RawChange;
use crate::log::raw::{RawBatch, Step};
use crate::mvcc;
use crate::record::packer::Packer;

/// Changes that are prefetched together.
const PREFETCH_BATCH: usize = 64;

/// A shard's keys and leases during replay; see [`mvcc::Restoring`].
#[derive(Debug)]
pub(crate) struct Restoring {
    mvcc: mvcc::Restoring,
    attachments: Attachments,
    packer: Packer,
}

impl Restoring {
    /// Continues from an empty shard or one loaded from a snapshot.
    pub(crate) fn new(shard: Shard) -> Restoring {
        let Shard { mvcc, attachments, freezes, endings, compare_cache: _ } = shard;
        assert!(
            freezes.is_empty() && endings.is_empty(),
            "nobody uses a shard before it is restored"
        );
        Restoring { mvcc: mvcc::Restoring::new(mvcc), attachments, packer: Packer::default() }
    }

    /// Sets the memory that the tombstones of the next batches may take. At first there is no limit.
    pub(crate) fn set_room_bytes(&mut self, bytes: usize) {
        self.mvcc.set_room_bytes(bytes);
    }

    /// Replays a batch. `wanted` selects this shard's key hashes.
    pub(crate) fn replay(&mut self, batch: &RawBatch, wanted: impl Fn(u64) -> bool) {
        let mut ahead = batch.hashes().filter(|&hash| wanted(hash));
        let mut changes = 0_usize;
        batch.steps(&wanted, |step| match step {
            Step::Change(hash, change) => {
                if changes.is_multiple_of(PREFETCH_BATCH) {
                    self.mvcc.expect(ahead.by_ref().take(PREFETCH_BATCH));
                }
                changes += 1;
                self.install(hash, &change);
            }
            Step::Control(control) => self.apply_control(control),
        });
        self.mvcc.settle(batch.revision_after());
        self.mvcc.forget_compacted(batch.revision_after());
    }

    /// See [`mvcc::Restoring::relocate`].
    pub(crate) fn relocate(&mut self) {
        self.mvcc.relocate();
    }

    fn install(&mut self, hash: u64, change: &RawChange<'_>) {
        if self.mvcc.has(hash, change.key, change.revision, change.version()) {
            return;
        }
        let record = if change.is_deletion() {
            let tombstone = self.mvcc.tombstone(hash, change.key, change.revision);
            tombstone.unwrap_or_else(|| change.to_record())
        } else if self.mvcc.contains(hash, change.key) {
            // A key that changes once is likely to change again, which would leave a gap in a chunk.
            change.to_record()
        } else {
            change.pack(&mut self.packer)
        };
        if let Some((before, now)) = self.mvcc.install(hash, record) {
            self.attachments.update_key(change.key, before.as_ref(), Some(now));
        }
    }

    fn apply_control(&mut self, control: &Control) {
        if let Control::Compact { revision } = control {
            self.mvcc.compact(*revision);
        }
        self.attachments.apply_control(control);
    }

    /// The shard, ready for use.
    pub(crate) fn finish(self) -> Shard {
        let Restoring { mvcc, attachments, .. } = self;
        Shard { mvcc: mvcc.finish(), attachments, ..Shard::default() }
    }
}
