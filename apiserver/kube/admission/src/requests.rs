//! Computes a pod's total requests and limits (KEP-753, KEP-2837).

use std::collections::BTreeMap;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_resources::Features;

/// Quantities by resource name.
pub(super) type Amounts = BTreeMap<String, Quantity>;

/// A pod's `requests` or `limits`, including its overhead.
pub(super) fn of_pod(pod: &Object, kind: &str) -> Amounts {
    with_overhead(pod, kind, of_containers(pod, kind))
}

/// Like [`of_pod`], with what a container still has until its node carries out a resize.
pub(super) fn of_running_pod(pod: &Object, kind: &str, features: &Features) -> Amounts {
    let mut conditions = object::list_at(pod, &["status", "conditions"]).iter();
    let is_infeasible =
        conditions.any(|one| one["type"] == "PodResizePending" && one["reason"] == "Infeasible");
    let statuses = ["containerStatuses", "initContainerStatuses"].into_iter();
    let statuses: BTreeMap<_, _> = statuses
        .flat_map(|field| object::list_at(pod, &["status", field]))
        .map(|status| (status["name"].as_str(), status))
        .collect();
    if features.includes(mainstay_resources::changes::RESIZE_TOTALS) {
        return with_overhead(pod, kind, largest_total(pod, kind, &statuses, is_infeasible));
    }
    let of_container = |container: &Value| {
        let mut amounts = read(&container["resources"][kind]);
        let status = statuses.get(&container["name"].as_str());
        let Some(status) = status.filter(|one| one["resources"].is_object()) else {
            return amounts;
        };
        if is_infeasible {
            amounts.clear();
        }
        raise(&mut amounts, read(&status["resources"][kind]));
        if kind == "requests" {
            raise(&mut amounts, read(&status["allocatedResources"]));
        }
        amounts
    };
    with_overhead(pod, kind, total(pod, kind, of_container))
}

/// The largest of three totals: what the containers ask for, were allocated, and have now.
fn largest_total(
    pod: &Object,
    kind: &str,
    statuses: &BTreeMap<Option<&str>, &Value>,
    is_infeasible: bool,
) -> Amounts {
    let mut largest = Amounts::new();
    for skipped in 0..if statuses.is_empty() { 1 } else { 3 } {
        let of_container = |container: &Value| {
            let status = statuses.get(&container["name"].as_str());
            // Where one is absent, the next stands in.
            let sources = [
                status.map(|one| &one["resources"][kind]),
                status.filter(|_| kind == "requests").map(|one| &one["allocatedResources"]),
                (!is_infeasible).then(|| &container["resources"][kind]),
            ];
            let mut sources = sources.into_iter().skip(skipped).flatten();
            sources.find(|one| one.is_object()).map(read).unwrap_or_default()
        };
        raise(&mut largest, total(pod, kind, of_container));
    }
    largest
}

fn with_overhead(pod: &Object, kind: &str, mut all: Amounts) -> Amounts {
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
    total(pod, kind, |container| read(&container["resources"][kind]))
}

/// `of_running` gives the amounts of a container or sidecar.
fn total(pod: &Object, kind: &str, of_running: impl Fn(&Value) -> Amounts) -> Amounts {
    let mut running = Amounts::new();
    for container in object::list_at(pod, &["spec", "containers"]) {
        add_all(&mut running, &of_running(container));
    }
    // Init containers run one at a time, beside the sidecars that started before them.
    let mut sidecars = Amounts::new();
    let mut most = Amounts::new();
    for container in object::list_at(pod, &["spec", "initContainers"]) {
        let is_sidecar = container["restartPolicy"] == "Always";
        let own =
            if is_sidecar { of_running(container) } else { read(&container["resources"][kind]) };
        let mut now = sidecars.clone();
        add_all(&mut now, &own);
        if is_sidecar {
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
