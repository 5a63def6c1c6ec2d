//! Validation of Nodes, Namespaces, RuntimeClasses, PriorityClasses, PodDisruptionBudgets and
//! Leases.

use std::collections::HashSet;

use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names, object};

use super::field_ref::{Errors, FieldRef};
use super::{addresses, common, compute, networking, scheduling, selectors};
use crate::changes;

const MAX_PRIORITY: i64 = 1_000_000_000;
const SYSTEM: &str = "system-";
/// The built-in PriorityClasses and their values.
const SYSTEM_CLASSES: [(&str, i64); 2] =
    [("system-node-critical", 2_000_001_000), ("system-cluster-critical", 2_000_000_000)];

/// Validates a new Node.
pub fn new_node(node: &Object) -> Errors {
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
        addresses::lenient_range(&range, &mut errors);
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
pub fn node_change(new: &Object, old: &Object) -> Errors {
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
    let (now, before) = (FieldRef::of(new, "spec"), FieldRef::of(old, "spec"));
    let detail = "node updates may not change podCIDR except from \"\" to valid";
    let (ranges, old_ranges) = (now.child("podCIDRs"), before.child("podCIDRs").texts());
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
        let detail = "node updates may not change providerID except from \"\" to valid";
        errors.push(provider.forbidden(detail));
    }
    super::node_legacy::configuration(new, &mut errors);
    scheduling::taints(&now.child("taints").with_path("metadata.taints"), &mut errors);
    let external = now.child("externalID");
    if external.text() != before.child("externalID").text() {
        errors.push(external.forbidden("may not be updated"));
    }
    errors
}

/// Validates the finalizers of a Namespace.
pub fn namespace(namespace: &Object) -> Errors {
    let mut errors = Errors::new();
    let list = FieldRef::of(namespace, "spec").child("finalizers");
    for finalizer in list.items().iter().map(|one| one.with_path(list.path())) {
        namespace_finalizer(&finalizer, &mut errors);
    }
    errors
}

/// Validates an update through `/finalize`.
pub(super) fn finalized_namespace(namespace: &Object) -> Errors {
    let mut errors = Errors::new();
    for finalizer in FieldRef::of(namespace, "spec").child("finalizers").items() {
        namespace_finalizer(&finalizer, &mut errors);
    }
    errors
}

fn namespace_finalizer(finalizer: &FieldRef<'_>, errors: &mut Errors) {
    const OWN: [&str; 3] = ["kubernetes", "orphan", "foregroundDeletion"];
    common::named(finalizer, names::qualified_name, errors);
    if !finalizer.text().contains('/') && !OWN.contains(&finalizer.text()) {
        let detail = "name is neither a standard finalizer name nor is it fully qualified";
        errors.push(finalizer.invalid_text(detail));
    }
}

pub fn runtime_class(class: &Object) -> Errors {
    let mut errors = Errors::new();
    let (handler, is_declarative) =
        (FieldRef::of(class, "handler"), changes::DECLARATIVE_ERRORS.applies());
    match is_declarative {
        true => common::required_name(&handler, names::dns_label, &mut errors),
        false => common::named(&handler, names::dns_label, &mut errors),
    }
    let fixed = FieldRef::of(class, "overhead").child("podFixed");
    compute::overhead(&fixed, "overhead", &mut errors);
    let class_scheduling = FieldRef::of(class, "scheduling");
    selectors::labels(&class_scheduling.child("nodeSelector"), &mut errors);
    let list = class_scheduling.child("tolerations");
    match is_declarative {
        true => scheduling::tolerations(&list, &mut errors),
        false => scheduling::tolerations(
            &list.with_path(format!("{}.tolerations", list.path())),
            &mut errors,
        ),
    }
    let mut seen = HashSet::new();
    for toleration in list.items() {
        if !seen.insert(scheduling::toleration_identity(&toleration)) {
            let formatted = go_format::text("core.Toleration", toleration.value());
            errors.push(FieldError::duplicate_raw(toleration.path(), &formatted, ""));
        }
    }
    errors
}

pub fn priority_class(class: &Object) -> Errors {
    let mut errors = Errors::new();
    let (name, value) = (object::name(class), FieldRef::of(class, "value"));
    if name.starts_with(SYSTEM) {
        if let Err(error) = known_class(name, value.number_or_zero(), class) {
            let detail = format!(
                "priority class names with '{SYSTEM}' prefix are reserved for system use only. error: {error}"
            );
            errors.push(FieldError::forbidden("metadata.name", detail));
        }
    } else if value.number_or_zero() > MAX_PRIORITY {
        let detail = format!("maximum allowed value of a user defined priority is {MAX_PRIORITY}");
        errors.push(value.forbidden(detail));
    }
    let policy = FieldRef::of(class, "preemptionPolicy");
    if policy.is_set() {
        common::one_of(&policy, &["PreemptLowerPriority", "Never"], &mut errors);
    }
    errors
}

fn known_class(name: &str, value: i64, class: &Object) -> Result<(), String> {
    let Some((_, expected)) = SYSTEM_CLASSES.iter().find(|(own, _)| *own == name) else {
        return Err(format!("{name} is not a known system priority class"));
    };
    if value != *expected {
        return Err(format!("value of {name} PriorityClass must be {expected}"));
    }
    if FieldRef::of(class, "globalDefault").is_true() {
        return Err(format!("globalDefault of {name} PriorityClass must be false"));
    }
    Ok(())
}

pub fn priority_class_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let value = |class| FieldRef::of(class, "value").number_or_zero();
    if value(new) != value(old) {
        errors.push(FieldRef::of(new, "value").forbidden("may not be changed in an update."));
    }
    let policy = |class| FieldRef::of(class, "preemptionPolicy");
    common::immutable(&policy(new), &policy(old), &mut errors);
    errors
}

pub fn disruption_budget(budget: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(budget, "spec");
    let fields = ["minAvailable", "maxUnavailable"].map(|name| spec.child(name));
    if fields.iter().all(FieldRef::is_set) {
        let detail = "minAvailable and maxUnavailable cannot be both set";
        errors.push(spec.invalid_struct("policy.PodDisruptionBudgetSpec", detail));
    }
    for amount in fields.iter().filter(|amount| amount.is_set()) {
        common::amount_or_percentage(amount, &mut errors);
        common::at_most_100_percent(amount, &mut errors);
    }
    selectors::label_selector(&spec.child("selector"), &mut errors);
    let policy = spec.child("unhealthyPodEvictionPolicy");
    common::one_of_if_set(&policy, &["AlwaysAllow", "IfHealthyBudget"], &mut errors);
    errors
}

pub fn lease(lease: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(lease, "spec");
    let duration = spec.child("leaseDurationSeconds");
    if duration.number().is_some_and(|seconds| seconds <= 0) {
        errors.push(duration.invalid("must be greater than 0"));
    }
    common::non_negative(&spec.child("leaseTransitions"), &mut errors);
    let (strategy, holder) = (spec.child("strategy"), spec.child("preferredHolder"));
    if strategy.is_set() {
        lease_strategy(&strategy, &mut errors);
    }
    if !holder.is_empty() && strategy.is_empty() {
        errors.push(holder.forbidden("may only be specified if `strategy` is defined"));
    }
    errors
}

/// Requires the built-in strategy or a domain-prefixed name.
fn lease_strategy(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.text().contains('/') {
        common::named(field, names::qualified_name, errors);
    } else {
        common::listed(field, &["OldestEmulationVersion"], errors);
    }
}

/// Validates the legacy annotations of a Node.
fn node_annotations(node: &Object, errors: &mut Errors) {
    const TAINTS: &str = "scheduler.alpha.kubernetes.io/taints";
    let annotations = FieldRef::of(node, "metadata").child("annotations");
    super::annotations::embedded_list(&annotations, TAINTS, scheduling::taints, errors);
    super::node_legacy::avoided_pods(&annotations, errors);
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

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn cluster_resources_are_checked() {
        type Rule = fn(&Object) -> Errors;
        let cases: Vec<(Rule, Value, &[&str])> = vec![
            (
                new_node,
                json!({"spec": {"podCIDRs": ["10.0.0.0/24", "10.0.1.0/24"]}}),
                &["spec.podCIDRs"],
            ),
            (
                new_node,
                json!({"spec": {"taints": [{"key": "a", "effect": "X"}]}}),
                &["metadata.taints[0].effect"],
            ),
            (runtime_class, json!({"handler": "A"}), &["handler"]),
            (
                runtime_class,
                json!({"handler": "h", "overhead": {"podFixed": {"x": "1"}}}),
                &["overhead.limits[x]", "overhead.limits[x]"],
            ),
            (
                priority_class,
                json!({"metadata": {"name": "a"}, "value": 1_000_000_001}),
                &["value"],
            ),
            (
                priority_class,
                json!({"metadata": {"name": "system-x"}, "value": 1}),
                &["metadata.name"],
            ),
            (
                disruption_budget,
                json!({"spec": {"minAvailable": 1, "maxUnavailable": 1}}),
                &["spec"],
            ),
            (disruption_budget, json!({"spec": {"minAvailable": "200%"}}), &["spec.minAvailable"]),
            (
                lease,
                json!({"spec": {"leaseDurationSeconds": 0, "leaseTransitions": -1}}),
                &["spec.leaseDurationSeconds", "spec.leaseTransitions"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }
}
