//! The last step of every write: stores an object together with its allocations.

use bytes::Bytes;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::catalog::Entry;
use super::context::WriteContext;
use super::hooks::Allocator as _;
use super::{Registry, storage_error};
use crate::storage::{Attempts, Stored, Write, Written};

/// One compare-and-swap of an object.
pub(super) struct Commit<'a> {
    pub(super) entry: &'a Entry,
    pub(super) key: Bytes,
    /// The object that is replaced and its revision, or `None` for a create.
    pub(super) old: Option<(&'a Object, i64)>,
}

/// The result of a [`Commit`].
pub(super) enum Committed {
    /// The new record. After a deletion its value is empty.
    Done(Stored),
    /// The object has changed. Holds its current record.
    Conflict(Option<Stored>),
}

impl Registry {
    /// Stores `new`, or deletes the object without one. `new` receives its allocations.
    pub(super) async fn commit(
        &self,
        commit: Commit<'_>,
        new: Option<&mut Object>,
    ) -> Result<Committed, ApiError> {
        if self.changes_allocations(commit.entry, commit.old.map(|(old, _)| old), new.as_deref()) {
            return Box::pin(self.commit_with_allocations(commit, new)).await;
        }
        let write = self.write_of(&commit, new.as_deref()).await?;
        let value = write.value.clone();
        let written = self.storage.write(write).await.map_err(storage_error)?;
        Ok(commit.result(value, written))
    }

    /// Retries while only the allocations conflict.
    async fn commit_with_allocations(
        &self,
        commit: Commit<'_>,
        new: Option<&mut Object>,
    ) -> Result<Committed, ApiError> {
        let old = commit.old.map(|(old, _)| old);
        let queue = self.allocation_queue(old, new.as_deref());
        let mut attempts = queue.map_or_else(Attempts::unqueued, |_| Attempts::new(&*self.storage));
        loop {
            attempts.next(|| queue.unwrap_or_default().to_owned()).await?;
            let mut allocated = new.as_deref().cloned();
            let side_writes = self.allocate(old, allocated.as_mut(), false).await?;
            let write = self.write_of(&commit, allocated.as_ref()).await?;
            let (value, expected) = (write.value.clone(), write.expected_revision);
            let written = self.storage.transact(write, side_writes).await.map_err(storage_error)?;
            if let Written::Lost(found) = &written
                && found.as_ref().map_or(0, |found| found.revision) == expected
            {
                continue;
            }
            if let (Some(new), Some(allocated)) = (new, allocated) {
                *new = allocated;
            }
            return Ok(commit.result(value, written));
        }
    }

    /// A copy of an invalid Service with the node ports that it would get. kube-apiserver allocates before it
    /// validates, so it reports an unavailable port first, and the shared ports of duplicates.
    pub(super) async fn with_node_ports(
        &self,
        entry: &Entry,
        old: Option<&Object>,
        new: &Object,
        context: &WriteContext,
    ) -> Result<Option<Object>, ApiError> {
        if !self.changes_allocations(entry, old, Some(new))
            || self.allocation_queue(None, Some(new)).is_none()
        {
            return Ok(None);
        }
        let mut trial = new.clone();
        Box::pin(self.allocate(old, Some(&mut trial), context.options.dry_run)).await?;
        Ok(Some(trial))
    }

    /// Gives `new` the allocations that a dry run shows.
    pub(super) async fn allocate_dry_run(
        &self,
        entry: &Entry,
        old: Option<&Object>,
        new: &mut Object,
    ) -> Result<(), ApiError> {
        if self.changes_allocations(entry, old, Some(new)) {
            Box::pin(self.allocate(old, Some(new), true)).await?;
        }
        Ok(())
    }

    async fn write_of(&self, commit: &Commit<'_>, new: Option<&Object>) -> Result<Write, ApiError> {
        let value = match new {
            Some(new) => Some(self.encode(commit.entry, new).await?),
            None => None,
        };
        Ok(Write {
            key: commit.key.clone(),
            expected_revision: commit.old.map_or(0, |(_, revision)| revision),
            value,
            ttl_seconds: self.seconds_to_live(commit.entry),
        })
    }
}

impl Commit<'_> {
    fn result(self, value: Option<Bytes>, written: Written) -> Committed {
        match written {
            Written::Lost(found) => Committed::Conflict(found),
            Written::Done(revision) => Committed::Done(Stored {
                key: self.key,
                value: value.unwrap_or_default(),
                revision,
                stale: false,
                first: self.old.is_none(),
            }),
        }
    }
}
