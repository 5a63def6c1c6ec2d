//! Services.

mod table;
pub mod validation;
mod warnings;

use std::collections::{HashMap, HashSet};

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names, object};

use crate::Features;
use crate::address_range::family_of;
use crate::disabled;
use crate::kind::{Create, Delete, Kind, Status, Storage, Update};
use crate::table::Table;
use crate::validation::addresses;
use crate::validation::field_ref::FieldRef;

pub(crate) static KIND: Kind = Kind {
    name_rule: names::dns_1035_label,
    gated_name_rule: Some((feature!(RelaxedServiceNameValidation), names::dns_label)),
    defaults,
    validate: validation::validate,
    warnings: |service, _, features| {
        warnings::of_spec(
            &FieldRef::of(service, "metadata"),
            &FieldRef::of(service, "spec"),
            features,
        )
    },
    create: Create {
        prepare: |service, _| drop_unused_traffic_policy(object::map_mut(service, "spec")),
        ..Create::DEFAULT
    },
    update: Update {
        prepare: |new, old, _| prepare_update(new, old),
        validate: |new, old, _| validation::validate_update(new, old),
        errors_first: true,
        creates: true,
        ..Update::DEFAULT
    },
    status: Status {
        validate: |new, _, features| validation::validate_status(new, features),
        warnings: addresses::load_balancer_warnings,
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage {
        complete: |service, family| add_ip_families(object::map_mut(service, "spec"), family),
        ..Storage::DEFAULT
    },
    table: Table::of(table::COLUMNS),
    ..Kind::new("", "services")
};

fn defaults(object: &mut Object, _: &Features) {
    let spec = object::map_mut(object, "spec");
    object::default_text(spec, "sessionAffinity", "None");
    object::default_text(spec, "type", "ClusterIP");
    if object::text(spec, "sessionAffinity") == "ClientIP" {
        let config = object::map_mut(spec, "sessionAffinityConfig");
        object::default(object::map_mut(config, "clientIP"), "timeoutSeconds", 10_800);
    } else {
        spec.remove("sessionAffinityConfig");
    }
    if let Some(Value::Array(ports)) = spec.get_mut("ports") {
        for port in ports.iter_mut().filter_map(Value::as_object_mut) {
            object::default_text(port, "protocol", "TCP");
            let unset = match port.get("targetPort") {
                None | Some(Value::Null) => true,
                Some(target) => target == &json!(0) || target == &json!(""),
            };
            if unset && let Some(number) = port.get("port").cloned() {
                port.insert("targetPort", number);
            }
        }
    }
    if is_external(spec) {
        object::default_text(spec, "externalTrafficPolicy", "Cluster");
    }
    if has_node_ports(spec) || object::text(spec, "type") == "ClusterIP" {
        object::default(spec, "internalTrafficPolicy", "Cluster");
    }
    if !is_load_balancer(spec) {
        return;
    }
    object::default(spec, "allocateLoadBalancerNodePorts", true);
    let ingress =
        object.get_mut("status").and_then(|status| status.pointer_mut("/loadBalancer/ingress"));
    let points = ingress.and_then(Value::as_array_mut).into_iter().flatten();
    for point in points.filter_map(Value::as_object_mut) {
        if !object::text(point, "ip").is_empty() {
            object::default(point, "ipMode", "VIP");
        }
    }
}

fn has_cluster_ip(spec: &Object) -> bool {
    object::text(spec, "type") != "ExternalName"
}

fn has_node_ports(spec: &Object) -> bool {
    matches!(object::text(spec, "type"), "NodePort" | "LoadBalancer")
}

/// A load balancer that allocates none has only the node ports that its client names.
fn allocates_node_ports(spec: &Object) -> bool {
    let declines = spec.get("allocateLoadBalancerNodePorts") == Some(&Value::Bool(false));
    has_node_ports(spec) && !(is_load_balancer(spec) && declines)
}

fn is_load_balancer(spec: &Object) -> bool {
    object::text(spec, "type") == "LoadBalancer"
}

fn has_health_check(spec: &Object) -> bool {
    is_load_balancer(spec) && object::text(spec, "externalTrafficPolicy") == "Local"
}

fn is_external(spec: &Object) -> bool {
    has_node_ports(spec)
        || (object::text(spec, "type") == "ClusterIP"
            && !object::list(spec, "externalIPs").is_empty())
}

/// The node ports of the Service's ports, without the unset ones.
fn node_ports(spec: &Object) -> HashSet<i64> {
    let numbers = object::list(spec, "ports").iter().filter_map(|port| port["nodePort"].as_i64());
    numbers.filter(|number| *number != 0).collect()
}

fn ports_mut(spec: &mut Object) -> impl Iterator<Item = &mut Object> {
    let ports = spec.get_mut("ports").and_then(Value::as_array_mut);
    ports.into_iter().flatten().filter_map(Value::as_object_mut)
}

/// An invalid policy stays, for validation to refuse it.
fn drop_unused_traffic_policy(spec: &mut Object) {
    let is_valid = matches!(object::text(spec, "internalTrafficPolicy"), "Cluster" | "Local");
    if is_valid && !has_cluster_ip(spec) {
        spec.remove("internalTrafficPolicy");
    }
}

fn prepare_update(new: &mut Object, old: &Object) {
    let empty = Object::new();
    let spec = object::map_mut(new, "spec");
    let before = object::map(old, "spec").unwrap_or(&empty);
    keep_allocated_values(spec, before);
    sync_cluster_ips(spec, before);
    drop_type_dependent_fields(spec, before);
    drop_unused_traffic_policy(spec);
    if !is_load_balancer(spec) {
        disabled::drop_fields(new, "status", &["loadBalancer"]);
    }
}

/// An update that omits what the server allocated keeps it, so that a manifest can replace its own Service.
fn keep_allocated_values(spec: &mut Object, before: &Object) {
    if has_cluster_ip(before) && has_cluster_ip(spec) {
        if object::text(spec, "clusterIP").is_empty() {
            object::copy_field(before, spec, "clusterIP");
        }
        if object::list(spec, "clusterIPs").is_empty() {
            object::copy_field(before, spec, "clusterIPs");
        }
    }
    if allocates_node_ports(before) && allocates_node_ports(spec) {
        let claimed = node_ports(spec);
        let stored: HashMap<&str, Option<i64>> = object::list(before, "ports")
            .iter()
            .map(|one| (one["name"].as_str().unwrap_or(""), one["nodePort"].as_i64()))
            .collect();
        for port in ports_mut(spec).filter(|port| object::integer_at(port, &["nodePort"]) == 0) {
            let number = stored.get(object::text(port, "name")).copied().flatten();
            if let Some(number) = number.filter(|number| !claimed.contains(number)) {
                port.insert("nodePort", number.into());
            }
        }
    }
    if has_health_check(before)
        && has_health_check(spec)
        && object::integer_at(spec, &["healthCheckNodePort"]) == 0
    {
        object::copy_field(before, spec, "healthCheckNodePort");
    }
}

/// A client that changes only `clusterIP` also changes `clusterIPs`.
fn sync_cluster_ips(spec: &mut Object, before: &Object) {
    let address = object::text(spec, "clusterIP").to_owned();
    if address == object::text(before, "clusterIP") {
        if object::list(spec, "clusterIPs").is_empty() {
            object::copy_field(before, spec, "clusterIPs");
        }
    } else if object::same(spec.get("clusterIPs"), before.get("clusterIPs")) {
        if address.is_empty() {
            spec.remove("clusterIPs")
        } else {
            spec.insert("clusterIPs", json!([address]))
        };
    }
}

/// Drops the fields that the old spec needed and the new one does not, unless the client changed them too.
fn drop_type_dependent_fields(spec: &mut Object, before: &Object) {
    type Condition = fn(&Object) -> bool;
    const DEPENDENT: [(Condition, &[&str]); 7] = [
        (has_cluster_ip, &["clusterIP", "clusterIPs"]),
        (has_cluster_ip, &["ipFamilies"]),
        (has_cluster_ip, &["ipFamilyPolicy"]),
        (has_health_check, &["healthCheckNodePort"]),
        (is_load_balancer, &["allocateLoadBalancerNodePorts"]),
        (is_load_balancer, &["loadBalancerClass"]),
        (is_external, &["externalTrafficPolicy"]),
    ];
    let stored = node_ports(before);
    if has_node_ports(before) && !has_node_ports(spec) && node_ports(spec).is_subset(&stored) {
        ports_mut(spec).for_each(|port| drop(port.remove("nodePort")));
    }
    for (needs, fields) in DEPENDENT {
        let is_unchanged =
            fields.iter().all(|field| object::same(spec.get(field), before.get(field)));
        if needs(before) && !needs(spec) && is_unchanged {
            fields.iter().for_each(|field| drop(spec.remove(field)));
        }
    }
}

/// Adds the dual-stack fields to a Service that predates them.
fn add_ip_families(spec: &mut Object, primary_family: &'static str) {
    if object::text(spec, "type") == "ExternalName" {
        spec.remove("internalTrafficPolicy");
        return;
    }
    let address = object::text(spec, "clusterIP").to_owned();
    if !address.is_empty() && object::list(spec, "clusterIPs").is_empty() {
        spec.insert("clusterIPs", json!([address]));
    }
    if !object::list(spec, "ipFamilies").is_empty() {
        return;
    }
    let families: Vec<&str> = if address != "None" {
        let texts = object::list(spec, "clusterIPs").iter().filter_map(Value::as_str);
        texts.filter_map(|text| text.parse().ok()).map(family_of).collect()
    } else if object::same(spec.get("selector"), None) {
        vec![primary_family, if primary_family == "IPv4" { "IPv6" } else { "IPv4" }]
    } else {
        vec![primary_family]
    };
    if !families.is_empty() {
        let policy = if families.len() == 1 { "SingleStack" } else { "RequireDualStack" };
        spec.insert("ipFamilyPolicy", policy.into());
        spec.insert("ipFamilies", families.into());
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_service_gets_its_defaults() {
        let mut service = into_object(json!({"spec": {"ports": [{"port": 80}]}}));
        defaults(&mut service, &Features::default());
        assert_eq!(
            service["spec"],
            json!({
                "type": "ClusterIP", "sessionAffinity": "None", "internalTrafficPolicy": "Cluster",
                "ports": [{"port": 80, "protocol": "TCP", "targetPort": 80}],
            })
        );
    }

    #[test]
    fn a_load_balancer_address_gets_its_mode() {
        let mut service = into_object(
            json!({"spec": {"type": "LoadBalancer"}, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.7"}, {"hostname": "h"}]}}}),
        );
        defaults(&mut service, &Features::default());
        assert_eq!(
            service["status"]["loadBalancer"]["ingress"],
            json!([{"ip": "192.0.2.7", "ipMode": "VIP"}, {"hostname": "h"}])
        );
    }

    #[test]
    fn a_load_balancer_that_allocates_no_node_ports_releases_an_omitted_one() {
        for (allocates, expected) in [(true, json!(30001)), (false, Value::Null)] {
            let service = |port: Value| {
                into_object(
                    json!({"spec": {"type": "LoadBalancer", "allocateLoadBalancerNodePorts": allocates, "ports": [port]}}),
                )
            };
            let mut new = service(json!({"port": 80}));
            prepare_update(&mut new, &service(json!({"port": 80, "nodePort": 30001})));
            assert_eq!(new["spec"]["ports"][0]["nodePort"], expected);
        }
    }

    #[test]
    fn updates_keep_what_is_allocated_and_drop_what_is_no_longer_needed() {
        let old = into_object(json!({
            "spec": {
                "type": "LoadBalancer", "clusterIP": "10.0.0.7", "clusterIPs": ["10.0.0.7"],
                "externalTrafficPolicy": "Local", "healthCheckNodePort": 30002,
                "ports": [{"name": "a", "port": 80, "nodePort": 30001}],
            },
            "status": {"loadBalancer": {"ingress": [{"hostname": "h"}]}},
        }));
        let update = |change: Value| {
            let mut new = old.clone();
            object::map_mut(&mut new, "spec").extend(into_object(change));
            prepare_update(&mut new, &old);
            Value::Object(new)
        };
        let manifest = update(
            json!({"clusterIP": null, "clusterIPs": null, "healthCheckNodePort": null, "ports": [{"name": "a", "port": 81}]}),
        );
        assert_eq!(manifest["spec"]["clusterIPs"][0], "10.0.0.7");
        assert_eq!(manifest["spec"]["healthCheckNodePort"], 30002);
        assert_eq!(manifest["spec"]["ports"][0]["nodePort"], 30001);
        assert!(
            update(json!({"externalTrafficPolicy": "Cluster"}))["spec"]["healthCheckNodePort"]
                .is_null()
        );
        let internal = update(json!({"type": "ClusterIP"}));
        assert_eq!(
            internal,
            json!({"status": {}, "spec": {
                "type": "ClusterIP", "clusterIP": "10.0.0.7", "clusterIPs": ["10.0.0.7"], "ports": [{"name": "a", "port": 80}],
            }})
        );
    }

    #[test]
    fn services_from_before_dual_stack_get_their_families() {
        for (spec, families, policy) in [
            (json!({"clusterIP": "10.0.0.7"}), json!(["IPv4"]), "SingleStack"),
            (json!({"clusterIP": "None", "selector": {"a": "b"}}), json!(["IPv6"]), "SingleStack"),
            (json!({"clusterIP": "None"}), json!(["IPv6", "IPv4"]), "RequireDualStack"),
        ] {
            let mut spec = into_object(spec);
            add_ip_families(&mut spec, "IPv6");
            assert_eq!((&spec["ipFamilies"], &spec["ipFamilyPolicy"]), (&families, &json!(policy)));
            assert_eq!(spec["clusterIPs"], json!([spec["clusterIP"]]));
        }
    }
}
