//! The drills that a recovery history consists of.

use super::report::{DrillCounts, Faults, Report};
use super::{Failure, Scenario};
use crate::caught;
use crate::planted::Plant;
use crate::random::Random;
use crate::swarm::Swarm;
use crate::world::World;

/// Drills in a history without a script.
const RANDOM_DRILLS: usize = 6;

/// One step of a recovery history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
    /// Restarts the members, which from here on take snapshots after so many WAL bytes.
    SnapshotAfter(u64),
    /// Requests membership changes that are invalid.
    RefusedChanges,
    /// Moves the leadership, and stops the new leader gracefully.
    HandOver,
    /// Stops a leader gracefully after all its followers have crashed.
    StopLastMember,
    /// Cuts one member's power again and again, at any disk operation.
    PowerCuts,
    /// Dense client traffic without faults.
    Traffic,
    /// Zeroes the end of a member's WAL, which it must get again as a new incarnation.
    LoseTail,
    /// Kills one member again and again while its WAL writes are in flight, and restarts it at once.
    LateWrites,
    /// Fails a flush of one member's WAL.
    FailedFlush,
    /// Gives a follower a slow disk, stops the other followers, and lets them catch up.
    SlowFollower,
    /// Fills every disk with history, deletes keys, and compacts.
    FillDisks,
    /// Fills one follower's disk until it takes no more entries.
    FillFollower,
    /// Damages an entry on the running leader, which the only other running member needs.
    DamageLeader,
    /// Adds a voter, cuts the power, and starts a majority that needs the new voter.
    AddVoterAndLosePower,
    /// Renews a lease and writes through a follower whose disk is stalled.
    LaggingFollower,
    CutLearnerOff,
    /// A member loses its disk before its name is committed.
    LoseDiskEarly,
    /// A leader with a slow disk has to read from it for one of its followers.
    SlowLeader,
    /// The followers commit entries whose acknowledgements do not reach the leader.
    OvertakeLeader,
    /// A follower gets the response to a write, whose entry is then lost.
    LoseRespondedEntry,
    /// A new leader needs its own disk, which has stalled, for its first commit.
    StallElectedLeader,
    /// Stalls disks and cuts links at random, except within one quorum.
    StallDisksAndCutLinks,
    /// Changes users and roles again and again under dense traffic.
    ChangeAuth,
    /// Moves the leadership again and again under dense traffic, which must fail no request.
    MoveLeaderUnderLoad,
    /// Puts one older copy of a disk back twice, the second time on the leader.
    RevertLeader,
    /// A member loses its disk twice, the second time with a write that only the absent leader has too.
    LoseDiskTwice,
    /// The leader falls silent while a follower's requests are on their way to it.
    SilenceLeader,
    /// An election needs the vote of a member that has no room for a snapshot.
    VoteWithoutRoom,
    /// A key that writes compare changes under another leader, and then the first one leads again.
    CompareAcrossLeaders,
    /// A follower catches up over a link with little bandwidth, at a bounded cost.
    EntriesOverSlowLink,
    /// The same, when it needs a snapshot.
    SnapshotOverSlowLink,
    /// Small reads are served while large writes wait for such links.
    ReadBesideBurst,
}

/// A planted bug that only a drill can show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
    /// Directories are not synced.
    DirectorySyncSkipped,
    /// The durable position is recorded nowhere but in later frames.
    DurablePositionUnrecorded,
    /// The lock on a segment ends with its process, while a write is still in flight.
    LockEndsEarly,
    /// Each frame of the WAL takes a flush of its own.
    FlushPerFrame,
    /// A member learns of a compaction only through the log.
    CompactionNotShared,
    /// No snapshot takes the place of an entry that cannot be repaired.
    NoSnapshotForDamage,
    /// A new voter's address is known only once its addition is known to be committed.
    AddressUnapplied,
    /// A follower acknowledges a write before it has applied it.
    UnappliedAcknowledged,
    /// A follower passes on an early response when a later leader commits its revision.
    EarlyResponseOfAnyTerm,
    /// A follower's requests do not carry the version of the users and roles.
    AuthVersionNotForwarded,
    /// Every empty disk takes the same incarnation.
    IncarnationRepeated,
    /// A member does not learn that the leader lists a later incarnation.
    ListedIncarnationUntold,
    /// The leadership moves while requests are in progress.
    TransferWithoutDrain,
}

impl DrillBug {
    /// Every bug, with the member count and the drill that show it.
    pub const ALL: &[(DrillBug, usize, Drill)] = &[
        (DrillBug::RestoredAlone, 3, Drill::Restore),
        (DrillBug::OldMembersAccepted, 3, Drill::ForceNewCluster),
        (DrillBug::RollbackUnnoticed, 3, Drill::OlderCopy),
        (DrillBug::JoinNeedsLeader, 1, Drill::AddVoter),
        (DrillBug::TransferLost, 3, Drill::StallLeaderDisk),
        (DrillBug::DirectorySyncSkipped, 1, Drill::PowerCuts),
        (DrillBug::DurablePositionUnrecorded, 1, Drill::Traffic),
        (DrillBug::LockEndsEarly, 1, Drill::LateWrites),
        (DrillBug::FlushPerFrame, 3, Drill::SlowFollower),
        (DrillBug::CompactionNotShared, 3, Drill::FillFollower),
        (DrillBug::NoSnapshotForDamage, 3, Drill::DamageLeader),
        (DrillBug::AddressUnapplied, 3, Drill::AddVoterAndLosePower),
        (DrillBug::UnappliedAcknowledged, 3, Drill::LaggingFollower),
        (DrillBug::EarlyResponseOfAnyTerm, 3, Drill::LoseRespondedEntry),
        (DrillBug::AuthVersionNotForwarded, 3, Drill::ChangeAuth),
        (DrillBug::IncarnationRepeated, 3, Drill::LoseDiskTwice),
        (DrillBug::ListedIncarnationUntold, 3, Drill::RevertLeader),
        (DrillBug::TransferWithoutDrain, 3, Drill::MoveLeaderUnderLoad),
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
        let mut swarm =
            Swarm::of_cluster(&mut random, scenario.members, scenario.bug.map(Plant::from));
        swarm.plant = planted.map(Plant::from).or(swarm.plant);
        // The drills change the members, and make a history several times as long.
        swarm.spares = 0;
        swarm.fault_weights.change_members = 0;
        swarm.think_us = swarm.think_us.max(400_000);
        swarm.burst = swarm.burst.min(8);
        // As in production, Raft's cache holds the backlog of a stalled disk.
        swarm.cache_bytes += 1 << 20;
        if script.is_empty() {
            swarm.allow_lagging_wal();
        } else if script.contains(&Drill::StallLeaderDisk) {
            // Versions leave memory before the stalled disk has them, and clients read them.
            swarm.ring_bytes = 1;
            swarm.old_reads = 60;
        }
        if !script.is_empty() {
            // Small segments, so that snapshots release them.
            swarm.log.segment_bytes = 16 << 10;
            swarm.log.first_segment_bytes = 16 << 10;
        }
        if script.contains(&Drill::SlowFollower) {
            swarm.make_flushes_the_limit();
        }
        let has_slow_links = script.iter().any(|drill| {
            matches!(
                drill,
                Drill::EntriesOverSlowLink | Drill::SnapshotOverSlowLink | Drill::ReadBesideBurst
            )
        });
        if has_slow_links {
            swarm.make_links_the_limit();
        }
        if has_slow_links
            || script.iter().any(|drill| {
                matches!(
                    drill,
                    Drill::FillDisks
                        | Drill::FillFollower
                        | Drill::VoteWithoutRoom
                        | Drill::DamageLeader
                        | Drill::LaggingFollower
                        | Drill::SlowLeader
                        | Drill::SilenceLeader
                        | Drill::OvertakeLeader
                        | Drill::LoseRespondedEntry
                        | Drill::CompareAcrossLeaders
                )
            })
        {
            // These write keys themselves, and no client's compaction is to help them.
            swarm.is_recorded = false;
            swarm.request_weights = std::array::from_fn(|kind| usize::from(kind == 0));
            swarm.allow_lagging_wal();
        }
        let mut world = World::new(random, swarm, scenario.trace);
        match &script[..] {
            [] => (0..RANDOM_DRILLS).for_each(|_| world.random_drill()),
            script => script.iter().for_each(|drill| world.drill(*drill)),
        }
        world.finish();
        (world.report, world.faults, world.operator.counts)
    };
    caught(history).map_err(|reason| Failure { scenario, reason })
}
