//! Creating an object.

use crate::limits::GENERATE_NAME_TRIES;
use bytes::Bytes;
use mainstay_admission::ActiveNamespace;
use mainstay_admission::quota::Charge;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::metadata::managed;
use mainstay_kube_base::metadata::new_object::check_namespace;
use mainstay_kube_base::storage::{Attempts, Stored};
use mainstay_kube_base::write_context::{WriteContext, server_context};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::parse_version;
use mainstay_machinery::status::{ApiError, FieldError};
use mainstay_machinery::{metadata, names, value};
use mainstay_net::request::RequestScope;
use mainstay_request::Section;

use super::Registry;
use super::commit::{Commit, Committed};
use super::update::Saved;

impl Registry {
    /// Creates `object`, as decoded from a request, in the namespace of `target`.
    pub async fn create(
        &self,
        target: &Target,
        mut object: Object,
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        let unknown =
            target.entry.check_body(&mut object, None, context.options.field_validation)?;
        unknown.into_iter().for_each(|warning| context.warnings.add(warning));
        check_namespace(target, &mut object)?;
        mainstay_kube_base::metadata::new_object::wipe_new(&mut object);
        warn_of_repeated_owners(&mut object, context);
        let mut object = target.entry.completed(object);
        managed::track_update(&target.entry.schema(), target, None, &mut object, context);
        self.create_tracked(target, object, context).await
    }

    /// Like [`create`](Self::create), for an object whose managed fields are up to date.
    pub(crate) async fn create_tracked(
        &self,
        target: &Target,
        object: Object,
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        let absent = self.unconfirmed_absences(target, &object, None).await?;
        if absent.is_empty() {
            self.admit_and_create(target, object, &[], context).await
        } else {
            Box::pin(self.create_confirming(target, object, absent, context)).await
        }
    }

    /// Fails with a conflict unless the keys and directories in `absent` are.
    pub(super) async fn admit_and_create(
        &self,
        target: &Target,
        mut object: Object,
        absent: &[String],
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        // Admission sees the name that the client gave, if any.
        let target = &Target { name: object::name(&object).into(), ..target.clone() };
        if self.admission.provisions_namespaces() {
            Box::pin(self.provision_namespace(target, context)).await?;
        }
        let namespace = self.admission.mutate_create(target, &mut object, context).await?;
        // Events expire by themselves, and may be in another etcd than their namespace.
        let namespace = namespace.as_ref().filter(|_| !target.entry.kind.storage.expires);
        check_namespace(target, &mut object)?;
        // Only a generated name is retried, which needs a copy of the object.
        if object::meta_text(&object, "generateName").is_empty() {
            return self.create_named(target, namespace, absent, object, context).await;
        }
        let mut tries = GENERATE_NAME_TRIES;
        loop {
            let generated = mainstay_kube_base::metadata::new_object::generated_name(
                &object,
                &self.reader.random,
            );
            let mut attempt = object.clone();
            let retry = generated.is_some();
            if let Some(name) = generated {
                object::metadata_mut(&mut attempt).insert("name", name.into());
            }
            tries -= 1;
            match self.create_named(target, namespace, absent, attempt, context).await {
                Err(error) if error.status().reason != "AlreadyExists" => return Err(error),
                Err(_) if retry && tries > 0 => {}
                Err(error) => return Err(error.without_a_free_name()),
                result => return result,
            }
        }
    }

    /// Creates the namespace of `target` if admission asks for that.
    pub(crate) async fn provision_namespace(
        &self,
        target: &Target,
        context: &WriteContext,
    ) -> Result<(), ApiError> {
        let Some((target, namespace)) = self.admission.missing_namespace(target, context).await?
        else {
            return Ok(());
        };
        let context = WriteContext { now: context.now, ..server_context() };
        let before = Section::current();
        // A repetition of the write finds the namespace, so this is no part of its journal or its commit.
        let mut creating = Box::pin(self.create(&target, namespace, &context));
        let created = RequestScope::current().part().run(creating.as_mut()).await;
        before.replace_current();
        match created {
            Err(error) if error.status().reason != "AlreadyExists" => Err(error),
            _ => Ok(()),
        }
    }

    async fn create_named(
        &self,
        target: &Target,
        namespace: Option<&ActiveNamespace>,
        absent: &[String],
        mut object: Object,
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        let entry = &target.entry;
        let version = object::metadata_mut(&mut object).remove("resourceVersion");
        mainstay_kube_base::metadata::new_object::fill_new(
            &mut object,
            context.now,
            &self.reader.random,
        );
        if entry.separates_status() && !entry.kind.create.keeps_status {
            object.remove("status");
        }
        if entry.generation().starts_at_one {
            object::metadata_mut(&mut object).insert("generation", 1.into());
        }
        let mut object = prepare(target, context, object);
        self.allocator.prepare(entry, &mut object, None).await?;
        let mut errors = Vec::new();
        if let Some(label) = (entry.kind.create.namespace_label)(&object) {
            errors.extend(
                Box::pin(super::namespace_label::check(&self.reader, &object, label)).await?,
            );
        }
        errors.extend(validate(target, &object));
        if !errors.is_empty()
            && let Some(trial) = self.with_node_ports(entry, None, &object, context).await?
        {
            errors = validate(target, &trial);
        }
        if let Some(custom) = &entry.custom {
            custom.check_rules(
                &object,
                None,
                &mut errors,
                &context.warnings,
                &target.entry.features,
            );
        }
        let name = object::name(&object).to_owned();
        if errors.is_empty() {
            // The generic rules, for kinds whose own rules do not cover metadata.
            let release = entry.features.gates.release();
            errors = listed(metadata::validate(
                &object,
                entry.resource.namespaced,
                names::path_segment,
                release,
            ));
        }
        if errors.is_empty() {
            errors.extend(
                self.admission.authorize_params(target, &object, None, &context.user).await?,
            );
        }
        if !errors.is_empty() {
            entry.features.reword(&mut errors);
            return Err(ApiError::invalid(entry.named_kind_of(&object), &name, &errors));
        }
        check_custom(target, &object)?;
        entry.warnings(&object, None).into_iter().for_each(|one| context.warnings.add(one));
        let quotas = self.admission.validate_create(target, &object, context).await?;
        if !context.options.dry_run {
            refuse_version(version.as_ref())?;
        }
        let stored = self
            .insert(
                Charge { target, quotas: &quotas, context },
                namespace,
                absent,
                &name,
                &mut object,
            )
            .await?;
        if let Some(stored) = &stored {
            value::set_revision(&mut object, stored.revision);
            // A Lease has the same rules on create and on update.
            if entry.heartbeat_fields().is_some() {
                self.validated.mark_validated(&stored.key, stored.revision);
            }
        }
        Ok(Saved { object, created: true, stored })
    }

    /// Stores a new object and returns the stored record, or `None` in a dry run.
    async fn insert(
        &self,
        charge: Charge<'_>,
        namespace: Option<&ActiveNamespace>,
        absent: &[String],
        name: &str,
        object: &mut Object,
    ) -> Result<Option<Stored>, ApiError> {
        let Charge { target, context, .. } = charge;
        let entry = &target.entry;
        let key = entry.key(object::namespace(object), name);
        let exists = |found: &Object| already_exists(target, name, found);
        if context.options.dry_run {
            self.commit_dry_run(charge, None, object).await?;
            let named = Target { name: name.into(), ..target.clone() };
            return match self.reader.find(&named).await? {
                Some((found, _)) => Err(exists(&found)),
                None => Ok(None),
            };
        }
        let keeps_managers = super::size::is_applied(object);
        let commit = Commit {
            entry,
            key: Bytes::from(key),
            old: None,
            namespace,
            absent,
            charge: Some(charge),
            keeps_managers,
        };
        match self.commit(&mut Attempts::new(&*self.storage), commit, Some(object)).await? {
            Committed::Done(stored) => Ok(Some(stored)),
            Committed::Conflict(found) => {
                let found = match found {
                    Some(found) => {
                        Some(Box::pin(self.reader.decode_for_write(entry, &found)).await?)
                    }
                    None => None,
                };
                Err(exists(&found.unwrap_or_default()))
            }
        }
    }
}

fn prepare(target: &Target, context: &WriteContext, mut object: Object) -> Object {
    let entry = &target.entry;
    dedup_owners_after_admission(&mut object, context);
    entry.drop_disabled(&mut object, None);
    (entry.kind.create.prepare)(&mut object, &entry.features);
    for warning in (entry.kind.create.finish)(&mut object, context.now) {
        context.warnings.add(warning);
    }
    // kube-apiserver applies defaults again when it decodes what it stored.
    entry.set_defaults(&mut object);
    entry.canonicalize_to_store(&mut object);
    object
}

/// Frees the errors that a refusal will not list. One stays, to show that there are more.
pub(super) fn listed(mut errors: Vec<FieldError>) -> Vec<FieldError> {
    errors.truncate(mainstay_machinery::limits::LISTED_ERRORS + 1);
    errors
}

fn validate(target: &Target, object: &Object) -> Vec<FieldError> {
    let entry = &target.entry;
    let mut errors = mainstay_kube_base::metadata::new_object::validate_new(object, entry);
    errors.extend((entry.kind.validate)(object, &entry.features));
    errors.extend((entry.kind.create.validate)(object, &entry.features));
    entry.validate_declared(object, None, &mut errors);
    errors.extend(
        entry.custom.iter().flat_map(|custom| custom.validate(object, None, &entry.features)),
    );
    listed(errors)
}

/// Rejects a resourceVersion on create. A non-numeric value counts as unset.
fn refuse_version(version: Option<&Value>) -> Result<(), ApiError> {
    let version = version.and_then(Value::as_str).and_then(parse_version).unwrap_or(0);
    if version == 0 {
        return Ok(());
    }
    Err(ApiError::internal("resourceVersion should not be set on objects to be created"))
}

/// Rejects creation while the custom resource's definition is terminating.
fn check_custom(target: &Target, object: &Object) -> Result<(), ApiError> {
    let Some(custom) = &target.entry.custom else { return Ok(()) };
    if custom.is_terminating {
        let reason = "create not allowed while custom resource definition is terminating";
        return Err(ApiError::forbidden(target.resource(), object::name(object), reason));
    }
    Ok(())
}

fn already_exists(target: &Target, name: &str, found: &Object) -> ApiError {
    let error = ApiError::already_exists(target.resource(), name);
    if object::is_being_deleted(found) { error.prefixed("object is being deleted") } else { error }
}

/// Mutating webhooks can also introduce duplicate owners.
pub(super) fn dedup_owners_after_admission(object: &mut Object, context: &WriteContext) {
    let repeated = metadata::dedup_owner_references(object);
    if !repeated.is_empty() {
        context.warnings.add(format!(
            ".metadata.ownerReferences contains duplicate entries after mutating admission happens; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: {}",
            repeated.join(", ")
        ));
    }
}

pub(super) fn warn_of_repeated_owners(object: &mut Object, context: &WriteContext) {
    let repeated = metadata::dedup_owner_references(object);
    if !repeated.is_empty() {
        context.warnings.add(format!(
            ".metadata.ownerReferences contains duplicate entries; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: {}",
            repeated.join(", ")
        ));
    }
}
