//! Validation that the kinds with a selector and a pod template share.

use mainstay_machinery::object::Object;

use super::field_ref::{Errors, FieldRef};
use super::{common, pod_spec, selectors};
use crate::Features;

pub(crate) const SELECTOR: &str = "metav1.LabelSelector";
pub(crate) const NO_MATCH: &str = "`selector` does not match template `labels`";
pub(crate) const REPLICA_COUNTS: Counts = Counts {
    fields: &[
        "replicas",
        "fullyLabeledReplicas",
        "readyReplicas",
        "availableReplicas",
        "observedGeneration",
        "terminatingReplicas",
    ],
    parts: &["fullyLabeledReplicas", "readyReplicas", "availableReplicas"],
    ready: "readyReplicas",
};

/// Requires a valid, non-empty selector.
pub(crate) fn selector(spec: &FieldRef<'_>, kind: &str, errors: &mut Errors) {
    let field = spec.child("selector");
    if !field.is_set() {
        errors.push(field.required(""));
        return;
    }
    selectors::label_selector(&field, errors);
    if selectors::selects_everything(&field) {
        let detail = format!("empty selector is invalid for {kind}");
        errors.push(field.invalid_struct(SELECTOR, detail));
    }
}

/// Validates the template, which the selector must match.
pub(crate) fn template(spec: &FieldRef<'_>, kind: &str, errors: &mut Errors, features: &Features) {
    let selector = spec.child("selector");
    if selectors::is_invalid(&selector) {
        errors.push(selector.invalid_struct(SELECTOR, "invalid label selector"));
        return;
    }
    let field = spec.child("template");
    matching_labels(&selector, &field, errors);
    pod_spec::template(&field, errors, features);
    pod_spec::restarted(&field.child("spec"), kind, errors);
}

/// Requires a valid selector to match the template's labels.
pub(crate) fn matching_labels(
    selector: &FieldRef<'_>,
    template: &FieldRef<'_>,
    errors: &mut Errors,
) {
    let everything = selector.is_set() && selectors::selects_everything(selector);
    if !everything && !selectors::matches(selector, &pod_spec::labels_of_template(template)) {
        let field = template.descend(&["metadata", "labels"]);
        errors.push(field.invalid_as(pod_spec::shown_labels(template), NO_MATCH));
    }
}

pub(crate) fn selector_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let selector = |object| FieldRef::of(object, "spec").child("selector");
    let kind = "?metav1.LabelSelector";
    common::immutable_formatted(kind, &selector(new), &selector(old), &mut errors);
    errors
}

/// The counters in a workload's status, in the order of validation.
pub(crate) struct Counts {
    pub(crate) fields: &'static [&'static str],
    /// The counters that cannot exceed `replicas`.
    pub(crate) parts: &'static [&'static str],
    /// How errors name the upper bound of `availableReplicas`. Empty if there is none.
    pub(crate) ready: &'static str,
}

/// Counters must be non-negative and within their totals.
pub(crate) fn status(new: &Object, old: &Object, counts: &Counts) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(new, "status");
    let count = |name: &str| status.child(name).number_or_zero();
    for field in counts.fields {
        common::non_negative(&status.child(field), &mut errors);
    }
    for field in counts.parts.iter().filter(|field| count(field) > count("replicas")) {
        let detail = "cannot be greater than status.replicas";
        errors.push(status.child(field).invalid_number(detail));
    }
    if !counts.ready.is_empty() && count("availableReplicas") > count("readyReplicas") {
        let detail = format!("cannot be greater than {}", counts.ready);
        errors.push(status.child("availableReplicas").invalid_number(detail));
    }
    let before = FieldRef::of(old, "status").child("collisionCount").number();
    // Removing the count, even a zero, is a decrement.
    if status.child("collisionCount").number() < before {
        errors.push(status.child("collisionCount").invalid_number("cannot be decremented"));
    }
    errors
}
