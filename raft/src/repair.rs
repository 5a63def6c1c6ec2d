//! Recovery from damaged entries and lost disks.
//!
//! **A damaged entry** has a known index and term but unreadable content. It may have been
//! acknowledged, so it is never treated as absent (Alagappan et al., "Protocol-Aware Recovery for
//! Consensus-Based Storage", FAST 2018):
//!
//! * It counts in elections: the member grants no vote to a shorter log.
//! * It is not acknowledged: the reported durable index ends before it until it is repaired.
//! * It is not sent, and nothing from it on is applied. A leader commits nothing from it on.
//! * A follower requests it from the leader. A leader requests it from all peers, because it may be
//!   the only member whose log is long enough to lead. A copy with the same index and term is the
//!   same entry.
//! * If a quorum never had it, it is not committed and they can elect one of themselves. If a peer
//!   has compacted it, the leader needs that snapshot. In both cases the leader steps down and
//!   delays its next campaign, and the next leader's entries or snapshot replace the entry. A
//!   leader never truncates its own log.
//! * A follower that has applied it, and more than the leader's snapshot holds, cannot install that
//!   snapshot. It forgets the damage, because the entry is committed and the leader's snapshot
//!   covers it. A start that needs the entry finds the damage again.
//! * If no reachable member has it, the cluster waits for one that does. A member that has applied it
//!   can cover it with a snapshot of its own instead.
//!
//! A disk that cannot identify the entries that it lost counts as a lost disk.
//!
//! **A lost disk** loses the member's votes and acknowledged entries. If the member returned empty
//! under its old identity, it could vote twice in a term or help elect a leader that lacks
//! committed entries. So it returns with a greater [`Config::incarnation`], which counts as a
//! different voter: every message carries the sender's incarnation, every membership lists the
//! nonzero incarnations, and votes and acknowledgements count only if the two match. A leader that
//! sees a new incarnation replaces the voter with a learner, in an ordinary membership change
//! committed by a majority of the others, and promotes it once it has caught up. Until then the
//! member does not vote, campaign or count towards a quorum. Late messages of the old incarnation
//! are treated like those of a removed member.
//!
//! [`Config::incarnation`]: crate::Config::incarnation

use std::collections::{BTreeMap, BTreeSet};

use crate::error::StepError;
use crate::membership::Membership;
use crate::messages::{Body, RepairResult};
use crate::node::Node;
use crate::progress::State;
use crate::quorum;
use crate::types::{Damage, EntriesWanted, Entry, EntryKind, Role};

/// Entries read for peers at a time.
const MAX_REPAIR_READS: usize = 64;

/// Election timeouts for which a leader that stepped down for a repair does not campaign.
const YIELD_ELECTION_TIMEOUTS: u64 = 4;

#[derive(Debug, Default)]
pub(crate) struct Repairs {
    /// The tick of the last repair request.
    requested_at: u64,
    /// For each damaged index, the peers that reported the entry absent.
    absent: BTreeMap<u64, Vec<u64>>,
    /// Indexes of repairs that are being written.
    being_written: BTreeSet<u64>,
    /// Peer and index of the entries that the owner is reading for repairs.
    repair_reads: Vec<(u64, u64)>,
    /// The member does not campaign before this tick.
    yield_until: u64,
}

impl Repairs {
    pub(crate) fn clear_responses(&mut self) {
        self.absent.clear();
    }

    /// Another member leads, which is what the delay was for.
    pub(crate) fn end_yielding(&mut self) {
        self.yield_until = 0;
    }

    pub(crate) fn forget_before(&mut self, index: u64) {
        self.being_written = self.being_written.split_off(&(index + 1));
        self.absent.clear();
    }
}

impl Node {
    /// Reports an unreadable entry on this member's disk. No effect if it was compacted or
    /// replaced.
    pub fn damaged(&mut self, damage: Damage) {
        let index = damage.index;
        self.forget_reading(index);
        self.repairs.repair_reads.retain(|read| read.1 != index);
        let known = self.log.term_at(index) == Some(damage.term) && index > self.log.base_index;
        if !known || index > self.log.durable {
            return;
        }
        let copy = self.log.cached(index).cloned();
        self.log.damaged.insert(index, damage);
        if let Some(copy) = copy {
            self.offer_repair(&copy);
        }
    }

    /// Reports that the owner's snapshot covers the entries up to `index`, so that damaged ones need no
    /// copy. The owner responds to requests for those with [`entries_compacted`](Node::entries_compacted).
    pub fn damage_covered(&mut self, index: u64) {
        assert!(index <= self.applied, "a snapshot holds only what was applied");
        self.give_up_repairs(index);
        if self.role == Role::Leader { self.advance_commit() } else { self.acknowledge() }
    }

    /// Damaged entries that are not repaired yet.
    pub fn damages(&self) -> impl Iterator<Item = &Damage> {
        self.log.damaged.values()
    }

    /// Whether this member must not campaign: a membership entry is damaged, or it has just stepped
    /// down for a repair.
    pub(crate) fn must_not_lead(&self) -> bool {
        let blind = |damage: &Damage| damage.kind == EntryKind::Membership;
        self.now < self.repairs.yield_until || self.log.damaged.values().any(blind)
    }

    /// Requests the damaged entries from the leader or, on the leader, from all peers.
    pub(crate) fn request_repairs(&mut self) {
        if self.log.damaged.is_empty() || self.now < self.repairs.requested_at + 2 {
            return;
        }
        self.repairs.requested_at = self.now;
        let open = self.log.damaged.values();
        let open = open.filter(|damage| !self.repairs.being_written.contains(&damage.index));
        let open: Vec<Damage> = open.take(self.options.repairs_at_once).copied().collect();
        let everybody: Vec<u64> = match self.role {
            Role::Leader => self.leading.peers.keys().copied().collect(),
            _ => vec![self.leader],
        };
        for Damage { index, term: entry_term, .. } in open {
            for peer in &everybody {
                self.send(*peer, Body::RepairRequest { index, entry_term });
            }
        }
    }

    pub(crate) fn handle_repair_request(&mut self, from: u64, index: u64, entry_term: u64) {
        if index <= self.log.base_index {
            self.send_repair_response(from, index, entry_term, RepairResult::Compacted);
            if self.role == Role::Leader {
                self.begin_snapshot(from);
            }
        } else if self.log.term_at(index) != Some(entry_term) {
            self.send_repair_response(from, index, entry_term, RepairResult::Absent);
        } else if let Some(entry) = self.log.cached(index).cloned() {
            self.send_repair_response(from, index, entry_term, RepairResult::Intact(entry));
        } else if index > self.log.durable || self.log.damaged.contains_key(&index) {
            self.send_repair_response(from, index, entry_term, RepairResult::Unknown);
        } else if self.repairs.repair_reads.len() < MAX_REPAIR_READS {
            self.repairs.repair_reads.push((from, index));
            let max_bytes = self.options.message_bytes;
            self.out.entries_wanted.push(EntriesWanted { from: index, to: index, max_bytes });
        }
    }

    fn send_repair_response(&mut self, to: u64, index: u64, entry_term: u64, result: RepairResult) {
        self.send(to, Body::RepairResponse { index, entry_term, answer: result });
    }

    /// The owner cannot read an entry that peers requested for repair, so they need its snapshot.
    pub(crate) fn refuse_repair_copies(&mut self, index: u64) {
        let reads: Vec<_> =
            self.repairs.repair_reads.extract_if(.., |read| read.1 == index).collect();
        let Some(term) = self.log.term_at(index).filter(|_| index <= self.applied) else { return };
        for (peer, _) in reads {
            self.send_repair_response(peer, index, term, RepairResult::Compacted);
            if self
                .leading
                .peers
                .get(&peer)
                .is_some_and(|progress| !matches!(progress.state, State::Snapshot(_)))
            {
                self.begin_snapshot(peer);
            }
        }
    }

    /// Sends an entry that the owner has read to the peers that requested it for repair.
    pub(crate) fn send_repair_copy(&mut self, entry: &Entry) {
        let repair_reads = std::mem::take(&mut self.repairs.repair_reads);
        for (peer, index) in repair_reads {
            if index == entry.index {
                let result = RepairResult::Intact(entry.clone());
                self.send_repair_response(peer, index, entry.term, result);
            } else {
                self.repairs.repair_reads.push((peer, index));
            }
        }
    }

    pub(crate) fn handle_repair_response(
        &mut self,
        from: u64,
        index: u64,
        entry_term: u64,
        result: RepairResult,
    ) -> Result<(), StepError> {
        if self.log.damaged.get(&index).is_none_or(|damage| damage.term != entry_term) {
            return Ok(());
        }
        match result {
            RepairResult::Intact(entry) => {
                let valid =
                    entry.kind == EntryKind::Normal || Membership::decode(&entry.data).is_some();
                if (entry.index, entry.term) != (index, entry_term) || !valid {
                    return Err(StepError::Malformed { from });
                }
                self.offer_repair(&entry);
            }
            RepairResult::Absent if self.role == Role::Leader => self.note_absent(from, index),
            RepairResult::Compacted if self.role == Role::Leader => self.yield_leadership(),
            _ => {}
        }
        Ok(())
    }

    /// Records that a peer never had a damaged entry. If a quorum never had it, it is not
    /// committed.
    fn note_absent(&mut self, from: u64, index: u64) {
        let absent = self.repairs.absent.entry(index).or_default();
        if !absent.contains(&from) {
            absent.push(from);
        }
        let lacks = |id| absent.contains(&id);
        let then = self.history.at(index);
        if quorum::holds(self.history.membership(), lacks)
            && then.is_some_and(|then| quorum::holds(then, lacks))
        {
            self.yield_leadership();
        }
    }

    /// Steps down and lets the others campaign first, because this member's disk holds them up. Unlike a
    /// transfer, it needs no follower with the whole log. No effect on a non-leader or a single node.
    pub fn yield_leadership(&mut self) {
        if self.role != Role::Leader || self.alone {
            return;
        }
        let delay_ticks = YIELD_ELECTION_TIMEOUTS * u64::from(self.options.election_ticks);
        self.repairs.yield_until = self.now + delay_ticks;
        self.become_follower(self.hard_state.term, 0);
    }

    /// Uses `entry` to repair the local copy, if that is damaged.
    pub(crate) fn offer_repair(&mut self, entry: &Entry) {
        let damage = self.log.damaged.get(&entry.index);
        if damage.is_none_or(|damage| damage.term != entry.term)
            || !self.repairs.being_written.insert(entry.index)
        {
            return;
        }
        if entry.kind == EntryKind::Membership
            && let Some(membership) = Membership::decode(&entry.data)
        {
            self.history.restore(entry.index, membership);
            self.on_membership_changed();
        }
        self.out.repairs.push(entry.clone());
    }

    /// The intact copy is on the disk.
    pub(crate) fn repaired(&mut self, index: u64) {
        self.repairs.being_written.remove(&index);
        self.log.damaged.remove(&index);
    }

    /// Forgets the damage up to `index`, the end of a leader's snapshot that this member does not
    /// install.
    pub(crate) fn give_up_repairs(&mut self, index: u64) {
        self.log.damaged.retain(|damaged, _| *damaged > index);
    }

    /// Drops pending repairs from `index` on after a truncation.
    pub(crate) fn cut_repairs(&mut self, index: u64) {
        self.repairs.being_written.split_off(&index);
        self.out.repairs.retain(|entry| entry.index < index);
    }
}
