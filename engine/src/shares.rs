//! The owners' shares of a committed entry that was evaluated elsewhere.
//!
//! Core 0 gives each owner the encoded entry, and gets back that owner's decoded changes. Both pass
//! through the owner's mailbox. The messages `Replicate` and `Replicated` announce them, and give
//! them their place among the other messages.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::effect::Change;
use crate::log::decode::RawChange;
use crate::log::raw::RawBatch;
use crate::placement::Placement;
use crate::watch::Summary;

/// Consecutive changes of a batch. Each owner installs those of its keys.
#[derive(Debug, Clone)]
pub(crate) struct Share {
    pub(crate) batch: Arc<RawBatch>,
    pub(crate) numbers: Range<usize>,
}

impl Share {
    /// The changes that `core` owns.
    pub(crate) fn changes(
        &self,
        placement: Placement,
        core: usize,
    ) -> impl Iterator<Item = RawChange<'_>> {
        let is_own = move |hash| placement.owner_of_hash(hash) == core;
        self.batch.changes_in(self.numbers.clone(), is_own)
    }
}

/// An owner's changes of one [`Share`], with their previous versions.
#[derive(Debug, Default)]
pub(crate) struct InstalledShare {
    pub(crate) changes: Vec<Change>,
    pub(crate) summary: Summary,
}

/// What is on its way between core 0 and one owner, oldest first. The limit on entries that are
/// being applied bounds it.
#[derive(Debug, Default)]
pub(crate) struct Shares {
    pub(crate) to_install: VecDeque<Share>,
    pub(crate) installed: VecDeque<InstalledShare>,
}

/// Aligned so that cores do not share cache lines.
#[derive(Debug, Default)]
#[repr(align(128))]
pub(crate) struct Mailbox(Mutex<Shares>);

impl Mailbox {
    /// It is held for one push or pop.
    pub(crate) fn lock(&self) -> MutexGuard<'_, Shares> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
