//! Recovery histories: an operator's procedures and rare disk faults, between phases of random
//! faults and under client traffic.
//!
//! Each drill begins on a settled cluster and checks its own outcome. The usual invariants hold
//! throughout, so a second cluster shows as a violation of State Machine Safety.

mod disks;
mod follower_commit;
mod leadership;
mod liveness;
pub(crate) mod operator;
mod procedures;
mod recovery;
mod slow_links;
mod wal;

use crate::cluster::Drill;
use crate::world::World;

/// The most voters that drills grow a cluster to.
const VOTERS_MAX: usize = 5;

const RANDOM: [Drill; 17] = [
    Drill::ChangeAuth,
    Drill::MoveLeaderUnderLoad,
    Drill::RevertLeader,
    Drill::LoseDiskTwice,
    Drill::AddVoter,
    Drill::AddLearnerAndPromote,
    Drill::Remove,
    Drill::Replace,
    Drill::ForceNewCluster,
    Drill::Restore,
    Drill::OlderCopy,
    Drill::StallLeaderDisk,
    Drill::StallDisksAndCutLinks,
    Drill::ReplaceEntries,
    Drill::RestartAll,
    Drill::HandOver,
    Drill::LoseDisk,
];

fn suits(drill: Drill, voters: usize) -> bool {
    match drill {
        Drill::AddVoter
        | Drill::AddLearnerAndPromote
        | Drill::CutLearnerOff
        | Drill::LoseDiskEarly => voters < VOTERS_MAX,
        Drill::FillFollower
        | Drill::VoteWithoutRoom
        | Drill::DamageLeader
        | Drill::AddVoterAndLosePower
        | Drill::SlowLeader
        | Drill::StallElectedLeader
        | Drill::OvertakeLeader
        | Drill::LoseRespondedEntry
        | Drill::LoseDiskTwice
        | Drill::SilenceLeader
        | Drill::EntriesOverSlowLink
        | Drill::SnapshotOverSlowLink
        | Drill::ReadBesideBurst
        | Drill::LaggingFollower => voters == 3,
        Drill::Remove
        | Drill::ForceNewCluster
        | Drill::OlderCopy
        | Drill::HandOver
        | Drill::MoveLeaderUnderLoad
        | Drill::CompareAcrossLeaders
        | Drill::StopLastMember => voters >= 2,
        Drill::Replace
        | Drill::StallLeaderDisk
        | Drill::StallDisksAndCutLinks
        | Drill::DamageEntries
        | Drill::ReplaceEntries
        | Drill::LoseTail
        | Drill::SlowFollower
        | Drill::RevertLeader
        | Drill::LoseDisk => voters >= 3,
        Drill::Restore
        | Drill::RestartAll
        | Drill::SnapshotAfter(_)
        | Drill::RefusedChanges
        | Drill::PowerCuts
        | Drill::LateWrites
        | Drill::FailedFlush
        | Drill::FillDisks
        | Drill::ChangeAuth
        | Drill::Traffic => true,
    }
}

impl World {
    pub(crate) fn random_drill(&mut self) {
        self.unleash_faults();
        let faults_us = self.random.below(12_000_000) as u64;
        self.run_for(faults_us);
        let voters = self.settle().1.len();
        let suitable: Vec<Drill> = RANDOM.into_iter().filter(|one| suits(*one, voters)).collect();
        let drill = self.random.pick(&suitable);
        self.drill(drill);
    }

    pub(crate) fn drill(&mut self, drill: Drill) {
        let (leader, voters) = self.settle();
        assert!(suits(drill, voters.len()), "{drill:?} does not suit {} voters", voters.len());
        self.log(|| format!("drill: {drill:?}, {leader} leads {voters:?}"));
        let any = self.random.pick(&voters);
        let followers: Vec<u64> = voters.iter().copied().filter(|id| *id != leader).collect();
        match drill {
            Drill::AddVoter => self.add_voter(),
            Drill::AddLearnerAndPromote => self.add_learner_and_promote(),
            Drill::Remove => self.remove(any),
            Drill::Replace => self.replace(any),
            Drill::RefusedChanges => self.refuse_changes(any),
            Drill::HandOver => self.hand_over(leader, followers[0]),
            Drill::StopLastMember => self.stop_last_member(leader, &followers),
            Drill::ForceNewCluster => self.force_new_cluster(&voters),
            Drill::Restore => self.restore_backup(&voters),
            Drill::OlderCopy => _ = self.put_older_copy_back(leader, followers[0]),
            Drill::RevertLeader => self.revert_leader(leader, followers[0]),
            Drill::LoseDiskTwice => self.lose_disk_twice(leader, &followers),
            Drill::ChangeAuth => self.change_auth_under_load(),
            Drill::MoveLeaderUnderLoad => self.move_leader_under_load(&voters),
            Drill::CompareAcrossLeaders => self.compare_across_leaders(),
            Drill::SilenceLeader => self.silence_leader(leader),
            Drill::StallLeaderDisk => self.stall_leader_disk(leader),
            Drill::StallDisksAndCutLinks => self.stall_disks_and_cut_links(leader, &voters),
            Drill::DamageEntries => self.damage_entries(),
            Drill::ReplaceEntries => self.replace_entries(leader, &followers),
            Drill::LoseDisk => self.lose_one_disk(),
            Drill::LoseTail => self.lose_one_tail(leader, any),
            Drill::PowerCuts => self.cut_power_repeatedly(any),
            Drill::LateWrites => self.kill_during_writes(any),
            Drill::FailedFlush => self.fail_flush(any),
            Drill::SlowFollower => self.rely_on_slow_follower(leader, &followers),
            Drill::RestartAll => voters.iter().for_each(|id| self.crash(*id)),
            Drill::SnapshotAfter(bytes) => self.snapshot_after(bytes, &voters),
            Drill::Traffic => self.serve_traffic(),
            Drill::FillDisks => self.fill_all_disks(&voters),
            Drill::VoteWithoutRoom => self.vote_without_room(leader, followers[0]),
            Drill::FillFollower => self.fill_follower(leader, &followers),
            Drill::DamageLeader => self.damage_running_leader(leader, &followers),
            Drill::AddVoterAndLosePower => self.add_voter_and_lose_power(leader, &followers),
            Drill::LaggingFollower => self.use_lagging_follower(leader, followers[0]),
            Drill::SlowLeader => self.rely_on_slow_leader(leader, followers[0]),
            Drill::OvertakeLeader => self.overtake_leader(),
            Drill::LoseRespondedEntry => self.lose_entry_of_early_response(leader, followers[0]),
            Drill::StallElectedLeader => self.stall_elected_leader(leader, &followers),
            Drill::EntriesOverSlowLink => self.catch_up_slowly(leader, followers[0], false),
            Drill::SnapshotOverSlowLink => self.catch_up_slowly(leader, followers[0], true),
            Drill::ReadBesideBurst => self.read_beside_burst(leader, &followers),
            Drill::CutLearnerOff => self.cut_learner_off(&voters),
            Drill::LoseDiskEarly => self.lose_disk_of_unnamed_member(leader),
        }
        self.settle();
    }
}
