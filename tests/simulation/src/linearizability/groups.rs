//! Splits a history into groups of keys that no transaction connects. A history is linearizable
//! only if each group is (locality; Herlihy and Wing, "Linearizability"). A small group can be
//! searched exhaustively where the whole history has too many orders.
//!
//! A transaction connects all its keys. A read connects none, because each part of it saw the same
//! revision.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::history::{
    Action, Found, History, Keys, Operation, Outcome, Read, Request, Response, Revision, Seen,
    Transaction,
};

/// The history of some keys, with the floor of each operation.
#[derive(Debug, Default)]
pub(super) struct Group {
    pub(super) keys: BTreeSet<Bytes>,
    pub(super) history: History,
    pub(super) floors: Vec<Revision>,
}

/// Disjoint sets of keys: each key maps to another of its set, or to itself.
struct UnionFind {
    of: BTreeMap<Bytes, Bytes>,
}

impl UnionFind {
    fn root_of(&self, key: &Bytes) -> Bytes {
        let mut key = key;
        while self.of[key] != *key {
            key = &self.of[key];
        }
        key.clone()
    }

    fn join(&mut self, keys: &BTreeSet<Bytes>) {
        let Some(first) = keys.first().map(|key| self.root_of(key)) else { return };
        for key in keys {
            let other = self.root_of(key);
            self.of.insert(other, first.clone());
        }
    }
}

/// Every key that the history names, with the leases that it had.
fn known_keys(history: &History) -> BTreeMap<Bytes, BTreeSet<i64>> {
    let mut known: BTreeMap<Bytes, BTreeSet<i64>> = BTreeMap::new();
    let mut note = |key: &Bytes, lease: i64| {
        known.entry(key.clone()).or_default().insert(lease);
    };
    history.start.iter().for_each(|version| note(&version.key, version.lease));
    for (_, seen) in &history.seen {
        match seen {
            Seen::Put(version) => note(&version.key, version.lease),
            Seen::Deleted(key) => note(key, 0),
        }
    }
    for operation in &history.operations {
        match &operation.request {
            Request::Read(Read { keys: Keys::One(key), .. }) => note(key, 0),
            Request::Read(_) => {}
            Request::Transact(Transaction { compares, success, failure }) => {
                compares.iter().for_each(|compare| note(&compare.key, 0));
                for action in success.iter().chain(failure) {
                    match action {
                        Action::Put { key, lease, .. } => note(key, *lease),
                        Action::Get(Keys::One(key)) | Action::Delete(Keys::One(key)) => {
                            note(key, 0)
                        }
                        Action::Get(_) | Action::Delete(_) | Action::EndLease(_) => {}
                    }
                }
            }
        }
        if let Outcome::Answered { response: Response::Read(found), .. } = &operation.outcome {
            found.versions.iter().for_each(|version| note(&version.key, version.lease));
        }
    }
    known
}

/// All keys that a transaction may read or change.
fn touched(transaction: &Transaction, known: &BTreeMap<Bytes, BTreeSet<i64>>) -> BTreeSet<Bytes> {
    let mut touched: BTreeSet<Bytes> =
        transaction.compares.iter().map(|compare| compare.key.clone()).collect();
    for action in transaction.success.iter().chain(&transaction.failure) {
        let is_affected = |key: &Bytes, leases: &BTreeSet<i64>| match action {
            Action::Get(keys) | Action::Delete(keys) => keys.contains(key),
            Action::Put { key: put, .. } => put == key,
            Action::EndLease(lease) => leases.contains(lease),
        };
        let affected = known.iter().filter(|(key, leases)| is_affected(key, leases));
        touched.extend(affected.map(|(key, _)| key.clone()));
    }
    touched
}

/// Restricts a read's response to `keys`. Returns `None` if the restriction carries no information.
fn part(operation: &Operation, read: &Read, keys: &BTreeSet<Bytes>) -> Option<Operation> {
    let Outcome::Answered { returned, response: Response::Read(found) } = &operation.outcome else {
        return None;
    };
    if read.limit > 0 || read.count_only || !keys.iter().any(|key| read.keys.contains(key)) {
        return None;
    }
    let versions: Vec<_> =
        found.versions.iter().filter(|version| keys.contains(&version.key)).cloned().collect();
    let found = Found { revision: found.revision, count: versions.len(), versions };
    let outcome = Outcome::Answered { returned: *returned, response: Response::Read(found) };
    Some(Operation { outcome, ..operation.clone() })
}

/// Splits a history. `floors`: see [`super::order::floors`].
pub(super) fn groups(history: &History, floors: &[Revision]) -> Vec<Group> {
    let known = known_keys(history);
    let mut joined = UnionFind { of: known.keys().map(|key| (key.clone(), key.clone())).collect() };
    let transactions = history.operations.iter().map(|operation| match &operation.request {
        Request::Transact(transaction) => touched(transaction, &known),
        Request::Read(_) => BTreeSet::new(),
    });
    let touched: Vec<BTreeSet<Bytes>> = transactions.collect();
    touched.iter().for_each(|keys| joined.join(keys));
    let mut groups: BTreeMap<Bytes, Group> = BTreeMap::new();
    for key in known.keys() {
        groups.entry(joined.root_of(key)).or_default().keys.insert(key.clone());
    }
    for group in groups.values_mut() {
        let keys = &group.keys;
        let start = history.start.iter().filter(|version| keys.contains(&version.key));
        let seen = history.seen.iter().filter(|(_, seen)| match seen {
            Seen::Put(version) => keys.contains(&version.key),
            Seen::Deleted(key) => keys.contains(key),
        });
        group.history = History {
            operations: Vec::new(),
            start_revision: history.start_revision,
            start: start.cloned().collect(),
            seen: seen.cloned().collect(),
            jumps: history.jumps.clone(),
        };
        for ((operation, touched), floor) in history.operations.iter().zip(&touched).zip(floors) {
            let own = match &operation.request {
                Request::Read(read) => part(operation, read, keys),
                Request::Transact(_) => {
                    let is_own = touched.first().is_some_and(|key| keys.contains(key));
                    is_own.then(|| operation.clone())
                }
            };
            if let Some(own) = own {
                group.history.operations.push(own);
                group.floors.push(*floor);
            }
        }
    }
    groups.into_values().collect()
}

/// The revisions with a known writer.
pub(super) fn claimed(history: &History) -> BTreeSet<Revision> {
    let written = history.operations.iter().filter_map(|operation| match &operation.outcome {
        Outcome::Answered { response, .. } if response.wrote() => Some(response.revision()),
        _ => None,
    });
    written.collect()
}
