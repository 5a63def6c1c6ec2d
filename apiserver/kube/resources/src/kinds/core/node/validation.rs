//! Validation of Nodes.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::go_format;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::legacy;
use crate::Features;
use crate::changes::IMMUTABLE_FIELD_CAUSES;
use crate::kinds::networking;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, annotations, common, compute, scheduling};

/// Validates a new Node.
pub(crate) fn validate(node: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(node, "spec");
    node_annotations(node, &mut errors);
    scheduling::taints(&spec.child("taints").with_path("metadata.taints"), &mut errors);
    compute::node_resources(&FieldRef::of(node, "status"), &mut errors);
    let swap = FieldRef::of(node, "status").descend(&["nodeInfo", "swap", "capacity"]);
    if swap.is_set() {
        common::positive(&swap.with_path("metadata.nodeSwapStatus.capacity"), &mut errors);
    }
    declared_features(node, &mut errors);
    let ranges = spec.child("podCIDRs");
    for range in ranges.items() {
        addresses::lenient_range(&range, &mut errors, features);
    }
    let texts = ranges.texts();
    let wrong = texts.iter().enumerate().find(|(_, text)| networking::family(text).is_none());
    if let Some((index, text)) = wrong.filter(|_| texts.len() > 1) {
        let detail = format!(
            "invalid PodCIDRs. failed to check with dual stack with error:invalid CIDR[{index}]: <nil> (invalid CIDR address: {text})"
        );
        errors.push(FieldError::internal(ranges.path(), detail));
    }
    if let [first, second, ..] = texts[..]
        && (wrong.is_some()
            || ranges.len() > 2
            || networking::family(first) == networking::family(second))
    {
        errors.push(ranges.invalid("may specify no more than one CIDR for each IP family"));
    }
    errors
}

/// Validates an update of a Node.
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    node_annotations(new, &mut errors);
    compute::node_resources(&FieldRef::of(new, "status"), &mut errors);
    declared_features(new, &mut errors);
    let addresses = FieldRef::of(new, "status").child("addresses").items();
    let mut seen = HashSet::new();
    for address in &addresses {
        if !seen.insert(address.value()) {
            let formatted = go_format::text("core.NodeAddress", address.value());
            errors.push(FieldError::duplicate_raw(address.path(), &formatted, ""));
        }
    }
    let now = FieldRef::of(new, "spec");
    let before = FieldRef::of(old, "spec");
    let detail = "node updates may not change podCIDR except from \"\" to valid";
    let ranges = now.child("podCIDRs");
    let old_ranges = before.child("podCIDRs").texts();
    if !old_ranges.is_empty() && ranges.len() != old_ranges.len() {
        errors.push(ranges.forbidden(detail));
    } else if !old_ranges.is_empty() {
        for _ in ranges.texts().iter().zip(&old_ranges).filter(|(one, other)| one != other) {
            errors.push(ranges.forbidden(detail));
        }
    }
    let provider = now.child("providerID");
    let old_provider = before.child("providerID").text();
    if !old_provider.is_empty() && old_provider != provider.text() {
        errors.push(if features.includes(IMMUTABLE_FIELD_CAUSES) {
            let change = if provider.is_empty() { "cleared" } else { "modified" };
            provider.invalid_as(Value::Null, format!("field cannot be {change} once set"))
        } else {
            provider.forbidden("node updates may not change providerID except from \"\" to valid")
        });
    }
    legacy::configuration(new, &mut errors);
    scheduling::taints(&now.child("taints").with_path("metadata.taints"), &mut errors);
    let external = now.child("externalID");
    if external.text() != before.child("externalID").text() {
        errors.push(external.forbidden("may not be updated"));
    }
    errors
}

/// Validates the legacy annotations of a Node.
fn node_annotations(node: &Object, errors: &mut Errors) {
    const TAINTS: &str = "scheduler.alpha.kubernetes.io/taints";
    let annotations = FieldRef::of(node, "metadata").child("annotations");
    annotations::embedded_list(&annotations, TAINTS, scheduling::taints, errors);
    legacy::avoided_pods(&annotations, errors);
}

fn declared_features(node: &Object, errors: &mut Errors) {
    let status = FieldRef::of(node, "status");

    let features = status.child("declaredFeatures").items();
    for (index, feature) in features.iter().enumerate() {
        if let Some(detail) = feature_name_error(feature.text()) {
            errors.push(
                feature
                    .invalid_text(format!("invalid feature name {:?}: {detail}", feature.text())),
            );
        }
        match features.get(index + 1) {
            Some(next) if next.text() == feature.text() => errors.push(next.duplicate()),
            Some(next) if next.text() < feature.text() => {
                errors.push(next.invalid_text("list must be sorted alphabetically"))
            }
            _ => {}
        }
    }
}

fn feature_name_error(name: &str) -> Option<&'static str> {
    let is_word = |part: &str| {
        part.starts_with(|first: char| first.is_ascii_alphabetic())
            && part.bytes().all(|byte| byte.is_ascii_alphanumeric())
    };
    if name.len() > 253 {
        Some("must be no more than 253 characters")
    } else if name.starts_with(|first: char| first.is_ascii_uppercase())
        && name.split('/').all(is_word)
    {
        None
    } else {
        Some(
            "must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes",
        )
    }
}
