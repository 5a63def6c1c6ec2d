//! Injects faults that the cluster must survive.

use mainstay_engine::auth_version::AUTH_DOCUMENT;
use mainstay_engine::cluster::MemberChange;
use mainstay_engine::message::Request;
use mainstay_raft::{Membership, Node};

use super::{End, Ending, Event, Requester, World};
use crate::host::{RESERVE_BYTES, Space};
use crate::swarm::peer_url;

impl World {
    /// Whether random faults are being injected.
    pub(crate) fn has_faults(&self) -> bool {
        !self.healing && !self.operator.is_calm
    }

    /// Begins a burst of requests, so that the next fault meets work in progress.
    pub(super) fn nemesis(&mut self) {
        if self.healing {
            return;
        }
        self.within_us(self.swarm.fault_interval_us, Event::Nemesis);
        if self.has_faults() {
            self.begin_burst(self.swarm.burst);
            let round_us = self.swarm.network.delay_us + self.swarm.write_us;
            self.within_us(3 * (round_us + self.swarm.burst_think_us), Event::Fault);
        }
    }

    pub(super) fn inject_fault(&mut self) {
        if !self.has_faults() {
            return;
        }
        self.note_known_memberships();
        match self.random.weighted(&self.swarm.fault_weights.weights()) {
            0 => self.crash_one(),
            1 => self.crash_all(),
            2 => self.pause_one(),
            3 => self.partition(),
            4 => self.cut_clients_off(),
            5 => self.network.clear_partitions(),
            6 => self.slow_one(),
            7 => self.fill_one(),
            8 => self.transfer(),
            9 => self.change_members(),
            10 => self.lose_disk(),
            11 => self.damage_disk(),
            12 => self.stop_one(),
            13 => self.skip_time(),
            14 => self.any_up().into_iter().for_each(|id| self.shrink_disk(id)),
            15 => self.fail_opens(),
            16 => self.flip_any_bit(),
            17 => self.change_auth(),
            _ => {}
        }
    }

    fn any_up(&mut self) -> Option<u64> {
        let up = self.up();
        (!up.is_empty()).then(|| up[self.random.below(up.len())])
    }

    fn crash_one(&mut self) {
        let leader = self.leader().filter(|_| self.random.chance(40));
        let Some(member) = leader.or_else(|| self.any_up()) else { return };
        let longest_us = if self.is_single_node() { 3_000_000 } else { 15_000_000 };
        let down_us = self.random.pick(&[1_000, 500_000, longest_us]);
        match self.random.below(5) {
            0 => self.members[&member].disk.lose_power_after(self.random.below(40) as u64),
            1 => self.end_and_restart(member, Ending::Exit, down_us),
            2 => self.members[&member].disk.set_next_flush_fails(true),
            _ => self.end_and_restart(member, Ending::PowerLoss, down_us),
        }
    }

    fn stop_one(&mut self) {
        if let Some(member) = self.any_up().filter(|id| !self.is_paused(*id)) {
            self.stop(member);
        }
    }

    /// Lets time pass in which nothing runs: any length, or until just before a lease may expire.
    fn skip_time(&mut self) {
        let anywhere_us = 1 + self.random.below(400_000_000) as u64;
        let next = self.truth.next_expiry_us(self.now_us()).filter(|_| self.random.chance(60));
        let margin_us = 1 + self.random.below(1_200_000) as u64;
        let near_us = next.map(|at_us| (at_us - self.now_us()).saturating_sub(margin_us));
        self.time_us.set(self.now_us() + near_us.unwrap_or(anywhere_us));
        self.faults.clock_jumps += 1;
    }

    /// A power failure of all members.
    fn crash_all(&mut self) {
        for member in self.up() {
            self.end_and_restart(member, Ending::PowerLoss, 3_000_000);
        }
    }

    fn pause_one(&mut self) {
        let leader = self.leader().filter(|_| self.random.chance(50));
        let Some(id) = leader.or_else(|| self.any_up()).filter(|id| !self.is_paused(*id)) else {
            return;
        };
        let most = [50_000, 2_000_000, 10_000_000][self.random.below(3)];
        let until_us = self.now_us() + 1 + self.random.below(most) as u64;
        self.member(id).paused_until_us = until_us;
        self.faults.pauses += 1;
        if self.random.chance(30) {
            let now_us = self.now_us();
            let clock = &self.machine_mut(id).process.clock;
            clock.set(clock.get().suspended(now_us, until_us));
            self.faults.clock_jumps += 1;
        }
        self.log(|| format!("{id} is stopped until {until_us}"));
    }

    /// Partitions the members, in one direction or both.
    fn partition(&mut self) {
        let one_way = self.random.chance(30);
        let all: Vec<u64> = self.members.keys().copied().collect();
        let isolated = self.leader().filter(|_| self.random.chance(40));
        let mut inside = |member: &u64| match isolated {
            Some(leader) => *member == leader,
            None => self.random.chance(40),
        };
        let (side, other): (Vec<u64>, Vec<u64>) = all.into_iter().partition(&mut inside);
        let ends = |ids: &[u64]| ids.iter().map(|id| End::Member(*id)).collect::<Vec<End>>();
        let mut side = ends(&side);
        let mut other = ends(&other);
        if one_way && self.random.chance(50) {
            std::mem::swap(&mut side, &mut other);
        }
        if self.random.chance(70) {
            self.network.clear_partitions();
        }
        self.network.cut(&side, &other, one_way);
        if one_way {
            self.faults.one_way += 1;
        } else {
            self.faults.partitions += 1;
        }
        self.log(|| format!("{side:?} apart from {other:?}, one way: {one_way}"));
        for end in side {
            if let End::Member(member) = end
                && self.random.chance(50)
            {
                self.break_connections(member);
            }
        }
    }

    fn cut_clients_off(&mut self) {
        let Some(member) = self.any_up() else { return };
        let one_way = self.random.chance(50);
        self.network.cut(&[End::Member(member)], &[End::Clients], one_way);
        self.faults.clients_cut_off += 1;
    }

    fn slow_one(&mut self) {
        let Some(member) = self.any_up() else { return };
        let member = self.members.get_mut(&member).expect("it is up");
        member.slow_disk = !member.slow_disk;
        self.faults.slow_disks += usize::from(member.slow_disk);
    }

    fn fill_one(&mut self) {
        // A member that is down may be waiting for space.
        let member = self.random.pick(&self.known_members());
        let disk = &self.members[&member].disk;
        if disk.space() == Space::Free {
            disk.set_space(self.random.pick(&[Space::Low, Space::Low, Space::Exhausted]));
            self.faults.full_disks += 1;
        } else {
            disk.set_space(Space::Free);
        }
    }

    /// Leaves a disk little more than it uses, but what the manual asks for the live data.
    pub(crate) fn shrink_disk(&mut self, id: u64) {
        let swarm = &self.swarm;
        let disk = &self.members[&id].disk;
        let snapshot_bytes =
            (swarm.keys * (swarm.value_bytes + 100) + swarm.bulk * 150 + 60_000) as u64;
        let least = (disk.used_bytes() + snapshot_bytes)
            .max(4 * snapshot_bytes + 2 * swarm.log.segment_bytes);
        if !disk.is_small() {
            disk.set_capacity(Some(RESERVE_BYTES + least + self.random.below(200_000) as u64));
            self.faults.full_disks += 1;
            self.log(|| format!("the disk of {id} is small"));
        }
    }

    fn fail_opens(&mut self) {
        if let Some(id) = self.any_up() {
            self.members[&id].disk.fail_opens(self.random.pick(&[1, 3, 1_000]));
            self.operator.has_unreadable_files = true;
            self.log(|| format!("{id} cannot open files"));
        }
    }

    fn flip_any_bit(&mut self) {
        if let Some(id) = self.victim().filter(|id| !self.members[id].was_corrupted)
            && self.corrupt_any_file(id)
        {
            let member = self.member(id);
            member.was_corrupted = true;
            member.is_affected = true;
            member.has_hidden_damage = true;
            self.operator.has_unreadable_files = true;
        }
    }

    fn transfer(&mut self) {
        let Some(leader) = self.leader().filter(|id| !self.is_paused(*id)) else { return };
        let all = self.known_members();
        let to = all[self.random.below(all.len())];
        self.report.transfers += 1;
        self.log(|| format!("{leader} is to hand over to {to}"));
        self.submit(leader, 0, Request::MoveLeader { to }, Requester::Operator);
    }

    /// An operator changes users or roles through any member.
    pub(crate) fn change_auth(&mut self) {
        let Some(member) = self.any_up().filter(|id| !self.is_paused(*id)) else { return };
        let name = AUTH_DOCUMENT.into();
        let content = self.now_us().to_string().into();
        let core = self.random.below(self.cores(member).expect("it is up"));
        self.submit(
            member,
            core,
            Request::PutDocument { name, content, expected: None },
            Requester::Operator,
        );
    }

    /// An operator adds, promotes or removes a member.
    fn change_members(&mut self) {
        let Some(member) = self.leader().or_else(|| self.any_up()) else { return };
        if self.is_paused(member) {
            return;
        }
        let membership = self.membership(member);
        let all: Vec<u64> = self.members.keys().copied().collect();
        let id = all[self.random.below(all.len())];
        let peer_urls = vec![peer_url(id)];
        let is_learner = self.random.chance(60);
        let change = if membership.is_learner(id) && self.random.chance(80) {
            MemberChange::Promote { id }
        } else if membership.contains(id) {
            // The rest must keep a majority of voters with intact disks.
            let is_needed = !self.affected_besides(id, &membership).is_empty();
            if membership.members().len() <= 2 || self.members[&id].was_removed || is_needed {
                return;
            }
            MemberChange::Remove { id }
        } else if self.members[&id].was_removed || self.members[&id].was_added {
            // A later `member add` gets a new ID. That of a failed one may be marked as removed.
            return;
        } else if self.members[&id].has_begun {
            // The member that was asked has lost its disk and does not know the membership yet.
            return;
        } else {
            MemberChange::Add { id, peer_urls, is_learner }
        };
        self.report.changes += 1;
        self.log(|| format!("{member} receives {change:?}"));
        match change {
            MemberChange::Add { .. } => {
                self.member(id).was_added = true;
                let delay_us = 1 + self.random.below(2_000_000) as u64;
                self.at(delay_us, Event::Start { member: id });
            }
            // A removed member may not learn of its removal, and never rejoins under its ID.
            MemberChange::Remove { .. } => {
                self.member(id).was_removed = true;
            }
            MemberChange::Promote { .. } => {}
        }
        let cores = self.cores(member).expect("it is up");
        let core = self.random.below(cores);
        self.submit(member, core, Request::ChangeMember(change), Requester::Operator);
    }

    /// Replaces a member's machine, which loses its disk.
    pub(crate) fn lose_disk(&mut self) {
        let Some(id) = self.victim() else { return };
        self.crash(id);
        self.faults.replaced += 1;
        self.log(|| format!("{id} loses its disk"));
        self.replace_disk(id);
    }

    /// Corrupts a member's disk.
    pub(crate) fn damage_disk(&mut self) {
        let Some(id) = self.victim().filter(|id| !self.members[id].has_hidden_damage) else {
            return;
        };
        self.crash(id);
        if self.corrupt(id) {
            self.log(|| format!("the disk of {id} is damaged"));
            let member = self.member(id);
            member.was_corrupted = true;
            member.is_affected = true;
        }
        self.start(id);
    }

    /// Records what each running member knows, which it will also know after a crash.
    fn note_known_memberships(&mut self) {
        for id in self.up() {
            let membership = Some(self.membership(id)).filter(|own| self.knows(id, own));
            self.member(id).known_membership = membership;
        }
    }

    /// Picks a member for a disk fault, within the limits of docs/reference/replication.md: fewer than half of the
    /// voters are affected, and every member, running or not, has learned of the last membership change.
    fn victim(&mut self) -> Option<u64> {
        self.note_known_memberships();
        let observer = self.leader().or_else(|| self.any_up())?;
        let membership = self.membership(observer);
        let members = membership.members();
        let knows = |id: &u64| self.members[id].known_membership.as_ref() == Some(&membership);
        if membership.is_empty() || membership.is_joint() || !members.iter().all(knows) {
            return None;
        }
        let id = self.random.pick(&members);
        self.cores(id)?;
        // A removal that was requested may still take effect.
        let removed = members.iter().filter(|other| self.members[other].was_removed).count();
        let others = self.affected_besides(id, &membership).len() + removed;
        (others < (membership.voters.len() - 1) / 2).then_some(id)
    }

    /// The other members that have not recovered from a disk fault.
    fn affected_besides(&mut self, own: u64, membership: &Membership) -> Vec<u64> {
        let mut members = membership.members();
        for &id in &members {
            let has_recovered = |node: &Node| {
                membership.is_voter(id)
                    && membership.incarnation(id) == node.incarnation()
                    && node.damages().count() == 0
            };
            let has_recovered =
                self.node(id, has_recovered) == Some(true) && !self.members[&id].has_hidden_damage;
            self.member(id).is_affected &= !has_recovered;
        }
        members.retain(|id| *id != own && self.members[id].is_affected);
        members
    }
}
