//! Metrics of authorizers and of impersonation, with kube-apiserver's names.

use mainstay_net::metrics::{Counter, Histogram, REGISTRY};
use mainstay_runtime::timer;

use super::authorizers::{Authorizer, Verdict};

const IMPERSONATION_BUCKETS: &[f64] = &[
    0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048, 4.096,
    8.192, 16.384,
];

static DECISIONS: Counter<3> = Counter::new(
    &REGISTRY,
    "apiserver_authorization_decisions_total",
    "Decisions that ended the chain, by authorizer.",
    &["decision", "name", "type"],
);
pub(super) static EXCLUSIONS: Counter<2> = Counter::new(
    &REGISTRY,
    "apiserver_authorization_match_condition_exclusions_total",
    "Requests for which a match condition skipped a webhook.",
    &["name", "type"],
);
pub(super) static CONDITION_ERRORS: Counter<2> = Counter::new(
    &REGISTRY,
    "apiserver_authorization_match_condition_evaluation_errors_total",
    "Requests for which a webhook's match conditions could not be evaluated.",
    &["name", "type"],
);
static ATTEMPTS: Counter<2> = Counter::new(
    &REGISTRY,
    "apiserver_impersonation_attempts_total",
    "Requests that impersonate, by the mode that allowed them.",
    &["decision", "mode"],
);
static ATTEMPT_DURATION: Histogram<2> = Histogram::new(
    &REGISTRY,
    "apiserver_impersonation_attempts_duration_seconds",
    "Seconds that it took to authorize an impersonation.",
    &["decision", "mode"],
    IMPERSONATION_BUCKETS,
);
static CHECKS: Counter<2> = Counter::new(
    &REGISTRY,
    "apiserver_impersonation_authorization_attempts_total",
    "Authorization checks that impersonations needed.",
    &["decision", "mode"],
);
static CHECK_DURATION: Histogram<2> = Histogram::new(
    &REGISTRY,
    "apiserver_impersonation_authorization_attempts_duration_seconds",
    "Seconds that one authorization check of an impersonation took.",
    &["decision", "mode"],
    IMPERSONATION_BUCKETS,
);

fn decision(is_allowed: bool) -> &'static str {
    if is_allowed { "allowed" } else { "denied" }
}

fn seconds_since(begun_us: u64) -> f64 {
    timer::monotonic_us().saturating_sub(begun_us) as f64 / 1e6
}

pub(super) fn decided(authorizer: &Authorizer, verdict: Verdict) {
    let (name, kind) = authorizer.name_and_type();
    DECISIONS.add([decision(verdict == Verdict::Allow), name, kind], 1);
}

/// Records a request that impersonates, with the mode that allowed it, if any.
pub(super) fn impersonated(mode: Option<&str>, begun_us: u64) {
    let labels = [decision(mode.is_some()), mode.unwrap_or("")];
    ATTEMPTS.add(labels, 1);
    ATTEMPT_DURATION.observe(labels, seconds_since(begun_us));
}

pub(super) fn checked_impersonation(mode: &str, is_allowed: bool, begun_us: u64) {
    let labels = [decision(is_allowed), mode];
    CHECKS.add(labels, 1);
    CHECK_DURATION.observe(labels, seconds_since(begun_us));
}
