//! Bugs planted around the members of a cluster, by altering messages, disk contents or responses.
//! The simulation must detect each.

use super::swarm::{FaultWeights, Swarm};

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// A submitted write counts as durable.
    AckBeforeSync,
    /// A member serves linearizable reads from its local state.
    StaleRead,
    /// A core skips the leadership confirmation.
    ConfirmSkipped,
    /// A member grants every vote and does not persist it.
    VoteTwice,
    /// An entry that replaces another one does not reach the disk.
    TruncationLost,
    /// A corrupt byte in the log is accepted.
    ChecksumIgnored,
    /// A watcher gets a progress notification ahead of its events.
    ProgressAhead,
    /// A watcher misses an event.
    EventLost,
    /// A watcher sees an event again.
    EventTwice,
    /// A shard of a deposed leader keeps uncommitted changes.
    RollbackSkipped,
    /// A leader responds before the commit that the response depends on.
    AnswerTooEarly,
    /// A follower treats all its entries as committed.
    UncommittedApplied,
    /// A follower's shard misses a change.
    ChangeNotReplicated,
    /// A forwarded request is executed twice.
    ForwardedTwice,
    /// A new leader resumes a lease with an outdated remaining TTL.
    LeaseNotExtended,
    /// A start forgets the leases.
    LeasesForgotten,
    /// A member that lost its disk rejoins with its old incarnation.
    ComesBackAsItself,
    /// Recovery skips a batch.
    ReplaySkipsBatch,
    /// A snapshot lacks a key.
    SnapshotMissesKey,
    /// A snapshot is complete before the log holds its end.
    SnapshotTooEarly,
    /// Recovery ignores an interrupted snapshot installation.
    InstallationForgotten,
}

impl Bug {
    pub const ALL: [Bug; 21] = [
        Bug::AckBeforeSync,
        Bug::StaleRead,
        Bug::ConfirmSkipped,
        Bug::VoteTwice,
        Bug::TruncationLost,
        Bug::ChecksumIgnored,
        Bug::ProgressAhead,
        Bug::EventLost,
        Bug::EventTwice,
        Bug::RollbackSkipped,
        Bug::AnswerTooEarly,
        Bug::UncommittedApplied,
        Bug::ChangeNotReplicated,
        Bug::ForwardedTwice,
        Bug::LeaseNotExtended,
        Bug::LeasesForgotten,
        Bug::ComesBackAsItself,
        Bug::ReplaySkipsBatch,
        Bug::SnapshotMissesKey,
        Bug::SnapshotTooEarly,
        Bug::InstallationForgotten,
    ];

    /// As on a command line: `ack-before-sync`.
    pub fn name(self) -> String {
        let mut name = String::new();
        for (position, letter) in format!("{self:?}").char_indices() {
            if letter.is_uppercase() && position > 0 {
                name.push('-');
            }
            name.push(letter.to_ascii_lowercase());
        }
        name
    }

    pub fn from_name(name: &str) -> Option<Bug> {
        Bug::ALL.into_iter().find(|bug| bug.name() == name)
    }

    /// Tunes the swarm for bugs that show only when several conditions coincide.
    pub(super) fn provoke(self, swarm: &mut Swarm) {
        // Few of these bugs affect a single node.
        swarm.members = swarm.members.max(3);
        let disasters = &mut swarm.fault_weights;
        disasters.clear_partitions = 3;
        disasters.nothing = 1;
        match self {
            // Leaders are partitioned during writes, have their entries replaced, and crash soon
            // after.
            Bug::TruncationLost => {
                *disasters = FaultWeights {
                    crash: 8,
                    partition: 12,
                    clear_partitions: 6,
                    transfer: 2,
                    ..FaultWeights::default()
                };
                let weather = &mut swarm.weather;
                (weather.lost, weather.repeated, weather.slow) = (0, 0, 0);
                weather.delay_us = 1_000;
                swarm.fault_interval_us = 1_000_000;
                swarm.fault_phase_us = 40_000_000;
                swarm.clients = 6;
                swarm.think_us = 1_000;
                swarm.timeout_us = 300_000;
                swarm.write_us = 1_000;
                swarm.snapshot_bytes = 20_000;
            }
            Bug::AckBeforeSync => {
                disasters.crash_all = 4;
                disasters.crash = 4;
                disasters.partition = 8;
                swarm.fault_interval_us = 300_000;
                swarm.think_us = 1_000;
                swarm.write_us = 10_000;
            }
            Bug::VoteTwice => {
                *disasters = FaultWeights {
                    crash: 8,
                    clear_partitions: 2,
                    partition: 2,
                    ..FaultWeights::default()
                };
                let weather = &mut swarm.weather;
                (weather.lost, weather.repeated, weather.slow) = (0, 0, 100);
                (weather.delay_us, weather.slow_us) = (100_000, 1_000_000);
                swarm.fault_interval_us = 300_000;
                swarm.fault_phase_us = 40_000_000;
                swarm.think_us = 50_000;
                swarm.write_us = 1_000;
                swarm.pre_vote = false;
            }
            Bug::StaleRead | Bug::ConfirmSkipped | Bug::RollbackSkipped | Bug::AnswerTooEarly => {
                disasters.partition = 8;
                disasters.pause = 3;
                disasters.cut_clients = 0;
                swarm.fault_interval_us = 1_000_000;
                swarm.cores_max = 3;
                swarm.clients = 6;
                swarm.keys = swarm.keys.min(4);
                swarm.request_weights[5] = 8;
                swarm.lease_reads = false;
            }
            Bug::LeaseNotExtended | Bug::LeasesForgotten => {
                disasters.crash = 5;
                disasters.transfer = 5;
                swarm.request_weights[8] = 8;
                swarm.request_weights[9] = 12;
                swarm.ttl_max = 6;
                swarm.checkpoint_seconds = 300;
            }
            Bug::ChecksumIgnored | Bug::ReplaySkipsBatch => {
                disasters.crash = 6;
            }
            Bug::SnapshotMissesKey | Bug::SnapshotTooEarly => {
                disasters.crash = 8;
                disasters.crash_all = 4;
                swarm.fault_interval_us = 300_000;
                swarm.think_us = 1_000;
                swarm.write_us = 10_000;
                swarm.snapshot_bytes = 1;
            }
            Bug::InstallationForgotten => {
                disasters.lose_disk = 4;
                disasters.partition = 6;
                disasters.crash = 4;
                swarm.think_us = 1_000;
                swarm.snapshot_bytes = 1;
                swarm.segment_bytes = 16 << 10;
            }
            Bug::ComesBackAsItself => {
                disasters.lose_disk = 6;
                disasters.crash = 4;
                disasters.partition = 4;
            }
            Bug::ProgressAhead | Bug::EventLost | Bug::EventTwice => {
                swarm.watchers = swarm.watchers.max(3);
            }
            Bug::ForwardedTwice | Bug::ChangeNotReplicated | Bug::UncommittedApplied => {
                disasters.partition = 3;
                disasters.crash = 3;
            }
        }
    }
}
