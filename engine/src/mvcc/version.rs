//! The in-memory versions of one key.

use super::older::Older;
use crate::record::{Record, Revision};
use crate::slab::Slab;

/// The versions of all keys.
pub(super) type Entries = Slab<Versions>;

/// A key's index in [`Entries`], which the indexes store.
pub(super) type Handle = u32;

/// How many keys the prefetching of records is ahead of their use.
pub(super) const FETCHED_AHEAD: usize = 8;

/// Yields `handles` while prefetching the records of upcoming ones.
pub(super) fn fetching_ahead(
    entries: &Entries,
    handles: impl Iterator<Item = Handle> + Clone,
) -> impl Iterator<Item = Handle> {
    let mut ahead = handles.clone().skip(FETCHED_AHEAD);
    handles.inspect(move |_| {
        if let Some(soon) = ahead.next() {
            entries.get(soon).newest.prefetch();
        }
    })
}

/// A key's versions. With one or two, the usual cases, it is three words and needs no allocation.
#[derive(Debug)]
pub(super) struct Versions {
    newest: Record,
    /// The revision of the version, or tombstone, before the oldest one here; 0 if there was none.
    previous: Revision,
    older: Older,
}

const _: () = assert!(size_of::<Option<Versions>>() == 24);

/// A key's state at a revision, as far as memory knows it.
#[derive(Debug, PartialEq, Eq)]
pub enum Visible<'a> {
    /// The version that was live.
    Live(&'a Record),
    /// It did not exist.
    Nothing,
    /// The version must be looked up in the WAL.
    Evicted {
        /// Look up the newest version or tombstone at or before this revision.
        upto: Revision,
        /// Whether the key is known to have been live.
        lived: bool,
    },
}

/// What a rollback left of a key.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Left {
    /// At least one version.
    Some,
    /// No version at all: the caller forgets the key.
    Nothing,
}

impl Versions {
    /// One version; `previous` is the revision of the one before it, 0 if there was none.
    pub(super) fn new(record: Record, previous: Revision) -> Versions {
        Versions { newest: record, previous, older: Older::NONE }
    }

    pub(super) fn newest(&self) -> &Record {
        &self.newest
    }

    pub(super) fn key(&self) -> &[u8] {
        self.newest.key()
    }

    /// Prefetches what a lookup and an install will access.
    pub(super) fn prefetch(&self) -> &Versions {
        self.newest.prefetch();
        self.older.prefetch();
        self
    }

    /// The key's state at `revision`.
    pub(super) fn at(&self, revision: Revision) -> Visible<'_> {
        // Fast path that avoids loading the older versions.
        if self.newest.mod_revision() <= revision && !self.newest.is_tombstone() {
            return Visible::Live(&self.newest);
        }
        match self.settled(revision) {
            Some((record, _)) if record.is_tombstone() => Visible::Nothing,
            Some((record, _)) => Visible::Live(record),
            None if self.previous == 0 => Visible::Nothing,
            None => {
                let oldest = self.older.get(0).unwrap_or(&self.newest);
                let lived = !oldest.is_tombstone() && oldest.create_revision() <= revision;
                Visible::Evicted { upto: revision.min(self.previous), lived }
            }
        }
    }

    /// The version, or tombstone, that was the newest at `revision`, with the revision of the one
    /// before it (0 if there was none).
    pub(super) fn settled(&self, revision: Revision) -> Option<(&Record, Revision)> {
        let older = &self.older;
        let before = |index: usize| {
            let record = index.checked_sub(1).and_then(|index| older.get(index));
            record.map_or(self.previous, Record::mod_revision)
        };
        if self.newest.mod_revision() <= revision {
            return Some((&self.newest, before(older.len())));
        }
        let index =
            older.partition_point(|record| record.mod_revision() <= revision).checked_sub(1)?;
        Some((older.get(index)?, before(index)))
    }

    /// Adds `record` as the newest version and returns the superseded one. A version of the same
    /// revision is dropped, because a transaction's intermediate writes are never visible.
    pub(super) fn install(&mut self, record: Record) -> Superseded {
        assert!(
            self.newest.mod_revision() <= record.mod_revision(),
            "key {:?} is at revision {} and got a version of revision {}",
            String::from_utf8_lossy(self.key()),
            self.newest.mod_revision(),
            record.mod_revision(),
        );
        let same_revision = self.newest.mod_revision() == record.mod_revision();
        let mut before = std::mem::replace(&mut self.newest, record);
        // An old version must not keep a whole snapshot chunk in memory, unless its tombstone does so anyway.
        if !self.newest.is_shared_tombstone() {
            before.detach();
        }
        if same_revision {
            return Superseded::Replaced(before);
        }
        self.older.push_back(before.clone());
        Superseded::Retained(before)
    }

    /// Copies the newest version out of a sparse snapshot chunk. Returns whether it is still in a
    /// chunk.
    pub(super) fn relocate(&mut self) -> bool {
        if self.newest.is_in_sparse_chunk() {
            self.newest.detach();
        }
        self.newest.is_in_place()
    }

    /// Replaces the newest version by an equal one.
    pub(super) fn replace_form(&mut self, record: Record) {
        self.newest = record;
    }

    /// Makes `record`, which must not be older, the only version and returns the previous one.
    pub(super) fn replace(&mut self, record: Record) -> Record {
        assert!(self.older.is_empty() && self.newest.mod_revision() <= record.mod_revision());
        if self.newest.mod_revision() < record.mod_revision() {
            self.previous = self.newest.mod_revision();
        }
        std::mem::replace(&mut self.newest, record)
    }

    /// Removes the versions newer than `revision`, passing each to `removed`.
    pub(super) fn rollback(
        &mut self,
        revision: Revision,
        mut removed: impl FnMut(&Record),
    ) -> Left {
        while self.newest.mod_revision() > revision {
            removed(&self.newest);
            match self.older.pop_back() {
                Some(before) => self.newest = before,
                None => {
                    assert!(self.previous == 0, "what is superseded by no commit is not evicted");
                    return Left::Nothing;
                }
            }
        }
        Left::Some
    }

    /// Prefetches the versions that [`evict`](Versions::evict) reads to drop one.
    pub(super) fn prefetch_oldest(&self) {
        self.newest.prefetch();
        self.older.iter().skip(1).take(2).for_each(Record::prefetch);
    }

    /// Drops the versions that no read at `floor` or later sees, passing each to `removed`.
    pub(super) fn evict(&mut self, floor: Revision, mut removed: impl FnMut(&Record)) {
        // Usually one version is evicted at a time, so this beats a binary search.
        while let Some(oldest) = self.older.get(0) {
            let superseded_at = self.older.get(1).unwrap_or(&self.newest).mod_revision();
            if superseded_at > floor {
                break;
            }
            self.previous = oldest.mod_revision();
            removed(oldest);
            self.older.pop_front();
        }
    }

    /// Lets the newest record, a tombstone, stop keeping the value that it has deleted.
    pub(super) fn unshare_tombstone(&mut self) {
        self.newest.unshare();
    }
}

/// What became of the version before an installed one.
#[derive(Debug)]
pub(super) enum Superseded {
    /// It can still be read at older revisions.
    Retained(Record),
    /// It was of the same revision and is gone.
    Replaced(Record),
}
