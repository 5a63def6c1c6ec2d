//! The quality-of-service class of a Pod.

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::quantity::Quantity;

use crate::Features;
use crate::changes;

const COUNTED: [&str; 2] = ["cpu", "memory"];

fn replaces_containers(of_pod: &Value, features: &Features) -> bool {
    let has = |kind| of_pod[kind].as_object().is_some_and(|amounts| !amounts.is_empty());
    !of_pod.is_null()
        && (has("requests") || has("limits") || !features.includes(changes::EMPTY_POD_RESOURCES))
}

/// The class of one resource in a `resources` field.
fn class(resources: &Value, name: &str, features: &Features) -> &'static str {
    let counts = |amount: &Quantity| {
        amount.is_positive()
            || (!amount.is_zero() && features.includes(changes::SIGNED_QOS_AMOUNTS))
    };
    let amount = |kind: &str| Quantity::parse(resources[kind][name].as_str()?).ok().filter(counts);
    match (amount("requests"), amount("limits")) {
        (None, None) => "BestEffort",
        (Some(request), Some(limit)) if request.compare(&limit).is_eq() => "Guaranteed",
        _ => "Burstable",
    }
}

/// Guaranteed if CPU and memory are limited everywhere and the requests equal the limits, BestEffort if neither is
/// requested or limited, otherwise Burstable. Pod-level resources take the place of those of the containers.
pub fn quality_of_service(pod: &Object, features: &Features) -> &'static str {
    let all: Vec<&Value> = match object::at(pod, &["spec", "resources"]) {
        Some(resources) if replaces_containers(resources, features) => vec![resources],
        _ => ["containers", "initContainers"]
            .iter()
            .flat_map(|list| object::list_at(pod, &["spec", list]))
            .map(|container| &container["resources"])
            .collect(),
    };
    let mut classes =
        all.into_iter().flat_map(|resources| COUNTED.map(|name| class(resources, name, features)));
    let first = classes.next().unwrap_or("BestEffort");
    if classes.all(|class| class == first) { first } else { "Burstable" }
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
            assert_eq!(
                quality_of_service(&into_object(json!({"spec": spec})), &Features::default()),
                expected,
                "{spec}"
            );
        }
    }
}
