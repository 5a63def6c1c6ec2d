//! Responses to forwarded requests, which a follower holds until it has applied what they depend on.

use std::collections::BTreeMap;

use crate::error::StoreError;
use crate::log::replay::LogPosition;
use crate::message::{Outcome, Response};
use crate::peer::PeerReleaseCondition;
use crate::record::Revision;
use crate::replica::{GlobalRequestId, Outbox, reply};

#[derive(Debug)]
pub(super) struct UnappliedResponse {
    pub(super) requester: GlobalRequestId,
    pub(super) outcome: Outcome,
    pub(super) deadline_ms: u64,
}

impl UnappliedResponse {
    /// A write that a read here would miss is not acknowledged. A member that was removed never applies that.
    fn give_up(self, outbox: &mut Outbox<'_>) {
        let stands = matches!(self.outcome, Err(_) | Ok(Response::Members(_)));
        reply(
            self.requester,
            if stands { self.outcome } else { Err(StoreError::TimedOut) },
            outbox,
        );
    }
}

/// A term and a revision. Both only grow along the log.
type Position = (u64, Revision);

/// The keys end with the request's number.
#[derive(Debug, Default)]
pub(super) struct UnappliedResponses {
    /// Those that the leader has committed, by index.
    committed: BTreeMap<(u64, u64), UnappliedResponse>,
    /// Those that it sent before the commit.
    early: BTreeMap<(Position, u64), UnappliedResponse>,
    applied_index: u64,
    applied: Position,
    /// The last position that was seen of an earlier term. A response can arrive after its entry.
    previous_term: Position,
}

impl UnappliedResponses {
    pub(super) fn len(&self) -> usize {
        self.committed.len() + self.early.len()
    }

    pub(super) fn insert(
        &mut self,
        number: u64,
        condition: PeerReleaseCondition,
        response: UnappliedResponse,
        outbox: &mut Outbox<'_>,
    ) {
        use PeerReleaseCondition::{Applied, Committed, Confirmed};
        match (condition, &response.outcome) {
            (Applied { index }, _) => _ = self.committed.insert((index, number), response),
            (Committed { term } | Confirmed { term }, Ok(Response::Transact(transaction))) => {
                self.early.insert(((term, transaction.revision), number), response);
            }
            // No member sends this, so the outcome is unknown.
            _ => reply(response.requester, Err(StoreError::LeaderChanged), outbox),
        }
        self.release(outbox);
    }

    /// An entry or a snapshot is applied.
    pub(super) fn applied(&mut self, reached: LogPosition, outbox: &mut Outbox<'_>) {
        if reached.term > self.applied.0 {
            self.previous_term = self.applied;
        }
        self.applied_index = reached.index;
        self.applied = (reached.term, reached.revision);
        self.release(outbox);
    }

    fn release(&mut self, outbox: &mut Outbox<'_>) {
        while let Some(first) = self.committed.first_entry()
            && first.key().0 <= self.applied_index
        {
            let response = first.remove();
            reply(response.requester, response.outcome, outbox);
        }
        while let Some(first) = self.early.first_entry()
            && first.key().0 <= self.applied
        {
            let (((term, revision), _), response) = first.remove_entry();
            // A later leader may have given the same revision to another write.
            let covers = |applied: Position| applied.0 == term && applied.1 >= revision;
            let stands = covers(self.applied) || covers(self.previous_term);
            let outcome = if stands { response.outcome } else { Err(StoreError::LeaderChanged) };
            reply(response.requester, outcome, outbox);
        }
    }

    /// Gives up on those whose deadline is not after `now_ms`.
    pub(super) fn expire(&mut self, now_ms: u64, outbox: &mut Outbox<'_>) {
        for (_, late) in self.committed.extract_if(.., |_, one| one.deadline_ms <= now_ms) {
            late.give_up(outbox);
        }
        for (_, late) in self.early.extract_if(.., |_, one| one.deadline_ms <= now_ms) {
            late.give_up(outbox);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;
    use crate::message::Message;
    use crate::replica::Output;
    use crate::request::TransactionResponse;

    /// Whether a write at revision 10 of term 2 is acknowledged, if its response arrives at this
    /// place among the applied positions. `None` while it waits.
    fn acknowledged(applied: &[Position], arrival: usize) -> Option<bool> {
        let mut own = VecDeque::new();
        let mut out = Output::default();
        let outbox = &mut Outbox { own: &mut own, out: &mut out };
        let mut responses = UnappliedResponses::default();
        let reached = |&(term, revision): &Position| LogPosition { index: 1, term, revision };
        applied[..arrival].iter().for_each(|at| responses.applied(reached(at), outbox));
        let written = TransactionResponse { succeeded: true, responses: Vec::new(), revision: 10 };
        let requester = GlobalRequestId { core: 0, local_id: 1 };
        let outcome = Ok(Response::Transact(written));
        let response = UnappliedResponse { requester, outcome, deadline_ms: 1 };
        responses.insert(1, PeerReleaseCondition::Committed { term: 2 }, response, outbox);
        applied[arrival..].iter().for_each(|at| responses.applied(reached(at), outbox));
        assert_eq!(own.len() + responses.len(), 1);
        own.pop_front().map(|sent| matches!(sent, Message::Forwarded { outcome: Ok(_), .. }))
    }

    #[test]
    fn an_early_response_stands_only_if_its_term_commits_its_revision() {
        for (applied, expected) in [
            (&[(1, 8), (2, 9)][..], None),
            (&[(2, 9), (2, 10)], Some(true)),
            (&[(2, 12), (3, 12), (3, 15)], Some(true)),
            (&[(2, 9), (3, 9)], Some(false)),
            (&[(2, 9), (3, 10)], Some(false)),
            (&[(1, 8), (3, 50), (4, 60)], Some(false)),
        ] {
            for arrival in 0..=applied.len() {
                assert_eq!(acknowledged(applied, arrival), expected, "{applied:?}, {arrival}");
            }
        }
    }
}
