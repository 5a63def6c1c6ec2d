//! What every core needs to know of a committed batch. It is computed once, so that a core without
//! matching watchers spends constant time on a batch.

use super::prefix_filter::{KeyBits, PrefixFilter};
use super::ring::bytes_of_record;
use crate::effect::{Batch, Change, Control, Item};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Summary {
    /// The approximate size of its records in memory, previous versions included.
    pub(crate) bytes: usize,
    /// The changes of its effects; a bulk deletion counts for none.
    pub(crate) changes: usize,
    pub(crate) has_controls: bool,
    pub(crate) compacts: bool,
    pub(crate) prefixes: PrefixFilter,
}

/// One change's part of a [`Summary`], which the key's owner can compute.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ChangeSummary {
    bytes: usize,
    directories: KeyBits,
}

impl ChangeSummary {
    pub(crate) fn of(Change { record, previous }: &Change) -> ChangeSummary {
        let bytes = bytes_of_record(record) + previous.as_ref().map_or(0, bytes_of_record);
        ChangeSummary { bytes, directories: KeyBits::of(record.key()) }
    }
}

impl Summary {
    pub(crate) fn of(batch: &Batch) -> Summary {
        let mut summary = Summary::default();
        for item in &batch.items {
            match item {
                Item::Effect(effect) => {
                    effect.changes.iter().for_each(|change| summary.add(ChangeSummary::of(change)));
                }
                Item::Deletion(deletion) => {
                    summary.bytes += deletion.deleted.bytes();
                    summary.prefixes = PrefixFilter::EVERYTHING;
                }
                Item::Control(control) => summary.add_control(control),
            }
        }
        summary
    }

    pub(crate) fn add(&mut self, change: ChangeSummary) {
        self.bytes += change.bytes;
        self.changes += 1;
        self.prefixes.add(change.directories);
    }

    pub(crate) fn add_control(&mut self, control: &Control) {
        self.has_controls = true;
        self.compacts |= matches!(control, Control::Compact { .. });
    }

    /// Adds the summary of another part of the batch.
    pub(crate) fn merge(&mut self, other: &Summary) {
        self.bytes += other.bytes;
        self.changes += other.changes;
        self.has_controls |= other.has_controls;
        self.compacts |= other.compacts;
        self.prefixes.merge(&other.prefixes);
    }
}
