//! Starts, shutdowns and crashes of members.

use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use mainstay_engine::cluster::MemberUpdate;
use mainstay_engine::cluster::bootstrap::BootstrapError;
use mainstay_engine::driver::simulated::{self, Core, CoreStart, Host};
use mainstay_engine::driver::{Settings, StartError, Tuning};
use mainstay_engine::durability::Classes;
use mainstay_engine::message::Request;
use mainstay_engine::snapshot::policy::SnapshotPolicy;
use mainstay_raft::{Node, PeerState};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer::sleep;

use super::member::Machine;
use super::{End, Event, World};
use crate::host::{DATA_DIRECTORY, Disk, Endpoint, Notice, OPEN_FAILURE, Process, Recovery};
use crate::planted::Plant;

/// The interval at which a member tries to publish its name.
const PUBLISH_INTERVAL: Duration = Duration::from_millis(200);

/// How a process ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    PowerLoss,
    /// It exits or is killed, and the page cache survives.
    Exit,
}

impl World {
    pub(crate) fn new_process(&mut self, disk: &Disk) -> Rc<Process> {
        Process::new(&self.time_us, disk, &self.swarm, &mut self.random)
    }

    /// Runs a member's start-up checks and recovery in `process`.
    pub(crate) fn recover(
        &self,
        id: u64,
        process: &Rc<Process>,
        cores: usize,
    ) -> Result<(Vec<CoreStart>, Recovery), StartError> {
        let classes =
            if self.swarm.is_relaxed { "k/0/0=memory,k/0/1=replicated,k/1/=memory" } else { "" };
        let settings = Settings {
            lease_checkpoint_seconds: self.swarm.checkpoint_seconds,
            durability: Classes::parse(classes).expect("it is well formed"),
            ..Settings::default()
        };
        let log_bytes = self.swarm.snapshot_bytes;
        let quiet_log_bytes = self.swarm.snapshot_bytes;
        let snapshots = SnapshotPolicy { log_bytes, quiet_log_bytes, ..SnapshotPolicy::default() };
        let tuning = Tuning { log: self.swarm.log, snapshots };
        let config = self.cluster_config(id);
        let path = Path::new(DATA_DIRECTORY);
        let cores =
            process.on_thread(|| simulated::recover(path, cores, (&settings, &tuning), config));
        process.reachable.take();
        Ok((cores?, process.recovery.take().expect("recovery has succeeded")))
    }

    /// Starts a member unless it is running, and acts on a refusal as an operator would.
    pub(crate) fn start(&mut self, id: u64) {
        let member = &self.members[&id];
        if member.machine.is_some() || member.is_retired || member.stays_down {
            return;
        }
        let may_crash = self.swarm.fault_weights.crash > 0 && self.has_faults();
        if may_crash && self.random.chance(10) {
            self.members[&id].disk.lose_power_after(self.random.below(30) as u64);
        }
        let Err((error, is_disk_fault)) = self.try_start(id) else { return };
        self.log(|| format!("{id} refuses to start: {error}"));
        match error {
            _ if is_disk_fault => self.within_us(1_000_000, Event::Start { member: id }),
            StartError::Join(_) => self.at(500_000, Event::Start { member: id }),
            // It was removed before its first start, by an entry that may still be replaced.
            StartError::Bootstrap(BootstrapError::NotListed { .. })
                if self.members[&id].was_removed =>
            {
                self.at(500_000, Event::Start { member: id });
            }
            StartError::Removed if self.members[&id].was_removed => {
                self.member(id).is_retired = true;
            }
            // It joined by an entry that a later leader replaced.
            StartError::Removed
                if self.members[&id].was_added && !self.members[&id].was_committed =>
            {
                let member = self.member(id);
                member.was_removed = true;
                member.is_retired = true;
            }
            StartError::Bootstrap(BootstrapError::DamagedWithoutQuorum { .. })
                if self.members[&id].was_corrupted && self.random.chance(70) =>
            {
                self.at(500_000, Event::Start { member: id });
            }
            StartError::Disk(_)
            | StartError::Bootstrap(BootstrapError::DamagedWithoutQuorum { .. })
                if self.members[&id].was_corrupted =>
            {
                self.faults.refused += 1;
                self.replace_disk(id);
            }
            error => panic!("member {id} refuses to start: {error}"),
        }
    }

    /// Records which additions `observer` has committed. They stay known when no member is up.
    pub(super) fn note_committed_members(&mut self, observer: u64) {
        if self.members.values().all(|member| !member.was_added || member.was_committed) {
            return;
        }
        let committed = |node: &Node| node.membership_at(node.commit()).map(|all| all.members());
        for id in self.node(observer, committed).flatten().unwrap_or_default() {
            self.member(id).was_committed = true;
        }
    }

    /// Starts a member with a random number of cores. An error tells whether the power failed or
    /// the disk was full.
    pub(crate) fn try_start(&mut self, id: u64) -> Result<(), (StartError, bool)> {
        let disk = self.members[&id].disk.clone();
        let before = self.copy_for_trial(&disk);
        let acknowledged = self.truth.model.index;
        let process = self.new_process(&disk);
        let cores = self.random.between(1, self.swarm.cores_max);
        process.reachable.replace(self.reachable_from(id));
        let (starts, recovery) = match self.recover(id, &process, cores) {
            Ok(recovered) => recovered,
            Err(error) => {
                let has_power = disk.has_power();
                let is_full = disk.has_refused_space();
                process.kill(());
                disk.reset(!has_power);
                return Err((error, is_full || !has_power));
            }
        };
        let member = self.member(id);
        member.life += 1;
        member.has_begun = true;
        member.paused_until_us = 0;
        let is_resized = member.cores_before.replace(cores).is_some_and(|before| before != cores);
        member.machine = Some(Machine::new(process, cores));
        self.faults.resized += usize::from(is_resized);
        self.faults.clocks_drift += usize::from(self.swarm.drift_ppm > 0);
        self.report.starts += 1;
        self.log(|| format!("{id} starts with {cores} cores at {:?}", recovery.applied));
        // If a check fails, the cores must not be dropped outside of their process.
        let starts = std::mem::ManuallyDrop::new(starts);
        self.check_start(id, &recovery);
        if let Some(copy) = before {
            self.check_trial(id, &copy, acknowledged);
        }
        self.start_cores(id, std::mem::ManuallyDrop::into_inner(starts));
        Ok(())
    }

    /// The endpoints that respond to a starting member's queries.
    fn reachable_from(&self, id: u64) -> Vec<Rc<Endpoint>> {
        let is_reachable = |peer: &u64| {
            let own = End::Member(id);
            let other = End::Member(*peer);
            let is_cut = self.network.is_cut(own, other) || self.network.is_cut(other, own);
            let is_leaderless = self.node(*peer, Node::leader) == Some(0);
            let is_uncommitted =
                |node: &Node| node.membership_at(node.commit()).is_none_or(|all| !all.contains(id));
            let is_planted = self.has(Plant::ComesBackAsItself)
                || (self.has(Plant::AddressUnapplied)
                    && self.node(*peer, is_uncommitted) == Some(true))
                || (is_leaderless && self.has(Plant::JoinNeedsLeader));
            !(is_cut || self.is_paused(*peer) || is_planted)
        };
        self.up().into_iter().filter(is_reachable).filter_map(|peer| self.endpoint(peer)).collect()
    }

    fn start_cores(&mut self, id: u64, starts: Vec<CoreStart>) {
        let name = (!self.swarm.is_standalone && !self.operator.publishes_no_name)
            .then(|| format!("m{id}"));
        self.enter(id, |machine| {
            for (number, start) in starts.into_iter().enumerate() {
                let process = Rc::clone(&machine.process);
                let shutdown = machine.shutdown.clone();
                let name = name.clone().filter(|_| number == 0);
                machine.process.spawn(Box::pin(async move {
                    let served = Box::pin(serve(&process, number, start, &shutdown, name));
                    if let Err(error) = served.await {
                        process.exit(error.to_string());
                    }
                }));
            }
        });
        let from = self.life(id);
        for to in self.endpoint(id).map(|endpoint| endpoint.peers()).unwrap_or_default() {
            let delay_us = self.network.delay_us(&mut self.random, &mut self.faults);
            self.at(delay_us, Event::Dial { from, to });
        }
    }

    /// Asks a member to shut down gracefully. It is started again afterwards.
    pub(crate) fn stop(&mut self, id: u64) {
        self.log(|| format!("{id} is asked to stop"));
        self.enter(id, |machine| machine.shutdown.request());
    }

    pub(super) fn core_stopped(&mut self, id: u64) {
        let machine = self.machine_mut(id);
        machine.stopped_cores += 1;
        if machine.stopped_cores == machine.cores.len() {
            self.end_and_restart(id, Ending::Exit, 500_000);
        }
    }

    /// A process has given up, which only a fault of its disk justifies.
    pub(super) fn exited(&mut self, id: u64, reason: &str) {
        self.log(|| format!("{id} exits: {reason}"));
        let has_hidden_damage = self.members.values().any(|member| member.has_hidden_damage);
        let member = self.member(id);
        if member.disk.has_failed_flush() {
            // A file may fail to open before the failed flush is reported.
            let is_justified =
                reason.contains("the flush has failed") || reason.contains(OPEN_FAILURE);
            assert!(is_justified, "member {id} exits: {reason}");
        } else if member.disk.has_power()
            && !member.disk.has_refused_space()
            && !reason.contains(OPEN_FAILURE)
        {
            let is_torn = std::mem::take(&mut member.has_torn_snapshot) || has_hidden_damage;
            assert!(is_torn && reason.contains("cannot install"), "member {id} exits: {reason}");
            self.faults.torn_snapshots += 1;
        }
        self.end_and_restart(id, Ending::Exit, 1_000_000);
    }

    /// Cuts a member's power.
    pub(crate) fn crash(&mut self, id: u64) {
        self.end(id, Ending::PowerLoss);
    }

    pub(crate) fn end_and_restart(&mut self, id: u64, ending: Ending, within_us: usize) {
        self.end(id, ending);
        self.within_us(within_us, Event::Start { member: id });
    }

    fn end(&mut self, id: u64, ending: Ending) {
        if self
            .node(id, |node| self.members[&id].known_membership.as_ref() != Some(node.membership()))
            == Some(true)
        {
            self.member(id).known_membership = None;
        }
        let sends =
            |node: &Node| node.peers().values().any(|peer| peer.state == PeerState::Snapshot);
        let is_sending = self.node(id, sends) == Some(true);
        let member = self.member(id);
        let Some(mut machine) = member.machine.take() else { return };
        let disk = member.disk.clone();
        let is_power_loss = ending == Ending::PowerLoss || !disk.has_power();
        let is_receiving = !disk.names("receiving.part").is_empty();
        member.has_torn_snapshot |= is_receiving && is_power_loss;
        let pending = std::mem::take(&mut machine.pending);
        self.faults.crashes += usize::from(machine.stopped_cores < machine.cores.len());
        self.faults.interrupted += usize::from(machine.installing.is_some());
        self.faults.crashes_sending += usize::from(is_sending);
        self.faults.crashes_receiving += usize::from(is_receiving);
        drop(machine);
        disk.reset(is_power_loss);
        self.log(|| format!("{id} ends, by a power loss: {is_power_loss}"));
        self.count_disk(id);
        self.plant_on_disk(&disk);
        self.break_connections(id);
        self.tell_peers_of_end(id);
        pending.values().for_each(|pending| self.lose_response(pending));
    }

    pub(super) fn count_disk(&mut self, id: u64) {
        let counts = self.members[&id].disk.take_counts();
        self.report.snapshots += counts.snapshots;
        self.report.released += counts.released_segments;
        self.packed_segments += counts.packed_segments;
        self.history_files += counts.history_files;
        self.faults.writes_lost += counts.writes.lost;
        self.faults.writes_torn += counts.writes.torn;
        self.faults.writes_late += counts.writes.late;
    }

    /// A member that is down comes back with an empty disk and the flags to join.
    pub(crate) fn replace_disk(&mut self, id: u64) {
        let disk = Disk::new(&mut self.random, self.swarm.plant);
        let keeps_flags = self.has(Plant::ComesBackAsItself);
        let member = self.member(id);
        member.disk = disk;
        member.is_affected = true;
        member.was_corrupted = false;
        member.has_hidden_damage = false;
        member.known_membership = None;
        if !keeps_flags {
            member.initial_voters.clear();
        }
        self.within_us(3_000_000, Event::Start { member: id });
    }
}

/// What a server does on each core.
async fn serve(
    process: &Process,
    number: usize,
    start: CoreStart,
    shutdown: &Shutdown,
    name: Option<String>,
) -> Result<(), StartError> {
    let core = Box::pin(start.start(shutdown)).await?;
    process.notify(Notice::Started(number, core.clone()));
    if let Some(name) = name {
        process.spawn(Box::pin(publish(core.clone(), name, shutdown.clone())));
    }
    shutdown.requested().await;
    process.may_block.set(true);
    // The next poll is allowed to block.
    sleep(Duration::from_micros(1)).await;
    core.stop().await?;
    process.notify(Notice::Stopped);
    Ok(())
}

/// Publishes a member's name, by which peers know that it has run.
async fn publish(core: Core, name: String, shutdown: Shutdown) {
    let id = core.shared().member();
    let update = MemberUpdate { id, name: Some(name), ..MemberUpdate::default() };
    loop {
        sleep(PUBLISH_INTERVAL).await;
        let members = core.inspect(|replica| replica.controller().expect("core 0").members());
        let is_published =
            members.iter().any(|info| info.id == id && Some(&info.name) == update.name.as_ref());
        if is_published || shutdown.is_requested() {
            return;
        }
        if core.shared().leader() != 0 {
            let _retried = core.request(Request::UpdateMember(update.clone())).await;
        }
    }
}
