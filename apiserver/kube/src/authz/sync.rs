//! Keeps each core's RBAC policy current.

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object;

use crate::informer;
use crate::informer::Event;
use crate::registry::Registry;

pub const GROUP: &str = "rbac.authorization.k8s.io";
pub(super) const PLURALS: [&str; 4] =
    ["clusterroles", "clusterrolebindings", "roles", "rolebindings"];

/// Watches all roles and bindings until shutdown.
pub async fn run(registry: &Registry, shutdown: &Shutdown) {
    informer::run(registry, shutdown, GROUP, &PLURALS, |entry, change| {
        let (policy, kind) = (&registry.policy, &entry.resource.kind);
        match change {
            Event::Found(object) | Event::Set(object) => policy.put(object),
            Event::Removed(object) => {
                policy.remove(kind, object::namespace(object), object::name(object));
            }
            Event::Only(names) => policy.retain(kind, names),
        }
    })
    .await;
}
