//! A validated batch that still borrows from its encoded payload. Recovery reads millions of
//! records but keeps only each key's last, and each shard materializes its own.

use std::ops::Range;

use bytes::Bytes;
use mainstay_raft::EntryKind;

use super::decode::{self, DecodeError, RawChange, Walked};
use super::frame::{FrameHeader, FrameKind};
use super::key_index::ChangedKey;
use super::replay::EMPTY_BATCH;
use crate::effect::{Batch, Control};
use crate::record::Revision;
use crate::sequencer::LogEntry;
use crate::{placement, prefetch};

/// Prefetch distance in changes. The payload was read by another thread, so it is not cached.
const AHEAD: usize = 8;
const HEAD_BYTES: usize = 128;

/// A validated, encoded batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RawBatch {
    header: FrameHeader,
    payload: Bytes,
    changes: Vec<ChangePosition>,
    /// Each with the number of changes before it.
    controls: Vec<(usize, Control)>,
}

/// The location of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct ChangePosition {
    /// The key's [`placement::hash`].
    hash: u64,
    revision: Revision,
    /// Bytes from the start of the payload.
    offset: u32,
}

/// One step of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step<'a> {
    /// A change of a selected key, with the key's hash.
    Change(u64, RawChange<'a>),
    Control(&'a Control),
}

impl RawBatch {
    /// Validates an entry frame's payload. Fails exactly when [`decode`](decode::decode) does.
    pub(crate) fn read(header: FrameHeader, payload: Bytes) -> Result<RawBatch, DecodeError> {
        let mut changes = Vec::new();
        let mut controls = Vec::new();
        decode::walk(&header, &payload, |walked| match walked {
            Walked::Effect { changes: count, .. } => changes.reserve(count),
            Walked::Change { offset, change } => {
                let offset = u32::try_from(offset).expect("a payload's length is of 32 bits");
                let hash = placement::hash(change.key);
                changes.push(ChangePosition { hash, revision: change.revision, offset });
            }
            Walked::Control(control) => controls.push((changes.len(), control)),
        })?;
        Ok(RawBatch { header, payload, changes, controls })
    }

    /// The batch of a Raft entry; an empty one if the entry is Raft's own.
    pub fn of(entry: &LogEntry) -> Result<RawBatch, DecodeError> {
        let payload = if entry.kind == EntryKind::Normal && !entry.payload.is_empty() {
            entry.payload.clone()
        } else {
            Bytes::from_static(&EMPTY_BATCH)
        };
        let header = FrameHeader {
            kind: FrameKind::Entry,
            payload_length: payload.len() as u32,
            previous_crc: 0,
            segment: 0,
            position: 0,
            durable_position: 0,
            term: entry.term,
            index: entry.index,
            revision_before: entry.revision_before,
            revision_after: entry.revision_after,
        };
        RawBatch::read(header, payload)
    }

    pub fn index(&self) -> u64 {
        self.header.index
    }

    pub fn term(&self) -> u64 {
        self.header.term
    }

    pub(crate) fn revision_before(&self) -> Revision {
        self.header.revision_before
    }

    pub fn revision_after(&self) -> Revision {
        self.header.revision_after
    }

    /// The payload that it was read from.
    pub(crate) fn into_payload(self) -> Vec<u8> {
        self.payload.into()
    }

    pub(super) fn into_shared_payload(self) -> Bytes {
        self.payload
    }

    /// Its approximate size in memory.
    pub fn bytes(&self) -> usize {
        self.payload.len() + self.changes.len() * size_of::<ChangePosition>()
    }

    pub fn controls(&self) -> impl Iterator<Item = &Control> {
        self.controls.iter().map(|(_, control)| control)
    }

    /// The key hashes of all changes, in order.
    pub fn hashes(&self) -> impl Iterator<Item = u64> {
        self.changes.iter().map(|position| position.hash)
    }

    /// The number of changes.
    pub(crate) fn change_count(&self) -> usize {
        self.changes.len()
    }

    /// The keys of the changes from number `first` on.
    pub(crate) fn changed_keys(&self, first: usize) -> impl Iterator<Item = ChangedKey> {
        self.changes[first..].iter().map(|position| (position.hash, position.revision))
    }

    /// The controls, each with the number of changes before it.
    pub(crate) fn placed_controls(&self) -> &[(usize, Control)] {
        &self.controls
    }

    /// The changes with these numbers whose key hash is `wanted`.
    pub(crate) fn changes_in(
        &self,
        numbers: Range<usize>,
        wanted: impl Fn(u64) -> bool,
    ) -> impl Iterator<Item = RawChange<'_>> {
        let positions = self.changes[numbers].iter().filter(move |position| wanted(position.hash));
        positions.map(|position| self.change_at(position))
    }

    fn change_at(&self, position: &ChangePosition) -> RawChange<'_> {
        let change = decode::change_at(&self.payload, position.offset as usize, position.revision);
        change.expect("it was read there before")
    }

    /// Visits, in order, all controls and the changes whose key hash is `wanted`.
    pub fn steps<'a>(&'a self, wanted: impl Fn(u64) -> bool, mut visit: impl FnMut(Step<'a>)) {
        let mut controls = self.controls.iter().peekable();
        for (number, position) in self.changes.iter().enumerate() {
            while let Some((_, control)) = controls.next_if(|(before, _)| *before <= number) {
                visit(Step::Control(control));
            }
            if let Some(soon) = self.changes.get(number + AHEAD).filter(|soon| wanted(soon.hash)) {
                prefetch::from(self.payload[soon.offset as usize..].as_ptr(), HEAD_BYTES);
            }
            if wanted(position.hash) {
                visit(Step::Change(position.hash, self.change_at(position)));
            }
        }
        controls.for_each(|(_, control)| visit(Step::Control(control)));
    }

    /// Decodes into an owned batch.
    pub fn to_batch(&self) -> Batch {
        decode::decode(&self.header, &self.payload).expect("it was read before")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effect::{Change, Effect, Item};
    use crate::log::encode::encode;
    use crate::record::Record;

    fn batch() -> Batch {
        let change = |key: &str, revision| {
            let record = Record::new(key.as_bytes(), b"value", revision, revision, 1, 0);
            Change { record, previous: None }
        };
        let gone = Change { record: Record::tombstone(b"gone", 7), previous: None };
        let items = vec![
            Item::Control(Control::LeaseGrant { id: 1, ttl: 2 }),
            Item::Effect(Effect { revision: 6, changes: vec![change("a", 6), change("b", 6)] }),
            Item::Control(Control::LeaseRevoke { id: 1 }),
            Item::Effect(Effect { revision: 7, changes: vec![gone] }),
            Item::Control(Control::Compact { revision: 3 }),
        ];
        Batch { index: 9, term: 2, revision_before: 5, revision_after: 7, items }
    }

    fn header(batch: &Batch, payload: &[u8]) -> FrameHeader {
        FrameHeader {
            kind: FrameKind::Entry,
            payload_length: payload.len() as u32,
            previous_crc: 0,
            segment: 1,
            position: 1,
            durable_position: 0,
            term: batch.term,
            index: batch.index,
            revision_before: batch.revision_before,
            revision_after: batch.revision_after,
        }
    }

    #[test]
    fn steps_are_what_the_batch_has_in_its_order() {
        let batch = batch();
        let payload: Vec<u8> = encode(&batch).payload;
        let raw = RawBatch::read(header(&batch, &payload), payload.into()).unwrap();
        let without = placement::hash(b"b");
        let mut visited = Vec::new();
        raw.steps(
            |hash| hash != without,
            |step| match step {
                Step::Change(hash, change) => {
                    assert_eq!(hash, placement::hash(change.key));
                    visited.push(format!("{:?} {}", change.to_record(), change.revision));
                }
                Step::Control(control) => visited.push(format!("{control:?}")),
            },
        );
        let mut expected = Vec::new();
        for item in &batch.items {
            match item {
                Item::Control(control) => expected.push(format!("{control:?}")),
                Item::Effect(effect) => {
                    let records = effect.changes.iter().map(|change| &change.record);
                    let wanted = records.filter(|record| record.key() != b"b");
                    expected.extend(wanted.map(|record| format!("{record:?} {}", effect.revision)));
                }
                Item::Deletion(_) => unreachable!("there is none"),
            }
        }
        assert_eq!(visited, expected);
        assert_eq!(raw.controls().count(), 3);
        assert_eq!(raw.to_batch(), batch);
    }

    #[test]
    fn it_fails_where_decoding_does() {
        let batch = batch();
        let payload: Vec<u8> = encode(&batch).payload;
        for length in 0..payload.len() {
            let cut = payload[..length].to_vec();
            let header = header(&batch, &cut);
            let expected = decode::decode(&header, &cut).unwrap_err();
            assert_eq!(RawBatch::read(header, cut.into()).unwrap_err(), expected);
        }
    }
}
