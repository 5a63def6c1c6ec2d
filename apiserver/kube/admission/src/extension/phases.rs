//! Calls the policies and webhooks of each phase in order.

use std::rc::Rc;
use std::time::Duration;

use http::StatusCode;
use mainstay_credentials::names::MASTERS_GROUP;
use mainstay_machinery::feature;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_runtime::timer;

use super::attributes::{AdmissionRequest, Objects};
use super::cache::ConfigCache;
use super::reinvocation::Rounds;
use super::{Extensions, GROUP};
use crate::plugins::Plugin;
use crate::{policy, webhook};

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
        if let Some(scope) = scope(request, Plugin::MutatingAdmissionPolicy) {
            let policies = self.mutating_policies.bound.get(request, scope).await?;
            has_changed |= policy::mutating::run(&policies, request, object, old, rounds).await?;
        }
        if let Some(scope) = scope(request, Plugin::MutatingAdmissionWebhook) {
            let hooks = self.mutating_webhooks.get(request, scope).await?;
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
        if let Some(scope) = scope(request, Plugin::ValidatingAdmissionPolicy) {
            let policies = self.validating_policies.bound.get(request, scope).await?;
            policy::validating::run(&policies, request, objects).await?;
        }
        if let Some(scope) = scope(request, Plugin::ValidatingAdmissionWebhook) {
            let hooks = self.validating_webhooks.get(request, scope).await?;
            webhook::validating::run(&hooks, request, objects).await.map_err(of_webhook)?;
        }
        Ok(())
    }
}

fn of_webhook(error: ApiError) -> ApiError {
    error.with_origin(Origin::AdmissionWebhook)
}

/// Which of a plugin's webhooks or policies see a request.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    All,
    OfFiles,
}

fn scope(request: &AdmissionRequest<'_>, plugin: Plugin) -> Option<Scope> {
    let row = &request.target.entry.resource;
    let admission = request.admission();
    let is_policy =
        matches!(plugin, Plugin::MutatingAdmissionPolicy | Plugin::ValidatingAdmissionPolicy);
    // The authentication and authorization of other servers depend on token and access reviews.
    let is_exempt = is_review(&row.group, &row.plural)
        && (is_policy
            || admission
                .lister
                .catalog()
                .gates
                .has(feature!(ExcludeAdmissionWebhookVirtualResources)));
    if is_exempt || !admission.settings.enabled.has(plugin) {
        return None;
    }
    // Nothing stored may prevent its own repair. Policies do guard webhook configurations.
    if row.group != GROUP || (is_policy && row.plural.ends_with("webhookconfigurations")) {
        return Some(Scope::All);
    }
    admission.settings.manifests.iter().any(|one| one.plugin() == plugin).then_some(Scope::OfFiles)
}

fn is_review(group: &str, plural: &str) -> bool {
    matches!(group, "authentication.k8s.io" | "authorization.k8s.io") && plural.ends_with("reviews")
}

impl<T> ConfigCache<T> {
    /// The configuration. Waits for the initial sync, so that no request bypasses it at startup.
    async fn get(&self, request: &AdmissionRequest<'_>, scope: Scope) -> Result<Rc<[T]>, ApiError> {
        let steps = READY_WAIT.as_millis() / READY_STEP.as_millis();
        for _ in 0..steps {
            if self.is_synced() {
                return if scope == Scope::All {
                    self.complete(request)
                } else {
                    Ok(self.of_files())
                };
            }
            timer::sleep(READY_STEP).await;
        }
        let reason = "not yet ready to handle request";
        Err(ApiError::forbidden(request.target.resource(), &request.name, reason))
    }

    /// An object that is left out might refuse any request. Only administrators go on, to repair that.
    fn complete(&self, request: &AdmissionRequest<'_>) -> Result<Rc<[T]>, ApiError> {
        let was_complete = self.is_complete();
        let all = self.all();
        let repairs =
            || request.target.entry.resource.group == GROUP && request.user.is_in(MASTERS_GROUP);
        if (was_complete && self.is_complete()) || repairs() {
            return Ok(all);
        }
        let reason = "the server has no room in memory for all webhooks and admission policies. \
                      An administrator must delete some, or raise --max-memory-bytes";
        Err(ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", reason))
    }
}
