//! AlwaysDeny, DenyServiceExternalIPs, NamespaceExists and NamespaceAutoProvision.

use mainstay_json::json;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::status::{ApiError, Named};

use super::super::attempt::WriteRequest;
use crate::Admission;
use crate::plugins::Plugin;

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
    if attempt.is_resource("", "services") && has_new {
        Err(attempt.forbidden(service, "Use of external IPs is denied by admission control"))
    } else {
        Ok(())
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

impl Admission {
    pub fn provisions_namespaces(&self) -> bool {
        self.settings.enabled.has(Plugin::NamespaceAutoProvision)
    }

    /// NamespaceAutoProvision: the namespace to create before an object of `target`, if it is missing.
    pub async fn missing_namespace(
        &self,
        target: &Target,
        context: &WriteContext,
    ) -> Result<Option<(Target, Object)>, ApiError> {
        let name = &target.namespace;
        let Some(entry) = self.lister.catalog().entry("", "v1", "namespaces") else {
            return Ok(None);
        };
        if context.options.dry_run
            || !target.entry.resource.namespaced
            || self.lister.find("", "namespaces", "", name).await?.is_some()
        {
            return Ok(None);
        }
        let target = Target {
            entry: entry.clone(),
            namespace: "".into(),
            name: name.clone(),
            subresource: "".into(),
        };
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        Ok(Some((target, into_object(namespace))))
    }
}
