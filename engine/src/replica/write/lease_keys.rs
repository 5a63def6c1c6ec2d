//! The keys that are attached to a lease, as the shards have gathered them, and what a revocation or a
//! listing makes of them.

use bytes::Bytes;

use super::offloaded::OffloadedDeletion;
use crate::effect::{Change, Deleted, Effect};
use crate::error::StoreError;
use crate::limits;
use crate::message::Gathered;
use crate::record::{LeaseId, Record, Revision};
use crate::replica::response_room;
use crate::request::KeyRange;
use crate::shard::DeletedKeys;

/// A key costs as much again as a short one for each of these bytes.
const KEY_BYTES_PER_RECORD: usize = 1024;

/// The newest versions of a lease's keys, in a list for each shard.
#[derive(Debug, Default)]
pub(crate) struct Attached(Vec<Vec<Record>>);

impl Attached {
    /// Takes the keys of the lease at this position of the gather request.
    pub(super) fn take(gathered: &mut [(usize, Gathered)], position: usize) -> Attached {
        let parts = gathered.iter_mut().map(|(_, part)| &mut part.attached[position]);
        Attached(parts.map(std::mem::take).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    fn len(&self) -> usize {
        self.0.iter().map(Vec::len).sum()
    }

    fn records(&self) -> impl Iterator<Item = &Record> {
        self.0.iter().flatten()
    }

    /// What is left of a core's time for `records` short keys after these, if they fit.
    pub(super) fn fit(&self, records: usize) -> Option<usize> {
        let cost = |record: &Record| 1 + record.key().len() / KEY_BYTES_PER_RECORD;
        self.records().try_fold(records, |left, record| left.checked_sub(cost(record)))
    }

    fn into_sorted(self) -> Vec<Record> {
        let mut records = Vec::with_capacity(self.len());
        self.0.into_iter().for_each(|part| records.extend(part));
        records.sort_by(|left, right| left.key().cmp(right.key()));
        records
    }

    /// The keys in order, if there is room for them and for their response.
    pub(super) fn into_keys(
        self,
        has_room: impl FnOnce(usize) -> bool,
    ) -> Result<Vec<Bytes>, StoreError> {
        let size = |record: &Record| size_of::<Bytes>() + 2 * record.key().len();
        let bytes: usize = self.records().map(size).sum();
        if bytes > limits::LOOKUP_BYTES && !has_room(bytes) {
            return Err(response_room::no_room_for_keys(self.len()));
        }
        let mut keys: Vec<Bytes> =
            self.records().map(|record| Bytes::copy_from_slice(record.key())).collect();
        keys.sort_unstable();
        Ok(keys)
    }

    /// The deletion of a few keys, in key order.
    pub(super) fn into_effect(self, revision: Revision) -> Effect {
        let delete =
            |record: Record| Change { record: record.deleted_at(revision), previous: Some(record) };
        Effect { revision, changes: self.into_sorted().into_iter().map(delete).collect() }
    }

    /// The bulk deletion of the first keys that have at most `key_bytes` in the log, and the other keys.
    pub(super) fn into_deletion(
        self,
        lease: LeaseId,
        key_bytes: usize,
    ) -> (OffloadedDeletion, Attached) {
        let mut records = self.into_sorted();
        let mut bytes = 0;
        let fits = |record: &&Record| {
            bytes += record.key().len() + limits::DELETE_OVERHEAD_BYTES;
            bytes <= key_bytes
        };
        let rest = records.split_off(records.iter().take_while(fits).count());
        let start = Bytes::copy_from_slice(records[0].key());
        let end = Bytes::from([records[records.len() - 1].key(), &[0]].concat());
        let keys =
            DeletedKeys { ranges: vec![KeyRange::Interval { start, end }], lease: Some(lease) };
        (OffloadedDeletion::new(Deleted::new(records), keys), Attached(vec![rest]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_that_do_not_fit_in_one_entry_are_left_for_the_next() {
        let record = |key: &&str| Record::new(key.as_bytes(), b"", 2, 2, 1, 7);
        let shards = [&["b", "d"][..], &["c", "a", "e"]];
        let attached = Attached(shards.map(|keys| keys.iter().map(record).collect()).into());
        let (deletion, rest) = attached.into_deletion(7, 3 * (1 + limits::DELETE_OVERHEAD_BYTES));
        assert_eq!(deletion.deleted.records(), ["a", "b", "c"].each_ref().map(record));
        let range = KeyRange::Interval { start: "a".into(), end: "c\0".into() };
        assert_eq!(deletion.keys.ranges, [range]);
        assert_eq!(rest.into_keys(|_| true).unwrap(), ["d", "e"]);
    }
}
