//! The newest state of a data directory, read while no server uses it.

use std::borrow::Borrow;
use std::collections::{BTreeMap, HashSet};
use std::hash::{Hash, Hasher};
use std::path::Path;

use bytes::Bytes;
use mainstay_engine::effect::{Batch, Control, Item};
use mainstay_engine::lease::LeaseTable;
use mainstay_engine::log::replay::{Behind, Reached};
use mainstay_engine::runtime::disk::offline::{IdleDirectory, Snapshot};
use mainstay_engine::snapshot::{Document, LeaseRow, SnapshotError};
use mainstay_engine::{LeaseId, Record};

use crate::failure::Failure;
use crate::progress::Progress;

/// What a server would start with.
#[derive(Default)]
pub(crate) struct State {
    /// The newest version of each key, which may be a tombstone.
    records: HashSet<ByKey>,
    pub(crate) leases: LeaseTable,
    pub(crate) documents: BTreeMap<Bytes, Bytes>,
    pub(crate) reached: Reached,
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
    /// Reads a data directory that no server uses. Takes the memory of its live keys and values.
    pub(crate) fn read(path: &Path) -> Result<State, Failure> {
        let directory = IdleDirectory::open(path)?;
        let mut state = State::default();
        let behind = state.newest_snapshot(&directory)?;
        let mut batches = directory.batches(behind)?;
        let mut progress = Progress::new("reading the log");
        while let Some(batch) = batches.next_batch()? {
            state.apply(&batch);
            let (done, total) = batches.progress();
            progress.show(done, total);
        }
        progress.end();
        let begins_after = batches.begins_after_index();
        if begins_after > behind.index {
            return Err(Failure::other(format!(
                "the WAL of {} begins after entry {begins_after}, and no readable snapshot reaches \
                 that far. `mainstayctl salvage` recovers what remains",
                path.display()
            )));
        }
        Ok(state)
    }

    /// Loads the newest readable snapshot, if any. Returns the position where log replay starts.
    fn newest_snapshot(&mut self, directory: &IdleDirectory) -> Result<Behind, Failure> {
        for index in directory.snapshots()? {
            let mut loaded = State::default();
            match directory.snapshot(index).and_then(|snapshot| loaded.load(&snapshot)) {
                Ok(behind) => {
                    *self = loaded;
                    return Ok(behind);
                }
                // An older one will do, or the log alone, as long as the log reaches back to it.
                Err(error) => eprintln!("warning: {error}; using an older snapshot or the WAL"),
            }
        }
        Ok(Behind::default())
    }

    pub(crate) fn load(&mut self, snapshot: &Snapshot) -> Result<Behind, SnapshotError> {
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
            Reached { index: header.index, term: header.term, revision: header.revision };
    }

    /// Adds a lease with its granted and its remaining seconds.
    pub(crate) fn add_lease(&mut self, id: LeaseId, ttl: i64, remaining: i64) {
        self.leases.apply(&Control::LeaseGrant { id, ttl }, 0);
        self.leases.apply(&Control::LeaseCheckpoint { remaining: vec![(id, remaining)] }, 0);
    }

    /// The live records, in no particular order.
    pub(crate) fn into_records(self) -> impl Iterator<Item = Record> {
        self.records.into_iter().map(|ByKey(record)| record).filter(|record| !record.is_tombstone())
    }

    pub(crate) fn apply(&mut self, batch: &Batch) {
        let (index, term, revision) = (batch.index, batch.term, batch.revision_after);
        self.reached = Reached { index, term, revision };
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
