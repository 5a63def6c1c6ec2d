//! Bulk deletions whose tombstones are not all installed yet.
//!
//! A bulk deletion takes effect on a shard at once, through one marker, and its tombstones follow
//! in slices. Until then, reads at or after its revision must filter out the keys that it covers.

use bytes::Bytes;

use super::{FreezeId, Shard};
use crate::mvcc::{CountChunk, Settled, SettledChunk};
use crate::record::{LeaseId, Record, Revision};
use crate::request::KeyRange;

/// The live keys in some frozen ranges: all of them, or those of one lease.
#[derive(Debug, Clone)]
pub struct DeletedKeys {
    pub(crate) ranges: Vec<KeyRange>,
    pub(crate) lease: Option<LeaseId>,
}

#[derive(Debug)]
pub(super) struct BulkDeletion {
    freeze_id: FreezeId,
    revision: Revision,
    keys: DeletedKeys,
    /// The number of finished ranges; `after` is the position in the next.
    done: usize,
    after: Option<Bytes>,
}

impl BulkDeletion {
    /// Whether it belongs to the state at `revision`.
    pub(super) fn is_of(&self, revision: Revision) -> bool {
        self.revision <= revision
    }

    fn covers(&self, record: &Record) -> bool {
        record.mod_revision() < self.revision
            && self.keys.lease.is_none_or(|lease| record.lease() == lease)
            && self.keys.ranges.iter().any(|range| range.contains(record.key()))
    }
}

impl Shard {
    /// Deletes `keys`, which are frozen under `freeze_id`, at `revision`. Call
    /// [`end_slice`](Shard::end_slice) until it is complete.
    pub(crate) fn begin_ending(
        &mut self,
        freeze_id: FreezeId,
        revision: Revision,
        keys: DeletedKeys,
    ) {
        assert!(self.freezes.is_frozen(freeze_id), "only what is frozen can be ended");
        self.endings.push_back(BulkDeletion { freeze_id, revision, keys, done: 0, after: None });
    }

    /// Whether any bulk deletion has tombstones left to install.
    pub(crate) fn is_ending(&self) -> bool {
        !self.endings.is_empty()
    }

    /// Installs up to `max_keys` tombstones. Returns the freeze ID of a deletion that this completes,
    /// which can then be released.
    pub(crate) fn end_slice(&mut self, max_keys: usize) -> Option<FreezeId> {
        let deletion = self.endings.front_mut()?;
        if let Some(range) = deletion.keys.ranges.get(deletion.done) {
            let after = deletion.after.take();
            let revision = deletion.revision;
            let records;
            (records, deletion.after) = match deletion.keys.lease {
                Some(lease) => {
                    let keys: Vec<&[u8]> =
                        self.attachments.keys_after(lease, after.as_deref(), max_keys).collect();
                    let covered = keys.iter().filter(|key| range.contains(key));
                    let records =
                        covered.filter_map(|key| self.mvcc.newest(key)).cloned().collect();
                    (records, keys.get(max_keys - 1).map(|last| Bytes::copy_from_slice(last)))
                }
                None => {
                    let chunk = self.mvcc.newest_chunk(range, after.as_deref(), max_keys);
                    (chunk.records, chunk.resume_after)
                }
            };
            deletion.done += usize::from(deletion.after.is_none());
            for record in records {
                if !record.is_tombstone() && record.mod_revision() < revision {
                    self.install(record.deleted_at(revision));
                }
            }
        }
        let complete =
            self.endings.front().is_some_and(|front| front.done >= front.keys.ranges.len());
        if complete { self.endings.pop_front().map(|deletion| deletion.freeze_id) } else { None }
    }

    /// Like [`Mvcc::settled_chunk`](crate::mvcc::Mvcc::settled_chunk), with bulk deletions applied.
    pub(crate) fn settled_chunk(
        &self,
        after: Option<&[u8]>,
        committed: Revision,
        max_keys: usize,
    ) -> SettledChunk {
        let mut chunk = self.mvcc.settled_chunk(after, committed, max_keys);
        for Settled { record, previous } in &mut chunk.entries {
            let covers = |deletion: &&BulkDeletion| {
                deletion.revision <= committed && deletion.covers(record)
            };
            let deletion = self.endings.iter().find(covers).filter(|_| !record.is_tombstone());
            if let Some(deletion) = deletion {
                *previous = record.mod_revision();
                *record = record.deleted_at(deletion.revision);
            }
        }
        chunk
    }

    /// Whether a version that MVCC returned for `revision` is not covered by a bulk deletion.
    pub(crate) fn lives(&self, record: &Record, revision: Revision) -> bool {
        !self
            .endings
            .iter()
            .any(|deletion| deletion.revision <= revision && deletion.covers(record))
    }

    /// Like [`Mvcc::count_chunk`](crate::mvcc::Mvcc::count_chunk). Where a bulk deletion is in
    /// progress, each key is checked.
    pub(crate) fn count_chunk(
        &self,
        range: &KeyRange,
        revision: Revision,
        resume_from: Option<&[u8]>,
        max_work: usize,
    ) -> CountChunk {
        if !self.is_ending_in(range, revision) {
            return self.mvcc.count_chunk(range, revision, resume_from, max_work);
        }
        let rest = resume_from.map(|from| begin_at(range, from));
        let range = rest.as_ref().unwrap_or(range);
        let chunk = self.mvcc.range_chunk(range, revision, None, max_work);
        let count = chunk.records.iter().filter(|record| self.lives(record, revision)).count();
        // The next possible key.
        let after = |last: Bytes| Bytes::from([&last[..], &[0]].concat());
        let unresolved = chunk.unresolved.into_iter().map(|(_, lookup)| lookup).collect();
        CountChunk { count, resume_from: chunk.resume_after.map(after), unresolved }
    }

    fn is_ending_in(&self, range: &KeyRange, revision: Revision) -> bool {
        let overlaps = |deletion: &BulkDeletion| {
            deletion.keys.ranges.iter().any(|theirs| theirs.overlaps(range))
        };
        self.endings.iter().any(|deletion| deletion.revision <= revision && overlaps(deletion))
    }
}

/// What of `range` is at or after `from`.
fn begin_at(range: &KeyRange, from: &[u8]) -> KeyRange {
    let start = Bytes::copy_from_slice(from);
    match range {
        KeyRange::Single(key) => KeyRange::Single(key.clone()),
        KeyRange::Interval { end, .. } => KeyRange::Interval { start, end: end.clone() },
        KeyRange::From(_) => KeyRange::From(start),
    }
}
