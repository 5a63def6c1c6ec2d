//! Linearizable reads in a cluster: a read waits until this member has applied everything that was
//! committed when it arrived (Raft's read index). Reads that arrive during a round share the next
//! one.

use std::collections::VecDeque;

use crate::error::StoreError;
use crate::limits;
use crate::message::{Message, Outcome, Request, RequestId, Response};
use crate::replica::{Output, Replica};
use crate::request::{RangeRequest, Transaction};

/// Concurrent rounds per core; more would only share the same heartbeats.
const ROUNDS_MAX: usize = 4;

/// A request that waits for the read barrier.
#[derive(Debug)]
pub(crate) enum BarrierWaiter {
    Range {
        request_id: RequestId,
        request: Box<RangeRequest>,
    },
    /// A transaction that holds only ranges.
    Ranges {
        request_id: RequestId,
        transaction: Box<Transaction>,
    },
    /// A request that names a revision which only other members may know to be committed.
    Request {
        request_id: RequestId,
        request: Box<Request>,
    },
    /// The response to a request without an effect, which is valid only if this member was still
    /// leader.
    Response {
        request_id: RequestId,
        outcome: Outcome,
    },
    Members {
        request_id: RequestId,
    },
    Nothing {
        request_id: RequestId,
    },
}

impl BarrierWaiter {
    fn request_id(&self) -> RequestId {
        match self {
            BarrierWaiter::Range { request_id, .. }
            | BarrierWaiter::Ranges { request_id, .. }
            | BarrierWaiter::Request { request_id, .. }
            | BarrierWaiter::Response { request_id, .. }
            | BarrierWaiter::Members { request_id }
            | BarrierWaiter::Nothing { request_id } => *request_id,
        }
    }
}

/// One core's requests that wait for the read barrier.
#[derive(Debug, Default)]
pub(crate) struct ReadBarrier {
    /// For the next round.
    waiting: Vec<BarrierWaiter>,
    /// By number, in order.
    rounds: VecDeque<(u64, Vec<BarrierWaiter>)>,
    next_number: u64,
    /// Waiters in all rounds and in `waiting`.
    count: usize,
}

impl ReadBarrier {
    pub(crate) fn is_empty(&self) -> bool {
        self.count == 0
    }
}

impl Replica {
    /// The round that a request waits for, if it was the last to reach the barrier.
    pub(crate) fn read_round_of(&self, request_id: RequestId) -> Option<u64> {
        let ReadBarrier { waiting, rounds, next_number, .. } = &self.confirming;
        let (round, last) = match waiting.last() {
            Some(last) => (next_number + 1, last),
            None => rounds.back().and_then(|(round, waiters)| Some((*round, waiters.last()?)))?,
        };
        (last.request_id() == request_id).then_some(round)
    }

    pub(crate) fn has_ended_read_round(&self, round: u64) -> bool {
        round <= self.confirming.next_number
            && self.confirming.rounds.iter().all(|one| one.0 != round)
    }

    pub(crate) fn await_confirmation(&mut self, waiter: BarrierWaiter, out: &mut Output) {
        if self.confirming.count >= limits::CONFIRMATIONS {
            return self.respond(waiter.request_id(), Err(StoreError::TooManyRequests), out);
        }
        self.confirming.count += 1;
        self.confirming.waiting.push(waiter);
        self.begin_round(out);
    }

    fn begin_round(&mut self, out: &mut Output) {
        let confirming = &mut self.confirming;
        if confirming.waiting.is_empty() || confirming.rounds.len() >= ROUNDS_MAX {
            return;
        }
        confirming.next_number += 1;
        let number = confirming.next_number;
        confirming.rounds.push_back((number, std::mem::take(&mut confirming.waiting)));
        self.send(0, Message::Confirm { number }, out);
    }

    /// Completes a round: the read index is applied, or could not be obtained.
    pub(crate) fn confirmed(
        &mut self,
        number: u64,
        result: Result<(), StoreError>,
        out: &mut Output,
    ) {
        let rounds = &mut self.confirming.rounds;
        let position = rounds.iter().position(|round| round.0 == number);
        let round = position.and_then(|position| rounds.remove(position));
        let (_, round) = round.expect("each round is confirmed once");
        self.confirming.count -= round.len();
        for waiter in round {
            match result.clone() {
                Ok(()) => self.resume_waiter(waiter, out),
                Err(error) => self.respond(waiter.request_id(), Err(error), out),
            }
        }
        self.begin_round(out);
    }

    fn resume_waiter(&mut self, waiter: BarrierWaiter, out: &mut Output) {
        match waiter {
            BarrierWaiter::Range { request_id, request } => {
                self.range((request_id, 1), *request, false, out)
            }
            BarrierWaiter::Ranges { request_id, transaction } => {
                self.transact_serializable((request_id, 1), *transaction, out);
            }
            BarrierWaiter::Request { request_id, request } => {
                self.route_request(request_id, *request, out)
            }
            BarrierWaiter::Response { request_id, outcome } => {
                self.respond(request_id, outcome, out)
            }
            BarrierWaiter::Members { request_id } => {
                let request = Request::Members { linearizable: false };
                self.send(0, Message::Forward { request_id, request }, out);
            }
            BarrierWaiter::Nothing { request_id } => {
                self.respond(request_id, Ok(Response::Done), out)
            }
        }
    }

    /// Fails the unconfirmed responses after a loss of leadership.
    pub(crate) fn fail_unconfirmed(&mut self, out: &mut Output) {
        let is_response = |waiter: &BarrierWaiter| matches!(waiter, BarrierWaiter::Response { .. });
        let confirming = &mut self.confirming;
        let mut failed: Vec<BarrierWaiter> =
            confirming.waiting.extract_if(.., |a| is_response(a)).collect();
        for (_, round) in &mut confirming.rounds {
            failed.extend(round.extract_if(.., |waiter| is_response(waiter)));
        }
        confirming.count -= failed.len();
        for waiter in failed {
            self.respond(waiter.request_id(), Err(StoreError::LeaderChanged), out);
        }
    }
}
