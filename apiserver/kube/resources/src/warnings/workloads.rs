//! Warnings that the kinds with a pod template share.

use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::templates;
use crate::validation::field_ref::FieldRef;

const POD_NAMES: &str = "metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended";

/// The warnings about a workload that names its pods after itself, and about its `spec.template`.
pub(crate) fn name_and_template(object: &Object, old: Option<&Object>) -> Vec<String> {
    let mut warnings = of_name(object, old);
    warnings.extend(of_template(object, old));
    warnings
}

pub(crate) fn of_name(object: &Object, old: Option<&Object>) -> Vec<String> {
    if old.is_some() {
        return Vec::new();
    }
    match names::dns_label(object::name(object)) {
        problems if problems.is_empty() => Vec::new(),
        problems => vec![format!("{POD_NAMES}: [{}]", problems.join(" "))],
    }
}

/// The warnings about `spec.template`.
pub(crate) fn of_template(object: &Object, old: Option<&Object>) -> Vec<String> {
    if_changed(object, old, || templates::template(&FieldRef::of(object, "spec").child("template")))
}

/// Warnings about the spec appear only for a new object or a new generation.
pub(crate) fn if_changed(
    object: &Object,
    old: Option<&Object>,
    warnings: impl FnOnce() -> Vec<String>,
) -> Vec<String> {
    let path = ["metadata", "generation"];
    let is_same = old.is_some_and(|old| object::at(old, &path) == object::at(object, &path));
    if is_same { Vec::new() } else { warnings() }
}
