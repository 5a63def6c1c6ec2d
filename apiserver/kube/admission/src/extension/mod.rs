//! Dynamic admission: webhooks and policies. All cores share their compiled configuration.

pub(crate) mod activation;
pub mod attributes;
mod authorizer;
mod cache;
pub mod changes;
pub mod conditions;
pub mod matching;
pub mod options;
mod phases;
pub mod programs;
pub(crate) mod reinvocation;
pub mod sync;

use std::rc::Rc;
use std::sync::Arc;

use crate::limits::OUTDATED_ADMISSION_INTERVAL;
use mainstay_runtime::timer;

use self::cache::{ConfigCache, Policies, Published, Source};
use super::manifests::Compiled;
use super::policy::definition::{Binding, Bound};
use super::webhook::hook::Hook;

pub const GROUP: &str = "admissionregistration.k8s.io";

/// The webhooks and policies of all cores.
#[derive(Default)]
pub struct SharedExtensions {
    mutating_policies: Arc<Published<Bound>>,
    mutating_webhooks: Arc<Published<Hook>>,
    validating_policies: Arc<Published<Bound>>,
    validating_webhooks: Arc<Published<Hook>>,
}

/// One core's cache of all webhooks and policies.
#[derive(Debug)]
pub struct Extensions {
    mutating_policies: Rc<Policies>,
    mutating_webhooks: Rc<ConfigCache<Hook>>,
    validating_policies: Rc<Policies>,
    validating_webhooks: Rc<ConfigCache<Hook>>,
}

impl Default for Extensions {
    fn default() -> Extensions {
        Extensions::sharing(&SharedExtensions::default())
    }
}

impl Extensions {
    pub fn sharing(shared: &SharedExtensions) -> Extensions {
        Extensions {
            mutating_policies: Rc::new(Policies::of(&shared.mutating_policies)),
            mutating_webhooks: Rc::new(ConfigCache::of(&shared.mutating_webhooks)),
            validating_policies: Rc::new(Policies::of(&shared.validating_policies)),
            validating_webhooks: Rc::new(ConfigCache::of(&shared.validating_webhooks)),
        }
    }

    /// Another handle of the same cache.
    pub fn share(&self) -> Extensions {
        Extensions {
            mutating_policies: self.mutating_policies.clone(),
            mutating_webhooks: self.mutating_webhooks.clone(),
            validating_policies: self.validating_policies.clone(),
            validating_webhooks: self.validating_webhooks.clone(),
        }
    }

    /// Makes requests wait for the initial sync. If it `is_elsewhere`, on another core, it may be over already.
    pub fn expect_sync(&self, is_elsewhere: bool) {
        self.mutating_policies.bound.expect(is_elsewhere);
        self.mutating_webhooks.expect(is_elsewhere);
        self.validating_policies.bound.expect(is_elsewhere);
        self.validating_webhooks.expect(is_elsewhere);
    }

    /// Whether the initial sync is over.
    pub fn is_synced(&self) -> bool {
        self.mutating_policies.bound.is_synced()
            && self.mutating_webhooks.is_synced()
            && self.validating_policies.bound.is_synced()
            && self.validating_webhooks.is_synced()
    }

    /// Keeps an executor without writes from holding the programs of deleted objects. Never returns.
    pub async fn release_outdated(self) {
        loop {
            timer::sleep(OUTDATED_ADMISSION_INTERVAL).await;
            self.mutating_policies.bound.release_outdated();
            self.mutating_webhooks.release_outdated();
            self.validating_policies.bound.release_outdated();
            self.validating_webhooks.release_outdated();
        }
    }

    /// The caches of the phase that `name` begins with.
    fn of_phase(&self, name: &str) -> (&Policies, &ConfigCache<Hook>) {
        if name.starts_with("mutating") {
            (&self.mutating_policies, &self.mutating_webhooks)
        } else {
            (&self.validating_policies, &self.validating_webhooks)
        }
    }

    /// Replaces what one plugin has from files.
    pub(super) fn set_from_files(&self, phase: &str, compiled: Compiled) {
        let (policies, hooks) = self.of_phase(phase);
        match compiled {
            Compiled::Webhooks(all) => hooks.set(Source::Files, all),
            Compiled::Policies(all, bindings) => {
                let bindings = bindings.iter().map(|one| Arc::new(Binding::read(one)));
                policies.publish(Source::Files, all, bindings.collect());
            }
        }
    }

    /// Whether there are no mutating webhooks or policies.
    pub(crate) fn changes_nothing(&self) -> bool {
        self.mutating_policies.bound.is_empty() && self.mutating_webhooks.is_empty()
    }

    /// Whether there are no validating webhooks or policies.
    pub(crate) fn refuses_nothing(&self) -> bool {
        self.validating_policies.bound.is_empty() && self.validating_webhooks.is_empty()
    }
}

/// A JSON object with its members in this order, for audit annotations, which users match as text.
pub(super) fn json_in_order<'a>(
    members: impl IntoIterator<Item = &'a (&'a str, mainstay_json::Value)>,
) -> String {
    let members: Vec<String> =
        members.into_iter().map(|(name, value)| format!("\"{name}\":{value}")).collect();
    format!("{{{}}}", members.join(","))
}
