//! Keeps the webhook and policy configuration current. The objects are few and change rarely, so
//! each change rebuilds everything of its kind.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;

use futures_channel::mpsc;
use futures_util::StreamExt as _;
use futures_util::future::{join, join_all, select};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_request::Section;

use super::cache::Source;
use super::{Extensions, GROUP};
use crate::admission::Admission;
use crate::admission::policy::definition::Policy;
use crate::admission::webhook::hook::Hook;
use crate::informer::Event;
use crate::storage::informers::Informers;

#[doc(hidden)]
pub use crate::compat::admission::sync_extensions as run;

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
        // The resources that wait for the compiler. The one that it works on may be queued again.
        let (queued, compiling) = (RefCell::new(BTreeSet::new()), RefCell::new(None));
        let (queue, mut next) = mpsc::unbounded::<String>();
        let objects_of =
            |plural: &str| known.borrow()[plural].values().cloned().collect::<Vec<_>>();
        let informing =
            self.lister.inform(informers, shutdown, GROUP, &PLURALS, |entry, change| {
                let plural = &entry.resource.plural;
                if !apply(known.borrow_mut().entry(plural.clone()).or_default(), change) {
                    return;
                }
                let all = objects_of(plural);
                let is_waiting =
                    queued.borrow().contains(plural) || compiling.borrow().as_ref() == Some(plural);
                if !is_waiting
                    && let Some(compiled) =
                        Section::attempt(compilation(&self.extensions, plural, &all))
                {
                    publish(&self.extensions, plural, &all, compiled);
                } else if queued.borrow_mut().insert(plural.clone()) {
                    queue.unbounded_send(plural.clone()).expect("the receiver lives as long");
                }
            });
        let compiler = async {
            while let Some(plural) = next.next().await {
                queued.borrow_mut().remove(&plural);
                compiling.replace(Some(plural.clone()));
                let all = objects_of(&plural);
                let compiled =
                    self.slicer.offload(compilation(&self.extensions, &plural, &all)).await;
                publish(&self.extensions, &plural, &all, compiled);
                compiling.replace(None);
            }
        };
        join(select(pin!(informing), pin!(compiler)), join_all(reloading)).await;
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

enum Compiled {
    Webhooks(Vec<Hook>),
    /// The policies that are new or changed.
    Policies(Vec<(Policy, Object)>),
}

/// Returns a job that compiles the objects of a resource. It changes nothing, so it may be interrupted.
fn compilation(
    extensions: &Extensions,
    plural: &str,
    objects: &[Object],
) -> impl FnOnce() -> Compiled + Send + use<> {
    let (policies, _) = extensions.of_phase(plural);
    let are_webhooks = plural.ends_with("webhookconfigurations");
    let is_needed = |one: &&Object| {
        are_webhooks || (plural.ends_with("policies") && !policies.has_compiled(one))
    };
    let needed = Vec::from_iter(objects.iter().filter(is_needed).cloned());
    move || match are_webhooks {
        true => Compiled::Webhooks(needed.iter().flat_map(Hook::read_all).collect()),
        false => {
            Compiled::Policies(needed.into_iter().map(|one| (Policy::read(&one), one)).collect())
        }
    }
}

/// Like [`Extensions::set`], with the result of [`compilation`].
fn publish(extensions: &Extensions, plural: &str, objects: &[Object], compiled: Compiled) {
    let (policies, hooks) = extensions.of_phase(plural);
    match compiled {
        Compiled::Webhooks(all) => hooks.set(Source::Api, all),
        Compiled::Policies(new) => {
            for (policy, object) in new {
                policies.add_compiled(&object, policy);
            }
            extensions.set(plural, objects);
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_long_compilation_is_interrupted_whatever_its_text_and_takes_effect_when_repeated() {
        const POLICIES: &str = "validatingadmissionpolicies";
        let policy = |expression: &str| {
            let spec = json!({"matchConstraints": {}, "validations": [{"expression": expression}]});
            [into_object(json!({"metadata": {"name": "p", "resourceVersion": "2"}, "spec": spec}))]
        };
        let long = policy(&format!("[1]{}.size() > 0", ".map(a, {a: a})".repeat(16)));
        let extensions = Extensions::default();
        let binding = into_object(json!({"spec": {"policyName": "p"}}));
        extensions.set("validatingadmissionpolicybindings", &[binding]);

        mainstay_request::set_slice_of_thread(200_000);
        assert!(Section::attempt(compilation(&extensions, POLICIES, &policy("true"))).is_some());
        assert!(Section::attempt(compilation(&extensions, POLICIES, &long)).is_none());
        publish(&extensions, POLICIES, &long, compilation(&extensions, POLICIES, &long)());
        assert!(extensions.validating_policies.has_compiled(&long[0]));
        assert!(!extensions.refuses_nothing());
    }
}
