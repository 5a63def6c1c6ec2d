//! A view assembled from several shards, for cross-shard transactions.

use std::collections::HashSet;

use super::View;
use crate::record::{LeaseId, Record, Revision};
use crate::request::KeyRange;

/// Everything in a transaction's `shard::Footprint`. Accessing anything else panics.
#[derive(Debug, Default)]
pub(crate) struct Gathered {
    ranges: Vec<KeyRange>,
    /// Sorted by key once ready.
    newest: Vec<Record>,
    leases: HashSet<LeaseId>,
    compacted: Revision,
    ready: bool,
}

impl Gathered {
    /// Takes the frozen ranges, the existing leases and the compaction revision.
    pub(crate) fn new(
        ranges: Vec<KeyRange>,
        leases: impl IntoIterator<Item = LeaseId>,
        compacted: Revision,
    ) -> Gathered {
        Gathered { ranges, leases: leases.into_iter().collect(), compacted, ..Gathered::default() }
    }

    /// Adds a shard's newest versions in the ranges, in any order. A tombstone that is committed
    /// may be left out.
    pub(crate) fn add_newest(&mut self, mut records: Vec<Record>) {
        append(&mut self.newest, &mut records);
    }

    /// What the deletion of all its records would log.
    pub(crate) fn key_bytes(&self) -> u64 {
        self.newest.iter().map(|record| record.key().len() as u64 + 3).sum()
    }

    /// Sorts the records once all are added, making the view readable. May take long.
    pub(crate) fn ready(mut self) -> Gathered {
        // The stable sort exploits that each shard's records are sorted.
        self.newest.sort_by(|left, right| left.key().cmp(right.key()));
        // Ranges may overlap.
        self.newest.dedup_by(|left, right| left.key() == right.key());
        self.ready = true;
        self
    }
}

/// Moves all records, without copying if `all` is empty.
fn append(all: &mut Vec<Record>, more: &mut Vec<Record>) {
    if all.is_empty() {
        std::mem::swap(all, more);
    } else {
        all.append(more);
    }
}

impl View for Gathered {
    fn newest(&self, key: &[u8]) -> Option<Record> {
        assert!(self.ready && self.ranges.iter().any(|range| range.contains(key)), "gathered");
        let found = self.newest.binary_search_by(|record| record.key().cmp(key));
        found.ok().map(|index| self.newest[index].clone())
    }

    fn newest_in(&self, range: &KeyRange, visit: &mut dyn FnMut(&Record)) {
        assert!(self.ready && self.ranges.contains(range), "the range was gathered");
        let first = self.newest.partition_point(|record| record.key() < &range.start()[..]);
        let inside = self.newest[first..].iter();
        inside.take_while(|record| range.contains(record.key())).for_each(visit);
    }

    fn lease_exists(&self, lease: LeaseId) -> bool {
        self.leases.contains(&lease)
    }

    fn compacted_revision(&self) -> Revision {
        self.compacted
    }
}
