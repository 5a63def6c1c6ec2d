//! Linearizable reads without a log entry (dissertation, 6.4).
//!
//! **Read index** (6.4): the leader records its commit index. Once a quorum has acknowledged a
//! later heartbeat, it was still leader at that time. All reads between two calls of `ready` share
//! one heartbeat round. Followers request the index from the leader.
//!
//! With three voters, a follower's request needs no heartbeat: it was sent in the leader's term after
//! the read began, which is all that an acknowledgement would show.
//!
//! A read index also covers what a follower may have committed before the leader. Such an entry can
//! still be lost, so the owner gets the index only when it is committed.
//!
//! **Lease** (6.4.1), with [`Options::lease_reads`]: a voter that acknowledged a heartbeat grants
//! no vote for `election_ticks` of its own ticks, so the leader may respond at once for
//! `election_ticks - lease_drift_ticks` ticks after sending it. This assumes that no voter's clock
//! gains more than `lease_drift_ticks - 1` ticks on the leader's within `election_ticks`, and that
//! a paused process catches up on its ticks before it responds. If clocks violate this, reads may
//! be stale; nothing else depends on it. A restarted member grants no vote for `election_ticks`,
//! because it may have granted a lease. A leader that has sent `TimeoutNow` has no lease for the
//! rest of its term.
//!
//! [`Options::lease_reads`]: crate::Options::lease_reads

use std::collections::VecDeque;

use crate::error::ReadError;
use crate::messages::Body;
use crate::node::Node;
use crate::quorum;
use crate::random::Random;
use crate::types::{ReadState, Role};

/// A read that waits for a quorum.
#[derive(Debug, Clone, Copy)]
struct Pending {
    requester: Requester,
    index: u64,
    /// The heartbeat round that a quorum must acknowledge.
    round: u64,
}

#[derive(Debug, Clone, Copy)]
enum Requester {
    Owner { context: u64 },
    Peer { id: u64, incarnation: u64, number: u64 },
}

#[derive(Debug, Clone, Copy)]
struct Forwarded {
    number: u64,
    context: u64,
    /// The tick when it was sent, for expiry.
    tick: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Reads {
    /// The newest heartbeat of this term.
    round: u64,
    pending: VecDeque<Pending>,
    /// Reads that arrived before the leader committed an entry of its term.
    waiting: Vec<Requester>,
    /// Sent to the leader, oldest first.
    forwarded: VecDeque<Forwarded>,
    /// Confirmed reads whose index this member does not know to be committed.
    uncommitted: Vec<ReadState>,
    /// Forwarded reads have unique numbers, also across restarts, so that a late response cannot
    /// match a newer read.
    next_number: u64,
}

impl Reads {
    pub(crate) fn new(random: &mut Random) -> Reads {
        let number = u64::from(random.below(u32::MAX)) << 32 | u64::from(random.below(u32::MAX));
        Reads { next_number: number, ..Reads::default() }
    }

    fn len(&self) -> usize {
        self.pending.len() + self.waiting.len() + self.forwarded.len() + self.uncommitted.len()
    }

    pub(crate) fn next_round(&mut self) -> u64 {
        self.round += 1;
        self.round
    }

    pub(crate) fn newest_round(&self) -> u64 {
        self.round
    }

    pub(crate) fn reset_rounds(&mut self) {
        self.round = 0;
    }
}

impl Node {
    /// Requests a read index. The result appears under the same `context` in [`Ready::reads`] or
    /// [`Ready::failed_reads`].
    ///
    /// [`Ready::reads`]: crate::Ready::reads
    /// [`Ready::failed_reads`]: crate::Ready::failed_reads
    pub fn read_index(&mut self, context: u64) -> Result<(), ReadError> {
        let pending = self.reads.len();
        if pending >= self.options.pending_reads {
            return Err(ReadError::TooMany { pending });
        }
        if self.role == Role::Leader {
            self.begin_read(Requester::Owner { context });
            return Ok(());
        }
        if self.leader == 0 {
            return Err(ReadError::NoLeader);
        }
        let number = self.reads.next_number;
        self.reads.next_number = number.wrapping_add(1);
        let tick = self.now;
        self.reads.forwarded.push_back(Forwarded { number, context, tick });
        self.send(self.leader, Body::ReadRequest { context: number });
        Ok(())
    }

    fn begin_read(&mut self, requester: Requester) {
        if !self.has_committed_in_term() {
            // Until then the commit index may be stale (6.4, step 1).
            self.reads.waiting.push(requester);
        } else if self.is_sole_voter() || self.holds_lease() || self.is_confirmed_by(requester) {
            self.respond_to_read(requester, self.visible_index());
        } else {
            let index = self.visible_index();
            let round = self.reads.round + 1;
            self.reads.pending.push_back(Pending { requester, index, round });
            self.leading.heartbeat_due = true;
        }
    }

    /// Whether the request itself shows that a quorum was in this term after the read began.
    fn is_confirmed_by(&self, requester: Requester) -> bool {
        let Requester::Peer { id, incarnation, .. } = requester else { return false };
        self.forms_quorum_with(id) && self.history.membership().incarnation(id) == incarnation
    }

    /// Hands the owner the confirmed reads whose index is committed.
    pub(crate) fn release_committed_reads(&mut self) {
        if !self.reads.uncommitted.is_empty() {
            let is_committed = |read: &mut ReadState| read.index <= self.hard_state.commit;
            self.out.reads.extend(self.reads.uncommitted.extract_if(.., is_committed));
        }
    }

    fn is_sole_voter(&self) -> bool {
        let membership = self.history.membership();
        membership.voters == [self.id] && !membership.is_joint() && self.votes_in(membership)
    }

    /// Called when the first entry of this term commits.
    pub(crate) fn release_waiting_reads(&mut self) {
        for requester in std::mem::take(&mut self.reads.waiting) {
            self.begin_read(requester);
        }
    }

    fn respond_to_read(&mut self, requester: Requester, index: u64) {
        match requester {
            Requester::Owner { context } => {
                self.reads.uncommitted.push(ReadState { context, index })
            }
            Requester::Peer { id, number, .. } => {
                self.send(id, Body::ReadResponse { context: number, index });
            }
        }
    }

    /// Responds to the reads that a quorum has confirmed.
    pub(crate) fn confirm_reads(&mut self) {
        if self.reads.pending.is_empty() {
            return;
        }
        let own = self.reads.round;
        let confirmed = self.quorum_of(own, |round, _| round);
        while let Some(read) = self.reads.pending.pop_front_if(|read| read.round <= confirmed) {
            self.respond_to_read(read.requester, read.index);
        }
    }

    /// The greatest heartbeat round or tick that a quorum has acknowledged.
    fn quorum_of(&self, own: u64, number: impl Fn(u64, u64) -> u64) -> u64 {
        quorum::reached(self.history.membership(), |id| match self.leading.peers.get(&id) {
            _ if id == self.id => own,
            Some(progress) => number(progress.round, progress.tick),
            None => 0,
        })
    }

    fn holds_lease(&self) -> bool {
        let ticks = self.options.election_ticks - self.options.lease_drift_ticks;
        self.options.lease_reads
            && !self.leading.invited_successor
            && self.now < self.quorum_of(self.now, |_, tick| tick) + u64::from(ticks)
    }

    pub(crate) fn handle_read_request(&mut self, from: u64, incarnation: u64, number: u64) {
        if self.role == Role::Leader && self.reads.len() < self.options.pending_reads {
            self.begin_read(Requester::Peer { id: from, incarnation, number });
        }
    }

    pub(crate) fn handle_read_response(&mut self, number: u64, index: u64) {
        let forwarded = &mut self.reads.forwarded;
        let Some(position) = forwarded.iter().position(|read| read.number == number) else {
            return;
        };
        if let Some(Forwarded { context, .. }) = forwarded.remove(position) {
            self.reads.uncommitted.push(ReadState { context, index });
        }
    }

    /// Fails the reads forwarded to the previous leader, and those whose index it may not commit.
    pub(crate) fn fail_forwarded_reads(&mut self) {
        self.release_committed_reads();
        self.out.failed_reads.extend(self.reads.uncommitted.drain(..).map(|read| read.context));
        let failed = self.reads.forwarded.drain(..).map(|read| read.context);
        self.out.failed_reads.extend(failed);
    }

    /// Fails forwarded reads that got no response for two election timeouts.
    pub(crate) fn expire_forwarded_reads(&mut self) {
        let timeout_ticks = 2 * u64::from(self.options.election_ticks);
        let now = self.now;
        let late = |read: &mut Forwarded| now - read.tick >= timeout_ticks;
        while let Some(read) = self.reads.forwarded.pop_front_if(late) {
            self.out.failed_reads.push(read.context);
        }
    }

    /// Fails the pending reads when this member stops leading.
    pub(crate) fn fail_pending_reads(&mut self) {
        let pending = self.reads.pending.drain(..).map(|read| read.requester);
        for requester in pending.chain(self.reads.waiting.drain(..)) {
            if let Requester::Owner { context } = requester {
                self.out.failed_reads.push(context);
            }
        }
    }
}
