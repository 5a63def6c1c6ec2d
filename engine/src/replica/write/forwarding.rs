//! Request forwarding. A follower queues a request until there is a leader, sends it whole, and
//! releases the response once it has applied what that depends on. The leader tracks the
//! requests forwarded to it.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

use super::unapplied::{UnappliedResponse, UnappliedResponses};
use crate::auth_version::AuthVersion;
use crate::cluster::MemberChange;
use crate::error::StoreError;
use crate::limits;
use crate::log::replay::LogPosition;
use crate::message::{Outcome, Request, RequestId};
use crate::peer::{PeerMessage, PeerReleaseCondition, request_number};
use crate::replica::dispatch::is_about_leases;
use crate::replica::{GlobalRequestId, Outbox, Output, is_repeatable, reply};

#[derive(Debug)]
pub(crate) struct ForwardedRequest {
    pub(crate) requester: GlobalRequestId,
    pub(crate) request: Request,
    pub(crate) auth: Option<AuthVersion>,
    /// The member that it was last sent to.
    recipient: u64,
    deadline_ms: u64,
    /// The request removes this member or the leader that it was sent to, and their connection ended
    /// before the response, as it does when the removal succeeds.
    pub(crate) may_have_removed: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Forwarding {
    /// The leader at the last turn; 0 for none.
    leader: u64,
    /// Requests that wait for a leader, or for the end of its pause, in order.
    waiting: VecDeque<ForwardedRequest>,
    /// Requests to be retried at the next tick or change of leader.
    again: Vec<ForwardedRequest>,
    /// Requests sent to the leader, by number.
    sent: BTreeMap<u64, ForwardedRequest>,
    next_number: u64,
    unapplied: UnappliedResponses,
    /// Requests from other members: sender and its request number, by ID.
    remote: HashMap<RequestId, (u64, u64)>,
    next_request_id: RequestId,
}

/// Whether a request changes keys or leases. An operator needs the other writes to repair a member.
fn changes_data(request: &Request) -> bool {
    use Request::{LeaseGrant, LeaseRevoke, Transact};
    matches!(request, Transact(_) | LeaseGrant { .. } | LeaseRevoke { .. })
}

fn removes(request: &Request, member: u64) -> bool {
    matches!(request, Request::ChangeMember(MemberChange::Remove { id }) if *id == member)
}

impl Forwarding {
    /// Numbers requests from `seed`, which differs at each start, so that a response to a request
    /// from before a crash cannot match a new one.
    pub(crate) fn numbered_from(seed: u64) -> Forwarding {
        Forwarding { next_number: seed >> 1, ..Forwarding::default() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.again.is_empty() && self.sent.is_empty()
    }

    fn count(&self) -> usize {
        self.waiting.len() + self.again.len() + self.sent.len() + self.unapplied.len()
    }

    /// Queues a request for the leader.
    pub(crate) fn take(
        &mut self,
        requester: GlobalRequestId,
        request: Request,
        auth: Option<AuthVersion>,
        deadline_ms: u64,
        outbox: &mut Outbox<'_>,
    ) {
        if self.count() >= limits::FORWARDED_REQUESTS {
            return reply(requester, Err(StoreError::TooManyRequests), outbox);
        }
        let forwarded = ForwardedRequest {
            requester,
            request,
            auth,
            recipient: 0,
            deadline_ms,
            may_have_removed: false,
        };
        self.waiting.push_back(forwarded);
    }

    /// Whether requests wait for this member, or would be sent to it.
    pub(crate) fn depends_on(&self, member: u64) -> bool {
        self.leader == member || self.sent.values().any(|sent| sent.recipient == member)
    }

    pub(crate) fn first_waiting(&self) -> Option<&Request> {
        self.waiting.front().map(|waiting| &waiting.request)
    }

    /// Takes a queued request once this member is leader.
    pub(crate) fn take_waiting(&mut self) -> Option<ForwardedRequest> {
        self.waiting.pop_front()
    }

    /// Takes note of the leader. Returns whether it has changed.
    pub(crate) fn set_leader(&mut self, leader: u64, own_id: u64, outbox: &mut Outbox<'_>) -> bool {
        if std::mem::replace(&mut self.leader, leader) == leader {
            return false;
        }
        self.waiting.extend(self.again.drain(..));
        if leader != own_id {
            self.refuse_remote(outbox);
        }
        true
    }

    /// Lets other members send their requests to the next leader themselves: this one may be stopping.
    fn refuse_remote(&mut self, outbox: &mut Outbox<'_>) {
        self.fail_waiting(
            |one| one.requester.local_id() & GlobalRequestId::REMOTE != 0,
            &StoreError::NotLeader,
            outbox,
        );
    }

    fn fail_waiting(
        &mut self,
        is_one: impl Fn(&ForwardedRequest) -> bool,
        error: &StoreError,
        outbox: &mut Outbox<'_>,
    ) {
        for failed in self.waiting.iter().filter(|one| is_one(one)) {
            reply(failed.requester, Err(error.clone()), outbox);
        }
        self.waiting.retain(|one| !is_one(one));
    }

    /// Sends the queued requests to the leader. A member that `is_stuck` could not apply its writes, and does
    /// not know what has changed meanwhile, so it holds them back.
    pub(crate) fn send(&mut self, leader: u64, is_stuck: bool, outbox: &mut Outbox<'_>) {
        self.refuse_remote(outbox);
        while let Some(forwarded) = self.waiting.pop_front() {
            if is_stuck && changes_data(&forwarded.request) {
                self.again.push(forwarded);
                continue;
            }
            self.next_number += 1;
            let number = request_number::of_forwarded(self.next_number, forwarded.auth);
            outbox.out.peer.push((
                leader,
                PeerMessage::Request { number, request: forwarded.request.clone() },
            ));
            self.sent.insert(number, ForwardedRequest { recipient: leader, ..forwarded });
        }
    }

    /// Repeats or fails the requests that were sent to another member than the present leader. One that is
    /// still `active` will report the outcome of a write.
    pub(crate) fn abandon_former_leaders(
        &mut self,
        active: &BTreeSet<u64>,
        own_id: u64,
        outbox: &mut Outbox<'_>,
    ) {
        let is_lost = |sent: &ForwardedRequest| {
            ![0, sent.recipient].contains(&self.leader)
                && (is_repeatable(&sent.request) || !active.contains(&sent.recipient))
        };
        let lost = self.sent.iter().filter(|(_, sent)| is_lost(sent));
        for (number, recipient) in
            Vec::from_iter(lost.map(|(number, sent)| (*number, sent.recipient)))
        {
            self.on_response(
                (recipient, own_id),
                (number, Err(StoreError::LeaderChanged), 0),
                None,
                outbox,
            );
        }
    }

    /// Handles the leader's response, or a connection failure. Returns a requester that is to get the
    /// current member list. `quorum_term` is this member's term, if it and `leader` are a quorum.
    pub(crate) fn on_response(
        &mut self,
        (leader, own_id): (u64, u64),
        (number, outcome, index): (u64, Outcome, u64),
        quorum_term: Option<u64>,
        outbox: &mut Outbox<'_>,
    ) -> Option<GlobalRequestId> {
        // The request may have timed out.
        let mut forwarded = self.sent.remove(&number)?;
        let undone = matches!(outcome, Err(StoreError::NotLeader | StoreError::NoLeader));
        let unknown = matches!(outcome, Err(StoreError::LeaderChanged));
        let moves = matches!(forwarded.request, Request::MoveLeader { .. });
        if forwarded.may_have_removed && matches!(outcome, Err(StoreError::MemberNotFound(_))) {
            return Some(forwarded.requester);
        }
        forwarded.may_have_removed |=
            unknown && [leader, own_id].into_iter().any(|id| removes(&forwarded.request, id));
        let again = unknown && (forwarded.may_have_removed || is_repeatable(&forwarded.request));
        let condition = PeerReleaseCondition::decode(index);
        let is_unconfirmed = matches!(condition, PeerReleaseCondition::Confirmed { term } if quorum_term != Some(term));
        if (undone && !moves) || again || is_unconfirmed {
            if [0, leader].contains(&self.leader) {
                self.again.push(forwarded)
            } else {
                self.waiting.push_back(forwarded)
            }
        } else if is_about_leases(&forwarded.request) {
            // Nothing about leases is read from this member's state, so a renewal need not wait for it.
            reply(forwarded.requester, outcome, outbox);
        } else {
            let ForwardedRequest { requester, deadline_ms, .. } = forwarded;
            let response = UnappliedResponse { requester, outcome, deadline_ms };
            self.unapplied.insert(number, condition, response, outbox);
        }
        None
    }

    /// Takes the requests to remove a member that have no response yet.
    pub(crate) fn take_removals(&mut self, member: u64) -> Vec<GlobalRequestId> {
        let is_removal = |forwarded: &ForwardedRequest| removes(&forwarded.request, member);
        let (mut taken, rest): (VecDeque<_>, _) = self.waiting.drain(..).partition(is_removal);
        self.waiting = rest;
        taken.extend(self.again.extract_if(.., |one| is_removal(one)));
        taken.extend(self.sent.extract_if(.., |_, one| is_removal(one)).map(|(_, one)| one));
        taken.into_iter().map(|forwarded| forwarded.requester).collect()
    }

    /// An entry or a snapshot is applied here.
    pub(crate) fn applied(&mut self, reached: LogPosition, outbox: &mut Outbox<'_>) {
        self.unapplied.applied(reached, outbox);
    }

    /// Retries requests that found no leader and expires overdue ones.
    pub(crate) fn tick(&mut self, now_ms: u64, outbox: &mut Outbox<'_>) {
        self.waiting.extend(self.again.drain(..));
        let late = |forwarded: &ForwardedRequest| forwarded.deadline_ms <= now_ms;
        self.fail_waiting(late, &StoreError::TimedOut, outbox);
        for (_, forwarded) in self.sent.extract_if(.., |_, forwarded| late(forwarded)) {
            reply(forwarded.requester, Err(StoreError::TimedOut), outbox);
        }
        self.unapplied.expire(now_ms, outbox);
    }

    /// Fails all requests, because no leader is expected any more.
    pub(crate) fn fail_all(&mut self, outbox: &mut Outbox<'_>) {
        for forwarded in self.waiting.drain(..).chain(self.again.drain(..)) {
            reply(forwarded.requester, Err(StoreError::Stopped), outbox);
        }
        for forwarded in std::mem::take(&mut self.sent).into_values() {
            reply(forwarded.requester, Err(StoreError::LeaderChanged), outbox);
        }
        self.unapplied.expire(u64::MAX, outbox);
    }

    /// Registers a request from another member and returns its ID; `None` if there are too many.
    pub(crate) fn take_remote(&mut self, from: u64, number: u64) -> Option<RequestId> {
        if self.remote.len() >= limits::FORWARDED_REQUESTS {
            return None;
        }
        self.next_request_id += 1;
        let request_id = GlobalRequestId::REMOTE | self.next_request_id;
        self.remote.insert(request_id, (from, number));
        Some(request_id)
    }

    /// The member that has forwarded the request with this ID.
    pub(crate) fn sender_of(&self, request_id: RequestId) -> Option<u64> {
        self.remote.get(&request_id).map(|(from, _)| *from)
    }

    /// Sends the response to a request from another member.
    pub(crate) fn respond_to_remote(
        &mut self,
        request_id: RequestId,
        outcome: Outcome,
        condition: PeerReleaseCondition,
        out: &mut Output,
    ) {
        let requester = self.remote.remove(&request_id);
        let (from, number) = requester.expect("each request gets one response");
        out.peer.push((from, PeerMessage::Answer { number, outcome, index: condition.encode() }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::Response;

    #[test]
    fn removing_a_leader_that_exits_before_responding_succeeds() {
        let mut own = VecDeque::new();
        let mut out = Output::default();
        let mut forwarding = Forwarding::default();
        let requester = GlobalRequestId { core: 1, local_id: 7 };
        let mut outbox = Outbox { own: &mut own, out: &mut out };
        let request = Request::ChangeMember(MemberChange::Remove { id: 2 });
        forwarding.take(requester, request, None, 1_000, &mut outbox);
        forwarding.send(2, false, &mut outbox);
        let lost = (1, Err(StoreError::LeaderChanged), 0);
        assert!(forwarding.on_response((2, 1), lost, None, &mut outbox).is_none());
        forwarding.tick(100, &mut outbox);
        forwarding.send(3, false, &mut outbox);
        let gone = (2, Err(StoreError::MemberNotFound(2)), 0);
        let released = forwarding.on_response((3, 1), gone, None, &mut outbox).expect("it is done");
        assert_eq!((released.core, released.local_id()), (1, 7));
        assert!(out.messages.is_empty(), "{out:?}");
    }

    #[test]
    fn a_members_own_removal_stays_pending_when_the_leader_disconnects() {
        let mut own = VecDeque::new();
        let mut out = Output::default();
        let mut forwarding = Forwarding::default();
        let mut outbox = Outbox { own: &mut own, out: &mut out };
        for (request_id, id) in [(1, 1), (2, 1), (3, 1), (4, 3)] {
            let request = Request::ChangeMember(MemberChange::Remove { id });
            forwarding.take(
                GlobalRequestId { core: 1, local_id: request_id },
                request,
                None,
                1_000,
                &mut outbox,
            );
        }
        forwarding.send(2, false, &mut outbox);
        // The first is queued again, the second waits for a tick, and the others are still sent.
        for number in [1, 2] {
            forwarding.tick(100, &mut outbox);
            let lost = (number, Err(StoreError::LeaderChanged), 0);
            assert!(forwarding.on_response((2, 1), lost, None, &mut outbox).is_none());
        }
        assert!(out.messages.is_empty(), "{out:?}");
        let tokens = forwarding.take_removals(1).into_iter().map(|requester| requester.local_id());
        assert_eq!(Vec::from_iter(tokens), [1, 2, 3]);
        assert_eq!(forwarding.count(), 1);
    }

    #[test]
    fn a_response_that_this_member_cannot_confirm_is_requested_again() {
        for (quorum_term, is_confirmed) in [(Some(2), true), (Some(3), false), (None, false)] {
            let mut own = VecDeque::new();
            let mut out = Output::default();
            let mut outbox = Outbox { own: &mut own, out: &mut out };
            let mut forwarding = Forwarding::default();
            forwarding.applied(LogPosition { index: 5, term: 2, revision: 5 }, &mut outbox);
            let request = Request::Transact(Default::default());
            forwarding.take(
                GlobalRequestId { core: 1, local_id: 7 },
                request,
                None,
                1_000,
                &mut outbox,
            );
            forwarding.send(2, false, &mut outbox);
            let condition = PeerReleaseCondition::Confirmed { term: 2 }.encode();
            let response = (1, Ok(Response::Transact(Default::default())), condition);
            forwarding.on_response((2, 1), response, quorum_term, &mut outbox);
            assert_eq!(out.messages.len(), usize::from(is_confirmed));
            assert_eq!(forwarding.again.len(), usize::from(!is_confirmed));
        }
    }

    #[test]
    fn a_response_to_an_earlier_process_is_ignored() {
        let forward = |seed: u64| {
            let mut own = VecDeque::new();
            let mut out = Output::default();
            let mut forwarding = Forwarding::numbered_from(seed);
            let requester = GlobalRequestId { core: 1, local_id: 7 };
            let mut outbox = Outbox { own: &mut own, out: &mut out };
            forwarding.take(requester, Request::Leases, None, 1_000, &mut outbox);
            forwarding.send(2, false, &mut outbox);
            let [(2, PeerMessage::Request { number, .. })] = out.peer[..] else {
                panic!("{out:?}")
            };
            (forwarding, number)
        };
        let (_, before) = forward(1 << 40);
        let (mut forwarding, _) = forward(1 << 50);
        let mut own = VecDeque::new();
        let mut out = Output::default();
        let mut outbox = Outbox { own: &mut own, out: &mut out };
        let released = forwarding.on_response(
            (2, 1),
            (before, Err(StoreError::Stopped), 0),
            None,
            &mut outbox,
        );
        assert!(released.is_none());
        assert!(out.messages.is_empty(), "{out:?}");
    }
}
