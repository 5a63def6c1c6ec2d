//! Pending writes, and the messages that wait for them.

use std::collections::VecDeque;

use crate::messages::{Body, Message};
use crate::node::Node;
use crate::types::{Ready, Role};

/// Limit on messages that wait for term and vote to be durable. Further ones are dropped, which
/// Raft tolerates.
const MAX_WITHHELD_MESSAGES: usize = 1024;

/// Writes requested from the owner.
#[derive(Debug, Default)]
pub(crate) struct Writes {
    /// Numbers of the newest requested and the newest completed write.
    pub(crate) newest: u64,
    pub(crate) done: u64,
    /// Term or vote changed since the newest write.
    pub(crate) hard_state_changed: bool,
    /// The write that holds the current term and vote.
    hard_state: u64,
    pending: VecDeque<Write>,
    /// To be sent when the write of this number is done.
    withheld: VecDeque<(u64, Message)>,
}

#[derive(Debug)]
struct Write {
    number: u64,
    /// The last log index covered by this write.
    last_index: u64,
    repaired: Vec<u64>,
    snapshot_bytes: u64,
}

impl Writes {
    /// After a truncation at `index`, pending writes no longer cover entries from there on, even if
    /// others replace them.
    pub(crate) fn truncate(&mut self, index: u64) {
        for write in &mut self.pending {
            write.last_index = write.last_index.min(index - 1);
            write.repaired.retain(|repaired| *repaired < index);
        }
    }

    /// Pending writes no longer count towards the incoming snapshot.
    pub(crate) fn forget_snapshot(&mut self) {
        for write in &mut self.pending {
            write.snapshot_bytes = 0;
        }
    }
}

impl Node {
    /// Takes the accumulated work for the owner.
    pub fn ready(&mut self) -> Ready {
        self.take_ready(true)
    }

    /// Like [`ready`](Node::ready), for a leader that is about to propose. It sends no message only
    /// to announce a commit, since the next append does that.
    pub fn ready_before_proposal(&mut self) -> Ready {
        self.take_ready(false)
    }

    fn take_ready(&mut self, announces_commit: bool) -> Ready {
        if self.role == Role::Leader && !self.leading.peers.is_empty() {
            self.send_to_peers(announces_commit);
        }
        self.release_committed_reads();
        let mut ready = std::mem::take(&mut self.out);
        ready.entries = std::mem::take(&mut self.log.unsent);
        ready.commit = match self.log.damaged.first_key_value() {
            Some((damaged, _)) => self.hard_state.commit.min(damaged - 1),
            None => self.hard_state.commit,
        };
        let changed = std::mem::take(&mut self.writes.hard_state_changed);
        if changed
            || !ready.entries.is_empty()
            || !ready.repairs.is_empty()
            || !ready.snapshot_parts.is_empty()
        {
            self.writes.newest += 1;
            ready.write = self.writes.newest;
            self.writes.pending.push_back(Write {
                number: ready.write,
                last_index: self.log.last_index,
                repaired: ready.repairs.iter().map(|entry| entry.index).collect(),
                snapshot_bytes: self.receiving.as_ref().map_or(0, |part| part.queued),
            });
        }
        if changed {
            self.writes.hard_state = ready.write;
            ready.hard_state = Some(self.hard_state);
        }
        ready
    }

    /// Reports that all writes up to `number` are durable. Returns the commit index.
    pub fn written(&mut self, number: u64) -> u64 {
        assert!(number <= self.writes.newest, "durable before it was asked for");
        while self.writes.pending.front().is_some_and(|write| write.number <= number)
            && let Some(write) = self.writes.pending.pop_front()
        {
            self.log.durable = self.log.durable.max(write.last_index);
            for index in write.repaired {
                self.repaired(index);
            }
            self.snapshot_bytes_written(write.number, write.snapshot_bytes);
        }
        self.writes.done = self.writes.done.max(number);
        self.release_withheld();
        self.after_write();
        self.hard_state.commit
    }

    /// Reports that a single node's log is durable up to `index`. Returns the commit index. In a
    /// cluster an index can be overwritten, so [`Node::written`] must be used.
    pub fn persisted(&mut self, index: u64) -> u64 {
        assert!(self.alone, "with other members, report writes by their numbers");
        assert!(index <= self.log.last_index, "durable before it was appended");
        assert!(index >= self.log.durable, "the durable log never shrinks under one leader");
        while self.writes.pending.front().is_some_and(|write| write.last_index <= index)
            && let Some(write) = self.writes.pending.pop_front()
        {
            self.writes.done = write.number;
        }
        self.log.durable = index;
        if self.role == Role::Leader {
            self.advance_commit();
        }
        self.hard_state.commit
    }

    fn after_write(&mut self) {
        match self.role {
            Role::Leader => self.advance_commit(),
            // A candidate's own vote counts only once it is durable.
            Role::Candidate => self.count_own_vote(),
            Role::Follower | Role::PreCandidate => self.acknowledge(),
        }
    }

    /// Sends a message as soon as the current term and vote are durable.
    pub(crate) fn send(&mut self, to: u64, body: Body) {
        self.send_in_term(to, self.hard_state.term, body);
    }

    pub(crate) fn send_in_term(&mut self, to: u64, term: u64, body: Body) {
        assert_ne!(to, self.id);
        let message = Message { from: self.id, to, term, incarnation: self.incarnation, body };
        let needed = self.write_of_hard_state();
        if needed <= self.writes.done {
            self.out.messages.push(message);
        } else if self.writes.withheld.len() < MAX_WITHHELD_MESSAGES {
            self.writes.withheld.push_back((needed, message));
        }
    }

    fn write_of_hard_state(&self) -> u64 {
        if self.writes.hard_state_changed { self.writes.newest + 1 } else { self.writes.hard_state }
    }

    pub(crate) fn hard_state_is_durable(&self) -> bool {
        self.write_of_hard_state() <= self.writes.done
    }

    fn release_withheld(&mut self) {
        while self.writes.withheld.front().is_some_and(|(needed, _)| *needed <= self.writes.done)
            && let Some((_, message)) = self.writes.withheld.pop_front()
        {
            self.out.messages.push(message);
        }
    }
}
