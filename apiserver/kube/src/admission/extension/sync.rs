//! Keeps the webhook and policy configuration current. The objects are few and change rarely, so
//! each change rebuilds everything of its kind.

use std::cell::RefCell;
use std::collections::BTreeMap;

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::GROUP;
use crate::informer;
use crate::informer::Event;
use crate::registry::Registry;

const PLURALS: [&str; 6] = [
    "mutatingadmissionpolicies",
    "mutatingadmissionpolicybindings",
    "mutatingwebhookconfigurations",
    "validatingadmissionpolicies",
    "validatingadmissionpolicybindings",
    "validatingwebhookconfigurations",
];

/// Watches the configuration until shutdown.
pub async fn run(registry: &Registry, shutdown: &Shutdown) {
    // Requests must not wait for a resource that `--runtime-config` disables.
    for plural in
        PLURALS.iter().filter(|plural| registry.catalog.entry(GROUP, "v1", plural).is_none())
    {
        registry.extensions.set(plural, &[]);
    }
    // By resource and name.
    let known = RefCell::<BTreeMap<String, BTreeMap<String, Object>>>::default();
    informer::run(registry, shutdown, GROUP, &PLURALS, |entry, change| {
        let plural = &entry.resource.plural;
        let mut known = known.borrow_mut();
        let known = known.entry(plural.clone()).or_default();
        let name = |object| object::name(object).to_owned();
        match change {
            Event::Found(object) => {
                known.insert(name(object), object.clone());
                return;
            }
            Event::Set(object) => drop(known.insert(name(object), object.clone())),
            Event::Removed(object) => drop(known.remove(object::name(object))),
            Event::Only(names) => known.retain(|name, _| {
                // These objects are cluster-scoped.
                names.contains(&(String::new(), name.clone()))
            }),
        }
        let all: Vec<Object> = known.values().cloned().collect();
        registry.extensions.set(plural, &all);
    })
    .await;
}
