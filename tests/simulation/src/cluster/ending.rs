//! The end of a history: all faults heal, the cluster must recover within a time limit, and the
//! recorded history is checked.

use super::requests::ClientRequest;
use super::world::World;
use crate::linearizability::history::{Action, Keys, Read, Request, Transaction};
use crate::linearizability::{self, Verdict};
use crate::watch_history;

/// The time limit for recovery after the last fault.
const RECOVERY_US: u64 = 60_000_000;

/// The interval between recovery checks. It is not a whole second, because a leader may checkpoint
/// its leases every second, and each check would then find that entry in flight.
const CHECK_INTERVAL_US: u64 = 937_000;

/// The step limit of the search for the writers of unacknowledged revisions. The committed history
/// is known here, so the search is small.
const STEPS_MAX: usize = 200_000;

impl World {
    /// Runs a whole history.
    pub(super) fn run(&mut self) {
        self.run_until(self.swarm.fault_phase_us);
        self.finish();
    }

    /// Ends a history and checks it.
    pub(super) fn finish(&mut self) {
        self.heal();
        self.recover();
        self.check();
        self.report.simulated_ms += (self.now_us / 1000) as usize;
    }

    /// Ends all faults and restarts all members.
    fn heal(&mut self) {
        self.log(|| "everything heals".to_owned());
        self.healing = true;
        self.network.heal();
        self.heal_members();
    }

    /// Ends the faults of processes and disks, and starts the members that are down.
    pub(super) fn heal_members(&mut self) {
        let all: Vec<u64> = self.members.keys().copied().collect();
        for id in all {
            let member = self.members.get_mut(&id).expect("every id is a member");
            member.paused_until_us = 0;
            member.slow_disk = false;
            member.disk.set_full(false);
            if member.has_begun {
                self.hurry_disk(id);
                self.start(id);
            }
        }
    }

    fn recover(&mut self) {
        let until_us = self.now_us + RECOVERY_US;
        let mut complaint = "nothing happened".to_owned();
        while self.now_us < until_us {
            self.run_until(self.now_us + CHECK_INTERVAL_US);
            match self.check_recovered() {
                Ok(()) => return,
                Err(reason) => complaint = reason,
            }
        }
        for id in self.up() {
            self.log(|| format!("{id}: {:?}", self.node(id)));
        }
        panic!(
            "Progress: not recovered {} s after the last fault: {complaint}",
            RECOVERY_US / 1_000_000
        );
    }

    /// Checks that there is a leader, every member has applied everything, and every final request
    /// has succeeded.
    fn check_recovered(&mut self) -> Result<(), String> {
        let Some(leader) = self.leader() else { return Err("nobody leads".into()) };
        let membership = self.membership(leader);
        // Stop removed members and start current ones, as an operator would.
        let all: Vec<u64> = self.members.keys().copied().collect();
        for id in all {
            match membership.contains(id) {
                true => self.start(id),
                false => self.crash(id),
            }
        }
        // A learner may reject client requests.
        let voters = membership.members().into_iter().filter(|id| membership.is_voter(*id));
        if !self.probe_members(&voters.collect::<Vec<u64>>()) {
            return Err("not every client got a response".into());
        }
        let newest = self.truth.newest_index();
        for id in membership.members() {
            let Some(machine) = &self.members[&id].machine else {
                return Err(format!("{id} is down"));
            };
            let committed = machine.shared.committed_index();
            if committed != newest || !self.has_applied_all(id) {
                return Err(format!("{id} has applied {committed} of {newest}"));
            }
        }
        if !self.watchers_are_done() {
            let lacking = self.describe_lagging_watchers();
            return Err(format!("not every watcher has seen everything: {lacking}"));
        }
        Ok(())
    }

    /// Sends a write and a read to each member. Returns whether all have succeeded.
    fn probe_members(&mut self, members: &[u64]) -> bool {
        if !self.last_wishes_begun {
            self.last_wishes_begun = true;
            self.clients.clear();
            for &member in members {
                for read in [false, true] {
                    let client = self.clients.len();
                    self.clients.push(super::clients::Client::new(member));
                    self.final_request(client, read);
                }
            }
            return false;
        }
        let pending = (0..self.clients.len()).filter(|&client| !self.clients[client].is_served());
        let pending: Vec<usize> = pending.collect();
        for &client in &pending {
            if !self.clients[client].is_waiting() {
                let member = members[client / 2 % members.len()];
                self.clients[client].go_to(member);
                self.final_request(client, client % 2 == 1);
            }
        }
        pending.is_empty()
    }

    fn final_request(&mut self, client: usize, read: bool) {
        let request = match read {
            true => Request::Read(Read::of(Keys::all())),
            false => Request::Transact(Transaction::of(Action::Put {
                key: format!("last-{client}").into(),
                value: "v".into(),
                lease: 0,
            })),
        };
        self.wish(client, ClientRequest::Plain { request, previous: true });
    }

    fn check(&mut self) {
        for id in self.up() {
            self.check_running(id);
            let leases =
                self.machine(id).replicas[0].member().map_or(0, |member| member.lease_count());
            assert_eq!(leases, self.truth.model.leases.len(), "leases of member {id}");
        }
        self.count_outcomes();
        let history = std::mem::take(&mut self.history);
        let history = linearizability::History { seen: self.truth.seen(), ..history };
        match linearizability::check(&history, STEPS_MAX) {
            Verdict::Linearizable => {}
            Verdict::Undecided(reason_text) => {
                self.log(|| reason_text);
                self.report.undecided += 1;
            }
            Verdict::Violation(wrong) => panic!("Linearizability: {wrong}"),
        }
        let watches = self.watches();
        self.report.watches += watches.len();
        let newest = self.truth.revision();
        let truth = self.truth.of_watches();
        watch_history::check_all(&watches, &truth, Some(newest))
            .unwrap_or_else(|wrong| panic!("Watch: {wrong}"));
        self.report.entries += self.truth.compared;
        self.report.leases_expired += self.truth.expired;
        self.report.compactions += self.truth.compactions;
    }
}
