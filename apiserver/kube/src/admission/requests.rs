//! What a pod asks for as a whole (KEP-753, KEP-2837): the containers that run together, or the one that needs
//! most before them, and what its runtime costs.

use std::collections::BTreeMap;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;

/// Amounts by the names of resources.
pub(super) type Amounts = BTreeMap<String, Quantity>;

/// The `requests` or the `limits` of a pod, with what its runtime costs.
pub(super) fn of_pod(pod: &Object, kind: &str) -> Amounts {
    let mut all = of_containers(pod, kind);
    let overhead = object::at(pod, &["spec", "overhead"]).map(read).unwrap_or_default();
    for (name, amount) in overhead {
        // What is not limited does not become so by what is added.
        if kind == "requests" || all.contains_key(&name) {
            add(&mut all, &name, amount);
        }
    }
    all
}

/// The `requests` or the `limits` of a pod's containers together, or of the pod as a whole where it has
/// such.
pub(super) fn of_containers(pod: &Object, kind: &str) -> Amounts {
    let mut running = Amounts::new();
    for container in object::list_at(pod, &["spec", "containers"]) {
        add_all(&mut running, &read(&container["resources"][kind]));
    }
    // Those before the others run one by one, beside sidecars that were started earlier and stay.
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

/// The amounts in a map.
pub(super) fn read(amounts: &Value) -> Amounts {
    let entries = amounts.as_object().into_iter().flatten();
    entries
        .filter_map(|(name, text)| Some((name.to_string(), Quantity::parse(text.as_str()?).ok()?)))
        .collect()
}

/// Adds an amount to what is there.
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

/// Takes those of the other amounts that are larger.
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
