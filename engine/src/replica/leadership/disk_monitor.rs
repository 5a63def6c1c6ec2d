//! Watches how long WAL writes take, and reacts to a disk that is stalled or full.
//!
//! | oldest pending write | reaction |
//! |---|---|
//! | one election timeout | the member reports the stall to its peers. A leader transfers leadership, if the others may do better |
//! | two election timeouts | the member reports that it is not ready |
//! | three election timeouts | a leader whose transfer has failed, or who has committed nothing, steps down |
//!
//! A leader cannot tell a voter that is down from one whose link to it is cut. That voter may form a
//! quorum with the leader's followers, who refuse to elect anyone while they hear from the leader. So
//! a voter that does not respond counts as one whose disk works.

use std::collections::VecDeque;

use mainstay_raft::{Peer, PeerState, Role};

use super::transfer::Urgency;
use crate::limits;
use crate::replica::StoreController;
use crate::shared::Shared;

/// The most that one observation adds to the clock. A longer pause means that the process was not
/// running, which says nothing about the disk.
const STEP_MS_MAX: u64 = 600;

/// Observations that are remembered. At ten per second they span the longest threshold many times.
const MARKS: usize = 256;

#[derive(Debug, Default)]
pub(crate) struct DiskMonitor {
    observed_ms: u64,
    /// Milliseconds during which the process was running.
    pub(super) clock_ms: u64,
    /// The newest write's number at past observations, and the clock then.
    marks: VecDeque<(u64, u64)>,
    /// The clock when the last leadership transfer began.
    transferred_ms: Option<u64>,
}

impl DiskMonitor {
    /// Takes the numbers of the oldest and the newest pending write.
    fn observe(&mut self, now_ms: u64, pending: Option<(u64, u64)>) {
        self.clock_ms += now_ms.saturating_sub(self.observed_ms).min(STEP_MS_MAX);
        self.observed_ms = self.observed_ms.max(now_ms);
        let Some((oldest, newest)) = pending else { return self.marks.clear() };
        while self.marks.pop_front_if(|(number, _)| *number < oldest).is_some() {}
        if self.marks.len() < MARKS && self.marks.back().is_none_or(|mark| mark.0 < newest) {
            self.marks.push_back((newest, self.clock_ms));
        }
    }

    /// How long the oldest pending write has waited, at least.
    fn wait_ms(&self) -> u64 {
        self.marks.front().map_or(0, |(_, since_ms)| self.clock_ms - since_ms)
    }
}

impl StoreController {
    /// Milliseconds for which the oldest pending WAL write has waited, at least.
    pub(crate) fn disk_wait_ms(&self) -> u64 {
        self.cluster.disk.wait_ms()
    }

    /// Whether the others are ahead of this leader's disk, or may be a quorum that waits for it.
    fn others_may_be_faster(&self) -> bool {
        let node = self.sequencer.node();
        let peers = node.peers();
        let is_writing =
            |peer: &Peer| peer.responds && peer.state == PeerState::Replicate && peer.in_flight > 0;
        let is_slow = |id| self.has_stalled_disk(id) || peers.get(&id).is_some_and(is_writing);
        node.commit() > self.sequencer.tail().durable_index()
            || node.is_quorum(|id| id != node.id() && !is_slow(id))
    }

    /// Whether this leader commits nothing because it needs a follower's stalled disk, and the others may not.
    fn is_held_up_by_a_follower(&self) -> bool {
        let node = self.sequencer.node();
        self.cluster.progress.is_stuck && {
            let peers = node.peers();
            let responds = |id| peers.get(&id).is_some_and(|peer| peer.responds);
            !node.is_quorum(|id| id == node.id() || (responds(id) && !self.has_stalled_disk(id)))
                && node.is_quorum(|id| id != node.id() && !self.has_stalled_disk(id))
                && node.membership().voters.iter().any(|id| self.has_stalled_disk(*id))
        }
    }

    pub(crate) fn monitor_disk(&mut self, now_ms: u64, shared: &Shared) {
        self.cluster.disk.observe(now_ms, self.sequencer.pending_writes());
        let wait_ms = self.disk_wait_ms();
        let election_ms = self.cluster.rules.election_ms;
        shared.set_disk_is_stalled(wait_ms >= 2 * election_ms);
        if !self.is_clustered() {
            return;
        }
        if self.sequencer.node().role() == Role::Leader && self.is_held_up_by_a_follower() {
            return self.yield_leadership();
        }
        if !self.leads() {
            // It has been elected and serves nothing yet. Its followers may reach a voter that it cannot.
            if wait_ms >= 3 * election_ms && self.sequencer.node().role() == Role::Leader {
                self.yield_leadership();
            }
            return;
        }
        let is_overtaken = wait_ms >= election_ms && self.others_may_be_faster();
        if wait_ms >= 3 * election_ms && is_overtaken {
            // A transfer needs a follower with the whole log, which may be unreadable here.
            return self.yield_leadership();
        }
        let pause_ms = if is_overtaken {
            // A transfer that fails blocks proposals for one election timeout.
            2 * election_ms
        } else if shared.disk_is_full()
            && self.successor().is_some_and(|id| !self.has_full_disk(id))
        {
            limits::FULL_DISK_TRANSFER_MS
        } else {
            return;
        };
        let DiskMonitor { clock_ms, transferred_ms, .. } = self.cluster.disk;
        let urgency = if is_overtaken { Urgency::AtOnce } else { Urgency::Planned };
        if transferred_ms.is_none_or(|at_ms| clock_ms - at_ms >= pause_ms)
            && self.hand_over(urgency)
        {
            self.cluster.disk.transferred_ms = Some(clock_ms);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wait_is_that_of_the_oldest_pending_write() {
        let mut monitor = DiskMonitor::default();
        for (now_ms, pending, wait_ms) in [
            (100, Some((1, 2)), 0),
            (200, Some((1, 4)), 100),
            (300, Some((2, 4)), 200),
            (400, Some((3, 5)), 200),
            (500, Some((6, 6)), 0),
            (600, None, 0),
        ] {
            monitor.observe(now_ms, pending);
            assert_eq!(monitor.wait_ms(), wait_ms, "at {now_ms}");
        }
    }

    #[test]
    fn paused_process_does_not_blame_its_disk() {
        let mut monitor = DiskMonitor::default();
        monitor.observe(100, Some((1, 1)));
        monitor.observe(60_000, Some((1, 1)));
        assert_eq!(monitor.wait_ms(), STEP_MS_MAX);
    }
}
