//! What every core needs to know of a committed batch. It is computed once, so that a core without
//! matching watchers spends constant time on a batch.

use super::prefix_filter::PrefixFilter;
use super::ring::bytes_of;
use crate::effect::{Batch, Control, Item};

#[derive(Debug)]
pub(crate) struct Summary {
    /// The approximate size in memory, previous versions included.
    pub(super) bytes: usize,
    /// The changes of its effects; a bulk deletion counts for none.
    pub(crate) changes: usize,
    pub(crate) has_controls: bool,
    pub(crate) compacts: bool,
    pub(crate) prefixes: PrefixFilter,
}

impl Summary {
    pub(crate) fn of(batch: &Batch) -> Summary {
        let (mut changes, mut has_controls, mut compacts, mut deletes) = (0, false, false, false);
        for item in &batch.items {
            match item {
                Item::Effect(effect) => changes += effect.changes.len(),
                Item::Deletion(_) => deletes = true,
                Item::Control(control) => {
                    has_controls = true;
                    compacts |= matches!(control, Control::Compact { .. });
                }
            }
        }
        let keys = batch.effects().flat_map(|effect| &effect.changes);
        let prefixes = match deletes {
            true => PrefixFilter::EVERYTHING,
            false => PrefixFilter::of_keys(keys.map(|change| change.record.key())),
        };
        Summary { bytes: bytes_of(batch), changes, has_controls, compacts, prefixes }
    }
}
