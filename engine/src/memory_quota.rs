//! The quota that keeps the data within the memory budget.
//!
//! Unlike the operator's quota, it refuses only writes that grow the data, so that heartbeats and the
//! updates that precede a deletion go on.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::limits::SMALL_GROWTH_BYTES;
use crate::mvcc::View;
use crate::request::{Operation, Transaction};

/// Limits on the bytes of live keys and values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemoryQuota {
    /// From here on no key is created, and none grows by more than a little.
    pub bytes: u64,
    /// From here on nothing grows.
    pub ceiling_bytes: u64,
}

impl MemoryQuota {
    pub const NONE: MemoryQuota = MemoryQuota { bytes: u64::MAX, ceiling_bytes: u64::MAX };

    /// Whether a transaction may proceed once `live_bytes` have reached the quota.
    pub(crate) fn allows(
        self,
        live_bytes: u64,
        transaction: &Transaction,
        view: &impl View,
    ) -> bool {
        let most = if live_bytes < self.ceiling_bytes { SMALL_GROWTH_BYTES } else { 0 };
        growth_bytes(transaction, view).is_some_and(|growth| growth <= most)
    }
}

/// The most that either branch adds to existing values. `None` if one may create a key.
fn growth_bytes(transaction: &Transaction, view: &impl View) -> Option<usize> {
    let of_operation = |operation: &Operation| match operation {
        Operation::Put(put) => {
            let old = view.newest(&put.key).filter(|record| !record.is_tombstone())?;
            Some(put.value.len().saturating_sub(old.value_length()))
        }
        Operation::Transaction(nested) => growth_bytes(nested, view),
        Operation::Range(_) | Operation::Past(_) | Operation::DeleteRange(_) => Some(0),
    };
    let of_branch = |branch: &[Operation]| branch.iter().map(of_operation).sum::<Option<usize>>();
    Some(of_branch(&transaction.success)?.max(of_branch(&transaction.failure)?))
}

/// The quota of all cores.
#[derive(Debug)]
pub(crate) struct SharedQuota {
    bytes: AtomicU64,
    ceiling_bytes: AtomicU64,
}

impl SharedQuota {
    pub(crate) fn none() -> SharedQuota {
        SharedQuota { bytes: u64::MAX.into(), ceiling_bytes: u64::MAX.into() }
    }

    pub(crate) fn get(&self) -> MemoryQuota {
        MemoryQuota {
            bytes: self.bytes.load(Ordering::Relaxed),
            ceiling_bytes: self.ceiling_bytes.load(Ordering::Relaxed),
        }
    }

    pub(crate) fn set(&self, quota: MemoryQuota) {
        self.bytes.store(quota.bytes, Ordering::Relaxed);
        self.ceiling_bytes.store(quota.ceiling_bytes, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::Record;
    use crate::request::{DeleteRange, KeyRange, Put};
    use crate::shard::Shard;

    fn put(key: &'static str, bytes: usize) -> Operation {
        let key = key.into();
        let value = vec![0; bytes].into();
        let (previous, ignore_value, ignore_lease) = Default::default();
        Operation::Put(Put { key, value, lease: 0, previous, ignore_value, ignore_lease })
    }

    #[test]
    fn only_growth_is_refused() {
        let mut shard = Shard::default();
        shard.install(Record::new(b"old", &[0; 100], 2, 2, 1, 0));
        shard.install(Record::tombstone(b"deleted", 3));
        let delete = DeleteRange { range: KeyRange::prefix(b""), previous: false };
        let nested = Transaction { failure: vec![put("new", 0)], ..Transaction::default() };
        let quota = MemoryQuota { bytes: 1000, ceiling_bytes: 2000 };
        for (operation, expected) in [
            (Operation::DeleteRange(delete), [true, true]),
            (put("old", 100), [true, true]),
            (put("old", 100 + SMALL_GROWTH_BYTES), [true, false]),
            (put("old", 101 + SMALL_GROWTH_BYTES), [false, false]),
            (put("new", 0), [false, false]),
            (put("deleted", 0), [false, false]),
            (Operation::Transaction(nested), [false, false]),
        ] {
            let transaction = Transaction::of(operation);
            let allowed = [1000, 2000].map(|live| quota.allows(live, &transaction, &shard));
            assert_eq!(allowed, expected, "{transaction:?}");
        }
    }
}
