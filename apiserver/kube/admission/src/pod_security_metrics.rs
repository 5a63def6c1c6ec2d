//! Metrics of the PodSecurity plugin, with kube-apiserver's names.

use std::borrow::Cow;
use std::sync::Once;

use mainstay_net::metrics::{Counter, REGISTRY};
use mainstay_podsecurity::{Level, LevelVersion, Version};
use mainstay_runtime::context::ServerLocal;

use super::attempt::{WriteRequest, is_pod};

static EVALUATIONS: Counter<7> = Counter::new(
    &REGISTRY,
    "pod_security_evaluations_total",
    "Evaluations of the enforced level, and violations of the audited and warned ones.",
    &[
        "decision",
        "mode",
        "policy_level",
        "policy_version",
        "request_operation",
        "resource",
        "subresource",
    ],
);
static EXEMPTIONS: Counter<3> = Counter::new(
    &REGISTRY,
    "pod_security_exemptions_total",
    "Requests that the configuration exempts.",
    &["request_operation", "resource", "subresource"],
);
static ERRORS: Counter<4> = Counter::new(
    &REGISTRY,
    "pod_security_errors_total",
    "Requests whose namespace is missing (fatal) or has invalid labels.",
    &["fatal", "request_operation", "resource", "subresource"],
);

fn labels(request: WriteRequest<'_>) -> [&str; 3] {
    [
        if request.old.is_some() { "update" } else { "create" },
        if is_pod(request.target) { "pod" } else { "controller" },
        request.target.subresource.as_str(),
    ]
}

pub(super) fn evaluated(request: WriteRequest<'_>, mode: &str, policy: LevelVersion, passes: bool) {
    // An alert on the rate of exemptions needs a series before the first one.
    static FIRST: ServerLocal<Once> = ServerLocal::new(Once::new);
    FIRST.with(|first| first.call_once(|| EXEMPTIONS.add(["create", "pod", ""], 0)));
    let newest = request.lister.catalog().gates.release().minor();
    let version: Cow<'_, str> = match (policy.level, policy.version) {
        (Level::Privileged, _) | (_, Version::Latest) => "latest".into(),
        // Users choose the number, so it must not make series without end.
        (_, version) if version > Version::Minor(newest.into()) => "future".into(),
        (_, version) => version.to_string().into(),
    };
    let level = match policy.level {
        Level::Privileged => "privileged",
        Level::Baseline => "baseline",
        Level::Restricted => "restricted",
    };
    let decision = if passes { "allow" } else { "deny" };
    let [operation, resource, subresource] = labels(request);
    EVALUATIONS.add([decision, mode, level, &version, operation, resource, subresource], 1);
}

pub(super) fn exempted(request: WriteRequest<'_>) {
    EXEMPTIONS.add(labels(request), 1);
}

pub(super) fn failed(request: WriteRequest<'_>, is_fatal: bool) {
    let [operation, resource, subresource] = labels(request);
    ERRORS.add([if is_fatal { "true" } else { "false" }, operation, resource, subresource], 1);
}
