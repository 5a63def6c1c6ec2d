//! The read-modify-write loop behind PUT, PATCH and apply, for objects and all their subresources.
//!
//! ```text
//! read the object -> edit, admit, validate -> encode -> | submit -> stored: respond
//!       ^                                               |    |
//!       +------------------- conflict ------------------|----+
//!                 may be interrupted, and run again     | point of no return
//! ```
//!
//! * Each attempt starts from the [current](super::current) object, and its transaction compares that object's
//!   revision. After a conflict, the edit is applied to the newer object.
//! * Until the transaction is submitted, any `step()` may unwind the request, which is then
//!   run again from its beginning on another executor (`handlers/placement.rs`). So the code before that point
//!   must change nothing that outlives the request.
//! * The storage calls `Section::commit()` when it is given the transaction. From there on the request is not
//!   interrupted, unless the transaction conflicts, which proves that nothing was stored.
//! * After a server error the write may have been applied, so no further attempt is made.

use crate::limits::CREATE_RACES;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::metadata::managed;
use mainstay_kube_base::metadata::new_object::check_namespace;
use mainstay_kube_base::storage::{Attempts, Stored};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::patch::apply::Versions;
use mainstay_machinery::request::options::parse_version;
use mainstay_machinery::status::{ApiError, FieldError};
use mainstay_resources::changes::PATCH_SYNTAX_FIRST;

use super::Registry;
use super::create::warn_of_repeated_owners;
use super::current::Current;
use super::patch::{PatchKind, read_configuration};
use super::patched::Patch;
use super::update::{Change, Saved, check_name, check_version, requested_version};

/// What a request does to an object.
pub(super) enum Edit {
    Replace(Object),
    Patch(Patch),
    /// A server-side apply configuration.
    Apply(Value),
}

impl Edit {
    /// A PUT of `object`, as decoded from a request.
    pub(super) fn replace(
        target: &Target,
        mut object: Object,
        context: &WriteContext,
    ) -> Result<Edit, ApiError> {
        check_name(target, &object)?;
        check_namespace(target, &mut object)?;
        warn_of_repeated_owners(&mut object, context);
        Ok(Edit::Replace(target.entry.completed_for(&target.subresource, object)))
    }

    pub(super) fn patch(
        target: &Target,
        kind: PatchKind,
        body: &[u8],
        context: &WriteContext,
    ) -> Result<Edit, ApiError> {
        let features = &target.entry.features;
        match kind {
            PatchKind::Apply => read_configuration(body, context, features).map(Edit::Apply),
            _ => Patch::read(kind, body).map(Edit::Patch).map_err(|error| {
                if features.includes(PATCH_SYNTAX_FIRST) {
                    ApiError::bad_request("invalid JSON patch")
                } else {
                    error
                }
            }),
        }
    }

    pub(super) fn is_apply(&self) -> bool {
        matches!(self, Edit::Apply(_))
    }

    fn has_resource_version(&self) -> bool {
        matches!(self, Edit::Replace(object) if matches!(requested_version(object), Ok(Some(_))))
    }
}

impl Registry {
    /// Applies an edit to the current object, again after each conflict, and creates the object if the
    /// edit allows that.
    pub(super) async fn modify(
        &self,
        target: &Target,
        edit: &Edit,
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        let mut attempts = Attempts::new(&*self.storage);
        let needs_permit = !edit.has_resource_version() && !context.options.dry_run;
        let shares = !matches!(edit, Edit::Patch(patch) if patch.copies_values());
        let mut current = Current::new(self, target, context.options.dry_run);
        let mut create_races = 0;
        loop {
            if needs_permit && !current.is_known() {
                attempts.next_sharing(shares, || target.key()).await?;
            } else {
                attempts.begin()?;
            }
            let outcome = match current.read_after(attempts.group()).await? {
                Some((old, stored)) => {
                    let outcome =
                        self.try_edit(&mut attempts, target, edit, &old, &stored, context).await;
                    attempts.release_permit();
                    match outcome {
                        Ok(Some(saved))
                            if saved.is_unwritten(&target.entry) && !current.confirm().await? =>
                        {
                            Ok(None)
                        }
                        outcome => outcome,
                    }
                }
                None => {
                    attempts.leave_group().await;
                    create_races += 1;
                    match Box::pin(self.create_by_edit(target, edit, context)).await {
                        Err(error)
                            if error.status().reason == "AlreadyExists"
                                && create_races < CREATE_RACES =>
                        {
                            Ok(None)
                        }
                        result => result.map(Some),
                    }
                }
            };
            if let Some(saved) = current.settle(outcome).await? {
                return Ok(saved);
            }
        }
    }

    /// Makes one attempt. `None` means a conflict.
    async fn try_edit(
        &self,
        attempts: &mut Attempts<'_>,
        target: &Target,
        edit: &Edit,
        old: &Object,
        stored: &Stored,
        context: &WriteContext,
    ) -> Result<Option<Saved>, ApiError> {
        let others = self.versions_of_managers(&target.entry, old);
        let change = match target.subresource.as_str() {
            "scale" => self.scaled(target, edit, old, context)?,
            _ if others.is_empty() => {
                self.changed(target, &Versions::default(), edit, old, context)?
            }
            _ => Box::pin(self.changed_across(target, &others, edit, old, context)).await?,
        };
        let verb = match edit {
            Edit::Replace(_) => "update",
            Edit::Patch(_) => "patch",
            Edit::Apply(_) => "apply",
        };
        self.try_save(attempts, target, verb, change, (old, stored), context).await
    }

    /// The result of an edit of `old`, if its preconditions hold.
    pub(super) fn changed(
        &self,
        target: &Target,
        versions: &Versions<'_>,
        edit: &Edit,
        old: &Object,
        context: &WriteContext,
    ) -> Result<Change, ApiError> {
        let new = self.edited(target, versions, edit, old, context)?;
        match edit {
            Edit::Replace(_) => check_preconditions(target, &new, old, context)?,
            _ => check_version(target, requested_version(&new)?, old)?,
        }
        Ok(if edit.is_apply() { Change::Tracked(new) } else { Change::Untracked(new) })
    }

    /// The decoded result of an edit of `old`. Only an apply updates the managed fields.
    pub(super) fn edited(
        &self,
        target: &Target,
        versions: &Versions<'_>,
        edit: &Edit,
        old: &Object,
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        let new = match edit {
            Edit::Replace(object) => {
                let mut new = object.clone();
                let validation = context.options.field_validation;
                let unknown = target.entry.check_body(&mut new, Some(old), validation)?;
                unknown.into_iter().for_each(|warning| context.warnings.add(warning));
                return Ok(new);
            }
            Edit::Patch(patch) => self.patched(target, patch, old, context)?,
            Edit::Apply(applied) => self.applied(target, versions, Some(old), applied, context)?,
        };
        check_name(target, &new)?;
        Ok(new)
    }

    fn applied(
        &self,
        target: &Target,
        versions: &Versions<'_>,
        live: Option<&Object>,
        applied: &Value,
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        let merged =
            managed::apply(&target.entry.schema(), target, versions, live, applied, context)?;
        if let Some(applied) = applied.as_object() {
            target.entry.check_applied(applied, live)?;
        }
        self.read_applied(target, merged, context)
    }

    /// An apply creates a missing object. So does a PUT without preconditions, for some kinds.
    async fn create_by_edit(
        &self,
        target: &Target,
        edit: &Edit,
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        match edit {
            _ if !target.subresource.is_empty() => Err(target.not_found()),
            Edit::Replace(object) if target.entry.kind.update.creates => {
                check_uid(target, object, &Object::new(), context)?;
                self.admission.authorize_create(target, context).await?;
                let mut new = object.clone();
                if parse_version(object::meta_text(object, "resourceVersion")).is_some() {
                    object::metadata_mut(&mut new).remove("resourceVersion");
                }
                self.create(target, new, context).await
            }
            Edit::Apply(applied) => {
                let mut new = self.applied(target, &Versions::default(), None, applied, context)?;
                check_new(target, &mut new)?;
                self.admission.authorize_create(target, context).await?;
                self.create_tracked(target, new, context).await
            }
            _ => Err(target.not_found()),
        }
    }
}

/// Checks the UID precondition in the object of a PUT.
pub(super) fn check_uid(
    target: &Target,
    new: &Object,
    old: &Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    let uid = object::uid(new);
    if !uid.is_empty() && uid != object::uid(old) {
        // kube-apiserver checks a dry run before it adds the storage prefix.
        let key = target.key();
        let key = key.strip_prefix("/registry").filter(|_| context.options.dry_run).unwrap_or(&key);
        let reason = format!(
            "StorageError: invalid object, Code: 4, Key: {key}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: {uid}, UID in object meta: {}",
            object::uid(old)
        );
        return Err(ApiError::conflict(target.resource(), &target.name, &reason));
    }
    Ok(())
}

/// Checks the UID and resourceVersion preconditions in the object of a PUT.
fn check_preconditions(
    target: &Target,
    new: &Object,
    old: &Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    check_uid(target, new, old, context)?;
    let version = requested_version(new)?;
    if version.is_none() && target.entry.kind.update.needs_version {
        let errors =
            [FieldError::invalid("metadata.resourceVersion", 0, "must be specified for an update")];
        return Err(ApiError::invalid(target.resource(), &target.name, &errors));
    }
    check_version(target, version, old)
}

/// Checks the identity of an object that an apply creates.
fn check_new(target: &Target, new: &mut Object) -> Result<(), ApiError> {
    let uid = object::uid(new);
    if !uid.is_empty() {
        let reason = format!(
            "uid mismatch: the provided object specified uid {uid}, and no existing object was found"
        );
        return Err(ApiError::conflict(target.resource(), &target.name, &reason));
    }
    object::metadata_mut(new).remove("resourceVersion");
    check_name(target, new)?;
    check_namespace(target, new)
}
