//! The committed log. The first member to commit an entry defines it, and all others must agree.

use std::collections::BTreeMap;

use bytes::Bytes;
use mainstay_engine::auth_version::{AUTH_DOCUMENT, AuthVersion};
use mainstay_engine::cluster::describes_member;
use mainstay_engine::effect::{Batch, Control, Item};
use mainstay_engine::request::KeyRange;
use mainstay_engine::sequencer::LogEntry;
use mainstay_engine::{LeaseId, Record, Revision};
use mainstay_raft::{EntryKind, Membership};

use super::model::{Logged, Model, logged};
use crate::clients::translate;
use crate::linearizability::history::Seen;
use crate::watch_history;

/// A committed entry.
struct Entry {
    term: u64,
    revision: Revision,
    /// Its items in `log`.
    items: std::ops::Range<usize>,
}

/// What an entry leaves beside the keys.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Rest {
    pub(crate) leases: BTreeMap<LeaseId, i64>,
    pub(crate) documents: BTreeMap<Bytes, Bytes>,
    pub(crate) compacted: Revision,
}

/// A revoked or expired lease, and the earliest time of its end.
pub(crate) struct LeaseEnd {
    pub(crate) id: LeaseId,
    pub(crate) since_us: u64,
}

/// The requests to revoke a lease that may still take effect.
struct Revokes {
    open: usize,
    since_us: u64,
}

#[derive(Default)]
pub(crate) struct Truth {
    pub(crate) model: Model,
    /// Every committed item, also those from before a restore.
    pub(crate) log: Vec<Logged>,
    entries: BTreeMap<u64, Entry>,
    /// The next member to start shows how a restore has packed `log` into entries.
    is_importing: bool,
    /// The newest payload that was given to a WAL, by index and term.
    submitted: BTreeMap<(u64, u64), Bytes>,
    memberships: BTreeMap<(u64, u64), Membership>,
    revokes: BTreeMap<LeaseId, Revokes>,
    /// The earliest time at which each lease may expire, and the position of its grant in `log`.
    deadlines: BTreeMap<LeaseId, (u64, usize)>,
    /// The largest clock drift.
    drift_ppm: u64,
    pub(crate) ended: Vec<LeaseEnd>,
    pub(crate) expired: usize,
    pub(crate) compared: usize,
    pub(crate) compactions: usize,
    /// A member that installed a snapshot has no history before this revision.
    installed: Revision,
}

impl Truth {
    pub(crate) fn new(drift_ppm: u64) -> Truth {
        Truth { model: Model::new(), drift_ppm, ..Truth::default() }
    }

    /// The newest revision that any member may report as compacted.
    pub(crate) fn compacted(&self) -> Revision {
        self.model.compacted.max(self.installed)
    }

    /// The users and roles that hold for the item at this position of the log.
    pub(crate) fn auth_before(&self, position: usize) -> AuthVersion {
        AuthVersion::of(self.log[..position].iter().rev().find_map(|item| match item {
            Logged::Control(Control::Document { name, content }) if name == AUTH_DOCUMENT => {
                Some(content)
            }
            _ => None,
        }))
    }

    /// A member installs a snapshot that ends with this entry.
    pub(crate) fn installing(&mut self, index: u64) {
        let entry = self.entries.get(&index).expect("a snapshot holds only what is committed");
        // The events of its last revision cannot be watched on that member either.
        self.installed = self.installed.max(entry.revision + 1);
    }

    /// A member may lose its history up to here: it has no room for it, or it is damaged.
    pub(crate) fn discarding(&mut self, revision: Revision) {
        self.installed = self.installed.max(revision);
    }

    /// The last committed membership, and those that may yet be committed.
    pub(crate) fn possible_memberships(&self, initial: Membership) -> Vec<Membership> {
        let mut possible = vec![initial];
        for ((index, term), membership) in &self.memberships {
            match self.entries.get(index) {
                Some(entry) if entry.term == *term => possible = vec![membership.clone()],
                Some(_) => {}
                None => possible.push(membership.clone()),
            }
        }
        possible
    }

    pub(crate) fn submitted(&mut self, entry: LogEntry) {
        if entry.kind == EntryKind::Membership {
            self.memberships.insert(
                (entry.index, entry.term),
                Membership::decode(&entry.payload).expect("a leader encoded it"),
            );
        }
        self.submitted.insert((entry.index, entry.term), entry.payload);
    }

    /// Records a batch that a member committed.
    pub(crate) fn committed(&mut self, member: u64, batch: &Batch, now_us: u64) {
        if batch.index <= self.model.index {
            self.compare(member, batch);
            return self.check_previous(member, batch);
        }
        let ended = self.model.commit(batch);
        self.note(batch, ended, now_us);
    }

    /// Records the entries that a member recovered as committed, possibly before anyone observed
    /// them. They must be ones that were submitted.
    pub(crate) fn recovered(&mut self, member: u64, entries: &[LogEntry], now_us: u64) {
        if std::mem::take(&mut self.is_importing) {
            self.index_import(entries);
        }
        for entry in entries {
            let batch = entry.batch().expect("its checksums hold");
            if batch.index <= self.model.index {
                self.compare(member, &batch);
                continue;
            }
            let submitted = self.submitted.get(&(entry.index, entry.term));
            let is_known = batch.items.is_empty() || submitted == Some(&entry.payload);
            assert!(is_known, "member {member} recovers what nobody submitted: {batch:?}");
            let ended = self.model.recover(&batch);
            self.note(&batch, ended, now_us);
        }
    }

    fn index_import(&mut self, entries: &[LogEntry]) {
        let mut from = 0;
        for entry in entries {
            let to = from + entry.batch().expect("its checksums hold").items.len();
            let term = entry.term;
            let revision = entry.revision_after;
            self.entries.insert(entry.index, Entry { term, revision, items: from..to });
            from = to;
            self.model.index = entry.index;
        }
        assert_eq!(from, self.log.len(), "the items of a restored log");
    }

    /// Everything committed is the backup from which a new cluster starts.
    pub(crate) fn begin_restore(&mut self) {
        self.log.retain(|item| {
            !matches!(item, Logged::Control(Control::Document { name, .. }) if describes_member(name))
        });
        self.deadlines.values_mut().for_each(|(_, granted)| *granted = 0);
        self.entries.clear();
        self.is_importing = true;
    }

    fn compare(&mut self, member: u64, batch: &Batch) {
        let index = batch.index;
        let items = logged(batch);
        let entry = &self.entries[&index];
        assert_eq!(
            (entry.term, entry.revision),
            (batch.term, batch.revision_after),
            "State Machine Safety: member {member} has entry {index} of another term or revision",
        );
        let expected = &self.log[entry.items.clone()];
        assert!(
            same(&items, expected),
            "State Machine Safety: member {member} has another entry {index}: {items:?}, and not \
             {expected:?}",
        );
        self.compared += 1;
    }

    fn note(&mut self, batch: &Batch, ended: Vec<LeaseId>, now_us: u64) {
        let from = self.log.len();
        ended.into_iter().for_each(|id| self.lease_ended(id, now_us));
        for item in logged(batch) {
            match item {
                Logged::Control(Control::LeaseGrant { id, ttl }) => {
                    self.deadlines.insert(id, (now_us + self.lasting_us(ttl), self.log.len()));
                }
                Logged::Control(Control::Compact { .. }) => self.compactions += 1,
                _ => {}
            }
            self.log.push(item);
        }
        let term = batch.term;
        let revision = batch.revision_after;
        self.entries.insert(batch.index, Entry { term, revision, items: from..self.log.len() });
    }

    /// Checks the previous version that a member reports for each change.
    fn check_previous(&self, member: u64, batch: &Batch) {
        for item in &batch.items {
            let Item::Effect(effect) = item else { continue };
            for change in &effect.changes {
                let key = change.record.key();
                let lived = self.model.at(key, effect.revision - 1);
                let changes = effect.changes.iter().filter(|other| other.record.key() == key);
                assert!(
                    change.previous.as_ref() == lived || changes.count() > 1,
                    "member {member}, before revision {} of {key:?}: {:?}, and not {lived:?}",
                    effect.revision,
                    change.previous,
                );
            }
        }
    }

    pub(crate) fn revoke_sent(&mut self, id: LeaseId, now_us: u64) {
        self.revokes.entry(id).or_insert(Revokes { open: 0, since_us: now_us }).open += 1;
    }

    /// A request to revoke a lease has had a definite outcome.
    pub(crate) fn revoke_finished(&mut self, id: LeaseId) {
        if let Some(revokes) = self.revokes.get_mut(&id) {
            revokes.open -= 1;
        }
        self.revokes.retain(|_, revokes| revokes.open > 0);
    }

    /// No earlier request can take effect any more.
    pub(crate) fn forget_revokes(&mut self) {
        self.revokes.clear();
    }

    /// Records a keep-alive that arrived at `at_us`, when `log` had `logged` items.
    pub(crate) fn renewed(&mut self, id: LeaseId, ttl: i64, at_us: u64, logged: usize) {
        let renewed_us = at_us + self.lasting_us(ttl);
        // A lease that was granted later may not be the one that was renewed.
        if let Some((deadline_us, _)) = self.deadlines.get_mut(&id).filter(|(_, at)| *at < logged) {
            *deadline_us = renewed_us.max(*deadline_us);
        }
    }

    pub(crate) fn next_expiry_us(&self, now_us: u64) -> Option<u64> {
        self.deadlines.values().map(|(at_us, _)| *at_us).filter(|at_us| *at_us > now_us).min()
    }

    fn lease_ended(&mut self, id: LeaseId, now_us: u64) {
        let (deadline_us, _) = self.deadlines.remove(&id).unwrap_or_default();
        let since_us = match self.revokes.get(&id) {
            Some(revokes) => revokes.since_us.min(deadline_us),
            None => {
                assert!(
                    now_us >= deadline_us,
                    "lease {id:x} ends at {now_us} us, and it was to last until {deadline_us} us"
                );
                self.expired += 1;
                deadline_us
            }
        };
        self.ended.push(LeaseEnd { id, since_us });
    }

    /// The shortest true duration of a TTL, given the clock drift.
    fn lasting_us(&self, ttl: i64) -> u64 {
        let ttl_us = u64::try_from(ttl).unwrap_or(0) * 1_000_000;
        // Clocks count whole milliseconds.
        (ttl_us * 1_000_000 / (1_000_000 + self.drift_ppm)).saturating_sub(2_000)
    }

    /// The revision after an entry, and what it leaves beside the keys.
    pub(crate) fn after(&self, index: u64) -> (Revision, Rest) {
        let mut rest = Rest::default();
        if index == 0 {
            return (1, rest);
        }
        let entry = self.entries.get(&index).unwrap_or_else(|| panic!("{index} is not committed"));
        for item in &self.log[..entry.items.end] {
            match item {
                Logged::Control(Control::LeaseGrant { id, ttl }) => {
                    rest.leases.insert(*id, *ttl);
                }
                Logged::Control(Control::LeaseRevoke { id }) => drop(rest.leases.remove(id)),
                Logged::Control(Control::Document { name, content }) => {
                    rest.documents.insert(name.clone(), content.clone());
                }
                Logged::Control(Control::Compact { revision }) => {
                    rest.compacted = rest.compacted.max(*revision);
                }
                Logged::Control(Control::LeaseCheckpoint { .. }) | Logged::Effect(..) => {}
            }
        }
        (entry.revision, rest)
    }

    /// Checks that a member's records are the live keys at its revision.
    pub(crate) fn check_state(&self, member: u64, mut records: Vec<Record>, revision: Revision) {
        records.retain(|record| !record.is_tombstone());
        records.sort_by(|left, right| left.key().cmp(right.key()));
        let expected = self.model.range(&KeyRange::prefix(b""), revision);
        if records != expected {
            let wrong = records.iter().find(|record| !expected.contains(record));
            let missing = expected.iter().find(|record| !records.contains(record));
            panic!("member {member} at {revision}: has {wrong:?}, and lacks {missing:?}");
        }
    }

    fn changes(&self) -> impl Iterator<Item = (Revision, Vec<Seen>)> {
        self.log.iter().filter_map(|item| match item {
            Logged::Effect(at, records) => {
                Some((*at, records.iter().map(translate::seen).collect()))
            }
            Logged::Control(_) => None,
        })
    }

    /// The input of the watch checker.
    pub(crate) fn of_watches(&self) -> watch_history::Truth {
        let changes = self.changes().collect();
        let compacted = self.compacted();
        watch_history::Truth { changes, start: Vec::new(), compacted }
    }

    /// The input of the linearizability checker.
    pub(crate) fn seen(&self) -> Vec<(Revision, Seen)> {
        self.changes().flat_map(|(at, all)| all.into_iter().map(move |seen| (at, seen))).collect()
    }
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
