//! The NamespaceLifecycle plugin: rejects creates in a missing or terminating namespace, and the
//! deletion of system namespaces.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, Named};

use crate::registry::{Registry, Target, storage_error};

/// Namespaces that cannot be deleted.
const IMMORTAL: [&str; 3] = ["default", "kube-system", "kube-public"];

const NAMESPACES: Named<'_> = Named { group: "", kind: "namespaces" };

pub(super) async fn create(
    registry: &Registry,
    target: &Target,
    object: &Object,
) -> Result<(), ApiError> {
    if !target.entry.resource.namespaced {
        return Ok(());
    }
    let namespace = object::namespace(object);
    let key = crate::storage::keys::object("namespaces", "", namespace);
    let (stored, _) = registry.storage.get(key.as_bytes()).await.map_err(storage_error)?;
    let Some(stored) = stored else {
        return Err(ApiError::not_found(NAMESPACES, namespace));
    };
    let Some(entry) = registry.catalog.entry("", "v1", "namespaces") else { return Ok(()) };
    let found = registry.decode_cached(entry, &stored)?;
    if object::is_being_deleted(&found)
        || object::text_at(&found, &["status", "phase"]) == "Terminating"
    {
        return Err(terminating(target, object, namespace));
    }
    Ok(())
}

fn terminating(target: &Target, object: &Object, namespace: &str) -> ApiError {
    let reason = format!(
        "unable to create new content in namespace {namespace} because it is being terminated"
    );
    let error = super::attempt::forbidden(target, object, &reason);
    let mut details = error.status().details.clone().unwrap_or_default();
    details.insert(
        "causes",
        mainstay_json::json!([{
            "reason": "NamespaceTerminating",
            "message": format!("namespace {namespace} is being terminated"),
            "field": "metadata.namespace",
        }]),
    );
    error.with_details(details)
}

pub(super) fn delete(target: &Target) -> Result<(), ApiError> {
    let row = &target.entry.resource;
    if row.group.is_empty()
        && row.plural == "namespaces"
        && IMMORTAL.contains(&target.name.as_str())
    {
        return Err(ApiError::forbidden(
            NAMESPACES,
            &target.name,
            "this namespace may not be deleted",
        ));
    }
    Ok(())
}
