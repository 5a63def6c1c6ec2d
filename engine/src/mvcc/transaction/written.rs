//! A transaction's own writes, overlaid on its starting state.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::ops::Bound;

use crate::effect::Change;
use crate::record::Record;
use crate::request::KeyRange;

#[derive(Debug, Default)]
pub(super) struct Written {
    changes: Vec<Change>,
    /// The newest record of each key in the first `indexed` changes. Built lazily, so a
    /// single-change transaction never builds it.
    newest: BTreeSet<ByKey>,
    indexed: usize,
}

impl Written {
    pub(super) fn push(&mut self, change: Change) {
        // Most transactions have one change, which watchers retain: avoid the default capacity of
        // four.
        if self.changes.capacity() == 0 {
            self.changes = Vec::with_capacity(1);
        }
        self.changes.push(change);
    }

    /// Makes room for exactly `count` further changes, if they are the first.
    pub(super) fn reserve(&mut self, count: usize) {
        if self.changes.is_empty() {
            self.changes.reserve_exact(count);
        }
    }

    pub(super) fn into_changes(self) -> Vec<Change> {
        self.changes
    }

    /// The newest record (or tombstone) that was written for `key`.
    pub(super) fn newest(&mut self, key: &[u8]) -> Option<&Record> {
        Some(&self.index().get(key)?.0)
    }

    /// Applies the writes to `base`, the live records of `range` before the transaction. Both are
    /// sorted by key.
    pub(super) fn apply_to(&mut self, range: &KeyRange, base: Vec<Record>) -> Vec<Record> {
        if self.changes.is_empty() {
            return base;
        }
        let start = (Bound::Included(&range.start()[..]), Bound::Unbounded);
        let written = self.index().range::<[u8], _>(start).map(|by_key| &by_key.0);
        let mut written = written.take_while(|record| range.contains(record.key())).peekable();
        let mut merged = Vec::with_capacity(base.len());
        for record in base {
            while let Some(before) = written.next_if(|written| written.key() < record.key()) {
                merged.push(before.clone());
            }
            let replaced = written.next_if(|written| written.key() == record.key());
            merged.push(replaced.cloned().unwrap_or(record));
        }
        merged.extend(written.cloned());
        merged.retain(|record| !record.is_tombstone());
        merged
    }

    fn index(&mut self) -> &BTreeSet<ByKey> {
        for change in &self.changes[self.indexed..] {
            self.newest.replace(ByKey(change.record.clone()));
        }
        self.indexed = self.changes.len();
        &self.newest
    }
}

/// A record ordered by its key only.
#[derive(Debug)]
struct ByKey(Record);

impl Borrow<[u8]> for ByKey {
    fn borrow(&self) -> &[u8] {
        self.0.key()
    }
}

impl Ord for ByKey {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.key().cmp(other.0.key())
    }
}

impl PartialOrd for ByKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ByKey {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for ByKey {}
