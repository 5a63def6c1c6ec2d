//! Runs mutating policies in order. Each sees the result of the previous one.

use std::rc::Rc;

use mainstay_json::json;
use mainstay_kube_base::catalog::Entry;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, quoted};
use mainstay_runtime::timer;

use super::definition::{Binding, Bound, Policy};
use super::metrics;
use super::mutation::{MutationError, change};
use super::params::{self, PolicyMatch};
use crate::extension::activation::{Inputs, can_be_ignored};
use crate::extension::attributes::{AdmissionRequest, Objects};
use crate::extension::reinvocation::Rounds;

/// One policy with one binding and one parameter object.
struct Invocation<'a> {
    policy: &'a Policy,
    binding: &'a Binding,
    /// The version of the resource that the policy matched.
    entry: Rc<Entry>,
    param: Option<Object>,
}

impl Invocation<'_> {
    fn id(&self) -> String {
        let param = self.param.as_ref();
        let namespace = param.map_or("", object::namespace);
        let name = param.map_or("", object::name);
        format!("{}/{}/{namespace}/{name}", self.policy.name, self.binding.name)
    }
}

/// Runs all matching policies. Returns whether the object changed.
pub async fn run(
    policies: &[Bound],
    request: &AdmissionRequest<'_>,
    object: &mut Option<Object>,
    old: Option<&Object>,
    rounds: &mut Rounds,
) -> Result<bool, ApiError> {
    // A delete has no object to mutate.
    if policies.is_empty() || object.is_none() {
        return Ok(false);
    }
    let mut failures = Vec::new();
    let objects = Objects { new: object.as_ref(), old };
    let invocations = invocations(policies, request, objects, &mut failures).await;
    let mut has_changed = false;
    if !invocations.is_empty() {
        if rounds.is_second {
            rounds.policies.begin_second(object.as_ref());
        }
        for invocation in &invocations {
            has_changed |= invoke(invocation, request, object, old, rounds, &mut failures).await?;
        }
        rounds.policies.end(object.as_ref());
    }
    if failures.is_empty() {
        Ok(has_changed)
    } else {
        Err(rejection(request, object.as_ref(), &failures))
    }
}

/// A policy's failure.
struct Failure {
    message: String,
    /// The Status reason; `Forbidden` by default.
    reason: &'static str,
}

fn failed(
    policy: &Policy,
    binding: Option<&Binding>,
    cause: &str,
    reason: &'static str,
    failures: &mut Vec<Failure>,
) {
    if policy.fails_open && can_be_ignored(cause) {
        return;
    }
    let name = &policy.name;
    let message = match binding {
        Some(binding) => {
            format!("policy '{name}' with binding '{}' denied request: {cause}", binding.name)
        }
        None => format!("policy {} denied request: {cause}", quoted(name)),
    };
    failures.push(Failure { message, reason });
}

async fn invocations<'a>(
    policies: &'a [Bound],
    request: &AdmissionRequest<'_>,
    objects: Objects<'_>,
    failures: &mut Vec<Failure>,
) -> Vec<Invocation<'a>> {
    let mut found = Vec::new();
    for Bound { policy, bindings } in policies {
        let Some(entry) = policy.matching.entry(request) else { continue };
        let source = match params::match_policy(policy, request, objects).await {
            Ok(PolicyMatch::Matched(source)) => source,
            Ok(PolicyMatch::Unmatched) => continue,
            Err(message) => {
                failed(policy, None, &message, "Forbidden", failures);
                continue;
            }
        };
        for binding in bindings.iter() {
            match params::of_binding(binding, request, objects, source.as_ref()).await {
                Ok(params) => found.extend(params.into_iter().map(|param| Invocation {
                    policy,
                    binding,
                    entry: entry.clone(),
                    param,
                })),
                Err(message) => failed(policy, Some(binding), &message, "Forbidden", failures),
            }
        }
    }
    found
}

async fn invoke(
    invocation: &Invocation<'_>,
    request: &AdmissionRequest<'_>,
    object: &mut Option<Object>,
    old: Option<&Object>,
    rounds: &mut Rounds,
    failures: &mut Vec<Failure>,
) -> Result<bool, ApiError> {
    let Invocation { policy, binding, entry, param } = invocation;
    let compiled = policy.compiled().await;
    let policy = compiled.as_deref().unwrap_or(policy);
    let mut versioned = request.to_version(entry, Objects { new: object.as_ref(), old }).await?;
    let namespace = request.namespace_object().await?;
    let inputs = Inputs::new(request, &versioned, namespace.as_deref(), param.as_ref());
    let matching = inputs.compute(request, policy, |policy, inputs| {
        policy.conditions.hold(inputs, &policy.variables)
    });
    match matching.await {
        Ok(true) => {}
        Ok(false) => return Ok(false),
        Err(message) => {
            failed(policy, Some(binding), &message, "Invalid", failures);
            return Ok(false);
        }
    }
    if rounds.is_second && !rounds.policies.is_due(&invocation.id()) {
        return Ok(false);
    }
    let mut has_changed = false;
    for index in 0..policy.mutations.len() {
        let inputs = Inputs::new(request, &versioned, namespace.as_deref(), param.as_ref());
        let begun_us = timer::monotonic_us();
        let result = change(policy, index, &inputs, request, entry).await;
        let error_type = metrics::error_type(result.as_ref().err().map(|error| match error {
            MutationError::Failed(message) => message.as_str(),
            MutationError::Rejected(error) => error.status().message.as_str(),
        }));
        metrics::mutation(
            policy,
            binding,
            error_type,
            timer::monotonic_us().saturating_sub(begun_us),
        );
        match result {
            Ok(Some(changed)) => {
                versioned.new = Some(changed);
                has_changed = true;
            }
            Ok(None) => {}
            Err(MutationError::Failed(message)) => {
                failed(policy, Some(binding), &message, "Invalid", failures)
            }
            Err(MutationError::Rejected(error)) => return Err(error),
        }
    }
    if has_changed && let Some(changed) = versioned.new {
        *object = Some(request.convert(entry, &request.target.entry, changed).await?);
        rounds.policies.changed();
        rounds.wants_second = true;
    }
    if policy.is_reinvoked {
        rounds.policies.called(invocation.id());
    }
    Ok(has_changed)
}

fn rejection(
    request: &AdmissionRequest<'_>,
    object: Option<&Object>,
    failures: &[Failure],
) -> ApiError {
    let name = request.display_name(object);
    let error = ApiError::forbidden(request.target.resource(), &name, "");
    let mut details = error.status().details.clone().unwrap_or_default();
    let causes: Vec<_> =
        failures.iter().map(|failure| json!({"message": failure.message})).collect();
    details.insert("causes", causes.into());
    let message = failures[0].message.clone();
    let reason = failures[0].reason.to_owned();
    ApiError::with_reason(403, reason, message).with_details(details)
}
