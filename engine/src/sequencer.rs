//! The total order: effects from all cores become batches, and batches become log entries.
//!
//! Revisions are assigned where a request is evaluated, so effects arrive from several cores
//! slightly out of order. The sequencer restores the order without gaps, packs queued effects into
//! batches, and reports committed batches in order.

mod by_entry;
mod clustered;
mod packing;
mod single_node;
mod tail;
#[cfg(test)]
mod tests;
mod write;

use std::collections::VecDeque;
use std::sync::Arc;

use by_entry::ByEntry;
use bytes::Bytes;
use mainstay_raft::Node;
use mainstay_runtime::limits::SPILLED_BYTES_MIN;
use mainstay_runtime::memory::spill::Buffer;
pub(crate) use packing::EncodedEffect;
use packing::{Packed, Packing};
use tail::Tail;
pub(crate) use tail::{Next, Own};
pub use write::LogEntry;
pub(crate) use write::LogWrite;
pub(crate) use write::revisions;

use crate::durability::{Class, Classes, ceiling};
use crate::effect::{Batch, Control, Deletion, Effect, Item, SharedBatch};
use crate::limits;
use crate::log::key_index::ChangedKey;
use crate::log::raw::RawBatch;
use crate::record::Revision;
use crate::watch::Summary;

/// The most items for which a batch is given room at once.
const PREALLOCATED_ITEMS: usize = 64;

/// A batch's log payload, encoded in advance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Payload {
    pub data: Bytes,
    /// The staging number, if the log has already written it.
    pub staged: Option<u64>,
}

/// A batch on its way to the log.
#[derive(Debug)]
pub struct Append {
    pub batch: SharedBatch,
    pub write: LogWrite,
}

/// A control that waits to be ordered, with the ID by which its waiter is found.
#[derive(Debug)]
struct QueuedControl {
    control: Control,
    /// Comes after the effect of this revision, in the same batch if it can.
    after: Revision,
    control_id: u64,
}

#[derive(Debug)]
struct InFlight {
    batch: SharedBatch,
    /// Raft's number of the write that it is part of.
    write: u64,
    control_ids: Vec<u64>,
    /// What its commit waits for.
    class: Class,
    /// Its share of the uncommitted bytes.
    effect_bytes: usize,
    /// Bytes that it keeps in memory until it is durable.
    weight: usize,
    /// The ceiling that it sets.
    ceiling: Option<Revision>,
}

/// The ID of controls that nobody waits for.
pub(crate) const NOBODY: u64 = 0;

/// The result of a log write completing.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// In order.
    pub committed: Vec<Committed>,
    /// Bytes of effects that have become durable.
    pub durable_bytes: usize,
}

/// A committed batch.
#[derive(Debug, PartialEq, Eq)]
pub struct Committed {
    pub batch: SharedBatch,
    /// The IDs of the batch's controls, in order.
    pub tickets: Vec<u64>,
}

impl Committed {
    #[inline]
    #[cfg(test)]
    pub(crate) fn control_ids(&self) -> &[u64] {
        &self.tickets
    }
}

/// An item that consumed a revision.
#[derive(Debug)]
enum Queued {
    Effect(Effect, Option<EncodedEffect>),
    /// With its encoded log payload.
    Deletion(Deletion, Payload),
}

/// The sequencer of one store. It runs on core 0.
#[derive(Debug)]
pub struct Sequencer {
    node: Node,
    /// Replaces the log's encoding of a batch.
    encode: Option<fn(&Batch) -> Bytes>,
    /// For the WAL's key index.
    changed_keys: ByEntry<Vec<ChangedKey>>,
    /// Of the batches that were packed here.
    summaries: ByEntry<Summary>,
    /// The entries of other leaders, which are parsed once, when they are appended.
    parsed: ByEntry<RawBatch>,
    /// The first revision that is not in a batch yet.
    next_revision: Revision,
    /// Effects from `next_revision` on; `None` where one is still on its way.
    effects: VecDeque<Option<Queued>>,
    controls: VecDeque<QueuedControl>,
    /// Appended, not yet durable; oldest first.
    in_flight: VecDeque<InFlight>,
    /// How many of these are already committed.
    committed: usize,
    /// Bytes of those batches and of the versions that they replace.
    relaxed_bytes: usize,
    classes: Classes,
    /// The log is durable up to this index.
    durable_index: u64,
    /// Writes were submitted to the kernel up to this index.
    submitted_index: u64,
    /// The newest ceiling that is on its way or durable.
    ceiling_ordered: Revision,
    /// Relaxed batches may become visible up to this revision.
    ceiling_durable: Revision,
    /// The revision before those that are skipped by the first entry of the term.
    skipped_after: Option<Revision>,
    /// A lower ceiling is to be logged: nothing relaxed was written for a while.
    ceiling_closes: bool,
    relaxed_batches: u64,
    /// Appends are paused: a membership change waits for everything to be durable.
    is_paused: bool,
    /// The unapplied entries of a member that is, or has been since its start, clustered.
    tail: Option<Tail>,
}

impl Sequencer {
    /// Continues after `revision`, the newest in the log, with the payloads that `encode` makes.
    #[cfg(test)]
    pub(crate) fn new(node: Node, revision: Revision, encode: fn(&Batch) -> Bytes) -> Sequencer {
        Sequencer { encode: Some(encode), ..Sequencer::after(node, revision) }
    }

    /// Continues after `revision`, the newest in the log.
    pub(crate) fn after(node: Node, revision: Revision) -> Sequencer {
        Sequencer {
            node,
            encode: None,
            changed_keys: ByEntry::default(),
            summaries: ByEntry::default(),
            parsed: ByEntry::default(),
            next_revision: revision + 1,
            effects: VecDeque::new(),
            controls: VecDeque::new(),
            in_flight: VecDeque::new(),
            committed: 0,
            relaxed_bytes: 0,
            classes: Classes::default(),
            durable_index: 0,
            submitted_index: 0,
            ceiling_ordered: 0,
            ceiling_durable: 0,
            skipped_after: None,
            ceiling_closes: false,
            relaxed_batches: 0,
            is_paused: false,
            tail: None,
        }
    }

    /// Sets the durability classes of key prefixes.
    pub(crate) fn set_classes(&mut self, classes: Classes) {
        self.classes = classes;
    }

    pub(crate) fn classes(&self) -> &Classes {
        &self.classes
    }

    /// Makes the term begin with an entry that skips revisions up to `revision`, which a crashed
    /// process may have exposed without logging them. Must be called before anything else.
    pub(crate) fn skip_to(&mut self, revision: Revision) {
        assert!(self.effects.is_empty() && revision >= self.next_revision);
        self.skipped_after = Some(self.next_revision - 1);
        self.next_revision = revision + 1;
    }

    /// Whether the ceiling allows revisions to be visible that are not durable.
    pub(crate) fn has_open_ceiling(&self) -> bool {
        self.ceiling_ordered >= self.next_revision
    }

    /// How many relaxed batches there have been.
    pub(crate) fn relaxed_batches(&self) -> u64 {
        self.relaxed_batches
    }

    /// Lowers the ceiling: the next batch records that no later revision was visible.
    pub(crate) fn close_ceiling(&mut self) {
        self.ceiling_closes = self.has_open_ceiling();
    }

    /// Lowers the ceiling for good: all later writes are `fsync`, so that none raises it again.
    pub(crate) fn end_relaxed_writes(&mut self) {
        self.classes = Classes::default();
        self.close_ceiling();
    }

    pub fn node(&self) -> &Node {
        &self.node
    }

    /// Makes a single node campaign at once.
    pub fn campaign(&mut self) {
        self.node.campaign();
    }

    /// Whether the log can take one more batch, if `max` may wait for it to be durable.
    pub(crate) fn may_append(&self, max: usize) -> bool {
        if let Some(tail) = &self.tail {
            return tail.in_pipeline() < max;
        }
        let waiting = self.in_flight.len() - self.committed;
        waiting < max && self.in_flight.len() < max.max(limits::RELAXED_IN_FLIGHT)
    }

    /// Batches that are not durable, or not committed.
    pub fn in_flight(&self) -> usize {
        self.tail.as_ref().map_or(self.in_flight.len(), Tail::in_flight)
    }

    /// The numbers of the oldest and the newest write that is not durable.
    pub(crate) fn pending_writes(&self) -> Option<(u64, u64)> {
        match &self.tail {
            Some(tail) => tail.pending_writes(),
            None => Some((self.in_flight.front()?.write, self.in_flight.back()?.write)),
        }
    }

    /// Queues an effect at its revision.
    pub fn effect(&mut self, effect: Effect) {
        self.queue(effect.revision, Queued::Effect(effect, None));
    }

    /// Queues an effect that its owner has encoded.
    pub(crate) fn encoded_effect(&mut self, effect: Effect, encoded: EncodedEffect) {
        self.queue(effect.revision, Queued::Effect(effect, Some(encoded)));
    }

    /// The keys that an entry changes, if they are known without parsing it.
    pub(crate) fn take_changed_keys(&mut self, entry: &LogEntry) -> Option<Vec<ChangedKey>> {
        self.changed_keys.take(entry.index, entry.term)
    }

    /// The summary of a committed batch that was packed here.
    pub(crate) fn take_summary(&mut self, batch: &Batch) -> Option<Summary> {
        self.summaries.take(batch.index, batch.term)
    }

    /// Queues a deletion with its [payload](crate::log::encode::encode_deletion).
    pub(crate) fn deletion(&mut self, deletion: Deletion, payload: Payload) {
        self.queue(deletion.revision, Queued::Deletion(deletion, payload));
    }

    fn queue(&mut self, revision: Revision, queued: Queued) {
        assert!(revision >= self.next_revision, "a revision is used once");
        let position = usize::try_from(revision - self.next_revision).expect("not negative");
        // Revisions are taken under a limit, so this window is bounded by it.
        assert!(position <= 2 * limits::UNCOMMITTED_REVISIONS as usize);
        if self.effects.len() <= position {
            self.effects.resize_with(position, || None);
            return self.effects.push_back(Some(queued));
        }
        let slot = &mut self.effects[position];
        assert!(slot.is_none(), "a revision is used once");
        *slot = Some(queued);
    }

    /// Queues a control after the effect of revision `after` (0: anywhere).
    pub(crate) fn control(&mut self, control: Control, after: Revision, control_id: u64) {
        self.controls.push_back(QueuedControl { control, after, control_id });
    }

    /// Whether there is something that could be put in a batch.
    pub(crate) fn has_work(&self) -> bool {
        if self.is_paused {
            return self.ceiling_closes;
        }
        matches!(self.effects.front(), Some(Some(_)))
            || self.ceiling_closes
            || self.controls.front().is_some_and(|control| control.after < self.next_revision)
    }

    /// Packs the gapless prefix of the queue into the next batch, up to a byte limit. Single node
    /// only.
    pub(crate) fn pack(&mut self) -> Option<Append> {
        if let Some(append) = self.term_start() {
            return Some(append);
        }
        let contents = self.take_batch()?;
        Some(self.append_batch(contents))
    }

    /// Takes the batch of the log's next entry.
    fn take_batch(&mut self) -> Option<Contents> {
        if self.is_paused && !self.ceiling_closes {
            return None;
        }
        if let Some(Some(Queued::Deletion(..))) = self.effects.front()
            && let Some(Some(Queued::Deletion(deletion, payload))) = self.effects.pop_front()
        {
            self.next_revision += 1;
            let batch = self.next_batch(deletion.revision - 1, vec![Item::Deletion(deletion)]);
            let control_ids = Vec::new();
            let class = Class::Fsync;
            return Some(Contents {
                batch,
                payload,
                control_ids,
                class,
                ceiling: None,
                effect_bytes: 0,
            });
        }
        let revision_before = self.next_revision - 1;
        let (packing, control_ids, class, ceiling) = self.take_items();
        if packing.is_empty() {
            return None;
        }
        let Packed { items, payload, keys, summary, effect_bytes } = match self.tail {
            _ if packing.bytes() >= SPILLED_BYTES_MIN => packing.finish(Buffer::with_capacity),
            None => packing.finish(crate::log::payload::Payload::with_capacity),
            // Raft keeps the payload for the peers, with a trailer where the WAL needs padding.
            Some(_) => packing.finish(Vec::with_capacity),
        };
        let batch = self.next_batch(revision_before, items);
        self.changed_keys.push(batch.index, batch.term, keys);
        self.summaries.push(batch.index, batch.term, summary);
        let data = self.encode.map_or(payload, |encode| encode(&batch));
        let payload = Payload { data, staged: None };
        Some(Contents { batch, payload, control_ids, class, ceiling, effect_bytes })
    }

    fn next_batch(&self, revision_before: Revision, items: Vec<Item>) -> SharedBatch {
        let index = self.node.last_index() + 1;
        let term = self.node.term();
        let revision_after = self.next_revision - 1;
        Arc::new(Batch { index, term, revision_before, revision_after, items })
    }

    /// Takes effects and controls, with the IDs of the latter, their strictest class, and the
    /// ceiling that they set.
    fn take_items(&mut self) -> (Packing, Vec<u64>, Class, Option<Revision>) {
        // The batch stays in the watch ring, so its capacity must not be that of a whole backlog.
        let ready = self.effects.iter().take(PREALLOCATED_ITEMS).take_while(|slot| slot.is_some());
        let mut packing = Packing::with_capacity(ready.count());
        let mut control_ids = Vec::new();
        self.take_controls(&mut packing, &mut control_ids);
        // If no batch is pending, relaxed effects get a batch of their own ahead of stricter ones.
        let relaxed_first = packing.is_empty() && self.in_flight.len() == self.committed;
        let mut strictest = if packing.is_empty() { Class::Memory } else { Class::Fsync };
        while let Some(Some(Queued::Effect(effect, _))) = self.effects.front() {
            assert_eq!(effect.revision, self.next_revision);
            let of_effect = self.classes.of_effect(effect);
            if relaxed_first && of_effect > strictest && !packing.is_empty() {
                break;
            }
            strictest = strictest.max(of_effect);
            let Some(Some(Queued::Effect(effect, encoded))) = self.effects.pop_front() else {
                unreachable!("just seen")
            };
            self.next_revision += 1;
            packing.add_effect(effect, encoded);
            if !self.controls.is_empty() {
                let effects = packing.len();
                self.take_controls(&mut packing, &mut control_ids);
                if packing.len() > effects {
                    strictest = Class::Fsync;
                }
            }
            if packing.bytes() >= limits::ENTRY_BYTES {
                break;
            }
        }
        let ceiling = self.next_ceiling(!packing.is_empty() && strictest < Class::Fsync);
        if let Some(revision) = ceiling {
            packing.add_control(self::ceiling(revision));
            control_ids.push(NOBODY);
            strictest = Class::Fsync;
        }
        (packing, control_ids, strictest, ceiling)
    }

    /// The ceiling that the present batch has to set, if any.
    fn next_ceiling(&mut self, relaxed: bool) -> Option<Revision> {
        let newest = self.next_revision - 1;
        if relaxed {
            self.ceiling_closes = false;
            self.relaxed_batches += 1;
            if newest + limits::CEILING_RESERVE / 2 > self.ceiling_ordered {
                self.ceiling_ordered = newest + limits::CEILING_RESERVE;
                return Some(self.ceiling_ordered);
            }
            return None;
        }
        if std::mem::take(&mut self.ceiling_closes) && self.has_open_ceiling() {
            self.ceiling_ordered = newest;
            // From here on no later revision becomes visible early.
            self.ceiling_durable = self.ceiling_durable.min(newest);
            return Some(newest);
        }
        None
    }

    fn take_controls(&mut self, packing: &mut Packing, control_ids: &mut Vec<u64>) {
        while packing.bytes() < limits::ENTRY_BYTES
            && let Some(queued) = self.controls.pop_front_if(|next| next.after < self.next_revision)
        {
            packing.add_control(queued.control);
            control_ids.push(queued.control_id);
        }
    }
}

/// A batch that is about to be proposed.
struct Contents {
    batch: SharedBatch,
    payload: Payload,
    control_ids: Vec<u64>,
    class: Class,
    ceiling: Option<Revision>,
    effect_bytes: usize,
}
