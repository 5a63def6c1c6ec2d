//! Encodes batches; [`decode`](super::decode) is the inverse.
//!
//! Numbers are LEB128 varints, zigzagged if signed. Byte strings are length-prefixed. See
//! storage-format.md for the layout.

use mainstay_runtime::memory::spill::Buffer;

use crate::effect::{Batch, Change, Control, Effect, Item};
use crate::record::{Record, Revision};

pub(crate) const ITEM_EFFECT: u8 = 1;
pub(crate) const ITEM_LEASE_GRANT: u8 = 2;
pub(crate) const ITEM_LEASE_REVOKE: u8 = 3;
pub(crate) const ITEM_LEASE_CHECKPOINT: u8 = 4;
pub(crate) const ITEM_COMPACT: u8 = 5;
pub(crate) const ITEM_DOCUMENT: u8 = 6;

pub(crate) const CHANGE_DELETE: u8 = 0;
pub(crate) const CHANGE_PUT: u8 = 1;

/// Memory to which encoded bytes are appended.
pub(crate) trait Sink {
    fn extend_from_slice(&mut self, bytes: &[u8]);

    #[inline]
    fn push(&mut self, byte: u8) {
        self.extend_from_slice(&[byte]);
    }
}

impl Sink for Vec<u8> {
    #[inline]
    fn push(&mut self, byte: u8) {
        Vec::push(self, byte);
    }

    #[inline]
    fn extend_from_slice(&mut self, bytes: &[u8]) {
        Vec::extend_from_slice(self, bytes);
    }
}

impl Sink for Buffer {
    fn extend_from_slice(&mut self, bytes: &[u8]) {
        Buffer::extend_from_slice(self, bytes);
    }
}

/// A raft entry ready for the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EncodedEntry {
    pub term: u64,
    pub index: u64,
    pub revision_before: Revision,
    pub revision_after: Revision,
    /// The items, encoded.
    pub payload: Vec<u8>,
}

/// Bytes of an encoded hard state.
pub(crate) const HARD_STATE_BYTES: usize = 24;

/// Raft's persistent state besides its entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct HardState {
    pub term: u64,
    /// The member voted for in `term`; 0 for none.
    pub vote: u64,
    /// The highest index known to be committed.
    pub commit: u64,
}

impl HardState {
    /// The payload of its frame.
    pub fn encode(&self) -> [u8; HARD_STATE_BYTES] {
        let mut bytes = [0; HARD_STATE_BYTES];
        bytes[0..8].copy_from_slice(&self.term.to_le_bytes());
        bytes[8..16].copy_from_slice(&self.vote.to_le_bytes());
        bytes[16..24].copy_from_slice(&self.commit.to_le_bytes());
        bytes
    }
}

/// Encodes `batch`, without the changes' previous records.
///
/// Panics if the effects' revisions do not ascend within the batch's range, or a record's revision
/// differs from its effect's.
pub fn encode(batch: &Batch) -> EncodedEntry {
    assert!(batch.revision_before <= batch.revision_after, "{}", batch.index);
    let mut payload = Vec::with_capacity(16 + batch.items.iter().map(size_hint).sum::<usize>());
    put_varint(&mut payload, batch.items.len() as u64);
    let mut revision = batch.revision_before;
    for item in &batch.items {
        match item {
            Item::Effect(effect) => {
                assert!(effect.revision > revision && effect.revision <= batch.revision_after);
                put_effect(&mut payload, effect, revision);
                revision = effect.revision;
            }
            Item::Deletion(deletion) => {
                assert!(deletion.revision == revision + 1);
                put_deleted(&mut payload, deletion.deleted.records());
                revision = deletion.revision;
            }
            Item::Control(control) => put_control(&mut payload, control),
        }
    }
    EncodedEntry {
        term: batch.term,
        index: batch.index,
        revision_before: batch.revision_before,
        revision_after: batch.revision_after,
        payload,
    }
}

/// Encodes a batch that is a single deletion, in a buffer that needs no room in memory. The payload does
/// not depend on the revision, so it can be built before one is assigned.
pub(crate) fn deletion_payload(records: &[Record]) -> Buffer {
    let keys: usize = records.iter().map(|record| record.key().len() + 4).sum();
    let mut payload = Buffer::with_capacity(32 + keys);
    put_varint(&mut payload, 1);
    put_deleted(&mut payload, records);
    payload
}

/// Encodes an effect as the item that follows the revision before its own, as in every batch that the
/// sequencer packs.
pub(crate) fn encode_effect(effect: &Effect) -> Vec<u8> {
    let mut item = Vec::with_capacity(effect_size_hint(effect));
    put_effect(&mut item, effect, effect.revision - 1);
    item
}

/// Encodes an effect that deletes `records` at the next revision.
fn put_deleted(payload: &mut impl Sink, records: &[Record]) {
    payload.push(ITEM_EFFECT);
    put_varint(payload, 1);
    put_varint(payload, records.len() as u64);
    for record in records {
        payload.push(CHANGE_DELETE);
        put_bytes(payload, record.key());
    }
}

/// Estimates an item's encoded size, for preallocation.
fn size_hint(item: &Item) -> usize {
    match item {
        Item::Effect(effect) => effect_size_hint(effect),
        Item::Deletion(deletion) => deletion.deleted.bytes(),
        Item::Control(Control::LeaseCheckpoint { remaining }) => 12 + remaining.len() * 20,
        Item::Control(Control::Document { name, content }) => name.len() + content.len() + 16,
        Item::Control(_) => 24,
    }
}

fn effect_size_hint(effect: &Effect) -> usize {
    effect.changes.iter().map(|change| change.record.length() + 32).sum()
}

pub(crate) fn put_effect(payload: &mut impl Sink, effect: &Effect, revision_before: Revision) {
    payload.push(ITEM_EFFECT);
    put_varint(payload, (effect.revision - revision_before) as u64);
    put_varint(payload, effect.changes.len() as u64);
    for Change { record, previous: _ } in &effect.changes {
        assert_eq!(record.mod_revision(), effect.revision);
        if record.is_tombstone() {
            payload.push(CHANGE_DELETE);
            put_bytes(payload, record.key());
            continue;
        }
        payload.push(CHANGE_PUT);
        put_bytes(payload, record.key());
        // Stored as a distance, so a new key takes one byte.
        put_varint(payload, (effect.revision - record.create_revision()) as u64);
        put_varint(payload, record.version() as u64);
        put_signed(payload, record.lease());
        put_bytes(payload, &record.value());
    }
}

pub(crate) fn put_control(payload: &mut impl Sink, control: &Control) {
    match control {
        Control::LeaseGrant { id, ttl } => {
            payload.push(ITEM_LEASE_GRANT);
            put_signed(payload, *id);
            put_signed(payload, *ttl);
        }
        Control::LeaseRevoke { id } => {
            payload.push(ITEM_LEASE_REVOKE);
            put_signed(payload, *id);
        }
        Control::LeaseCheckpoint { remaining } => {
            payload.push(ITEM_LEASE_CHECKPOINT);
            put_varint(payload, remaining.len() as u64);
            for (id, seconds) in remaining {
                put_signed(payload, *id);
                put_signed(payload, *seconds);
            }
        }
        Control::Compact { revision } => {
            payload.push(ITEM_COMPACT);
            put_signed(payload, *revision);
        }
        Control::Document { name, content } => {
            payload.push(ITEM_DOCUMENT);
            put_bytes(payload, name);
            put_bytes(payload, content);
        }
    }
}

pub(crate) fn put_varint(payload: &mut impl Sink, mut value: u64) {
    while value >= 0x80 {
        payload.push(value as u8 | 0x80);
        value >>= 7;
    }
    payload.push(value as u8);
}

fn put_signed(payload: &mut impl Sink, value: i64) {
    put_varint(payload, ((value << 1) ^ (value >> 63)) as u64);
}

fn put_bytes(payload: &mut impl Sink, bytes: &[u8]) {
    put_varint(payload, bytes.len() as u64);
    payload.extend_from_slice(bytes);
}
