//! The NamespaceLifecycle plugin: rejects creates in a missing or terminating namespace, and the
//! deletion of system namespaces.

use std::rc::Rc;

use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::{Lister, Read};
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, Named};

/// Namespaces that cannot be deleted.
const IMMORTAL: [&str; 3] = ["default", "kube-system", "kube-public"];

const NAMESPACES: Named<'_> = Named { group: "", kind: "namespaces" };

/// The namespace that admitted a creation. It must still be active when the object is stored.
pub struct ActiveNamespace {
    pub stored: Stored,
    object: Rc<Object>,
}

impl ActiveNamespace {
    /// The namespace as it is now, or the refusal of `object` if it has been deleted meanwhile.
    pub async fn again(
        &self,
        lister: &dyn Lister,
        target: &Target,
        object: &Object,
        read: Read,
    ) -> Result<ActiveNamespace, ApiError> {
        let current = find_active(lister, target, object, read).await?;
        current
            .filter(|current| object::uid(&current.object) == object::uid(&self.object))
            .ok_or_else(|| terminating(target, object, object::namespace(object)))
    }
}

/// `None` for an object without a namespace.
pub(super) async fn create(
    lister: &dyn Lister,
    target: &Target,
    object: &Object,
) -> Result<Option<ActiveNamespace>, ApiError> {
    match find_active(lister, target, object, Read::Local).await {
        // It may have just been created, or created again, through another server.
        Err(error) if error.code().is_client_error() => {
            Box::pin(find_active(lister, target, object, Read::Quorum)).await
        }
        found => found,
    }
}

async fn find_active(
    lister: &dyn Lister,
    target: &Target,
    object: &Object,
    read: Read,
) -> Result<Option<ActiveNamespace>, ApiError> {
    let entry = lister.catalog().entry("", "v1", "namespaces");
    let Some(entry) = entry.filter(|_| target.entry.resource.namespaced) else { return Ok(None) };
    let name = object::namespace(object);
    let stored = lister.record(entry, entry.key("", name).as_bytes(), read).await?;
    let stored = stored.ok_or_else(|| ApiError::not_found(NAMESPACES, name))?;
    match lister.any_object(entry, &stored).await? {
        found if is_active(&found) => Ok(Some(ActiveNamespace { stored, object: found })),
        _ => Err(terminating(target, object, name)),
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
