//! Dynamic admission: webhooks and policies. Each core caches their configuration; this module
//! calls them in order.

pub mod activation;
pub mod attributes;
mod authorizer;
mod cache;
pub(crate) mod changes;
pub mod conditions;
pub mod matching;
pub mod options;
pub mod reinvocation;
pub mod sync;

use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use self::attributes::{Attributes, Objects};
use self::cache::{ConfigCache, Policies};
use self::reinvocation::Rounds;
use super::plugins::Plugin;
use super::webhook::hook::Hook;
use super::{policy, webhook};

pub const GROUP: &str = "admissionregistration.k8s.io";

/// One core's cache of all webhooks and policies.
#[derive(Debug, Default)]
pub struct Extensions {
    /// `--enable-aggregator-routing`.
    pub(crate) routes_to_endpoints: std::cell::Cell<bool>,
    mutating_policies: Policies,
    mutating_webhooks: ConfigCache<Hook>,
    validating_policies: Policies,
    validating_webhooks: ConfigCache<Hook>,
}

impl Extensions {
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

    /// Whether no rule matches this request, regardless of its objects.
    pub fn ignore(&self, request: &Attributes<'_>) -> bool {
        let policies = [&self.mutating_policies.bound, &self.validating_policies.bound];
        let hooks = [&self.mutating_webhooks, &self.validating_webhooks];
        policies
            .iter()
            .all(|known| known.has_none(|bound| bound.policy.matching.entry(request).is_some()))
            && hooks
                .iter()
                .all(|known| known.has_none(|hook| hook.matching.entry(request).is_some()))
    }

    /// Runs one round of mutating policies and webhooks. Returns whether the object changed.
    pub async fn change(
        &self,
        request: &Attributes<'_>,
        object: &mut Option<Object>,
        old: Option<&Object>,
        rounds: &mut Rounds,
    ) -> Result<bool, ApiError> {
        if is_exempt(request) {
            return Ok(false);
        }
        let mut has_changed = false;
        if is_on(request, Plugin::MutatingAdmissionPolicy) {
            let policies = self.mutating_policies.bound.get(request).await?;
            has_changed |= policy::mutating::run(&policies, request, object, old, rounds).await?;
        }
        if is_on(request, Plugin::MutatingAdmissionWebhook) {
            let hooks = self.mutating_webhooks.get(request).await?;
            has_changed |= webhook::mutating::run(&hooks, request, object, old, rounds).await?;
        }
        Ok(has_changed)
    }

    /// Runs the validating policies and webhooks.
    pub async fn check(
        &self,
        request: &Attributes<'_>,
        objects: Objects<'_>,
    ) -> Result<(), ApiError> {
        if is_exempt(request) {
            return Ok(());
        }
        if is_on(request, Plugin::ValidatingAdmissionPolicy) {
            let policies = self.validating_policies.bound.get(request).await?;
            policy::validating::run(&policies, request, objects).await?;
        }
        if is_on(request, Plugin::ValidatingAdmissionWebhook) {
            let hooks = self.validating_webhooks.get(request).await?;
            webhook::validating::run(&hooks, request, objects).await?;
        }
        Ok(())
    }
}

fn is_on(request: &Attributes<'_>, plugin: Plugin) -> bool {
    request.registry.admission.enabled.has(plugin)
}

/// Requests for the admission configuration itself are exempt, so that a broken one can be
/// repaired.
fn is_exempt(request: &Attributes<'_>) -> bool {
    request.target.entry.resource.group == GROUP
}
