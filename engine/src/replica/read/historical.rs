//! Ranges at older revisions in transactions. They cannot change, so the receiving core reads them
//! one by one before the transaction is evaluated.

use std::collections::VecDeque;

use super::serializable::LocalView;
use crate::error::StoreError;
use crate::limits::RESPONSE_RECORD_BYTES;
use crate::message::{Request, RequestId};
use crate::mvcc::transaction::deciding_record;
use crate::mvcc::{fill_in_historical, historical_ranges};
use crate::replica::{Output, Replica, response_room};
use crate::request::{RangeRequest, RangeResponse, Transaction};

/// A transaction that waits for its ranges at older revisions.
#[derive(Debug)]
pub(crate) struct HistoricalReads {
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
    /// The records in `outcomes`.
    records: usize,
}

impl HistoricalReads {
    pub(super) fn new(
        transaction: Transaction,
        waiting: VecDeque<RangeRequest>,
        local: Option<LocalView>,
    ) -> HistoricalReads {
        let outcomes = Vec::new();
        let found_bytes = 0;
        HistoricalReads {
            transaction,
            waiting,
            reading: false,
            beginning: false,
            outcomes,
            local,
            found_bytes,
            records: 0,
        }
    }
}

impl Replica {
    pub(crate) fn transact(
        &mut self,
        request_id: RequestId,
        transaction: Transaction,
        out: &mut Output,
    ) {
        let waiting: VecDeque<_> = historical_ranges(&transaction).into_iter().cloned().collect();
        if waiting.is_empty() {
            return self.transact_now(request_id, transaction, out);
        }
        self.read_ahead(request_id, HistoricalReads::new(transaction, waiting, None), out);
    }

    pub(super) fn read_ahead(
        &mut self,
        request_id: RequestId,
        historical: HistoricalReads,
        out: &mut Output,
    ) {
        self.historical.insert(request_id, historical);
        self.next_historical(request_id, out);
    }

    fn next_historical(&mut self, request_id: RequestId, out: &mut Output) {
        // A cancelled request is gone.
        while let Some(historical) = self.historical.get_mut(&request_id) {
            if historical.reading {
                return;
            }
            let Some(request) = historical.waiting.pop_front() else { break };
            historical.reading = true;
            historical.beginning = true;
            self.range((request_id, 1), request, true, out);
            if let Some(historical) = self.historical.get_mut(&request_id) {
                historical.beginning = false;
            }
        }
        let Some(mut historical) = self.historical.remove(&request_id) else { return };
        if let Some(view) = historical.local {
            return self.finish_serializable(
                (request_id, view),
                historical.transaction,
                historical.outcomes,
                out,
            );
        }
        if !self.leads() {
            // Leadership was lost during the reads, and only a leader evaluates.
            return self.begin_request(request_id, Request::Transact(historical.transaction), out);
        }
        fill_in_historical(&mut historical.transaction, &mut historical.outcomes.into_iter());
        self.transact_now(request_id, historical.transaction, out);
    }

    /// Records the result of one range. An error is reported only on evaluation, because its branch
    /// may not be taken.
    pub(crate) fn historical_read(
        &mut self,
        request_id: RequestId,
        mut outcome: Result<RangeResponse, StoreError>,
        out: &mut Output,
    ) {
        let Some(historical) = self.historical.get_mut(&request_id) else { return };
        assert!(std::mem::take(&mut historical.reading), "one range is read at a time");
        // Otherwise the evaluation would sort and compare the records of all compares in one turn.
        if historical.local.is_some()
            && let Some(compare) = historical.transaction.compares.get(historical.outcomes.len())
            && let Ok(response) = &mut outcome
        {
            response.records = Vec::from_iter(deciding_record(compare, &response.records));
        }
        historical.records += outcome.as_ref().map_or(0, |response| response.records.len());
        historical.outcomes.push(outcome);
        if !response_room::fits(
            historical.records * RESPONSE_RECORD_BYTES,
            self.shared.memory_room_bytes(),
        ) {
            let count = historical.outcomes.len() + std::mem::take(&mut historical.waiting).len();
            historical.outcomes = vec![Err(response_room::no_room()); count];
        }
        if !historical.beginning {
            self.next_historical(request_id, out);
        }
    }
}
