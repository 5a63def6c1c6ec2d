//! The effects of requests: the only thing that is logged, replicated and watched.
//!
//! A request is evaluated once, by the core that owns its keys. Only its effect, with final
//! revisions, is passed on, so followers, watchers and recovery evaluate nothing.

use std::sync::Arc;

use bytes::Bytes;

use crate::record::{LeaseId, Record, Revision};
use crate::request::KeyRange;

/// One key's change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The new version, or a tombstone.
    pub record: Record,
    /// The previous live version. Known to the evaluating core and to watchers; never logged.
    pub previous: Option<Record>,
}

impl Change {
    /// Copies the previous version out of its snapshot chunk, which watch history must not keep in memory.
    /// Deletions copy at most `deleted_bytes` in all, since one request can delete the whole store.
    #[inline]
    pub(crate) fn detach(&mut self, deleted_bytes: &mut usize) {
        let Some(previous) = self.previous.as_mut().filter(|one| one.is_in_place()) else { return };
        if self.record.is_tombstone() {
            let Some(left) = deleted_bytes.checked_sub(previous.length()) else {
                return;
            };
            *deleted_bytes = left;
            self.record.detach();
        }
        previous.detach();
    }
}

/// Everything that one transaction changed, at one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Effect {
    /// Taken from the store's counter when it was evaluated. Every `record.mod_revision()` in
    /// `changes` equals it.
    pub revision: Revision,
    /// In the order of the transaction's operations. A key may occur more than once only if it
    /// was deleted and then put.
    pub changes: Vec<Change>,
}

impl Effect {
    /// Approximate size in memory, including the previous versions.
    pub(crate) fn bytes_with_previous(&self) -> usize {
        const OVERHEAD: usize = 64;
        let previous = self.changes.iter().filter_map(|change| change.previous.as_ref());
        let bytes = |record: &Record| record.length() + OVERHEAD;
        self.bytes() + previous.map(bytes).sum::<usize>()
    }

    /// Approximate size in memory and in the log.
    pub fn bytes(&self) -> usize {
        const OVERHEAD: usize = 64;
        let payload = |change: &Change| change.record.length();
        self.changes.iter().map(|change| payload(change) + OVERHEAD).sum()
    }
}

/// A bulk deletion at one revision. To the log and to watchers it is an effect with one tombstone
/// per key. It is shared rather than copied and its tombstones are created on demand, so that no
/// core handles a million keys in one turn.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deletion {
    /// Taken from the store's counter after everything else was prepared.
    pub revision: Revision,
    pub deleted: Arc<Deleted>,
}

/// The records that a [`Deletion`] removed.
#[derive(Debug, PartialEq, Eq)]
pub struct Deleted {
    /// Sorted by key.
    records: Vec<Record>,
    /// Approximate size in memory.
    bytes: usize,
}

impl Deleted {
    /// Takes records with distinct keys, in any order.
    pub(crate) fn new(mut records: Vec<Record>) -> Deleted {
        records.sort_by(|left, right| left.key().cmp(right.key()));
        records.shrink_to_fit();
        let bytes = records.iter().map(|record| record.length() + 64);
        Deleted { bytes: bytes.sum(), records }
    }

    /// The last versions, by key.
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// The last versions in `range`.
    pub(crate) fn records_in(&self, range: &KeyRange) -> &[Record] {
        let start = self.records.partition_point(|record| record.key() < &range.start()[..]);
        let rest = &self.records[start..];
        &rest[..rest.partition_point(|record| range.contains(record.key()))]
    }

    /// Returns the records, so that the caller can drop them in slices.
    pub(crate) fn into_records(self) -> Vec<Record> {
        self.records
    }
}

/// A batch item that consumed one revision.
#[derive(Debug, Clone, Copy)]
pub enum Revised<'a> {
    Effect(&'a Effect),
    Deletion(&'a Deletion),
}

impl Revised<'_> {
    pub fn revision(&self) -> Revision {
        match self {
            Revised::Effect(effect) => effect.revision,
            Revised::Deletion(deletion) => deletion.revision,
        }
    }
}

/// A batch item that is ordered and logged with the effects but consumes no revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Control {
    LeaseGrant {
        id: LeaseId,
        ttl: i64,
    },
    /// The deletion of the attached keys is a separate item before it.
    LeaseRevoke {
        id: LeaseId,
    },
    /// The remaining seconds of leases, so that a restart does not reset them to their full TTL.
    LeaseCheckpoint {
        remaining: Vec<(LeaseId, i64)>,
    },
    /// History up to and including this revision may be discarded; the newest versions stay.
    Compact {
        revision: Revision,
    },
    /// Named state of an API layer (cluster identity, auth and so on), opaque to the engine.
    Document {
        name: Bytes,
        content: Bytes,
    },
}

impl Control {
    /// Approximate size in memory and in the log.
    pub fn bytes(&self) -> usize {
        const OVERHEAD: usize = 64;
        OVERHEAD
            + match self {
                Control::LeaseCheckpoint { remaining } => remaining.len() * 20,
                Control::Document { name, content } => name.len() + content.len(),
                _ => 0,
            }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Item {
    Effect(Effect),
    /// Always the only item of its batch.
    Deletion(Deletion),
    Control(Control),
}

/// The content of one log entry: items that are written and committed together.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batch {
    /// Raft's index and term of the entry that carried it.
    pub index: u64,
    pub term: u64,
    /// The store's revision before and after; equal if the batch holds only controls.
    pub revision_before: Revision,
    pub revision_after: Revision,
    pub items: Vec<Item>,
}

impl Batch {
    /// The effects, in revision order; not deletions.
    pub fn effects(&self) -> impl Iterator<Item = &Effect> {
        self.items.iter().filter_map(|item| match item {
            Item::Effect(effect) => Some(effect),
            Item::Deletion(_) | Item::Control(_) => None,
        })
    }

    /// All items that consumed a revision, in order and without gaps.
    #[cfg(test)]
    pub(crate) fn revised(&self) -> impl Iterator<Item = Revised<'_>> {
        self.items.iter().filter_map(|item| match item {
            Item::Effect(effect) => Some(Revised::Effect(effect)),
            Item::Deletion(deletion) => Some(Revised::Deletion(deletion)),
            Item::Control(_) => None,
        })
    }
}

/// A committed batch, shared by all cores.
pub type SharedBatch = Arc<Batch>;
