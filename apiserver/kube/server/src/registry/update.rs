//! One attempt to update an object or one of its subresources: field management, mutating admission,
//! preparation, validation, write.

use bytes::Bytes;
use mainstay_admission::quota::Charge;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::metadata::managed;
use mainstay_kube_base::metadata::new_object::{check_namespace, validate_new};
use mainstay_kube_base::storage::{Attempts, PENDING, SideWrite, Stored, is_pending};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::codec::restore_notation;
use mainstay_machinery::metadata::{self, MetadataRules};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::patch::apply::{Versions, same_but_for_times};
use mainstay_machinery::request::options::parse_version;
use mainstay_machinery::status::{ApiError, FieldError, quoted};
use mainstay_machinery::{names, value};
use mainstay_resources::changes::DELETION_REVISIONS;
use mainstay_resources::kind::Increment;

use super::Registry;
use super::commit::{Commit, Committed};
use super::create::dedup_owners_after_admission;
use super::edit::Edit;

/// An object after a write.
#[derive(Debug)]
pub struct Saved {
    pub object: Object,
    pub created: bool,
    /// The stored record, if anything was written.
    pub stored: Option<Stored>,
}

impl Saved {
    fn changed(object: Object) -> Saved {
        Saved { object, created: false, stored: None }
    }

    /// Whether the update neither stored nor removed the object.
    pub(super) fn is_unwritten(&self, entry: &Entry) -> bool {
        self.stored.is_none() && !is_removed(entry, &self.object)
    }
}

/// The new state of an update.
pub(super) enum Change {
    /// The managed fields still need to be updated.
    Untracked(Object),
    /// The managed fields are up to date.
    Tracked(Object),
}

impl Registry {
    /// Replaces the object with `object`, as decoded from a request.
    pub async fn update(
        &self,
        target: &Target,
        object: Object,
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        self.modify(target, &Edit::replace(target, object, context)?, context).await
    }

    /// Makes one attempt to write. `None` means a conflict: read the object again.
    pub(super) async fn try_save(
        &self,
        attempts: &mut Attempts<'_>,
        target: &Target,
        verb: &str,
        change: Change,
        (old, stored): (&Object, &Stored),
        context: &WriteContext,
    ) -> Result<Option<Saved>, ApiError> {
        let entry = &target.entry;
        let (mut new, quotas) = self.admitted(target, verb, change, (old, stored), context).await?;
        let charge = Charge { target, quotas: &quotas, context };
        let writes_anyway = stored.stale || (stored.first && entry.kind.update.first_writes);
        let is_removed = is_removed(entry, &new);
        if !writes_anyway && !is_removed && same_but_for_times(old, &new) {
            return Ok(Some(Saved::changed(old.clone())));
        }
        if context.options.dry_run {
            self.commit_dry_run(charge, Some(old), &mut new).await?;
            return Ok(Some(Saved::changed(new)));
        }
        let commit = Commit {
            entry,
            key: Bytes::from(target.key()),
            old: Some((old, stored.revision)),
            charge: Some(charge),
            namespace: None,
            absent: &[],
            keeps_managers: verb == "apply",
        };
        let Committed::Done(stored) =
            self.commit(attempts, commit, (!is_removed).then_some(&mut new)).await?
        else {
            return Ok(None);
        };
        if is_removed {
            if entry.features.includes(DELETION_REVISIONS) {
                value::set_revision(&mut new, stored.revision);
            }
            return Ok(Some(Saved::changed(new)));
        }
        value::set_revision(&mut new, stored.revision);
        if entry.kind.has_heartbeats(&target.subresource) {
            self.validated.mark_validated(&stored.key, stored.revision);
        }
        Ok(Some(Saved { stored: Some(stored), ..Saved::changed(new) }))
    }

    /// An update as a write that another object's transaction carries.
    pub(super) async fn update_beside(
        &self,
        target: &Target,
        new: Object,
        old: &Object,
        stored: &Stored,
        context: &WriteContext,
    ) -> Result<SideWrite, ApiError> {
        let (new, _) =
            self.admitted(target, "update", Change::Untracked(new), (old, stored), context).await?;
        Ok(SideWrite {
            key: stored.key.clone(),
            expected_revision: stored.revision,
            value: Some(self.reader.encode(&target.entry, &new).await?),
            previous: Some(stored.value.clone()),
        })
    }

    /// Admits, prepares and validates a change. Returns the object to store and the quotas to charge.
    ///
    /// Mutating admission sees the object as it was sent, with the parts that this write cannot change.
    async fn admitted(
        &self,
        target: &Target,
        verb: &str,
        mut change: Change,
        (old, stored): (&Object, &Stored),
        context: &WriteContext,
    ) -> Result<(Object, Vec<Target>), ApiError> {
        let entry = &target.entry;
        let (Change::Tracked(new) | Change::Untracked(new)) = &mut change;
        // A pending revision has failed all preconditions by now. Admission gets the last real one.
        let renumbered = is_pending(stored.revision).then(|| {
            let mut old = old.clone();
            value::set_revision(&mut old, stored.revision - PENDING);
            value::set_revision(new, stored.revision - PENDING);
            old
        });
        let old = renumbered.as_ref().unwrap_or(old);
        let mut new = match change {
            Change::Tracked(new) => new,
            Change::Untracked(new) => tracked(target, &Versions::default(), new, old, context),
        };
        if self.admission.mutate_update(target, &mut new, old, context).await? {
            // Webhooks are subject to the same restrictions as the client.
            check_namespace(target, &mut new)?;
        }
        dedup_owners_after_admission(&mut new, context);
        let mut new = Registry::prepare(target, new, old, context);
        if target.subresource.is_empty() {
            self.allocator.prepare(entry, &mut new, Some(old)).await?;
        }
        let mut errors = Registry::validate_update(target, &new, old);
        if !errors.is_empty()
            && let Some(trial) = self.with_node_ports(entry, Some(old), &new, context).await?
        {
            errors = Registry::validate_update(target, &trial, old);
        }
        if !errors.is_empty() && entry.custom.is_none() {
            let mut trial = new.clone();
            if restore_notation(entry.resource.type_id, &mut trial, old) {
                errors = Registry::validate_update(target, &trial, old);
            }
        }
        if let Some(custom) = &entry.custom {
            custom.check_rules(
                &new,
                Some(old),
                &mut errors,
                &context.warnings,
                &target.entry.features,
            );
        }
        if target.subresource == "status" {
            let verb = if verb == "apply" { "patch" } else { verb };
            self.admission
                .authorize_status(target, verb, [&new, old], &context.user, &mut errors)
                .await;
        }
        if target.subresource == "status"
            && let Some(label) = (entry.kind.status.namespace_label)(&new, old)
        {
            let missing =
                Box::pin(super::namespace_label::check(&self.reader, &new, label)).await?;
            errors = missing.into_iter().chain(errors).collect();
        }
        if errors.is_empty() {
            errors.extend(
                self.admission.authorize_params(target, &new, Some(old), &context.user).await?,
            );
        }
        if !errors.is_empty() {
            entry.features.reword(&mut errors);
            return Err(ApiError::invalid(entry.named_kind_of(&new), object::name(&new), &errors));
        }
        Registry::warn(target, context, &new, old);
        if let Some(warning) = entry.removal_warning(&new, old) {
            if !context.options.dry_run {
                tracing::warn!(key = target.key(), user = context.user.name, "{warning}");
            }
            context.warnings.add(warning);
        }
        let empty = Object::new();
        let before = object::metadata(old).unwrap_or(&empty);
        object::copy_field(before, object::metadata_mut(&mut new), "resourceVersion");
        let absent = self.unconfirmed_absences(target, &new, Some(old)).await?;
        if !absent.is_empty() {
            Box::pin(self.confirm_absences(absent)).await?;
        }
        let quotas = self.admission.validate_update(target, &new, old, context).await?;
        Ok((new, quotas))
    }

    /// Builds the object to store, restoring the fields that the client cannot change.
    fn prepare(target: &Target, mut new: Object, old: &Object, context: &WriteContext) -> Object {
        let entry = &target.entry;
        separate_status(target, &mut new, old);
        if target.subresource == "status" {
            mainstay_kube_base::metadata::status::restore_metadata(entry, &mut new, old);
        }
        metadata::carry_over(&mut new, old);
        let is_counted_first = entry.generation().increment == Increment::BeforePrepare;
        if is_counted_first {
            set_generation(target, &mut new, old);
        }
        entry.drop_disabled(&mut new, Some(old));
        entry.kind.prepare_update(&target.subresource, &mut new, old, context.now, &entry.features);
        if !is_counted_first {
            set_generation(target, &mut new, old);
        }
        entry.canonicalize_to_store(&mut new);
        new
    }

    fn warn(target: &Target, context: &WriteContext, new: &Object, old: &Object) {
        let warnings = match target.subresource.as_str() {
            "" | "scale" => target.entry.warnings(new, Some(old)),
            "status" => target.entry.status_warnings(new),
            _ => Vec::new(),
        };
        warnings.into_iter().for_each(|warning| context.warnings.add(warning));
    }

    pub(super) fn validate_update(target: &Target, new: &Object, old: &Object) -> Vec<FieldError> {
        let entry = &target.entry;
        // kube-apiserver validates metadata twice: generically, and in the kind's own rules.
        let namespaced = entry.resource.namespaced;
        let release = entry.features.gates.release();
        let mut errors = metadata::validate(new, namespaced, names::path_segment, release);
        let of_change = metadata::validate_update(new, old, release);
        errors.extend(of_change.iter().cloned());
        let is_exempt = target.subresource == "status" && entry.kind.status.skips_metadata_rules;
        if entry.kind.metadata_rules != MetadataRules::None && !is_exempt {
            errors.extend(of_change);
            // A name stays valid, whichever release or rule has accepted it.
            let is_kept = |error: &FieldError| {
                let field = error.field.strip_prefix("metadata.").unwrap_or("");
                matches!(field, "name" | "generateName")
                    && object::meta_text(new, field) == object::meta_text(old, field)
            };
            let of_state = validate_new(new, entry);
            errors.extend(of_state.into_iter().filter(|error| !is_kept(error)));
        }
        errors.extend(entry.kind.validate_update(&target.subresource, new, old, &entry.features));
        match &entry.custom {
            Some(custom) if target.subresource == "status" => {
                errors.extend(custom.validate_status(new, old, &entry.features))
            }
            Some(custom) => errors.extend(custom.validate(new, Some(old), &entry.features)),
            None => entry.validate_declared(new, Some(old), &mut errors),
        }
        super::create::listed(errors)
    }
}

/// The object's resourceVersion, or `None` for an unconditional update.
pub(super) fn requested_version(object: &Object) -> Result<Option<i64>, ApiError> {
    match object::meta_text(object, "resourceVersion") {
        "" | "0" => Ok(None),
        text => match parse_version(text) {
            Some(version) => Ok(Some(version)),
            None => Err(ApiError::internal(format!(
                "strconv.ParseUint: parsing {}: invalid syntax",
                quoted(text)
            ))),
        },
    }
}

pub(super) fn check_version(
    target: &Target,
    version: Option<i64>,
    old: &Object,
) -> Result<(), ApiError> {
    let current = parse_version(object::meta_text(old, "resourceVersion"));
    match version {
        Some(version) if Some(version) != current => {
            Err(ApiError::modified(target.resource(), &target.name))
        }
        _ => Ok(()),
    }
}

pub(super) fn check_name(target: &Target, object: &Object) -> Result<(), ApiError> {
    match object::name(object) {
        "" => Err(ApiError::bad_request(format!(
            "the name of the object ({} based on URL) was undeterminable: name must be provided",
            target.name
        ))),
        own if own == target.name => Ok(()),
        own => Err(ApiError::bad_request(format!(
            "the name of the object ({own}) does not match the name on the URL ({})",
            target.name
        ))),
    }
}

/// `new` with its managed fields updated. The spec in a write of the status, and the reverse, change no
/// ownership.
pub(super) fn tracked(
    target: &Target,
    versions: &Versions<'_>,
    mut new: Object,
    old: &Object,
    context: &WriteContext,
) -> Object {
    let mut written = new.clone();
    if !managed::tracks_all_fields(target) {
        separate_status(target, &mut written, old);
    }
    managed::track_across(target, versions, old, &mut written, context);
    object::copy_field(&written, &mut new, "metadata");
    new
}

/// A write to the main resource keeps the old status. A write to the status keeps everything else.
fn separate_status(target: &Target, new: &mut Object, old: &Object) {
    if target.entry.kind.writes_status(&target.subresource) {
        let names: Vec<_> = new.keys().chain(old.keys()).cloned().collect();
        for name in names {
            if !matches!(name.as_str(), "status" | "metadata" | "kind" | "apiVersion") {
                object::copy_field(old, new, &name);
            }
        }
    } else if target.entry.separates_status() {
        object::copy_field(old, new, "status");
    }
}

/// Increments the generation when the desired state changes.
fn set_generation(target: &Target, new: &mut Object, old: &Object) {
    let empty = Object::new();
    let before = object::metadata(old).unwrap_or(&empty);
    if target.entry.generation().increment == Increment::Never {
        object::copy_field(before, object::metadata_mut(new), "generation");
        return;
    }
    let counted = target.entry.generation().metadata.iter();
    let metadata_changed = target.subresource.is_empty()
        && counted
            .map(|field| ["metadata", *field])
            .any(|path| !object::same(object::at(new, &path), object::at(old, &path)));
    // Without a status subresource, status counts as desired state.
    let custom = target.entry.custom.as_ref();
    let counts_status = custom.is_some_and(|custom| !custom.has_status);
    let is_desired_state =
        |name: &str| is_desired_state(name) || (counts_status && name == "status");
    let changed = metadata_changed
        || new.iter().any(|(name, value)| {
            is_desired_state(name) && !object::same(Some(value), old.get(name))
        })
        || old.iter().any(|(name, value)| {
            is_desired_state(name) && !object::same(Some(value), new.get(name))
        });
    let generation = generation(old) + i64::from(changed);
    let metadata = object::metadata_mut(new);
    if generation == 0 {
        metadata.remove("generation");
    } else {
        metadata.insert("generation", generation.into());
    }
}

fn generation(object: &Object) -> i64 {
    object::integer_at(object, &["metadata", "generation"])
}

fn is_desired_state(field: &str) -> bool {
    !matches!(field, "kind" | "apiVersion" | "metadata" | "status")
}

/// Whether an update to this state deletes the object.
fn is_removed(entry: &Entry, object: &Object) -> bool {
    is_finished(object) && !(entry.kind.delete.blocks_removal)(object)
}

/// Whether a terminating object has no grace period or finalizers left.
fn is_finished(object: &Object) -> bool {
    let grace = object::at(object, &["metadata", "deletionGracePeriodSeconds"]);
    let grace_is_over = grace.and_then(mainstay_json::Value::as_i64).unwrap_or(0) == 0;

    object::is_being_deleted(object) && grace_is_over && object::finalizers(object).is_empty()
}
