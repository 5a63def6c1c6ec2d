//! Leader-only state and behaviour: peer tracking, heartbeats, check-quorum and leadership transfer
//! (Raft paper, 5.2; dissertation, 3.10 and 6.2).

use std::collections::{BTreeMap, VecDeque};

use crate::error::{ProposeError, TransferError};
use crate::messages::{Body, Message, NO_RESPONSE_ROUND};
use crate::node::Node;
use crate::progress::{Departure, Progress, State};
use crate::quorum;
use crate::types::Role;

/// State that exists only while the node is leader.
#[derive(Debug, Default)]
pub(crate) struct LeaderState {
    pub(crate) peers: BTreeMap<u64, Progress>,
    pub(crate) transfer: Option<LeaderTransfer>,
    /// `TimeoutNow` was sent in this term. Voters ignore the lease for such a campaign, so lease
    /// reads are off until the term ends (dissertation, 6.4.1).
    pub(crate) invited_successor: bool,
    ticks_since_heartbeat: u32,
    ticks_since_check: u32,
    pub(crate) heartbeat_due: bool,
    /// The newest entry that no follower may commit before the leader.
    pub(crate) last_ordinary: u64,
    /// The greatest index that was announced to the followers as durable.
    pub(crate) announced: u64,
    /// Size of each uncommitted entry, and their sum.
    uncommitted: VecDeque<usize>,
    uncommitted_bytes: u64,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct LeaderTransfer {
    to: u64,
    tick: u64,
    timeout_now_sent: bool,
}

impl LeaderState {
    pub(crate) fn note_uncommitted(&mut self, bytes: usize) {
        self.uncommitted.push_back(bytes);
        self.uncommitted_bytes += bytes as u64;
    }

    /// Releases committed entries from the accounting; `remaining` entries are still uncommitted.
    pub(crate) fn note_committed(&mut self, remaining: u64) {
        while self.uncommitted.len() as u64 > remaining
            && let Some(bytes) = self.uncommitted.pop_front()
        {
            self.uncommitted_bytes -= bytes as u64;
        }
    }
}

impl Node {
    pub(crate) fn start_leading(&mut self) {
        self.leading = LeaderState { heartbeat_due: true, ..LeaderState::default() };
        self.reads.reset_rounds();
        self.sync_peers();
    }

    pub(crate) fn stop_leading(&mut self) {
        self.leading = LeaderState::default();
        self.repairs.clear_responses();
        self.fail_pending_reads();
        // A former leader holds no lease and may vote at once.
        self.ticks_since_leader = self.options.election_ticks;
    }

    pub(crate) fn check_proposal(&self) -> Result<(), ProposeError> {
        if self.role != Role::Leader {
            return Err(ProposeError::NotLeader);
        }
        if let Some(LeaderTransfer { to, .. }) = self.leading.transfer {
            return Err(ProposeError::Transferring { to });
        }
        let entries = self.leading.uncommitted.len() as u64;
        let bytes = self.leading.uncommitted_bytes;
        if entries >= self.options.uncommitted_entries || bytes >= self.options.uncommitted_bytes {
            return Err(ProposeError::TooManyUncommitted { entries, bytes });
        }
        Ok(())
    }

    /// Aligns the tracked peers with the current membership. A removed member is still replicated
    /// to until it has learned of its removal.
    pub(crate) fn sync_peers(&mut self) {
        let membership = self.history.membership();
        let members = membership.members();
        for id in members.iter().filter(|id| **id != self.id) {
            let incarnation = membership.incarnation(*id);
            match self.leading.peers.get_mut(id) {
                Some(progress) if progress.incarnation == incarnation => progress.departed = None,
                _ => {
                    let progress = Progress::new(self.log.last_index, incarnation, self.now);
                    self.leading.peers.insert(*id, progress);
                }
            }
        }
        for (id, progress) in &mut self.leading.peers {
            if progress.departed.is_none() && !members.contains(id) {
                let departure = Departure { index: self.log.last_index, tick: self.now };
                progress.departed = Some(departure);
            }
        }
    }

    pub(crate) fn tick_leader(&mut self) {
        self.leading.ticks_since_heartbeat += 1;
        self.leading.ticks_since_check += 1;
        if self.leading.ticks_since_check >= self.options.election_ticks {
            self.leading.ticks_since_check = 0;
            if self.options.check_quorum && !self.has_quorum() {
                self.become_follower(self.hard_state.term, 0);
                return;
            }
        }
        let timeout_ticks = u64::from(self.options.election_ticks);
        if self.leading.transfer.is_some_and(|transfer| self.now - transfer.tick >= timeout_ticks) {
            self.leading.transfer = None;
        }
        if self.leading.ticks_since_heartbeat >= self.options.heartbeat_ticks {
            self.leading.ticks_since_heartbeat = 0;
            self.leading.heartbeat_due = true;
            self.retry_snapshots();
            self.drop_departed();
            self.promote_returned();
            self.request_repairs();
        }
    }

    /// Whether a quorum responded since the last check (dissertation, 6.2).
    fn has_quorum(&mut self) -> bool {
        let peers = &self.leading.peers;
        let heard = |id| id == self.id || peers.get(&id).is_some_and(|progress| progress.active);
        let held = quorum::holds(self.history.membership(), heard);
        for progress in self.leading.peers.values_mut() {
            progress.active = false;
        }
        held
    }

    /// Stops tracking removed peers that have learned of their removal or have timed out.
    fn drop_departed(&mut self) {
        let commit = self.hard_state.commit;
        let now = self.now;
        let timeout_ticks = 2 * u64::from(self.options.election_ticks);
        self.leading.peers.retain(|_, progress| match progress.departed {
            None => true,
            Some(departure) => {
                let knows = progress.matched >= departure.index
                    && progress.commit_sent.min(commit) >= departure.index;
                !knows && (commit < departure.index || now - departure.tick < timeout_ticks)
            }
        });
    }

    /// Sends due heartbeats and entries.
    pub(crate) fn send_to_peers(&mut self, announces_commit: bool) {
        if self.leading.heartbeat_due {
            self.leading.heartbeat_due = false;
            self.send_heartbeats();
        }
        let peers: Vec<u64> = self.leading.peers.keys().copied().collect();
        self.announce_durable(&peers);
        for peer in peers {
            self.replicate(peer);
            if announces_commit {
                self.send_commit(peer);
            }
        }
    }

    /// Has a leader send its heartbeats with the next `Ready`, because a peer has become reachable.
    pub fn heartbeat_now(&mut self) {
        self.leading.heartbeat_due = self.role == Role::Leader;
    }

    fn send_heartbeats(&mut self) {
        let round = self.reads.next_round();
        let tick = self.now;
        let commit = self.hard_state.commit;
        let known = |(id, progress): (&u64, &Progress)| (*id, progress.matched);
        let peers: Vec<(u64, u64)> = self.leading.peers.iter().map(known).collect();
        for (peer, matched) in peers {
            self.send(peer, Body::Heartbeat { round, tick, commit: commit.min(matched) });
        }
    }

    /// Messages that only show that this member lives: a leader's keep its followers from
    /// campaigning, and a follower's counts for check-quorum. They confirm no read, extend no lease
    /// and commit nothing. Like any message, they may be delivered late and many times.
    pub fn signs_of_life(&self) -> Vec<Message> {
        let from = self.id;
        let term = self.hard_state.term;
        let incarnation = self.incarnation;
        let message = |to, body| Message { from, to, term, incarnation, body };
        let round = NO_RESPONSE_ROUND;
        let tick = 0;
        let verified = self.verified;
        let heartbeat = |to: &u64| message(*to, Body::Heartbeat { round, tick, commit: 0 });
        match self.role {
            _ if !self.hard_state_is_durable() || self.has_lost_entries() => Vec::new(),
            Role::Leader => self.leading.peers.keys().map(heartbeat).collect(),
            Role::Follower if self.leader != 0 => {
                vec![message(self.leader, Body::HeartbeatResponse { round, tick, verified })]
            }
            _ => Vec::new(),
        }
    }

    pub(crate) fn handle_heartbeat(&mut self, from: u64, round: u64, tick: u64, commit: u64) {
        self.commit_to(commit.min(self.verified).max(self.hard_state.commit));
        if round == NO_RESPONSE_ROUND || self.detect_rollback(commit) {
            return;
        }
        let verified = self.verified;
        self.send(from, Body::HeartbeatResponse { round, tick, verified });
        self.request_repairs();
    }

    pub(crate) fn handle_heartbeat_response(
        &mut self,
        from: u64,
        round: u64,
        tick: u64,
        verified: u64,
    ) {
        let last_index = self.log.last_index;
        let now = self.now;
        let timeout_ticks = u64::from(self.options.election_ticks);
        let newest_round = self.reads.newest_round();
        let Some(progress) = self.leading.peers.get_mut(&from) else { return };
        progress.round = progress.round.max(round.min(newest_round));
        progress.tick = progress.tick.max(tick.min(now));
        progress.update_catch_up(last_index, now, timeout_ticks);
        if round == NO_RESPONSE_ROUND {
            // A sign of life can be older than the acknowledgements that came before it.
            return;
        }
        let stalled = !progress.is_idle() && progress.matched == progress.matched_at_heartbeat;
        progress.matched_at_heartbeat = progress.matched;
        match &mut progress.state {
            State::Probe { sent } if sent.is_some_and(|sent| round > sent) => *sent = None,
            // The peer restarted and has verified nothing in this term.
            State::Replicate if verified < progress.matched => {
                progress.become_probe(progress.matched + 1);
            }
            // The latest appends were lost or are slow: probe for the end of the log.
            State::Replicate if stalled => self.send_empty_append(from),
            State::Probe { .. } | State::Replicate | State::Snapshot(_) => {}
        }
        self.confirm_reads();
    }

    /// Transfers leadership to `to` once it has the whole log. Proposals are rejected meanwhile,
    /// for at most one election timeout (dissertation, 3.10).
    pub fn transfer_leader(&mut self, to: u64) -> Result<(), TransferError> {
        if self.role != Role::Leader {
            return Err(TransferError::NotLeader);
        }
        if !self.history.membership().is_voter(to) {
            return Err(TransferError::NotVoter { to });
        }
        let transfer_state = LeaderTransfer { to, tick: self.now, timeout_now_sent: false };
        self.leading.transfer = (to != self.id).then_some(transfer_state);
        self.continue_transfer();
        if self.leading.transfer.is_some_and(|transfer_state| !transfer_state.timeout_now_sent) {
            // Probe now instead of waiting for the next heartbeat.
            self.send_empty_append(to);
        }
        Ok(())
    }

    /// Steps down because the owner knows that no quorum is reachable, before check-quorum would
    /// notice. No effect on a non-leader or a single node.
    pub fn give_up_leading(&mut self) {
        if self.role == Role::Leader && !self.alone {
            self.become_follower(self.hard_state.term, 0);
        }
    }

    /// Whether the members selected by `is_one` form a quorum.
    pub fn is_quorum(&self, is_one: impl Fn(u64) -> bool) -> bool {
        quorum::holds(self.history.membership(), is_one)
    }

    /// Sends `TimeoutNow` to the transfer target once it has the whole log.
    pub(crate) fn continue_transfer(&mut self) {
        let Some(transfer_state) = &mut self.leading.transfer else { return };
        let to = transfer_state.to;
        let complete = |progress: &Progress| progress.matched == self.log.last_index;
        if !transfer_state.timeout_now_sent && self.leading.peers.get(&to).is_some_and(complete) {
            transfer_state.timeout_now_sent = true;
            self.send_timeout_now(to);
        }
    }

    /// Makes `to` campaign immediately.
    pub(crate) fn send_timeout_now(&mut self, to: u64) {
        self.leading.invited_successor = true;
        self.send(to, Body::TimeoutNow);
    }
}
