//! One member's state and its inputs.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::error::{ProposeError, StepError};
use crate::leader::LeaderState;
use crate::log::Log;
use crate::membership::{History, Membership};
use crate::messages::{Body, Message};
use crate::options::Options;
use crate::quorum;
use crate::random::Random;
use crate::read_index::Reads;
use crate::repair::Repairs;
use crate::rollback::Rollback;
use crate::snapshot::Receiving;
use crate::types::{Config, Entry, EntryKind, HardState, Peer, Ready, Role};
use crate::writes::Writes;

/// Terms grow by one per election, so a greater term is malformed. The bound rules out overflow.
const TERM_MAX: u64 = u64::MAX >> 1;

/// A member of a cluster.
#[derive(Debug)]
pub struct Node {
    pub(crate) id: u64,
    pub(crate) incarnation: u64,
    pub(crate) options: Options,
    pub(crate) random: Random,
    pub(crate) role: Role,
    pub(crate) hard_state: HardState,
    /// The leader of this term; 0 if unknown.
    pub(crate) leader: u64,
    pub(crate) log: Log,
    pub(crate) history: History,
    /// This member is the only voter and has no peers.
    pub(crate) alone: bool,
    pub(crate) applied: u64,
    /// Ticks since the start, plus an offset so that 0 means never.
    pub(crate) now: u64,
    /// Ticks since the last message from a leader.
    pub(crate) ticks_since_leader: u32,
    /// Ticks since a leader's message, a granted vote or the start of a campaign.
    pub(crate) elapsed: u32,
    /// The randomized election timeout, compared with `elapsed`.
    pub(crate) timeout: u32,
    /// Votes received in this campaign.
    pub(crate) votes: Vec<(u64, bool)>,
    /// The log matches the current leader's up to this index.
    pub(crate) verified: u64,
    /// The durable index last reported to the leader.
    pub(crate) acknowledged: u64,
    /// The greatest index that the leader of this term has announced as durable.
    pub(crate) leader_durable: u64,
    /// The peers whose messages wait for their link.
    pub(crate) backlogs: Vec<u64>,
    pub(crate) leading: LeaderState,
    pub(crate) reads: Reads,
    pub(crate) receiving: Option<Receiving>,
    pub(crate) repairs: Repairs,
    pub(crate) rollback: Rollback,
    pub(crate) writes: Writes,
    /// Output accumulated until the owner calls `ready`.
    pub(crate) out: Ready,
}

impl Node {
    /// Creates a node from the state on its disk.
    pub fn new(config: Config) -> Node {
        assert!(config.id != 0, "0 means nobody");
        assert!(config.hard_state.commit <= config.last_index);
        assert!(config.last_term <= config.hard_state.term);
        config.options.check();
        let terms_missing = config.terms.is_empty() && config.last_index > config.base_index;
        let base = (config.base_index, config.base_term);
        let last = (config.last_index, config.last_term);
        let log = Log::new(base, config.terms, last, config.options.cache_bytes);
        let memberships = if config.memberships.is_empty() {
            vec![(0, Membership::of_voters(&config.voters))]
        } else {
            config.memberships
        };
        let mut hard_state = config.hard_state;
        hard_state.commit = hard_state.commit.max(config.base_index).max(config.applied);
        let mut node = Node {
            id: config.id,
            incarnation: config.incarnation,
            random: Random::new(config.seed ^ config.id.wrapping_mul(0x9e37_79b9)),
            role: Role::Follower,
            hard_state,
            leader: 0,
            log,
            history: History::new(memberships),
            alone: false,
            applied: config.applied,
            now: u64::from(config.options.election_ticks) + 1,
            // A leader may still hold a lease that this member granted before it stopped.
            ticks_since_leader: if config.options.lease_reads && hard_state.term > 0 {
                0
            } else {
                config.options.election_ticks
            },
            elapsed: 0,
            timeout: 0,
            votes: Vec::new(),
            verified: hard_state.commit,
            acknowledged: 0,
            leader_durable: 0,
            backlogs: Vec::new(),
            leading: LeaderState::default(),
            reads: Reads::default(),
            receiving: config.partial_snapshot.map(Receiving::resumed),
            repairs: Repairs::default(),
            rollback: Rollback::default(),
            writes: Writes::default(),
            out: Ready::default(),
            options: config.options,
        };
        node.reads = Reads::new(&mut node.random);
        for damage in config.damaged {
            node.damaged(damage);
        }
        node.on_membership_changed();
        node.out.membership = None;
        node.commit_addition_by_sole_voter();
        assert!(node.alone || !terms_missing, "others may have other entries: terms are needed");
        node.randomize_timeout();
        node
    }

    pub fn id(&self) -> u64 {
        self.id
    }

    pub fn role(&self) -> Role {
        self.role
    }

    pub fn term(&self) -> u64 {
        self.hard_state.term
    }

    /// Whether this member is the only one in its cluster.
    pub fn is_single_node(&self) -> bool {
        self.alone
    }

    /// Whether [`propose`](Node::propose) would accept a proposal.
    pub fn may_propose(&self) -> Result<(), ProposeError> {
        self.check_proposal()
    }

    /// Term, vote and commit index as they are now, durable or not.
    pub fn hard_state(&self) -> HardState {
        self.hard_state
    }

    /// The leader as far as this member knows; 0 for none.
    pub fn leader(&self) -> u64 {
        self.leader
    }

    /// The bytes of the recent entries that are kept for followers.
    pub fn cached_bytes(&self) -> usize {
        self.log.recent_bytes
    }

    pub fn last_index(&self) -> u64 {
        self.log.last_index
    }

    pub fn commit(&self) -> u64 {
        self.hard_state.commit
    }

    /// The membership in effect: the newest in the log, committed or not.
    pub fn membership(&self) -> &Membership {
        self.history.membership()
    }

    /// Removed members, as far as the uncompacted log shows.
    pub fn former_members(&self) -> Vec<u64> {
        self.history.former_members()
    }

    /// The membership in effect at `index`; `None` before the known history.
    pub fn membership_at(&self, index: u64) -> Option<&Membership> {
        self.history.at(index)
    }

    /// The term of an entry; `None` for one that is not in the log or was compacted.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        self.log.term_at(index)
    }

    /// Advances logical time by one tick. The owner chooses its length.
    pub fn tick(&mut self) {
        self.now += 1;
        self.ticks_since_leader = self.ticks_since_leader.saturating_add(1);
        if self.role == Role::Leader {
            self.tick_leader();
            return;
        }
        self.expire_forwarded_reads();
        self.elapsed = self.elapsed.saturating_add(1);
        if self.elapsed >= self.timeout && self.may_campaign() {
            self.campaign();
        } else if self.elapsed >= self.timeout && self.leader != 0 {
            // A learner, too, must notice that it has no leader.
            self.become_follower(self.hard_state.term, 0);
        }
    }

    /// Handles a message. `from` is the sender as identified by the connection.
    pub fn step(&mut self, from: u64, message: Message) -> Result<(), StepError> {
        if message.to != self.id {
            return Err(StepError::WrongRecipient { to: message.to });
        }
        if message.term > TERM_MAX {
            return Err(StepError::Malformed { from });
        }
        if message.from != from || from == self.id || from == 0 {
            return Err(StepError::WrongSender { from, claimed: message.from });
        }
        if self.has_lost_entries() || !self.accept_term(&message) {
            return Ok(());
        }
        if message.body.is_from_leader() {
            self.on_leader_message(from);
        }
        self.dispatch(message)
    }

    fn dispatch(&mut self, message: Message) -> Result<(), StepError> {
        let from = message.from;
        match message.body {
            Body::VoteRequest { pre, last_index, last_term, transfer: _ } => {
                self.handle_vote_request(from, message.term, pre, (last_index, last_term));
            }
            Body::VoteResponse { pre, granted } => {
                // Ignore grants for an earlier pre-vote.
                if !pre || !granted || message.term == self.hard_state.term + 1 {
                    self.handle_vote_response(from, message.incarnation, pre, granted);
                }
            }
            Body::Append { prev_index, prev_term, entries, commit } => {
                return self.handle_append(from, (prev_index, prev_term), entries, commit);
            }
            Body::Heartbeat { round, tick, commit } => {
                self.handle_heartbeat(from, round, tick, commit);
            }
            Body::TimeoutNow => self.handle_timeout_now(),
            // `accept_term` has handled the term.
            Body::StaleTerm => {}
            Body::ReadRequest { context } => {
                self.handle_read_request(from, message.incarnation, context)
            }
            Body::ReadResponse { context, index } => self.handle_read_response(context, index),
            Body::SnapshotPart(part) => return self.handle_snapshot_part(from, part),
            Body::RepairRequest { index, entry_term } => {
                self.handle_repair_request(from, index, entry_term);
            }
            Body::RepairResponse { index, entry_term, answer } => {
                return self.handle_repair_response(from, index, entry_term, answer);
            }
            Body::AppendResponse { durable, .. } if from == self.leader => {
                self.handle_announcement(durable);
            }
            body @ (Body::AppendResponse { .. }
            | Body::AppendRejected { .. }
            | Body::HeartbeatResponse { .. }
            | Body::SnapshotResponse { .. }) => {
                self.handle_peer(from, message.incarnation, body);
            }
        }
        Ok(())
    }

    /// Appends `data` to the log and returns its index.
    pub fn propose(&mut self, data: Bytes) -> Result<u64, ProposeError> {
        self.check_proposal()?;
        assert!(!data.is_empty(), "empty entries are raft's own");
        self.append(EntryKind::Normal, data);
        Ok(self.log.last_index)
    }

    pub(crate) fn append(&mut self, kind: EntryKind, data: Bytes) {
        assert_eq!(self.role, Role::Leader);
        let index = self.log.last_index + 1;
        self.leading.last_ordinary = index;
        self.leading.note_uncommitted(data.len());
        let entry = Entry { index, term: self.hard_state.term, kind, data };
        let cache = !self.alone || !self.leading.peers.is_empty();
        self.log.append(entry, cache);
    }

    /// The state machine has applied everything up to `index`.
    pub fn applied(&mut self, index: u64) {
        assert!(index <= self.hard_state.commit, "applied before it was committed");
        self.applied = self.applied.max(index);
    }

    /// Compacts the log up to `index`, which the owner's snapshot covers. Returns false, and does
    /// nothing, if the membership at `index` is unknown: a member that joined later could not
    /// describe such a snapshot to a peer.
    #[must_use]
    pub fn compact(&mut self, index: u64) -> bool {
        assert!(index <= self.hard_state.commit, "only what is committed is part of a snapshot");
        assert!(index <= self.log.durable, "a log is compacted on the disk");
        if self.history.at(index).is_none_or(Membership::is_empty) {
            return false;
        }
        self.log.compact(index);
        self.history.compact(index);
        true
    }

    pub(crate) fn set_term(&mut self, term: u64, vote: u64) {
        assert!(term > self.hard_state.term || self.hard_state.vote == 0, "one vote in a term");
        if term > self.hard_state.term {
            // Only committed entries are known to match the next leader's log.
            self.verified = self.hard_state.commit;
            self.acknowledged = 0;
            self.leader_durable = 0;
            self.rollback.begin_term();
        }
        self.hard_state.term = term;
        self.hard_state.vote = vote;
        self.writes.hard_state_changed = true;
    }

    /// Moves the commit index forward; it never moves back.
    pub(crate) fn commit_to(&mut self, index: u64) {
        assert!(index <= self.log.last_index, "committed before it was appended");
        if index > self.hard_state.commit {
            self.hard_state.commit = index;
        }
    }

    /// Removes the entries from `index` on, which conflict with the leader's (Raft paper, 5.3).
    pub(crate) fn truncate(&mut self, index: u64) {
        assert_ne!(self.role, Role::Leader, "a leader only appends");
        assert!(
            index > self.hard_state.commit,
            "a committed entry would be replaced, so this member has another history than its leader. If it is left from \
             an earlier restore, replace it"
        );
        self.log.truncate(index);
        self.writes.truncate(index);
        self.cut_repairs(index);
        self.acknowledged = self.acknowledged.min(index - 1);
        if self.history.truncate(index) {
            self.on_membership_changed();
        }
    }

    pub(crate) fn on_membership_changed(&mut self) {
        let membership = self.history.membership();
        self.alone = membership.members() == [self.id]
            && !membership.is_joint()
            && membership.incarnation(self.id) == self.incarnation;
        self.out.membership = Some(Box::new(membership.clone()));
    }

    /// Whether this incarnation of the member is a voter in `membership`.
    pub(crate) fn votes_in(&self, membership: &Membership) -> bool {
        membership.is_voter(self.id) && membership.incarnation(self.id) == self.incarnation
    }

    /// The greatest index that a quorum holds. The leader's own disk counts as one voter, if the
    /// leader is a voter (dissertation, 10.2.1).
    ///
    /// The addition of a voter also commits by a majority of the previous voters, because the new
    /// one is started only afterwards. That is safe: a candidate without the entry needs a majority
    /// of the previous voters too, and no later change began before the entry was committed.
    pub(crate) fn quorum_index(&self) -> u64 {
        if self.alone {
            return self.log.intact();
        }
        let reached = self.reached_in(self.history.membership());
        let change = self.history.index();
        if change <= self.hard_state.commit {
            return reached;
        }
        match self.history.previous() {
            Some(previous) if self.history.membership().only_adds_voter_to(previous) => {
                reached.max(self.reached_in(previous).min(change))
            }
            _ => reached,
        }
    }

    /// A sole voter commits the addition of a second by writing it, and must know that after a
    /// restart: it cannot be elected without the new voter, which joins once the change is applied.
    fn commit_addition_by_sole_voter(&mut self) {
        let change = self.history.index();
        let membership = self.history.membership();
        let was_sole_voter = |previous: &Membership| {
            previous.voters == [self.id]
                && self.votes_in(previous)
                && membership.only_adds_voter_to(previous)
        };
        if self.history.previous().is_some_and(was_sole_voter) && change <= self.log.intact() {
            self.commit_to(change);
            self.verified = self.hard_state.commit;
        }
    }

    fn reached_in(&self, membership: &Membership) -> u64 {
        let own = if self.votes_in(membership) { self.log.intact() } else { 0 };
        quorum::reached(membership, |id| match self.leading.peers.get(&id) {
            _ if id == self.id => own,
            Some(progress) => progress.matched,
            None => 0,
        })
    }

    /// The leader's progress for each peer, by id.
    pub fn peers(&self) -> BTreeMap<u64, Peer> {
        let election_ticks = u64::from(self.options.election_ticks);
        let peers = self.leading.peers.iter();
        peers.map(|(id, progress)| (*id, progress.summary(self.now, election_ticks))).collect()
    }
}
