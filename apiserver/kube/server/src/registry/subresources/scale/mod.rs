//! The `scale` subresource. A write edits the object's `Scale` like any object, and the replicas and their
//! owners are then copied back.

mod ownership;

use std::rc::Rc;

use mainstay_kube_base::catalog::scale::{missing_replicas, scale_of, set_replicas};
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::metadata::managed;
use mainstay_kube_base::metadata::new_object::check_namespace;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, FieldError, Named};
use mainstay_machinery::{metadata, names};
use mainstay_resources::changes::UNCHECKED_SCALE_METADATA;

use crate::registry::Registry;
use crate::registry::create::dedup_owners_after_admission;
use crate::registry::edit::{Edit, check_uid};
use crate::registry::patch::PatchKind;
use crate::registry::update::{Change, check_name, check_version, requested_version};

const SCALE: Named<'_> = Named { group: "autoscaling", kind: "Scale" };

/// The replicas in the `Scale` of a custom object that has none, to detect a write that sets none.
const UNSET: i64 = i32::MIN as i64;

impl Registry {
    pub(crate) async fn get_scale(&self, target: &Target) -> Result<Object, ApiError> {
        let (object, _) = self.reader.load(target).await?;
        if let Some(path) = missing_replicas(&target.entry, &object) {
            return Err(ApiError::internal_error(&format!(
                "the spec replicas field {path:?} does not exist"
            )));
        }
        Ok(scale_of(&target.entry, &object))
    }

    /// Sets the replicas to those of a `Scale`.
    pub(crate) async fn update_scale(
        &self,
        target: &Target,
        mut scale: Object,
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        check_name(target, &scale)?;
        check_namespace(target, &mut scale)?;
        let scale = self.reader.catalog.scale().completed(scale);
        self.modify_scale(target, &Edit::Replace(scale), context).await
    }

    /// Applies a patch of any kind to the object's `Scale`.
    pub(crate) async fn patch_scale(
        &self,
        target: &Target,
        kind: PatchKind,
        body: &[u8],
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        let edit = Edit::patch(target, kind, body, context)?;
        self.modify_scale(target, &edit, context).await
    }

    async fn modify_scale(
        &self,
        target: &Target,
        edit: &Edit,
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        let target = Target { subresource: "scale".into(), ..target.clone() };
        let saved = self.modify(&target, edit, context).await?;
        Ok(scale_of(&target.entry, &saved.object))
    }

    /// The result of an edit of the `Scale` of `old`.
    pub(in crate::registry) fn scaled(
        &self,
        target: &Target,
        edit: &Edit,
        old: &Object,
        context: &WriteContext,
    ) -> Result<Change, ApiError> {
        let entry = &target.entry;
        let managers = object::list_at(old, &["metadata", "managedFields"]);
        let others = if managers.iter().all(|one| one["apiVersion"] == entry.api_version.as_str()) {
            Vec::new()
        } else {
            self.reader.catalog.equivalents(entry)
        };
        self.edit_scale(target, self.reader.catalog.scale().clone(), others, edit, old, context)
    }

    /// `others` are the other versions that the managers of `old` may have used.
    fn edit_scale(
        &self,
        target: &Target,
        scale_entry: Rc<Entry>,
        others: Vec<Rc<Entry>>,
        edit: &Edit,
        old: &Object,
        context: &WriteContext,
    ) -> Result<Change, ApiError> {
        let entry = &target.entry;
        let paths = ownership::Paths { own: entry, others };
        let of_scale = Target { entry: scale_entry, ..target.clone() };
        let mut old_scale = scale_of(entry, old);
        let missing = missing_replicas(entry, old);
        if missing.is_some() {
            object::map_mut(&mut old_scale, "spec").insert("replicas", UNSET.into());
        }
        ownership::copy_to_scale(old, &paths, &mut old_scale);
        let mut scale = self.edited(&of_scale, &Default::default(), edit, &old_scale, context)?;
        match edit {
            Edit::Replace(_) if entry.custom.is_none() => check_uid(target, &scale, old, context)?,
            _ => check_edited_uid(target, &scale, old)?,
        }
        if !edit.is_apply() {
            managed::track_update(
                &of_scale.entry.schema(),
                &of_scale,
                Some(&old_scale),
                &mut scale,
                context,
            );
        }
        if !matches!(edit, Edit::Replace(_)) {
            dedup_owners_after_admission(&mut scale, context);
        }
        let replicas = object::integer_at(&scale, &["spec", "replicas"]);
        if let (Some(path), UNSET) = (missing, replicas) {
            return Err(ApiError::bad_request(format!(
                "the spec replicas field {path:?} cannot be empty"
            )));
        }
        // A custom object's replicas are validated with the object.
        if entry.custom.is_none() {
            validate(target, &scale, replicas)?;
        }
        check_version(target, requested_version(&scale)?, old)?;
        let mut new = old.clone();
        set_replicas(entry, &mut new, replicas);
        ownership::copy_to_parent(&scale, &paths, &mut new);
        Ok(Change::Tracked(new))
    }
}

fn check_edited_uid(target: &Target, scale: &Object, old: &Object) -> Result<(), ApiError> {
    let uid = object::uid(scale);
    let current = object::uid(old);
    if !uid.is_empty() && uid != current {
        let resource =
            Named { kind: &format!("{}/scale", target.entry.resource.plural), ..target.resource() };
        let reason = format!(
            "Precondition failed: UID in precondition: {uid}, UID in object meta: {current}"
        );
        return Err(ApiError::conflict(resource, &target.name, &reason));
    }
    Ok(())
}

fn validate(target: &Target, scale: &Object, replicas: i64) -> Result<(), ApiError> {
    let features = &target.entry.features;
    let mut errors = Vec::new();
    if !features.includes(UNCHECKED_SCALE_METADATA) {
        errors = metadata::validate(scale, true, names::dns_subdomain, features.gates.release());
        errors.extend(metadata::known_finalizers(scale));
    }
    if replicas < 0 {
        errors.push(FieldError::invalid(
            "spec.replicas",
            replicas,
            "must be greater than or equal to 0",
        ));
    }
    features.reword(&mut errors);
    if errors.is_empty() {
        Ok(())
    } else {
        Err(ApiError::invalid(SCALE, object::name(scale), &errors))
    }
}
