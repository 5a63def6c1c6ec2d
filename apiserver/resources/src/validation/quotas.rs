//! Validation of LimitRanges and ResourceQuotas.

use std::collections::HashSet;

use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names};

use super::field_ref::{Errors, FieldRef};
use super::{common, compute};

/// The quota resources that have no domain prefix.
const QUOTA_RESOURCES: [&str; 18] = [
    "cpu",
    "memory",
    "ephemeral-storage",
    "requests.cpu",
    "requests.memory",
    "requests.storage",
    "requests.ephemeral-storage",
    "limits.cpu",
    "limits.memory",
    "limits.ephemeral-storage",
    "pods",
    "resourcequotas",
    "services",
    "replicationcontrollers",
    "secrets",
    "persistentvolumeclaims",
    "configmaps",
    "services.nodeports",
];
const POD_RESOURCES: [&str; 7] =
    ["pods", "cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"];
const SCOPES: [&str; 7] = [
    "Terminating",
    "NotTerminating",
    "BestEffort",
    "NotBestEffort",
    "PriorityClass",
    "CrossNamespacePodAffinity",
    "VolumeAttributesClass",
];
const CONFLICTS: [[&str; 2]; 2] =
    [["BestEffort", "NotBestEffort"], ["Terminating", "NotTerminating"]];

fn is_quota_resource(name: &str) -> bool {
    QUOTA_RESOURCES.contains(&name)
        || name == "services.loadbalancers"
        || name.starts_with("hugepages-")
        || name.starts_with("requests.hugepages-")
}

/// Whether a scope applies to a resource.
fn covers(scope: &str, resource: &str) -> bool {
    match scope {
        "BestEffort" => resource == "pods",
        "VolumeAttributesClass" => {
            ["persistentvolumeclaims", "requests.storage"].contains(&resource)
        }
        scope if !SCOPES.contains(&scope) => true,
        _ => POD_RESOURCES.contains(&resource),
    }
}

pub fn quota(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    amounts(&spec.child("hard"), &mut errors);
    let resources: Vec<&str> =
        spec.child("hard").entries().into_iter().map(|(name, _)| name).collect();
    scopes(&spec.child("scopes"), &resources, &mut errors);
    selector(&spec, &resources, &mut errors);
    errors
}

/// Validates a quota's resource list, the standard resources first.
pub fn amounts(field: &FieldRef<'_>, errors: &mut Errors) {
    let (known, others): (Vec<_>, Vec<_>) =
        field.entries().into_iter().partition(|(name, _)| is_quota_resource(name));
    for (name, amount) in known.into_iter().chain(others) {
        compute::resource_name(name, &amount, errors);
        if !name.contains('/') && !is_quota_resource(name) {
            errors.push(amount.invalid_as(name, "must be a standard resource for quota"));
        }
        compute::amount(name, &amount, errors);
    }
}

fn conflicts(scopes: &[&str], field: &FieldRef<'_>, errors: &mut Errors) {
    for pair in CONFLICTS {
        if pair.iter().all(|scope| scopes.contains(scope)) {
            errors.push(field.invalid("conflicting scopes"));
        }
    }
}

fn scopes(field: &FieldRef<'_>, resources: &[&str], errors: &mut Errors) {
    let all = field.texts();
    for scope in &all {
        if !SCOPES.contains(scope) {
            errors.push(field.invalid("unsupported scope"));
        }
        for _ in resources.iter().filter(|name| is_quota_resource(name) && !covers(scope, name)) {
            errors.push(field.invalid("unsupported scope applied to resource"));
        }
    }
    conflicts(&all, field, errors);
}

fn selector(spec: &FieldRef<'_>, resources: &[&str], errors: &mut Errors) {
    let selector = spec.child("scopeSelector");
    let field_ref = selector.child("matchExpressions");
    let mut all: Vec<&str> = Vec::new();
    for requirement in field_ref.items() {
        let called = |field: &str| {
            requirement.child(field).with_path(format!("{}.{field}", field_ref.path()))
        };
        let (scope, operator, values) = (called("scopeName"), called("operator"), called("values"));
        if !SCOPES.contains(&scope.text()) {
            errors.push(scope.invalid_text("unsupported scope"));
        }
        for _ in
            resources.iter().filter(|name| is_quota_resource(name) && !covers(scope.text(), name))
        {
            let detail = "unsupported scope applied to resource";
            let formatted = go_format::text("core.ScopeSelector", selector.value());
            errors.push(FieldError::invalid_raw(field_ref.path(), &formatted, detail));
        }
        let only_exists = !["PriorityClass", "VolumeAttributesClass"].contains(&scope.text());
        if SCOPES.contains(&scope.text()) && only_exists && operator.text() != "Exists" {
            let detail = "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity";
            errors.push(operator.invalid_text(detail));
        }
        match operator.text() {
            "In" | "NotIn" if values.is_empty() => {
                let detail = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
                errors.push(values.required(detail));
            }
            "Exists" | "DoesNotExist" if !values.is_empty() => {
                let detail = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
                errors.push(values.invalid(detail));
            }
            "In" | "NotIn" | "Exists" | "DoesNotExist" => {}
            _ => errors.push(operator.invalid_text("not a valid selector operator")),
        }
        all.push(scope.text());
    }
    // kube-apiserver quotes `spec.scopes` in this error.
    conflicts(&all, &spec.child("scopes").with_path(field_ref.path()), errors);
}

/// The scopes are immutable.
pub fn quota_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let scopes = |object| FieldRef::of(object, "spec").child("scopes");
    let sorted = |object| {
        let mut all = scopes(object).texts();
        all.sort_unstable();
        all.dedup();
        all
    };
    if sorted(new) != sorted(old) {
        errors.push(scopes(new).invalid(common::IMMUTABLE));
    }
    errors
}

pub fn limit_range(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let mut seen: HashSet<&str> = HashSet::new();
    for limit in FieldRef::of(object, "spec").child("limits").items() {
        let kind = limit.child("type");
        let before = errors.len();
        common::named(&kind, names::qualified_name, &mut errors);
        let standard = ["Pod", "Container", "PersistentVolumeClaim"].contains(&kind.text());
        if errors.len() == before && !kind.text().contains('/') && !standard {
            let detail = "must be a standard limit type or fully qualified";
            errors.push(kind.invalid_text(detail));
        }
        if !seen.insert(kind.text()) {
            errors.push(kind.duplicate_of(kind.text()));
        }
        one_limit(&limit, &mut errors);
    }
    errors
}

fn one_limit(limit: &FieldRef<'_>, errors: &mut Errors) {
    let kind = limit.child("type").text();
    let names = |field: &str, errors: &mut Errors| {
        for (name, amount) in limit.child(field).entries() {
            match kind {
                "Pod" | "Container" => compute::container_resource(name, &amount, errors),
                _ => {
                    compute::resource_name(name, &amount, errors);
                }
            }
        }
    };
    names("max", errors);
    names("min", errors);
    for field in ["default", "defaultRequest"] {
        if kind != "Pod" {
            names(field, errors);
        } else if !limit.child(field).is_empty() {
            let detail = "may not be specified when `type` is 'Pod'";
            errors.push(limit.child(field).forbidden(detail));
        }
    }
    let sizes = ["min", "max"].map(|field| limit.descend(&[field, "storage"]));
    if kind == "PersistentVolumeClaim" && sizes.iter().all(|size| !size.is_set()) {
        let detail =
            "either minimum or maximum storage value is required, but neither was provided";
        errors.push(limit.child("limits").required(detail));
    }
    names("maxLimitRequestRatio", errors);
    let mut keys: Vec<&str> = ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"]
        .iter()
        .flat_map(|field| limit.child(field).entries())
        .map(|(name, _)| name)
        .collect();
    keys.sort_unstable();
    keys.dedup();
    for key in keys {
        order_of_amounts(limit, key, kind, errors);
    }
}

fn order_of_amounts(limit: &FieldRef<'_>, key: &str, kind: &str, errors: &mut Errors) {
    let amount = |field: &str| common::quantity(&limit.descend(&[field, key]));
    let defaulted = |field: &str| if kind == "Pod" { None } else { amount(field) };
    let (least, most) = (amount("min"), amount("max"));
    let (default_limit, request) = (defaulted("default"), defaulted("defaultRequest"));
    let mut check = |field: &str,
                     small: &Option<Quantity>,
                     large: &Option<Quantity>,
                     formatted: &Option<Quantity>,
                     words: (&str, &str)| {
        if let (Some(small), Some(large), Some(formatted)) = (small, large, formatted)
            && small.compare(large).is_gt()
        {
            let detail =
                format!("{} value {small} is greater than {} value {large}", words.0, words.1);
            let field = format!("{}.{field}[{key}]", limit.path());
            errors.push(FieldError::invalid(field, formatted.to_string(), detail));
        }
    };
    check("min", &least, &most, &least, ("min", "max"));
    check("defaultRequest", &least, &request, &request, ("min", "default request"));
    check("defaultRequest", &request, &most, &request, ("default request", "max"));
    check(
        "defaultRequest",
        &request,
        &default_limit,
        &request,
        ("default request", "default limit"),
    );
    check("default", &least, &default_limit, &least, ("min", "default"));
    check("default", &default_limit, &most, &most, ("default", "max"));
    if let (Some(limit_value), Some(request)) = (&default_limit, &request)
        && !compute::may_be_overcommitted(key)
        && limit_value.compare(request).is_ne()
    {
        let field = format!("{}.defaultRequest[{key}]", limit.path());
        let detail = format!(
            "default value {limit_value} must equal to defaultRequest value {request} in {key}"
        );
        errors.push(FieldError::invalid(field, request.to_string(), detail));
    }
    let one = Quantity::parse("1").expect("one is a quantity");
    if let Some(ratio) = amount("maxLimitRequestRatio")
        && ratio.compare(&one).is_lt()
    {
        let field = format!("{}.maxLimitRequestRatio[{key}]", limit.path());
        let detail = format!("ratio {ratio} is less than 1");
        errors.push(FieldError::invalid(field, ratio.to_string(), detail));
    }
    if let (Some(ratio), Some(least), Some(most)) = (amount("maxLimitRequestRatio"), &least, &most)
    {
        let possible = most.to_f64() / least.to_f64();
        if ratio.to_f64() > possible {
            let field = format!("{}.maxLimitRequestRatio[{key}]", limit.path());
            let detail = format!("ratio {ratio} is greater than max/min = {possible:.6}");
            errors.push(FieldError::invalid(field, ratio.to_string(), detail));
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn quotas_and_ranges_are_checked() {
        type Rule = fn(&Object) -> Errors;
        let cases: Vec<(Rule, Value, &[&str])> = vec![
            (quota, json!({"spec": {"hard": {"pods": "1", "count/x.example.com": "2"}}}), &[]),
            (quota, json!({"spec": {"hard": {"pods": "-1"}}}), &["spec.hard[pods]"]),
            (
                quota,
                json!({"spec": {"hard": {"cpu": "1"}, "scopes": ["BestEffort"]}}),
                &["spec.scopes"],
            ),
            (
                quota,
                json!({"spec": {"scopeSelector": {"matchExpressions": [{"scopeName": "PriorityClass", "operator": "In"}]}}}),
                &["spec.scopeSelector.matchExpressions.values"],
            ),
            (
                limit_range,
                json!({"spec": {"limits": [{"type": "Pod", "default": {"cpu": "1"}}]}}),
                &["spec.limits[0].default"],
            ),
            (
                limit_range,
                json!({"spec": {"limits": [{"type": "Container", "min": {"cpu": "2"}, "max": {"cpu": "1"}}]}}),
                &["spec.limits[0].min[cpu]"],
            ),
            (
                quota,
                json!({"spec": {"hard": {"hugepages-2Mi": "0"}, "scopes": ["Terminating"]}}),
                &["spec.scopes"],
            ),
            (limit_range, json!({"spec": {"limits": [{"type": "X"}]}}), &["spec.limits[0].type"]),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }
}
