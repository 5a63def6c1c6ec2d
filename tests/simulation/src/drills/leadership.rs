//! Drills of what makes the leader pause, and of requests that meet a change of leader.

use mainstay_engine::StoreError;
use mainstay_engine::message::{Request, Response};
use mainstay_engine::peer::PeerMessage;
use mainstay_engine::request::{Compare, CompareTarget, Comparison, KeyRange, Transaction};
use mainstay_raft::{Body, Message, Node};

use super::liveness::put_of;
use super::operator::{ELECTION_US, STEP_US};
use crate::planted::Plant;
use crate::world::{Requester, World};

const ROUNDS: usize = 8;

impl World {
    /// Repeats `step` under dense traffic, in which no request may fail for want of a leader.
    fn under_load(&mut self, mut step: impl FnMut(&mut World)) {
        // The requests that met earlier faults end first.
        self.run_for(8 * ELECTION_US);
        let before = self.ledger.timeouts;
        let think_us = std::mem::replace(&mut self.swarm.think_us, 10_000);
        self.wake_clients();
        for _ in 0..ROUNDS {
            self.run_for(2 * STEP_US);
            step(self);
        }
        self.swarm.think_us = think_us;
        self.run_for(8 * ELECTION_US);
        assert_eq!(self.ledger.timeouts, before, "requests fail without a fault");
    }

    pub(super) fn change_auth_under_load(&mut self) {
        self.under_load(World::change_auth);
    }

    pub(super) fn move_leader_under_load(&mut self, voters: &[u64]) {
        self.under_load(|world| {
            let from = world.leader().expect("no fault is active");
            let to = world.random.pick(voters);
            if world.has(Plant::TransferWithoutDrain) && from != to {
                let term = world.node(from, Node::term).expect("it is up");
                let message = Message { from, to, term, incarnation: 0, body: Body::TimeoutNow };
                world.send(world.life(from), to, PeerMessage::Raft(message));
                world.run_for(3 * ELECTION_US);
                return;
            }
            world.move_leader(from, to);
        });
    }

    /// A leader that returns has no copy of a compared key from its earlier term.
    pub(super) fn compare_across_leaders(&mut self) {
        // One core needs no copies, and each start has a random number of cores.
        self.swarm.cores_max = self.swarm.cores_max.max(4);
        let (mut leader, voters) = self.settle();
        while self.cores(leader) == Some(1) {
            self.crash(leader);
            leader = self.settle().0;
        }
        let follower = voters.into_iter().find(|id| *id != leader).expect("there are several");
        // Several keys, so that some are on another core than the key that is written.
        for round in 0..ROUNDS {
            let key = format!("compared-{}-{round}", self.now_us());
            assert!(self.put_if_absent(leader, &key));
            self.move_leader(leader, follower);
            self.put(follower, key.clone(), 1).expect("it responds").expect("it leads");
            self.move_leader(follower, leader);
            assert!(!self.put_if_absent(leader, &key), "an outdated copy has confirmed a compare");
        }
    }

    fn move_leader(&mut self, from: u64, to: u64) {
        let moved = self.request(from, Request::MoveLeader { to });
        assert!(matches!(moved, Some(Ok(Response::Done))), "the transfer gives {moved:?}");
    }

    /// Writes another key if `key` does not exist, and returns whether it did.
    fn put_if_absent(&mut self, member: u64, key: &str) -> bool {
        let range = KeyRange::Single(key.to_owned().into());
        let comparison = Comparison::Equal;
        let target = CompareTarget::Version(0);
        let compares = vec![Compare { range, comparison, target }];
        let put = Transaction::of(put_of(format!("guarded-{}", self.now_us()), 1));
        let request = Request::Transact(Transaction { compares, ..put });
        self.ledger.note_unknown(&request);
        match self.request(member, request) {
            Some(Ok(Response::Transact(response))) => response.succeeded,
            other => panic!("a transaction gives {other:?}"),
        }
    }

    /// A renewal follows the next leader, and a write ends as soon as there is one.
    pub(super) fn silence_leader(&mut self, leader: u64) {
        let lease = i64::MAX - self.now_us() as i64;
        self.request(leader, Request::LeaseGrant { id: lease, ttl: 600, random: 0 });
        // A read whose request was lost is repeated long before Raft gives up on it.
        let follower = self.up().into_iter().find(|id| *id != leader).expect("there are three");
        self.operator.loses_raft_messages_of = Some(follower);
        (0..8).for_each(|_| self.submit(follower, 0, Request::Confirm, Requester::Probe));
        self.run_for(STEP_US);
        self.operator.loses_raft_messages_of = None;
        let sent_us = self.now_us();
        self.request(follower, Request::Confirm);
        assert!(self.now_us() - sent_us < ELECTION_US, "a read waits for lost ones");

        let write =
            Request::PutDocument { name: "drill".into(), content: "".into(), expected: None };
        for (request, error) in
            [(Request::LeaseKeepAlive { id: lease }, None), (write, Some(StoreError::TimedOut))]
        {
            let (leader, voters) = self.settle();
            let follower = voters.into_iter().find(|id| *id != leader).expect("there are three");
            let sent_us = self.now_us();
            self.member(leader).paused_until_us = sent_us + 10 * ELECTION_US;
            let outcome = self.request(follower, request).expect("it has a response");
            assert_eq!(outcome.err(), error);
            assert!(self.now_us() - sent_us < 6 * ELECTION_US, "it has waited for its timeout");
            self.run_for(10 * ELECTION_US);
        }
    }
}
