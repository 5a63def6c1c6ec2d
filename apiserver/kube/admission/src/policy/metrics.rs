//! Metrics of policy evaluations, with kube-apiserver's names.

use mainstay_net::metrics::{Counter, Histogram, REGISTRY};

use super::definition::{Binding, Policy};

const BUCKETS: &[f64] = &[0.000_000_5, 0.001, 0.01, 0.1, 1.0];
const VALIDATION_LABELS: &[&str; 4] =
    &["policy", "policy_binding", "error_type", "enforcement_action"];
const MUTATION_LABELS: &[&str; 3] = &["policy", "policy_binding", "error_type"];

static VALIDATIONS: Counter<4> = Counter::new(
    &REGISTRY,
    "apiserver_validating_admission_policy_check_total",
    "Validations that failed, by the action taken.",
    VALIDATION_LABELS,
);
static VALIDATION_DURATION: Histogram<4> = Histogram::new(
    &REGISTRY,
    "apiserver_validating_admission_policy_check_duration_seconds",
    "Seconds that the policy of a failed validation took.",
    VALIDATION_LABELS,
    BUCKETS,
);
static MUTATIONS: Counter<3> = Counter::new(
    &REGISTRY,
    "apiserver_mutating_admission_policy_check_total",
    "Mutations that were evaluated.",
    MUTATION_LABELS,
);
static MUTATION_DURATION: Histogram<3> = Histogram::new(
    &REGISTRY,
    "apiserver_mutating_admission_policy_check_duration_seconds",
    "Seconds that mutations took.",
    MUTATION_LABELS,
    BUCKETS,
);

/// The `error_type` of an evaluation that failed with this message, if any.
pub(super) fn error_type(error: Option<&str>) -> &'static str {
    match error {
        None => "no_error",
        Some(message) if message.starts_with("compilation") => "compile_error",
        Some(message) if message.contains("running out of cost budget") => "out_of_budget",
        Some(_) => "invalid_error",
    }
}

pub(super) fn validation(
    policy: &Policy,
    binding: &Binding,
    error_type: &str,
    action: &str,
    took_us: u64,
) {
    let labels = [policy.name.as_str(), binding.name.as_str(), error_type, action];
    VALIDATIONS.add(labels, 1);
    VALIDATION_DURATION.observe(labels, took_us as f64 / 1e6);
}

pub(super) fn mutation(policy: &Policy, binding: &Binding, error_type: &str, took_us: u64) {
    let labels = [policy.name.as_str(), binding.name.as_str(), error_type];
    MUTATIONS.add(labels, 1);
    MUTATION_DURATION.observe(labels, took_us as f64 / 1e6);
}
