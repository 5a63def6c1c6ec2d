//! Validation of resource names and quantities in requests, limits and capacities.

use std::cmp::Ordering;
use std::collections::{BTreeSet, HashSet};

use mainstay_machinery::names;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::FieldError;

use super::common;
use super::field_ref::{Errors, FieldRef};

const HUGE_PAGES: &str = "hugepages-";
const STANDARD: [&str; 20] = [
    "configmaps",
    "cpu",
    "ephemeral-storage",
    "limits.cpu",
    "limits.ephemeral-storage",
    "limits.memory",
    "memory",
    "persistentvolumeclaims",
    "pods",
    "replicationcontrollers",
    "requests.cpu",
    "requests.ephemeral-storage",
    "requests.memory",
    "requests.storage",
    "resourcequotas",
    "secrets",
    "services",
    "services.loadbalancers",
    "services.nodeports",
    "storage",
];
/// Resources whose quantities must be integers.
const INTEGER_RESOURCES: [&str; 9] = [
    "configmaps",
    "persistentvolumeclaims",
    "pods",
    "replicationcontrollers",
    "resourcequotas",
    "secrets",
    "services",
    "services.loadbalancers",
    "services.nodeports",
];

fn is_standard(name: &str) -> bool {
    STANDARD.contains(&name)
        || name.starts_with(HUGE_PAGES)
        || name.starts_with("requests.hugepages-")
}

fn is_native(name: &str) -> bool {
    !name.contains('/') || name.contains("kubernetes.io/")
}

/// Whether this is an extended resource: one outside the `kubernetes.io` domain.
pub(crate) fn is_extended(name: &str) -> bool {
    !is_native(name)
        && !name.starts_with("requests.")
        && names::qualified_name(&format!("requests.{name}")).is_empty()
}

pub(crate) fn may_be_overcommitted(name: &str) -> bool {
    is_native(name) && !name.starts_with(HUGE_PAGES)
}

/// Validates a key of a resource list. Returns whether it is valid.
pub(crate) fn resource_name(name: &str, field: &FieldRef<'_>, errors: &mut Errors) -> bool {
    let detail = names::qualified_name(name);
    let before = errors.len();
    errors.extend(detail.into_iter().map(|detail| field.invalid_as(name, detail)));
    if errors.len() == before && !name.contains('/') && !is_standard(name) {
        let detail = "must be a standard resource type or fully qualified";
        errors.push(field.invalid_as(name, detail));
    }
    errors.len() == before
}

/// Validates a key of a container's requests or limits.
pub(crate) fn container_resource(name: &str, field: &FieldRef<'_>, errors: &mut Errors) {
    resource_name(name, field, errors);
    if !name.contains('/') {
        let own = ["cpu", "memory", "ephemeral-storage"].contains(&name);
        if !own && !name.starts_with(HUGE_PAGES) {
            let detail = "must be a standard resource for containers";
            errors.push(field.invalid_as(name, detail));
        }
    } else if !is_native(name) && !is_extended(name) {
        let detail = "doesn't follow extended resource name standard";
        errors.push(field.invalid_as(name, detail));
    }
}

/// Validates a pod's overhead as limits, reporting errors under the path `called`.
pub(crate) fn overhead(field: &FieldRef<'_>, called: &str, errors: &mut Errors) {
    let limits = mainstay_json::json!({"limits": field.value()});
    container_requirements(&FieldRef::at(called, &limits), &[], errors);
}

fn pod_resource(name: &str, field: &FieldRef<'_>, errors: &mut Errors) {
    let fits = ["cpu", "memory"].contains(&name) || name.starts_with(HUGE_PAGES);
    if resource_name(name, field, errors) && !fits {
        errors.push(FieldError::not_supported(
            field.path(),
            name,
            &["cpu", "hugepages-", "memory"],
        ));
    }
}

/// Requires a non-negative quantity, and an integer for counted resources.
pub(crate) fn amount(name: &str, field: &FieldRef<'_>, errors: &mut Errors) {
    common::non_negative_quantity(field, errors);
    let whole = INTEGER_RESOURCES.contains(&name) || is_extended(name);
    if whole && common::quantity(field).is_some_and(|quantity| !is_whole(&quantity)) {
        errors.push(field.invalid("must be an integer"));
    }
}

/// Requires a multiple of the page size, which is part of the resource name.
fn huge_pages(name: &str, field: &FieldRef<'_>, errors: &mut Errors) {
    let Some(size) = name.strip_prefix(HUGE_PAGES) else { return };
    let whole = |quantity: Quantity| quantity.to_f64();
    let size = Quantity::parse(size).ok().filter(Quantity::is_whole).map(whole);
    let Some(amount) = common::quantity(field) else { return };
    let divides = size.is_some_and(|size| size > 0.0 && whole(amount.clone()) % size == 0.0);
    if !divides {
        let detail = format!("{amount} is not positive integer multiple of {name}");
        errors.push(field.invalid(detail));
    }
}

/// Whether a quantity has no fraction.
pub(crate) fn is_whole(quantity: &Quantity) -> bool {
    let text = quantity.to_string();
    !text.ends_with(['m', 'u', 'n']) && !text.contains("e-") && !text.contains('.')
}

/// Validates the `resources` of a container.
pub(crate) fn container_requirements(field: &FieldRef<'_>, claims: &[&str], errors: &mut Errors) {
    requirements(field, container_resource, claims, errors);
}

/// Validates pod-level `resources` in a pod that has these resource claims.
pub(super) fn pod_requirements_with_claims(
    field: &FieldRef<'_>,
    claims: &[&str],
    errors: &mut Errors,
) {
    if field.child("claims").is_set() {
        let detail = "claims may not be set for Resources at pod-level";
        errors.push(field.child("claims").forbidden(detail));
    }
    requirements(field, pod_resource, claims, errors);
}

fn requirements(
    field: &FieldRef<'_>,
    rule: fn(&str, &FieldRef<'_>, &mut Errors),
    claims: &[&str],
    errors: &mut Errors,
) {
    let limits = field.child("limits");
    let requests = field.child("requests");
    for (name, limit_amount) in limits.entries() {
        rule(name, &limit_amount, errors);
        amount(name, &limit_amount, errors);
        huge_pages(name, &limit_amount, errors);
    }
    for (name, requested) in requests.entries() {
        rule(name, &requested, errors);
        amount(name, &requested, errors);
        match Some(limits.child(name)).filter(FieldRef::is_set) {
            Some(limit) => compare(name, &requests, &requested, &limit, errors),
            None if !may_be_overcommitted(name) => {
                let detail = "Limit must be set for non overcommitable resources";
                errors.push(limits.required(detail));
            }
            None => {}
        }
        huge_pages(name, &requested, errors);
    }
    let any = |predicate: fn(&str) -> bool| {
        [&limits, &requests]
            .into_iter()
            .filter_map(FieldRef::map)
            .any(|amounts| amounts.keys().any(|name| predicate(name)))
    };
    if any(|name| name.starts_with(HUGE_PAGES)) && !any(|name| matches!(name, "cpu" | "memory")) {
        errors.push(field.forbidden("HugePages require cpu or memory"));
    }
    claim_names(&field.child("claims"), claims, errors);
}

fn compare(
    name: &str,
    requests: &FieldRef<'_>,
    requested: &FieldRef<'_>,
    limit: &FieldRef<'_>,
    errors: &mut Errors,
) {
    let (Some(amount), Some(most)) = (common::quantity(requested), common::quantity(limit)) else {
        return;
    };
    let order = amount.compare(&most);
    if order != Ordering::Equal && !may_be_overcommitted(name) {
        let detail = format!("must be equal to {name} limit of {most}");
        errors.push(requests.invalid_as(amount.to_string(), detail));
    } else if order == Ordering::Greater {
        let detail = format!("must be less than or equal to {name} limit of {most}");
        errors.push(requests.invalid_as(amount.to_string(), detail));
    }
}

fn claim_names(field: &FieldRef<'_>, known: &[&str], errors: &mut Errors) {
    if field.is_empty() {
        return;
    }
    let known: BTreeSet<&str> = known.iter().copied().collect();
    // Each claim so far, as `name` or `name/request`, and the names of the latter.
    let mut seen = HashSet::<String>::new();
    let mut partly_seen = HashSet::<&str>::new();
    for claim in field.items() {
        let name = claim.child("name").text();
        if name.is_empty() {
            errors.push(claim.required(""));
            continue;
        }
        let request = claim.child("request");
        if seen.contains(name) {
            errors.push(claim.duplicate_of(name));
        } else {
            common::named_if_set(&request, names::dns_label, errors);
            let key = match request.text() {
                "" => name.to_owned(),
                request => format!("{name}/{request}"),
            };
            if seen.contains(&key) || (request.is_empty() && partly_seen.contains(name)) {
                errors.push(claim.duplicate_of(key.as_str()));
            }
            if key.contains('/') {
                partly_seen.extend(name.split('/').next());
            }
            seen.insert(key);
        }
        if !known.contains(name) {
            let which = if known.is_empty() {
                " which is empty".to_owned()
            } else {
                format!(": {}", Vec::from_iter(known.iter().copied()).join(", "))
            };
            let detail = format!("must be one of the names in pod.spec.resourceClaims{which}");
            errors.push(FieldError::not_found_because(claim.path(), name, &detail));
        }
    }
}

/// Validates the capacity and allocatable resources of a Node.
pub(crate) fn node_resources(status: &FieldRef<'_>, errors: &mut Errors) {
    for field in ["capacity", "allocatable"] {
        for (name, amount) in status.child(field).entries() {
            let field_ref = amount.with_path(format!("{}.{field}.{name}", status.path()));
            self::amount(name, &field_ref, errors);
        }
    }
}

/// Requires a resource of a node that a device can take a part of.
pub(crate) fn node_allocatable(name: &str, field: &FieldRef<'_>, errors: &mut Errors) {
    if !matches!(name, "cpu" | "memory") && !name.starts_with("hugepages-") {
        errors.push(field.invalid_as(name, "must be a node allocatable resource name"));
    }
}

/// Validates how much of such a resource a device takes.
pub(crate) fn claimed_amount(amount: &FieldRef<'_>, errors: &mut Errors) {
    if common::sign(amount).is_lt() {
        errors.push(amount.invalid("must be non-negative"));
    }
}

/// Validates how much of such a resource each user of a device takes.
pub(crate) fn claimed_overhead(overhead: &FieldRef<'_>, errors: &mut Errors) {
    let amounts = ["perPod", "perContainer"].map(|field| overhead.child(field));
    if !amounts.iter().any(FieldRef::is_set) {
        errors.push(overhead.invalid_as("", "at least one of perPod or perContainer must be set"));
    }
    amounts.iter().for_each(|amount| claimed_amount(amount, errors));
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn requests_and_limits() {
        for (value, expected) in [
            (json!({"requests": {"cpu": "1"}, "limits": {"cpu": "1"}}), vec![]),
            (
                json!({"requests": {"cpu": "2"}, "limits": {"cpu": "1"}}),
                vec!["Invalid value: \"2\": must be less than or equal to cpu limit of 1"],
            ),
            (
                json!({"requests": {"example.com/a": "1"}}),
                vec!["Required value: Limit must be set for non overcommitable resources"],
            ),
            (
                json!({"limits": {"example.com/a": "1500m"}}),
                vec!["Invalid value: \"1500m\": must be an integer"],
            ),
            (
                json!({"limits": {"pods": "1"}}),
                vec!["Invalid value: \"pods\": must be a standard resource for containers"],
            ),
            (
                json!({"claims": [{"name": "a"}]}),
                vec!["Not found: \"a\": must be one of the names in pod.spec.resourceClaims: b, c"],
            ),
        ] {
            let mut errors = Errors::new();
            container_requirements(&FieldRef::at("resources", &value), &["c", "b"], &mut errors);
            let texts: Vec<String> = errors.iter().map(FieldError::message).collect();
            assert_eq!(texts, expected, "{value}");
        }
    }
}
