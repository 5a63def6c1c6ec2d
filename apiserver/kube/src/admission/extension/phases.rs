//! Calls the policies and webhooks of each phase in order.

use std::rc::Rc;
use std::time::Duration;

use mainstay_engine::runtime::timer;
use mainstay_machinery::feature;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, Origin};

use super::attributes::{AdmissionRequest, Objects};
use super::cache::ConfigCache;
use super::reinvocation::Rounds;
use super::{Extensions, GROUP};
use crate::admission::plugins::Plugin;
use crate::admission::{policy, webhook};

/// How long a request waits for the initial sync, as in kube-apiserver.
const READY_WAIT: Duration = Duration::from_secs(10);
const READY_STEP: Duration = Duration::from_millis(10);

impl Extensions {
    /// Whether no rule matches this request, regardless of its objects.
    pub fn ignore(&self, request: &AdmissionRequest<'_>) -> bool {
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
        request: &AdmissionRequest<'_>,
        object: &mut Option<Object>,
        old: Option<&Object>,
        rounds: &mut Rounds,
    ) -> Result<bool, ApiError> {
        let mut has_changed = false;
        if is_on(request, Plugin::MutatingAdmissionPolicy) {
            let policies = self.mutating_policies.bound.get(request).await?;
            has_changed |= policy::mutating::run(&policies, request, object, old, rounds).await?;
        }
        if is_on(request, Plugin::MutatingAdmissionWebhook) {
            let hooks = self.mutating_webhooks.get(request).await?;
            has_changed |= webhook::mutating::run(&hooks, request, object, old, rounds)
                .await
                .map_err(of_webhook)?;
        }
        Ok(has_changed)
    }

    /// Runs the validating policies and webhooks.
    pub async fn check(
        &self,
        request: &AdmissionRequest<'_>,
        objects: Objects<'_>,
    ) -> Result<(), ApiError> {
        if is_on(request, Plugin::ValidatingAdmissionPolicy) {
            let policies = self.validating_policies.bound.get(request).await?;
            policy::validating::run(&policies, request, objects).await?;
        }
        if is_on(request, Plugin::ValidatingAdmissionWebhook) {
            let hooks = self.validating_webhooks.get(request).await?;
            webhook::validating::run(&hooks, request, objects).await.map_err(of_webhook)?;
        }
        Ok(())
    }
}

fn of_webhook(error: ApiError) -> ApiError {
    error.with_origin(Origin::AdmissionWebhook)
}

fn is_on(request: &AdmissionRequest<'_>, plugin: Plugin) -> bool {
    let row = &request.target.entry.resource;
    let is_exempt = match plugin {
        Plugin::MutatingAdmissionPolicy | Plugin::ValidatingAdmissionPolicy => {
            is_exempt_from_policies(&row.group, &row.plural)
        }
        _ if is_review(&row.group, &row.plural) => request
            .admission()
            .lister
            .catalog()
            .gates
            .has(feature!(ExcludeAdmissionWebhookVirtualResources)),
        // A broken webhook must not prevent its own repair.
        _ => row.group == GROUP,
    };
    !is_exempt && request.admission().settings.enabled.has(plugin)
}

/// Policies guard webhook configurations, but not themselves. Nor do they see token and access reviews,
/// on which the authentication and authorization of other servers depend.
fn is_exempt_from_policies(group: &str, plural: &str) -> bool {
    match group {
        GROUP => !plural.ends_with("webhookconfigurations"),
        _ => is_review(group, plural),
    }
}

fn is_review(group: &str, plural: &str) -> bool {
    matches!(group, "authentication.k8s.io" | "authorization.k8s.io") && plural.ends_with("reviews")
}

impl<T> ConfigCache<T> {
    /// The configuration. Waits for the initial sync, so that no request bypasses it at startup.
    async fn get(&self, request: &AdmissionRequest<'_>) -> Result<Rc<[T]>, ApiError> {
        let steps = READY_WAIT.as_millis() / READY_STEP.as_millis();
        for _ in 0..steps {
            if self.is_synced() {
                return Ok(self.all());
            }
            timer::sleep(READY_STEP).await;
        }
        let reason = "not yet ready to handle request";
        Err(ApiError::forbidden(request.target.resource(), &request.name, reason))
    }
}
