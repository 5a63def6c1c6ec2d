//! Reads and writes for controllers. They pass admission like any client's.

use http::StatusCode;
use mainstay_access::authn::User;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::write_context::{Deletion, Warnings, WriteContext};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timer;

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
    client: &dyn Client,
    group: &str,
    plural: &str,
    about: &str,
) -> Result<Target, ApiError> {
    let entry = client.catalog().entry(group, "v1", plural).ok_or_else(ApiError::no_such_path)?;
    let (namespace, name) = about.split_once('/').unwrap_or(("", about));
    Ok(Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    })
}

/// Creates an object, unless it is there.
pub async fn create(client: &dyn Client, target: &Target, object: Value) -> Result<(), ApiError> {
    match client.create(target, into_object(object), &context(MANAGER)).await {
        Err(error) if error.status().reason == "AlreadyExists" => Ok(()),
        result => result,
    }
}

/// Updates an object at the resourceVersion that was read. Ignores NotFound.
pub async fn update(client: &dyn Client, target: &Target, object: Object) -> Result<(), ApiError> {
    match client.update(target, object, &context(MANAGER)).await {
        Err(error) if error.code() == StatusCode::NOT_FOUND => Ok(()),
        result => result,
    }
}

/// Deletes an object. Ignores NotFound.
pub async fn delete(
    client: &dyn Client,
    target: &Target,
    options: &DeleteOptions,
) -> Result<(), ApiError> {
    let user = User::server();
    let notes = Warnings::default();

    let deletion = Deletion { user: &user, notes: &notes, of_collection: false };
    match client.delete_as(target, options, now(), Some(deletion)).await {
        Err(error) if error.code() == StatusCode::NOT_FOUND => Ok(()),
        result => result,
    }
}
