//! Eviction: a pod deletion that respects disruption budgets.

use crate::limits::DISRUPTED_PODS;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::lister::View;
use mainstay_kube_base::storage::{Attempts, SharedKey, SideWrite, Written, storage_error};
use mainstay_kube_base::write_context::{WriteContext, server_context};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::{ApiError, FieldError, Named};
use mainstay_resources::Features;
use mainstay_resources::selector_matches;

use crate::registry::Registry;
use crate::registry::current::Current;
use crate::registry::delete::{Deleted, check_preconditions, plan};

const VIOLATED: &str = "Cannot evict pod as it would violate the pod's disruption budget.";
const BUDGET: Named<'_> = Named { group: "policy", kind: "poddisruptionbudget" };
const PROCESSING_RETRY_SECONDS: u32 = 10;

/// How far an attempt has come.
enum Evicted {
    Done(Deleted),
    /// The pod remains to be deleted with these options. If it is already marked, also holds the result.
    Begun(DeleteOptions, Option<Deleted>),
}

impl Registry {
    /// Deletes a pod if its disruption budget, if any, allows it.
    pub(crate) async fn evict(
        &self,
        pod: &Target,
        eviction: &Object,
        mut options: DeleteOptions,
        context: &WriteContext,
    ) -> Result<Deleted, ApiError> {
        check(pod, eviction)?;
        options.dry_run |= context.options.dry_run;
        let mut attempts = Attempts::new(&*self.storage);
        let mut current = Current::new(self, pod, options.dry_run);
        loop {
            attempts.next(|| pod.key()).await?;
            let outcome = self.try_evict(&mut attempts, pod, &mut current, &options, context).await;
            attempts.release_permit();
            match current.settle(outcome).await? {
                None => {}
                Some(Evicted::Done(deleted)) => return Ok(deleted),
                // The disruption is taken, so the eviction must not begin again elsewhere.
                Some(Evicted::Begun(options, marked)) => {
                    let deleted = self.in_place().delete(pod, &options, context.now).await;
                    // Any other write to a pod without a grace period completes its deletion.
                    return deleted
                        .or_else(|error| marked.filter(|_| error.code() == 404).ok_or(error));
                }
            }
        }
    }

    /// Gives the pod its condition and deletes it. The first of these writes also takes the disruption.
    /// Returns `None` if the pod has changed, perhaps by becoming ready.
    async fn try_evict(
        &self,
        attempts: &mut Attempts<'_>,
        pod: &Target,
        current: &mut Current<'_>,
        options: &DeleteOptions,
        context: &WriteContext,
    ) -> Result<Option<Evicted>, ApiError> {
        let (old, stored) = current.read().await?.ok_or_else(|| pod.not_found())?;
        check_preconditions(Named { group: "", kind: "Pod" }, options, &old)?;
        let budget = match self.budget_to_charge(pod, &old, context.now).await {
            // Too many budgets are a server error, which must not rest on a stale pod either.
            Err(_) if !current.confirm().await? => return Ok(None),
            budget => budget?,
        };
        let mut options =
            DeleteOptions { uid: Some(object::uid(&old).to_owned()), ..options.clone() };
        if options.dry_run {
            return Ok(Some(Evicted::Begun(options, None)));
        }
        let mut new = old.clone();
        let mut states = Vec::new();
        if set_disruption_target(&mut new, context.now) {
            Self::validate_marked(pod, &new, &old)?;
            states.push(Some(&new));
        }
        pod.entry.status_warnings(&new).into_iter().for_each(|one| context.warnings.add(one));
        let deletion = plan(pod, &options, &new, context.now);
        let conditions = states.len();
        states.extend(deletion.states());
        if states.is_empty() {
            return Ok(current.confirm().await?.then_some(Evicted::Done(Deleted::Marked(old))));
        }
        let shared = budget.as_ref().map(|budget| SharedKey::Often(budget.key()));
        let writing = self.transact_shared(attempts, shared.as_slice(), async |view| {
            let mut all = self.transactions_for(pod, &stored, &states).await?;
            if let Some(budget) = &budget {
                all[0].side_writes.extend(self.disrupt(pod, budget, view, context.now).await?);
            }
            Ok((all, ()))
        });
        let (outcomes, ()) = Box::pin(writing).await?;
        let last = outcomes.iter().enumerate().rfind(|(_, one)| matches!(one, Written::Done(_)));
        let Some((position, &Written::Done(revision))) = last else { return Ok(None) };
        let deleted = deletion.done(new, revision);
        if position + 1 == outcomes.len() {
            return Ok(Some(Evicted::Done(deleted)));
        }
        options.resource_version = options.resource_version.map(|_| revision.to_string());
        Ok(Some(Evicted::Begun(options, (position >= conditions).then_some(deleted))))
    }

    /// Validates the new condition as a write of the pod's status.
    fn validate_marked(pod: &Target, new: &Object, old: &Object) -> Result<(), ApiError> {
        let status = Target { subresource: "status".into(), ..pod.clone() };
        let errors = Registry::validate_update(&status, new, old);
        if errors.is_empty() {
            return Ok(());
        }
        Err(ApiError::invalid(pod.entry.named_kind_of(new), &pod.name, &errors))
    }

    /// The status of the budget from which the pod needs a disruption, if any. Fails if that has none left.
    async fn budget_to_charge(
        &self,
        pod: &Target,
        found: &Object,
        now: Now,
    ) -> Result<Option<Target>, ApiError> {
        let entry = self.reader.catalog.entry("policy", "v1", "poddisruptionbudgets");
        let Some(entry) = entry.filter(|_| !is_free_to_go(found)) else { return Ok(None) };
        match self.budgets_of(entry, pod, found).await?.as_slice() {
            [] => Ok(None),
            [budget] if may_go_unhealthy(found, budget) => Ok(None),
            [budget] => {
                disrupted(&pod.name, budget, now, &self.reader.catalog.features)?;
                Ok(Some(Target {
                    entry: entry.clone(),
                    name: object::name(budget).into(),
                    namespace: pod.namespace.clone(),
                    subresource: "status".into(),
                }))
            }
            _ => {
                let reason = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.";
                Err(ApiError::internal(reason))
            }
        }
    }

    /// The write that takes one disruption from a budget, unless that has been deleted.
    async fn disrupt(
        &self,
        pod: &Target,
        budget: &Target,
        view: View<'_>,
        now: Now,
    ) -> Result<Option<SideWrite>, ApiError> {
        let Some((old, stored)) = view.find(self.reader.lister(), budget).await? else {
            return if view.is_current() { Ok(None) } else { Err(budget.not_found()) };
        };
        let new = disrupted(&pod.name, &old, now, &self.reader.catalog.features)?;
        Box::pin(self.update_beside(budget, new, &old, &stored, &server_context())).await.map(Some)
    }

    /// The budgets whose selectors select the pod.
    async fn budgets_of(
        &self,
        entry: &Entry,
        pod: &Target,
        found: &Object,
    ) -> Result<Vec<Object>, ApiError> {
        let directory = entry.directory(&pod.namespace);
        let directory = directory.as_bytes();
        let page = self.storage.range(directory, directory, 0, 0).await.map_err(storage_error)?;
        let nothing = Object::new();
        let labels = object::labels(found).unwrap_or(&nothing);
        let mut budgets = Vec::new();
        for item in page.items {
            let budget = self.reader.decode(entry, &item.load())?;
            let selector = object::at(&budget, &["spec", "selector"]).and_then(Value::as_object);
            if selector.is_some_and(|selector| selector_matches(selector, labels)) {
                budgets.push(budget);
            }
        }
        Ok(budgets)
    }
}

/// Evicting a pod that is not running or is already terminating is not a disruption.
fn is_free_to_go(pod: &Object) -> bool {
    let phase = object::text_at(pod, &["status", "phase"]);
    object::is_being_deleted(pod) || matches!(phase, "Succeeded" | "Failed" | "Pending")
}

/// An unready pod may be evicted if the policy allows it or enough pods are healthy.
fn may_go_unhealthy(pod: &Object, budget: &Object) -> bool {
    let conditions = object::list_at(pod, &["status", "conditions"]);
    let ready = conditions.iter().any(|one| one["type"] == "Ready" && one["status"] == "True");
    let number = |name: &str| object::integer_at(budget, &["status", name]);
    let enough =
        number("desiredHealthy") > 0 && number("currentHealthy") >= number("desiredHealthy");
    match object::text_at(budget, &["spec", "unhealthyPodEvictionPolicy"]) {
        _ if ready => false,
        "AlwaysAllow" => true,
        _ => enough,
    }
}

fn refused(message: String, retry_seconds: u32) -> ApiError {
    let error = ApiError::too_many_requests(VIOLATED, retry_seconds);
    let mut details = error.status().details.clone().unwrap_or_default();
    if retry_seconds == 0 {
        details.remove("retryAfterSeconds");
    }
    let cause = json!([{"reason": "DisruptionBudget", "message": message}]);
    details.insert("causes", cause);
    error.with_details(details)
}

fn invalid_budget(name: &str, reason: &str, cause: &str, features: &Features) -> ApiError {
    let error = ApiError::forbidden(BUDGET, name, reason);
    let mut details = error.status().details.clone().unwrap_or_default();
    if features.includes(mainstay_resources::changes::EVICTION_CAUSES) {
        let message =
            format!("The disruption budget {name} does not allow evicting pods currently: {cause}");
        details.insert("causes", json!([{"reason": "DisruptionBudget", "message": message}]));
    }
    error.with_details(details)
}

/// The budget after one more disruption.
fn disrupted(
    pod: &str,
    budget: &Object,
    now: Now,
    features: &Features,
) -> Result<Object, ApiError> {
    let name = object::name(budget);
    let number = |path: &[&str]| object::integer_at(budget, path);
    if number(&["status", "observedGeneration"]) < number(&["metadata", "generation"]) {
        let reason =
            format!("The disruption budget {name} is still being processed by the server.");
        return Err(refused(reason, PROCESSING_RETRY_SECONDS));
    }
    let allowed = number(&["status", "disruptionsAllowed"]);
    if allowed < 0 {
        let reason = "pdb disruptions allowed is negative";
        return Err(invalid_budget(name, reason, reason, features));
    }
    let under_way = object::at(budget, &["status", "disruptedPods"]).and_then(Value::as_object);
    if under_way.is_some_and(|pods| pods.len() > DISRUPTED_PODS) {
        let reason =
            "DisruptedPods map too big - too many evictions not confirmed by PDB controller";
        let cause = "too many pending evictions not confirmed by PDB controller";
        return Err(invalid_budget(name, reason, cause, features));
    }
    if allowed == 0 {
        return Err(refused(exhaustion_reason(budget), 0));
    }
    let mut new = budget.clone();
    let status = object::map_mut(&mut new, "status");
    status.insert("disruptionsAllowed", (allowed - 1).into());
    object::map_mut(status, "disruptedPods").insert(pod, now.seconds().into());
    if allowed == 1 {
        let mut condition = json!({"type": "DisruptionAllowed", "status": "False", "reason": "InsufficientPods", "message": ""});
        condition["observedGeneration"] = number(&["status", "observedGeneration"]).into();
        set_condition(status, condition, now);
    }
    Ok(new)
}

/// Explains why a budget allows no disruption.
fn exhaustion_reason(budget: &Object) -> String {
    let name = object::name(budget);
    let [desired, current] = ["desiredHealthy", "currentHealthy"]
        .map(|field| object::integer_at(budget, &["status", field]));
    let mut conditions = object::list_at(budget, &["status", "conditions"]).iter();
    let condition =
        conditions.find(|one| one["type"] == "DisruptionAllowed" && one["status"] == "False");
    let text = |field: &str| condition.and_then(|one| one[field].as_str()).unwrap_or("");
    let refusal = format!("The disruption budget {name} does not allow evicting pods currently");
    match (text("reason"), text("message")) {
        ("SyncFailed", message) if !message.is_empty() => {
            format!("{refusal} because it failed sync: {message}")
        }
        _ if current <= desired => format!(
            "The disruption budget {name} needs {desired} healthy pods and has {current} currently"
        ),
        (_, "") => refusal,
        (reason, message) => format!("{refusal} ({reason}): {message}"),
    }
}

fn check(pod: &Target, eviction: &Object) -> Result<(), ApiError> {
    const UNSAFE: &str = "ignoreStoreReadErrorWithClusterBreakingPotential";
    if object::name(eviction) != pod.name {
        return Err(ApiError::bad_request("name in URL does not match name in Eviction object"));
    }
    if object::at(eviction, &["deleteOptions", UNSAFE]) == Some(&Value::Bool(true)) {
        let reason = "can not be set for pod eviction, try after removing the option";
        let errors = [FieldError::invalid(format!("deleteOptions.{UNSAFE}"), true, reason)];
        return Err(ApiError::invalid(
            Named { group: "policy", kind: "Eviction" },
            &pod.name,
            &errors,
        ));
    }
    Ok(())
}

/// Records why the pod terminates, for Job failure policies. Returns whether that changed the pod.
fn set_disruption_target(pod: &mut Object, now: Now) -> bool {
    let condition = json!({
        "type": "DisruptionTarget", "status": "True", "lastProbeTime": null,
        "reason": "EvictionByEvictionAPI", "message": "Eviction API: evicting",
    });
    set_condition(object::map_mut(pod, "status"), condition, now)
}

/// Adds or replaces a condition, keeping its transition time unless its status changes. Returns whether
/// anything changed.
fn set_condition(status: &mut Object, mut condition: Value, now: Now) -> bool {
    let mut conditions = object::list(status, "conditions").to_vec();
    condition["lastTransitionTime"] = now.seconds().into();
    match conditions.iter_mut().find(|one| one["type"] == condition["type"]) {
        None => conditions.push(condition),
        Some(existing) => {
            if existing["status"] == condition["status"] {
                condition["lastTransitionTime"] = existing["lastTransitionTime"].clone();
            }
            if *existing == condition {
                return false;
            }
            *existing = condition;
        }
    }
    status.insert("conditions", conditions.into());
    true
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn pods_that_do_not_run_may_go() {
        for (status, expected) in [
            (json!({"phase": "Running"}), false),
            (json!({"phase": "Pending"}), true),
            (json!({"phase": "Failed"}), true),
        ] {
            assert_eq!(is_free_to_go(&into_object(json!({"status": status}))), expected);
        }
    }

    #[test]
    fn pods_that_are_not_ready_follow_the_policy() {
        let ready = json!({"status": {"conditions": [{"type": "Ready", "status": "True"}]}});
        let counts = json!({"desiredHealthy": 2, "currentHealthy": 2});
        for (pod, budget, expected) in [
            (ready, json!({"spec": {"unhealthyPodEvictionPolicy": "AlwaysAllow"}}), false),
            (json!({}), json!({"spec": {"unhealthyPodEvictionPolicy": "AlwaysAllow"}}), true),
            (json!({}), json!({"status": counts}), true),
            (json!({}), json!({"status": {"desiredHealthy": 2, "currentHealthy": 1}}), false),
        ] {
            assert_eq!(may_go_unhealthy(&into_object(pod), &into_object(budget)), expected);
        }
    }

    #[test]
    fn refusal_explains_the_budget() {
        let prefix = "The disruption budget b does not allow evicting pods currently";
        for (current, reason, message, expected) in [
            (1, "SyncFailed", "m", format!("{prefix} because it failed sync: m")),
            (
                1,
                "Other",
                "m",
                "The disruption budget b needs 2 healthy pods and has 1 currently".to_owned(),
            ),
            (3, "Other", "m", format!("{prefix} (Other): m")),
            (3, "Other", "", prefix.to_owned()),
        ] {
            let condition = json!({"type": "DisruptionAllowed", "status": "False", "reason": reason, "message": message});
            let status =
                json!({"desiredHealthy": 2, "currentHealthy": current, "conditions": [condition]});
            let budget = into_object(json!({"metadata": {"name": "b"}, "status": status}));
            assert_eq!(exhaustion_reason(&budget), expected);
        }
    }
}
