//! The table of Services.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::table::cells::{joined, load_balancer_addresses, text};
use crate::table::{AGE, Cell, Column, NAME};

#[rustfmt::skip]
pub(super) const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Type", Cell::Text(&["spec", "type"], "")).like("io.k8s.api.core.v1.ServiceSpec", "type"),
    Column::string("Cluster-IP", Cell::Computed(service_address)).like("io.k8s.api.core.v1.ServiceSpec", "clusterIP"),
    Column::string("External-IP", Cell::Computed(service_external_address)).like("io.k8s.api.core.v1.ServiceSpec", "externalIPs"),
    Column::string("Port(s)", Cell::Computed(service_ports)).like("io.k8s.api.core.v1.ServiceSpec", "ports"),
    AGE,
    Column::string("Selector", Cell::Selector(&["spec", "selector"], "<none>")).wide().like("io.k8s.api.core.v1.ServiceSpec", "selector"),
];

fn service_address(object: &Object) -> Value {
    let first = object::list_at(object, &["spec", "clusterIPs"]).first().and_then(Value::as_str);
    match first.unwrap_or_else(|| object::text_at(object, &["spec", "clusterIP"])) {
        "" => "<none>".into(),
        address => address.into(),
    }
}

fn service_external_address(object: &Object) -> Value {
    let own = object::list_at(object, &["spec", "externalIPs"]);
    match object::text_at(object, &["spec", "type"]) {
        "ExternalName" => object::text_at(object, &["spec", "externalName"]).into(),
        "ClusterIP" | "NodePort" => joined(own).into(),
        "LoadBalancer" => match (load_balancer_addresses(object), own.is_empty()) {
            (balanced, true) if balanced.is_empty() => "<pending>".into(),
            (balanced, true) => balanced.into(),
            (balanced, false) if balanced.is_empty() => joined(own).into(),
            (balanced, false) => format!("{balanced},{}", joined(own)).into(),
        },
        _ => "<unknown>".into(),
    }
}

fn service_ports(object: &Object) -> Value {
    let texts = object::list_at(object, &["spec", "ports"]).iter().map(|port| {
        let number = |name: &str| port.get(name).and_then(Value::as_i64).unwrap_or(0);
        let protocol = text(port, "protocol");
        match number("nodePort") {
            0 => format!("{}/{protocol}", number("port")),
            node_port => format!("{}:{node_port}/{protocol}", number("port")),
        }
    });
    let texts: Vec<String> = texts.collect();
    if texts.is_empty() { "<none>".into() } else { texts.join(",").into() }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn services() {
        let object = into_object(json!({"spec": {
            "type": "NodePort", "clusterIP": "10.0.0.5", "clusterIPs": ["10.0.0.5"],
            "ports": [{"port": 80, "nodePort": 30001, "protocol": "TCP"}, {"port": 53, "protocol": "UDP"}],
        }}));
        assert_eq!(service_address(&object), "10.0.0.5");
        assert_eq!(service_ports(&object), "80:30001/TCP,53/UDP");
        assert_eq!(service_ports(&Object::new()), "<none>");
    }

    #[test]
    fn external_addresses() {
        let status = json!({"loadBalancer": {"ingress": [{"hostname": "h"}, {"ip": "192.0.2.1"}]}});
        for (spec, status, expected) in [
            (json!({"type": "ExternalName", "externalName": "e"}), json!({}), "e"),
            (json!({"type": "ClusterIP"}), json!({}), "<none>"),
            (json!({"type": "NodePort", "externalIPs": ["a", "b"]}), json!({}), "a,b"),
            (json!({"type": "LoadBalancer"}), json!({}), "<pending>"),
            (json!({"type": "LoadBalancer"}), status.clone(), "192.0.2.1,h"),
            (json!({"type": "LoadBalancer", "externalIPs": ["a"]}), status, "192.0.2.1,h,a"),
            (json!({}), json!({}), "<unknown>"),
        ] {
            let object = into_object(json!({"spec": spec, "status": status}));
            assert_eq!(service_external_address(&object), expected);
        }
    }
}
