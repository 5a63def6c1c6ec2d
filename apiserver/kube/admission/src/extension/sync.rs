//! Keeps the webhook and policy configuration current. Each object is read once, and each change publishes all
//! of its kind again.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::{join, join_all};
use mainstay_kube_base::derived::{Share, copy_of, with_metadata};
use mainstay_kube_base::informer::Event;
use mainstay_kube_base::storage::informers::Informers;
use mainstay_machinery::object::{self, Object};
use mainstay_resources::Features;
use mainstay_runtime::cache::Holding;
use mainstay_runtime::signal::Shutdown;

use super::cache::Source;
use super::{Extensions, GROUP};
use crate::Admission;
use crate::policy::definition::{Binding, Policy};
use crate::webhook::hook::Hook;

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
    pub async fn sync_extensions(&self, informers: &Informers, shutdown: &Shutdown) {
        // These come first, because requests wait only for the sync of the stored objects.
        let manifests = self.settings.manifests.iter();
        let reloading =
            Vec::from_iter(manifests.map(|one| one.enforce(&self.extensions, shutdown)));
        // Requests must not wait for a resource that `--runtime-config` disables.
        for plural in
            PLURALS.iter().filter(|plural| self.lister.catalog().preferred(GROUP, plural).is_none())
        {
            Known::default().publish(plural, &self.extensions);
        }
        let known = RefCell::<BTreeMap<String, Known>>::default();
        let informing =
            self.lister.inform(informers, shutdown, GROUP, &PLURALS, |entry, change| {
                let plural = &entry.resource.plural;
                let mut known = known.borrow_mut();
                known.entry(plural.clone()).or_default().apply(
                    plural,
                    change,
                    &self.extensions,
                    &self.lister.catalog().features,
                );
            });
        join(informing, join_all(reloading)).await;
    }
}

impl Extensions {
    /// Replaces all objects of a resource, where no informer runs.
    pub fn set(&self, plural: &str, objects: &[Object], features: &Features) {
        let mut known = Known::default();
        objects.iter().for_each(|object| known.apply(plural, Event::Found(object), self, features));
        known.publish(plural, self);
    }
}

/// What is kept of one object.
enum Part {
    Hooks(Vec<Hook>),
    Policy(Arc<Policy>),
    Binding(Arc<Binding>),
}

impl Part {
    fn read(plural: &str, object: &Object, features: &Features) -> Part {
        let mut object = with_metadata(object, &["name"]);
        object.remove("status");
        let object = copy_of(&object);
        match plural {
            _ if plural.ends_with("policies") => {
                Part::Policy(Arc::new(Policy::on_demand(&object, features)))
            }
            _ if plural.ends_with("bindings") => Part::Binding(Arc::new(Binding::read(&object))),
            _ => Part::Hooks(Hook::read_all(&object, features)),
        }
    }
}

/// The objects of one resource by name. They are cluster-scoped.
#[derive(Default)]
struct Known(BTreeMap<String, (Part, Holding)>);

impl Known {
    fn apply(
        &mut self,
        plural: &str,
        change: Event<'_>,
        extensions: &Extensions,
        features: &Features,
    ) {
        let has_changed = match change {
            Event::Found(object) | Event::Set(object) => {
                let part = Share::Admission.hold(|| Part::read(plural, object, features));
                self.0.insert(object::name(object).to_owned(), part);
                // A list is published when it is complete.
                matches!(change, Event::Set(_))
            }
            Event::Removed(object) | Event::LeftOut(object) => {
                self.0.remove(object::name(object)).is_some()
            }
            Event::Only(names) => {
                self.0.retain(|name, _| names.contains(&(String::new(), name.clone())));
                true
            }
            Event::Shortage(is_short) => {
                let (policies, hooks) = extensions.of_phase(plural);
                if plural.ends_with("webhookconfigurations") {
                    hooks.set_short(is_short);
                } else {
                    policies.bound.set_short(is_short);
                }
                false
            }
        };
        if has_changed {
            self.publish(plural, extensions);
        }
    }

    fn publish(&self, plural: &str, extensions: &Extensions) {
        let mut hooks = Vec::new();
        let mut policies = Vec::new();
        let mut bindings = Vec::new();
        for (part, _memory) in self.0.values() {
            match part {
                Part::Hooks(own) => hooks.extend_from_slice(own),
                Part::Policy(policy) => policies.push(policy.clone()),
                Part::Binding(binding) => bindings.push(binding.clone()),
            }
        }
        let (of_policies, of_hooks) = extensions.of_phase(plural);
        match plural {
            _ if plural.ends_with("policies") => of_policies.set_policies(policies),
            _ if plural.ends_with("bindings") => of_policies.set_bindings(bindings),
            _ => of_hooks.set(Source::Api, hooks),
        }
    }
}
