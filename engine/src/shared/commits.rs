//! The revisions that are taken, committed and compacted.

use std::sync::atomic::Ordering;

use super::Shared;
use crate::log::replay::LogPosition;
use crate::record::Revision;

impl Shared {
    /// Raises the newest assigned revision to `revision`.
    pub(crate) fn skip_to(&self, revision: Revision) {
        self.uncommitted.revision.fetch_max(revision, Ordering::SeqCst);
    }

    /// Takes the next revision. Called while evaluating, when there is a change to give it to.
    pub(crate) fn take_revision(&self) -> Revision {
        self.uncommitted.revision.fetch_add(1, Ordering::SeqCst) + 1
    }

    pub fn taken_revision(&self) -> Revision {
        self.uncommitted.revision.load(Ordering::SeqCst)
    }

    pub fn committed_revision(&self) -> Revision {
        self.committed.revision.load(Ordering::SeqCst)
    }

    /// On a leader, the newest revision that a client of any member may have seen. A response that names
    /// it must wait for a read index, because it may not be committed.
    pub(crate) fn visible_revision(&self) -> Revision {
        self.committed.announced.load(Ordering::SeqCst).max(self.committed_revision())
    }

    pub(crate) fn set_announced(&self, revision: Revision) {
        self.committed.announced.store(revision, Ordering::SeqCst);
    }

    pub fn committed_index(&self) -> u64 {
        self.committed.index.load(Ordering::SeqCst)
    }

    pub(crate) fn committed_term(&self) -> u64 {
        self.committed.term.load(Ordering::Relaxed)
    }

    pub fn compacted_revision(&self) -> Revision {
        self.compacted.load(Ordering::SeqCst)
    }

    /// Publishes a committed batch. Called before any core is notified, so that a read after a
    /// response includes the write.
    pub fn set_committed(&self, revision: Revision, index: u64, term: u64) {
        self.committed.version.fetch_add(1, Ordering::SeqCst);
        let before = self.committed.revision.swap(revision, Ordering::SeqCst);
        assert!(before <= revision && revision <= self.taken_revision());
        self.committed.index.store(index, Ordering::SeqCst);
        self.committed.term.store(term, Ordering::SeqCst);
        self.committed.version.fetch_add(1, Ordering::SeqCst);
    }

    /// The index, term and revision of one and the same commit, the newest.
    pub(crate) fn newest_commit(&self) -> LogPosition {
        loop {
            let version = self.committed.version.load(Ordering::SeqCst);
            let reached = LogPosition {
                index: self.committed_index(),
                term: self.committed.term.load(Ordering::SeqCst),
                revision: self.committed_revision(),
            };
            if version.is_multiple_of(2) && version == self.committed.version.load(Ordering::SeqCst)
            {
                return reached;
            }
            std::hint::spin_loop();
        }
    }

    pub(crate) fn set_compacted(&self, revision: Revision) {
        self.compacted.fetch_max(revision, Ordering::SeqCst);
    }

    pub(crate) fn archive_needs_from(&self) -> u64 {
        self.archive_needs_from.load(Ordering::Relaxed)
    }

    pub(crate) fn set_archive_needs_from(&self, index: u64) {
        self.archive_needs_from.store(index, Ordering::Relaxed);
    }

    /// A shard that has not applied this index is about to be replaced, and must not be read.
    pub(crate) fn installed_index(&self) -> u64 {
        self.installed_index.load(Ordering::SeqCst)
    }

    /// Called before the installed snapshot's revision is published.
    pub(crate) fn set_installed_index(&self, index: u64) {
        self.installed_index.store(index, Ordering::SeqCst);
    }

    /// A counter that changes whenever a document does.
    pub(crate) fn documents_version(&self) -> u64 {
        self.documents_version.load(Ordering::SeqCst)
    }

    /// Publishes a committed document change. Called before the change is acknowledged, so that
    /// every core sees it by then.
    pub(crate) fn document_changed(&self) {
        self.documents_version.fetch_add(1, Ordering::SeqCst);
    }
}
