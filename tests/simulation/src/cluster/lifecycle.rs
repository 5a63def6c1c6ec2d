//! Starts, crashes and disk losses of members.

use std::collections::BTreeSet;
use std::sync::Arc;

use mainstay_engine::lease::LeaseTable;
use mainstay_engine::log::HardState;
use mainstay_engine::log::raw::RawBatch;
use mainstay_engine::replica::Replica;
use mainstay_engine::request::KeyRange;
use mainstay_engine::restored::{Restart, State};
use mainstay_engine::shared::Shared;
use mainstay_engine::snapshot::Header;
use mainstay_engine::watch::WatchHub;
use mainstay_engine::{Record, Revision};
use mainstay_raft::{Membership, Node, Options, PeerState};

use super::super::recovery::load;
use super::Bug;
use super::log::Opened;
use super::machine::Machine;
use super::stored::apply_all;
use super::world::{Event, Life, Requester, World};

impl World {
    /// Starts a member from its disk, with a random number of cores.
    pub(super) fn start(&mut self, id: u64) {
        if self.members[&id].machine.is_some() || self.members[&id].is_retired {
            return;
        }
        let Some(opened) = self.open_disk(id) else { return };
        let cores = self.random.between(1, self.swarm.cores_max);
        let restart = self.restart(id, &opened);
        let term = opened.replayed.applied.term;
        let (applied, revision) = (restart.config.applied, restart.revision);
        let state = restore(opened, cores, self.bug);
        self.commit_from_log(id, applied);
        self.check_restored(id, &state, revision);
        let machine = self.boot(id, state, restart, term);
        let life = Life { member: id, life: self.members[&id].life };
        let member = self.members.get_mut(&id).expect("every id is a member");
        self.faults.resized += usize::from(member.cores_before.is_some_and(|one| one != cores));
        member.cores_before = Some(cores);
        member.machine = Some(machine);
        self.report.starts += 1;
        self.log(|| format!("{id} starts with {cores} cores, {applied} applied, at {revision}"));
        let first_us = 1 + self.random.below(100_000) as u64;
        self.at(first_us, Event::RaftTick(life));
        self.at(first_us + 100_000, Event::Keep(life));
        self.at(first_us + 200_000, Event::Tick(life));
        // Run the work that is pending at start.
        self.drive(id, 0, |replica, now_ms, out| replica.resume(now_ms, out));
    }

    /// Recovers a member's disk. Returns `None` if recovery refuses it.
    pub(super) fn open_disk(&mut self, id: u64) -> Option<Opened> {
        let member = self.members.get_mut(&id).expect("every id is a member");
        let opened =
            member.disk.open(member.voter(), self.swarm.segment_bytes, self.bug, &mut self.random);
        let mut opened = match opened {
            Ok(opened) => opened,
            Err(reason) if member.disk.was_corrupted => {
                self.refuse(id, &reason);
                return None;
            }
            Err(reason) => panic!("member {id} refuses its own log: {reason}"),
        };
        if self.bug == Some(Bug::ChecksumIgnored) {
            member.disk.change_newest(&mut opened.batches);
        }
        Some(opened)
    }

    /// Begins a new life of a member's process and returns Raft's initial state.
    fn restart(&mut self, id: u64, opened: &Opened) -> Restart {
        let own = opened.snapshot.as_ref().filter(|newest| !newest.layout.is_foreign());
        let known = own.map_or(HardState::default(), |newest| {
            let Header { raft_term, raft_vote, raft_commit, .. } = newest.layout.header;
            HardState { term: raft_term, vote: raft_vote, commit: raft_commit }
        });
        let options = self.options();
        let member = self.members.get_mut(&id).expect("every id is a member");
        member.life += 1;
        member.has_begun = true;
        member.paused_until_us = 0;
        member.set_clock(self.now_us, &mut self.random);
        self.faults.clocks_drift += usize::from(member.drifts);
        let life = (id, member.incarnation);
        let promised = opened.replayed.hard_state;
        let mut restart = Restart::behind(life, &opened.replayed, known, member.disk.received());
        // In the simulation, member 1 has never been a single node.
        restart.config.hard_state.vote = if promised.term > 0 { promised } else { known }.vote;
        restart.config.seed = self.random.below(usize::MAX) as u64;
        restart.config.options = options;
        restart
    }

    fn options(&self) -> Options {
        Options {
            pre_vote: self.swarm.pre_vote,
            lease_reads: self.swarm.lease_reads,
            message_bytes: self.swarm.message_bytes,
            cache_bytes: self.swarm.cache_bytes,
            snapshot_part_bytes: self.swarm.part_bytes,
            inflight_messages: self.swarm.inflight_messages,
            ..Options::default()
        }
    }

    fn boot(&mut self, id: u64, state: State, restart: Restart, term: u64) -> Machine {
        let State { shards, mut rest } = state;
        let cores = shards.len();
        if self.bug == Some(Bug::LeasesForgotten) {
            rest.leases = LeaseTable::default();
        }
        let (revision, applied) = (restart.revision, restart.config.applied);
        let shared = Arc::new(Shared::new(cores, revision, rest.compacted, applied));
        shared.set_committed(revision, applied, term);
        let now_ms = self.members[&id].now_ms(self.now_us);
        let mut member = rest.into_member(cores, restart);
        if !member.is_clustered() {
            shared.skip_to(member.skip_what_was_lost(revision));
        }
        member.set_lease_checkpoint_seconds(self.swarm.checkpoint_seconds);
        member.introduce(&shared);
        member.start(now_ms);
        let mut member = Some(member);
        let replicas = shards.into_iter().enumerate().map(|(core, shard)| {
            let compacted = shard.mvcc().compacted_revision();
            let hub = WatchHub::with_ring_bytes(revision, compacted, self.swarm.ring_bytes);
            let member = if core == 0 { member.take() } else { None };
            Replica::new(core, cores, Arc::clone(&shared), shard, hub, member, applied)
        });
        Machine::new(replicas.collect(), shared)
    }

    pub(super) fn check_restored(&self, id: u64, state: &State, revision: Revision) {
        let everything = KeyRange::prefix(b"");
        let newest = state.shards.iter().flat_map(|shard| shard.mvcc().newest_in(&everything));
        self.truth.check_state(id, newest.cloned().collect(), revision);
    }

    /// Checks that a member's shards together hold exactly the live keys.
    pub(super) fn check_running(&mut self, id: u64) {
        let machine = self.machine(id);
        let revision = machine.shared.committed_revision();
        let everything = KeyRange::prefix(b"");
        let shards = machine.replicas.iter().map(Replica::shard);
        let newest = shards.flat_map(|shard| shard.mvcc().newest_in(&everything));
        let records: Vec<Record> = newest.cloned().collect();
        self.truth.check_state(id, records, revision);
    }

    /// Crashes a member.
    pub(super) fn crash(&mut self, id: u64) {
        let bug = self.bug;
        let sends =
            |node: &Node| node.peers().values().any(|peer| peer.state == PeerState::Snapshot);
        let (sending, receiving) =
            (self.node(id).is_some_and(sends), self.members[&id].disk.received().is_some());
        let member = self.members.get_mut(&id).expect("every id is a member");
        let Some(machine) = member.machine.take() else { return };
        member.disk.crash(&mut self.random, &mut self.faults, bug);
        self.faults.crashes += 1;
        self.faults.crashes_sending += usize::from(sending);
        self.faults.crashes_receiving += usize::from(receiving);
        self.log(|| format!("{id} crashes"));
        self.break_connections(id);
        for requester in machine.asked.into_values() {
            if let Requester::Client { client, number } = requester {
                self.hang_up(client, number);
            }
        }
    }

    /// Replaces a member's machine, which loses its disk.
    pub(super) fn lose_disk(&mut self) {
        let Some(id) = self.victim() else { return };
        self.crash(id);
        self.faults.replaced += 1;
        self.log(|| format!("{id} loses its disk"));
        self.replace_disk(id);
    }

    /// A member comes back with an empty disk.
    fn replace_disk(&mut self, id: u64) {
        let bug = self.bug;
        let member = self.members.get_mut(&id).expect("every id is a member");
        member.disk.lose();
        member.lost = true;
        // With the planted bug, the member starts as it did the first time.
        if bug != Some(Bug::ComesBackAsItself) {
            member.incarnation += 1;
            member.initial = Membership::default();
        }
        let delay_us = 1 + self.random.below(3_000_000) as u64;
        self.at(delay_us, Event::Start { member: id });
    }

    /// Handles a log that cannot be repaired: the member refuses to start and gets a new disk.
    fn refuse(&mut self, id: u64, reason: &str) {
        self.faults.refused += 1;
        self.log(|| format!("{id} refuses to start: {reason}"));
        self.replace_disk(id);
    }

    /// Corrupts a member's disk.
    pub(super) fn damage_disk(&mut self) {
        let Some(id) = self.victim().filter(|id| self.members[id].disk.is_idle()) else { return };
        self.crash(id);
        let member = self.members.get_mut(&id).expect("every id is a member");
        if member.disk.strike(&mut self.random, &mut self.faults) {
            self.log(|| format!("the disk of {id} is damaged"));
        }
        self.start(id);
    }

    /// Picks a voter for a disk fault, such that fewer than half of the voters are affected, no
    /// membership change is in progress, and all members know the current membership.
    fn victim(&mut self) -> Option<u64> {
        let leader = self.leader()?;
        let membership = self.membership(leader);
        if membership.is_joint() {
            return None;
        }
        let settled = |id: u64| {
            let node = self.node(id)?;
            let newest =
                self.members[&id].disk.view.memberships().last().map_or(0, |newest| newest.0);
            (*node.membership() == membership && newest <= node.commit()).then_some(())
        };
        membership.members().into_iter().try_for_each(settled)?;
        let recovered = |id: u64, incarnation: u64| {
            membership.is_voter(id) && membership.incarnation(id) == incarnation
        };
        for member in self.members.values_mut() {
            member.lost &= !recovered(member.id, member.incarnation);
        }
        let affected = self.members.values().filter(|member| {
            let repairing = self.node(member.id).is_some_and(|node| node.damages().count() > 0);
            member.lost || !member.disk.damaged.is_empty() || repairing
        });
        let mut affected: BTreeSet<u64> = affected.map(|member| member.id).collect();
        let voters: Vec<u64> = membership.members();
        let voters: Vec<u64> = voters.into_iter().filter(|id| membership.is_voter(*id)).collect();
        let id = voters[self.random.below(voters.len())];
        affected.insert(id);
        (affected.len() <= (voters.len() - 1) / 2).then_some(id)
    }
}

/// Rebuilds the state from a recovered disk.
fn restore(opened: Opened, cores: usize, bug: Option<Bug>) -> State {
    let Opened { snapshot, mut batches, .. } = opened;
    if bug == Some(Bug::ReplaySkipsBatch) {
        let changes = |batch: &RawBatch| batch.revision_after() > batch.revision_before();
        let third = batches.iter().enumerate().filter(|(_, batch)| changes(batch)).nth(2);
        if let Some((position, _)) = third {
            batches.remove(position);
        }
    }
    let state = match &snapshot {
        Some(newest) => load(newest, cores).expect("it is whole"),
        None => State::new(cores),
    };
    let mut state = apply_all(state, batches);
    if let Some(newest) = snapshot.filter(|newest| newest.layout.is_foreign()) {
        state.forget_history_before(newest.layout.footer.end.revision);
    }
    state
}
