//! Recovery histories: an operator's procedures and rare disk faults, between phases of random
//! faults and under client traffic.
//!
//! Each drill begins on a settled cluster and checks its own outcome. The usual invariants hold
//! throughout, so a second cluster shows as a violation of State Machine Safety.

use super::report::{DrillCounts, Faults, Report};
use super::swarm::Swarm;
use super::world::World;
use super::{Failure, Scenario};
use crate::caught;
use crate::random::Random;

/// Drills in a history without a script.
const RANDOM_DRILLS: usize = 6;

/// The most voters that drills grow a cluster to.
const VOTERS_MAX: usize = 5;

/// One step of a recovery history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Drill {
    /// Adds a voter, which starts only after the response.
    AddVoter,
    AddLearnerAndPromote,
    /// Removes a running member, possibly the leader.
    Remove,
    /// Removes a member whose machine is lost, and adds a voter.
    Replace,
    /// Forces a new cluster on one member. The old members come back.
    ForceNewCluster,
    /// Restores one backup on every member of a new cluster.
    Restore,
    /// Puts an older copy of a follower's disk back.
    OlderCopy,
    StallLeaderDisk,
    /// Corrupts WAL entries until one is repaired from a peer.
    DamageEntries,
    /// Has a deposed leader's entries replaced, and restarts it.
    ReplaceEntries,
    LoseDisk,
    RestartAll,
    /// From here on, members take snapshots after so many WAL bytes.
    SnapshotAfter(u64),
}

impl Drill {
    const RANDOM: [Drill; 10] = [
        Drill::AddVoter,
        Drill::AddLearnerAndPromote,
        Drill::Remove,
        Drill::Replace,
        Drill::ForceNewCluster,
        Drill::Restore,
        Drill::OlderCopy,
        Drill::StallLeaderDisk,
        Drill::ReplaceEntries,
        Drill::RestartAll,
    ];

    fn suits(self, voters: usize) -> bool {
        match self {
            Drill::AddVoter | Drill::AddLearnerAndPromote => voters < VOTERS_MAX,
            Drill::Remove | Drill::ForceNewCluster | Drill::OlderCopy => voters >= 2,
            Drill::Replace
            | Drill::StallLeaderDisk
            | Drill::DamageEntries
            | Drill::ReplaceEntries
            | Drill::LoseDisk => voters >= 3,
            Drill::Restore | Drill::RestartAll | Drill::SnapshotAfter(_) => true,
        }
    }
}

/// A planted bug that only a drill can show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum DrillBug {
    /// Each restored member is the only voter of its cluster.
    RestoredAlone,
    /// A member that forced a new cluster does not refuse its former peers.
    OldMembersAccepted,
    /// A member does not notice that its disk went back.
    RollbackUnnoticed,
    /// Join requests are answered only while there is a leader.
    JoinNeedsLeader,
    /// A leadership transfer never reaches its target.
    TransferLost,
}

impl DrillBug {
    /// Every bug, with the member count and the drill that show it.
    pub const ALL: &[(DrillBug, usize, Drill)] = &[
        (DrillBug::RestoredAlone, 3, Drill::Restore),
        (DrillBug::OldMembersAccepted, 3, Drill::ForceNewCluster),
        (DrillBug::RollbackUnnoticed, 3, Drill::OlderCopy),
        (DrillBug::JoinNeedsLeader, 1, Drill::AddVoter),
        (DrillBug::TransferLost, 3, Drill::StallLeaderDisk),
    ];
}

/// Runs a recovery history. With an empty `script`, drills are drawn from the seed and random
/// faults are injected between them.
///
/// # Errors
/// A drill did not have its outcome, or the simulation found a contradiction.
pub fn run_drills(
    scenario: Scenario,
    script: &[Drill],
    planted: Option<DrillBug>,
) -> Result<(Report, Faults, DrillCounts), Failure> {
    let script = script.to_vec();
    let history = move || {
        let mut random = Random::new(scenario.seed);
        let mut swarm = Swarm::draw(&mut random, scenario.members, scenario.bug);
        // The drills change the members, and make a history several times as long.
        (swarm.spares, swarm.fault_weights.change_members) = (0, 0);
        swarm.think_us = swarm.think_us.max(400_000);
        // As in production, Raft's cache holds the backlog of a stalled disk.
        swarm.cache_bytes += 1 << 20;
        if !script.is_empty() {
            // Small segments, so that snapshots release them.
            swarm.segment_bytes = 16 << 10;
        }
        let mut world = World::new(random, swarm, scenario.bug, scenario.trace);
        world.operator.planted = planted;
        match &script[..] {
            [] => (0..RANDOM_DRILLS).for_each(|_| world.random_drill()),
            script => script.iter().for_each(|drill| world.drill(*drill)),
        }
        world.finish();
        (world.report, world.faults, world.operator.counts)
    };
    caught(history).map_err(|reason| Failure { scenario, reason })
}

impl World {
    fn random_drill(&mut self) {
        self.unleash_faults();
        let faults_us = self.random.below(12_000_000) as u64;
        self.run_for(faults_us);
        let voters = self.settle().1.len();
        let suitable: Vec<Drill> =
            Drill::RANDOM.into_iter().filter(|one| one.suits(voters)).collect();
        let drill = suitable[self.random.below(suitable.len())];
        self.drill(drill);
    }

    fn drill(&mut self, drill: Drill) {
        let (leader, voters) = self.settle();
        assert!(drill.suits(voters.len()), "{drill:?} does not suit {} voters", voters.len());
        self.log(|| format!("drill: {drill:?}, {leader} leads {voters:?}"));
        let any = voters[self.random.below(voters.len())];
        let followers: Vec<u64> = voters.iter().copied().filter(|id| *id != leader).collect();
        match drill {
            Drill::AddVoter => self.add_voter(),
            Drill::AddLearnerAndPromote => self.add_learner_and_promote(),
            Drill::Remove => self.remove(any),
            Drill::Replace => self.replace(any),
            Drill::ForceNewCluster => self.force_new_cluster(&voters),
            Drill::Restore => self.restore_backup(&voters),
            Drill::OlderCopy => self.put_older_copy_back(leader, followers[0]),
            Drill::StallLeaderDisk => self.stall_leader_disk(leader),
            Drill::DamageEntries => self.damage_entries(),
            Drill::ReplaceEntries => self.replace_entries(leader, &followers),
            Drill::LoseDisk => self.lose_one_disk(),
            Drill::RestartAll => voters.iter().for_each(|id| self.crash(*id)),
            Drill::SnapshotAfter(bytes) => {
                self.swarm.snapshot_bytes = bytes;
                self.write_for(leader, 3_000_000);
            }
        }
        self.settle();
    }
}
