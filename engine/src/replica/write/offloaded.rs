//! Requests over so many keys that they are evaluated on another thread.
//!
//! Their keys are frozen and collected first, so the evaluation is a pure function and may take
//! long. It runs before the request has a revision, so that later writes need not wait for it;
//! the revision is filled in afterwards.

use bytes::Bytes;

use super::lease_keys::Attached;
use crate::effect::{Change, Deleted};
use crate::error::StoreError;
use crate::limits;
use crate::log::encode::deletion_payload;
use crate::mvcc::{self, Evaluation};
use crate::record::{LeaseId, PLACEHOLDER_REVISION, Record, Revision};
use crate::replica::response_room;
use crate::replica::thresholds::Threshold;
use crate::request::{KeyRange, Operation, OperationResponse, Transaction, TransactionResponse};
use crate::sequencer::Payload;
use crate::shard::DeletedKeys;

/// Deletions of more keys than this are installed and logged as a
/// [`Deletion`](crate::effect::Deletion).
const MANY_KEYS: Threshold = Threshold { normal: 1024, small: 1 };

/// An evaluation to be run on some other thread.
#[derive(Debug)]
pub struct OffloadedEvaluation {
    pub(crate) job: u64,
    pub(super) task: Task,
    /// What is left of the memory budget.
    pub(crate) room_bytes: usize,
}

#[derive(Debug)]
pub(super) enum Task {
    Transact { transaction: Transaction, view: mvcc::Gathered, committed: Revision },
    Revoke { lease: LeaseId, attached: Attached },
    LeaseKeys(Attached),
}

/// The result of an [`OffloadedEvaluation`].
#[derive(Debug)]
pub struct OffloadedResult {
    pub(crate) job: u64,
    pub(super) done: Done,
}

#[derive(Debug)]
pub(super) enum Done {
    Transact(Evaluated),
    /// With the keys that did not fit in its entry.
    Revoke(OffloadedDeletion, Attached),
    LeaseKeys(Result<Vec<Bytes>, StoreError>),
}

/// A transaction that lacks only its revision.
#[derive(Debug)]
pub(super) struct Evaluated {
    result: Result<TransactionResponse, StoreError>,
    /// Used if it changes nothing.
    visible_at: Revision,
    changes: Vec<Change>,
    deletion: Option<OffloadedDeletion>,
}

/// A bulk deletion that lacks only its revision.
#[derive(Debug)]
pub(crate) struct OffloadedDeletion {
    pub(crate) deleted: Deleted,
    /// The same keys, as the shards find them.
    pub(crate) keys: DeletedKeys,
    pub(crate) payload: Payload,
}

impl OffloadedDeletion {
    pub(super) fn new(deleted: Deleted, keys: DeletedKeys) -> OffloadedDeletion {
        let payload = Payload { data: deletion_payload(deleted.records()).into(), staged: None };
        OffloadedDeletion { deleted, keys, payload }
    }
}

/// What an offloaded transaction does, with its revision.
pub(crate) struct Settled {
    pub(crate) result: Result<TransactionResponse, StoreError>,
    pub(crate) visible_at: Revision,
    pub(crate) changes: Vec<Change>,
    pub(crate) deletion: Option<OffloadedDeletion>,
}

impl OffloadedEvaluation {
    /// Evaluates. May take seconds for millions of keys.
    pub fn run(self) -> OffloadedResult {
        let OffloadedEvaluation { job, task, room_bytes } = self;
        let done = match task {
            Task::Transact { transaction, view, committed } => {
                Done::Transact(Evaluated::of(transaction, view, committed, room_bytes))
            }
            Task::Revoke { lease, attached } => {
                let (deletion, rest) = attached.into_deletion(lease, limits::DELETE_KEY_BYTES);
                Done::Revoke(deletion, rest)
            }
            Task::LeaseKeys(attached) => {
                Done::LeaseKeys(attached.into_keys(|bytes| bytes <= room_bytes))
            }
        };
        OffloadedResult { job, done }
    }
}

impl OffloadedResult {
    /// The log payload, if it is large enough to be written ahead.
    pub(crate) fn payload(&mut self) -> Option<&mut Payload> {
        match &mut self.done {
            Done::Transact(Evaluated { deletion: Some(deletion), .. })
            | Done::Revoke(deletion, _) => Some(&mut deletion.payload),
            Done::Transact(_) | Done::LeaseKeys(_) => None,
        }
    }
}

impl Evaluated {
    fn of(
        transaction: Transaction,
        view: mvcc::Gathered,
        committed: Revision,
        room_bytes: usize,
    ) -> Evaluated {
        let view = view.ready();
        let evaluate = || mvcc::evaluate(&view, committed, || PLACEHOLDER_REVISION, &transaction);
        let refused = |error| Evaluation { result: Err(error), changes: Vec::new(), visible_at: 0 };
        let Evaluation { result, changes, visible_at } =
            response_room::check_kept_values(&transaction, &view, |bytes| bytes <= room_bytes / 2)
                .and_then(|()| response_room::limited(room_bytes, &transaction, evaluate))
                .unwrap_or_else(refused);
        let mut done = Evaluated { result, visible_at, changes, deletion: None };
        let is_deletion =
            |change: &Change| change.record.is_tombstone() && change.previous.is_some();
        if let Ok(response) = &done.result
            && done.changes.len() > MANY_KEYS.get()
            && done.changes.iter().all(is_deletion)
            && !puts(&transaction, response)
        {
            drop(view);
            let previous =
                std::mem::take(&mut done.changes).into_iter().filter_map(|change| change.previous);
            let mut keys = DeletedKeys { ranges: Vec::new(), lease: None };
            deleted_ranges(&transaction, response, &mut keys.ranges);
            done.deletion = Some(OffloadedDeletion::new(Deleted::new(previous.collect()), keys));
        }
        done
    }

    /// Takes a revision if there is a change, and fills it in.
    pub(crate) fn assign_revision(self, take: impl FnOnce() -> Revision) -> Settled {
        let Evaluated { mut result, mut visible_at, mut changes, deletion } = self;
        if !changes.is_empty() || deletion.is_some() {
            visible_at = take();
            for change in &mut changes {
                assign_to_record(&mut change.record, visible_at);
            }
            if let Ok(response) = &mut result {
                assign_to_response(response, visible_at, deletion.is_none());
            }
        }
        Settled { result, visible_at, changes, deletion }
    }
}

/// The operations that were done, with their responses.
fn done<'a>(
    transaction: &'a Transaction,
    response: &'a TransactionResponse,
) -> impl Iterator<Item = (&'a Operation, &'a OperationResponse)> {
    let branch = if response.succeeded { &transaction.success } else { &transaction.failure };
    branch.iter().zip(&response.responses)
}

/// Whether a put was done.
fn puts(transaction: &Transaction, response: &TransactionResponse) -> bool {
    done(transaction, response).any(|done| match done {
        (Operation::Put(_), _) => true,
        (Operation::Transaction(nested), OperationResponse::Transaction(response)) => {
            puts(nested, response)
        }
        _ => false,
    })
}

fn deleted_ranges(
    transaction: &Transaction,
    response: &TransactionResponse,
    ranges: &mut Vec<KeyRange>,
) {
    for done in done(transaction, response) {
        match done {
            (Operation::DeleteRange(delete), _) => ranges.push(delete.range.clone()),
            (Operation::Transaction(nested), OperationResponse::Transaction(response)) => {
                deleted_ranges(nested, response, ranges);
            }
            _ => {}
        }
    }
}

fn assign_to_record(record: &mut Record, revision: Revision) {
    if record.mod_revision() != PLACEHOLDER_REVISION {
        return;
    }
    *record = if record.is_tombstone() {
        record.deleted_at(revision)
    } else {
        let created = record.create_revision();
        let created = if created == PLACEHOLDER_REVISION { revision } else { created };
        let version = record.version();
        let lease = record.lease();
        Record::new(record.key(), &record.value(), created, revision, version, lease)
    };
}

/// `records` says whether there may be new ones among the response's.
fn assign_to_response(response: &mut TransactionResponse, revision: Revision, records: bool) {
    response.revision = revision;
    for response in &mut response.responses {
        let returned = match response {
            OperationResponse::Transaction(nested) => {
                assign_to_response(nested, revision, records);
                continue;
            }
            OperationResponse::Range(range) => {
                if range.revision >= PLACEHOLDER_REVISION - 1 {
                    range.revision = range.revision - PLACEHOLDER_REVISION + revision;
                }
                &mut range.records[..]
            }
            OperationResponse::Put { previous } => previous.as_mut_slice(),
            OperationResponse::DeleteRange { previous, .. } => &mut previous[..],
        };
        if records {
            returned.iter_mut().for_each(|record| assign_to_record(record, revision));
        }
    }
}
