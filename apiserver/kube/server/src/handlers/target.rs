//! Resolves the path of a request to a resource, and checks that the resource has the verb.

use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::status::ApiError;

use crate::request_context::RequestContext;
use crate::server::Kube;

/// Resolves the resource that the path names. Returns `None` for an unknown API group.
pub(super) fn find_target(kube: &Kube, call: &RequestContext) -> Result<Option<Target>, ApiError> {
    let info = &call.info;
    let catalog = &kube.reader.catalog;
    let Some(entry) = catalog.find(&info.group, &info.version, &info.resource) else {
        return if catalog.has_builtin_group(&info.group) {
            Err(ApiError::no_such_path())
        } else {
            Ok(None)
        };
    };
    let row = &entry.resource;
    if entry.custom.is_some() && is_of_other_scope(row.namespaced, info) {
        return Ok(None);
    }
    let is_collection =
        info.name.is_empty() || (matches!(info.verb, "list" | "watch") && !info.legacy_watch);
    let misplaced = if row.namespaced {
        info.namespace.is_empty() && !is_collection
    } else {
        !info.namespace.is_empty() && info.resource != "namespaces"
    };
    // What can only be created has no path of its own.
    let is_unnamed = !is_collection && row.verbs.iter().all(|verb| verb == "create");
    let is_unrouted = info.verb == "proxy" || (info.legacy_watch && !info.subresource.is_empty());
    if misplaced || is_unnamed || is_unrouted || info.surplus || info.malformed {
        return Err(ApiError::no_such_path());
    }
    let verbs = if info.subresource.is_empty() {
        &row.verbs
    } else {
        let known = row.subresource(&info.subresource);
        &known.ok_or_else(|| no_subresource(&entry, info))?.verbs
    };
    let allowed = verbs.iter().any(|verb| verb == info.verb);
    let needs_namespace = row.namespaced && info.namespace.is_empty();
    let misused = match info.verb {
        "create" => needs_namespace || (!info.name.is_empty() && info.subresource.is_empty()),
        "update" | "patch" => info.name.is_empty(),
        "deletecollection" => needs_namespace,
        "get" | "list" | "watch" => call.head.method != http::Method::GET,
        _ => false,
    };
    if !allowed || misused {
        return Err(ApiError::method_not_allowed());
    }
    Ok(Some(Target {
        entry: entry.clone(),
        namespace: info.namespace.clone(),
        name: info.name.clone(),
        subresource: info.subresource.clone(),
    }))
}

/// Whether the path's scope (namespaced or cluster) differs from the resource's.
fn is_of_other_scope(namespaced: bool, info: &RequestInfo) -> bool {
    if info.namespace.is_empty() {
        namespaced && !matches!(info.verb, "list" | "watch")
    } else {
        !namespaced
    }
}

/// The error for an unknown subresource. For custom resources it is the object's NotFound.
fn no_subresource(entry: &Entry, info: &RequestInfo) -> ApiError {
    match entry.custom {
        Some(_) => ApiError::not_found(entry.named_resource(), &info.name),
        None => ApiError::no_such_path(),
    }
}
