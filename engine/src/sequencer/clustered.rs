//! Commitment in a cluster: an entry commits when a quorum holds it.

use bytes::{BufMut, Bytes};
use mainstay_raft::{Body, Entry, EntryKind, Message, Node, Ready, RepairResult};

use super::tail::{Own, Tail};
use super::write::{LogEntry, LogWrite, revisions};
use super::{Contents, Next, Payload, Sequencer};
use crate::effect::{Batch, Control, Item};
use crate::log::encode::encode;
use crate::log::raw::RawBatch;
use crate::record::Revision;

impl Sequencer {
    /// Whether this member has, or has had since its start, other members.
    pub(crate) fn is_clustered(&self) -> bool {
        self.tail.is_some()
    }

    /// Starts in cluster mode. `pending` are the entries after `index`; those in `damaged` have no
    /// payload.
    pub(crate) fn into_clustered(
        mut self,
        index: u64,
        revision: Revision,
        pending: Vec<LogEntry>,
        damaged: &[u64],
    ) -> Sequencer {
        self.tail = Some(Tail::new(index, revision, pending, damaged));
        self
    }

    /// Prepares for cluster mode: pauses appends until everything is durable.
    pub(crate) fn hold(&mut self) {
        self.is_paused = true;
        self.end_relaxed_writes();
    }

    /// Whether everything is durable and the ceiling is closed.
    pub(crate) fn is_settled(&self) -> bool {
        self.in_flight.is_empty() && !self.has_open_ceiling()
    }

    /// Switches a single node to cluster mode.
    pub(crate) fn enter_cluster_mode(&mut self) {
        assert!(self.is_paused && self.is_settled() && self.tail.is_none());
        let index = self.node.last_index();
        let revision = self.next_revision - 1;
        self.tail = Some(Tail::new(index, revision, Vec::new(), &[]));
        self.is_paused = false;
    }

    pub(crate) fn node_mut(&mut self) -> &mut Node {
        &mut self.node
    }

    pub(crate) fn tail(&self) -> &Tail {
        self.tail.as_ref().expect("the member is clustered")
    }

    pub(crate) fn tail_mut(&mut self) -> &mut Tail {
        self.tail.as_mut().expect("the member is clustered")
    }

    /// Whether the entries of a message have valid revision trailers.
    pub(crate) fn is_well_formed(message: &Message) -> bool {
        let valid = |entry: &Entry| {
            entry.kind != EntryKind::Normal
                || entry.data.is_empty()
                || revisions(&entry.data).is_some()
        };
        match &message.body {
            Body::Append { entries, .. } => entries.iter().all(valid),
            Body::RepairResponse { answer: RepairResult::Intact(entry), .. } => valid(entry),
            _ => true,
        }
    }

    /// Starts ordering after the end of the log, all of which is applied.
    pub(crate) fn begin_leadership(&mut self) {
        let tail = self.tail();
        assert_eq!(tail.applied_index(), tail.last_index(), "all is applied");
        self.next_revision = tail.last_revision() + 1;
        assert!(self.effects.is_empty() && self.controls.is_empty());
    }

    /// Proposes an entry that skips to `revision` and compacts. It precedes the leadership, and so is
    /// applied like another leader's. Returns whether Raft has taken it.
    pub(crate) fn propose_jump(&mut self, revision: Revision) -> bool {
        let last_index = self.tail().last_index();
        let before = self.tail().last_revision();
        if self.node.last_index() != last_index {
            return false;
        }
        let batch = Batch {
            index: last_index + 1,
            term: self.node.term(),
            revision_before: before,
            revision_after: revision,
            items: vec![Item::Control(Control::Compact { revision })],
        };
        self.node.propose(add_trailer(encode(&batch).payload.into(), before, revision)).is_ok()
    }

    /// Drops queued items after a loss of leadership.
    pub(crate) fn end_leadership(&mut self) {
        self.effects.clear();
        self.controls.clear();
        self.tail_mut().disown();
    }

    /// Proposes the gapless prefix of the queue as the next entry. Returns whether there was one.
    pub(crate) fn propose_next(&mut self, allows_follower_commit: bool) -> bool {
        if self.node.may_propose().is_err() {
            return false;
        }
        let Some(contents) = self.take_batch() else { return false };
        let Contents { batch, payload, control_ids, effect_bytes, .. } = contents;
        let Payload { data, staged } = payload;
        let length = data.len();
        let data = add_trailer(data, batch.revision_before, batch.revision_after);
        let entry = LogEntry {
            index: batch.index,
            term: batch.term,
            kind: EntryKind::Normal,
            revision_before: batch.revision_before,
            revision_after: batch.revision_after,
            payload: data.slice(..length),
            staged,
        };
        // The leader judges requests by its committed leases, compactions and documents, so no follower
        // may show a change of those first. Each has an ID.
        let index = if allows_follower_commit && control_ids.is_empty() {
            self.node.propose_for_follower_commit(data)
        } else {
            self.node.propose(data)
        };
        assert_eq!(index.expect("it may propose"), batch.index);
        self.tail_mut().push(entry, Some(Own { batch, control_ids, bytes: effect_bytes }));
        true
    }

    /// Takes Raft's `Ready`, with its log write split off.
    pub(crate) fn take_ready(&mut self) -> (Option<LogWrite>, Ready) {
        // A commit makes room for the batch that waits, whose entry can announce it.
        let proposes = self.has_work() && self.tail().has_backlog_room();
        let mut ready = if proposes && self.node.may_propose().is_ok() {
            self.node.ready_before_proposal()
        } else {
            self.node.ready()
        };
        let entries = std::mem::take(&mut ready.entries);
        let entries: Vec<LogEntry> = entries.iter().map(|entry| self.append_entry(entry)).collect();
        let tail = self.tail_mut();
        if ready.write == 0 {
            return (None, ready);
        }
        tail.write(ready.write, entries.iter().map(|entry| entry.payload.len()).sum());
        let repairs = std::mem::take(&mut ready.repairs);
        let write = LogWrite {
            number: ready.write,
            hard_state: ready.hard_state.take(),
            entries,
            repairs: repairs.iter().map(|entry| repair(tail, entry)).collect(),
            snapshot_parts: std::mem::take(&mut ready.snapshot_parts),
        };
        (Some(write), ready)
    }

    /// Takes an entry that Raft wants written, and returns its log form.
    fn append_entry(&mut self, entry: &Entry) -> LogEntry {
        let index = entry.index;
        let term = entry.term;
        let is_known = self.tail().get(index).is_some_and(|known| known.term == term);
        let entry = self.tail_mut().append(entry);
        if !is_known && let Ok(batch) = RawBatch::of(&entry) {
            self.changed_keys.push(index, term, batch.changed_keys(0).collect());
            self.parsed.push(index, term, batch);
        }
        entry
    }

    /// The batch of a committed entry that was not evaluated here.
    pub(crate) fn take_parsed(&mut self, entry: &LogEntry) -> RawBatch {
        let index = entry.index;
        let term = entry.term;
        let batch = self.parsed.take(index, term).map_or_else(|| RawBatch::of(entry), Ok);
        // The entry is committed, so this member cannot continue without it.
        batch.unwrap_or_else(|error| panic!("entry {index} of term {term}: {error}"))
    }

    /// The next batch or entry to be applied, up to `commit`.
    pub(crate) fn take_committed(&mut self, commit: u64) -> Option<Next> {
        self.tail_mut().take(commit)
    }
}

/// Converts an intact copy to its log form. If the entry is applied and has no batch, only the log
/// knows its revision.
fn repair(tail: &mut Tail, entry: &Entry) -> LogEntry {
    if let Some(repaired) = tail.repair(entry) {
        return repaired;
    }
    let before = revisions(&entry.data)
        .filter(|_| entry.kind == EntryKind::Normal)
        .map(|(before, _)| before)
        .or_else(|| tail.get(entry.index).map(|known| known.revision_before));
    let fits = LogEntry::of(entry, before.unwrap_or(0));
    fits.unwrap_or_else(|| panic!("the copy of entry {} is malformed", entry.index))
}

/// [`with_trailer`](super::write::with_trailer), in place if nobody else has the payload.
fn add_trailer(payload: Bytes, before: Revision, after: Revision) -> Bytes {
    match payload.try_into_mut() {
        Ok(mut data) => {
            data.put_i64_le(before);
            data.put_i64_le(after);
            data.freeze()
        }
        Err(payload) => super::write::with_trailer(&payload, before, after),
    }
}
