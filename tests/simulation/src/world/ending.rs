//! The end of a history: all faults heal, the cluster must recover within a time limit, and the
//! recorded history is checked.

use mainstay_engine::replica::Replica;
use mainstay_raft::Node;

use super::World;
use crate::host::Space;
use crate::linearizability::{self, Verdict};
use crate::watch_history;

/// The time limit for recovery after the last fault.
const RECOVERY_US: u64 = 60_000_000;
/// The interval between recovery checks. It is not a whole second, because a leader may checkpoint
/// its leases every second, and each check would then find that entry in flight.
const CHECK_INTERVAL_US: u64 = 937_000;
/// The time after which the durable position must be recorded, on a disk without faults.
const RECORDING_US: u64 = 1_500_000;
/// The step limit of the search for the writers of unacknowledged revisions. The committed history
/// is known here, so the search is small.
const STEPS_MAX: usize = 200_000;

impl World {
    /// Runs a whole history.
    pub(crate) fn run(&mut self) {
        let until_us = self.now_us() + self.swarm.fault_phase_us;
        while self.now_us() < until_us && self.clients.submitted < self.swarm.requests {
            self.run_for(10_000);
        }
        if self.swarm.demands_progress {
            self.demand_progress();
        }
        self.finish();
    }

    /// Ends a history and checks it.
    pub(crate) fn finish(&mut self) {
        self.log(|| "everything heals".to_owned());
        self.healing = true;
        self.network.heal();
        let resumed_us = self.members.values().map(|member| member.paused_until_us).max();
        self.heal_members();
        self.await_recovery();
        if let [id] = self.up()[..]
            && self.is_single_node()
        {
            // A final restart must recover the same state, with any number of cores.
            if self.swarm.is_relaxed {
                self.stop(id);
            } else {
                let acknowledged = self.truth.model.index;
                // The events that a pause has postponed include the timer that records the position.
                self.run_until(resumed_us.unwrap_or(0));
                self.run_for(RECORDING_US);
                self.crash(id);
                self.check_damaged_tail(id, acknowledged);
            }
            self.await_recovery();
        }
        self.check_history();
        self.members.keys().copied().collect::<Vec<u64>>().into_iter().for_each(|id| {
            self.count_disk(id);
        });
        self.report.simulated_ms += (self.now_us() / 1000) as usize;
    }

    /// Ends the faults of processes and disks, and starts the members that are down.
    pub(crate) fn heal_members(&mut self) {
        let all: Vec<u64> = self.members.keys().copied().collect();
        for id in all {
            self.members[&id].disk.set_capacity(None);
            self.heal_member(id);
        }
    }

    pub(super) fn heal_member(&mut self, id: u64) {
        let member = self.member(id);
        member.paused_until_us = 0;
        member.slow_disk = false;
        member.disk.set_space(Space::Free);
        member.disk.lose_power_after(u64::MAX);
        member.disk.set_next_flush_fails(false);
        member.disk.fail_opens(0);
        if member.has_begun {
            self.start(id);
        }
    }

    fn await_recovery(&mut self) {
        let until_us = self.now_us() + RECOVERY_US;
        let mut complaint = "nothing happened".to_owned();
        while self.now_us() < until_us {
            self.run_for(CHECK_INTERVAL_US);
            match self.check_recovered() {
                Ok(members) => return members.into_iter().for_each(|id| self.check_running(id)),
                Err(reason) => complaint = reason,
            }
        }
        for id in self.up() {
            self.log(|| format!("{id}: {:?}", self.node(id, |node| format!("{node:?}"))));
        }
        let seconds = RECOVERY_US / 1_000_000;
        panic!("Progress: not recovered {seconds} s after the last fault: {complaint}");
    }

    /// Checks that there is a leader, every member has applied everything and is idle, and every
    /// final request has succeeded. Returns the members.
    fn check_recovered(&mut self) -> Result<Vec<u64>, String> {
        let Some(leader) = self.leader() else {
            self.heal_members();
            return Err("nobody leads".into());
        };
        let membership = self.membership(leader);
        // Stop removed members and start current ones, as an operator would.
        let is_committed =
            self.node(leader, |node| node.commit() == node.last_index()) == Some(true);
        let all: Vec<u64> = self.members.keys().copied().collect();
        for id in all {
            if membership.contains(id) {
                self.start(id);
            } else if is_committed {
                self.crash(id);
            }
        }
        // A learner may reject client requests.
        if !self.probe_members(&membership.voters) {
            return Err("not every client got a response".into());
        }
        membership.members().into_iter().try_for_each(|id| self.check_idle(id))?;
        if let Some(lagging) = self.lagging_watcher() {
            return Err(format!("a watcher has not seen everything: {lagging}"));
        }
        Ok(membership.members())
    }

    fn check_idle(&mut self, id: u64) -> Result<(), String> {
        let newest = self.truth.model.index;
        let revision = self.truth.model.revision;
        let cores = self.cores(id).ok_or_else(|| format!("{id} is down"))?;
        let machine = self.machine(id).expect("it is up");
        let shared = machine.core(0).shared();
        let applied = shared.committed_index();
        let last = self.node(id, Node::last_index);
        if (applied, last) != (newest, Some(newest)) {
            return Err(format!("{id} has applied {applied} and logged {last:?} of {newest}"));
        }
        if shared.taken_revision() != revision {
            return Err(format!("{id} has taken {} of {revision}", shared.taken_revision()));
        }
        if let Some(pending) = machine.pending.values().next() {
            return Err(format!("{id} never responds to {:?}", pending.request));
        }
        for core in 0..cores {
            let is_idle =
                |replica: &mut Replica| replica.is_quiet() && replica.hub().revision() == revision;
            if self.enter(id, |machine| machine.core(core).drive(|r, _| is_idle(r))) != Some(true) {
                return Err(format!("core {core} of {id} is not idle"));
            }
        }
        if self.is_single_node() { self.check_memory(id) } else { Ok(()) }
    }

    fn check_history(&mut self) {
        self.check_explained();
        self.count_outcomes();
        if self.swarm.is_recorded {
            let history = std::mem::take(&mut self.history);
            let history = linearizability::History {
                seen: self.truth.seen(),
                jumps: self.truth.model.jumps.clone(),
                ..history
            };
            match linearizability::check(&history, STEPS_MAX) {
                Verdict::Linearizable => {}
                Verdict::Undecided(reason) => {
                    self.log(|| reason);
                    self.report.undecided += 1;
                }
                Verdict::Violation(wrong) => panic!("Linearizability: {wrong}"),
            }
        }
        let watches = self.watches();
        self.report.watches += watches.len();
        let newest = self.truth.model.revision;
        watch_history::check_all(&watches, &self.truth.of_watches(), Some(newest))
            .unwrap_or_else(|wrong| panic!("Watch: {wrong}"));
        self.report.entries += self.truth.compared;
        self.report.leases_expired += self.truth.expired;
        self.report.compactions += self.truth.compactions;
    }
}
