//! Reads and writes for controllers. They pass admission like any client's.

use std::rc::Rc;

use http::StatusCode;
use mainstay_engine::runtime::timer;
use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::ApiError;

use crate::admission;
use crate::admission::Deletion;
use crate::authn::User;
use crate::catalog::Entry;
use crate::write_context::{Warnings, WriteContext};
use crate::registry::{Registry, Target};
use crate::storage::keys::ROOT;

/// The field manager, named as in clusters with a kube-controller-manager.
pub const MANAGER: &str = "kube-controller-manager";

pub fn now() -> Now {
    Now::new(timer::wall_clock())
}

pub fn context(manager: &str) -> WriteContext {
    WriteContext {
        options: WriteOptions::default(),
        field_manager: manager.to_owned(),
        now: now(),
        warnings: Default::default(),
        user: User::server().into(),
    }
}

/// An object of a built-in resource by `namespace/name`, or by its name.
pub fn target(
    registry: &Registry,
    group: &str,
    plural: &str,
    about: &str,
) -> Result<Target, ApiError> {
    let entry = registry.catalog.entry(group, "v1", plural).ok_or_else(ApiError::no_such_path)?;
    let (namespace, name) = about.split_once('/').unwrap_or(("", about));
    Ok(Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    })
}

/// The target of a storage key, or `None` if no served resource owns it.
pub fn target_of_key(registry: &Registry, key: &str) -> Option<Target> {
    let path = key.strip_prefix(ROOT)?;
    let rest = |entry: &Rc<Entry>| -> Option<String> {
        let row = &entry.resource;
        let is_stored = row.stored && (entry.custom.is_some() || row.gvk() == row.stored_as);
        let rest = path.strip_prefix(row.storage_prefix.as_str()).filter(|_| is_stored)?;
        rest.strip_prefix('/').map(str::to_owned)
    };
    let all = registry.catalog.all();
    let (entry, rest) = all.iter().find_map(|entry| Some((entry, rest(entry)?)))?;
    let (namespace, name) = match entry.resource.namespaced {
        true => rest.split_once('/')?,
        false => ("", rest.as_str()),
    };
    Some(Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    })
}

/// Creates an object, unless it is there.
pub async fn create(registry: &Registry, target: &Target, object: Value) -> Result<(), ApiError> {
    match registry.create(target, into_object(object), &context(MANAGER)).await {
        Err(error) if error.status().reason == "AlreadyExists" => Ok(()),
        result => result.map(drop),
    }
}

/// Updates an object at the resourceVersion that was read. Ignores NotFound.
pub async fn update(registry: &Registry, target: &Target, object: Object) -> Result<(), ApiError> {
    match registry.update(target, object, &context(MANAGER)).await {
        Err(error) if error.code() == StatusCode::NOT_FOUND => Ok(()),
        result => result.map(drop),
    }
}

/// Deletes an object. Ignores NotFound.
pub async fn delete(
    registry: &Registry,
    target: &Target,
    options: &DeleteOptions,
) -> Result<(), ApiError> {
    let (user, notes) = (User::server(), Warnings::default());
    admission::delete(registry, target, &user).await?;
    let deletion = Deletion { user: &user, notes: &notes, of_collection: false };
    match registry.delete_with_admission(target, options, now(), Some(deletion)).await {
        Err(error) if error.code() == StatusCode::NOT_FOUND => Ok(()),
        result => result.map(drop),
    }
}
