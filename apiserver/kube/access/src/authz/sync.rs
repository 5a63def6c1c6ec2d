//! Keeps the RBAC policy current.

use mainstay_kube_base::informer::Event;
use mainstay_kube_base::storage::informers::Informers;
use mainstay_machinery::object;
use mainstay_runtime::signal::Shutdown;

use super::Authorization;

pub const GROUP: &str = "rbac.authorization.k8s.io";
const PLURALS: [&str; 4] = ["clusterroles", "clusterrolebindings", "roles", "rolebindings"];

impl Authorization {
    /// Whether all kinds of roles and bindings have been listed, except those that `--runtime-config`
    /// disables.
    pub fn knows_roles(&self) -> bool {
        (PLURALS.iter().filter_map(|plural| self.lister.catalog().preferred(GROUP, plural)))
            .all(|entry| self.policy.has_listed(&entry.resource.kind))
    }

    /// Watches all roles and bindings until shutdown.
    pub async fn sync_policy(&self, informers: &Informers, shutdown: &Shutdown) {
        self.lister
            .inform(informers, shutdown, GROUP, &PLURALS, |entry, change| {
                let policy = &self.policy;
                let kind = &entry.resource.kind;
                match change {
                    Event::Found(object) | Event::Set(object) => policy.put(object),
                    // Roles only grant, so one that is left out can only cause a refusal.
                    Event::Removed(object) | Event::LeftOut(object) => {
                        policy.remove(kind, object::namespace(object), object::name(object));
                    }
                    Event::Only(names) => policy.retain(kind, names),
                    Event::Shortage(_) => {}
                }
            })
            .await;
    }
}
