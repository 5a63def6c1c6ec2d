//! The leader's replication progress and flow control for one peer (dissertation, 10.2.1).
//!
//! A peer moves from `Probe` to `Replicate` when it accepts an append, and back when it rejects one
//! or restarts. It moves to `Snapshot` when it needs compacted entries, and leaves that state when
//! the snapshot is installed or is not available.

use std::collections::VecDeque;

use crate::types::{Peer, PeerState, Snapshot};

/// The size limit of the first appends after a probe, and the number of such appends in flight. The size
/// doubles with each acknowledgement. So a slow connection that often breaks still delivers whole
/// messages, and a peer that cannot store entries is sent few.
pub(crate) const FIRST_MESSAGE_BYTES: usize = 128 << 10;
const FULL_MESSAGES_IN_FLIGHT: usize = 8;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum State {
    /// Searching for the matching index, one message at a time. `sent` is the heartbeat round of
    /// the probe; a response to a later round means that the probe was lost.
    Probe {
        sent: Option<u64>,
    },
    /// Appends are pipelined.
    Replicate,
    Snapshot(Box<Transfer>),
}

/// A snapshot transfer to a peer.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Transfer {
    /// Known once the owner has delivered a first part.
    pub(crate) snapshot: Option<Snapshot>,
    /// Bytes that the peer has received.
    pub(crate) received: u64,
    /// Where the part that was last sent ends.
    pub(crate) sent: u64,
    /// The peer was asked how much it has, and has not responded.
    pub(crate) is_probing: bool,
    /// Its size, once the last part was sent.
    pub(crate) end: Option<u64>,
    /// A part was requested from the owner and has not been delivered.
    pub(crate) part_requested: bool,
    /// The tick of the last activity.
    pub(crate) tick: u64,
}

#[derive(Debug, Clone)]
pub(crate) struct Progress {
    pub(crate) state: State,
    /// Durable on the peer, and equal to the leader's log.
    pub(crate) matched: u64,
    /// To send next.
    pub(crate) next: u64,
    /// Last index and size of each unacknowledged message.
    in_flight: VecDeque<(u64, usize)>,
    in_flight_bytes: usize,
    /// The size limit of the next append or snapshot part, unless the options have a lower one.
    pub(crate) message_bytes: usize,
    /// The greatest commit index sent to the peer.
    pub(crate) commit_sent: u64,
    /// Heard from since the last check for a quorum.
    pub(crate) active: bool,
    /// The newest acknowledged heartbeat round, and the tick when it was sent.
    pub(crate) round: u64,
    pub(crate) tick: u64,
    /// `matched` at the last heartbeat response. A peer that has advanced since needs no probe.
    pub(crate) matched_at_heartbeat: u64,
    /// The peer's incarnation.
    pub(crate) incarnation: u64,
    /// The owner is reading entries from this index for the peer.
    pub(crate) reading: Option<u64>,
    /// Set when the peer is removed; replication continues until it has learned of that.
    pub(crate) departed: Option<Departure>,
    /// How fast a learner catches up.
    pub(crate) catch_up: CatchUp,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Departure {
    pub(crate) index: u64,
    pub(crate) tick: u64,
}

/// Catch-up rounds: each replicates what was appended during the previous one. Once a round takes
/// less than an election timeout, the learner would not delay commits as a voter (dissertation,
/// 4.2.1).
#[derive(Debug, Clone, Copy)]
pub(crate) struct CatchUp {
    target: u64,
    started: u64,
    pub(crate) done: bool,
}

impl Progress {
    pub(crate) fn new(last_index: u64, incarnation: u64, now: u64) -> Progress {
        Progress {
            state: State::Probe { sent: None },
            matched: 0,
            next: last_index + 1,
            in_flight: VecDeque::new(),
            in_flight_bytes: 0,
            message_bytes: FIRST_MESSAGE_BYTES,
            commit_sent: 0,
            // A new peer counts as active until the first quorum check.
            active: true,
            round: 0,
            tick: 0,
            matched_at_heartbeat: 0,
            incarnation,
            reading: None,
            departed: None,
            catch_up: CatchUp { target: last_index, started: now, done: false },
        }
    }

    pub(crate) fn summary(&self, now: u64, election_ticks: u64) -> Peer {
        Peer {
            state: match self.state {
                State::Probe { .. } => PeerState::Probe,
                State::Replicate => PeerState::Replicate,
                State::Snapshot(_) => PeerState::Snapshot,
            },
            matched: self.matched,
            next: self.next,
            in_flight: self.in_flight.len(),
            caught_up: self.catch_up.done,
            responds: now - self.tick < election_ticks,
        }
    }

    /// Whether entries may be sent now.
    pub(crate) fn may_send(&self, messages: usize, bytes: usize) -> bool {
        match self.state {
            State::Probe { sent } => sent.is_none() && self.reading.is_none(),
            State::Replicate => {
                self.reading.is_none()
                    && self.in_flight.len() < messages
                    && self.in_flight_bytes < bytes
                    && self.in_flight_bytes / FULL_MESSAGES_IN_FLIGHT < self.message_bytes
            }
            State::Snapshot(_) => false,
        }
    }

    /// Entries up to `last` were sent, after the heartbeats of `round`.
    pub(crate) fn sent(&mut self, last: u64, bytes: usize, round: u64) {
        match &mut self.state {
            State::Probe { sent } => *sent = Some(round),
            State::Replicate => {
                assert!(last >= self.next);
                self.next = last + 1;
                self.in_flight.push_back((last, bytes));
                self.in_flight_bytes += bytes;
            }
            State::Snapshot(_) => unreachable!("nothing is sent beside a snapshot"),
        }
    }

    /// Whether everything sent is known to be durable. An accepted probe is no longer in flight,
    /// but may not be durable yet.
    pub(crate) fn is_idle(&self) -> bool {
        self.in_flight.is_empty() && self.matched + 1 >= self.next
    }

    /// The peer's log equals the leader's up to `verified` and is durable up to `durable`.
    pub(crate) fn accepted(&mut self, verified: u64, durable: u64) {
        assert!(durable <= verified);
        self.matched = self.matched.max(durable);
        while self.in_flight.front().is_some_and(|(last, _)| *last <= durable)
            && let Some((_, bytes)) = self.in_flight.pop_front()
        {
            self.in_flight_bytes -= bytes;
            self.message_bytes = self.message_bytes.saturating_mul(2);
        }
        match &self.state {
            State::Probe { .. } => {
                self.become_replicate(verified);
            }
            State::Replicate => self.next = self.next.max(verified + 1),
            State::Snapshot(transfer) => {
                let caught_up = match &transfer.snapshot {
                    Some(snapshot) => verified >= snapshot.index,
                    None => verified + 1 >= self.next,
                };
                if caught_up {
                    self.become_replicate(verified);
                }
            }
        }
    }

    fn become_replicate(&mut self, verified: u64) {
        self.clear();
        self.state = State::Replicate;
        self.next = verified + 1;
    }

    /// Starts probing downwards from `next`.
    pub(crate) fn become_probe(&mut self, next: u64) {
        self.clear();
        self.state = State::Probe { sent: None };
        self.next = next.max(self.matched + 1);
    }

    pub(crate) fn become_snapshot(&mut self, now: u64) {
        self.clear();
        let transfer = Transfer { tick: now, ..Transfer::default() };
        self.state = State::Snapshot(Box::new(transfer));
    }

    fn clear(&mut self) {
        self.in_flight.clear();
        self.in_flight_bytes = 0;
        self.message_bytes = FIRST_MESSAGE_BYTES;
        self.reading = None;
    }

    /// Whether a rejection of the append after `prev_index` is current rather than stale.
    pub(crate) fn is_current_rejection(&self, prev_index: u64) -> bool {
        match self.state {
            State::Probe { .. } => prev_index + 1 == self.next && prev_index > self.matched,
            State::Replicate => prev_index > self.matched,
            State::Snapshot(_) => false,
        }
    }

    /// Ends a catch-up round if the peer has reached its target.
    pub(crate) fn update_catch_up(&mut self, last_index: u64, now: u64, election_ticks: u64) {
        if self.matched < self.catch_up.target {
            return;
        }
        let done = now - self.catch_up.started < election_ticks;
        self.catch_up = CatchUp { target: last_index, started: now, done };
    }
}
