//! Which cores a request concerns.

use crate::placement::Placement;
use crate::request::{KeyRange, Operation, Transaction};

/// The owners of a transaction's keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    /// One core can evaluate it alone.
    One(usize),
    Many,
}

/// The core that can evaluate `transaction` alone; the first owner for one that names no key.
pub(super) fn of_transaction(transaction: &Transaction, placement: Placement) -> Owner {
    if placement.cores() == 1 {
        return Owner::One(0);
    }
    of_ranges(placement, |visit| visit_ranges(transaction, visit))
}

/// The core that can evaluate a write alone, given copies of what it compares.
pub(super) fn of_operations(transaction: &Transaction, placement: Placement) -> Owner {
    if placement.cores() > 1 && writes(transaction) {
        of_ranges(placement, |visit| visit_operations(transaction, visit))
    } else {
        Owner::Many
    }
}

/// Whether `range` is one key of `core`.
pub(super) fn is_on(core: usize, range: &KeyRange, placement: Placement) -> bool {
    matches!(range, KeyRange::Single(key) if placement.owner_of(key) == core)
}

fn of_ranges(placement: Placement, ranges: impl FnOnce(&mut dyn FnMut(&KeyRange))) -> Owner {
    let mut owner = None;
    let mut one = true;
    ranges(&mut |range| {
        let KeyRange::Single(key) = range else {
            one = false;
            return;
        };
        let core = placement.owner_of(key);
        one &= *owner.get_or_insert(core) == core;
    });
    if one { Owner::One(owner.unwrap_or(placement.owner_of_shard(0))) } else { Owner::Many }
}

/// Whether it names at most one key, so that no member needs its coordinator, whatever its cores.
pub(crate) fn has_one_key(transaction: &Transaction) -> bool {
    fn single(range: &KeyRange) -> Option<&[u8]> {
        if let KeyRange::Single(key) = range { Some(key) } else { None }
    }
    let operations = transaction.success.iter().chain(&transaction.failure);
    let mut keys = transaction.compares.iter().map(|compare| single(&compare.range)).chain(
        operations.map(|operation| match operation {
            Operation::Range(request) => single(&request.range),
            Operation::Put(put) => Some(&put.key[..]),
            Operation::DeleteRange(delete) => single(&delete.range),
            Operation::Transaction(_) | Operation::Past(_) => None,
        }),
    );
    keys.next().is_none_or(|first| first.is_some() && keys.all(|key| key == first))
}

/// Every set of keys that a transaction looks at or changes, both branches.
pub(super) fn visit_ranges(transaction: &Transaction, visit: &mut dyn FnMut(&KeyRange)) {
    for compare in &transaction.compares {
        visit(&compare.range);
    }
    visit_operations(transaction, visit);
}

fn visit_operations(transaction: &Transaction, visit: &mut dyn FnMut(&KeyRange)) {
    for operation in transaction.success.iter().chain(&transaction.failure) {
        match operation {
            Operation::Range(request) => visit(&request.range),
            Operation::Past(_) => {}
            Operation::Put(put) => visit(&KeyRange::Single(put.key.clone())),
            Operation::DeleteRange(delete) => visit(&delete.range),
            Operation::Transaction(nested) => visit_ranges(nested, visit),
        }
    }
}

/// Whether a transaction names more than single keys.
pub(super) fn has_intervals(transaction: &Transaction) -> bool {
    let is_interval = |range: &KeyRange| !matches!(range, KeyRange::Single(_));
    let has_one = |operation: &Operation| match operation {
        Operation::Put(_) | Operation::Past(_) => false,
        Operation::Range(request) => is_interval(&request.range),
        Operation::DeleteRange(delete) => is_interval(&delete.range),
        Operation::Transaction(nested) => has_intervals(nested),
    };
    transaction.compares.iter().any(|compare| is_interval(&compare.range))
        || transaction.success.iter().any(has_one)
        || transaction.failure.iter().any(has_one)
}

/// Whether a transaction has so many intervals that even few keys take long.
pub(super) fn has_many_intervals(transaction: &Transaction) -> bool {
    intervals(transaction) > crate::limits::INTERVALS_ON_A_CORE
}

/// How many of its ranges are not single keys.
pub(super) fn intervals(transaction: &Transaction) -> usize {
    let mut count = 0;
    visit_ranges(transaction, &mut |range| {
        count += usize::from(!matches!(range, KeyRange::Single(_)))
    });
    count
}

/// The puts of both branches that keep their keys' values, and so copy more than the request has.
pub(super) fn kept_values(transaction: &Transaction) -> usize {
    let count = |operation: &Operation| match operation {
        Operation::Put(put) => usize::from(put.ignore_value),
        Operation::Transaction(nested) => kept_values(nested),
        _ => 0,
    };
    transaction.success.iter().chain(&transaction.failure).map(count).sum()
}

/// Whether a transaction could change anything.
pub(super) fn writes(transaction: &Transaction) -> bool {
    transaction.success.iter().chain(&transaction.failure).any(|operation| match operation {
        Operation::Range(_) | Operation::Past(_) => false,
        Operation::Put(_) | Operation::DeleteRange(_) => true,
        Operation::Transaction(nested) => writes(nested),
    })
}

/// Whether a transaction could add to the store: all that writes but deletes.
pub(super) fn adds(transaction: &Transaction) -> bool {
    transaction.success.iter().chain(&transaction.failure).any(|operation| match operation {
        Operation::Range(_) | Operation::Past(_) | Operation::DeleteRange(_) => false,
        Operation::Put(_) => true,
        Operation::Transaction(nested) => adds(nested),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::{DeleteRange, RangeRequest};

    fn single(key: &'static str) -> Operation {
        Operation::DeleteRange(DeleteRange { range: KeyRange::Single(key.into()), previous: false })
    }

    #[test]
    fn one_key_has_one_owner_and_a_range_has_many() {
        let one = Transaction::of(single("a"));
        assert_eq!(
            of_transaction(&one, Placement::of(4)),
            Owner::One(Placement::of(4).owner_of(b"a"))
        );
        let twice = Transaction { success: vec![single("a"), single("a")], ..one.clone() };
        assert_eq!(
            of_transaction(&twice, Placement::of(4)),
            Owner::One(Placement::of(4).owner_of(b"a"))
        );
        let range = Operation::Range(RangeRequest::new(KeyRange::prefix(b"a")));
        assert!(!adds(&one) && writes(&one));
        assert_eq!(of_transaction(&Transaction::of(range.clone()), Placement::of(4)), Owner::Many);
        assert_eq!(of_transaction(&Transaction::of(range), Placement::of(1)), Owner::One(0));
        let nested = Transaction::of(Operation::Transaction(twice));
        assert_eq!(
            of_transaction(&nested, Placement::of(4)),
            Owner::One(Placement::of(4).owner_of(b"a"))
        );
        assert_eq!(of_transaction(&Transaction::default(), Placement::of(4)), Owner::One(1));
    }

    #[test]
    fn keys_of_two_owners_need_coordination() {
        let other = ["b", "c", "d", "e", "f", "g"]
            .into_iter()
            .find(|key| {
                Placement::of(2).owner_of(key.as_bytes()) != Placement::of(2).owner_of(b"a")
            })
            .expect("some key of the other core");
        let success = vec![single("a"), single(other)];
        let transaction = Transaction { success, ..Transaction::default() };
        assert_eq!(of_transaction(&transaction, Placement::of(2)), Owner::Many);
        assert!(writes(&transaction));
    }
}
