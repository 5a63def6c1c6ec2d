//! Whether a core has read the objects that decide how it responds.
//!
//! Until it has read the CRDs and APIServices, their resources look as if they did not exist. A
//! client that believed the 404 could delete what such an object owns. Until it has read the roles, users
//! look as if they had no permissions, and clients do not repeat a request after a 403.

use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::limits::{STARTUP_POLL, STARTUP_WAIT};
use http::StatusCode;
use mainstay_access::authz::authorizers::Authorizer;
use mainstay_access::authz::node::volumes;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timer;

use crate::server::Kube;

/// Whether all custom and aggregated resources are known.
pub(crate) fn knows_all_resources(kube: &Kube) -> bool {
    kube.reader.catalog.is_synced() && kube.shared.aggregated.is_synced()
}

/// Whether the roles and the admission configuration are known too.
pub(crate) fn is_synced(kube: &Kube) -> bool {
    knows_all_resources(kube)
        && kube.authorization.knows_roles()
        && kube.admission.extensions.is_synced()
}

/// Makes [`awaits_roles`] hold until the roles have been read.
pub(crate) fn expect_roles(kube: &Kube) {
    kube.shared.awaits_roles.store(true, Ordering::Release);
}

/// Whether a refusal may be due to roles that have not been read yet. Call it before the decision,
/// because they may arrive right after it. Once they are known, it takes no lock.
pub(crate) fn awaits_roles(kube: &Kube) -> bool {
    if !kube.shared.awaits_roles.load(Ordering::Acquire) {
        return false;
    }
    if kube.authorization.knows_roles() {
        kube.shared.awaits_roles.store(false, Ordering::Release);
        return false;
    }
    kube.authorization.authorizers.current().iter().any(|one| matches!(one, Authorizer::Rbac))
}

/// The error that replaces a refusal while the server [`awaits_roles`].
pub(crate) fn roles_not_read() -> ApiError {
    not_read("roles and role bindings")
}

fn not_read(objects: &str) -> ApiError {
    let message = format!("the server has not yet read all {objects}");
    ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", message)
        .with_retry_after(1)
}

/// Whether the informers of the authorizers have listed all resources that are served.
pub(crate) fn knows_permissions(kube: &Kube) -> bool {
    let volumes = kube.reader.catalog.preferred("", volumes::PLURAL);
    kube.authorization.knows_roles()
        && volumes.is_none_or(|entry| kube.shared.informers.have_listed(&entry.directory("")))
}

/// Waits for a condition or for shutdown. Returns whether the condition holds.
pub(crate) async fn wait(kube: &Kube, timeout: Duration, holds: impl Fn(&Kube) -> bool) -> bool {
    let waiting = async {
        while !holds(kube) && !kube.shutdown.is_requested() {
            timer::sleep(STARTUP_POLL).await;
        }
    };
    timer::wait_timeout(timeout, waiting).await;
    holds(kube)
}

/// Delays a request whose response depends on custom or aggregated resources until they are known.
pub(crate) async fn wait_for_resources(kube: &Kube, info: &RequestInfo) -> Result<(), ApiError> {
    let is_affected = ["/apis", "/openapi"].iter().any(|start| info.path.starts_with(start))
        && kube.reader.catalog.entry(&info.group, &info.version, &info.resource).is_none();
    if !is_affected || wait(kube, STARTUP_WAIT, knows_all_resources).await {
        return Ok(());
    }
    Err(not_read("CustomResourceDefinitions and APIServices"))
}
