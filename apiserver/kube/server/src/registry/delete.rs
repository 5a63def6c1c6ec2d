//! Deleting an object: at once, after its grace period, or when its finalizers are gone.

use bytes::Bytes;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::storage::{
    Attempts, PENDING, Stored, Transaction, Write, Written, storage_error,
};
use mainstay_kube_base::write_context::Deletion;
use mainstay_machinery::clock::{Now, parse_time};
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::request::options::{DeleteOptions, Propagation};
use mainstay_machinery::status::{ApiError, Named};
use mainstay_machinery::value;
use mainstay_resources::changes::DELETION_REVISIONS;
use mainstay_resources::finalizers::{is_policy, set_policy};

use super::Registry;
use super::commit::{Commit, Committed};
use super::current::Current;

/// The result of a deletion.
#[derive(Debug)]
pub enum Deleted {
    /// The object is gone.
    Gone(Object),
    /// The object has a deletionTimestamp and waits for its grace period or finalizers.
    Marked(Object),
}

/// What a deletion did.
pub(crate) struct Outcome {
    pub(crate) deleted: Deleted,
    /// The object's last value at the revision of the deletion's last write, if it wrote anything. A response
    /// is made from these bytes, which is cheaper than encoding the object.
    pub(crate) record: Option<Stored>,
}

impl Outcome {
    fn unwritten(deleted: Deleted) -> Outcome {
        Outcome { deleted, record: None }
    }
}

/// How far the writes of a [`Plan`] got.
enum Progress {
    Complete(Outcome),
    /// The object was marked, and another write came before its removal.
    OnlyMarked(Outcome),
    Conflict,
}

/// The write that a deletion needs.
pub(super) enum Plan {
    Remove(Object),
    Store(Object),
    /// Watchers see the end of the grace period before the removal.
    StoreAndRemove(Object),
    /// The object is already being deleted.
    Nothing,
}

impl Plan {
    /// The states that the object passes through. `None` is its removal.
    pub(super) fn states(&self) -> Vec<Option<&Object>> {
        match self {
            Plan::Remove(_) => vec![None],
            Plan::Store(new) => vec![Some(new)],
            Plan::StoreAndRemove(new) => vec![Some(new), None],
            Plan::Nothing => Vec::new(),
        }
    }

    /// The result, once the last state of `old` is stored at `revision`.
    pub(super) fn done(self, old: Object, revision: i64) -> Deleted {
        let mut deleted = match self {
            Plan::Remove(object) | Plan::StoreAndRemove(object) => Deleted::Gone(object),
            Plan::Store(new) => Deleted::Marked(new),
            Plan::Nothing => Deleted::Marked(old),
        };
        let (Deleted::Gone(object) | Deleted::Marked(object)) = &mut deleted;
        value::set_revision(object, revision);
        deleted
    }
}

impl Registry {
    /// Deletes an object without admission.
    pub(crate) async fn delete(
        &self,
        target: &Target,
        options: &DeleteOptions,
        now: Now,
    ) -> Result<Deleted, ApiError> {
        self.delete_with_admission(target, options, now, None).await
    }

    /// Deletes an object. With a `deletion`, webhooks and policies are called.
    pub(crate) async fn delete_with_admission(
        &self,
        target: &Target,
        options: &DeleteOptions,
        now: Now,
        deletion: Option<Deletion<'_>>,
    ) -> Result<Deleted, ApiError> {
        Ok(self.delete_with_record(target, options, now, deletion).await?.deleted)
    }

    /// Like [`delete_with_admission`](Self::delete_with_admission), and also returns what was stored.
    pub(crate) async fn delete_with_record(
        &self,
        target: &Target,
        options: &DeleteOptions,
        now: Now,
        deletion: Option<Deletion<'_>>,
    ) -> Result<Outcome, ApiError> {
        let mut attempts = Attempts::new(&*self.storage);
        let mut current = Current::new(self, target, options.dry_run);
        let mut marked = None;
        loop {
            attempts.next(|| target.key()).await?;
            let attempt = async {
                let (old, stored) = match (current.read().await?, marked.take()) {
                    // Any other write to the marked object completes the deletion.
                    (None, Some(gone)) => return Ok(Some(gone)),
                    (found, _) => found.ok_or_else(|| target.not_found())?,
                };
                check_preconditions_of(target, options, &old)?;
                if let Some(deletion) = deletion {
                    self.admission.admit_delete(target, &old, options, deletion).await?;
                }
                Ok(match plan(target, options, &old, now) {
                    Plan::Nothing => {
                        current.confirm().await?.then(|| Outcome::unwritten(Deleted::Marked(old)))
                    }
                    Plan::Store(new) if options.dry_run => {
                        Some(Outcome::unwritten(Deleted::Marked(new)))
                    }
                    Plan::Remove(object) | Plan::StoreAndRemove(object) if options.dry_run => {
                        Some(Outcome::unwritten(Deleted::Gone(object)))
                    }
                    Plan::Remove(object) => {
                        self.remove(&mut attempts, target, object, stored).await?
                    }
                    plan => {
                        match self.store_marked(&mut attempts, target, plan, old, stored).await? {
                            Progress::Complete(outcome) => Some(outcome),
                            Progress::OnlyMarked(outcome) => {
                                marked = Some(outcome);
                                None
                            }
                            Progress::Conflict => None,
                        }
                    }
                })
            };
            let outcome = attempt.await;
            if let Some(done) = current.settle(outcome).await? {
                return Ok(done);
            }
        }
    }

    /// Makes the writes of a plan that begins by storing the object. It frees no allocations, since a kind
    /// with a grace period has none.
    async fn store_marked(
        &self,
        attempts: &mut Attempts<'_>,
        target: &Target,
        plan: Plan,
        old: Object,
        stored: Stored,
    ) -> Result<Progress, ApiError> {
        let transactions = self.transactions_for(target, &stored, &plan.states()).await?;
        let value = transactions[0].write.value.clone().expect("the plan stores the object first");
        let written = attempts.submit(&self.storage, transactions).await;
        let written = written.into_iter().collect::<Result<Vec<_>, _>>().map_err(storage_error)?;
        let outcome_at = |revision| Outcome {
            deleted: plan.done(old, revision),
            record: Some(Stored { value, revision, stale: false, first: false, ..stored }),
        };
        Ok(match written[..] {
            [.., Written::Done(revision)] => Progress::Complete(outcome_at(revision)),
            [Written::Done(revision), _] => Progress::OnlyMarked(outcome_at(revision)),
            _ => Progress::Conflict,
        })
    }

    /// Removes an object only if it is corrupt, and returns whether it did.
    pub(crate) async fn remove_corrupt(&self, target: &Target) -> Result<bool, ApiError> {
        let mut attempts = Attempts::new(&*self.storage);
        loop {
            attempts.next(|| target.key()).await?;
            let Some(stored) = self.reader.find_corrupt(target).await? else { return Ok(false) };
            let Some(revision) = self.write_over(target, &stored, None).await? else { continue };
            if let Some(informers) = self.informers_of(&stored.key) {
                informers.written(revision, None);
            }
            return Ok(true);
        }
    }

    /// The transactions that take a record through `states`. Watchers see each one.
    pub(super) async fn transactions_for(
        &self,
        target: &Target,
        stored: &Stored,
        states: &[Option<&Object>],
    ) -> Result<Vec<Transaction>, ApiError> {
        let mut transactions = Vec::new();
        let mut expected_revision = stored.revision;
        for state in states {
            let value = match state {
                Some(object) => Some(self.reader.encode(&target.entry, object).await?),
                None => None,
            };
            let key = stored.key.clone();
            let ttl_seconds = self.seconds_to_live(&target.entry);
            transactions.push(Transaction::of(Write {
                key,
                expected_revision,
                value,
                ttl_seconds,
            }));
            expected_revision |= PENDING;
        }
        Ok(transactions)
    }

    async fn remove(
        &self,
        attempts: &mut Attempts<'_>,
        target: &Target,
        mut object: Object,
        stored: Stored,
    ) -> Result<Option<Outcome>, ApiError> {
        let old = Some((&object, stored.revision));
        let commit = Commit {
            entry: &target.entry,
            key: stored.key.clone(),
            old,
            charge: None,
            namespace: None,
            absent: &[],
            keeps_managers: true,
        };
        let Committed::Done(deleted) = self.commit(attempts, commit, None).await? else {
            return Ok(None);
        };
        value::set_revision(&mut object, deleted.revision);
        let record = Stored { revision: deleted.revision, ..stored };
        Ok(Some(Outcome { deleted: Deleted::Gone(object), record: Some(record) }))
    }

    /// Replaces or deletes the revision that was read. Returns `None` on a conflict.
    pub(crate) async fn write_over(
        &self,
        target: &Target,
        stored: &Stored,
        bytes: Option<Bytes>,
    ) -> Result<Option<i64>, ApiError> {
        let write = Write {
            key: Bytes::from(target.key()),
            expected_revision: stored.revision,
            value: bytes,
            ttl_seconds: self.seconds_to_live(&target.entry),
        };
        match self.write_alone(write).await.map_err(storage_error)? {
            Written::Done(revision) => Ok(Some(revision)),
            Written::Lost(_) => Ok(None),
        }
    }
}

/// Checks the preconditions of a deletion, with the wording that kube-apiserver has for the resource.
fn check_preconditions_of(
    target: &Target,
    options: &DeleteOptions,
    old: &Object,
) -> Result<(), ApiError> {
    if let Some(reason) = (target.entry.kind.delete.failed_precondition)(old, options) {
        return Err(ApiError::conflict(target.resource(), &target.name, &reason));
    }
    check_preconditions(target.entry.named_kind(), options, old)
}

pub(super) fn check_preconditions(
    resource: Named<'_>,
    options: &DeleteOptions,
    old: &Object,
) -> Result<(), ApiError> {
    let conflict = |reason: String| Err(ApiError::conflict(resource, object::name(old), &reason));
    if let Some(uid) = &options.uid
        && uid != object::uid(old)
    {
        return conflict(format!(
            "the UID in the precondition ({uid}) does not match the UID in record ({}). The object might have been deleted and then recreated",
            object::uid(old)
        ));
    }
    let current = object::meta_text(old, "resourceVersion");
    if let Some(version) = &options.resource_version
        && version != current
    {
        return conflict(format!(
            "the ResourceVersion in the precondition ({version}) does not match the ResourceVersion in record ({current}). The object might have been modified"
        ));
    }
    Ok(())
}

pub(super) fn plan(target: &Target, options: &DeleteOptions, old: &Object, now: Now) -> Plan {
    let kind = target.entry.kind;
    match kind.delete.mark {
        Some(mark) if !object::is_being_deleted(old) => {
            return Plan::Store(mark(old, options, now));
        }
        Some(_) if (kind.delete.blocks_removal)(old) => return Plan::Nothing,
        _ => {}
    }
    let mut new = old.clone();
    let requested =
        options.grace_period_seconds.map(|seconds| if seconds < 0 { 1 } else { seconds });
    let remaining = object::integer_at(old, &["metadata", "deletionGracePeriodSeconds"]);
    // The grace period that this request begins or shortens, if it does.
    let grace_seconds = match (kind.delete.grace_seconds)(old, requested) {
        Some(seconds) if !object::is_being_deleted(old) => {
            mark(&mut new, seconds, &now.seconds_after(seconds));
            Some(seconds)
        }
        Some(_) if remaining != 0 => match requested.filter(|seconds| *seconds < remaining) {
            Some(seconds) => Some(shorten(&mut new, remaining, seconds, now)),
            None => return Plan::Nothing,
        },
        _ => None,
    };
    if kind.storage.expires {
        // Such objects cannot own anything.
        set_policy(&mut new, Some(Propagation::Background));
    } else {
        let has_policy = object::finalizers(old).iter().any(|name| is_policy(name));
        let by_default = (kind.delete.orphans && !has_policy).then_some(Propagation::Orphan);
        set_policy(&mut new, options.propagation.or(by_default));
    }
    match (object::finalizers(&new).is_empty(), grace_seconds) {
        (true, None) => Plan::Remove(old.clone()),
        (true, Some(0)) => Plan::StoreAndRemove(new),
        (_, Some(_)) => Plan::Store(new),
        (false, None) => {
            mark(&mut new, 0, &now.seconds());
            object::metadata_mut(&mut new).insert("deletionGracePeriodSeconds", 0.into());
            if new == *old { Plan::Nothing } else { Plan::Store(new) }
        }
    }
}

/// Shortens a grace period from `before` to `seconds`, counted from its start. Returns the new period.
fn shorten(new: &mut Object, before: i64, seconds: i64, now: Now) -> i64 {
    let deadline =
        parse_time(object::meta_text(new, "deletionTimestamp")).unwrap_or(now.unix_seconds());
    let from_now = (deadline - now.unix_seconds()).saturating_sub(before - seconds);
    // A period that is already over leaves the kubelet one second.
    let seconds = if from_now < 0 { seconds.min(1) } else { seconds };
    let metadata = object::metadata_mut(new);
    metadata.insert("deletionTimestamp", now.seconds_after(from_now.max(0)).into());
    metadata.insert("deletionGracePeriodSeconds", seconds.into());
    seconds
}

/// Marks an object as being deleted, once.
fn mark(object: &mut Object, grace_seconds: i64, time: &str) {
    if object::is_being_deleted(object) {
        return;
    }
    let metadata = object::metadata_mut(object);
    metadata.insert("deletionTimestamp", time.into());
    metadata.insert("deletionGracePeriodSeconds", grace_seconds.into());
    if let Some(generation) = metadata.get("generation").and_then(Value::as_i64)
        && generation > 0
    {
        metadata.insert("generation", (generation + 1).into());
    }
}

/// The `Status` returned for a removed object, unless the resource returns the object.
pub(crate) fn success_status(target: &Target, object: &Object) -> Object {
    let mut details = json!({
        "name": target.name,
        "kind": target.entry.resource.plural,
        "uid": object::uid(object),
    });
    if !target.entry.resource.group.is_empty() {
        details["group"] = target.entry.resource.group.as_str().into();
    }
    let mut metadata = json!({});
    if target.entry.features.includes(DELETION_REVISIONS) {
        metadata["resourceVersion"] = object::meta_text(object, "resourceVersion").into();
    }
    into_object(json!({
        "kind": "Status", "apiVersion": "v1", "metadata": metadata, "status": "Success",
        "details": details,
    }))
}
