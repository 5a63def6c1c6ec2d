//! Terms, votes and campaigns (Raft paper, 5.1, 5.2, 5.4.1; dissertation, 4.2.3 and 9.6).

use bytes::Bytes;

use crate::messages::{Body, Message};
use crate::node::Node;
use crate::quorum::{self, Tally};
use crate::types::{EntryKind, Role};

impl Node {
    /// Starts an election. A sole voter wins at once. No effect on a leader or on a member that may
    /// not lead.
    pub fn campaign(&mut self) {
        if self.role == Role::Leader || !self.may_campaign() {
            return;
        }
        if self.options.lease_reads && !self.alone && self.in_leader_lease() {
            // The leader relies on this member not to vote against it, not even for itself.
            return;
        }
        if self.alone {
            // The term and vote share one write with the term's first entry, and nothing is sent
            // before that write is durable.
            self.become_candidate(false);
            self.become_leader();
        } else if self.options.pre_vote {
            self.become_pre_candidate();
        } else {
            self.become_candidate(false);
        }
    }

    /// Reports that the connection to the leader broke, as when its process exits. The member ends
    /// the leader's lease and campaigns within a few ticks unless the leader is heard again. Voters
    /// are staggered to avoid a split vote. If the leader is healthy, the other voters reject the
    /// campaign. No effect with lease reads, which need voters to wait a full election timeout.
    pub fn suspect_leader(&mut self) {
        const TICKS_BETWEEN: u32 = 2;
        if self.role == Role::Leader || self.leader == 0 || self.options.lease_reads {
            return;
        }
        let voters = self.history.membership().voters.iter();
        let others = voters.filter(|id| **id != self.leader).position(|id| *id == self.id);
        let Some(rank) = others.and_then(|rank| u32::try_from(rank).ok()) else { return };
        self.ticks_since_leader = self.options.election_ticks;
        let delay_ticks = 1 + rank * TICKS_BETWEEN;
        self.elapsed = self.elapsed.max(self.timeout.saturating_sub(delay_ticks));
    }

    /// Whether this member may campaign: a voter may, and so may one whose removal is not known to
    /// be committed, because the others may need its vote (dissertation, 4.2.2).
    pub(crate) fn may_campaign(&self) -> bool {
        let removed_perhaps = self.history.index() > self.hard_state.commit
            && self.history.previous().is_some_and(|membership| self.votes_in(membership));
        (self.votes_in(self.history.membership()) || removed_perhaps)
            && !self.must_not_lead()
            && !self.has_lost_entries()
            && !self.is_installing()
    }

    pub(crate) fn randomize_timeout(&mut self) {
        let ticks = self.options.election_ticks;
        // A member with damaged entries lets the others campaign first.
        let delay_ticks = if self.log.damaged.is_empty() { 0 } else { ticks };
        // A single node needs no jitter.
        let chance = if self.alone { 0 } else { self.random.below(ticks) };
        self.timeout = ticks + delay_ticks + chance;
    }

    /// Becomes a follower of `leader` (0: unknown) in `term`.
    pub(crate) fn become_follower(&mut self, term: u64, leader: u64) {
        assert!(term >= self.hard_state.term, "terms never go back");
        let led = self.role == Role::Leader;
        let changed = term > self.hard_state.term || leader != self.leader;
        if term > self.hard_state.term {
            self.set_term(term, 0);
        }
        if led {
            self.verified = self.hard_state.commit;
            self.stop_leading();
        }
        self.role = Role::Follower;
        self.leader = leader;
        self.votes.clear();
        if changed {
            self.fail_forwarded_reads();
        }
        if led || leader != 0 {
            self.elapsed = 0;
            self.randomize_timeout();
        }
    }

    fn become_pre_candidate(&mut self) {
        assert_ne!(self.role, Role::Leader);
        self.fail_forwarded_reads();
        self.role = Role::PreCandidate;
        self.leader = 0;
        self.begin_votes();
        self.request_votes(true, false);
        self.vote_for_self();
    }

    fn become_candidate(&mut self, transfer: bool) {
        assert_ne!(self.role, Role::Leader);
        self.fail_forwarded_reads();
        self.role = Role::Candidate;
        self.leader = 0;
        self.set_term(self.hard_state.term + 1, self.id);
        self.begin_votes();
        if !self.alone {
            self.request_votes(false, transfer);
        }
    }

    fn begin_votes(&mut self) {
        self.elapsed = 0;
        self.randomize_timeout();
        self.votes.clear();
    }

    fn request_votes(&mut self, pre: bool, transfer: bool) {
        let term = self.hard_state.term + u64::from(pre);
        let last_index = self.log.last_index;
        let last_term = self.log.last_term;
        let membership = self.history.membership();
        let all = membership.members().into_iter();
        let voters: Vec<u64> = all.filter(|id| membership.is_voter(*id)).collect();
        for voter in voters {
            if voter != self.id {
                let body = Body::VoteRequest { pre, last_index, last_term, transfer };
                self.send_in_term(voter, term, body);
            }
        }
    }

    /// Counts the member's own vote once its term and vote are durable.
    pub(crate) fn count_own_vote(&mut self) {
        if self.hard_state_is_durable() {
            self.vote_for_self();
        }
    }

    fn vote_for_self(&mut self) {
        if self.votes_in(self.history.membership()) {
            self.record_vote(self.id, true);
        } else {
            self.decide_election();
        }
    }

    fn record_vote(&mut self, from: u64, granted: bool) {
        if self.votes.iter().all(|(voter, _)| *voter != from) {
            self.votes.push((from, granted));
        }
        self.decide_election();
    }

    fn decide_election(&mut self) {
        let vote_of = |id| self.votes.iter().find(|vote| vote.0 == id).map(|vote| vote.1);
        match (quorum::tally(self.history.membership(), vote_of), self.role) {
            (Tally::Won, Role::PreCandidate) => self.become_candidate(false),
            // Term and vote must be durable even if the member's own vote was not needed.
            (Tally::Won, Role::Candidate) if self.hard_state_is_durable() => self.become_leader(),
            (Tally::Lost, _) => self.become_follower(self.hard_state.term, 0),
            _ => {}
        }
    }

    fn become_leader(&mut self) {
        assert_eq!(self.role, Role::Candidate);
        assert_eq!(self.hard_state.vote, self.id);
        self.role = Role::Leader;
        self.leader = self.id;
        self.votes.clear();
        self.start_leading();
        // Entries of former terms commit only behind one of this term (Raft paper, 5.4.2).
        self.append(EntryKind::Normal, Bytes::new());
    }

    /// Whether a leader may rely on this member not to vote against it.
    fn in_leader_lease(&self) -> bool {
        self.options.check_quorum
            && (self.role == Role::Leader || self.ticks_since_leader < self.options.election_ticks)
    }

    /// Compares terms (Raft paper, 5.1). Returns whether the message needs further handling.
    pub(crate) fn accept_term(&mut self, message: &Message) -> bool {
        if let Body::VoteRequest { transfer: false, .. } = message.body
            && message.term >= self.hard_state.term
            && self.in_leader_lease()
        {
            return false;
        }
        let hypothetical = matches!(
            message.body,
            Body::VoteRequest { pre: true, .. } | Body::VoteResponse { pre: true, granted: true }
        );
        if message.term < self.hard_state.term {
            self.reject_stale_term(message);
            return false;
        }
        if message.term > self.hard_state.term && !hypothetical {
            self.become_follower(message.term, 0);
        }
        true
    }

    fn reject_stale_term(&mut self, message: &Message) {
        let body = match message.body {
            Body::VoteRequest { pre, .. } => Body::VoteResponse { pre, granted: false },
            _ if message.body.is_from_leader() => Body::StaleTerm,
            _ => return,
        };
        self.send(message.from, body);
    }

    /// Handles a message of a kind that only the current term's leader sends.
    pub(crate) fn on_leader_message(&mut self, from: u64) {
        assert_ne!(self.role, Role::Leader, "one leader in a term (Election Safety)");
        assert!(self.leader == 0 || self.leader == from, "one leader in a term (Election Safety)");
        self.ticks_since_leader = 0;
        self.elapsed = 0;
        self.repairs.end_yielding();
        if self.role != Role::Follower || self.leader != from {
            self.become_follower(self.hard_state.term, from);
        }
    }

    pub(crate) fn handle_vote_request(
        &mut self,
        from: u64,
        term: u64,
        pre: bool,
        (last_index, last_term): (u64, u64),
    ) {
        let current = (last_term, last_index) >= (self.log.last_term, self.log.last_index);
        let free = if pre {
            term > self.hard_state.term
        } else {
            let vote = self.hard_state.vote;
            vote == from || (vote == 0 && self.leader == 0)
        };
        let granted = current && free;
        if granted && !pre {
            if self.hard_state.vote == 0 {
                self.set_term(self.hard_state.term, from);
            }
            self.elapsed = 0;
        }
        let term = if granted { term } else { self.hard_state.term };
        self.send_in_term(from, term, Body::VoteResponse { pre, granted });
    }

    pub(crate) fn handle_vote_response(
        &mut self,
        from: u64,
        incarnation: u64,
        pre: bool,
        granted: bool,
    ) {
        let expected = if pre { Role::PreCandidate } else { Role::Candidate };
        let known = self.history.membership().incarnation(from) == incarnation;
        if self.role == expected && known {
            self.record_vote(from, granted);
        }
    }

    /// The leader transfers leadership to this member (dissertation, 3.10).
    pub(crate) fn handle_timeout_now(&mut self) {
        if self.role != Role::Leader && self.may_campaign() {
            self.become_candidate(true);
        }
    }
}
