//! Cluster configurations, their transitions, and their history in the log (Raft paper, 6;
//! dissertation, 4).
//!
//! A membership takes effect when its entry is appended, committed or not, and is reverted if the
//! entry is replaced. The entry holds the whole membership, so nothing has to be replayed.

use bytes::{Buf, BufMut, Bytes, BytesMut};

use crate::error::ChangeError;
use crate::options::MEMBERS;

/// The first byte of an encoded membership.
const FORMAT: u8 = 1;

/// The members and their roles. Lists are sorted.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Membership {
    pub voters: Vec<u64>,
    /// The previous voters during joint consensus. Decisions need a majority of both sets.
    pub outgoing: Vec<u64>,
    /// Receive the log but do not vote.
    pub learners: Vec<u64>,
    /// Still voters among the outgoing; learners afterwards.
    pub learners_next: Vec<u64>,
    /// Learners that were voters until they lost their disk. They are promoted once caught up.
    pub returning: Vec<u64>,
    /// Member id and incarnation, for members that have lost a disk; it is 0 for all others.
    pub incarnations: Vec<(u64, u64)>,
    /// The leader leaves joint consensus automatically.
    pub auto_leave: bool,
}

/// One step of a membership change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// Makes a new member or a learner a voter at once. `Promote` also checks that it has caught
    /// up.
    AddVoter(u64),
    AddLearner(u64),
    /// Makes a learner a voter, if it has caught up.
    Promote(u64),
    /// Makes a voter a learner.
    Demote(u64),
    Remove(u64),
}

/// How to get from one set of voters to the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Transition {
    /// Directly if at most one voter differs, otherwise like `Joint`.
    #[default]
    Auto,
    /// Through joint consensus, which the leader leaves automatically.
    Joint,
    /// Through joint consensus, until the owner proposes to leave it.
    JointUntilLeft,
}

fn insert(list: &mut Vec<u64>, id: u64) {
    if let Err(position) = list.binary_search(&id) {
        list.insert(position, id);
    }
}

fn remove(list: &mut Vec<u64>, id: u64) -> bool {
    list.binary_search(&id).map(|position| list.remove(position)).is_ok()
}

impl Membership {
    /// A membership of only these voters.
    pub fn of_voters(voters: &[u64]) -> Membership {
        let mut membership = Membership::default();
        for voter in voters {
            insert(&mut membership.voters, *voter);
        }
        membership
    }

    pub fn is_voter(&self, id: u64) -> bool {
        self.voters.contains(&id) || self.outgoing.contains(&id)
    }

    /// A learner that is not a voter of the outgoing set either.
    pub fn is_learner(&self, id: u64) -> bool {
        self.learners.contains(&id) && !self.is_voter(id)
    }

    /// Whether `id` is a member in any role.
    pub fn contains(&self, id: u64) -> bool {
        self.is_voter(id) || self.learners.contains(&id)
    }

    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    pub fn is_empty(&self) -> bool {
        self.voters.is_empty()
    }

    /// The incarnation of member `id` that belongs to the cluster.
    pub fn incarnation(&self, id: u64) -> u64 {
        let entry = self.incarnations.iter().find(|(member, _)| *member == id);
        entry.map_or(0, |(_, incarnation)| *incarnation)
    }

    /// All member ids, sorted and unique.
    pub fn members(&self) -> Vec<u64> {
        let mut all = self.voters.clone();
        for id in self.outgoing.iter().chain(&self.learners) {
            insert(&mut all, *id);
        }
        all
    }

    /// Whether this membership has the voters of `previous` and exactly one more.
    pub(crate) fn only_adds_voter_to(&self, previous: &Membership) -> bool {
        !self.is_joint()
            && !previous.is_joint()
            && !previous.is_empty()
            && self.voters.len() == previous.voters.len() + 1
            && previous.voters.iter().all(|id| self.voters.contains(id))
            && self.incarnations == previous.incarnations
    }

    /// The membership after `changes`.
    pub fn changed(
        &self,
        changes: &[Change],
        transition: Transition,
    ) -> Result<Membership, ChangeError> {
        if self.is_joint() {
            return Err(ChangeError::Joint);
        }
        let mut next = self.clone();
        for change in changes {
            next.apply(*change)?;
        }
        self.transition_to(next, transition)
    }

    fn apply(&mut self, change: Change) -> Result<(), ChangeError> {
        match change {
            Change::AddVoter(id) if self.voters.contains(&id) => Err(ChangeError::Exists { id }),
            Change::AddLearner(id) if self.contains(id) => Err(ChangeError::Exists { id }),
            Change::Promote(id) if !self.learners.contains(&id) => {
                Err(ChangeError::NotLearner { id })
            }
            Change::Demote(id) if !self.voters.contains(&id) => Err(ChangeError::Unknown { id }),
            Change::Remove(id) if !self.contains(id) => Err(ChangeError::Unknown { id }),
            Change::AddVoter(id) | Change::Promote(id) => {
                remove(&mut self.learners, id);
                remove(&mut self.returning, id);
                insert(&mut self.voters, id);
                Ok(())
            }
            Change::AddLearner(id) | Change::Demote(id) => {
                remove(&mut self.voters, id);
                insert(&mut self.learners, id);
                Ok(())
            }
            Change::Remove(id) => {
                remove(&mut self.voters, id);
                remove(&mut self.learners, id);
                remove(&mut self.returning, id);
                Ok(())
            }
        }
    }

    fn transition_to(
        &self,
        mut next: Membership,
        transition: Transition,
    ) -> Result<Membership, ChangeError> {
        if next.voters.is_empty() {
            return Err(ChangeError::NoVoter);
        }
        let added = next.voters.iter().filter(|id| !self.voters.contains(id)).count();
        let gone = self.voters.iter().filter(|id| !next.voters.contains(id)).count();
        // With one voter more or less, any majority of one set meets any of the other
        // (dissertation, 4.1).
        if transition != Transition::Auto || added + gone > 1 {
            next.outgoing.clone_from(&self.voters);
            next.auto_leave = transition != Transition::JointUntilLeft;
            for voter in &self.voters {
                if remove(&mut next.learners, *voter) {
                    insert(&mut next.learners_next, *voter);
                }
            }
        }
        if next.members().len() > MEMBERS {
            return Err(ChangeError::TooMany);
        }
        Ok(next)
    }

    /// The membership after leaving joint consensus.
    pub fn left(&self) -> Result<Membership, ChangeError> {
        if !self.is_joint() {
            return Err(ChangeError::NotJoint);
        }
        let mut next = self.clone();
        next.outgoing.clear();
        next.auto_leave = false;
        for id in std::mem::take(&mut next.learners_next) {
            insert(&mut next.learners, id);
        }
        Ok(next)
    }

    /// The membership after member `id` returned without its disk as a new incarnation: it is a
    /// learner until it has caught up.
    pub(crate) fn readmitted(&self, id: u64, incarnation: u64) -> Result<Membership, ChangeError> {
        assert!(incarnation > self.incarnation(id), "incarnations only increase");
        if self.is_joint() {
            return Err(ChangeError::Joint);
        }
        let mut next = self.clone();
        if remove(&mut next.voters, id) {
            insert(&mut next.learners, id);
            insert(&mut next.returning, id);
        }
        next.incarnations.retain(|(member, _)| *member != id);
        next.incarnations.push((id, incarnation));
        next.incarnations.sort_unstable();
        self.transition_to(next, Transition::Auto)
    }

    /// Encodes the membership as the data of an entry.
    pub fn encode(&self) -> Bytes {
        let mut bytes = BytesMut::new();
        bytes.put_u8(FORMAT);
        bytes.put_u8(u8::from(self.auto_leave));
        for list in self.lists() {
            bytes.put_u32_le(u32::try_from(list.len()).expect("bounded"));
            list.iter().for_each(|id| bytes.put_u64_le(*id));
        }
        bytes.put_u32_le(u32::try_from(self.incarnations.len()).expect("bounded"));
        for (id, incarnation) in &self.incarnations {
            bytes.put_u64_le(*id);
            bytes.put_u64_le(*incarnation);
        }
        bytes.freeze()
    }

    fn lists(&self) -> [&Vec<u64>; 5] {
        [&self.voters, &self.outgoing, &self.learners, &self.learners_next, &self.returning]
    }

    /// Decodes the data of an entry; `None` if it is malformed.
    pub fn decode(mut bytes: &[u8]) -> Option<Membership> {
        if bytes.try_get_u8().ok()? != FORMAT {
            return None;
        }
        let auto_leave = bytes.try_get_u8().ok()? == 1;
        let mut numbers = |each: usize| -> Option<Vec<u64>> {
            // Incarnations of removed members stay, so they may outnumber the members.
            let count = bytes.try_get_u32_le().ok().filter(|count| *count <= 1 << 16)?;
            (0..count as usize * each).map(|_| bytes.try_get_u64_le().ok()).collect()
        };
        let mut list = || -> Option<Vec<u64>> {
            let list: Vec<u64> = numbers(1)?;
            (list.len() <= MEMBERS && list.is_sorted_by(|left, right| left < right)).then_some(list)
        };
        let voters = list()?;
        let outgoing = list()?;
        let learners = list()?;
        let learners_next = list()?;
        let returning = list()?;
        let pairs: Vec<u64> = numbers(2)?;
        let incarnations =
            pairs.as_chunks().0.iter().map(|&[id, incarnation]| (id, incarnation)).collect();
        let membership = Membership {
            voters,
            outgoing,
            learners,
            learners_next,
            returning,
            incarnations,
            auto_leave,
        };
        let valid = bytes.is_empty()
            && !membership.voters.is_empty()
            && membership.members().len() <= MEMBERS
            && !membership.members().contains(&0);
        valid.then_some(membership)
    }
}

/// The memberships in the log: the one in effect at its base, and all later ones.
#[derive(Debug, Clone)]
pub(crate) struct History {
    /// In order of index; never empty.
    entries: Vec<(u64, Membership)>,
}

impl History {
    pub(crate) fn new(entries: Vec<(u64, Membership)>) -> History {
        assert!(!entries.is_empty() && entries.is_sorted_by(|left, right| left.0 < right.0));
        History { entries }
    }

    fn newest(&self) -> &(u64, Membership) {
        self.entries.last().expect("never empty")
    }

    /// The membership in effect.
    pub(crate) fn membership(&self) -> &Membership {
        &self.newest().1
    }

    /// The log index of the membership in effect.
    pub(crate) fn index(&self) -> u64 {
        self.newest().0
    }

    /// The previous membership, if known.
    pub(crate) fn previous(&self) -> Option<&Membership> {
        let position = self.entries.len().checked_sub(2)?;
        Some(&self.entries[position].1)
    }

    /// Members of an earlier known membership that are not in the current one.
    pub(crate) fn former_members(&self) -> Vec<u64> {
        let mut former = Vec::new();
        for id in self.entries.iter().flat_map(|(_, membership)| membership.members()) {
            if !self.membership().contains(id) {
                insert(&mut former, id);
            }
        }
        former
    }

    /// The membership in effect at `index`.
    pub(crate) fn at(&self, index: u64) -> Option<&Membership> {
        let entry = self.entries.iter().rev().find(|entry| entry.0 <= index);
        entry.map(|(_, membership)| membership)
    }

    pub(crate) fn push(&mut self, index: u64, membership: Membership) {
        assert!(index > self.index());
        self.entries.push((index, membership));
    }

    /// Inserts a membership whose damaged entry was repaired.
    pub(crate) fn restore(&mut self, index: u64, membership: Membership) {
        let position = self.entries.partition_point(|entry| entry.0 < index);
        if self.entries.get(position).is_none_or(|entry| entry.0 != index) {
            self.entries.insert(position, (index, membership));
        }
    }

    /// Drops memberships from `index` on. Returns whether the one in effect changed.
    pub(crate) fn truncate(&mut self, index: u64) -> bool {
        let before = self.entries.len();
        self.entries.retain(|entry| entry.0 < index);
        assert!(!self.entries.is_empty(), "the log's beginning is committed and stays");
        self.entries.len() != before
    }

    /// Drops memberships that were superseded at or before `index`.
    pub(crate) fn compact(&mut self, index: u64) {
        let older = self.entries.iter().filter(|entry| entry.0 <= index).count();
        self.entries.drain(..older.saturating_sub(1));
    }
}
