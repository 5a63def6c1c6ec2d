//! Defaults of HorizontalPodAutoscalers, and conversion between `autoscaling/v1` and `v2`. Fields
//! that `v1` lacks are stored as JSON in annotations, so objects round-trip through either version.

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::{go_format, object};

use crate::Features;
use crate::convert::canonicalize;

const METRICS: &str = "autoscaling.alpha.kubernetes.io/metrics";
const CURRENT_METRICS: &str = "autoscaling.alpha.kubernetes.io/current-metrics";
const CONDITIONS: &str = "autoscaling.alpha.kubernetes.io/conditions";
const BEHAVIOR: &str = "autoscaling.alpha.kubernetes.io/behavior";
/// The annotations that hold `autoscaling/v2` fields in `v1`.
pub(crate) const CARRIED: [&str; 4] = [METRICS, CURRENT_METRICS, CONDITIONS, BEHAVIOR];
const PERCENTAGE: &str = "targetCPUUtilizationPercentage";
const CURRENT_PERCENTAGE: &str = "currentCPUUtilizationPercentage";
const DEFAULT_PERCENTAGE: i64 = 80;

/// Sets the defaults of either version.
pub(super) fn default(autoscaler: &mut Object) {
    object::default(object::map_mut(autoscaler, "spec"), "minReplicas", 1);
    if object::text(autoscaler, "apiVersion") == "autoscaling/v1" {
        let others = read_annotation(autoscaler, METRICS, "[]autoscaling.v1.MetricSpec");
        if others.as_array().is_none_or(Vec::is_empty) {
            object::default(object::map_mut(autoscaler, "spec"), PERCENTAGE, DEFAULT_PERCENTAGE);
        }
        // Every read reports the current utilization in an annotation, too.
        let has_annotation =
            object::at(autoscaler, &["metadata", "annotations", CURRENT_METRICS]).is_some();
        if has_annotation
            || object::at(autoscaler, &["status", CURRENT_PERCENTAGE]).is_some_and(Value::is_number)
        {
            to_v2(autoscaler);
            to_v1(autoscaler);
        }
        return;
    }
    drop_round_trip_annotations(autoscaler);
    let spec = object::map_mut(autoscaler, "spec");
    if object::list(spec, "metrics").is_empty() {
        spec.insert("metrics", json!([cpu_metric(&json!(DEFAULT_PERCENTAGE))]));
    }
    if let Some(Value::Object(behavior)) = spec.get_mut("behavior") {
        let percent = json!({"type": "Percent", "value": 100, "periodSeconds": 15});
        let pods = json!({"type": "Pods", "value": 4, "periodSeconds": 15});
        let up = object::map_mut(behavior, "scaleUp");
        object::default(up, "stabilizationWindowSeconds", 0);
        default_scaling(up, json!([pods, percent]));
        default_scaling(object::map_mut(behavior, "scaleDown"), json!([percent]));
    }
}

/// Drops the part of the status that `v1` holds in annotations, which a new object cannot have.
pub(super) fn drop_status_annotations(new: &mut Object, _: &Features) {
    keep_status_annotations(new, &Object::new());
}

/// Restores the part of the status that `v1` holds in annotations, which an update cannot change.
pub(super) fn keep_status_annotations(new: &mut Object, old: &Object) {
    keep_annotations(new, old, [CURRENT_METRICS, CONDITIONS]);
}

/// Restores the part of the spec that `v1` holds in annotations, which a status write cannot change.
pub(super) fn keep_spec_annotations(new: &mut Object, old: &Object, _: &Features) {
    keep_annotations(new, old, [METRICS, BEHAVIOR]);
}

fn keep_annotations(new: &mut Object, old: &Object, names: [&str; 2]) {
    for name in names {
        let path = ["metadata", "annotations", name];
        let stored = object::at(old, &path);
        if object::at(new, &path) == stored {
            continue;
        }
        let annotations = object::map_mut(object::metadata_mut(new), "annotations");
        match stored {
            Some(value) => annotations.insert(name, value.clone()),
            None => annotations.remove(name),
        };
    }
}

fn default_scaling(rules: &mut Object, policies: Value) {
    object::default(rules, "selectPolicy", "Max");
    object::default(rules, "policies", policies);
}

/// The CPU utilization metric, the only one that `v1` has a field for.
fn cpu_metric(percentage: &Value) -> Value {
    let target = json!({"type": "Utilization", "averageUtilization": percentage});
    json!({"type": "Resource", "resource": {"name": "cpu", "target": target}})
}

/// The percentage of a CPU utilization metric, or `None` for any other metric.
fn percentage<'a>(metric: &'a Value, of: &str) -> Option<&'a Value> {
    let resource = &metric["resource"];
    let value = &resource[of]["averageUtilization"];
    let is_it = metric["type"] == "Resource" && resource["name"] == "cpu" && !value.is_null();
    is_it.then_some(value)
}

/// From `autoscaling/v2` to `autoscaling/v1`.
pub(super) fn to_v1(autoscaler: &mut Object) {
    drop_round_trip_annotations(autoscaler);
    let spec = object::map_mut(autoscaler, "spec");
    let behavior = spec.remove("behavior").unwrap_or_default();
    let metrics = into_list(spec.remove("metrics"));
    if let Some(percentage) = metrics.iter().find_map(|metric| percentage(metric, "target")) {
        spec.insert(PERCENTAGE, percentage.clone());
    }
    let others: Value =
        metrics.into_iter().filter(|metric| percentage(metric, "target").is_none()).collect();
    let status = object::map_mut(autoscaler, "status");
    let conditions = status.remove("conditions").unwrap_or_default();
    let current = status.remove("currentMetrics").unwrap_or_default();
    let last =
        object_list(&current).iter().filter_map(|metric| percentage(metric, "current")).next_back();
    if let Some(percentage) = last {
        status.insert(CURRENT_PERCENTAGE, percentage.clone());
    }
    for (name, kind, value) in [
        (METRICS, "[]autoscaling.v1.MetricSpec", others),
        (CURRENT_METRICS, "[]autoscaling.v1.MetricStatus", current),
        (CONDITIONS, "[]autoscaling.v1.Condition", conditions),
        (BEHAVIOR, "?autoscaling.Behavior", behavior),
    ] {
        if value.is_object() || !object_list(&value).is_empty() {
            let annotations = object::map_mut(object::metadata_mut(autoscaler), "annotations");
            annotations.insert(name, go_format::text(kind, &value).into());
        }
    }
    canonicalize(autoscaler, "autoscaling/v1");
}

/// The `v2` form of an autoscaler of either version.
pub(super) fn as_v2(autoscaler: &Object) -> Object {
    let mut converted = autoscaler.clone();
    if object::text(autoscaler, "apiVersion") == "autoscaling/v1" {
        to_v2(&mut converted);
    }
    converted
}

/// From `autoscaling/v1` to `autoscaling/v2`.
pub(super) fn to_v2(autoscaler: &mut Object) {
    let mut metrics =
        into_list(Some(read_annotation(autoscaler, METRICS, "[]autoscaling.v1.MetricSpec")));
    metrics.iter_mut().for_each(infer_target_type);
    let current = read_annotation(autoscaler, CURRENT_METRICS, "[]autoscaling.v1.MetricStatus");
    let conditions = read_annotation(autoscaler, CONDITIONS, "[]autoscaling.v1.Condition");
    let behavior = read_annotation(autoscaler, BEHAVIOR, "?autoscaling.Behavior");
    drop_round_trip_annotations(autoscaler);
    let spec = object::map_mut(autoscaler, "spec");
    if let Some(percentage) = spec.remove(PERCENTAGE).filter(|value| !value.is_null()) {
        metrics.push(cpu_metric(&percentage));
    }
    if metrics.is_empty() {
        metrics.push(cpu_metric(&json!(DEFAULT_PERCENTAGE)));
    }
    spec.insert("metrics", metrics.into());
    if behavior.as_object().is_some_and(|behavior| !behavior.is_empty()) {
        spec.insert("behavior", behavior);
    }
    let status = object::map_mut(autoscaler, "status");
    let percentage = status.remove(CURRENT_PERCENTAGE).filter(|value| !value.is_null());
    if current.is_array() {
        status.insert("currentMetrics", current);
    } else if let Some(percentage) = percentage {
        let current = json!({"averageUtilization": percentage});
        let metric = json!({"type": "Resource", "resource": {"name": "cpu", "current": current}});
        status.insert("currentMetrics", json!([metric]));
    }
    if conditions.is_array() {
        status.insert("conditions", conditions);
    }
    canonicalize(autoscaler, "autoscaling/v2");
}

/// Decodes a round-trip annotation. Returns null if it is absent or invalid.
fn read_annotation(autoscaler: &Object, name: &str, kind: &'static str) -> Value {
    let text = object::text_at(autoscaler, &["metadata", "annotations", name]);
    let value: Value = serde_json::from_str(text).unwrap_or_default();
    let is_list = kind.starts_with("[]");
    let fits = match &value {
        Value::Array(list) => is_list && list.iter().all(Value::is_object),
        Value::Object(_) => !is_list,
        _ => false,
    };
    if fits { go_format::read(kind, &value) } else { Value::Null }
}

fn drop_round_trip_annotations(autoscaler: &mut Object) {
    let metadata = object::metadata_mut(autoscaler);
    let Some(Value::Object(annotations)) = metadata.get_mut("annotations") else { return };
    CARRIED.iter().for_each(|name| drop(annotations.remove(name)));
    if annotations.is_empty() {
        metadata.remove("annotations");
    }
}

/// Infers the type of a target from the fields that are set, because `v1` does not record it.
fn infer_target_type(metric: &mut Value) {
    for field in ["object", "pods", "resource", "containerResource", "external"] {
        let Some(Value::Object(target)) =
            metric.get_mut(field).and_then(|one| one.get_mut("target"))
        else {
            continue;
        };
        let has = |name: &str| target.get(name).is_some_and(|value| !value.is_null());
        let kind = match field {
            "pods" => "AverageValue",
            "object" if has("averageValue") => "AverageValue",
            "external" if !has("value") => "AverageValue",
            "object" | "external" => "Value",
            _ if has("averageUtilization") => "Utilization",
            _ => "AverageValue",
        };
        // `v1` cannot omit this value.
        if field == "object" && kind == "AverageValue" && target.get("value") == Some(&json!("0")) {
            target.remove("value");
        }
        target.insert("type", kind.into());
    }
}

fn into_list(value: Option<Value>) -> Vec<Value> {
    match value {
        Some(Value::Array(list)) => list,
        _ => Vec::new(),
    }
}

fn object_list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[][..], Vec::as_slice)
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn an_update_through_v1_keeps_the_status() {
        let annotated =
            |annotations: Value| into_object(json!({"metadata": {"annotations": annotations}}));
        let old = annotated(json!({ CONDITIONS: "stored" }));
        let mut new = annotated(json!({ CURRENT_METRICS: "sent" }));
        keep_status_annotations(&mut new, &old);
        assert_eq!(new, old);
    }

    #[test]
    fn v2_round_trips_through_v1() {
        let metric = |kind: &str, field: &str, source: Value| json!({"type": kind, field: source});
        let average = json!({"type": "AverageValue", "averageValue": "10"});
        let reference = json!({"kind": "Deployment", "name": "d", "apiVersion": "apps/v1"});
        let new = into_object(json!({
            "kind": "HorizontalPodAutoscaler", "apiVersion": "autoscaling/v2", "metadata": {"name": "h"},
            "spec": {
                "scaleTargetRef": reference, "minReplicas": 1, "maxReplicas": 3,
                "metrics": [
                    metric("Pods", "pods", json!({"metric": {"name": "q"}, "target": average})),
                    metric("Object", "object", json!({
                        "describedObject": {"kind": "Service", "name": "s", "apiVersion": "v1"},
                        "metric": {"name": "r"}, "target": {"type": "Value", "value": "5"},
                    })),
                    metric("External", "external", json!({"metric": {"name": "e"}, "target": average})),
                    cpu_metric(&json!(70)),
                ],
                "behavior": {"scaleUp": {"selectPolicy": "Max", "policies": [
                    {"type": "Pods", "value": 4, "periodSeconds": 15}]}},
            },
            "status": {
                "currentReplicas": 1, "desiredReplicas": 2,
                "currentMetrics": [{"type": "Resource", "resource": {
                    "name": "cpu", "current": {"averageUtilization": 30, "averageValue": "3m"}}}],
                "conditions": [{"type": "AbleToScale", "status": "True", "lastTransitionTime": null}],
            },
        }));
        let mut old = new.clone();
        to_v1(&mut old);
        assert_eq!(old["spec"][PERCENTAGE], 70);
        assert_eq!(old["status"][CURRENT_PERCENTAGE], 30);
        assert!(!object::map(&old, "spec").unwrap().contains_key("metrics"));
        let annotations = &old["metadata"]["annotations"];
        assert!(annotations[METRICS].as_str().unwrap().starts_with(
            r#"[{"type":"Pods","pods":{"metricName":"q","targetAverageValue":"10"}},"#
        ));
        assert_eq!(
            annotations[BEHAVIOR],
            r#"{"ScaleUp":{"StabilizationWindowSeconds":null,"SelectPolicy":"Max","Policies":[{"Type":"Pods","Value":4,"PeriodSeconds":15}],"Tolerance":null},"ScaleDown":null}"#
        );
        to_v2(&mut old);
        assert_eq!(old, new);
    }

    #[test]
    fn invalid_annotations_are_ignored() {
        for text in ["", "x", "[1]", "{}", "[[[["] {
            let mut old =
                into_object(json!({"metadata": {"annotations": {METRICS: text}}, "spec": {}}));
            to_v2(&mut old);
            assert_eq!(old["spec"]["metrics"], json!([cpu_metric(&json!(80))]), "{text}");
        }
    }
}
