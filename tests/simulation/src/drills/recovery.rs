//! Drills of disaster recovery: a forced new cluster and a restore. The members run the real
//! start-up checks on the data directories that the real procedures leave.

use std::path::Path;

use mainstay_engine::cluster::Initial;
use mainstay_engine::cluster::bootstrap::BootstrapError;
use mainstay_engine::driver::StartError;
use mainstay_engine::driver::disk::DiskError;
use mainstay_engine::driver::disk::lineage::{self, Lineage, LostRevisions};
use mainstay_engine::driver::disk::offline::{DirectoryBuilder, seed_cluster};
use mainstay_engine::effect::{Change, Control, Effect};

use super::procedures::ELECTIONS_US;
use crate::checks::model::Logged;
use crate::host::DATA_DIRECTORY;
use crate::planted::Plant;
use crate::world::{End, World};

impl World {
    /// Starts a member that must refuse, and returns its reason.
    fn refusal(&mut self, id: u64) -> StartError {
        let refused = self.try_start(id).err();
        refused.unwrap_or_else(|| panic!("member {id} starts, and it should refuse")).0
    }

    /// Crashes all voters. Returns the one with the newest log, which has everything committed.
    fn crash_and_choose(&mut self, voters: &[u64]) -> u64 {
        let ends: Vec<End> = voters.iter().copied().map(End::Member).collect();
        self.network.cut(&ends, &ends, false);
        self.network.cut(&ends, &[End::Clients], false);
        self.run_for(100_000);
        self.wait_for("the disks are idle", |world| {
            voters.iter().all(|id| world.disk_is_idle(*id)).then_some(())
        });
        let end =
            |id: &u64| self.node(*id, |node| (node.term_at(node.last_index()), node.last_index()));
        let chosen = voters.iter().copied().max_by_key(end).expect("there are voters");
        voters.iter().for_each(|id| self.retire(*id));
        self.network.clear_partitions();
        chosen
    }

    fn with_force<T>(&mut self, id: u64, start: impl FnOnce(&mut World) -> T) -> T {
        self.member(id).is_forced = true;
        let result = start(self);
        self.member(id).is_forced = false;
        result
    }

    pub(super) fn force_new_cluster(&mut self, voters: &[u64]) {
        if voters.len() >= 3 {
            let id = self.random.pick(voters);
            self.crash(id);
            let error = self.with_force(id, |world| world.refusal(id));
            let is_refused =
                matches!(error, StartError::Bootstrap(BootstrapError::QuorumIsRunning { .. }));
            assert!(is_refused, "beside a quorum, --force-new-cluster gives: {error}");
            self.settle();
        }
        let has_peers = self.membership(voters[0]).members().len() > 1;
        let chosen = self.crash_and_choose(voters);
        let member = self.member(chosen);
        member.is_retired = false;
        member.was_removed = false;
        self.with_force(chosen, |world| world.start(chosen));
        self.truth.model.is_jump_due = has_peers;
        let delay_us = self.random.below(2_000_000) as u64 * self.random.below(2) as u64;
        self.run_for(delay_us);
        if self.random.chance(50) {
            // It must remember its former peers across a restart.
            self.crash(chosen);
            self.start(chosen);
        }
        let old: Vec<u64> = voters.iter().copied().filter(|id| *id != chosen).collect();
        for &id in &old {
            self.member(id).is_retired = false;
            self.start(id);
        }
        self.run_for(ELECTIONS_US);
        for id in old {
            // Only a start that fails with `Removed` retires it again.
            assert!(self.members[&id].is_retired, "old member {id} is not refused");
        }
        self.operator.counts.forced += 1;
    }

    /// The backup holds everything committed, so that the clients' history continues.
    pub(super) fn restore_backup(&mut self, voters: &[u64]) {
        self.write_for(voters[0], 500_000);
        voters.iter().for_each(|id| self.retire(*id));
        self.truth.begin_restore();
        self.truth.model.is_jump_due = true;
        let items = self.truth.log.len();
        let restored: Vec<u64> = (0..3).map(|_| self.new_member()).collect();
        let stray = self.new_member();
        let is_alone = self.has(Plant::RestoredAlone);
        self.retire(stray);
        for &id in &restored {
            self.member(id).initial_voters = if is_alone { vec![id] } else { restored.clone() };
            // Either the restore makes it a member, or its first start does.
            let is_seeded = is_alone || self.random.chance(50);
            self.import(id, is_seeded, items);
        }
        for &id in &restored {
            self.start(id);
            let delay_us = self.random.below(1_500_000) as u64;
            self.run_for(delay_us);
        }
        self.run_for(ELECTIONS_US);
        self.check_other_backup_is_refused(stray, &restored, items / 2);
        self.operator.counts.restored += 1;
    }

    /// A machine that was restored from an older backup must not form a second cluster.
    fn check_other_backup_is_refused(&mut self, stray: u64, restored: &[u64], items: usize) {
        self.member(stray).initial_voters = [&[stray], restored].concat();
        self.import(stray, false, items);
        let error = self.refusal(stray);
        let is_refused =
            matches!(error, StartError::Bootstrap(BootstrapError::OtherCluster { .. }));
        assert!(is_refused, "a member with another backup gives: {error}");
    }

    /// Writes the first `items` committed items into a member's empty data directory.
    fn import(&mut self, id: u64, is_seeded: bool, items: usize) {
        let disk = self.members[&id].disk.clone();
        let process = self.new_process(&disk);
        let initial = self.initial(id);
        let import = || -> Result<(), DiskError> {
            let path = Path::new(DATA_DIRECTORY);
            let mut builder = DirectoryBuilder::create(path)?;
            for item in self.truth.log[..items].iter().cloned() {
                match item {
                    Logged::Control(control) => {
                        if let Control::Compact { revision } = control {
                            // That of an earlier jump.
                            builder.advance(revision)?;
                        }
                        builder.control(control)?;
                    }
                    Logged::Effect(revision, records) => {
                        let change = |record| Change { record, previous: None };
                        let changes = records.into_iter().map(change).collect();
                        builder.effect(Effect { revision, changes })?;
                    }
                }
            }
            let lost = LostRevisions { after: builder.revision(), seen: 0 };
            builder.finish(1)?;
            lineage::write(&path.join("member"), Lineage::default(), Some(lost)).expect("written");
            if let (true, Initial::New { cluster_id, member_id, members }) = (is_seeded, initial) {
                seed_cluster(path, cluster_id, member_id, members)?;
            }
            Ok(())
        };
        process.on_thread(import).unwrap_or_else(|error| panic!("the import fails: {error}"));
        process.kill(());
        disk.reset(true);
    }
}
