//! The committed log. The first member to commit an entry defines it, and all others must agree.

use std::collections::{BTreeMap, BTreeSet};

use mainstay_engine::effect::{Batch, Control, Item};
use mainstay_engine::request::KeyRange;
use mainstay_engine::{LeaseId, Record, Revision};

use super::super::model::{Logged, Model, logged};
use super::translate;
use crate::linearizability::history::{Revision as Number, Seen};
use crate::watch_history;

/// An entry that is committed.
struct Entry {
    term: u64,
    items: Vec<Logged>,
}

#[derive(Default)]
pub(super) struct Truth {
    pub(super) model: Model,
    entries: BTreeMap<u64, Entry>,
    /// The events that watchers must receive.
    changes: BTreeMap<Number, Vec<Seen>>,
    /// The time of the first revoke request for each lease.
    pub(super) revokes: BTreeMap<LeaseId, u64>,
    /// The earliest time at which each lease may expire, in microseconds.
    deadlines: BTreeMap<LeaseId, u64>,
    pub(super) ended: Vec<LeaseEnd>,
    pub(super) expired: usize,
    pub(super) compared: usize,
    pub(super) compactions: usize,
    /// The end of the newest installed snapshot. The installing member may report earlier revisions
    /// as compacted.
    pub(super) installed: Revision,
    /// Documents that were ever put.
    pub(super) documents: BTreeSet<Vec<u8>>,
}

/// A revoked or expired lease, and the earliest time of its end.
pub(super) struct LeaseEnd {
    pub(super) id: LeaseId,
    pub(super) since_us: u64,
}

impl Truth {
    pub(super) fn new() -> Truth {
        Truth { model: Model::new(), ..Truth::default() }
    }

    pub(super) fn revision(&self) -> Revision {
        self.model.revision
    }

    /// Records a batch that a member committed. `drift_ppm` is the largest clock drift.
    pub(super) fn committed(&mut self, member: u64, batch: &Batch, now_us: u64, drift_ppm: u64) {
        let items = logged(batch);
        if self.entries.contains_key(&batch.index) {
            self.compare(member, batch, &items);
            return self.check_previous(member, batch);
        }
        let newest = self.entries.last_key_value().map_or(0, |(index, _)| *index);
        assert!(batch.index > newest, "member {member} shows entry {} late", batch.index);
        self.model.index = batch.index - 1;
        let ended = self.model.commit(batch);
        self.note(batch, items, ended, now_us, drift_ppm);
    }

    /// Records a batch that a member recovered as committed, possibly before anyone observed it.
    pub(super) fn recovered(&mut self, member: u64, batch: &Batch, now_us: u64, drift_ppm: u64) {
        let items = logged(batch);
        if self.entries.contains_key(&batch.index) {
            return self.compare(member, batch, &items);
        }
        self.model.index = batch.index - 1;
        let ended = self.model.recover(batch);
        self.note(batch, items, ended, now_us, drift_ppm);
    }

    fn compare(&mut self, member: u64, batch: &Batch, items: &[Logged]) {
        let entry = &self.entries[&batch.index];
        assert_eq!(
            entry.term, batch.term,
            "State Machine Safety: member {member} has entry {} of another term",
            batch.index
        );
        assert!(
            same(items, &entry.items),
            "State Machine Safety: member {member} has another entry {}: {items:?}, and not {:?}",
            batch.index,
            entry.items
        );
        self.compared += 1;
    }

    fn note(
        &mut self,
        batch: &Batch,
        items: Vec<Logged>,
        ended: Vec<LeaseId>,
        now_us: u64,
        drift_ppm: u64,
    ) {
        for item in &items {
            match item {
                Logged::Effect(revision, records) => {
                    let seen = records.iter().map(translate::seen).collect();
                    self.changes.insert(*revision, seen);
                }
                Logged::Control(control) => self.control(control, now_us, drift_ppm),
            }
        }
        self.entries.insert(batch.index, Entry { term: batch.term, items });
        ended.into_iter().for_each(|id| self.lease_ended(id, now_us));
    }

    /// Checks the previous version that a member reports for each change.
    fn check_previous(&self, member: u64, batch: &Batch) {
        for item in &batch.items {
            let Item::Effect(effect) = item else { continue };
            for change in &effect.changes {
                let key = change.record.key();
                let twice = effect.changes.iter().filter(|other| other.record.key() == key);
                if twice.count() > 1 {
                    continue;
                }
                let lived = self.model.at(key, effect.revision - 1);
                assert_eq!(
                    translate::before(change),
                    lived,
                    "member {member}, before revision {} of {key:?}",
                    effect.revision
                );
            }
        }
    }

    fn control(&mut self, control: &Control, now_us: u64, drift_ppm: u64) {
        match control {
            Control::LeaseGrant { id, ttl } => {
                let deadline = now_us + lasting_us(*ttl, drift_ppm);
                self.deadlines.insert(*id, deadline);
            }
            Control::Compact { .. } => self.compactions += 1,
            Control::Document { name, .. } => {
                self.documents.insert(name.to_vec());
            }
            _ => {}
        }
    }

    /// Records a keep-alive: the lease lasts at least `ttl` from when it was sent.
    pub(super) fn renewed(&mut self, id: LeaseId, sent_us: u64, ttl: i64, drift_ppm: u64) {
        let renewed = sent_us + lasting_us(ttl, drift_ppm);
        if let Some(deadline) = self.deadlines.get_mut(&id) {
            *deadline = renewed.max(*deadline);
        }
    }

    fn lease_ended(&mut self, id: LeaseId, now_us: u64) {
        let deadline = self.deadlines.remove(&id).unwrap_or_default();
        let since_us = match self.revokes.get(&id) {
            Some(&sent_us) => sent_us,
            None => {
                assert!(
                    now_us >= deadline,
                    "lease {id:x} ends at {now_us} us, and it was to last until {deadline} us"
                );
                self.expired += 1;
                deadline
            }
        };
        self.ended.push(LeaseEnd { id, since_us });
    }

    /// Checks that a member's records are the live keys at its revision.
    pub(super) fn check_state(&self, member: u64, mut records: Vec<Record>, revision: Revision) {
        records.retain(|record| !record.is_tombstone());
        records.sort_by(|left, right| left.key().cmp(right.key()));
        let expected = self.model.range(&KeyRange::prefix(b""), revision);
        if records != expected {
            let wrong = records.iter().find(|record| !expected.contains(record));
            let missing = expected.iter().find(|record| !records.contains(record));
            panic!("member {member} at {revision}: has {wrong:?}, and lacks {missing:?}");
        }
    }

    /// The input of the watch checker.
    pub(super) fn of_watches(&self) -> watch_history::Truth {
        let changes = self.changes.clone();
        let compacted = self.model.compacted.max(self.installed);
        watch_history::Truth { changes, start: Vec::new(), compacted }
    }

    /// The input of the linearizability checker.
    pub(super) fn seen(&self) -> Vec<(Number, Seen)> {
        let changes = self.changes.iter();
        changes.flat_map(|(at, all)| all.iter().map(|seen| (*at, seen.clone()))).collect()
    }

    pub(super) fn newest_index(&self) -> u64 {
        self.entries.last_key_value().map_or(0, |(index, _)| *index)
    }
}

/// The shortest true duration of a TTL, given the clock drift.
fn lasting_us(ttl: i64, drift_ppm: u64) -> u64 {
    let ttl_us = u64::try_from(ttl).unwrap_or(0) * 1_000_000;
    // Clocks count whole milliseconds.
    (ttl_us * 1_000_000 / (1_000_000 + drift_ppm)).saturating_sub(2_000)
}

/// Compares entries. A deletion is recovered as its effects, in key order.
fn same(found: &[Logged], expected: &[Logged]) -> bool {
    let sorted = |records: &[Record]| {
        let mut records = records.to_vec();
        records.sort_by(|left, right| left.key().cmp(right.key()));
        records
    };
    found.len() == expected.len()
        && found.iter().zip(expected).all(|pair| match pair {
            (Logged::Effect(left, found), Logged::Effect(right, expected)) => {
                left == right && (found == expected || sorted(found) == sorted(expected))
            }
            (Logged::Control(left), Logged::Control(right)) => left == right,
            _ => false,
        })
}
