//! The keys and leases that a request or a freeze accesses.

use crate::lease::Attachments;
use crate::mvcc::Mvcc;
use crate::record::{LeaseId, Record};
use crate::request::{KeyRange, Operation, Transaction};

/// Everything that a transaction may read in its newest state, or change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Footprint {
    pub ranges: Vec<KeyRange>,
    /// Leases that keys may be attached to.
    pub leases: Vec<LeaseId>,
    /// Leases that are frozen together with all their keys, ascending.
    pub whole_leases: Vec<LeaseId>,
}

impl Footprint {
    /// Includes both branches of the transaction and of nested ones.
    pub(crate) fn of(transaction: &Transaction) -> Footprint {
        let mut footprint = Footprint::default();
        footprint.add(transaction);
        footprint
    }

    fn add(&mut self, transaction: &Transaction) {
        self.ranges.extend(transaction.compares.iter().map(|compare| compare.range.clone()));
        for operation in transaction.success.iter().chain(&transaction.failure) {
            match operation {
                Operation::Past(_) => {}
                Operation::Range(range) => self.ranges.push(range.range.clone()),
                Operation::Put(put) => {
                    self.ranges.push(KeyRange::Single(put.key.clone()));
                    self.leases.extend((put.lease != 0).then_some(put.lease));
                }
                Operation::DeleteRange(delete) => self.ranges.push(delete.range.clone()),
                Operation::Transaction(nested) => self.add(nested),
            }
        }
    }

    /// Whether the two footprints conflict.
    pub(super) fn conflicts(&self, other: &Footprint, lease_view: &LeaseView<'_>) -> bool {
        self.ranges.iter().any(|range| other.ranges.iter().any(|theirs| range.overlaps(theirs)))
            || self.holds_lease_of(other, lease_view)
            || other.holds_lease_of(self, lease_view)
    }

    fn holds_lease_of(&self, other: &Footprint, lease_view: &LeaseView<'_>) -> bool {
        if self.whole_leases.is_empty() {
            return false;
        }
        let is_held = |lease: &LeaseId| self.whole_leases.binary_search(lease).is_ok();
        other.leases.iter().any(is_held)
            || other.whole_leases.iter().any(is_held)
            || other.ranges.iter().any(|range| match range {
                KeyRange::Single(key) => is_held(&lease_view.lease_of(key)),
                _ => self
                    .whole_leases
                    .iter()
                    .any(|&lease| lease_view.attachments.any_in(lease, range)),
            })
    }
}

/// A view of which keys are attached to which leases.
pub(super) struct LeaseView<'a> {
    pub(super) mvcc: &'a Mvcc,
    pub(super) attachments: &'a Attachments,
}

impl LeaseView<'_> {
    /// The lease of a key's newest version; 0 for none.
    fn lease_of(&self, key: &[u8]) -> LeaseId {
        self.mvcc.newest_or_tombstone(key).map_or(0, Record::lease)
    }
}
