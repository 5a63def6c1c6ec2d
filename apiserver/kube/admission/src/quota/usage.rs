//! Computes the quota usage of one object.

use std::collections::BTreeMap;

use mainstay_json::Value;
use mainstay_machinery::clock::{Now, parse_time};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_resources::Features;

use super::super::requests::of_running_pod;
pub(super) use super::super::requests::{Amounts, add};
use super::super::volumes::class_of;

/// The usage of an object.
pub(super) fn usage(row: &Resource, object: &Object, features: &Features) -> Amounts {
    let mut amounts = Amounts::new();
    let counted = match row.group.as_str() {
        "" => format!("count/{}", row.plural),
        group => format!("count/{}.{group}", row.plural),
    };
    add(&mut amounts, &counted, one());
    if is_resource_claim(row) {
        devices(object, &mut amounts);
    }
    if !row.group.is_empty() {
        return amounts;
    }
    match row.plural.as_str() {
        "pods" => pod(object, &mut amounts, features),
        "services" => service(object, &mut amounts),
        "persistentvolumeclaims" => claim(object, &mut amounts),
        "configmaps" | "secrets" | "replicationcontrollers" | "resourcequotas" => {
            add(&mut amounts, &row.plural, one());
        }
        _ => {}
    }
    amounts
}

/// Like [`usage`], at a time. A pod whose deletion is overdue, as on a lost node, must not keep its
/// replacement from being created, and so only counts as an object.
pub(super) fn usage_at(row: &Resource, object: &Object, now: Now, features: &Features) -> Amounts {
    let mut amounts = usage(row, object, features);
    if overdue_after(row, object).is_some_and(|second| second < now.unix_seconds()) {
        amounts.retain(|name, _| name == "count/pods");
    }
    amounts
}

/// The Unix time after which a pod's deletion is overdue.
pub(super) fn overdue_after(row: &Resource, object: &Object) -> Option<i64> {
    let grace = object::at(object, &["metadata", "deletionGracePeriodSeconds"])?.as_i64()?;
    let deletion = parse_time(object::meta_text(object, "deletionTimestamp"))?;
    (row.group.is_empty() && row.plural == "pods").then(|| deletion.saturating_add(grace))
}

fn one() -> Quantity {
    whole(1)
}

fn whole(number: usize) -> Quantity {
    Quantity::parse(&number.to_string()).expect("a whole number is a quantity")
}

/// A pod in a terminal phase uses no compute resources.
fn has_ended(pod: &Object) -> bool {
    matches!(object::text_at(pod, &["status", "phase"]), "Succeeded" | "Failed")
}

fn pod(pod: &Object, amounts: &mut Amounts, features: &Features) {
    if has_ended(pod) {
        return;
    }
    add(amounts, "pods", one());
    for kind in ["requests", "limits"] {
        for (name, amount) in of_running_pod(pod, kind, features) {
            let short = matches!(name.as_str(), "cpu" | "memory" | "ephemeral-storage")
                || name.starts_with("hugepages-");
            if kind == "requests" && short {
                add(amounts, &name, amount.clone());
            }
            add(amounts, &format!("{kind}.{name}"), amount);
        }
    }
}

/// The limited resources that containers do not specify, with the containers' names. As in
/// kube-apiserver, this applies to CPU and memory only.
pub(super) fn missing_resources(hard: &Amounts, pod: &Object) -> Option<String> {
    let of_all = object::at(pod, &["spec", "resources"]);
    if !object::same(of_all, None) {
        return None;
    }
    let missing = hard.keys().filter_map(|resource| {
        let (kind, name) = resource.split_once('.').unwrap_or(("requests", resource));
        if !matches!(name, "cpu" | "memory") || !matches!(kind, "requests" | "limits") {
            return None;
        }
        let containers = ["initContainers", "containers"].into_iter();
        let containers = containers.flat_map(|field| object::list_at(pod, &["spec", field]));
        let unset = containers.filter(|one| one["resources"][kind][name].is_null());
        let mut unset: Vec<&str> = unset.filter_map(|one| one["name"].as_str()).collect();
        unset.sort_unstable();
        (!unset.is_empty()).then(|| format!("{resource} for: {}", unset.join(",")))
    });
    let missing: Vec<String> = missing.collect();
    (!missing.is_empty()).then(|| missing.join("; "))
}

fn service(service: &Object, amounts: &mut Amounts) {
    add(amounts, "services", one());
    let kind = object::text_at(service, &["spec", "type"]);
    let ports = object::list_at(service, &["spec", "ports"]);
    let allocates = object::at(service, &["spec", "allocateLoadBalancerNodePorts"]);
    let node_ports = match kind {
        "NodePort" => ports.len(),
        "LoadBalancer" if allocates != Some(&Value::Bool(false)) => ports.len(),
        "LoadBalancer" => ports.iter().filter(|port| port.get("nodePort").is_some()).count(),
        _ => 0,
    };
    if node_ports > 0 {
        add(amounts, "services.nodeports", whole(node_ports));
    }
    if kind == "LoadBalancer" {
        add(amounts, "services.loadbalancers", one());
    }
}

fn claim(claim: &Object, amounts: &mut Amounts) {
    add(amounts, "persistentvolumeclaims", one());
    let class = class_of(claim);
    let of_class = |name: &str| format!("{class}.storageclass.storage.k8s.io/{name}");
    if !class.is_empty() {
        add(amounts, &of_class("persistentvolumeclaims"), one());
    }
    let storage = object::text_at(claim, &["spec", "resources", "requests", "storage"]);
    if let Ok(storage) = Quantity::parse(storage) {
        // After a failed expansion the request may be lowered, but the volume keeps its size.
        let allocated = object::text_at(claim, &["status", "allocatedResources", "storage"]);
        let larger = Quantity::parse(allocated).ok().filter(|one| one.compare(&storage).is_gt());
        let storage = larger.unwrap_or(storage);
        if !class.is_empty() {
            add(amounts, &of_class("requests.storage"), storage.clone());
        }
        add(amounts, "requests.storage", storage);
    }
}

pub(super) fn is_resource_claim(resource: &Resource) -> bool {
    resource.group == "resource.k8s.io" && resource.plural == "resourceclaims"
}

/// The devices that a ResourceClaim may get, by class.
fn devices(claim: &Object, amounts: &mut Amounts) {
    /// A request for all devices counts as the most that a claim can be allocated.
    const MOST_DEVICES: u64 = 32;
    for request in object::list_at(claim, &["spec", "devices", "requests"]) {
        let alternatives = request["firstAvailable"].as_array().into_iter().flatten();
        // In v1beta1 the fields of `exactly` are part of the request.
        let exact = request.get("exactly").unwrap_or(request);
        // Only one alternative is allocated, so each class counts with its largest.
        let mut largest: BTreeMap<&str, u64> = BTreeMap::new();
        for choice in alternatives.chain([exact]) {
            let class = choice["deviceClassName"].as_str().filter(|class| !class.is_empty());
            let Some(class) = class else { continue };
            let count = if choice["allocationMode"] == "All" {
                MOST_DEVICES
            } else {
                choice["count"].as_u64().unwrap_or(1)
            };
            largest.entry(class).and_modify(|most| *most = count.max(*most)).or_insert(count);
        }
        for (class, count) in largest {
            add(
                amounts,
                &format!("{class}.deviceclass.resource.k8s.io/devices"),
                whole(count as usize),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn texts(amounts: Amounts) -> Vec<String> {
        amounts.iter().map(|(name, amount)| format!("{name}={amount}")).collect()
    }

    #[test]
    fn what_objects_use() {
        let container =
            |cpu: &str| json!({"resources": {"requests": {"cpu": cpu}, "limits": {"cpu": "2"}}});
        let mut amounts = Amounts::new();
        let object = json!({"spec": {"containers": [container("100m"), container("1")],
            "initContainers": [container("3")]}});
        pod(&into_object(object), &mut amounts, &Features::default());
        assert_eq!(texts(amounts), ["cpu=3", "limits.cpu=4", "pods=1", "requests.cpu=3"]);
        let mut amounts = Amounts::new();
        let object = json!({"spec": {"type": "LoadBalancer", "ports": [{}, {}]}});
        service(&into_object(object), &mut amounts);
        let expected = ["services=1", "services.loadbalancers=1", "services.nodeports=2"];
        assert_eq!(texts(amounts), expected);
        let mut amounts = Amounts::new();
        pod(
            &into_object(json!({"status": {"phase": "Failed"}})),
            &mut amounts,
            &Features::default(),
        );
        assert!(amounts.is_empty());
    }

    #[test]
    fn containers_must_specify_limited_resources() {
        let hard = ["cpu", "limits.memory", "pods", "requests.storage"];
        let hard = hard.into_iter().map(|name| (name.to_owned(), one())).collect();
        let container =
            |name: &str, resources: Value| json!({"name": name, "resources": resources});
        let pod = json!({"spec": {
            "containers": [container("b", json!({"requests": {"cpu": "1"}})), container("a", json!({}))],
            "initContainers": [container("i", json!({"limits": {"memory": "1"}}))],
        }});
        let missing = missing_resources(&hard, &into_object(pod));
        assert_eq!(missing.as_deref(), Some("cpu for: a,i; limits.memory for: a,b"));
    }
}
