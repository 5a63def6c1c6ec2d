//! Keeps the RBAC policy current.

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object;

use super::Authorization;
use crate::informer::Event;
use crate::storage::informers::Informers;

pub const GROUP: &str = "rbac.authorization.k8s.io";
const PLURALS: [&str; 4] = ["clusterroles", "clusterrolebindings", "roles", "rolebindings"];

impl Authorization {
    /// Whether all kinds of roles and bindings have been listed, except those that `--runtime-config`
    /// disables.
    pub(crate) fn knows_roles(&self) -> bool {
        (PLURALS.iter().filter_map(|plural| self.lister.catalog().preferred(GROUP, plural)))
            .all(|entry| self.policy.has_listed(&entry.resource.kind))
    }

    /// Watches all roles and bindings until shutdown.
    pub(crate) async fn sync_policy(&self, informers: &Informers, shutdown: &Shutdown) {
        self.lister
            .inform(informers, shutdown, GROUP, &PLURALS, |entry, change| {
                let (policy, kind) = (&self.policy, &entry.resource.kind);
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
}
