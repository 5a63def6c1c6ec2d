//! The last step of every write: stores an object together with its allocations and quota usage.

use std::cell::Cell;

use bytes::Bytes;
use mainstay_admission::ActiveNamespace;
use mainstay_admission::allocator::Allocator;
use mainstay_admission::quota::{Charge, QuotaUpdate};
use mainstay_controllers::finalization::{self, Sources};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::lister::{Read, View};
use mainstay_kube_base::storage::{
    Attempts, SharedKey, SideWrite, StorageError, Stored, Transaction, Write, Written,
    storage_error,
};
use mainstay_kube_base::write_context::{WriteContext, server_context};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_net::usage::{self, Cost};
use mainstay_request::Section;

use super::{Registry, size};

/// One compare-and-swap of an object.
pub(super) struct Commit<'a> {
    pub(super) entry: &'a Entry,
    pub(super) key: Bytes,
    /// The object that is replaced and its revision, or `None` for a create.
    pub(super) old: Option<(&'a Object, i64)>,
    /// `None` for a deletion.
    pub(super) charge: Option<Charge<'a>>,
    /// For a creation.
    pub(super) namespace: Option<&'a ActiveNamespace>,
    /// For a creation: the keys and directories in which admission has found nothing.
    pub(super) absent: &'a [String],
    /// The managed fields stay even if the object is too large with them, since an apply depends on them.
    pub(super) keeps_managers: bool,
}

/// The result of a [`Commit`].
pub(super) enum Committed {
    /// The new record. After a deletion its value is empty.
    Done(Stored),
    /// The object has changed. Holds its current record.
    Conflict(Option<Stored>),
}

impl Registry {
    /// Stores `new`, or deletes the object without one. `new` receives its allocations, and loses its
    /// managed fields if it is too large with them.
    pub(super) async fn commit(
        &self,
        attempts: &mut Attempts<'_>,
        commit: Commit<'_>,
        mut new: Option<&mut Object>,
    ) -> Result<Committed, ApiError> {
        if let Some((old, _)) = commit.old.filter(|(old, _)| object::is_being_deleted(old)) {
            let reader = &*self.reader;
            let sources = Sources { records: reader, remotes: &self.remotes, network: reader };
            Box::pin(finalization::check(sources, commit.entry, old, new.as_deref())).await?;
        }
        let reservation = match (commit.entry.share(), new.as_deref()) {
            (Some(share), Some(new)) => share.reserve(commit.old.map(|(old, _)| old), new)?,
            _ => None,
        };
        let before = Section::current();
        let mut outcome = self.commit_as_it_is(attempts, &commit, new.as_deref_mut()).await;
        if outcome.as_ref().is_err_and(size::is_too_large)
            && let Some(new) = new.filter(|_| !commit.keeps_managers)
            && object::metadata_mut(new).remove("managedFields").is_some()
        {
            // Nothing was stored, so the request can still be stopped.
            before.replace_current();
            outcome = Box::pin(self.commit_as_it_is(attempts, &commit, Some(new))).await;
        }
        if let Ok(Committed::Done(stored)) = &outcome
            && let Some(informers) = self.informers_of(&stored.key)
        {
            informers.written(stored.revision, reservation);
        }
        outcome
    }

    async fn commit_as_it_is(
        &self,
        attempts: &mut Attempts<'_>,
        commit: &Commit<'_>,
        new: Option<&mut Object>,
    ) -> Result<Committed, ApiError> {
        let allocates = self.allocator.changes_allocations(
            commit.entry,
            commit.old.map(|(old, _)| old),
            new.as_deref(),
        );
        if allocates
            || commit.namespace.is_some()
            || !commit.absent.is_empty()
            || commit.charge.is_some_and(|charge| !charge.quotas.is_empty())
        {
            return Box::pin(self.commit_with_side_writes(attempts, commit, new, allocates)).await;
        }
        let write = self.write_of(commit, new.as_deref()).await?;
        let value = write.value.clone();
        let written = if attempts.has_permit() {
            Box::pin(attempts.submit(&self.storage, vec![Transaction::of(write)])).await.remove(0)
        } else {
            self.write_alone(write).await
        };
        Ok(commit.result(value, written.map_err(storage_error)?))
    }

    /// Makes a write without a permit. One that conflicts has changed nothing, so its request can still be stopped.
    pub(super) async fn write_alone(&self, write: Write) -> Result<Written, StorageError> {
        let before = Section::current();
        let written = self.storage.write(write).await;
        if matches!(written, Ok(Written::Lost(_))) {
            before.replace_current();
        }
        written
    }

    async fn namespace_again(
        &self,
        commit: &Commit<'_>,
        new: Option<&Object>,
        read: Read,
    ) -> Result<Option<ActiveNamespace>, ApiError> {
        let (Some(namespace), Some(charge), Some(new)) = (commit.namespace, commit.charge, new)
        else {
            return Ok(None);
        };
        namespace.again(self.reader.lister(), charge.target, new, read).await.map(Some)
    }

    /// Retries while only the allocations, the quotas or the namespace conflict.
    async fn commit_with_side_writes(
        &self,
        attempts: &mut Attempts<'_>,
        commit: &Commit<'_>,
        new: Option<&mut Object>,
        allocates: bool,
    ) -> Result<Committed, ApiError> {
        let old = commit.old.map(|(old, _)| old);
        let quota = commit.charge.and_then(|charge| charge.quotas.first());
        let mut shared =
            Vec::from_iter(allocates.then(|| Allocator::shared_key(old, new.as_deref())));
        shared.extend(quota.map(|quota| SharedKey::Often(quota.key())));
        let is_first = Cell::new(true);
        let plan = async |view: View<'_>| {
            let again = match is_first.replace(false) {
                true => None,
                false if !self.are_absent(commit.absent, view.read).await? => {
                    let target = commit.charge.expect("a creation has one").target;
                    return Err(ApiError::conflict(
                        target.resource(),
                        &target.name,
                        "the rules of the namespace have changed; please try again",
                    ));
                }
                false => self.namespace_again(commit, new.as_deref(), view.read).await?,
            };
            let mut side_writes = match commit.charge.zip(new.as_deref()) {
                Some((charge, new)) => self.charge(charge, new, old, view).await?,
                None => Vec::new(),
            };
            if let Some(ActiveNamespace { stored, .. }) = again.as_ref().or(commit.namespace) {
                side_writes.push(SideWrite::unchanged(stored.key.clone(), stored.revision));
            }
            side_writes
                .extend(commit.absent.iter().map(|path| SideWrite::absent(path.clone().into())));
            let mut allocated = new.as_deref().cloned();
            if allocates {
                side_writes
                    .extend(self.allocator.allocate(old, allocated.as_mut(), false, view).await?);
            }
            let write = self.write_of(commit, allocated.as_ref()).await?;
            let value = write.value.clone();
            Ok((vec![Transaction { write, side_writes }], (value, allocated)))
        };
        let (mut outcomes, (value, allocated)) =
            self.transact_shared(attempts, &shared, plan).await?;
        if let (Some(new), Some(allocated)) = (new, allocated) {
            *new = allocated;
        }
        Ok(commit.result(value, outcomes.remove(0)))
    }

    /// The writes that charge the quotas, or the object's rejection. Each is admitted like any update.
    pub(crate) async fn charge(
        &self,
        charge: Charge<'_>,
        new: &Object,
        old: Option<&Object>,
        view: View<'_>,
    ) -> Result<Vec<SideWrite>, ApiError> {
        let mut writes = Vec::new();
        for QuotaUpdate { target, new, old, stored } in
            self.admission.charge_quotas(charge, new, old, view).await?
        {
            writes.push(
                Box::pin(self.update_beside(target, new, &old, &stored, &server_context())).await?,
            );
        }
        Ok(writes)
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
        if !self.allocator.changes_allocations(entry, old, Some(new))
            || !Allocator::has_node_ports(new)
        {
            return Ok(None);
        }
        let mut trial = new.clone();
        Box::pin(self.allocator.allocate(
            old,
            Some(&mut trial),
            context.options.dry_run,
            View::QUORUM,
        ))
        .await?;
        Ok(Some(trial))
    }

    /// Checks the quotas as a commit would, and gives `new` the allocations that a dry run shows.
    pub(super) async fn commit_dry_run(
        &self,
        charge: Charge<'_>,
        old: Option<&Object>,
        new: &mut Object,
    ) -> Result<(), ApiError> {
        Box::pin(self.charge(charge, new, old, View::QUORUM)).await?;
        if self.allocator.changes_allocations(&charge.target.entry, old, Some(new)) {
            Box::pin(self.allocator.allocate(old, Some(new), true, View::QUORUM)).await?;
        }
        Ok(())
    }

    async fn write_of(&self, commit: &Commit<'_>, new: Option<&Object>) -> Result<Write, ApiError> {
        let value = match new {
            Some(new) => {
                let old = commit.old.map(|(old, _)| old);
                let value = self.encode_within_limit(commit.entry, &commit.key, old, new).await?;
                size::check_growth(old, new)?;
                Some(value)
            }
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
    fn result(&self, value: Option<Bytes>, written: Written) -> Committed {
        if let (Written::Done(_), Some(value)) = (&written, &value) {
            usage::add(Cost::WrittenBytes, self.key.len() + value.len());
        }
        match written {
            Written::Lost(found) => Committed::Conflict(found),
            Written::Done(revision) => Committed::Done(Stored {
                key: self.key.clone(),
                value: value.unwrap_or_default(),
                revision,
                stale: false,
                first: self.old.is_none(),
            }),
        }
    }
}
