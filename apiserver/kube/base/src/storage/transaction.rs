//! Writes that accompany the write of an object, such as a Service's allocations, and transactions that
//! depend on each other.

use std::collections::HashMap;

use bytes::Bytes;

use super::{Storage, StorageError, Write, Written};

/// A compare-and-swap on another key than the object's.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SideWrite {
    pub key: Bytes,
    /// 0 if the key must not exist. Negated if the key is only compared, and not written.
    pub expected_revision: i64,
    /// `None` deletes the key.
    pub value: Option<Bytes>,
    /// The value at `expected_revision`, with which a storage without transactions undoes the write.
    pub previous: Option<Bytes>,
}

impl SideWrite {
    /// The condition that a record has not changed.
    pub fn unchanged(key: Bytes, revision: i64) -> SideWrite {
        SideWrite { key, expected_revision: -revision, value: None, previous: None }
    }

    /// The condition that a key does not exist. Where the store compares directories, a key that ends in a
    /// slash stands for a whole one.
    pub fn absent(key: Bytes) -> SideWrite {
        SideWrite::unchanged(key, 0)
    }

    pub(super) fn writes(&self) -> bool {
        self.expected_revision > 0 || (self.expected_revision == 0 && self.value.is_some())
    }

    pub fn to_write(&self) -> Write {
        let key = self.key.clone();
        let value = self.value.clone();
        Write { key, expected_revision: self.expected_revision.abs(), value, ttl_seconds: 0 }
    }
}

/// Set in the revision of a record that an earlier transaction of the same
/// [`commit_in_order`](super::Backend::commit_in_order) writes. The other bits are its last committed revision.
pub const PENDING: i64 = 1 << 62;

pub fn is_pending(revision: i64) -> bool {
    revision >= PENDING
}

/// A write and its side writes, all or none.
#[derive(Debug)]
pub struct Transaction {
    pub write: Write,
    pub side_writes: Vec<SideWrite>,
}

/// One result for each of several transactions.
pub type Outcomes = Vec<Result<Written, StorageError>>;

impl Transaction {
    pub fn of(write: Write) -> Transaction {
        Transaction { write, side_writes: Vec::new() }
    }

    /// The writes of all keys that it changes.
    pub(super) fn writes(&self) -> impl Iterator<Item = Write> {
        let sides = self.side_writes.iter().filter(|side| side.writes());
        sides.map(SideWrite::to_write).chain([self.write.clone()])
    }
}

/// [`commit_in_order`](super::Backend::commit_in_order) for a store that may reorder concurrent requests. A transaction that
/// depends on a failed one is not sent, and conflicts without a record.
pub(super) async fn in_sequence(storage: &dyn Storage, transactions: Vec<Transaction>) -> Outcomes {
    let mut outcomes = Outcomes::new();
    let mut positions = HashMap::<Bytes, usize>::new();
    for transaction in transactions {
        let written: Vec<_> = transaction.writes().map(|one| (one.key, outcomes.len())).collect();
        let Transaction { mut write, mut side_writes } = transaction;
        let sides = side_writes.iter_mut().map(|side| (&side.key, &mut side.expected_revision));
        let resolved = sides
            .chain([(&write.key, &mut write.expected_revision)])
            .filter(|(_, expected)| is_pending(**expected))
            .try_for_each(|(key, expected)| {
                let Ok(Written::Done(revision)) = outcomes[*positions.get(key)?] else {
                    return None;
                };
                *expected = revision;
                Some(())
            });
        outcomes.push(match resolved {
            Some(()) => storage.transact(write, side_writes).await,
            None => Ok(Written::Lost(None)),
        });
        positions.extend(written);
    }
    outcomes
}

/// [`Storage::transact`] for keys that share no transaction: makes the side writes, then the main write,
/// and undoes the side writes after a conflict. A crash or an error in between leaves them in place.
pub(super) async fn one_by_one<S: Storage + ?Sized>(
    storage: &S,
    write: Write,
    side_writes: Vec<SideWrite>,
) -> Result<Written, StorageError> {
    let (side_writes, conditions): (Vec<_>, Vec<_>) =
        side_writes.into_iter().partition(SideWrite::writes);
    for Write { key, expected_revision, .. } in conditions.iter().map(SideWrite::to_write) {
        if storage.get(&key).await?.0.map_or(0, |found| found.revision) != expected_revision {
            return Ok(Written::Lost(storage.get(&write.key).await?.0));
        }
    }
    let count = side_writes.len();
    let mut undo = Vec::new();
    for side in side_writes {
        let Written::Done(revision) = storage.write(side.to_write()).await? else { break };
        let expected_revision = if side.value.is_some() { revision } else { 0 };
        undo.push(Write { key: side.key, expected_revision, value: side.previous, ttl_seconds: 0 });
    }
    let written = if undo.len() == count {
        storage.write(write).await?
    } else {
        Written::Lost(storage.get(&write.key).await?.0)
    };
    if matches!(written, Written::Lost(_)) {
        for write in undo {
            storage.write(write).await?;
        }
    }
    Ok(written)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::storage::memory::Memory;
    use mainstay_test_support::wait::done;

    #[test]
    fn conflict_undoes_the_side_writes() {
        let storage = Memory::default();
        let side = |key: &'static str, expected_revision, value: Option<&'static str>| SideWrite {
            key: key.into(),
            expected_revision,
            value: value.map(Bytes::from),
            previous: (expected_revision > 0).then(|| "old".into()),
        };
        let value = |key: &str| done(storage.get(key.as_bytes())).unwrap().0.map(|one| one.value);
        let run =
            |main: SideWrite, sides| done(one_by_one(&storage, main.to_write(), sides)).unwrap();
        assert_eq!(
            run(side("main", 0, Some("1")), vec![side("a", 0, Some("old"))]),
            Written::Done(2)
        );

        let lost =
            run(side("main", 0, Some("2")), vec![side("a", 1, None), side("b", 0, Some("new"))]);
        assert_matches!(lost, Written::Lost(Some(_)));
        let lost =
            run(side("main", 2, Some("2")), vec![side("b", 0, Some("new")), side("a", 0, None)]);
        assert_matches!(lost, Written::Lost(Some(found)) if found.revision == 2);
        assert_eq!(["main", "a", "b"].map(value), [Some("1".into()), Some("old".into()), None]);
    }
}
