//! The planted bugs of all three public lists, the conditions that provoke them, and those that
//! alter a process's state or output. The others are planted in its disk, clock or network.

use mainstay_engine::driver::simulated::last_record_to_install;
use mainstay_engine::lease::LeaseTable;
use mainstay_engine::log::replay::Replayed;
use mainstay_engine::message::{Message, Response};
use mainstay_engine::mvcc::SettledChunk;
use mainstay_engine::replica::Output;
use mainstay_engine::request::KeyRange;
use mainstay_engine::restored::State;
use mainstay_engine::shard::Shard;
use mainstay_engine::shared::Shared;
use mainstay_engine::snapshot::Slice;
use mainstay_engine::{Record, Revision};

use crate::cluster::{self, DrillBug};
use crate::random::Random;
use crate::swarm::{FaultWeights, Swarm};

/// Defines [`Plant`] and its conversions. A bug has the same name in it, unless `=>` gives another.
macro_rules! plants {
    ($($plant:ident)*; $($list:path { $($same:ident)*; $($bug:ident => $other:ident)* })*) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Plant { $($plant,)* }

        $(impl From<$list> for Plant {
            fn from(bug: $list) -> Plant {
                type List = $list;
                match bug {
                    $(List::$same => Plant::$same,)*
                    $(List::$bug => Plant::$other,)*
                }
            }
        })*
    };
}

plants! {
    AckBeforeSync DropFrameAtRecovery ChecksumIgnored ReplaySkipsBatch SnapshotMissesKey
    SnapshotSliceOld ReleaseTooMuch TailNotWiped RevisionReused ProgressAhead EventLost EventTwice
    WakeLost WrongVersion RangeRepeated CommitBeforeSync ClockFast LeasesForgotten StaleRead
    ConfirmSkipped VoteTwice TruncationLost RollbackSkipped AnswerTooEarly UncommittedApplied
    ChangeNotReplicated ForwardedTwice LeaseNotExtended ComesBackAsItself SnapshotTooEarly
    InstallationForgotten RestoredAlone OldMembersAccepted RollbackUnnoticed JoinNeedsLeader
    TransferLost DirectorySyncSkipped DurablePositionUnrecorded PackedNotSynced LockEndsEarly FlushPerFrame
    CompactionNotShared NoSnapshotForDamage AddressUnapplied UnappliedAcknowledged
    EarlyResponseOfAnyTerm
    AuthVersionNotForwarded IncarnationRepeated ListedIncarnationUntold TransferWithoutDrain;
    crate::Bug {
        AckBeforeSync DropFrameAtRecovery ChecksumIgnored ReplaySkipsBatch SnapshotMissesKey
        SnapshotSliceOld ReleaseTooMuch TailNotWiped RevisionReused ProgressAhead EventLost
        EventTwice WakeLost WrongVersion ClockFast LeasesForgotten;
        StaleRead => RangeRepeated AnswerTooEarly => CommitBeforeSync
    }
    cluster::Bug {
        AckBeforeSync StaleRead ConfirmSkipped VoteTwice TruncationLost ChecksumIgnored
        ProgressAhead EventLost EventTwice RollbackSkipped AnswerTooEarly UncommittedApplied
        ChangeNotReplicated ForwardedTwice LeaseNotExtended LeasesForgotten ComesBackAsItself
        ReplaySkipsBatch SnapshotMissesKey SnapshotTooEarly InstallationForgotten;
    }
    DrillBug {
        RestoredAlone OldMembersAccepted RollbackUnnoticed JoinNeedsLeader TransferLost
        DirectorySyncSkipped DurablePositionUnrecorded LockEndsEarly FlushPerFrame
    CompactionNotShared NoSnapshotForDamage AddressUnapplied UnappliedAcknowledged
    EarlyResponseOfAnyTerm
    AuthVersionNotForwarded IncarnationRepeated ListedIncarnationUntold TransferWithoutDrain;
    }
}

impl Plant {
    /// Tunes a single node's swarm for bugs that show only when several conditions coincide.
    pub(crate) fn provoke_in_single_node(self, swarm: &mut Swarm) {
        swarm.fault_weights.crash = swarm.fault_weights.crash.max(2);
        match self {
            Plant::ReleaseTooMuch | Plant::WrongVersion => {
                swarm.snapshot_bytes = 1;
                swarm.ring_bytes = 1;
                swarm.old_reads = 60;
            }
            Plant::SnapshotSliceOld => (swarm.snapshot_bytes, swarm.cores_max) = (1, 1),
            Plant::WakeLost => swarm.watchers = 5,
            _ => {}
        }
    }

    /// The same for a cluster.
    pub(crate) fn provoke_in_cluster(self, swarm: &mut Swarm) {
        // Few of these bugs affect a single node.
        swarm.members = swarm.members.max(3);
        swarm.is_recorded = true;
        let faults = &mut swarm.fault_weights;
        faults.clear_partitions = 3;
        faults.nothing = 1;
        match self {
            // Leaders are partitioned during writes, have their entries replaced, and crash soon
            // after.
            Plant::TruncationLost => {
                *faults = FaultWeights {
                    crash: 8,
                    partition: 12,
                    clear_partitions: 6,
                    transfer: 2,
                    ..FaultWeights::default()
                };
                let network = &mut swarm.network;
                network.lost = 0;
                network.repeated = 0;
                network.slow = 0;
                network.delay_us = 1_000;
                swarm.fault_interval_us = 1_000_000;
                swarm.fault_phase_us = 40_000_000;
                swarm.clients = 6;
                swarm.timeout_us = 300_000;
                swarm.write_us = 1_000;
            }
            Plant::AckBeforeSync => {
                faults.crash_all = 4;
                faults.crash = 4;
                faults.partition = 2;
                swarm.fault_interval_us = 1_000_000;
            }
            Plant::VoteTwice => {
                *faults = FaultWeights {
                    crash: 8,
                    clear_partitions: 2,
                    partition: 2,
                    ..FaultWeights::default()
                };
                let network = &mut swarm.network;
                network.lost = 0;
                network.repeated = 0;
                network.slow = 100;
                network.delay_us = 100_000;
                network.slow_us = 1_000_000;
                swarm.fault_interval_us = 1_000_000;
                swarm.fault_phase_us = 40_000_000;
                swarm.write_us = 1_000;
                swarm.pre_vote = false;
            }
            Plant::StaleRead
            | Plant::ConfirmSkipped
            | Plant::RollbackSkipped
            | Plant::AnswerTooEarly => {
                faults.partition = 8;
                faults.pause = 3;
                faults.cut_clients = 0;
                swarm.fault_interval_us = 1_000_000;
                swarm.cores_max = 3;
                swarm.clients = 6;
                swarm.keys = swarm.keys.min(4);
                swarm.lease_reads = false;
                swarm.request_weights[5] = 8;
            }
            Plant::LeaseNotExtended | Plant::LeasesForgotten => {
                faults.crash = 5;
                faults.transfer = 5;
                swarm.request_weights[8] = 8;
                swarm.request_weights[9] = 12;
                swarm.ttl_max = 6;
                swarm.checkpoint_seconds = 300;
            }
            Plant::ChecksumIgnored | Plant::ReplaySkipsBatch => faults.crash = 6,
            Plant::SnapshotMissesKey | Plant::SnapshotTooEarly => {
                faults.crash = 8;
                faults.slow_disk = 4;
                swarm.fault_interval_us = 1_000_000;
                swarm.write_us = 10_000;
                swarm.snapshot_bytes = 1;
            }
            Plant::InstallationForgotten => {
                faults.lose_disk = 6;
                faults.partition = 1;
                faults.crash = 1;
                swarm.snapshot_bytes = 1;
                swarm.request_weights[10] = 3;
            }
            Plant::ComesBackAsItself => (faults.lose_disk, faults.crash) = (6, 2),
            Plant::ProgressAhead | Plant::EventLost | Plant::EventTwice => {
                swarm.watchers = swarm.watchers.max(3);
            }
            _ => (faults.partition, faults.crash) = (3, 3),
        }
    }
}

/// Plants a bug in one process.
pub(crate) struct Planter {
    plant: Option<Plant>,
    random: Random,
    /// The previous snapshot slice that was a whole shard.
    old_slice: Option<SettledChunk>,
}

impl Planter {
    pub(crate) fn new(plant: Option<Plant>, random: Random) -> Planter {
        Planter { plant, random, old_slice: None }
    }

    pub(crate) fn after_recovery(&mut self, state: &mut State, replayed: &mut Replayed) {
        match self.plant {
            Some(Plant::LeasesForgotten) => state.rest.leases = LeaseTable::default(),
            Some(Plant::RevisionReused) if replayed.reached.revision > 1 => {
                replayed.reached.revision -= 1;
                replayed.applied.revision -= 1;
            }
            Some(Plant::ReplaySkipsBatch) => {
                let revision = replayed.applied.revision;
                state.shards.iter_mut().for_each(|shard| *shard = without(shard, revision));
            }
            _ => {}
        }
    }

    /// Alters a core's output. Returns messages that the core is to get instead of core 0's.
    pub(crate) fn in_output(&mut self, shared: &Shared, out: &mut Output) -> Vec<Message> {
        let Some(plant) = self.plant else { return Vec::new() };
        let mut forged = Vec::new();
        out.messages.retain_mut(|(to, message)| {
            match (plant, message) {
                (Plant::ConfirmSkipped, Message::Confirm { number }) => {
                    forged.push(Message::Confirmed { number: *number, result: Ok(()) });
                    return false;
                }
                (Plant::RollbackSkipped, Message::StepDown { epoch }) => {
                    forged.push(Message::SteppedDown { epoch: *epoch });
                    return false;
                }
                (
                    Plant::AnswerTooEarly,
                    Message::Evaluated { due, .. } | Message::Forwarded { due, .. },
                ) => due.visible_at = 0,
                (Plant::ChangeNotReplicated, Message::Replicate { records, .. }) => {
                    let last = last_record_to_install(shared, *to);
                    if let Some(last) = last.filter(|_| self.random.chance(10)) {
                        records.push(Record::tombstone(last.key(), last.mod_revision()));
                    }
                }
                _ => {}
            }
            true
        });
        match plant {
            Plant::WakeLost => out.watchers.retain(|_| !self.random.chance(20)),
            Plant::WrongVersion => {
                let lookups = out.lookups.iter_mut().flat_map(|(_, lookups)| lookups);
                lookups.for_each(|lookup| lookup.revision -= Revision::from(lookup.revision > 3));
            }
            Plant::CommitBeforeSync => {
                for entry in out.writes.iter().flat_map(|write| &write.entries) {
                    shared.set_committed(entry.revision_after, entry.index, entry.term);
                }
            }
            Plant::VoteTwice => {
                let states = out.writes.iter_mut().filter_map(|write| write.hard_state.as_mut());
                states.for_each(|state| state.vote = 0);
            }
            Plant::SnapshotMissesKey | Plant::SnapshotSliceOld => {
                for (_, outcome) in &mut out.answers {
                    if let Ok(Response::SnapshotSlice(Slice::Entries(chunk))) = outcome {
                        self.in_slice(plant, chunk);
                    }
                }
            }
            _ => {}
        }
        forged
    }

    fn in_slice(&mut self, plant: Plant, chunk: &mut SettledChunk) {
        if plant == Plant::SnapshotMissesKey && !chunk.entries.is_empty() {
            chunk.entries.remove(chunk.entries.len() / 2);
        } else if plant == Plant::SnapshotSliceOld
            && chunk.resume_after.is_none()
            && let Some(old) = self.old_slice.replace(chunk.clone())
        {
            *chunk = old;
        }
    }
}

/// A shard that lacks the changes of one revision.
fn without(shard: &Shard, revision: Revision) -> Shard {
    let everything = KeyRange::prefix(b"");
    let mut other = Shard::default();
    for record in shard.mvcc().newest_in(&everything) {
        if record.mod_revision() != revision && !record.is_tombstone() {
            other.restore(record.clone(), 0);
        }
    }
    other.settle(revision);
    other
}
