//! Validation of Deployments, ReplicaSets, DaemonSets, ReplicationControllers and
//! ControllerRevisions.

use mainstay_json::Value;
use mainstay_machinery::go_format;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::field_ref::{Errors, FieldRef};
use super::{common, pods, selectors};

const SELECTOR: &str = "metav1.LabelSelector";
const NO_MATCH: &str = "`selector` does not match template `labels`";

/// Requires a valid, non-empty selector.
pub fn selector(spec: &FieldRef<'_>, kind: &str, errors: &mut Errors) {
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
fn template(spec: &FieldRef<'_>, kind: &str, errors: &mut Errors) {
    let selector = spec.child("selector");
    if selectors::is_invalid(&selector) {
        errors.push(selector.invalid_struct(SELECTOR, "invalid label selector"));
        return;
    }
    let field = spec.child("template");
    matching_labels(&selector, &field, errors);
    pods::template(&field, errors);
    pods::restarted(&field.child("spec"), kind, errors);
}

/// Requires a valid selector to match the template's labels.
pub fn matching_labels(selector: &FieldRef<'_>, template: &FieldRef<'_>, errors: &mut Errors) {
    let everything = selector.is_set() && selectors::selects_everything(selector);
    if !everything && !selectors::matches(selector, &pods::labels_of_template(template)) {
        let field = template.descend(&["metadata", "labels"]);
        errors.push(field.invalid_as(pods::shown_labels(template), NO_MATCH));
    }
}

pub fn deployment(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::non_negative(&spec.child("replicas"), &mut errors);
    selector(&spec, "deployment", &mut errors);
    template(&spec, "ReplicaSet", &mut errors);
    deployment_strategy(&spec.child("strategy"), &mut errors);
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    common::non_negative(&spec.child("revisionHistoryLimit"), &mut errors);
    let deadline = spec.child("progressDeadlineSeconds");
    common::non_negative(&deadline, &mut errors);
    let ready = spec.child("minReadySeconds").number_or_zero();
    if deadline.number().is_some_and(|seconds| seconds <= ready) {
        errors.push(deadline.invalid("must be greater than minReadySeconds"));
    }
    errors
}

fn deployment_strategy(field: &FieldRef<'_>, errors: &mut Errors) {
    let rolling = field.child("rollingUpdate");
    match field.child("type").text() {
        "Recreate" if rolling.is_set() => {
            let detail = "may not be specified when strategy `type` is 'Recreate'";
            errors.push(rolling.forbidden(detail));
        }
        "Recreate" => {}
        "RollingUpdate" => {
            let [unavailable, surge] =
                ["maxUnavailable", "maxSurge"].map(|name| rolling.child(name));
            common::amount_or_percentage(&unavailable, errors);
            common::amount_or_percentage(&surge, errors);
            if common::amount(unavailable.value()) == 0 && common::amount(surge.value()) == 0 {
                errors.push(unavailable.invalid("may not be 0 when `maxSurge` is 0"));
            }
            common::at_most_100_percent(&unavailable, errors);
        }
        _ => {
            let formatted = go_format::text("apps.DeploymentStrategy", field.value());
            let supported = ["Recreate", "RollingUpdate"];
            errors.push(FieldError::not_supported_raw(field.path(), &formatted, &supported));
        }
    }
}

pub fn replica_set(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::non_negative(&spec.child("replicas"), &mut errors);
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    selector(&spec, "deployment", &mut errors);
    template(&spec, "ReplicaSet", &mut errors);
    errors
}

pub fn daemon_set(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let selector = spec.child("selector");
    selectors::label_selector(&selector, &mut errors);
    let field = spec.child("template");
    if !selectors::is_invalid(&selector) {
        matching_labels(&selector, &field, &mut errors);
    }
    if selector.is_set() && selectors::selects_everything(&selector) {
        let detail = "empty selector is invalid for daemonset";
        errors.push(selector.invalid_struct(SELECTOR, detail));
    }
    pods::template(&field, &mut errors);
    pods::restarted(&field.child("spec"), "DaemonSet", &mut errors);
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    daemon_strategy(&spec.child("updateStrategy"), &mut errors);
    common::non_negative(&spec.child("revisionHistoryLimit"), &mut errors);
    errors
}

fn daemon_strategy(field_ref: &FieldRef<'_>, errors: &mut Errors) {
    let rolling = field_ref.child("rollingUpdate");
    match field_ref.child("type").text() {
        "OnDelete" => {}
        "RollingUpdate" if !rolling.is_set() => errors.push(rolling.required("")),
        "RollingUpdate" => {
            let fields = ["maxUnavailable", "maxSurge"].map(|name| rolling.child(name));
            fields.iter().for_each(|field| common::amount_or_percentage(field, errors));
            fields.iter().for_each(|field| common::at_most_100_percent(field, errors));
            let [unavailable, surge] = fields;
            match (common::amount(unavailable.value()) != 0, common::amount(surge.value()) != 0) {
                (true, true) => {
                    let detail = "may not be set when maxUnavailable is non-zero";
                    errors.push(surge.invalid(detail));
                }
                (false, false) => {
                    errors.push(unavailable.required("cannot be 0 when maxSurge is 0"));
                }
                _ => {}
            }
        }
        _ => {
            let formatted = go_format::text("apps.DaemonSetUpdateStrategy", field_ref.value());
            let supported = ["RollingUpdate", "OnDelete"];
            errors.push(FieldError::not_supported_raw(field_ref.path(), &formatted, &supported));
        }
    }
}

pub fn selector_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let selector = |object| FieldRef::of(object, "spec").child("selector");
    let kind = "?metav1.LabelSelector";
    common::immutable_formatted(kind, &selector(new), &selector(old), &mut errors);
    errors
}

pub fn replication_controller(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    let selector = spec.child("selector");
    common::required(&selector, &mut errors);
    common::required_value(&spec.child("replicas"), &mut errors);
    common::non_negative(&spec.child("replicas"), &mut errors);
    let field_ref = spec.child("template");
    if !field_ref.is_set() {
        errors.push(field_ref.required(""));
        return errors;
    }
    let labels = pods::labels_of_template(&field_ref);
    let wanted = selector.map().into_iter().flatten();
    if !wanted.fold(true, |all, (key, value)| all && labels.get(key) == Some(value)) {
        let field = field_ref.descend(&["metadata", "labels"]);
        errors.push(field.invalid_as(pods::shown_labels(&field_ref), NO_MATCH));
    }
    pods::template(&field_ref, &mut errors);
    pods::restarted(&field_ref.child("spec"), "ReplicationController", &mut errors);
    errors
}

pub fn controller_revision(object: &Object) -> Errors {
    let mut errors = Errors::new();
    common::non_negative(&FieldRef::of(object, "revision"), &mut errors);
    errors
}

/// The data of a ControllerRevision must be a JSON object.
pub fn new_controller_revision(object: &Object) -> Errors {
    let data = FieldRef::of(object, "data");
    match data.value() {
        Value::Object(_) => Errors::new(),
        Value::Null => vec![data.required("data is mandatory")],
        _ => vec![data.required("data must be a valid JSON object")],
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn workload(more: Value) -> Object {
        let container = json!({
            "name": "c", "image": "i", "imagePullPolicy": "Always",
            "terminationMessagePolicy": "File",
        });
        let mut spec = into_object(json!({
            "selector": {"matchLabels": {"a": "b"}},
            "template": {"metadata": {"labels": {"a": "b"}}, "spec": {
                "restartPolicy": "Always", "dnsPolicy": "Default", "containers": [container],
                "terminationGracePeriodSeconds": 30,
            }},
            "strategy": {"type": "Recreate"}, "updateStrategy": {"type": "OnDelete"},
        }));
        spec.extend(into_object(more));
        into_object(json!({"spec": spec}))
    }

    #[test]
    fn workloads_are_checked() {
        type Rule = fn(&Object) -> Errors;
        let rolling = |unavailable: Value, surge: Value| json!({"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": unavailable, "maxSurge": surge}});
        let cases: Vec<(Rule, Value, &[&str])> = vec![
            (deployment, json!({}), &[]),
            (deployment, json!({"replicas": -1}), &["spec.replicas"]),
            (
                deployment,
                json!({"selector": null}),
                &["spec.selector", "spec.template.metadata.labels"],
            ),
            (deployment, json!({"selector": {}}), &["spec.selector"]),
            (deployment, json!({"strategy": {"type": "X"}}), &["spec.strategy"]),
            (
                deployment,
                json!({"strategy": rolling(json!(0), json!(0))}),
                &["spec.strategy.rollingUpdate.maxUnavailable"],
            ),
            (
                deployment,
                json!({"strategy": rolling(json!("200%"), json!("x%"))}),
                &[
                    "spec.strategy.rollingUpdate.maxSurge",
                    "spec.strategy.rollingUpdate.maxUnavailable",
                ],
            ),
            (
                deployment,
                json!({"progressDeadlineSeconds": 5, "minReadySeconds": 5}),
                &["spec.progressDeadlineSeconds"],
            ),
            (
                daemon_set,
                json!({"updateStrategy": rolling(json!(1), json!(1))}),
                &["spec.updateStrategy.rollingUpdate.maxSurge"],
            ),
            (
                daemon_set,
                json!({"selector": {"matchLabels": {"a": "c"}}}),
                &["spec.template.metadata.labels"],
            ),
            (replica_set, json!({"replicas": -2}), &["spec.replicas"]),
            (replication_controller, json!({"selector": {}, "replicas": 1}), &["spec.selector"]),
        ];
        for (rule, more, expected) in cases {
            let errors = rule(&workload(more.clone()));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{more}");
        }
    }

    #[test]
    fn strategy_is_formatted_as_a_go_struct() {
        let errors = deployment(&workload(json!({"strategy": {"type": "X"}})));
        assert_eq!(
            errors[0].message(),
            "Unsupported value: {\"Type\":\"X\",\"RollingUpdate\":null}: supported values: \"Recreate\", \"RollingUpdate\""
        );
    }
}
