//! Defaults and update strategy of Services.

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::Strategy;

pub(super) fn strategy() -> Strategy {
    Strategy {
        defaults: default_service,
        prepare_update: |new, old| {
            keep_addresses(new, old);
            drop_type_dependent_fields(new, old);
        },
        name_rule: names::dns_label,
        create_on_update: true,
        returns_deleted: true,
        ..Strategy::default()
    }
}

fn default_service(object: &mut Object) {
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
    let kind = object::text(spec, "type").to_owned();
    let has_addresses = !object::list(spec, "externalIPs").is_empty();
    if matches!(kind.as_str(), "NodePort" | "LoadBalancer")
        || (kind == "ClusterIP" && has_addresses)
    {
        object::default_text(spec, "externalTrafficPolicy", "Cluster");
    }
    if kind != "ExternalName" {
        object::default(spec, "internalTrafficPolicy", "Cluster");
    }
    if kind == "LoadBalancer" {
        object::default(spec, "allocateLoadBalancerNodePorts", true);
    }
}

/// An update that omits the cluster IPs keeps the stored ones.
fn keep_addresses(new: &mut Object, old: &Object) {
    let kind = object::text_at(new, &["spec", "type"]).to_owned();
    if kind == "ExternalName" || object::text_at(old, &["spec", "type"]) == "ExternalName" {
        return;
    }
    let empty = Object::new();
    let before = object::map(old, "spec").unwrap_or(&empty);
    let spec = object::map_mut(new, "spec");
    for field in ["clusterIP", "clusterIPs", "ipFamilies"] {
        if object::same(spec.get(field), None) || spec.get(field) == Some(&json!("")) {
            object::copy_field(before, spec, field);
        }
    }
    // A change of only `clusterIP` also changes `clusterIPs`.
    let same_list = object::same(spec.get("clusterIPs"), before.get("clusterIPs"));
    if spec.get("clusterIP") != before.get("clusterIP") && same_list {
        let address = spec.get("clusterIP").cloned().unwrap_or_default();
        spec.insert("clusterIPs", json!([address]));
    }
    if matches!(kind.as_str(), "NodePort" | "LoadBalancer") {
        keep_node_ports(spec, before);
    }
}

/// When the type changes, drops the fields that only the old type uses, unless the client changed
/// them too.
fn drop_type_dependent_fields(new: &mut Object, old: &Object) {
    let empty = Object::new();
    let before = object::map(old, "spec").unwrap_or(&empty);
    let spec = object::map_mut(new, "spec");
    let (was, is) = (object::text(before, "type"), object::text(spec, "type").to_owned());
    if was == is {
        return;
    }
    let has_node_ports = |kind: &str| matches!(kind, "NodePort" | "LoadBalancer");
    if has_node_ports(was) && !has_node_ports(&is) {
        let number = |port: &Value| port.get("nodePort").and_then(Value::as_i64).unwrap_or(0);
        let numbers = |ports: &[Value]| ports.iter().map(number).collect::<Vec<i64>>();
        if numbers(object::list(before, "ports")) == numbers(object::list(spec, "ports"))
            && let Some(Value::Array(ports)) = spec.get_mut("ports")
        {
            for port in ports.iter_mut().filter_map(Value::as_object_mut) {
                port.remove("nodePort");
            }
        }
    }
    let mut gone = Vec::new();
    if is == "ExternalName" {
        gone.extend(["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"]);
        gone.push("internalTrafficPolicy");
    }
    if was == "LoadBalancer" {
        gone.extend(["allocateLoadBalancerNodePorts", "loadBalancerClass", "healthCheckNodePort"]);
    }
    if !has_node_ports(&is) && object::list(spec, "externalIPs").is_empty() {
        gone.push("externalTrafficPolicy");
    }
    for field in gone {
        if object::same(spec.get(field), before.get(field)) {
            spec.remove(field);
        }
    }
}

fn keep_node_ports(spec: &mut Object, before: &Object) {
    let old_ports = object::list(before, "ports").to_vec();
    let Some(Value::Array(ports)) = spec.get_mut("ports") else { return };
    for port in ports.iter_mut().filter_map(Value::as_object_mut) {
        if object::integer_at(port, &["nodePort"]) != 0 {
            continue;
        }
        let same = |old: &&Value| {
            old.get("port") == port.get("port") && old.get("protocol") == port.get("protocol")
        };
        let found = old_ports.iter().find(same).and_then(|old| old.get("nodePort")).cloned();
        if let Some(number) = found {
            port.insert("nodePort", number);
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_service_gets_its_defaults() {
        let mut service = into_object(json!({"spec": {"ports": [{"port": 80}]}}));
        default_service(&mut service);
        assert_eq!(
            service["spec"],
            json!({
                "type": "ClusterIP", "sessionAffinity": "None", "internalTrafficPolicy": "Cluster",
                "ports": [{"port": 80, "protocol": "TCP", "targetPort": 80}],
            })
        );
    }
}
