//! Snapshots on a member's disk, and what of them travels to others.

use std::sync::Arc;

use bytes::Bytes;
use mainstay_engine::log::raw::RawBatch;
use mainstay_engine::log::replay::Reached;
use mainstay_engine::restored::{State, follow};
use mainstay_engine::sequencer::LogEntry;
use mainstay_engine::snapshot::Owner;
use mainstay_engine::snapshot::transfer::{Prologue, entry_header};
use mainstay_engine::{Record, Revision};
use mainstay_raft::{EntryKind, Membership};

use super::super::log::SALT;
use super::super::recovery::{Snapshot, load};
use super::disk::Disk;

/// All members are of this cluster.
pub(super) const CLUSTER: u64 = 7;

/// Whose a member's snapshots are: those of another one are known by that, and those of its own from before it lost
/// its disk.
pub(super) fn owner(member: u64, incarnation: u64) -> Owner {
    Owner { salt: SALT + member + (incarnation << 32), cluster_id: CLUSTER }
}

impl Disk {
    /// By index.
    pub(super) fn snapshots(&self) -> impl Iterator<Item = Snapshot> {
        let open = |index| Snapshot::open_of(&self.contents, self.owner, index);
        let indexes = self.contents.snapshots();
        indexes.map(move |index| open(index).expect("what was completed is whole"))
    }

    pub(super) fn begin_snapshot(&mut self) {
        self.bytes_before = self.log.as_ref().map_or(0, |log| log.bytes);
    }

    pub(super) fn put_snapshot(&mut self, index: u64, bytes: Vec<u8>) {
        self.contents.put_snapshot(index, bytes);
        self.note_kept();
    }

    pub(super) fn delete_snapshot(&mut self, index: u64) {
        self.contents.delete_snapshot(index);
        self.note_kept();
    }

    pub(super) fn note_kept(&mut self) {
        self.kept = self.snapshots().map(|snapshot| snapshot.kept()).collect();
    }

    /// The newest version of a key at or before a revision: in the log, or in the snapshot that stands
    /// for what is gone of it.
    pub(super) fn find(&self, key: &[u8], revision: Revision) -> Option<Record> {
        self.view.find(key, revision).or_else(|| {
            let oldest = self.snapshots().next()?;
            let found = oldest.layout.find(&oldest.image, key).expect("it is whole")?;
            Some(found.record).filter(|record| record.mod_revision() <= revision)
        })
    }

    /// A snapshot with the entries up to its end, as it travels; `None` if one of them can't be read.
    pub(super) fn transfer(&self, snapshot: &Snapshot) -> Option<Bytes> {
        let mut entries = Vec::new();
        for index in snapshot.layout.header.index + 1..=snapshot.layout.footer.end.index {
            let entry = self.view.get(index).filter(|_| !self.damaged.contains(&index))?;
            entries.extend_from_slice(&entry_header(entry));
            entries.extend_from_slice(&entry.payload);
        }
        let file = &snapshot.image.bytes;
        let (file_bytes, entries_bytes) = (file.len() as u64, entries.len() as u64);
        let prologue = Prologue { file_bytes, entries_bytes }.encode();
        Some([&prologue[..], &file[..], &entries[..]].concat().into())
    }
}

/// Who was a member where a snapshot begins.
pub(super) fn membership_of(snapshot: &Snapshot) -> Membership {
    let membership = snapshot.layout.membership(&snapshot.image).expect("it is whole");
    membership.expect("it is a cluster's")
}

pub(super) fn reached_by(begins_with: Reached, entries: &[LogEntry]) -> Reached {
    let reached = |last: &LogEntry| {
        let (index, term, revision) = (last.index, last.term, last.revision_after);
        Reached { index, term, revision }
    };
    entries.last().map_or(begins_with, reached)
}

/// A snapshot, and what came behind its beginning.
pub(super) fn state_of(snapshot: &Snapshot, entries: &[LogEntry], cores: usize) -> State {
    let state = load(snapshot, cores).expect("it is whole");
    let batches = entries.iter().filter(|entry| entry.kind == EntryKind::Normal);
    follow_all(state, batches.map(|entry| RawBatch::of(entry).expect("it was encoded")).collect())
}

/// A state with these batches applied.
pub(super) fn follow_all(mut state: State, batches: Vec<RawBatch>) -> State {
    batches.iter().for_each(|batch| state.rest.follow_batch(batch));
    let (batches, cores) = (Arc::new(batches), state.shards.len());
    for (number, shard) in state.shards.iter_mut().enumerate() {
        follow(shard, (number, cores), [Arc::clone(&batches)]);
    }
    state
}
