//! Validation of HorizontalPodAutoscalers. Errors have the paths of `v2` in either version.

use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names};

use super::versions::as_v2;
use crate::Features;
use crate::changes;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, compute};

const SOURCES: [&str; 5] = ["ContainerResource", "External", "Object", "Pods", "Resource"];
const MAX_PERIOD_SECONDS: i64 = 1800;
const MAX_WINDOW_SECONDS: i64 = 3600;

pub(crate) fn validate_new(object: &Object, features: &Features) -> Errors {
    autoscaler(object, false, features)
}

/// Validates an update. An unchanged target reference is exempt from the API version check.
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    let target = |object, field: &str| {
        FieldRef::of(object, "spec").descend(&["scaleTargetRef", field]).text().to_owned()
    };
    let is_same = ["apiVersion", "kind"].iter().all(|name| target(new, name) == target(old, name));
    autoscaler(new, is_same, features)
}

fn autoscaler(object: &Object, has_old_target: bool, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let object = as_v2(object);
    let spec = FieldRef::of(&object, "spec");
    let least = spec.child("minReplicas");
    let most = spec.child("maxReplicas");
    let lowest = i64::from(!features.has(feature!(HPAScaleToZero)));
    if least.number().is_some_and(|number| number < lowest) {
        errors.push(least.invalid(format!("must be greater than or equal to {lowest}")));
    }
    match most.number_or_zero() {
        ..=0 if !features.includes(changes::DECLARATIVE_ERRORS) => {
            errors.push(most.invalid_number("must be greater than 0"));
        }
        0 => errors.push(most.required("must be set and greater than 0")),
        number if number < 0 => {
            errors.push(most.invalid("must be greater than or equal to 1"));
        }
        _ => {}
    }
    if least.number().is_some_and(|number| most.number_or_zero() < number) {
        let detail = "must be greater than or equal to `minReplicas`";
        errors.push(most.invalid_number(detail));
    }
    let target = spec.child("scaleTargetRef");
    // The only kind in the core group that has a scale subresource.
    let any_group = target.child("kind").text() == "ReplicationController";
    reference(&target, any_group, has_old_target, &mut errors);
    let metrics = spec.child("metrics");
    for metric in metrics.items() {
        metric_rules(&metric, &mut errors);
    }
    let outside =
        |metric: &FieldRef<'_>| ["Object", "External"].contains(&metric.child("type").text());
    if least.number() == Some(0) && !metrics.items().iter().any(outside) {
        let detail = "must specify at least one Object or External metric to support scaling to zero replicas";
        errors.push(metrics.forbidden(detail));
    }
    for direction in ["scaleUp", "scaleDown"] {
        let rules = spec.descend(&["behavior", direction]);
        if rules.is_set() {
            scaling_rules(&rules, &mut errors);
        }
    }
    errors
}

fn reference(field: &FieldRef<'_>, any_group: bool, any_version: bool, errors: &mut Errors) {
    common::required_name(&field.child("kind"), names::path_segment, errors);
    common::required_name(&field.child("name"), names::path_segment, errors);
    let version = field.child("apiVersion");
    if any_version {
        return;
    }
    match version.text().matches('/').count() {
        slashes @ (0 | 1) if !any_group && (slashes == 0 || version.text().starts_with('/')) => {
            errors.push(version.invalid_text("apiVersion must specify API group"));
        }
        0 | 1 => {}
        _ => {
            let detail = format!("unexpected GroupVersion string: {}", version.text());
            errors.push(version.invalid_text(detail));
        }
    }
}

fn metric_rules(metric: &FieldRef<'_>, errors: &mut Errors) {
    let kind = metric.child("type");
    if kind.is_empty() {
        errors.push(kind.required("must specify a metric source type"));
    }
    common::listed(&kind, &SOURCES, errors);
    let fields = ["object", "external", "pods", "resource", "containerResource"];
    let set: Vec<&str> = fields.into_iter().filter(|field| metric.child(field).is_set()).collect();
    if let Some(first) = set.first() {
        source(first, &metric.child(first), errors);
    }
    let expected = match kind.text() {
        "Object" => "object",
        "Pods" => "pods",
        "Resource" => "resource",
        "External" => "external",
        "ContainerResource" => "containerResource",
        _ => "",
    };
    if expected.is_empty() {
        errors.push(kind.unsupported(&SOURCES));
    } else if !set.contains(&expected) {
        let detail = "must populate information for the given metric source";
        errors.push(metric.child(expected).required(detail));
    }
    for other in set.iter().filter(|field| set.len() != 1 && **field != expected) {
        let detail = "must populate the given metric source only";
        errors.push(metric.child(other).forbidden(detail));
    }
}

fn source(kind: &str, field: &FieldRef<'_>, errors: &mut Errors) {
    let target_field = field.child("target");
    let [value, average, utilization] =
        ["value", "averageValue", "averageUtilization"].map(|name| target_field.child(name));
    match kind {
        "object" => {
            reference(&field.child("describedObject"), true, false, errors);
            identifier(&field.child("metric"), errors);
            target(&target_field, errors);
            if !value.is_set() && !average.is_set() {
                errors.push(average.required("must set either a target value or averageValue"));
            }
        }
        "external" => {
            identifier(&field.child("metric"), errors);
            target(&target_field, errors);
            if !value.is_set() && !average.is_set() {
                let detail = "must set either a target value for metric or a per-pod target";
                errors.push(average.required(detail));
            }
            if value.is_set() && average.is_set() {
                let detail = "may not set both a target value for metric and a per-pod target";
                errors.push(value.forbidden(detail));
            }
        }
        "pods" => {
            identifier(&field.child("metric"), errors);
            target(&target_field, errors);
            if !average.is_set() {
                errors.push(average.required("must specify a positive target averageValue"));
            }
        }
        _ => {
            let name = field.child("name");
            if name.is_empty() {
                errors.push(name.required("must specify a resource name"));
            } else if kind == "containerResource" {
                compute::container_resource(name.text(), &name, errors);
            }
            let container = field.child("container");
            if kind == "containerResource" && container.is_empty() {
                errors.push(container.required("must specify a container"));
            } else if kind == "containerResource" {
                common::named(&container, names::dns_label, errors);
            }
            target(&target_field, errors);
            if !utilization.is_set() && !average.is_set() {
                let detail = "must set either a target raw value or a target utilization";
                errors.push(utilization.required(detail));
            }
            if utilization.is_set() && average.is_set() {
                let detail = "may not set both a target raw value and a target utilization";
                errors.push(average.forbidden(detail));
            }
        }
    }
}

fn identifier(field: &FieldRef<'_>, errors: &mut Errors) {
    let name = field.child("name");
    if name.is_empty() {
        errors.push(name.required("must specify a metric name"));
    } else {
        common::named(&name, names::path_segment, errors);
    }
}

fn target(field_ref: &FieldRef<'_>, errors: &mut Errors) {
    let kind = field_ref.child("type");
    if kind.is_empty() {
        errors.push(kind.required("must specify a metric target type"));
    }
    if !["Utilization", "Value", "AverageValue"].contains(&kind.text()) {
        let detail = "must be either Utilization, Value, or AverageValue";
        errors.push(kind.invalid_text(detail));
    }
    for field in ["value", "averageValue"] {
        let amount = field_ref.child(field);
        if amount.is_set() && !common::sign(&amount).is_gt() {
            errors.push(amount.invalid("must be positive"));
        }
    }
    let utilization = field_ref.child("averageUtilization");
    if utilization.number().is_some_and(|number| number < 1) {
        errors.push(utilization.invalid("must be greater than 0"));
    }
}

fn scaling_rules(rules: &FieldRef<'_>, errors: &mut Errors) {
    let window = rules.child("stabilizationWindowSeconds");
    if window.number_or_zero() < 0 {
        errors.push(window.invalid("must be greater than or equal to zero"));
    }
    if window.number_or_zero() > MAX_WINDOW_SECONDS {
        let detail = format!("must be less than or equal to {MAX_WINDOW_SECONDS}");
        errors.push(window.invalid(detail));
    }
    common::one_of_if_set(&rules.child("selectPolicy"), &["Disabled", "Max", "Min"], errors);
    let policies = rules.child("policies");
    if policies.is_empty() {
        errors.push(policies.required("must specify at least one Policy"));
    }
    for policy in policies.items() {
        common::listed(&policy.child("type"), &["Percent", "Pods"], errors);
        common::positive(&policy.child("value"), errors);
        let period = policy.child("periodSeconds");
        common::positive(&period, errors);
        if period.number_or_zero() > MAX_PERIOD_SECONDS {
            let detail = format!("must be less than or equal to {MAX_PERIOD_SECONDS}");
            errors.push(period.invalid(detail));
        }
    }
    common::non_negative_quantity(&rules.child("tolerance"), errors);
}

/// Validates the status.
pub(crate) fn validate_status(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let object = as_v2(object);
    let status = FieldRef::of(&object, "status");
    for condition in status.child("conditions").items() {
        common::non_negative(&condition.child("observedGeneration"), &mut errors);
    }
    for field in ["currentReplicas", "desiredReplicas"] {
        common::non_negative(&status.child(field), &mut errors);
    }
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn autoscalers_are_checked() {
        let metric = |more: Value| json!({"metrics": [more]});
        for (more, expected) in [
            (json!({}), &[][..]),
            (json!({"maxReplicas": 0}), &["spec.maxReplicas", "spec.maxReplicas"]),
            (
                json!({"scaleTargetRef": {"kind": "A", "name": "b", "apiVersion": "v1"}}),
                &["spec.scaleTargetRef.apiVersion"],
            ),
            (metric(json!({"type": "X"})), &["spec.metrics[0].type", "spec.metrics[0].type"]),
            (metric(json!({"type": "Pods"})), &["spec.metrics[0].pods"]),
            (
                metric(
                    json!({"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization"}}}),
                ),
                &["spec.metrics[0].resource.target.averageUtilization"],
            ),
            (
                json!({"behavior": {"scaleUp": {"stabilizationWindowSeconds": 4000}}}),
                &[
                    "spec.behavior.scaleUp.stabilizationWindowSeconds",
                    "spec.behavior.scaleUp.policies",
                ],
            ),
        ] {
            let mut spec = into_object(json!({
                "minReplicas": 1, "maxReplicas": 2,
                "scaleTargetRef": {"kind": "Deployment", "name": "d", "apiVersion": "apps/v1"},
            }));
            spec.extend(into_object(more.clone()));
            let errors = validate_new(&into_object(json!({"spec": spec})), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{more}");
        }
    }
}
