//! A store's contents in memory, on their way into a backup or a new data directory.

use std::borrow::Borrow;
use std::collections::{BTreeMap, HashSet};
use std::hash::{Hash, Hasher};

use bytes::Bytes;
use mainstay_bbolt::etcd::Member;
use mainstay_engine::driver::disk::offline::{Snapshot, StoredState};
use mainstay_engine::effect::{Batch, Control, Item};
use mainstay_engine::lease::LeaseTable;
use mainstay_engine::log::replay::LogPosition;
use mainstay_engine::snapshot::{Document, LeaseRow, SnapshotError};
use mainstay_engine::{LeaseId, Record};
use mainstay_etcd::membership;

use crate::progress::Progress;
use crate::report::note;

/// What a server would start with.
#[derive(Default)]
pub(crate) struct State {
    /// The newest version of each key, which may be a tombstone.
    records: HashSet<ByKey>,
    pub(crate) leases: LeaseTable,
    pub(crate) documents: BTreeMap<Bytes, Bytes>,
    pub(crate) reached: LogPosition,
    /// Those of the cluster that had it, as far as they are known.
    pub(crate) members: Vec<Member>,
}

/// A record that is found by its key.
struct ByKey(Record);

impl Borrow<[u8]> for ByKey {
    fn borrow(&self) -> &[u8] {
        self.0.key()
    }
}

impl PartialEq for ByKey {
    fn eq(&self, other: &ByKey) -> bool {
        self.0.key() == other.0.key()
    }
}

impl Eq for ByKey {}

impl Hash for ByKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.key().hash(state);
    }
}

impl State {
    /// What recovery has found to be committed.
    pub(crate) fn of(stored: &mut StoredState) -> State {
        stored
            .problems
            .iter()
            .for_each(|error| note(format!("{error}; using an older snapshot or the WAL")));
        let (records, rest) = stored.take_contents();
        State {
            records: records.into_iter().map(ByKey).collect(),
            leases: rest.leases,
            documents: rest.documents,
            reached: stored.applied,
            members: stored.members.iter().map(membership::to_backup).collect(),
        }
    }

    pub(crate) fn load(&mut self, snapshot: &Snapshot) -> Result<LogPosition, SnapshotError> {
        let total = snapshot.layout().footer.file_bytes;
        let mut progress = Progress::new("reading the snapshot");
        snapshot.entries(|entry| self.install(entry.record), |done| progress.show(done, total))?;
        progress.end();
        self.load_metadata(snapshot, snapshot.leases()?, snapshot.documents()?);
        Ok(self.reached)
    }

    /// Takes the position, the leases and the documents of a snapshot.
    pub(crate) fn load_metadata(
        &mut self,
        snapshot: &Snapshot,
        leases: Vec<LeaseRow>,
        documents: Vec<Document>,
    ) {
        for LeaseRow { id, ttl, remaining } in leases {
            self.add_lease(id, ttl, remaining);
        }
        self.documents.extend(documents.into_iter().map(|one| (one.name, one.content)));
        let header = snapshot.layout().header;
        self.reached =
            LogPosition { index: header.index, term: header.term, revision: header.revision };
    }

    /// Adds a lease with its granted and its remaining seconds.
    pub(crate) fn add_lease(&mut self, id: LeaseId, ttl: i64, remaining: i64) {
        self.leases.apply(&Control::LeaseGrant { id, ttl }, 0);
        self.leases.apply(&Control::LeaseCheckpoint { remaining: vec![(id, remaining)] }, 0);
    }

    /// A key's record, unless it is deleted.
    pub(crate) fn get(&self, key: &[u8]) -> Option<&Record> {
        self.records.get(key).map(|ByKey(record)| record).filter(|record| !record.is_tombstone())
    }

    /// The live records, in no particular order.
    pub(crate) fn into_records(self) -> impl Iterator<Item = Record> {
        self.records.into_iter().map(|ByKey(record)| record).filter(|record| !record.is_tombstone())
    }

    pub(crate) fn apply(&mut self, batch: &Batch) {
        let index = batch.index;
        let term = batch.term;
        let revision = batch.revision_after;
        self.reached = LogPosition { index, term, revision };
        for item in &batch.items {
            match item {
                Item::Effect(effect) => {
                    for change in &effect.changes {
                        self.install(change.record.clone());
                    }
                }
                Item::Deletion(_) => unreachable!("the log gives deletions as effects"),
                Item::Control(control) => self.control(control),
            }
        }
    }

    /// Keeps the newer of two versions. A snapshot may hold versions from after its position.
    pub(crate) fn install(&mut self, record: Record) {
        let known = self.records.get(record.key());
        if known.is_none_or(|ByKey(known)| known.mod_revision() <= record.mod_revision()) {
            self.records.replace(ByKey(record));
        }
    }

    fn control(&mut self, control: &Control) {
        self.leases.apply(control, 0);
        if let Control::Document { name, content } = control {
            self.documents.insert(name.clone(), content.clone());
        }
    }
}
