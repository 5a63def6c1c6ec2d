//! Computes a pod's total requests and limits (KEP-753, KEP-2837).

use std::collections::BTreeMap;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;

/// Quantities by resource name.
pub(super) type Amounts = BTreeMap<String, Quantity>;

/// A pod's `requests` or `limits`, including its overhead.
pub(super) fn of_pod(pod: &Object, kind: &str) -> Amounts {
    let mut all = of_containers(pod, kind);
    let overhead = object::at(pod, &["spec", "overhead"]).map(read).unwrap_or_default();
    for (name, amount) in overhead {
        // Overhead does not add a limit to an unlimited resource.
        if kind == "requests" || all.contains_key(&name) {
            add(&mut all, &name, amount);
        }
    }
    all
}

/// The total `requests` or `limits` of a pod's containers. Pod-level resources take precedence.
pub(super) fn of_containers(pod: &Object, kind: &str) -> Amounts {
    let mut running = Amounts::new();
    for container in object::list_at(pod, &["spec", "containers"]) {
        add_all(&mut running, &read(&container["resources"][kind]));
    }
    // Init containers run one at a time, beside the sidecars that started before them.
    let (mut sidecars, mut most) = (Amounts::new(), Amounts::new());
    for container in object::list_at(pod, &["spec", "initContainers"]) {
        let own = read(&container["resources"][kind]);
        let mut now = sidecars.clone();
        add_all(&mut now, &own);
        if container["restartPolicy"] == "Always" {
            add_all(&mut running, &own);
            sidecars = now.clone();
        }
        raise(&mut most, now);
    }
    raise(&mut running, most);
    let of_all = object::at(pod, &["spec", "resources", kind]).map(read).unwrap_or_default();
    let of_all = of_all.into_iter().filter(|(name, _)| {
        matches!(name.as_str(), "cpu" | "memory") || name.starts_with("hugepages-")
    });
    running.extend(of_all);
    running
}

/// Parses a map of quantities.
pub(super) fn read(amounts: &Value) -> Amounts {
    let entries = amounts.as_object().into_iter().flatten();
    entries
        .filter_map(|(name, text)| Some((name.to_string(), Quantity::parse(text.as_str()?).ok()?)))
        .collect()
}

/// Adds a quantity to a resource's total.
pub(super) fn add(amounts: &mut Amounts, name: &str, amount: Quantity) {
    let sum = match amounts.get(name) {
        Some(own) => own.plus(&amount),
        None => amount,
    };
    amounts.insert(name.to_owned(), sum);
}

fn add_all(amounts: &mut Amounts, others: &Amounts) {
    others.iter().for_each(|(name, amount)| add(amounts, name, amount.clone()));
}

/// Takes the maximum for each resource.
fn raise(amounts: &mut Amounts, others: Amounts) {
    for (name, amount) in others {
        if amounts.get(&name).is_none_or(|own| own.compare(&amount).is_lt()) {
            amounts.insert(name, amount);
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn what_pods_ask_for() {
        let one = |cpu: &str| json!({"resources": {"requests": {"cpu": cpu}}});
        let sidecar =
            |cpu: &str| json!({"restartPolicy": "Always", "resources": {"requests": {"cpu": cpu}}});
        for (spec, expected) in [
            (json!({"containers": [one("1"), one("500m")]}), "1500m"),
            (json!({"containers": [one("1")], "initContainers": [one("3"), one("2")]}), "3"),
            (json!({"containers": [one("1")], "initContainers": [sidecar("2")]}), "3"),
            (json!({"containers": [one("1")], "initContainers": [sidecar("2"), one("3")]}), "5"),
            (json!({"containers": [one("1")], "overhead": {"cpu": "1"}}), "2"),
            (json!({"containers": [one("1")], "resources": {"requests": {"cpu": "4"}}}), "4"),
        ] {
            let pod = into_object(json!({"spec": spec}));
            assert_eq!(of_pod(&pod, "requests")["cpu"].to_string(), expected, "{pod:?}");
        }
        let pod = into_object(json!({"spec": {"containers": [{}], "overhead": {"cpu": "1"}}}));
        assert!(of_pod(&pod, "limits").is_empty());
    }
}
