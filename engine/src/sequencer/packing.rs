//! Packs items into a batch and its log payload.
//!
//! An owner encodes the effects that it sends to core 0, and derives what the key index and the
//! watchers need of them. Core 0 then copies bytes, and reads no record.

use bytes::Bytes;

use super::write::TRAILER_BYTES;
use crate::effect::{Change, Control, Effect, Item};
use crate::log::encode::{Sink, encode_effect, put_control, put_effect, put_varint};
use crate::log::key_index::ChangedKey;
use crate::placement;
use crate::record::Revision;
use crate::watch::{ChangeSummary, Summary};

/// The longest varint.
const COUNT_BYTES: usize = 10;

/// What is derived from one change.
#[derive(Debug, Clone, Copy)]
struct Derived {
    hash: u64,
    summary: ChangeSummary,
}

impl Derived {
    fn of(change: &Change) -> Derived {
        Derived { hash: placement::hash(change.record.key()), summary: ChangeSummary::of(change) }
    }
}

/// All that core 0 needs of an effect.
#[derive(Debug)]
pub(crate) struct EncodedEffect {
    /// Its part of the payload.
    item: Vec<u8>,
    /// [`Effect::bytes`].
    bytes: usize,
    /// Most effects have one change, which then needs no allocation.
    first: Derived,
    others: Box<[Derived]>,
}

impl EncodedEffect {
    pub(crate) fn of(effect: &Effect) -> EncodedEffect {
        let (first, others) = effect.changes.split_first().expect("an effect changes something");
        let first = Derived::of(first);
        let others = others.iter().map(Derived::of).collect();
        EncodedEffect { item: encode_effect(effect), bytes: effect.bytes(), first, others }
    }
}

/// The items of a batch so far.
#[derive(Debug, Default)]
pub(super) struct Packing {
    items: Vec<Item>,
    /// For each effect, its encoding if the owner has made one.
    encoded: Vec<Option<Vec<u8>>>,
    keys: Vec<ChangedKey>,
    summary: Summary,
    /// The approximate size of all items, which is at least their encoded size.
    bytes: usize,
    effect_bytes: usize,
}

/// The contents of a batch, in every form that is needed of them.
#[derive(Debug)]
pub(super) struct Packed {
    pub(super) items: Vec<Item>,
    /// With spare capacity for Raft's trailer.
    pub(super) payload: Bytes,
    pub(super) keys: Vec<ChangedKey>,
    pub(super) summary: Summary,
    /// The sum of [`Effect::bytes`].
    pub(super) effect_bytes: usize,
}

impl Packing {
    pub(super) fn with_capacity(effects: usize) -> Packing {
        Packing {
            items: Vec::with_capacity(effects),
            encoded: Vec::with_capacity(effects),
            keys: Vec::with_capacity(effects),
            ..Packing::default()
        }
    }

    pub(super) fn len(&self) -> usize {
        self.items.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Adds the effect of the next revision. Those of core 0 itself are not encoded yet, which saves
    /// them a copy.
    pub(super) fn add_effect(&mut self, effect: Effect, encoded: Option<EncodedEffect>) {
        let revision = effect.revision;
        let (item, bytes) = match encoded {
            Some(EncodedEffect { item, bytes, first, others }) => {
                self.add_change(first, revision);
                others.iter().for_each(|change| self.add_change(*change, revision));
                (Some(item), bytes)
            }
            None => {
                let changes = effect.changes.iter().map(Derived::of);
                changes.for_each(|change| self.add_change(change, revision));
                (None, effect.bytes())
            }
        };
        self.bytes += bytes;
        self.effect_bytes += bytes;
        self.encoded.push(item);
        self.items.push(Item::Effect(effect));
    }

    fn add_change(&mut self, change: Derived, revision: Revision) {
        self.keys.push((change.hash, revision));
        self.summary.add(change.summary);
    }

    pub(super) fn add_control(&mut self, control: Control) {
        self.bytes += control.bytes();
        self.summary.add_control(&control);
        self.items.push(Item::Control(control));
    }

    /// The payload is that of [`encode`](crate::log::encode::encode), in memory from `with_capacity`.
    pub(super) fn finish<S: Sink + Into<Bytes>>(self, with_capacity: fn(usize) -> S) -> Packed {
        let Packing { items, encoded, keys, summary, bytes, effect_bytes } = self;
        let mut payload = with_capacity(COUNT_BYTES + bytes + TRAILER_BYTES);
        put_varint(&mut payload, items.len() as u64);
        let mut encoded = encoded.into_iter();
        for item in &items {
            match item {
                Item::Effect(effect) => match encoded.next().flatten() {
                    Some(item) => payload.extend_from_slice(&item),
                    None => put_effect(&mut payload, effect, effect.revision - 1),
                },
                Item::Control(control) => put_control(&mut payload, control),
                Item::Deletion(_) => unreachable!("a bulk deletion comes with its payload"),
            }
        }
        Packed { items, payload: payload.into(), keys, summary, effect_bytes }
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::effect::Batch;
    use crate::log::decode::visit_changes;
    use crate::log::encode::encode;
    use crate::record::Record;

    proptest! {
        /// An item is the keys of an effect, or none for a control, and who encodes it.
        #[test]
        fn the_result_does_not_depend_on_who_encodes(
            items in vec((vec("[/ab]{1,8}", 0..4), any::<bool>()), 0..200),
        ) {
            let mut packing = Packing::default();
            let mut revision = 100;
            for (keys, is_encoded) in items {
                if keys.is_empty() {
                    packing.add_control(Control::Compact { revision });
                    continue;
                }
                revision += 1;
                let put = |key: &[u8], revision| Record::new(key, key, 7, revision, 2, -5);
                let change = |key: &[u8]| match key.len() % 3 {
                    0 => Change { record: put(key, revision), previous: None },
                    1 => Change { record: put(key, revision), previous: Some(put(key, 7)) },
                    _ => Change { record: Record::tombstone(key, revision), previous: None },
                };
                let changes = keys.iter().map(|key| change(key.as_bytes())).collect();
                let effect = Effect { revision, changes };
                let encoded = is_encoded.then(|| EncodedEffect::of(&effect));
                packing.add_effect(effect, encoded);
            }
            let Packed { items, payload, keys, summary, effect_bytes } = packing.finish(Vec::with_capacity);
            let batch =
                Batch { index: 1, term: 1, revision_before: 100, revision_after: revision, items };
            prop_assert_eq!(&payload[..], &encode(&batch).payload[..]);
            prop_assert_eq!(summary, Summary::of(&batch));
            prop_assert_eq!(effect_bytes, batch.effects().map(Effect::bytes).sum::<usize>());
            let mut parsed = Vec::new();
            visit_changes(100, revision, &payload, |change| {
                parsed.push((placement::hash(change.key), change.revision));
            })
            .unwrap();
            prop_assert_eq!(keys, parsed);
        }
    }
}
