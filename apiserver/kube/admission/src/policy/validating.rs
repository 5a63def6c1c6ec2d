//! Runs validating policies.

use std::collections::BTreeMap;

use crate::limits::AUDITED_POLICY_FAILURES;
use mainstay_json::json;
use mainstay_machinery::status::ApiError;
use mainstay_resources::changes::ALL_AUDITED_FAILURES;
use mainstay_runtime::timer;

use super::definition::{Action, Binding, Bound, Policy};
use super::evaluation::{Annotation, Decision, evaluate};
use super::metrics;
use super::params::{self, PolicyMatch};
use crate::extension::activation::Inputs;
use crate::extension::attributes::{AdmissionRequest, Objects};
use crate::extension::json_in_order;

/// The maximum length of an audit annotation, in bytes.
const ANNOTATION_BYTES: usize = 10 * 1024;

/// A reason to reject the request.
struct Denial {
    /// Begins with the names of the policy and binding.
    message: String,
    reason: String,
}

/// The failed validations of a request.
#[derive(Default)]
struct Failures {
    denials: Vec<Denial>,
    /// The items of the audit annotation, as JSON.
    audited: Vec<String>,
}

/// Evaluates all policies against a request.
pub async fn run(
    policies: &[Bound],
    request: &AdmissionRequest<'_>,
    objects: Objects<'_>,
) -> Result<(), ApiError> {
    let mut failures = Failures::default();
    for bound in policies {
        run_policy(bound, request, objects, &mut failures).await?;
    }
    if !failures.audited.is_empty() {
        let key = "validation.policy.admission.k8s.io/validation_failure";
        request.notes.annotate(key, format!("[{}]", failures.audited.join(",")));
    }
    match failures.denials.into_iter().next() {
        Some(denial) => Err(rejection(request, objects, &denial)),
        None => Ok(()),
    }
}

async fn run_policy(
    bound: &Bound,
    request: &AdmissionRequest<'_>,
    objects: Objects<'_>,
    failures: &mut Failures,
) -> Result<(), ApiError> {
    let policy = &*bound.policy;
    let Some(entry) = policy.matching.entry(request) else { return Ok(()) };
    let source = match params::match_policy(policy, request, objects).await {
        Ok(PolicyMatch::Matched(source)) => source,
        Ok(PolicyMatch::Unmatched) => return Ok(()),
        Err(message_text) => {
            misconfigured(policy, None, &message_text, failures);
            return Ok(());
        }
    };
    let mut versioned = None;
    let mut annotations: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for binding in bound.bindings.iter() {
        let params = match params::of_binding(binding, request, objects, source.as_ref()).await {
            Ok(params) if params.is_empty() => continue,
            Ok(params) => params,
            Err(message_text) => {
                misconfigured(policy, Some(binding), &message_text, failures);
                continue;
            }
        };
        if versioned.is_none() {
            match request.to_version(&entry, objects).await {
                Ok(converted) => versioned = Some(converted),
                Err(error) => {
                    let message_text = format!(
                        "failed to configure binding: failed to convert object version: {error}"
                    );
                    misconfigured(policy, Some(binding), &message_text, failures);
                }
            }
        }
        let Some(versioned) = &versioned else { continue };
        let namespace = request.namespace_object().await?;
        let compiled = policy.compiled().await;
        let policy = compiled.as_deref().unwrap_or(policy);
        for param in &params {
            let inputs = Inputs::new(request, versioned, namespace.as_deref(), param.as_ref());
            let begun_us = timer::monotonic_us();
            let results = inputs.compute(request, policy, evaluate).await;
            let took_us = timer::monotonic_us().saturating_sub(begun_us);
            for (index, decision) in results.decisions.into_iter().enumerate() {
                if let Decision::Denied { message, reason } = decision {
                    let error_type =
                        metrics::error_type(reason.is_empty().then_some(message.as_str()));
                    for action in &binding.actions {
                        let action = action.name().to_lowercase();
                        metrics::validation(policy, binding, error_type, &action, took_us);
                    }
                    act(policy, binding, request, index, message, reason, failures);
                }
            }
            for (key, annotation) in results.annotations {
                match annotation {
                    Annotation::Nothing => {}
                    Annotation::Value(value) => {
                        let known = annotations.entry(key).or_default();
                        let value = truncate(value);
                        if !known.contains(&value) {
                            known.push(value);
                        }
                    }
                    Annotation::Failed(message_text) => {
                        misconfigured(policy, Some(binding), &message_text, failures)
                    }
                }
            }
        }
    }
    for (key, values) in annotations {
        request.notes.annotate(format!("{}/{key}", policy.name), values.join(", "));
    }
    Ok(())
}

/// Applies the failure policy to a misconfigured policy or binding.
fn misconfigured(
    policy: &Policy,
    binding: Option<&Binding>,
    message_text: &str,
    failures: &mut Failures,
) {
    if !policy.fails_open {
        let message = denied_by(policy, binding, message_text);
        failures.denials.push(Denial { message, reason: String::new() });
    }
}

fn denied_by(policy: &Policy, binding: Option<&Binding>, message_text: &str) -> String {
    let name = &policy.name;
    match binding {
        Some(binding) => format!(
            "ValidatingAdmissionPolicy '{name}' with binding '{}' denied request: {message_text}",
            binding.name
        ),
        None => format!("ValidatingAdmissionPolicy '{name}' denied request: {message_text}"),
    }
}

/// Takes the binding's validation actions for a failed validation.
fn act(
    policy: &Policy,
    binding: &Binding,
    request: &AdmissionRequest<'_>,
    index: usize,
    message_text: String,
    reason: String,
    failures: &mut Failures,
) {
    for action in &binding.actions {
        match action {
            Action::Deny => failures.denials.push(Denial {
                message: denied_by(policy, Some(binding), &message_text),
                reason: reason.clone(),
            }),
            Action::Warn => request.notes.add(format!(
                "Validation failed for ValidatingAdmissionPolicy '{}' with binding '{}': {message_text}",
                policy.name, binding.name
            )),
            Action::Audit => {
                let actions: Vec<&str> = binding.actions.iter().map(|action| action.name()).collect();
                let failure = json_in_order(&[
                    ("message", json!(message_text)),
                    ("policy", json!(policy.name)),
                    ("binding", json!(binding.name)),
                    ("expressionIndex", json!(index)),
                    ("validationActions", json!(actions)),
                ]);
                let most = if request.target.entry.features.includes(ALL_AUDITED_FAILURES) { AUDITED_POLICY_FAILURES } else { 1 };
                if failures.audited.len() < most {
                    failures.audited.push(failure);
                }
            }
        }
    }
}

fn truncate(mut value: String) -> String {
    let mut end = value.len().min(ANNOTATION_BYTES);
    while !value.is_char_boundary(end) {
        end -= 1;
    }
    value.truncate(end);
    value
}

fn rejection(request: &AdmissionRequest<'_>, objects: Objects<'_>, denial: &Denial) -> ApiError {
    let name = request.display_name(objects.new);
    let reason = if denial.reason.is_empty() { "Invalid" } else { denial.reason.as_str() };
    let code = match reason {
        "Forbidden" => 403,
        "Unauthorized" => 401,
        "RequestEntityTooLarge" => 413,
        _ => 422,
    };
    let error = ApiError::forbidden(request.target.resource(), &name, &denial.message);
    let mut details = error.status().details.clone().unwrap_or_default();
    details.insert("causes", json!([{"message": denial.message}]));
    let message = error.status().message.clone();
    ApiError::with_reason(code, reason.to_owned(), message).with_details(details)
}
