//! The table of HorizontalPodAutoscalers.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::versions;
use crate::table::cells::truncated_list;
use crate::table::{AGE, Cell, Column, NAME};

/// The most metrics listed. The rest are counted.
const LISTED_METRICS: usize = 2;
#[rustfmt::skip]
pub(super) const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Reference", Cell::Computed(reference)).like("io.k8s.api.autoscaling.v2.HorizontalPodAutoscalerSpec", "scaleTargetRef"),
    Column::string("Targets", Cell::Computed(targets)).like("io.k8s.api.autoscaling.v2.HorizontalPodAutoscalerSpec", "metrics"),
    Column::string("MinPods", Cell::Text(&["spec", "minReplicas"], "<unset>")).like("io.k8s.api.autoscaling.v2.HorizontalPodAutoscalerSpec", "minReplicas"),
    Column::string("MaxPods", Cell::Number(&["spec", "maxReplicas"])).like("io.k8s.api.autoscaling.v2.HorizontalPodAutoscalerSpec", "maxReplicas"),
    Column::string("Replicas", Cell::Number(&["status", "currentReplicas"])).like("io.k8s.api.autoscaling.v2.HorizontalPodAutoscalerStatus", "currentReplicas"),
    AGE,
];

fn reference(object: &Object) -> Value {
    let part = |name: &str| object::text_at(object, &["spec", "scaleTargetRef", name]);
    format!("{}/{}", part("kind"), part("name")).into()
}

/// `current/target` of each metric. A `v1` object is converted first.
fn targets(object: &Object) -> Value {
    let object = &versions::as_v2(object);
    let specs = object::list_at(object, &["spec", "metrics"]);
    let current = object::list_at(object, &["status", "currentMetrics"]);
    let texts: Vec<String> =
        specs.iter().enumerate().map(|(index, spec)| metric(spec, current.get(index))).collect();
    if texts.is_empty() {
        return "<none>".into();
    }
    let count = texts.len();
    truncated_list(texts, LISTED_METRICS, ", ", count).into()
}

fn metric(spec: &Value, current: Option<&Value>) -> String {
    let kind = spec.get("type").and_then(Value::as_str).unwrap_or("");
    let source = match kind {
        "Resource" => "resource",
        "ContainerResource" => "containerResource",
        "Pods" => "pods",
        "Object" => "object",
        "External" => "external",
        _ => return "<unknown type>".to_owned(),
    };
    let part = |value: Option<&Value>, path: [&str; 2]| {
        text(value?.get(source)?.get(path[0])?.get(path[1])?)
    };
    let target = |name| part(Some(spec), ["target", name]);
    let now = |name| part(current, ["current", name]).unwrap_or_else(|| "<unknown>".to_owned());
    let label = spec.get(source).and_then(|source| source.get("name")).and_then(Value::as_str);
    let label = label.map(|label| format!("{label}: ")).unwrap_or_default();
    match (source, target("averageValue")) {
        ("pods", average) => format!("{}/{}", now("averageValue"), average.unwrap_or_default()),
        ("object" | "external", Some(average)) => {
            format!("{}/{average} (avg)", now("averageValue"))
        }
        ("object" | "external", None) => {
            format!("{}/{}", now("value"), target("value").unwrap_or_default())
        }
        (_, Some(average)) => format!("{label}{}/{average}", now("averageValue")),
        (_, None) => {
            let percent = |utilization: Option<String>| utilization.map(|number| number + "%");
            let target = percent(target("averageUtilization"));
            let now = percent(part(current, ["current", "averageUtilization"]));
            let now = now.as_deref();
            let target = target.as_deref();
            format!("{label}{}/{}", now.unwrap_or("<unknown>"), target.unwrap_or("<auto>"))
        }
    }
}

fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone().into()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn metrics_of_every_kind() {
        let resource = json!({"type": "Resource", "resource": {"name": "cpu", "target": {"averageUtilization": 60}}});
        let current = json!({"resource": {"name": "cpu", "current": {"averageUtilization": 33}}});
        for (spec, current, expected) in [
            (resource.clone(), Some(current), "cpu: 33%/60%"),
            (resource, None, "cpu: <unknown>/60%"),
            (
                json!({"type": "Pods", "pods": {"target": {"averageValue": "10"}}}),
                None,
                "<unknown>/10",
            ),
            (
                json!({"type": "Object", "object": {"target": {"value": "2"}}}),
                Some(json!({"object": {"current": {"value": "1"}}})),
                "1/2",
            ),
            (
                json!({"type": "External", "external": {"target": {"averageValue": "2"}}}),
                Some(json!({"external": {"current": {"averageValue": "1"}}})),
                "1/2 (avg)",
            ),
            (
                json!({"type": "ContainerResource", "containerResource": {"name": "memory", "target": {"averageValue": "1Gi"}}}),
                None,
                "memory: <unknown>/1Gi",
            ),
            (json!({"type": "Other"}), None, "<unknown type>"),
        ] {
            assert_eq!(metric(&spec, current.as_ref()), expected);
        }
    }

    #[test]
    fn many_metrics_are_counted() {
        let one = json!({"type": "Pods", "pods": {"target": {"averageValue": "1"}}});
        let object = into_object(json!({"spec": {"metrics": [one, one, one]}}));
        assert_eq!(targets(&object), "<unknown>/1, <unknown>/1 + 1 more...");
        let first = into_object(json!({
            "apiVersion": "autoscaling/v1", "spec": {"targetCPUUtilizationPercentage": 70},
        }));
        assert_eq!(targets(&first), "cpu: <unknown>/70%");
        assert_eq!(targets(&Object::new()), "<none>");
    }
}
