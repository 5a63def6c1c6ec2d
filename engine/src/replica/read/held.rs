//! The merged records of a read that wait for versions from the WAL.
//!
//! Neighbouring keys are rarely written together, so any few hundred versions are spread over most frames. A
//! read therefore collects the missing versions of all its shards and slices, and looks them up together.

use std::collections::VecDeque;

use bytes::Bytes;

use crate::limits::{GATHERED_RECORD_BYTES, HELD_LOOKUP_BYTES, HELD_RECORDS, LOOKUP_BYTES};
use crate::mvcc::Lookup;
use crate::record::Record;

/// What stands in for a missing version while slices are merged. A read has no other tombstones.
pub(super) fn placeholder(lookup: &Lookup) -> Record {
    Record::tombstone(&lookup.key, lookup.revision)
}

/// Records and placeholders in key order. The first is a placeholder.
#[derive(Debug)]
pub(super) struct Held {
    records: VecDeque<Record>,
    /// What they take, and will take as lookups.
    bytes: usize,
    bytes_max: usize,
    /// The number of keys in the pending lookup.
    asked: Option<usize>,
    /// The most versions that have had room in memory at once.
    records_max: usize,
    /// The number of lookups so far.
    rounds: u32,
}

impl Default for Held {
    fn default() -> Held {
        Held {
            records: VecDeque::new(),
            bytes: 0,
            bytes_max: LOOKUP_BYTES,
            asked: None,
            records_max: HELD_RECORDS,
            rounds: 0,
        }
    }
}

fn bytes_of(record: &Record) -> usize {
    if record.is_tombstone() {
        HELD_LOOKUP_BYTES + 2 * record.key().len()
    } else {
        GATHERED_RECORD_BYTES
    }
}

impl Held {
    pub(super) fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    /// Takes only a small part of the memory that is left, so that many reads do not exhaust it.
    pub(super) fn fit_into(&mut self, room_bytes: usize) {
        self.bytes_max = (room_bytes / 8).clamp(LOOKUP_BYTES / 64, 2 * LOOKUP_BYTES);
    }

    /// Whether it is time for a lookup, in a read that lacks `missing` records. Lookups double, in case
    /// most keys turn out not to have lived.
    pub(super) fn is_full(&self, missing: usize) -> bool {
        let wanted = missing.max(1 << self.rounds.min(HELD_RECORDS.ilog2()));
        self.records.len() >= wanted.min(self.records_max) || self.bytes >= self.bytes_max
    }

    pub(super) fn push(&mut self, record: Record) {
        self.bytes += bytes_of(&record);
        self.records.push_back(record);
    }

    /// Returns whether a lookup is to be made, which it is not while one is pending.
    pub(super) fn begin_lookup(&mut self) -> bool {
        let is_idle = self.asked.is_none();
        self.asked.get_or_insert(0);
        is_idle
    }

    /// The first `keys_max` missing versions.
    pub(super) fn lookups(&mut self, keys_max: usize) -> Vec<Lookup> {
        let placeholders = self.records.iter().filter(|record| record.is_tombstone());
        let lookups =
            Vec::from_iter(placeholders.take(keys_max.min(self.records_max)).map(|one| Lookup {
                key: Bytes::copy_from_slice(one.key()),
                revision: one.mod_revision(),
            }));
        self.asked = Some(lookups.len());
        lookups
    }

    /// Takes the results for the first keys of the lookup, and passes on the live records that now have no
    /// placeholder before them.
    pub(super) fn resolve(&mut self, found: Vec<Option<Record>>, mut accept: impl FnMut(Record)) {
        if found.len() < self.asked.take().expect("the lookup is pending") {
            self.records_max = found.len();
        }
        self.rounds += 1;
        for version in found {
            self.bytes -= bytes_of(&self.records.pop_front().expect("it was looked up"));
            version.filter(|record| !record.is_tombstone()).into_iter().for_each(&mut accept);
            while let Some(record) = self.records.pop_front_if(|record| !record.is_tombstone()) {
                self.bytes -= bytes_of(&record);
                accept(record);
            }
        }
    }
}
