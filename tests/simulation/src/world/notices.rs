//! Runs the tasks and jobs of processes, and acts on what they report.

use std::rc::Rc;
use std::task::Waker;
use std::time::Duration;

use mainstay_engine::driver::simulated::{Host, JobKind};
use mainstay_engine::message::{Outcome, Request};
use mainstay_engine::request::{KeyRange, RangeRequest};
use mainstay_engine::snapshot::format::parse_file_name;
use mainstay_raft::Node;
use mainstay_runtime::timer::timeout;

use super::member::Machine;
use super::{Ending, Event, Life, PendingRequest, Requester, World};
use crate::clients::numbered_key;
use crate::host::Notice;
use crate::planted::Plant;

/// The interval at which a stalled disk is looked at again.
const STALL_US: u64 = 50_000;

impl World {
    /// Runs `work` on an executor of a member. Returns `None` if it is down or exits.
    pub(crate) fn enter<T>(&mut self, id: u64, work: impl FnOnce(&Machine) -> T) -> Option<T> {
        let machine = self.machine(id)?;
        let result = machine.process.on_executor(|| work(machine));
        self.collect(id);
        result
    }

    pub(super) fn run_task(&mut self, life: Life, task: u64) {
        if self.is_alive(life) {
            self.plant_in_wal(life.member);
            self.enter(life.member, |machine| machine.process.poll(task));
        }
    }

    pub(super) fn ring(&mut self, life: Life, waker: Waker) {
        if self.is_alive(life) {
            waker.wake();
            self.collect(life.member);
        }
    }

    pub(super) fn finish_job(&mut self, life: Life, job: u64, kind: JobKind) {
        let Some(machine) = self.machine(life.member).filter(|_| self.is_alive(life)) else {
            return;
        };
        if kind == JobKind::Disk && self.members[&life.member].disk_is_stalled {
            return self.at(STALL_US, Event::Job(life, job, kind));
        }
        machine.process.finish_job(job);
        self.collect(life.member);
    }

    /// Acts on everything that a member's process has done since the last call.
    pub(super) fn collect(&mut self, id: u64) {
        let Some(process) = self.machine(id).map(|machine| Rc::clone(&machine.process)) else {
            return;
        };
        let life = self.life(id);
        if self.machine(id).is_some_and(|machine| machine.shutdown.is_requested()) {
            self.ledger.stopping_us = Some(self.now_us());
        }
        while let Some(notice) = process.take_notice() {
            self.on_notice(life, notice);
        }
        if !self.is_alive(life) {
            return;
        }
        if let Some(endpoint) = process.endpoint() {
            while let Some((to, message)) = endpoint.take_message() {
                self.send(life, to, message);
            }
        }
        for task in process.take_woken() {
            // Now and then a core is not scheduled for a while.
            let factor = if self.random.chance(2) { 20 } else { 1 };
            self.within_us(self.swarm.task_us * factor, Event::Task(life, task));
        }
        if !self.members[&id].disk.has_power() {
            return self.end_and_restart(id, Ending::PowerLoss, 1_000_000);
        }
        self.observe(id);
    }

    fn on_notice(&mut self, life: Life, notice: Notice) {
        let id = life.member;
        match notice {
            Notice::Alarm(delay_us, waker) => self.at(delay_us, Event::Alarm(life, waker)),
            Notice::Job(job, kind) => {
                let is_wal_write = std::mem::take(&mut self.member(id).next_job_writes_wal);
                // This bug shows only if a whole snapshot overtakes a WAL write.
                let is_spared = !is_wal_write && self.has(Plant::SnapshotTooEarly);
                let is_slow = kind == JobKind::Disk && self.members[&id].slow_disk && !is_spared;
                let most_us = if is_slow { self.swarm.slow_write_us } else { self.swarm.write_us };
                let busy_us = self.members[&id].flushed_us.saturating_sub(self.now_us());
                if kind == JobKind::Disk && busy_us > 0 {
                    return self.at(busy_us, Event::Job(life, job, kind));
                }
                self.within_us(most_us, Event::Job(life, job, kind));
            }
            Notice::Flushes(flushes) => {
                let now_us = self.now_us();
                let member = self.member(id);
                member.flushed_us = member.flushed_us.max(now_us) + flushes * member.flush_us;
                member.flushes += flushes;
                member.next_job_writes_wal = true;
            }
            Notice::Started(number, core) => self.machine_mut(id).cores[number] = Some(core),
            Notice::Stopped => self.core_stopped(id),
            Notice::Exited(reason) => self.exited(id, &reason),
            Notice::Submitted(entry) => self.truth.submitted(entry),
            Notice::Committed(batch) => {
                self.truth.committed(id, &batch, self.now_us());
                self.note_committed_members(id);
            }
            Notice::Response(number, outcome) => self.on_response(id, number, outcome),
            Notice::Abandoned(number) => {
                let pending = self.machine_mut(id).pending.remove(&number).expect("it is pending");
                self.single.faults.abandoned += 1;
                self.lose_response(&pending);
            }
            Notice::LacksSpace => self.ledger.full_us = Some(self.now_us()),
            Notice::LookedUp(keys) => self.single.looked_up += keys,
            Notice::Repaired(entries) => self.report.repaired += entries,
            // Writes between the slices make the snapshot fuzzy.
            Notice::SliceTaken => self.begin_burst(2),
            Notice::Installing(index) => self.installing(id, index),
            Notice::Forged(core, message) => {
                self.enter(id, |machine| {
                    let now_ms = machine.process.monotonic_us() / 1000;
                    let core = machine.core(core);
                    core.drive(|replica, out| replica.receive(0, message, now_ms, out));
                });
            }
        }
    }

    fn installing(&mut self, id: u64, index: u64) {
        self.log(|| format!("{id} installs a snapshot up to entry {index}"));
        self.truth.installing(index);
        self.machine_mut(id).installing = Some(index);
        let is_provoked = self.has(Plant::InstallationForgotten);
        if !self.healing && !self.members[&id].stays_down && (is_provoked || self.random.chance(30))
        {
            self.members[&id].disk.lose_power_after(self.random.below(20) as u64);
        }
    }

    /// Notes changes of a member's state that no notice reports.
    fn observe(&mut self, id: u64) {
        let Some(shared) = self.shared(id) else { return };
        let leads = shared.is_leader();
        let applied = shared.committed_index();
        if shared.no_space() {
            self.ledger.full_us = Some(self.now_us());
        }
        if self.node(id, Node::has_lost_entries) == Some(true) {
            // An empty disk may have taken a lower incarnation than the one before it.
            let is_superseded =
                self.node(id, |node| node.newest_incarnation() > node.incarnation()) == Some(true);
            assert!(
                self.members[&id].is_rolled_back
                    || (is_superseded && self.members[&id].is_affected),
                "member {id} lacks acknowledged entries"
            );
        }
        if leads != std::mem::replace(&mut self.machine_mut(id).leads, leads) {
            self.report.elections += usize::from(leads);
            self.log(|| format!("{id} leads: {leads}"));
            if leads && self.has(Plant::LeaseNotExtended) {
                self.operator.clock_jump = Some((self.life(id), self.now_us() + 300_000));
            }
        }
        let life = self.life(id);
        let now_us = self.now_us();
        if self.operator.clock_jump.take_if(|jump| jump.0 == life && jump.1 <= now_us).is_some() {
            let clock = &self.machine_mut(id).process.clock;
            // Leases lose six seconds. The first seven look like a held core, which they wait for.
            clock.set(clock.get().advanced(13_000_000));
        }
        if self.machine_mut(id).installing.take_if(|index| applied >= *index).is_some() {
            self.report.installed += 1;
            self.log(|| format!("{id} has installed the snapshot"));
            self.read_during_installation(id);
        }
    }

    /// Reads on every core at the moment when core 0 has published an installed snapshot's
    /// revision, and the other cores still have their old shards.
    fn read_during_installation(&mut self, id: u64) {
        let keys = (0..self.swarm.keys.min(4)).map(numbered_key);
        let ranges: Vec<KeyRange> =
            keys.map(KeyRange::Single).chain([KeyRange::prefix(b"k/")]).collect();
        for core in 0..self.cores(id).unwrap_or(0) {
            for range in &ranges {
                let read = RangeRequest { serializable: true, ..RangeRequest::new(range.clone()) };
                self.operator.counts.reads_during_installations += usize::from(core > 0);
                self.submit(id, core, Request::Range(read), Requester::Probe);
            }
        }
    }

    /// Sends a request to a core of a member, if that serves clients.
    pub(crate) fn submit(&mut self, id: u64, core: usize, request: Request, requester: Requester) {
        if self.cores(id).is_none() {
            return;
        }
        let number = self.clients.next_number();
        let is_client = matches!(requester, Requester::Client { .. }) && !self.healing;
        // Clients of the etcd API carry a version, and the Kubernetes API carries none.
        let auth = (is_client && self.random.chance(70))
            .then(|| self.machine_mut(id).core(core).auth_version());
        let pending = PendingRequest { auth, ..self.pending_request(request.clone(), requester) };
        self.machine_mut(id).pending.insert(number, pending);
        let auth =
            auth.filter(|_| !self.has(Plant::AuthVersionNotForwarded) || self.leader() == Some(id));
        let is_abandoned = is_client && self.random.chance(self.swarm.abandoned);
        let limit = is_abandoned.then(|| Duration::from_micros(self.random.below(500) as u64));
        let is_stale = self.has(Plant::StaleRead);
        let prefers_get = self.random.chance(50);
        self.enter(id, |machine| {
            let process = Rc::clone(&machine.process);
            let core = machine.core(core).clone();
            let core = auth.map_or_else(|| core.clone(), |auth| core.authorized_by(auth));
            let response = async move {
                match request {
                    Request::Range(mut read) => {
                        read.serializable |= is_stale;
                        match &read.range {
                            KeyRange::Single(key)
                                if prefers_get && read.revision == 0 && !read.count_only =>
                            {
                                core.get(key, read.serializable).await
                            }
                            _ => core.request(Request::Range(read)).await,
                        }
                    }
                    request => core.request(request).await,
                }
            };
            machine.process.spawn(Box::pin(async move {
                let outcome = match limit {
                    Some(limit) => timeout(limit, response).await,
                    None => Some(response.await),
                };
                let notice = outcome.map(|outcome| Notice::Response(number, outcome));
                process.notify(notice.unwrap_or(Notice::Abandoned(number)));
            }));
        });
    }

    fn on_response(&mut self, id: u64, number: u64, mut outcome: Outcome) {
        let pending = self.machine_mut(id).pending.remove(&number).expect("it is pending");
        match pending.requester {
            Requester::Client { client, number } => {
                self.check_response(id, &pending, &mut outcome);
                self.send_response(id, client, number, outcome);
            }
            Requester::Probe => self.check_response(id, &pending, &mut outcome),
            Requester::Drill { number } if number == self.operator.pending.0 => {
                self.operator.pending.1 = Some(outcome);
            }
            Requester::Drill { .. } => {}
            Requester::Operator => {
                if !matches!(pending.request, Request::PutDocument { .. }) {
                    self.log(|| format!("{id} responds to an operator: {outcome:?}"));
                }
            }
        }
    }

    /// A request will get no response.
    pub(super) fn lose_response(&mut self, pending: &PendingRequest) {
        self.ledger.note_unknown(&pending.request);
        if let Requester::Client { client, number } = pending.requester {
            self.hang_up(client, number);
        }
    }

    fn plant_in_wal(&mut self, id: u64) {
        if self.has(Plant::SnapshotTooEarly) && self.cores(id).is_some() {
            self.enter(id, |machine| machine.core(0).assume_durable(u64::MAX));
        } else if self.has(Plant::ReleaseTooMuch) && self.cores(id).is_some() {
            let newest = self.members[&id].disk.names(".snap").pop();
            if let Some(index) = newest.and_then(|name| parse_file_name(name.rsplit('/').next()?))
                && self.random.chance(5)
            {
                self.enter(id, |machine| machine.core(0).release_log_before(index + 1));
            }
        }
    }
}
