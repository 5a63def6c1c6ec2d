//! The OwnerReferencesPermissionEnforcement plugin. Changing owner references requires `delete` on
//! the object; setting `blockOwnerDeletion` requires `update` on the owner's `finalizers`.

use mainstay_access::authz::Attributes;
use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;

use super::super::attempt::WriteRequest;

fn owners(object: &Object) -> &[Value] {
    object::list_at(object, &["metadata", "ownerReferences"])
}

async fn is_authorized(attempt: WriteRequest<'_>, attributes: Attributes<'_>) -> bool {
    attempt.authorize(&attempt.context.user, &attributes).await.is_allowed()
}

pub(in super::super) async fn check(
    attempt: WriteRequest<'_>,
    new: &Object,
) -> Result<(), ApiError> {
    let before = attempt.old.map(owners).unwrap_or_default();
    if owners(new) == before || attempt.is_subresource("", "pods", "status") {
        return Ok(());
    }
    let target = attempt.target;
    let row = &target.entry.resource;
    if attempt.old.is_some() {
        let deletion = Attributes {
            verb: "delete",
            group: &row.group,
            resource: &row.plural,
            subresource: &target.subresource,
            name: &target.name,
            namespace: &target.namespace,
            ..Attributes::default()
        };
        if !is_authorized(attempt, deletion).await {
            let reason = "cannot set an ownerRef on a resource you can't delete: , <nil>";
            return Err(attempt.forbidden(new, reason));
        }
    }
    let blocks = |owner: &&Value| owner["blockOwnerDeletion"] == true;
    let is_new =
        |owner: &&Value| !before.iter().any(|old| old["uid"] == owner["uid"] && blocks(&old));
    let finalize =
        Attributes { verb: "update", subresource: "finalizers", ..Attributes::default() };
    let anything = Attributes { group: "*", resource: "*", name: "*", ..finalize };
    let mut blocking = owners(new).iter().filter(blocks).filter(is_new).peekable();
    if blocking.peek().is_none() || is_authorized(attempt, anything).await {
        return Ok(());
    }
    let all = attempt.lister.catalog().all();
    for owner in blocking {
        let version = owner["apiVersion"].as_str();
        let kind = owner["kind"].as_str();
        let is_it = |row: &str, known: &str| Some(known) == version && Some(row) == kind;
        let found = all.iter().find(|one| is_it(&one.resource.kind, &one.api_version));
        let Some(found) = found else {
            let version = version.unwrap_or("");
            let kind = kind.unwrap_or("");
            let reason = format!(
                "cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion {version} Kind {kind}: no matches for kind \"{kind}\" in version \"{version}\""
            );
            return Err(attempt.forbidden(new, &reason));
        };
        let row = &found.resource;
        let attributes = Attributes {
            group: &row.group,
            resource: &row.plural,
            name: owner["name"].as_str().unwrap_or(""),
            namespace: if row.namespaced { &target.namespace } else { "" },
            ..finalize
        };
        if !is_authorized(attempt, attributes).await {
            let reason = "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on: , <nil>";
            return Err(attempt.forbidden(new, reason));
        }
    }
    Ok(())
}
