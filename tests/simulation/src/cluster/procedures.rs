//! Drills of an operator's procedures: membership changes, a forced new cluster, and a restore.

use mainstay_engine::cluster::MemberChange;
use mainstay_engine::log::HardState;
use mainstay_engine::log::replay::Reached;
use mainstay_engine::message::{Outcome, Request};
use mainstay_engine::peer::JoinResponse;
use mainstay_engine::sequencer::{LogEntry, LogWrite};
use mainstay_raft::{EntryKind, Membership};

use super::disk::Progress;
use super::drills::DrillBug;
use super::member::Member;
use super::operator::peer_url;
use super::stored::{CLUSTER, owner};
use super::world::World;

/// How long a member tries to join, as in the runtime.
const JOIN_US: u64 = 30_000_000;

/// Time for several elections.
const ELECTIONS_US: u64 = 6_000_000;

impl World {
    fn new_member(&mut self) -> u64 {
        let id = self.members.len() as u64 + 1;
        self.members.insert(id, Member::new(id, &[], &self.swarm, &mut self.random));
        id
    }

    /// Stops a member for good.
    fn retire(&mut self, id: u64) {
        self.crash(id);
        let member = self.members.get_mut(&id).expect("every id is a member");
        (member.was_removed, member.is_retired) = (true, true);
    }

    /// Sends a change through a random running voter.
    fn try_change(&mut self, change: &MemberChange) -> Option<Outcome> {
        let leader = self.wait_for("a leader", |world| world.leader());
        let mut voters = self.membership(leader).voters;
        voters.retain(|id| self.node(*id).is_some());
        let via = voters[self.random.below(voters.len())];
        self.request(via, Request::ChangeMember(change.clone()))
    }

    fn change(&mut self, change: &MemberChange) {
        let outcome = self.try_change(change);
        assert!(matches!(outcome, Some(Ok(_))), "{change:?} is answered with {outcome:?}");
    }

    /// Adds a member and, some time after the response, starts it as the runtime does.
    fn add(&mut self, is_learner: bool) -> u64 {
        let id = self.new_member();
        let peer_urls = vec![peer_url(id)];
        self.change(&MemberChange::Add { id, peer_urls: peer_urls.clone(), is_learner });
        let delay_us = self.random.below(4_000_000) as u64;
        self.run_for(delay_us);
        let needs_leader = self.operator.planted == Some(DrillBug::JoinNeedsLeader);
        let joined = self.within(JOIN_US, |world| {
            let mut peers = world.up();
            peers
                .retain(|peer| !needs_leader || world.node(*peer).is_some_and(|n| n.leader() != 0));
            let respond = |peer| JoinResponse::new(CLUSTER, world.member_list(peer), &peer_urls);
            let responses: Vec<JoinResponse> = peers.into_iter().map(respond).collect();
            JoinResponse::choose(&responses).map(|one| (one.member_id, one.has_started(id)))
        });
        assert_eq!(joined, Some((id, false)), "member {id} cannot join");
        self.start(id);
        id
    }

    pub(super) fn add_voter(&mut self) {
        self.add(false);
        self.operator.counts.voters_added += 1;
    }

    pub(super) fn add_learner_and_promote(&mut self) {
        let promote = MemberChange::Promote { id: self.add(true) };
        self.wait_for("the promotion", |world| world.try_change(&promote)?.ok());
        self.operator.counts.learners_promoted += 1;
    }

    pub(super) fn remove(&mut self, id: u64) {
        self.change(&MemberChange::Remove { id });
        // It keeps running for a moment, as in the runtime.
        self.run_for(1_000_000);
        self.retire(id);
        self.operator.counts.removed += 1;
    }

    pub(super) fn replace(&mut self, id: u64) {
        self.retire(id);
        self.run_for(ELECTIONS_US);
        self.change(&MemberChange::Remove { id });
        self.settle();
        self.add(false);
        self.operator.counts.replaced += 1;
    }

    /// Crashes all voters. Returns the one with the newest log, which has everything committed.
    fn crash_and_choose(&mut self, voters: &[u64]) -> u64 {
        voters.iter().for_each(|id| self.crash(*id));
        let mut ends = Vec::new();
        for &id in voters {
            let Reached { term, index, .. } = self.open_offline(id).0;
            self.close_offline(id);
            ends.push((term, index, id));
        }
        ends.into_iter().max().expect("there are voters").2
    }

    /// Opens a stopped member's WAL. Returns its end and its term.
    fn open_offline(&mut self, id: u64) -> (Reached, u64) {
        let opened = self.open_disk(id).expect("a settled member's disk is intact");
        let snapshot_term = opened.snapshot.map_or(0, |newest| newest.layout.header.raft_term);
        let (reached, hard_state) = (opened.replayed.reached, opened.replayed.hard_state);
        (reached, reached.term.max(hard_state.term).max(snapshot_term))
    }

    fn close_offline(&mut self, id: u64) {
        let disk = &mut self.members.get_mut(&id).expect("every id is a member").disk;
        disk.crash(&mut self.random, &mut self.faults, None);
    }

    /// Commits a stopped member's whole log and a membership after it, as the runtime does for
    /// `--force-new-cluster` and for a restore.
    fn commit_offline(&mut self, id: u64, membership: &Membership) {
        let (Reached { index, revision, .. }, term) = self.open_offline(id);
        let index = index + 1;
        let entry = LogEntry {
            index,
            term,
            kind: EntryKind::Membership,
            revision_before: revision,
            revision_after: revision,
            payload: membership.encode(),
            staged: None,
        };
        let hard_state = Some(mainstay_raft::HardState { term, vote: 0, commit: index });
        let disk = &mut self.members.get_mut(&id).expect("every id is a member").disk;
        disk.submit(
            LogWrite { entries: vec![entry], ..LogWrite::default() },
            &mut self.random,
            None,
        );
        disk.submit(LogWrite { hard_state, ..LogWrite::default() }, &mut self.random, None);
        while let Progress::Done(_) = disk.complete(&mut self.random) {}
        assert_eq!(disk.hard_state(), HardState { term, vote: 0, commit: index });
        self.close_offline(id);
    }

    pub(super) fn force_new_cluster(&mut self, voters: &[u64]) {
        let chosen = self.crash_and_choose(voters);
        let incarnations = vec![(chosen, self.members[&chosen].incarnation)];
        let alone = Membership { incarnations, ..Membership::of_voters(&[chosen]) };
        self.commit_offline(chosen, &alone);
        // Starts that earlier faults have scheduled would skip the check below.
        let old: Vec<u64> = voters.iter().copied().filter(|id| *id != chosen).collect();
        old.iter().for_each(|id| self.retire(*id));
        self.start(chosen);
        let delay_us = self.random.below(2_000_000) as u64 * self.random.below(2) as u64;
        self.run_for(delay_us);

        // An old member dials its peers when it starts, and stops if one refuses it as removed.
        let accepts_all = self.operator.planted == Some(DrillBug::OldMembersAccepted);
        for &id in &old {
            self.members.get_mut(&id).expect("every id is a member").is_retired = false;
            self.start(id);
            let forced = self.machine(chosen).replicas[0].member().expect("core 0");
            if !accepts_all && forced.removed_members().contains(&id) {
                self.retire(id);
            }
        }
        self.run_for(ELECTIONS_US);
        for id in old {
            assert!(self.members[&id].is_retired, "old member {id} is not refused");
        }
        self.operator.counts.forced += 1;
    }

    /// The backup is the newest member's disk, so that the clients' history continues.
    pub(super) fn restore_backup(&mut self, voters: &[u64]) {
        let source = self.crash_and_choose(voters);
        voters.iter().for_each(|id| self.retire(*id));
        let restored: Vec<u64> = (0..3).map(|_| self.new_member()).collect();
        for &id in &restored {
            let (mut disk, initial) =
                (self.members[&source].disk.copy(), self.members[&source].initial.clone());
            // Under a new owner the snapshots are another member's, which carry no history.
            disk.owner = owner(id, 0);
            let ends = disk.snapshots().map(|snapshot| snapshot.layout.footer.end.revision);
            self.truth.installed = ends.fold(self.truth.installed, i64::max);
            let member = self.members.get_mut(&id).expect("just added");
            (member.disk, member.initial) = (disk, initial);
            let is_alone = self.operator.planted == Some(DrillBug::RestoredAlone);
            let voters = if is_alone { &[id][..] } else { &restored[..] };
            self.commit_offline(id, &Membership::of_voters(voters));
        }
        for id in restored {
            self.start(id);
            let delay_us = self.random.below(1_500_000) as u64;
            self.run_for(delay_us);
        }
        self.run_for(ELECTIONS_US);
        self.operator.counts.restored += 1;
    }
}
