//! Membership changes under client load.

use mainstay_raft::{EntryKind, Membership};

use super::*;
use crate::cluster::{MemberChange, MemberUpdate};
use crate::sequencer::LogEntry;

impl World {
    fn pass_steps(&mut self, steps: usize) {
        for step in 0..steps {
            if step % 300 == 0 && !self.machines.is_empty() {
                self.send_random_request();
            }
            self.step();
        }
    }

    fn leader(&self) -> u64 {
        self.machines.values().map(|machine| machine.shared.leader()).max().unwrap_or(0)
    }

    /// Retries a request until it has a definite outcome.
    fn retry_request(&mut self, request: impl Fn(&World) -> (u64, Request)) -> Outcome {
        for _ in 0..60 {
            let (id, request) = request(self);
            self.changed = None;
            if self.machines.contains_key(&id) {
                self.send_request(id, request);
            }
            for _ in 0..40 {
                self.pass_steps(1_000);
                if self.changed.is_some() {
                    break;
                }
            }
            match self.changed.take() {
                Some(Err(
                    StoreError::LearnerNotReady(_)
                    | StoreError::LeaderChanged
                    | StoreError::NotLeader
                    | StoreError::TransferTimedOut
                    | StoreError::TimedOut,
                ))
                | None => self.pass_steps(3_000),
                Some(outcome) => return outcome,
            }
        }
        panic!("it is never done: {:?}", self.changed);
    }

    fn change(&mut self, at: u64, change: MemberChange) -> Outcome {
        self.retry_request(|_| (at, Request::ChangeMember(change.clone())))
    }

    fn add(&mut self, at: u64, id: u64, is_learner: bool) {
        let peer_urls = vec![format!("http://{id}:2380")];
        let outcome = self.change(at, MemberChange::Add { id, peer_urls, is_learner });
        let added = matches!(&outcome, Ok(Response::Members(members))
            if members.iter().any(|member| member.id == id && member.is_learner == is_learner));
        let exists = matches!(outcome, Err(StoreError::MemberExists(_)));
        assert!(added || exists, "{outcome:?}");
        self.start(id, Disk::default());
        self.voters.push(id);
    }
}

fn run(seed: u64) -> World {
    let mut world = World::new(seed, 1);
    world.pass_steps(5_000);
    world.add(1, 2, true);
    let promoted = world.change(1, MemberChange::Promote { id: 2 });
    assert!(
        matches!(promoted, Ok(Response::Members(_)) | Err(StoreError::MemberNotLearner(2))),
        "{promoted:?}"
    );
    world.add(1, 3, false);
    world.pass_steps(20_000);
    for (change, expected) in [
        (MemberChange::Remove { id: 9 }, StoreError::MemberNotFound(9)),
        (MemberChange::Promote { id: 3 }, StoreError::MemberNotLearner(3)),
        (
            MemberChange::Add { id: 3, peer_urls: Vec::new(), is_learner: false },
            StoreError::MemberExists(3),
        ),
    ] {
        assert_eq!(world.change(2, change).expect_err("refused"), expected);
    }
    let update = MemberUpdate { id: 3, name: Some("three".into()), ..MemberUpdate::default() };
    world.send_request(3, Request::UpdateMember(update));
    let moved = world.retry_request(|world| (world.leader(), Request::MoveLeader { to: 2 }));
    assert!(matches!(moved, Ok(Response::Done)), "{moved:?}");
    // A stopping leader transfers leadership.
    let leader = world.leader();
    world.act(leader, 0, |replica, now_ms, out| replica.hand_over(now_ms, out));
    for _ in 0..20_000 {
        world.step();
    }
    let removed = world.change(3, MemberChange::Remove { id: 1 });
    assert!(
        matches!(removed, Ok(Response::Members(_)) | Err(StoreError::MemberNotFound(1))),
        "{removed:?}"
    );
    // The removed member is shut down.
    world.crash(1);
    world.disks.remove(&1);
    world.voters.retain(|&id| id != 1);
    world.pass_steps(10_000);
    // A restarted member recovers the membership from its log.
    world.crash(3);
    world.finish();
    world.check_equal();
    let members = world.machines[&3].member().members();
    assert_eq!(members.iter().map(|member| member.id).collect::<Vec<_>>(), [2, 3]);
    assert_eq!(members[1].peer_urls, ["http://3:2380"]);
    world
}

/// The log is as --force-new-cluster leaves it, with no documents for the other members.
#[test]
fn a_forced_new_cluster_records_the_former_members_as_removed() {
    let mut world = World::new(1, 3);
    world.pass_steps(20_000);
    (1..=3).for_each(|id| world.crash(id));
    let mut disk = world.disks.remove(&3).expect("it has crashed");
    let (last, alone) = (disk.last(), Membership::of_voters(&[3]));
    disk.entries.push(LogEntry {
        index: last.index + 1,
        term: disk.hard_state.term,
        kind: EntryKind::Membership,
        revision_before: last.revision,
        revision_after: last.revision,
        payload: alone.encode(),
        staged: None,
    });
    for _ in 0..2 {
        let mut left = Machine::start(3, &[1, 2, 3], std::mem::take(&mut disk), 1, (1, 0));
        for number in 1..10 {
            left.drive(0, |replica, out| replica.pump(1, out));
            left.do_writes(left.writes.len());
            left.drive(0, |replica, out| replica.written(number, 0, out));
        }
        assert!(left.replicas[0].is_quiet());
        assert_eq!(left.member().removed_members(), [1, 2]);
        disk = left.disk;
    }
}

#[test]
fn a_single_node_adds_members_and_is_removed() {
    for seed in 300..320 {
        let outcome = std::panic::catch_unwind(|| run(seed));
        outcome.unwrap_or_else(|panic| {
            eprintln!("seed {seed} failed");
            std::panic::resume_unwind(panic)
        });
    }
}
