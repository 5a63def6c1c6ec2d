//! Notices that a member applies nothing although it should, and finds the reason.

use mainstay_raft::{Body, Message, Role};

use crate::obstacle::Obstacle;
use crate::replica::StoreController;
use crate::shared::Shared;

/// Election timeouts without progress after which a member reports an obstacle.
const STUCK_TIMEOUTS: u64 = 3;
/// And after which a leader that waits for the copy of a damaged entry steps down. A scrubber's snapshot
/// usually covers the damage sooner.
const UNREPAIRED_TIMEOUTS: u64 = 15;

#[derive(Debug, Default)]
pub(crate) struct ProgressMonitor {
    /// The highest index that the leader of `term` has called committed, or has given to a read.
    /// The next leader may lack the latter.
    known_commit: u64,
    term: u64,
    applied: u64,
    /// When the member last applied an entry or had none to apply.
    progress_ms: u64,
    pub(super) is_stuck: bool,
    /// The index of the snapshot that it last received a part of, and where that part ends.
    snapshot: (u64, u64),
}

impl ProgressMonitor {
    pub(super) fn note(&mut self, message: &Message) {
        if let Body::SnapshotPart(part) = &message.body {
            self.snapshot =
                (part.snapshot.index, part.offset.saturating_add(part.data.len() as u64));
        }
        if message.term > self.term && matches!(message.body, Body::Append { .. }) {
            self.term = message.term;
            self.known_commit = 0;
        }
        let commit = match &message.body {
            _ if message.term < self.term => return,
            Body::Append { commit, .. } => *commit,
            Body::ReadResponse { index, .. } => *index,
            Body::SnapshotPart(part) => part.snapshot.index,
            _ => return,
        };
        self.known_commit = self.known_commit.max(commit);
    }
}

impl StoreController {
    pub(super) fn monitor_progress(&mut self, shared: &Shared) {
        let node = self.sequencer.node();
        let applied = self.sequencer.tail().applied_index();
        let monitor = &mut self.cluster.progress;
        let clock_ms = self.cluster.disk.clock_ms;
        let leads = node.role() == Role::Leader;
        let due = if leads { node.last_index() } else { monitor.known_commit.max(node.commit()) };
        let (snapshot_index, snapshot_bytes) = monitor.snapshot;
        shared.update_catch_up(|own| {
            own.applied_index = applied;
            own.known_commit_index = if leads { node.commit() } else { due };
            own.snapshot_bytes = if snapshot_index > applied { snapshot_bytes } else { 0 };
        });
        let is_rejoining = node.has_lost_entries()
            || node.membership().incarnation(node.id()) != node.incarnation();
        if applied > monitor.applied || (!is_rejoining && (applied >= due || node.leader() == 0)) {
            monitor.applied = applied;
            monitor.progress_ms = clock_ms;
        }
        let stuck_timeouts =
            (clock_ms - monitor.progress_ms) / self.cluster.rules.election_ms.max(1);
        let is_stuck = stuck_timeouts >= STUCK_TIMEOUTS;
        monitor.is_stuck = is_stuck;
        shared.set_obstacle(is_stuck.then(|| match () {
            () if shared.disk_is_full() && (!leads || shared.disk_is_stalled()) => {
                Obstacle::FullDisk
            }
            () if shared.disk_is_stalled() => Obstacle::StalledDisk,
            () if node.damages().next().is_some() => Obstacle::DamagedEntry,
            () if applied < node.commit() && !self.cluster.installing => Obstacle::StalledExecutor,
            () if leads => Obstacle::NoQuorum,
            () if is_rejoining => Obstacle::Rejoining,
            () => Obstacle::Behind,
        }));
        // The members that have a copy may be out of its reach, but not of its followers'.
        if leads && stuck_timeouts >= UNREPAIRED_TIMEOUTS && node.damages().next().is_some() {
            self.yield_leadership();
        }
    }
}
