//! Whether a core has read the objects that decide how it responds.
//!
//! Until it has read the CRDs and APIServices, their resources look as if they did not exist. A
//! client that believed the 404 could delete what such an object owns.

use std::time::Duration;

use http::StatusCode;
use mainstay_engine::runtime::timer;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::status::ApiError;

use crate::authz::node::volumes;
use crate::authz::sync;
use crate::limits::{STARTUP_POLL, STARTUP_WAIT};
use crate::server::Kube;

/// Whether all custom and aggregated resources are known.
pub(crate) fn knows_all_resources(kube: &Kube) -> bool {
    kube.reader.catalog.is_synced() && kube.options.aggregated.is_synced()
}

/// Whether the roles and the admission configuration are known too.
pub(crate) fn is_synced(kube: &Kube) -> bool {
    knows_all_resources(kube)
        && kube.authorization.policy.is_synced()
        && kube.admission.extensions.is_synced()
}

/// Whether the informers of the authorizers have listed all resources that are served.
pub(crate) fn knows_permissions(kube: &Kube) -> bool {
    let roles = sync::PLURALS.map(|plural| (sync::GROUP, plural));
    (roles.into_iter().chain([("", volumes::PLURAL)]))
        .filter_map(|(group, plural)| kube.reader.catalog.preferred(group, plural))
        .all(|entry| kube.shared.informers.have_listed(&entry.directory("")))
}

/// Waits for a condition or for shutdown. Returns whether the condition holds.
pub(crate) async fn wait(kube: &Kube, timeout: Duration, holds: impl Fn(&Kube) -> bool) -> bool {
    let waiting = async {
        while !holds(kube) && !kube.shutdown.is_requested() {
            timer::sleep(STARTUP_POLL).await;
        }
    };
    timer::timeout(timeout, waiting).await;
    holds(kube)
}

/// Delays a request whose response depends on custom or aggregated resources until they are known.
pub(crate) async fn wait_for_resources(kube: &Kube, info: &RequestInfo) -> Result<(), ApiError> {
    let is_affected = ["/apis", "/openapi"].iter().any(|start| info.path.starts_with(start))
        && kube.reader.catalog.entry(&info.group, &info.version, &info.resource).is_none();
    if !is_affected || wait(kube, STARTUP_WAIT, knows_all_resources).await {
        return Ok(());
    }
    let message = "the server has not yet read all CustomResourceDefinitions and APIServices";
    Err(ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", message))
}
