//! One member: the real Raft node, a disk, and the owner's loop.

use std::collections::VecDeque;

use bytes::Bytes;
use mainstay_raft::{
    Change, Config, Damage, Entry, EntryKind, HardState, Membership, Message, Node, Options, Ready,
    Transition,
};

/// What can happen at a member.
#[derive(Debug, Clone)]
pub enum Input {
    Receive(Box<Message>),
    /// The oldest pending write becomes durable.
    Flush,
    Campaign,
    Heartbeat,
    /// Proposes an entry that followers may commit.
    Write,
    WriteOrdinary,
    Read,
    Change(Change),
    /// Enters joint consensus, and stays there.
    Joint(&'static [Change]),
    /// Restarts without the pending writes.
    Crash,
    /// Restarts as a new incarnation with an empty disk.
    LoseDisk,
    /// Restarts, and cannot read the last entry.
    Damage,
}

/// The data of [`Input::Write`].
pub const FOR_FOLLOWERS: &[u8] = b"write";

#[derive(Debug, Clone, Default)]
pub struct Disk {
    pub incarnation: u64,
    pub log: Vec<Entry>,
    hard_state: HardState,
    damaged: Option<Damage>,
}

#[derive(Debug)]
pub struct Member {
    pub node: Node,
    /// The log as the node has it, durable or not.
    pub log: Vec<Entry>,
    pub disk: Disk,
    /// What a lost disk has acknowledged may still be counted.
    pub lost_disk: Option<Disk>,
    pub pending: VecDeque<Ready>,
    initial_voters: Vec<u64>,
    starts: u64,
}

#[derive(Debug, Default)]
pub struct Output {
    pub messages: Vec<Message>,
    pub read_index: Option<u64>,
    /// The node has not taken the input, which can be tried again later.
    pub is_refused: bool,
}

fn append(log: &mut Vec<Entry>, entries: &[Entry]) {
    for entry in entries {
        log.truncate(entry.index as usize - 1);
        log.push(entry.clone());
    }
}

/// The initial membership and those in these entries, with their indexes.
pub fn memberships<'a>(
    voters: &[u64],
    log: impl IntoIterator<Item = &'a Entry>,
) -> Vec<(u64, Membership)> {
    let changes = log.into_iter().filter(|entry| entry.kind == EntryKind::Membership);
    let decode =
        |entry: &Entry| (entry.index, Membership::decode(&entry.data).expect("as written"));
    [(0, Membership::of_voters(voters))].into_iter().chain(changes.map(decode)).collect()
}

impl Disk {
    pub fn is_readable(&self, entry: &Entry) -> bool {
        self.damaged.is_none_or(|damage| damage.index != entry.index)
    }

    fn start(&self, id: u64, voters: &[u64], seed: u64) -> Node {
        let mut terms: Vec<_> = self.log.iter().map(|entry| (entry.index, entry.term)).collect();
        terms.dedup_by_key(|run| run.1);
        Node::new(Config {
            id,
            incarnation: self.incarnation,
            hard_state: self.hard_state,
            last_index: self.log.len() as u64,
            last_term: self.log.last().map_or(0, |entry| entry.term),
            memberships: memberships(voters, self.log.iter().filter(|one| self.is_readable(one))),
            terms,
            damaged: self.damaged.into_iter().collect(),
            seed,
            // Both only prevent elections, and safety must not depend on that.
            options: Options { pre_vote: false, check_quorum: false, ..Options::default() },
            ..Config::default()
        })
    }

    fn write(&mut self, write: &Ready) {
        self.hard_state = write.hard_state.unwrap_or(self.hard_state);
        append(&mut self.log, &write.entries);
        let mut written = write.entries.iter().chain(&write.repairs);
        self.damaged.take_if(|damage| written.any(|entry| entry.index <= damage.index));
    }
}

impl Member {
    pub fn new(id: u64, voters: &[u64]) -> Member {
        let (disk, log, lost_disk, pending): (Disk, _, _, _) = Default::default();
        let node = disk.start(id, voters, 0);
        let initial_voters = voters.to_vec();
        Member { node, log, disk, lost_disk, pending, initial_voters, starts: 0 }
    }

    pub fn step(&mut self, input: &Input) -> Output {
        let mut output = Output { is_refused: !self.take(input), ..Output::default() };
        loop {
            let ready = self.node.ready();
            let Ready { write, hard_state, entries, repairs, .. } = ready;
            append(&mut self.log, &entries);
            if write != 0 {
                self.pending.push_back(Ready {
                    write,
                    hard_state,
                    entries,
                    repairs,
                    ..Ready::default()
                });
            }
            output.messages.extend(ready.messages);
            output.read_index = output.read_index.or(ready.reads.first().map(|read| read.index));
            if ready.entries_wanted.is_empty() {
                return output;
            }
            for wanted in ready.entries_wanted {
                self.node
                    .entries_read(self.log[wanted.from as usize - 1..wanted.to as usize].to_vec());
            }
        }
    }

    fn take(&mut self, input: &Input) -> bool {
        let node = &mut self.node;
        match input {
            Input::Receive(message) => {
                node.step(message.from, Message::clone(message)).expect("it is valid")
            }
            Input::Flush => {
                let Some(write) = self.pending.pop_front() else { return false };
                self.disk.write(&write);
                node.written(write.write);
            }
            Input::Campaign => node.campaign(),
            Input::Heartbeat if node.leader() != node.id() => return false,
            Input::Heartbeat => node.tick(),
            Input::Write => {
                return node.propose_for_follower_commit(Bytes::from_static(FOR_FOLLOWERS)).is_ok();
            }
            Input::WriteOrdinary => return node.propose(Bytes::from_static(b"ordinary")).is_ok(),
            Input::Read => return node.read_index(0).is_ok(),
            Input::Change(change) => {
                return node.propose_change(&[*change], Transition::Auto).is_ok();
            }
            Input::Joint(changes) => {
                return node.propose_change(changes, Transition::JointUntilLeft).is_ok();
            }
            Input::Crash => self.restart(),
            Input::LoseDisk => {
                let empty = Disk { incarnation: self.disk.incarnation + 1, ..Disk::default() };
                self.lost_disk = Some(std::mem::replace(&mut self.disk, empty));
                self.restart();
            }
            Input::Damage => {
                let Some(&Entry { index, term, kind, .. }) = self.disk.log.last() else {
                    return false;
                };
                self.disk.damaged = Some(Damage { index, term, kind });
                self.restart();
            }
        }
        true
    }

    fn restart(&mut self) {
        self.starts += 1;
        self.pending.clear();
        self.log = self.disk.log.clone();
        self.node = self.disk.start(self.node.id(), &self.initial_voters, self.starts);
    }
}
