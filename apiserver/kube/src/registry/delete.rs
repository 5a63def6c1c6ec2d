//! Deleting an object: at once, after its grace period, or when its finalizers are gone.

use bytes::Bytes;
use mainstay_json::{Value, json};
use mainstay_machinery::clock::{Now, parse_time};
use mainstay_machinery::metadata::{FOREGROUND_FINALIZER, ORPHAN_FINALIZER};
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::options::{DeleteOptions, Propagation};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::status::Named;
use mainstay_machinery::{object, value};

use super::commit::{Commit, Committed};
use super::hooks::{Admission as _, Deletion};
use super::{Registry, Target, storage_error};
use crate::storage::{Attempts, Stored, Write, Written};

/// The result of a deletion.
#[derive(Debug)]
pub enum Deleted {
    /// The object is gone.
    Gone(Object),
    /// The object has a deletionTimestamp and waits for its grace period or finalizers.
    Marked(Object),
}

/// The write that a deletion needs.
pub(super) enum Plan {
    Remove(Object),
    Store(Object),
    /// The object is already being deleted.
    Nothing,
}

impl Registry {
    /// Deletes an object without admission.
    pub async fn delete(
        &self,
        target: &Target,
        options: &DeleteOptions,
        now: Now,
    ) -> Result<Deleted, ApiError> {
        self.delete_with_admission(target, options, now, None).await
    }

    /// Deletes an object. With a `deletion`, webhooks and policies are called.
    pub async fn delete_with_admission(
        &self,
        target: &Target,
        options: &DeleteOptions,
        now: Now,
        deletion: Option<Deletion<'_>>,
    ) -> Result<Deleted, ApiError> {
        let mut attempts = Attempts::new(&*self.storage);
        loop {
            attempts.next(|| target.key()).await?;
            let (old, stored) = self.load(target).await?;
            let kind = Named { kind: &target.entry.resource.kind, ..target.resource() };
            check_preconditions(kind, options, &old)?;
            if let Some(deletion) = deletion {
                self.admit_delete(target, &old, options, deletion).await?;
            }
            let done = match plan(target, options, &old, now) {
                Plan::Nothing => Some(Deleted::Marked(old)),
                Plan::Store(new) if options.dry_run => Some(Deleted::Marked(new)),
                Plan::Remove(object) if options.dry_run => Some(Deleted::Gone(object)),
                Plan::Store(new) => self.store_marked(target, new, &stored).await?,
                Plan::Remove(object) => self.remove(target, object, &stored).await?,
            };
            if let Some(done) = done {
                return Ok(done);
            }
        }
    }

    async fn store_marked(
        &self,
        target: &Target,
        mut new: Object,
        stored: &Stored,
    ) -> Result<Option<Deleted>, ApiError> {
        let bytes = self.encode(&target.entry, &new).await?;
        match self.write_over(target, stored, Some(bytes)).await? {
            Some(revision) => {
                value::set_revision(&mut new, revision);
                Ok(Some(Deleted::Marked(new)))
            }
            None => Ok(None),
        }
    }

    async fn remove(
        &self,
        target: &Target,
        mut object: Object,
        stored: &Stored,
    ) -> Result<Option<Deleted>, ApiError> {
        let old = Some((&object, stored.revision));
        let commit = Commit { entry: &target.entry, key: stored.key.clone(), old };
        let Committed::Done(deleted) = self.commit(commit, None).await? else { return Ok(None) };
        value::set_revision(&mut object, deleted.revision);
        Ok(Some(Deleted::Gone(object)))
    }

    /// Replaces or deletes the revision that was read. Returns `None` on a conflict.
    pub async fn write_over(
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
        match self.storage.write(write).await.map_err(storage_error)? {
            Written::Done(revision) => Ok(Some(revision)),
            Written::Lost(_) => Ok(None),
        }
    }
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

fn plan(target: &Target, options: &DeleteOptions, old: &Object, now: Now) -> Plan {
    if let Some(plan) = super::lifecycle::of(&target.entry).plan_deletion(old, now) {
        return plan;
    }
    let mut new = old.clone();
    let grace_seconds = (target.entry.strategy.grace_seconds)(old, options.grace_period_seconds);
    let graceful = match grace_seconds {
        Some(seconds) => match mark_graceful(&mut new, seconds, now) {
            Graceful::Pending => return Plan::Nothing,
            Graceful::Marked => seconds > 0,
        },
        None => false,
    };
    let by_default = target.entry.strategy.orphans_by_default.then_some(Propagation::Orphan);
    // Events cannot own anything.
    if !target.entry.strategy.expires {
        set_finalizers(&mut new, options.propagation.or(by_default));
    }
    if object::finalizers(&new).is_empty() {
        return if graceful { Plan::Store(new) } else { Plan::Remove(new) };
    }
    if grace_seconds.is_none() {
        mark(&mut new, 0, &now.seconds());
    }
    if new == *old { Plan::Nothing } else { Plan::Store(new) }
}

enum Graceful {
    /// Already marked with an equal or shorter grace period.
    Pending,
    Marked,
}

fn mark_graceful(new: &mut Object, seconds: i64, now: Now) -> Graceful {
    if !object::is_being_deleted(new) {
        mark(new, seconds, &now.seconds_after(seconds));
        return Graceful::Marked;
    }
    let before = object::integer_at(new, &["metadata", "deletionGracePeriodSeconds"]);
    if before == 0 && object::finalizers(new).is_empty() {
        return Graceful::Marked;
    }
    if seconds >= before {
        return Graceful::Pending;
    }
    let deadline = parse_time(object::meta_text(new, "deletionTimestamp"));
    let from_now = deadline.unwrap_or(now.unix_seconds()) - before + seconds - now.unix_seconds();
    let metadata = object::metadata_mut(new);
    metadata.insert("deletionTimestamp", now.seconds_after(from_now).into());
    metadata.insert("deletionGracePeriodSeconds", seconds.into());
    Graceful::Marked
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

/// Sets the finalizer that selects the garbage collector's propagation policy.
fn set_finalizers(object: &mut Object, propagation: Option<Propagation>) {
    let required = match propagation {
        None => return,
        Some(Propagation::Background) => None,
        Some(Propagation::Orphan) => Some(ORPHAN_FINALIZER),
        Some(Propagation::Foreground) => Some(FOREGROUND_FINALIZER),
    };
    let mut finalizers = object::finalizers(object);
    finalizers.retain(|name| name != ORPHAN_FINALIZER && name != FOREGROUND_FINALIZER);
    finalizers.extend(required.map(str::to_owned));
    let metadata = object::metadata_mut(object);
    if finalizers.is_empty() {
        metadata.remove("finalizers");
    } else {
        metadata.insert("finalizers", json!(finalizers));
    }
}

/// The `Status` returned for a removed object, unless the resource returns the object.
pub fn success_status(target: &Target, object: &Object) -> Object {
    let mut details = json!({
        "name": target.name,
        "kind": target.entry.resource.plural,
        "uid": object::uid(object),
    });
    if !target.entry.resource.group.is_empty() {
        details["group"] = target.entry.resource.group.as_str().into();
    }
    into_object(json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success",
        "details": details,
    }))
}
