//! Snapshots on a member's disk, and their transfer encoding.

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

/// The cluster ID of all members.
pub(super) const CLUSTER: u64 = 7;

/// The owner of a member's snapshots, which distinguishes them from those of peers and of its own
/// earlier incarnations.
pub(super) fn owner(member: u64, incarnation: u64) -> Owner {
    Owner { salt: SALT + member + (incarnation << 32), cluster_id: CLUSTER }
}

impl Disk {
    /// The snapshots in index order.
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

    /// The newest version of a key at or before a revision, from the log or from the oldest
    /// snapshot.
    pub(super) fn find(&self, key: &[u8], revision: Revision) -> Option<Record> {
        self.view.find(key, revision).or_else(|| {
            let oldest = self.snapshots().next()?;
            let found = oldest.layout.find(&oldest.image, key).expect("it is whole")?;
            Some(found.record).filter(|record| record.mod_revision() <= revision)
        })
    }

    /// Encodes a snapshot and the entries up to its end for transfer. Returns `None` if an entry is
    /// unreadable.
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

/// The membership at a snapshot's start.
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

/// The state of a snapshot with the following entries applied.
pub(super) fn state_of(snapshot: &Snapshot, entries: &[LogEntry], cores: usize) -> State {
    let state = load(snapshot, cores).expect("it is whole");
    let batches = entries.iter().filter(|entry| entry.kind == EntryKind::Normal);
    apply_all(state, batches.map(|entry| RawBatch::of(entry).expect("it was encoded")).collect())
}

/// A state with these batches applied.
pub(super) fn apply_all(mut state: State, batches: Vec<RawBatch>) -> State {
    batches.iter().for_each(|batch| state.rest.follow_batch(batch));
    let (batches, cores) = (Arc::new(batches), state.shards.len());
    for (number, shard) in state.shards.iter_mut().enumerate() {
        follow(shard, (number, cores), [Arc::clone(&batches)]);
    }
    state
}
