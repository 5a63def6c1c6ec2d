//! AlwaysDeny, DenyServiceExternalIPs, NamespaceExists and NamespaceAutoProvision.

use mainstay_json::json;
use mainstay_machinery::object;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::{ApiError, Named};

use super::super::attempt::WriteRequest;
use crate::authn::User;
use crate::registry::Target;
use crate::write_context::WriteContext;

pub(in super::super) fn everything(
    attempt: WriteRequest<'_>,
    object: &Object,
) -> Result<(), ApiError> {
    Err(attempt.forbidden(object, "admission control is denying all modifications"))
}

/// DenyServiceExternalIPs. Addresses that the Service already has are allowed.
pub(in super::super) fn external_addresses(
    attempt: WriteRequest<'_>,
    service: &Object,
) -> Result<(), ApiError> {
    const PATH: [&str; 2] = ["spec", "externalIPs"];
    let before = attempt.old.map(|old| object::list_at(old, &PATH)).unwrap_or_default();
    let has_new = object::list_at(service, &PATH).iter().any(|address| !before.contains(address));
    match attempt.is_resource("", "services") && has_new {
        true => {
            Err(attempt.forbidden(service, "Use of external IPs is denied by admission control"))
        }
        false => Ok(()),
    }
}

pub(in super::super) async fn absent_namespace(attempt: WriteRequest<'_>) -> Result<(), ApiError> {
    let name = &attempt.target.namespace;
    if !attempt.target.entry.resource.namespaced
        || attempt.lister.find("", "namespaces", "", name).await?.is_some()
    {
        return Ok(());
    }
    Err(ApiError::not_found(Named { group: "", kind: "namespaces" }, name))
}

/// NamespaceAutoProvision: creates the object's namespace if it does not exist.
pub(in super::super) async fn make_namespace(attempt: WriteRequest<'_>) -> Result<(), ApiError> {
    let name = &attempt.target.namespace;
    let catalog = attempt.lister.catalog();
    let Some(entry) = catalog.entry("", "v1", "namespaces") else { return Ok(()) };
    if attempt.context.options.dry_run
        || !attempt.target.entry.resource.namespaced
        || attempt.lister.find("", "namespaces", "", name).await?.is_some()
    {
        return Ok(());
    }
    let target = Target {
        entry: entry.clone(),
        namespace: "".into(),
        name: name.clone(),
        subresource: "".into(),
    };
    let context = WriteContext {
        options: WriteOptions::default(),
        field_manager: "kube-apiserver".to_owned(),
        now: attempt.context.now,
        warnings: Default::default(),
        user: User::server().into(),
    };
    let namespace =
        into_object(json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}));
    match attempt.server.provision(&target, namespace, &context).await {
        Err(error) if error.status().reason != "AlreadyExists" => Err(error),
        _ => Ok(()),
    }
}
