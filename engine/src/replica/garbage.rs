//! Whether a core has memory that it is about to free, for which a follower [waits](Shared::holds_back_applying).
//!
//! Each kind is noted where its work is requested, and cleared by the slice that ends that work. So a wait ends.

use crate::shared::Shared;

#[derive(Debug, Default)]
pub(super) struct Garbage {
    /// Old versions and bulk deletions, which [`work_slice`](super::Replica::work_slice) frees.
    has_evicted: bool,
    /// What [`compact_slice`](super::Replica::compact_slice) frees.
    has_compacted: bool,
}

impl Garbage {
    pub(super) fn set_evicted(&mut self, has_evicted: bool, shared: &Shared) {
        self.replace(Garbage { has_evicted, ..*self }, shared);
    }

    pub(super) fn set_compacted(&mut self, has_compacted: bool, shared: &Shared) {
        self.replace(Garbage { has_compacted, ..*self }, shared);
    }

    fn replace(&mut self, new: Garbage, shared: &Shared) {
        if new.exists() != self.exists() {
            shared.count_core_with_garbage(new.exists());
        }
        *self = new;
    }

    fn exists(&self) -> bool {
        self.has_evicted || self.has_compacted
    }
}
