//! The one record of damage, which each open segment and snapshot carries.
//!
//! A reader that fails makes the file suspect. The scrubber then verifies it and records the verdict, from
//! which it follows when a snapshot is due and what may be sent to a peer.

use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

const INTACT: u8 = 0;
const SUSPECT: u8 = 1;
const DAMAGED: u8 = 2;

#[derive(Debug, Default)]
pub(in crate::driver) struct Condition(AtomicU8);

impl Condition {
    pub(in crate::driver) fn suspect(&self) {
        self.0.fetch_max(SUSPECT, Relaxed);
    }

    pub(in crate::driver) fn is_suspect(&self) -> bool {
        self.0.load(Relaxed) == SUSPECT
    }

    /// Whether it has damage that no peer is repairing.
    pub(in crate::driver) fn is_damaged(&self) -> bool {
        self.0.load(Relaxed) == DAMAGED
    }

    pub(in crate::driver) fn set_damaged(&self, is_damaged: bool) {
        self.0.store(if is_damaged { DAMAGED } else { INTACT }, Relaxed);
    }
}
