//! Endpoints.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::Features;
use crate::kind::{Kind, Update};
use crate::kinds::discovery::{application, is_by_controller};
use crate::table::cells::{LISTED, text, truncated_list};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, common, containers};

pub(crate) static KIND: Kind = Kind {
    defaults,
    validate,
    warnings: |endpoints, _, _| address_warnings(endpoints),
    update: Update { creates: true, ..Update::DEFAULT },
    deprecation: Some(
        "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice",
    ),
    table: Table::of(COLUMNS),
    ..Kind::new("", "endpoints")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Endpoints", Cell::Computed(addresses_cell)).like("io.k8s.api.core.v1.Endpoints", "subsets"),
    AGE,
];

fn defaults(object: &mut Object, _: &Features) {
    let Some(Value::Array(subsets)) = object.get_mut("subsets") else { return };
    for subset in subsets.iter_mut().filter_map(Value::as_object_mut) {
        let Some(Value::Array(ports)) = subset.get_mut("ports") else { continue };
        for port in ports.iter_mut().filter_map(Value::as_object_mut) {
            object::default_text(port, "protocol", "TCP");
        }
    }
}

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    for subset in FieldRef::of(object, "subsets").items() {
        let lists = ["addresses", "notReadyAddresses"].map(|name| subset.child(name));
        if lists.iter().all(FieldRef::is_empty) {
            errors.push(subset.required("must specify `addresses` or `notReadyAddresses`"));
        }
        for address in lists.iter().flat_map(FieldRef::items) {
            let ip = address.child("ip");
            addresses::lenient_address(&ip, &mut errors, features);
            common::named_if_set(&address.child("hostname"), names::dns_label, &mut errors);
            let node = address.child("nodeName");
            if node.is_set() {
                common::named(&node, names::dns_subdomain, &mut errors);
            }
            match addresses::parse_leniently(ip.text()) {
                None => errors.push(ip.invalid_text("must be a valid IP address")),
                Some(_) => addresses::reachable(&ip, &mut errors),
            }
        }
        let ports = subset.child("ports");
        for port in ports.items() {
            let name = port.child("name");
            if ports.len() > 1 && name.is_empty() {
                errors.push(name.required(""));
            }
            common::named_if_set(&name, names::dns_label, &mut errors);
            common::port_number(&port.child("port"), &mut errors);
            common::one_of(&port.child("protocol"), &containers::PROTOCOLS, &mut errors);
            application(&port, &mut errors);
        }
    }
    errors
}

fn address_warnings(object: &Object) -> Vec<String> {
    if is_by_controller(object, "endpoints.kubernetes.io/managed-by") {
        return Vec::new();
    }
    let mut warnings = Vec::new();
    for subset in FieldRef::of(object, "subsets").items() {
        for field in ["addresses", "notReadyAddresses"] {
            let addresses = subset.child(field).items();
            warnings.extend(
                addresses.iter().filter_map(|field_ref| addresses::warning(&field_ref.child("ip"))),
            );
        }
    }
    warnings
}

/// The `address:port` pairs of the ready addresses.
fn addresses_cell(object: &Object) -> Value {
    let subsets = object::list(object, "subsets");
    if subsets.is_empty() {
        return "<none>".into();
    }
    // Only the first pairs are built, since an object can have millions.
    let mut first = Vec::new();
    let mut count = 0;
    for subset in subsets.iter().filter_map(Value::as_object) {
        let addresses = object::list(subset, "addresses").iter().map(|one| text(one, "ip"));
        let ports = object::list(subset, "ports");
        count += addresses.len() * ports.len().max(1);
        if ports.is_empty() {
            first.extend(addresses.clone().take(LISTED - first.len()).map(str::to_owned));
        }
        for port in ports {
            let port = port.get("port").and_then(Value::as_i64).unwrap_or(0);
            let listed = addresses.clone().take(LISTED - first.len());
            first.extend(listed.map(|address| {
                if address.contains(':') {
                    format!("[{address}]:{port}")
                } else {
                    format!("{address}:{port}")
                }
            }));
        }
    }
    truncated_list(first, LISTED, ",", count).into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn many_endpoints_are_counted() {
        let addresses: Vec<Value> = (1..=3).map(|n| json!({"ip": format!("10.0.0.{n}")})).collect();
        let subset = json!({"addresses": addresses, "ports": [{"port": 80}, {"port": 81}]});
        let object = into_object(json!({"subsets": [subset]}));
        assert_eq!(addresses_cell(&object), "10.0.0.1:80,10.0.0.2:80,10.0.0.3:80 + 3 more...");
        let object = into_object(
            json!({"subsets": [{"addresses": [{"ip": "::1"}], "ports": [{"port": 1}]}]}),
        );
        assert_eq!(addresses_cell(&object), "[::1]:1");
        assert_eq!(addresses_cell(&into_object(json!({"subsets": [{}]}))), "");
        assert_eq!(addresses_cell(&Object::new()), "<none>");
    }
}
