//! The quality-of-service class of a Pod.

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::quantity::Quantity;

use crate::changes;

const COUNTED: [&str; 2] = ["cpu", "memory"];

/// A quantity for each of [`COUNTED`].
type Amounts = [Option<Quantity>; 2];

/// The positive CPU and memory quantities in the `requests` or `limits` of a `resources` field.
fn counted(resources: &Value, kind: &str) -> Amounts {
    let amounts = &resources[kind];
    COUNTED.map(|name| Quantity::parse(amounts[name].as_str()?).ok().filter(Quantity::is_positive))
}

fn add(sums: &mut Amounts, more: Amounts) {
    for (sum, amount) in sums.iter_mut().zip(more) {
        *sum = [sum.take(), amount].into_iter().flatten().reduce(|sum, amount| sum.plus(&amount));
    }
}

fn replaces_containers(of_pod: &Value) -> bool {
    let has = |kind| of_pod[kind].as_object().is_some_and(|amounts| !amounts.is_empty());
    !of_pod.is_null()
        && (has("requests") || has("limits") || !changes::EMPTY_POD_RESOURCES.applies())
}

/// Guaranteed if CPU and memory are limited everywhere and the requests equal the limits, BestEffort if neither is
/// requested or limited, otherwise Burstable. Pod-level resources take the place of those of the containers.
pub fn quality_of_service(pod: &Object) -> &'static str {
    let all: Vec<&Value> = match object::at(pod, &["spec", "resources"]) {
        Some(resources) if replaces_containers(resources) => vec![resources],
        _ => ["containers", "initContainers"]
            .iter()
            .flat_map(|list| object::list_at(pod, &["spec", list]))
            .map(|container| &container["resources"])
            .collect(),
    };
    let (mut requests, mut limits) = (Amounts::default(), Amounts::default());
    let mut is_limited = true;
    for resources in all {
        let own = counted(resources, "limits");
        is_limited &= own.iter().all(Option::is_some);
        add(&mut limits, own);
        add(&mut requests, counted(resources, "requests"));
    }
    let is_equal = |pair: (&Option<Quantity>, &Option<Quantity>)| match pair {
        (Some(request), Some(limit)) => request.compare(limit).is_eq(),
        _ => false,
    };
    if requests.iter().chain(&limits).all(Option::is_none) {
        "BestEffort"
    } else if is_limited && requests.iter().zip(&limits).all(is_equal) {
        "Guaranteed"
    } else {
        "Burstable"
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn qos_classes() {
        let both = json!({"cpu": "1", "memory": "1Gi"});
        let fixed = json!({"limits": both, "requests": both});
        let some = json!({"requests": {"cpu": "1"}});
        for (of_pod, of_container, expected) in [
            (Value::Null, json!({}), "BestEffort"),
            (Value::Null, json!({"requests": {"cpu": "0"}}), "BestEffort"),
            (Value::Null, some.clone(), "Burstable"),
            (Value::Null, fixed.clone(), "Guaranteed"),
            (fixed.clone(), json!({}), "Guaranteed"),
            (some, fixed, "Burstable"),
        ] {
            let spec = json!({"resources": of_pod, "containers": [{"resources": of_container}]});
            assert_eq!(quality_of_service(&into_object(json!({"spec": spec}))), expected, "{spec}");
        }
    }
}
