//! The `scale` subresource. A write edits the object's `Scale` like any object, and the replicas and their
//! owners are then copied back.

mod ownership;

use mainstay_json::{Value, json};
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::status::{ApiError, FieldError, Named};
use mainstay_machinery::{metadata, names, object};
use mainstay_resources::selector_text;

use crate::crd::ScalePaths;
use crate::crd::json_path::JsonPath;
use crate::catalog::Entry;
use crate::write_context::WriteContext;
use crate::registry::create::check_namespace;
use crate::registry::edit::{Edit, check_uid};
use crate::registry::patch::PatchKind;
use crate::registry::update::{Change, check_name, check_version, requested_version};
use crate::registry::{Registry, Target};
use crate::metadata::managed;

const SCALE: Named<'_> = Named { group: "autoscaling", kind: "Scale" };

/// The replicas in the `Scale` of a custom object that has none, to detect a write that sets none.
const UNSET: i64 = i32::MIN as i64;

impl Registry {
    pub async fn get_scale(&self, target: &Target) -> Result<Object, ApiError> {
        let (object, _) = self.load(target).await?;
        if let Some(path) = missing_replicas(&target.entry, &object) {
            return Err(ApiError::internal_error(&format!(
                "the spec replicas field {path:?} does not exist"
            )));
        }
        Ok(scale_of(&target.entry, &object))
    }

    /// Sets the replicas to those of a `Scale`.
    pub async fn update_scale(
        &self,
        target: &Target,
        mut scale: Object,
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        check_name(target, &scale)?;
        check_namespace(target, &mut scale)?;
        self.modify_scale(target, &Edit::Replace(self.catalog.scale().completed(scale)), context)
            .await
    }

    /// Applies a patch of any kind to the object's `Scale`.
    pub async fn patch_scale(
        &self,
        target: &Target,
        kind: PatchKind,
        body: &[u8],
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        self.modify_scale(target, &Edit::patch(kind, body, context)?, context).await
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
        let (entry, path) = (&target.entry, replicas_path(&target.entry));
        let of_scale = Target { entry: self.catalog.scale().clone(), ..target.clone() };
        let (mut old_scale, missing) = (scale_of(entry, old), missing_replicas(entry, old));
        if missing.is_some() {
            object::map_mut(&mut old_scale, "spec").insert("replicas", UNSET.into());
        }
        ownership::copy_to_scale(old, &path, &mut old_scale);
        let mut scale =
            Registry::edited(&of_scale, &Default::default(), edit, &old_scale, context)?;
        match edit {
            Edit::Replace(_) if entry.custom.is_none() => check_uid(target, &scale, old, context)?,
            _ => check_edited_uid(target, &scale, old)?,
        }
        if !edit.is_apply() {
            managed::track_update(
                of_scale.entry.schema(),
                &of_scale,
                Some(&old_scale),
                &mut scale,
                context,
            );
        }
        let replicas = object::integer_at(&scale, &["spec", "replicas"]);
        if let (Some(path), UNSET) = (missing, replicas) {
            return Err(ApiError::bad_request(format!(
                "the spec replicas field {path:?} cannot be empty"
            )));
        }
        // A custom object's replicas are validated with the object.
        if entry.custom.is_none() {
            validate(&scale, replicas)?;
        }
        check_version(target, requested_version(&scale)?, old)?;
        let mut new = old.clone();
        set_replicas(entry, &mut new, replicas);
        ownership::copy_to_parent(&scale, &path, &mut new);
        Ok(Change::Tracked(new))
    }
}

fn check_edited_uid(target: &Target, scale: &Object, old: &Object) -> Result<(), ApiError> {
    let (uid, current) = (object::uid(scale), object::uid(old));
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

fn validate(scale: &Object, replicas: i64) -> Result<(), ApiError> {
    let mut errors = metadata::validate(scale, true, names::dns_subdomain);
    if replicas < 0 {
        errors.push(FieldError::invalid(
            "spec.replicas",
            replicas,
            "must be greater than or equal to 0",
        ));
    }
    if errors.is_empty() {
        Ok(())
    } else {
        Err(ApiError::invalid(SCALE, object::name(scale), &errors))
    }
}

fn replicas_path(entry: &Entry) -> Vec<&str> {
    paths(entry)
        .and_then(|paths| paths.replicas.fields())
        .unwrap_or_else(|| vec!["spec", "replicas"])
}

/// The path of a custom object's replicas, if it has no such field.
fn missing_replicas<'a>(entry: &'a Entry, object: &Object) -> Option<&'a str> {
    let paths = paths(entry)?;
    object::at(object, &replicas_path(entry)).is_none().then(|| paths.replicas.text())
}

/// The replica paths of a custom resource.
fn paths(entry: &Entry) -> Option<&ScalePaths> {
    entry.custom.as_ref().and_then(|custom| custom.scale.as_ref())
}

/// Sets the desired replicas.
pub fn set_replicas(entry: &Entry, object: &mut Object, replicas: i64) {
    let path = replicas_path(entry);
    let Some((last, parents)) = path.split_last() else { return };
    let parent = parents.iter().fold(object, |object, name| object::map_mut(object, name));
    parent.insert((*last).to_owned(), replicas.into());
}

/// The desired replicas, the current replicas and the pod selector.
fn replicas_of(entry: &Entry, object: &Object) -> (i64, i64, String) {
    let Some(paths) = paths(entry) else {
        let selector = object::at(object, &["spec", "selector"]).unwrap_or(&Value::Null);
        return (
            object::integer_at(object, &["spec", "replicas"]),
            object::integer_at(object, &["status", "replicas"]),
            selector_text(selector),
        );
    };
    let value = Value::Object(object.clone());
    let number = |path: &JsonPath| path.find(&value).and_then(Value::as_i64).unwrap_or(0);
    let selector = paths.selector.as_ref().and_then(|path| path.find(&value)?.as_str());
    let selector = selector.unwrap_or("").to_owned();
    (number(&paths.replicas), number(&paths.status_replicas), selector)
}

/// The `Scale` of an object.
pub fn scale_of(entry: &Entry, object: &Object) -> Object {
    let mut metadata = Object::new();
    for name in ["name", "namespace", "uid", "resourceVersion", "creationTimestamp"] {
        if let Some(value) = object::at(object, &["metadata", name]) {
            metadata.insert(name, value.clone());
        }
    }
    let (replicas, current, selector) = replicas_of(entry, object);
    let mut spec = Object::new();
    if replicas != 0 {
        spec.insert("replicas", replicas.into());
    }
    let mut status = Object::new();
    status.insert("replicas", current.into());
    if !selector.is_empty() {
        status.insert("selector", selector.into());
    }
    into_object(json!({
        "kind": "Scale", "apiVersion": "autoscaling/v1", "metadata": metadata, "spec": spec,
        "status": status,
    }))
}
