//! Bounds what a small request can make the store copy: the records of a range, the ranges of one transaction,
//! which may each return the same keys, the values that its puts keep, and the keys of a lease.
//!
//! The leader evaluates a transaction for whichever member received it. So the evaluation has an owner of
//! its own, which is charged for the response before anything is changed.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use mainstay_request::{Owner, Section, Stop};

use crate::error::StoreError;
use crate::limits::{
    EFFECT_COPIES, ENTRY_BYTES, GATHERED_RECORD_BYTES, LOOKUP_BYTES, UNCOUNTED_RECORDS,
};
use crate::mvcc::View;
use crate::request::{Operation, Transaction};
use crate::shared::Shared;

/// Whether the budget has room for a response. The last quarter is left to other requests.
pub(super) fn fits(bytes: usize, room_bytes: usize) -> bool {
    bytes <= LOOKUP_BYTES || bytes <= room_bytes / 4 * 3
}

pub(super) fn no_room() -> StoreError {
    refusal("do not fit into the server's memory budget (--max-memory-bytes)")
}

fn refusal(reason: &str) -> StoreError {
    StoreError::NoRoom(format!(
        "nothing was changed: the ranges of the transaction {reason}; read fewer keys at a time"
    ))
}

pub(super) fn no_room_for_keys(count: usize) -> StoreError {
    StoreError::NoRoom(format!(
        "the {count} keys of the lease do not fit into the server's memory budget (--max-memory-bytes)"
    ))
}

/// One read's part of the memory that all reads have gathered records in. It is released on drop.
#[derive(Debug, Default)]
pub(super) struct GatheredBytes {
    own: usize,
    of_all: Option<Arc<AtomicUsize>>,
}

impl GatheredBytes {
    /// Counts the `records` that the read has by now. Fails if those of all reads do not fit.
    pub(super) fn grow_to(&mut self, records: usize, shared: &Shared) -> Result<(), StoreError> {
        if records <= UNCOUNTED_RECORDS {
            return Ok(());
        }
        let more = (records * GATHERED_RECORD_BYTES).saturating_sub(self.own);
        let of_all = self.of_all.get_or_insert_with(|| shared.gathered_bytes());
        self.own += more;
        if fits(of_all.fetch_add(more, Relaxed) + more, shared.memory_room_bytes()) {
            return Ok(());
        }
        Err(no_room_for_range("the keys of the range"))
    }
}

impl Drop for GatheredBytes {
    fn drop(&mut self) {
        if let Some(of_all) = &self.of_all {
            of_all.fetch_sub(self.own, Relaxed);
        }
    }
}

/// A sorted or filtered read needs all keys of its range, whatever its limit.
pub(crate) fn no_room_for_range(what: &str) -> StoreError {
    StoreError::NoRoom(format!(
        "the memory budget has no room for {what}: read a smaller range, or read it in smaller pages \
         without sorting or filters"
    ))
}

/// Refuses a transaction unless it can `reserve` the memory for the values that its puts keep.
pub(super) fn check_kept_values(
    transaction: &Transaction,
    view: &impl View,
    reserve: impl FnOnce(usize) -> bool,
) -> Result<(), StoreError> {
    let bytes = kept_bytes(transaction, view);
    if bytes <= 2 * ENTRY_BYTES || reserve(EFFECT_COPIES * bytes) {
        return Ok(());
    }
    Err(StoreError::NoRoom(format!(
        "nothing was changed: the transaction keeps {bytes} bytes of values (ignore_value), whose new \
         versions do not fit into the server's memory budget (--max-memory-bytes); put fewer keys at a time"
    )))
}

/// The most that either branch copies.
fn kept_bytes(transaction: &Transaction, view: &impl View) -> usize {
    let of_operation = |operation: &Operation| match operation {
        Operation::Put(put) if put.ignore_value => {
            view.newest(&put.key).map_or(0, |record| record.value_length())
        }
        Operation::Transaction(nested) => kept_bytes(nested, view),
        _ => 0,
    };
    let of_branch = |branch: &[Operation]| branch.iter().map(of_operation).sum::<usize>();
    of_branch(&transaction.success).max(of_branch(&transaction.failure))
}

/// Whether the transaction reads no range and puts nothing.
fn only_deletes(transaction: &Transaction) -> bool {
    transaction.success.iter().chain(&transaction.failure).all(|operation| match operation {
        Operation::DeleteRange(delete) => !delete.previous,
        Operation::Transaction(nested) => only_deletes(nested),
        _ => false,
    })
}

struct Evaluator {
    room_bytes: usize,
}

impl Owner for Evaluator {
    fn check(&self, new_bytes: isize, _is_long: bool) -> Result<(), Stop> {
        let bytes = new_bytes.max(0).cast_unsigned();
        if fits(bytes, self.room_bytes) { Ok(()) } else { Err(Stop::Busy { bytes }) }
    }
}

/// Runs an evaluation that has no effects yet, and may therefore be interrupted. A deletion is never refused
/// for its memory, because the quota has [left room](crate::limits::DELETION_BYTES_PER_KEY) for it.
pub(super) fn limited<T>(
    room_bytes: usize,
    transaction: &Transaction,
    evaluate: impl FnOnce() -> T,
) -> Result<T, StoreError> {
    let room_bytes = if only_deletes(transaction) { usize::MAX } else { room_bytes };
    let owner: Arc<dyn Owner> = Arc::new(Evaluator { room_bytes });
    mainstay_request::enter(Some(&owner), || Section::LIMITED.call(evaluate)).map_err(|stop| {
        match stop {
            Stop::Deadline => refusal("take more than a minute"),
            _ => no_room(),
        }
    })
}
