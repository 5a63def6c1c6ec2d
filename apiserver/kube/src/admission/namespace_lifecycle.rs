//! The NamespaceLifecycle plugin: rejects creates in a missing or terminating namespace, and the
//! deletion of system namespaces.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, Named};

use crate::catalog::Target;
use crate::lister::Lister;

/// Namespaces that cannot be deleted.
const IMMORTAL: [&str; 3] = ["default", "kube-system", "kube-public"];

const NAMESPACES: Named<'_> = Named { group: "", kind: "namespaces" };

pub(super) async fn create(
    lister: &dyn Lister,
    target: &Target,
    object: &Object,
) -> Result<(), ApiError> {
    if !target.entry.resource.namespaced {
        return Ok(());
    }
    let namespace = object::namespace(object);
    let Some(entry) = lister.catalog().entry("", "v1", "namespaces") else { return Ok(()) };
    // One that looks terminating here may have been deleted and created again.
    match lister.find_if(entry, "", namespace, is_active).await? {
        None => Err(ApiError::not_found(NAMESPACES, namespace)),
        Some(found) if is_active(&found) => Ok(()),
        Some(_) => Err(terminating(target, object, namespace)),
    }
}

fn is_active(namespace: &Object) -> bool {
    !object::is_being_deleted(namespace)
        && object::text_at(namespace, &["status", "phase"]) != "Terminating"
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
