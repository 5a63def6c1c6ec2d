//! The object that a write starts from.
//!
//! The first attempt takes it from local memory, and the transaction's comparison notices if it was
//! stale. An outcome without a transaction, such as a refusal or an update that changes nothing, has
//! no such check, so it stands only after a quorum read has found the same revision. If the object was
//! pending in a group commit, such an attempt is repeated on the committed object.

use std::sync::Arc;

use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::storage::contention::{Group, PendingRecord};
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::Registry;

/// The reads of the attempts of one write.
pub(super) struct Current<'a> {
    registry: &'a Registry,
    target: &'a Target,
    next: Next,
    last: Last,
}

/// Where the last object came from, which decides what can confirm it.
enum Last {
    /// A quorum had it, or it has been checked since.
    Confirmed,
    /// It was in local memory at this revision, which is 0 for no object.
    Local(i64),
    /// An earlier transaction of the group was about to write it.
    Pending(Box<PendingRecord>),
}

/// Where the next attempt gets its object.
enum Next {
    Read(Read),
    /// What the quorum had in place of a stale object.
    Known(Option<Stored>),
}

impl<'a> Current<'a> {
    pub(super) fn new(registry: &'a Registry, target: &'a Target, dry_run: bool) -> Current<'a> {
        // No transaction would notice that a cached conversion is outdated.
        let read =
            if dry_run || target.entry.conversion().is_some() { Read::Quorum } else { Read::Local };
        Current { registry, target, next: Next::Read(read), last: Last::Confirmed }
    }

    /// Whether the next attempt repeats the last one on an object that is already here.
    pub(super) fn is_known(&self) -> bool {
        matches!(self.next, Next::Known(_))
    }

    /// The object for the next attempt.
    pub(super) async fn read(&mut self) -> Result<Option<(Object, Stored)>, ApiError> {
        self.read_after(None).await
    }

    /// Like [`read`](Self::read), as the transactions of a group will leave it.
    pub(super) async fn read_after(
        &mut self,
        group: Option<&Arc<Group>>,
    ) -> Result<Option<(Object, Stored)>, ApiError> {
        let pending = group.and_then(|all| all.pending(self.target.key().as_bytes()));
        self.last = pending.map_or(Last::Confirmed, |pending| Last::Pending(Box::new(pending)));
        if let Last::Pending(pending) = &mut self.last {
            if let Some(stored) = pending.record.take() {
                let converting =
                    self.registry.reader.in_version(&self.target.entry, stored, Read::Quorum);
                pending.record = Some(Box::pin(converting).await?);
            }
            self.next = Next::Known(pending.record.clone());
        }
        let again = match self.target.entry.conversion() {
            Some(_) => Read::Quorum,
            None => self.registry.read_after_conflict(),
        };
        let found = match std::mem::replace(&mut self.next, Next::Read(again)) {
            Next::Known(found) => found,
            Next::Read(read) => {
                let found = self.record(read).await?;
                if read == Read::Local {
                    self.last = Last::Local(revision_of(found.as_ref()));
                }
                found
            }
        };
        let Some(stored) = found else { return Ok(None) };
        Ok(Some((self.registry.reader.recall(&self.target.entry, &stored)?, stored)))
    }

    /// Whether the last object was current. If not, the attempt must be repeated.
    pub(super) async fn confirm(&mut self) -> Result<bool, ApiError> {
        match std::mem::replace(&mut self.last, Last::Confirmed) {
            Last::Confirmed => Ok(true),
            Last::Local(revision) => {
                let found = self.record(Read::Quorum).await?;
                let was_current = revision_of(found.as_ref()) == revision;
                self.next = Next::Known(found);
                Ok(was_current)
            }
            Last::Pending(pending) => {
                if let Some(found) = Box::pin(pending.committed()).await {
                    self.next = Next::Known(found);
                }
                Ok(false)
            }
        }
    }

    /// Passes on the outcome of an attempt, in which `None` asks for another. That also replaces a
    /// refusal of a stale object.
    pub(super) async fn settle<T>(
        &mut self,
        outcome: Result<Option<T>, ApiError>,
    ) -> Result<Option<T>, ApiError> {
        match outcome {
            Err(error) if is_refusal(&error) && !self.confirm().await? => Ok(None),
            outcome => outcome,
        }
    }

    async fn record(&self, read: Read) -> Result<Option<Stored>, ApiError> {
        self.registry
            .reader
            .read_record(&self.target.entry, self.target.key().as_bytes(), read)
            .await
    }
}

pub(super) fn revision_of(found: Option<&Stored>) -> i64 {
    found.map_or(0, |stored| stored.revision)
}

/// After a server error the write may have been applied, and must not be applied again.
fn is_refusal(error: &ApiError) -> bool {
    (400..500).contains(&error.status().code)
}
