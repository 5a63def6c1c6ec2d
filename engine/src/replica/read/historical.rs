//! Ranges at older revisions in transactions. They cannot change, so the receiving core reads them
//! one by one before the transaction is evaluated.

use std::collections::VecDeque;

use super::serializable::LocalView;
use crate::error::StoreError;
use crate::message::{Request, Token};
use crate::mvcc::{fill_in_past, past_ranges};
use crate::replica::{Output, Replica};
use crate::request::{RangeRequest, RangeResponse, Transaction};

/// A transaction that waits for its ranges at older revisions.
#[derive(Debug)]
pub(crate) struct PastReads {
    transaction: Transaction,
    /// Not yet begun, in order.
    waiting: VecDeque<RangeRequest>,
    reading: bool,
    /// A read is being started; if it completes synchronously, the starter continues.
    beginning: bool,
    outcomes: Vec<Result<RangeResponse, StoreError>>,
    /// Set for a serializable transaction, all of whose ranges are read ahead.
    local: Option<LocalView>,
    /// The size of the records that its ranges have read from the log.
    pub(super) found_bytes: usize,
}

impl PastReads {
    pub(super) fn new(
        transaction: Transaction,
        waiting: VecDeque<RangeRequest>,
        local: Option<LocalView>,
    ) -> PastReads {
        let (outcomes, found_bytes) = (Vec::new(), 0);
        PastReads {
            transaction,
            waiting,
            reading: false,
            beginning: false,
            outcomes,
            local,
            found_bytes,
        }
    }
}

impl Replica {
    pub(crate) fn transact(&mut self, token: Token, transaction: Transaction, out: &mut Output) {
        let waiting: VecDeque<_> = past_ranges(&transaction).into_iter().cloned().collect();
        if waiting.is_empty() {
            return self.transact_now(token, transaction, out);
        }
        self.read_ahead(token, PastReads::new(transaction, waiting, None), out);
    }

    pub(super) fn read_ahead(&mut self, token: Token, past: PastReads, out: &mut Output) {
        self.past.insert(token, past);
        self.next_past(token, out);
    }

    fn next_past(&mut self, token: Token, out: &mut Output) {
        // A cancelled request is gone.
        while let Some(past) = self.past.get_mut(&token) {
            if past.reading {
                return;
            }
            let Some(request) = past.waiting.pop_front() else { break };
            (past.reading, past.beginning) = (true, true);
            self.range((token, 1), request, true, out);
            if let Some(past) = self.past.get_mut(&token) {
                past.beginning = false;
            }
        }
        let Some(mut past) = self.past.remove(&token) else { return };
        if let Some(view) = past.local {
            return self.finish_serializable((token, view), past.transaction, past.outcomes, out);
        }
        if !self.leads() {
            // Leadership was lost during the reads, and only a leader evaluates.
            return self.begin_request(token, Request::Transact(past.transaction), out);
        }
        fill_in_past(&mut past.transaction, &mut past.outcomes.into_iter());
        self.transact_now(token, past.transaction, out);
    }

    /// Records the result of one range. An error is reported only on evaluation, because its branch
    /// may not be taken.
    pub(crate) fn past_read(
        &mut self,
        token: Token,
        outcome: Result<RangeResponse, StoreError>,
        out: &mut Output,
    ) {
        let Some(past) = self.past.get_mut(&token) else { return };
        assert!(std::mem::take(&mut past.reading), "one range is read at a time");
        past.outcomes.push(outcome);
        if !past.beginning {
            self.next_past(token, out);
        }
    }
}
