//! Keeps the webhook and policy configuration current. The objects are few and change rarely, so
//! each change rebuilds everything of its kind.

use std::cell::RefCell;
use std::collections::BTreeMap;

use futures_util::future::{join, join_all};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::GROUP;
use crate::admission::Admission;
use crate::informer::Event;
use crate::storage::informers::Informers;

const PLURALS: [&str; 6] = [
    "mutatingadmissionpolicies",
    "mutatingadmissionpolicybindings",
    "mutatingwebhookconfigurations",
    "validatingadmissionpolicies",
    "validatingadmissionpolicybindings",
    "validatingwebhookconfigurations",
];

impl Admission {
    /// Watches the configuration until shutdown.
    pub(crate) async fn sync_extensions(&self, informers: &Informers, shutdown: &Shutdown) {
        // These come first, because requests wait only for the sync of the stored objects.
        let manifests = self.settings.manifests.iter();
        let reloading =
            Vec::from_iter(manifests.map(|one| one.enforce(&self.extensions, shutdown)));
        // Requests must not wait for a resource that `--runtime-config` disables.
        for plural in
            PLURALS.iter().filter(|plural| self.lister.catalog().preferred(GROUP, plural).is_none())
        {
            self.extensions.set(plural, &[]);
        }
        // By resource and name.
        let known = RefCell::<BTreeMap<String, BTreeMap<String, Object>>>::default();
        let informing =
            self.lister.inform(informers, shutdown, GROUP, &PLURALS, |entry, change| {
                let (plural, mut known) = (&entry.resource.plural, known.borrow_mut());
                let objects = known.entry(plural.clone()).or_default();
                if apply(objects, change) {
                    self.extensions.set(plural, &Vec::from_iter(objects.values().cloned()));
                }
            });
        join(informing, join_all(reloading)).await;
    }
}

/// Returns whether the set is complete afterwards.
fn apply(known: &mut BTreeMap<String, Object>, change: Event<'_>) -> bool {
    let is_complete = !matches!(change, Event::Found(_));
    match change {
        Event::Found(object) | Event::Set(object) => {
            known.insert(object::name(object).to_owned(), object.clone());
        }
        Event::Removed(object) => drop(known.remove(object::name(object))),
        // These objects are cluster-scoped.
        Event::Only(names) => {
            known.retain(|name, _| names.contains(&(String::new(), name.clone())))
        }
    }
    is_complete
}
