//! Bounds the ranges of one transaction, which may each return the same keys.
//!
//! The leader evaluates a transaction for whichever member received it. So the evaluation has an owner of
//! its own, which is charged for the response before anything is changed.

use std::sync::Arc;

use mainstay_request::{Owner, Section, Stop};

use crate::error::StoreError;
use crate::limits::LOOKUP_BYTES;

/// Whether the budget has room for a response. The last quarter is left to other requests.
pub(super) fn fits(bytes: usize, room_bytes: usize) -> bool {
    bytes <= LOOKUP_BYTES || bytes <= room_bytes / 4 * 3
}

pub(super) fn no_room() -> StoreError {
    refusal("do not fit into the server's memory budget (--max-memory-bytes)")
}

/// Members of all releases pass the text of this variant on.
fn refusal(reason: &str) -> StoreError {
    StoreError::HistoryUnreadable(format!(
        "nothing was changed: the ranges of the transaction {reason}; read fewer keys at a time"
    ))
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

/// Runs an evaluation that has no effects yet, and may therefore be interrupted.
pub(super) fn limited<T>(room_bytes: usize, evaluate: impl FnOnce() -> T) -> Result<T, StoreError> {
    let owner: Arc<dyn Owner> = Arc::new(Evaluator { room_bytes });
    mainstay_request::enter(Some(&owner), || Section::LIMITED.call(evaluate)).map_err(|stop| {
        match stop {
            Stop::Deadline => refusal("take more than a minute"),
            _ => no_room(),
        }
    })
}
