//! Evaluates transactions by etcd's rules, against any state.
//!
//! As in etcd, every check precedes every change, and the branches of all nested transactions are
//! chosen from the state before the first operation. The API layer limits nesting to 100 levels.

use std::cell::Cell;

use smallvec::SmallVec;

use super::index::check_revision;
use super::range::build_response;
use crate::effect::Change;
use crate::error::StoreError;
use crate::limits::{DELETE_KEY_BYTES, DELETE_OVERHEAD_BYTES, RESPONSE_RECORD_BYTES};
use crate::record::{LeaseId, Record, Revision};
use crate::request::{
    Compare, CompareTarget, Comparison, DeleteRange, HistoricalRange, KeyRange, Operation,
    OperationResponse, Put, RangeRequest, RangeResponse, Transaction, TransactionResponse,
};

mod gathered;
mod historical;
mod written;
pub(crate) use gathered::Gathered;
pub use historical::fill_in_historical;
pub(crate) use historical::historical_ranges;
use mainstay_request::{allocation, steps};
use written::Written;

/// The state that a transaction is evaluated against.
pub trait View {
    /// The newest version of `key`, committed or not, including a retained tombstone.
    fn newest(&self, key: &[u8]) -> Option<Record>;
    /// The newest version of each key in `range`, committed or not, tombstones included, by key.
    fn newest_in(&self, range: &KeyRange, visit: &mut dyn FnMut(&Record));
    /// Whether keys may be attached to this lease.
    fn lease_exists(&self, lease: LeaseId) -> bool;
    /// The revision below which history cannot be read.
    fn compacted_revision(&self) -> Revision;
}

/// What a transaction did.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Evaluation {
    /// The response or error, to be sent once `visible_at` is committed.
    pub result: Result<TransactionResponse, StoreError>,
    /// The changes in operation order, at revision `visible_at`. If empty, no revision was taken.
    /// `previous` is the version before the transaction.
    pub changes: Vec<Change>,
    /// The largest revision that the response depends on: its own, or that of any version read.
    pub visible_at: Revision,
}

/// Evaluates `transaction` against `view`, which is at `committed` or later. The caller installs
/// the changes. `take_revision` is called once, after all checks, if there is a change.
pub fn evaluate(
    view: &impl View,
    committed: Revision,
    take_revision: impl FnOnce() -> Revision,
    transaction: &Transaction,
) -> Evaluation {
    let tracked = TrackedView { view, newest: Cell::new(0) };
    let mut branches = SmallVec::new();
    choose_branches(&tracked, transaction, &mut branches);
    let mut path = branches.iter().copied();
    let mut checked = Checked { operations: SmallVec::new(), room: DELETE_KEY_BYTES };
    if let Err(error) = check(&tracked, committed, transaction, &mut path, &mut checked) {
        return Evaluation {
            result: Err(error),
            changes: Vec::new(),
            visible_at: tracked.newest.get(),
        };
    }
    let mut run = Run {
        tracked: &tracked,
        written: Written::default(),
        take: Some(take_revision),
        revision: 0,
    };
    let mut response = run.transaction(transaction, &mut branches.iter().copied());
    let changes = run.written.into_changes();
    let (revision, before, visible_at) = if changes.is_empty() {
        let now = committed.max(tracked.newest.get());
        (now, now, tracked.newest.get())
    } else {
        assert!(run.revision > tracked.newest.get().max(committed), "revisions ascend");
        (run.revision, run.revision - 1, run.revision)
    };
    fill_in_revisions(&mut response, revision, before);
    Evaluation { result: Ok(response), changes, visible_at }
}

/// A view that tracks the newest revision read.
struct TrackedView<'a, V> {
    view: &'a V,
    newest: Cell<Revision>,
}

impl<V: View> TrackedView<'_, V> {
    fn note(&self, record: &Record) {
        self.newest.set(self.newest.get().max(record.mod_revision()));
    }

    /// The newest version, unless it is a tombstone.
    fn newest(&self, key: &[u8]) -> Option<Record> {
        let record = self.view.newest(key)?;
        self.note(&record);
        (!record.is_tombstone()).then_some(record)
    }

    fn newest_in(&self, range: &KeyRange) -> Vec<Record> {
        if let KeyRange::Single(key) = range {
            return self.newest(key).into_iter().collect();
        }
        let mut records = Vec::new();
        self.view.newest_in(range, &mut |record| {
            self.note(record);
            if !record.is_tombstone() {
                records.push(record.clone());
            }
        });
        records
    }
}

/// Evaluates all compares, outer transactions first, with one entry per transaction.
fn choose_branches<V: View>(
    tracked: &TrackedView<'_, V>,
    transaction: &Transaction,
    branches: &mut SmallVec<bool, 16>,
) {
    let succeeded = transaction.compares.iter().all(|compare| holds(tracked, compare));
    branches.push(succeeded);
    for operation in branch(transaction, succeeded) {
        if let Operation::Transaction(nested) = operation {
            choose_branches(tracked, nested, branches);
        }
    }
}

fn branch(transaction: &Transaction, succeeded: bool) -> &[Operation] {
    if succeeded { &transaction.success } else { &transaction.failure }
}

fn next_branch<'a>(
    transaction: &'a Transaction,
    path: &mut impl Iterator<Item = bool>,
) -> (bool, &'a [Operation]) {
    let succeeded = path.next().expect("a branch was chosen for every transaction");
    (succeeded, branch(transaction, succeeded))
}

fn holds<V: View>(tracked: &TrackedView<'_, V>, compare: &Compare) -> bool {
    if let KeyRange::Single(key) = &compare.range {
        return holds_for(compare, tracked.newest(key).as_ref());
    }
    let records = tracked.newest_in(&compare.range);
    steps(records.len());
    if records.is_empty() {
        return holds_for(compare, None);
    }
    records.iter().all(|record| holds_for(compare, Some(record)))
}

/// One of the live records in the range of `compare` that gives the same result as all of them.
pub(crate) fn deciding_record(compare: &Compare, records: &[Record]) -> Option<Record> {
    records.iter().find(|record| !holds_for(compare, Some(record))).or(records.first()).cloned()
}

pub(crate) fn holds_for(compare: &Compare, record: Option<&Record>) -> bool {
    let number = |of: fn(&Record) -> i64| record.map_or(0, of);
    let order = match &compare.target {
        CompareTarget::Version(version) => number(Record::version).cmp(version),
        CompareTarget::Create(revision) => number(Record::create_revision).cmp(revision),
        CompareTarget::Mod(revision) => number(Record::mod_revision).cmp(revision),
        CompareTarget::Lease(lease) => number(Record::lease).cmp(lease),
        CompareTarget::Value(value) => match record {
            Some(record) => record.value()[..].cmp(value),
            None => return false,
        },
    };
    match compare.comparison {
        Comparison::Equal => order.is_eq(),
        Comparison::NotEqual => order.is_ne(),
        Comparison::Greater => order.is_gt(),
        Comparison::Less => order.is_lt(),
    }
}

/// The operations that passed their checks, in order.
struct Checked<'a> {
    operations: SmallVec<&'a Operation, 2>,
    /// Bytes of keys that may still be deleted.
    room: usize,
}

/// Fails with the error of the first invalid operation.
fn check<'a, V: View>(
    tracked: &TrackedView<'_, V>,
    committed: Revision,
    transaction: &'a Transaction,
    path: &mut impl Iterator<Item = bool>,
    checked: &mut Checked<'a>,
) -> Result<(), StoreError> {
    for operation in next_branch(transaction, path).1 {
        match operation {
            Operation::Range(_) => {}
            Operation::Past(historical) => {
                check_revision(historical.revision, tracked.view.compacted_revision(), committed)?;
                historical.outcome.as_ref().map_err(Clone::clone)?;
            }
            Operation::Put(put) => {
                if !put.ignore_lease && put.lease != 0 && !tracked.view.lease_exists(put.lease) {
                    return Err(StoreError::LeaseNotFound(put.lease));
                }
                let keeps = put.ignore_value || put.ignore_lease;
                if keeps && !will_exist(tracked, &put.key, &checked.operations) {
                    return Err(StoreError::KeyNotFound);
                }
            }
            Operation::DeleteRange(delete) => {
                let mut bytes = 0;
                tracked.view.newest_in(&delete.range, &mut |record| {
                    let live = !record.is_tombstone();
                    bytes += if live { record.key().len() + DELETE_OVERHEAD_BYTES } else { 0 };
                });
                steps(bytes / DELETE_OVERHEAD_BYTES);
                checked.room = checked.room.checked_sub(bytes).ok_or(StoreError::TooLarge)?;
            }
            Operation::Transaction(nested) => {
                check(tracked, committed, nested, path, checked)?;
                continue;
            }
        }
        checked.operations.push(operation);
    }
    Ok(())
}

/// Whether `key` exists once the `earlier` operations are done.
fn will_exist<V: View>(tracked: &TrackedView<'_, V>, key: &[u8], earlier: &[&Operation]) -> bool {
    let last = earlier.iter().rev().find_map(|operation| match operation {
        Operation::Put(put) if put.key == key => Some(true),
        Operation::DeleteRange(delete) if delete.range.contains(key) => Some(false),
        _ => None,
    });
    last.unwrap_or_else(|| tracked.newest(key).is_some())
}

/// The execution phase, which cannot fail.
struct Run<'a, V, F> {
    tracked: &'a TrackedView<'a, V>,
    written: Written,
    take: Option<F>,
    /// 0 until the revision is taken.
    revision: Revision,
}

impl<V: View, F: FnOnce() -> Revision> Run<'_, V, F> {
    fn transaction(
        &mut self,
        transaction: &Transaction,
        path: &mut dyn Iterator<Item = bool>,
    ) -> TransactionResponse {
        let (succeeded, operations) = next_branch(transaction, &mut &mut *path);
        let responses = operations
            .iter()
            .map(|operation| match operation {
                Operation::Range(request) => OperationResponse::Range(self.range(request)),
                Operation::Past(historical) => {
                    OperationResponse::Range(self.historical(historical))
                }
                Operation::Put(put) => OperationResponse::Put { previous: self.put(put) },
                Operation::DeleteRange(delete) => self.delete(delete),
                Operation::Transaction(nested) => {
                    OperationResponse::Transaction(self.transaction(nested, &mut *path))
                }
            })
            .collect();
        TransactionResponse { succeeded, responses, revision: 0 }
    }

    /// Before the first change the response's revision is unknown and left 0.
    fn range(&mut self, request: &RangeRequest) -> RangeResponse {
        assert!(request.revision <= 0, "older revisions are read before the transaction");
        if request.count_only {
            let count = self.count_in(&request.range);
            steps(count);
            return build_response(request, Vec::new(), count, self.revision);
        }
        let records = self.live_in(&request.range);
        let count = records.len();
        let response = build_response(request, records, count, self.revision);
        // The response will have a copy of each record.
        let value_bytes =
            |record: &Record| if request.keys_only { 0 } else { record.value_length() };
        let bytes =
            |record: &Record| RESPONSE_RECORD_BYTES + record.key().len() + value_bytes(record);
        allocation::charge(response.records.iter().map(bytes).sum());
        steps(count);
        response
    }

    /// The number of live keys in a range after the operations so far.
    fn count_in(&mut self, range: &KeyRange) -> usize {
        let tracked = self.tracked;
        let written = &mut self.written;
        let mut count = written.apply_to(range, Vec::new()).len();
        tracked.view.newest_in(range, &mut |record| {
            tracked.note(record);
            count += usize::from(!record.is_tombstone() && written.newest(record.key()).is_none());
        });
        count
    }

    fn historical(&mut self, historical: &HistoricalRange) -> RangeResponse {
        let response = historical.outcome.clone().expect("checked before anything was done");
        RangeResponse { revision: self.revision, ..response }
    }

    fn put(&mut self, put: &Put) -> Option<Record> {
        let base = self.tracked.newest(&put.key);
        let current = self.written.newest(&put.key).map_or_else(
            || base.clone(),
            |record| (!record.is_tombstone()).then(|| record.clone()),
        );
        let revision = self.take_revision();
        let value = match &current {
            Some(current) if put.ignore_value => current.value(),
            _ => put.value[..].into(),
        };
        let lease = match &current {
            Some(current) if put.ignore_lease => current.lease(),
            _ => put.lease,
        };
        let (create_revision, version) = current
            .as_ref()
            .map_or((revision, 1), |current| (current.create_revision(), current.version() + 1));
        let record = Record::new(&put.key, &value, create_revision, revision, version, lease);
        self.written.push(Change { record, previous: base });
        current.filter(|_| put.previous)
    }

    fn delete(&mut self, delete: &DeleteRange) -> OperationResponse {
        let records = self.live_in(&delete.range);
        self.written.reserve(records.len());
        for record in &records {
            let revision = self.take_revision();
            // A version that this transaction wrote is not the previous one.
            let base = if record.mod_revision() == revision {
                self.tracked.newest(record.key())
            } else {
                Some(record.clone())
            };
            let tombstone = record.deleted_at(revision);
            self.written.push(Change { record: tombstone, previous: base });
        }
        OperationResponse::DeleteRange {
            deleted: records.len(),
            previous: if delete.previous { records } else { Vec::new() },
        }
    }

    /// The live records in a range after the operations so far, by key.
    fn live_in(&mut self, range: &KeyRange) -> Vec<Record> {
        let base = self.tracked.newest_in(range);
        self.written.apply_to(range, base)
    }

    fn take_revision(&mut self) -> Revision {
        if let Some(take) = self.take.take() {
            self.revision = take();
        }
        self.revision
    }
}

/// `before` is the revision of reads that preceded the first change.
fn fill_in_revisions(response: &mut TransactionResponse, revision: Revision, before: Revision) {
    response.revision = revision;
    for response in &mut response.responses {
        match response {
            OperationResponse::Range(range) if range.revision == 0 => range.revision = before,
            OperationResponse::Transaction(nested) => fill_in_revisions(nested, revision, before),
            _ => {}
        }
    }
}
