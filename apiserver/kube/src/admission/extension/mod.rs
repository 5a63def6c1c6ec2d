//! Dynamic admission: webhooks and policies. Each core caches their configuration.

pub mod activation;
pub mod attributes;
mod authorizer;
mod cache;
pub(crate) mod changes;
pub mod conditions;
pub mod matching;
pub mod options;
mod phases;
pub mod reinvocation;
pub mod sync;

use std::rc::Rc;

use mainstay_machinery::object::Object;

use self::cache::{ConfigCache, Policies};
use super::webhook::hook::Hook;

pub const GROUP: &str = "admissionregistration.k8s.io";

/// One core's cache of all webhooks and policies.
#[derive(Debug, Default)]
pub struct Extensions {
    mutating_policies: Rc<Policies>,
    mutating_webhooks: Rc<ConfigCache<Hook>>,
    validating_policies: Rc<Policies>,
    validating_webhooks: Rc<ConfigCache<Hook>>,
}

impl Extensions {
    /// Another handle of the same cache.
    pub(crate) fn share(&self) -> Extensions {
        Extensions {
            mutating_policies: self.mutating_policies.clone(),
            mutating_webhooks: self.mutating_webhooks.clone(),
            validating_policies: self.validating_policies.clone(),
            validating_webhooks: self.validating_webhooks.clone(),
        }
    }

    /// Makes requests wait for the initial sync.
    pub fn expect(&self) {
        self.mutating_policies.bound.expect();
        self.mutating_webhooks.expect();
        self.validating_policies.bound.expect();
        self.validating_webhooks.expect();
    }

    /// Whether the initial sync is over.
    pub(crate) fn is_synced(&self) -> bool {
        self.mutating_policies.bound.is_synced()
            && self.mutating_webhooks.is_synced()
            && self.validating_policies.bound.is_synced()
            && self.validating_webhooks.is_synced()
    }

    /// Replaces all objects of a resource. `objects` must be sorted by name.
    pub(crate) fn set(&self, plural: &str, objects: &[Object]) {
        let hooks = || objects.iter().flat_map(Hook::read_all).collect();
        match plural {
            "mutatingadmissionpolicies" => self.mutating_policies.set_policies(objects),
            "mutatingadmissionpolicybindings" => self.mutating_policies.set_bindings(objects),
            "mutatingwebhookconfigurations" => self.mutating_webhooks.set(hooks()),
            "validatingadmissionpolicies" => self.validating_policies.set_policies(objects),
            "validatingadmissionpolicybindings" => self.validating_policies.set_bindings(objects),
            "validatingwebhookconfigurations" => self.validating_webhooks.set(hooks()),
            _ => unreachable!("only these resources are watched"),
        }
    }

    /// Whether there are no mutating webhooks or policies.
    pub fn changes_nothing(&self) -> bool {
        self.mutating_policies.bound.is_empty() && self.mutating_webhooks.is_empty()
    }

    /// Whether there are no validating webhooks or policies.
    pub fn refuses_nothing(&self) -> bool {
        self.validating_policies.bound.is_empty() && self.validating_webhooks.is_empty()
    }
}
