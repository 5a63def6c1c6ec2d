//! A follower keeps a bounded backlog for a core that is blocked, and goes on with Raft's heartbeats.

use std::collections::BTreeMap;

use mainstay_raft::{Body, Config, Entry, EntryKind, Message as RaftMessage, Node};

use crate::effect::{Batch, Change};
use crate::lease::LeaseTable;
use crate::limits::PEER_WINDOW_BYTES;
use crate::log::encode::encode;
use crate::peer::PeerMessage;
use crate::replica::*;
use crate::sequencer::Sequencer;

const LEADER: u64 = 2;
const VALUE_BYTES: usize = 1 << 20;

/// Twice as many as the backlog has room for.
const ENTRIES: u64 = (2 * PEER_WINDOW_BYTES / VALUE_BYTES) as u64;

/// Two cores, of which the second runs only when it is told to.
struct Follower {
    cores: [Replica; 2],
    shared: Arc<Shared>,
    /// What core 0 has sent to the other.
    unread: VecDeque<Message>,
    /// What it has sent to the leader.
    sent: Vec<Body>,
}

impl Follower {
    fn new() -> Follower {
        let shared = Arc::new(Shared::new(2, 1, 0, 0));
        shared.set_uncommitted_bytes_max(0);
        let node = Node::new(Config { id: 1, voters: vec![1, 2, 3], ..Config::default() });
        let sequencer = Sequencer::after(node, 1).into_clustered(0, 1, Vec::new(), &[]);
        let controller =
            StoreController::new(2, sequencer, LeaseTable::default(), BTreeMap::new(), 0);
        let cores = [(0, Some(controller)), (1, None)].map(|(core, controller)| {
            let hub = WatchHub::with_ring_bytes(1, 0, 1);
            Replica::new(core, 2, Arc::clone(&shared), Shard::default(), hub, controller, 0)
        });
        Follower { cores, shared, unread: VecDeque::new(), sent: Vec::new() }
    }

    /// Runs a step of core 0, and all that follows from it there.
    fn drive(&mut self, step: impl FnOnce(&mut Replica, &mut Output)) {
        let replica = &mut self.cores[0];
        let mut out = Output::default();
        step(replica, &mut out);
        while std::mem::take(&mut out.resume) || !out.writes.is_empty() {
            match std::mem::take(&mut out.writes).last() {
                Some(write) => replica.written(write.number, 0, &mut out),
                None => replica.resume(0, &mut out),
            }
        }
        self.unread.extend(out.messages.into_iter().map(|(_, message)| message));
        for (_, message) in out.peer {
            let PeerMessage::Raft(message) = message else { panic!("{message:?}") };
            self.sent.push(message.body);
        }
    }

    fn receive(&mut self, body: Body) {
        let message = RaftMessage { from: LEADER, to: 1, term: 1, incarnation: 0, body };
        self.drive(|replica, out| replica.peer_message(LEADER, PeerMessage::Raft(message), 0, out));
    }

    /// Receives a committed entry with a key of core `owner`.
    fn append(&mut self, index: u64, owner: usize) {
        let is_owned = |key: &u8| self.shared.placement().owner_of(&[*key]) == owner;
        let key = (0..=u8::MAX).find(is_owned).unwrap();
        let revision = index as Revision + 1;
        let record = Record::new(&[key], &vec![0; VALUE_BYTES], 2, revision, revision - 1, 0);
        let changes = vec![Change { record, previous: None }];
        let items = vec![Item::Effect(Effect { revision, changes })];
        let batch = Batch {
            index,
            term: 1,
            revision_before: revision - 1,
            revision_after: revision,
            items,
        };
        let before = (revision - 1).to_le_bytes();
        let after = revision.to_le_bytes();
        let data = [&encode(&batch).payload[..], &before, &after].concat().into();
        let entries = vec![Entry { index, term: 1, kind: EntryKind::Normal, data }];
        let prev_index = index - 1;
        let prev_term = u64::from(index > 1);
        self.receive(Body::Append { prev_index, prev_term, entries, commit: index });
    }

    fn run_second_core(&mut self) {
        while let Some(message) = self.unread.pop_front() {
            let mut out = Output::default();
            self.cores[1].receive(0, message, 0, &mut out);
            for (_, message) in out.messages {
                self.drive(|replica, out| replica.receive(1, message, 0, out));
            }
        }
    }

    /// Receives more than fits while nothing can be applied, and the rest again after `release`.
    fn fall_behind_and_catch_up(&mut self, owner: usize, release: impl FnOnce(&mut Follower)) {
        (1..=ENTRIES).for_each(|index| self.append(index, owner));
        let kept = self.cores[0].controller().unwrap().sequencer().node().last_index();
        assert!((ENTRIES / 2..ENTRIES / 2 + 4).contains(&kept), "{kept} of {ENTRIES} are kept");
        assert_eq!(self.shared.committed_index(), 0);
        self.sent.clear();
        self.receive(Body::Heartbeat { round: 1, tick: 1, commit: kept });
        assert_eq!(self.sent, [Body::HeartbeatResponse { round: 1, tick: 1, verified: kept }]);

        release(self);
        assert_eq!(self.shared.committed_index(), kept);
        (kept + 1..=ENTRIES).for_each(|index| self.append(index, owner));
        self.run_second_core();
        assert_eq!(self.shared.committed_index(), ENTRIES);
    }
}

#[test]
fn entries_that_wait_for_their_owner_are_bounded() {
    Follower::new().fall_behind_and_catch_up(1, Follower::run_second_core);
}

#[test]
fn nothing_is_applied_while_too_many_commits_are_unread() {
    let mut follower = Follower::new();
    let bytes = 2 * PEER_WINDOW_BYTES;
    follower.shared.add_unread(bytes);
    follower.fall_behind_and_catch_up(0, |follower| {
        follower.shared.remove_unread(bytes);
        follower.drive(|replica, out| replica.raft_tick(0, out));
    });
}
