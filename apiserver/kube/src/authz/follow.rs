//! Keeps each core's RBAC policy current.

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object;

use crate::follow;
use crate::follow::Change;
use crate::registry::Registry;

pub const GROUP: &str = "rbac.authorization.k8s.io";
const PLURALS: [&str; 4] = ["clusterroles", "clusterrolebindings", "roles", "rolebindings"];

/// Watches all roles and bindings until shutdown.
pub async fn run(registry: &Registry, shutdown: &Shutdown) {
    follow::run(registry, shutdown, GROUP, &PLURALS, |entry, change| {
        let (policy, kind) = (&registry.policy, &entry.resource.kind);
        match change {
            Change::Found(object) | Change::Set(object) => policy.put(object),
            Change::Removed(object) => {
                policy.remove(kind, object::namespace(object), object::name(object));
            }
            Change::Only(names) => policy.retain(kind, names),
        }
    })
    .await;
}
