//! Keys that come back from the log when a member starts. Nobody reads meanwhile, so no version is
//! kept but the newest of each key, and new keys are put in order once, at the end.

use super::index::Mvcc;
use super::sorting;
use super::version::Handle;
use crate::record::{Record, Revision};

/// Keys that are being restored; not to be read before [`finish`](Restoring::finish).
#[derive(Debug)]
pub struct Restoring {
    mvcc: Mvcc,
    /// From here on keys are in no order yet.
    first_new: Handle,
}

impl Restoring {
    /// Goes on from what a snapshot gave. All of that is committed, and nothing was removed since.
    pub fn new(mvcc: Mvcc) -> Restoring {
        assert!(mvcc.is_settled() && mvcc.entries.is_dense());
        let first_new = mvcc.entries.len() as Handle;
        Restoring { mvcc, first_new }
    }

    /// Fetches what [`install`](Restoring::install) is going to look at for keys with these hashes.
    pub fn expect(&self, hashes: impl Iterator<Item = u64>) {
        self.mvcc.expect(hashes);
    }

    /// Whether a key is at this version of this revision, or at a later revision: then no record has
    /// to be made of it. A snapshot holds much of what the log says while it is written.
    ///
    /// Changes of a key that follow each other in one revision differ in their versions (0 for a
    /// deletion), so the last one is passed over only where it is the first, and the snapshot has it.
    pub fn has(&self, hash: u64, key: &[u8], revision: Revision, version: i64) -> bool {
        self.mvcc.handle_of(key, hash).is_some_and(|handle| {
            let newest = self.mvcc.entries.get(handle).newest();
            newest.mod_revision() > revision
                || (newest.mod_revision(), newest.version()) == (revision, version)
        })
    }

    /// Makes a committed record the only version of its key, whose hash is `hash`, unless that is
    /// at a later revision already: what a snapshot holds may be newer than the log behind it. One
    /// of the same revision replaces what is there: a key that a transaction deleted and put ends
    /// as the last of its records, however often they are installed. Gives what was there before
    /// and what is there now, or nothing if it was passed over.
    pub fn install(&mut self, hash: u64, record: Record) -> Option<(Option<Record>, &Record)> {
        let (revision, tombstone) = (record.mod_revision(), record.is_tombstone());
        let Some(handle) = self.mvcc.handle_of(record.key(), hash) else {
            let handle = self.add(hash, record);
            return Some((None, self.mvcc.entries.get(handle).newest()));
        };
        let mvcc = &mut self.mvcc;
        if mvcc.entries.get(handle).newest().mod_revision() > revision {
            return None;
        }
        mvcc.count_in(&record);
        let before = mvcc.entries.get_mut(handle).replace(record);
        mvcc.count_superseded(&before);
        mvcc.usage.count_out(&before);
        if before.is_tombstone() {
            mvcc.tombstones.remove(&(before.mod_revision(), handle));
        }
        if tombstone {
            mvcc.tombstones.insert((revision, handle));
        }
        if before.is_tombstone() != tombstone && handle < self.first_new {
            mvcc.order.set_live(before.key(), !tombstone, revision);
        }
        Some((Some(before), mvcc.entries.get(handle).newest()))
    }

    fn add(&mut self, hash: u64, record: Record) -> Handle {
        let mvcc = &mut self.mvcc;
        mvcc.count_in(&record);
        let (revision, tombstone) = (record.mod_revision(), record.is_tombstone());
        let handle = mvcc.add_key(hash, record, 0);
        if tombstone {
            mvcc.tombstones.insert((revision, handle));
        }
        handle
    }

    /// Notes that everything up to this revision is committed and was installed.
    pub fn settle(&mut self, committed: Revision) {
        self.mvcc.settle(committed);
        self.mvcc.evict(committed);
    }

    /// See [`Mvcc::compact`].
    pub fn compact(&mut self, revision: Revision) {
        self.mvcc.compact(revision);
    }

    /// Puts the new keys in order.
    pub fn finish(self) -> Mvcc {
        let Restoring { mut mvcc, first_new } = self;
        let end = mvcc.entries.len() as Handle;
        if end == first_new {
            return mvcc;
        }
        let new = sorting::by_key(&mvcc.entries, first_new..end);
        mvcc.order.merge(&mvcc.entries, new);
        mvcc
    }
}
