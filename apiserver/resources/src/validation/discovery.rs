//! Validation of Endpoints and EndpointSlices.

use std::collections::HashSet;

use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::field_ref::{Errors, FieldRef};
use super::{addresses, common, containers, selectors};

const MAX_ENDPOINTS: usize = 1000;
const MAX_ADDRESSES: usize = 100;
const MAX_PORTS: usize = 20_000;
const MAX_HINTS: usize = 8;
const MAX_TOPOLOGY_LABELS: usize = 16;

pub fn endpoints(object: &Object) -> Errors {
    let mut errors = Errors::new();
    for subset in FieldRef::of(object, "subsets").items() {
        let lists = ["addresses", "notReadyAddresses"].map(|name| subset.child(name));
        if lists.iter().all(FieldRef::is_empty) {
            errors.push(subset.required("must specify `addresses` or `notReadyAddresses`"));
        }
        for address in lists.iter().flat_map(FieldRef::items) {
            let ip = address.child("ip");
            addresses::lenient_address(&ip, &mut errors);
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

fn application(port: &FieldRef<'_>, errors: &mut Errors) {
    let protocol = port.child("appProtocol");
    if protocol.is_set() {
        common::named(&protocol, names::qualified_name, errors);
    }
}

pub fn slice(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let kind = FieldRef::of(object, "addressType");
    common::one_of(&kind, &["FQDN", "IPv4", "IPv6"], &mut errors);
    ports(&FieldRef::of(object, "ports"), &mut errors);
    errors
}

/// Validates the endpoints of a slice.
pub fn slice_endpoints(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let kind = FieldRef::of(object, "addressType");
    let list = FieldRef::of(object, "endpoints");
    if list.len() > MAX_ENDPOINTS {
        errors.push(list.too_many(MAX_ENDPOINTS));
        return errors;
    }
    for endpoint in list.items() {
        one_endpoint(&endpoint, kind.text(), &mut errors);
    }
    errors
}

fn ports(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.len() > MAX_PORTS {
        errors.push(field.too_many(MAX_PORTS));
        return;
    }
    let mut seen: HashSet<&str> = HashSet::new();
    for port in field.items() {
        let name = port.child("name");
        common::named_if_set(&name, names::dns_label, errors);
        if !seen.insert(name.text()) {
            errors.push(name.duplicate_of(name.text()));
        }
        let protocol = port.child("protocol");
        common::required_value(&protocol, errors);
        common::one_of_if_set(&protocol, &containers::PROTOCOLS, errors);
        application(&port, errors);
    }
}

fn one_endpoint(endpoint: &FieldRef<'_>, kind: &str, errors: &mut Errors) {
    let list = endpoint.child("addresses");
    if list.is_empty() {
        errors.push(list.required("must contain at least 1 address"));
    } else if list.len() > MAX_ADDRESSES {
        errors.push(list.too_many(MAX_ADDRESSES));
    }
    for address in list.items() {
        let before = errors.len();
        let six = address.text().contains(':');
        match kind {
            "IPv4" => addresses::lenient_address(&address, errors),
            "IPv6" => addresses::strict_address(&address, errors),
            "FQDN" => domain(&address, errors),
            _ => {}
        }
        if errors.len() > before || !kind.starts_with("IP") {
            continue;
        }
        if six != (kind == "IPv6") {
            errors.push(list.invalid_as(address.text(), format!("must be an {kind} address")));
        }
        addresses::reachable(&address, errors);
    }
    let node = endpoint.child("nodeName");
    if node.is_set() {
        common::named(&node, names::dns_subdomain, errors);
    }
    let topology = endpoint.child("deprecatedTopology");
    if topology.len() > MAX_TOPOLOGY_LABELS {
        errors.push(topology.too_many(MAX_TOPOLOGY_LABELS));
    }
    selectors::labels(&topology, errors);
    let host = endpoint.child("hostname");
    if host.is_set() {
        common::named(&host, names::dns_label, errors);
    }
    hints(&endpoint.child("hints"), errors);
}

/// Requires a domain of at least two segments.
fn domain(field: &FieldRef<'_>, errors: &mut Errors) {
    let name = field.text().strip_suffix('.').unwrap_or(field.text());
    if field.is_empty() {
        errors.push(field.required(""));
        return;
    }
    let detail = names::dns_subdomain(name);
    if !detail.is_empty() {
        errors.push(field.invalid_as(name, detail.join(",")));
    } else if !name.contains('.') {
        let detail = "should be a domain with at least two segments separated by dots";
        errors.push(field.invalid_as(name, detail));
    }
}

fn hints(field_ref: &FieldRef<'_>, errors: &mut Errors) {
    for (field, rule) in [
        ("forZones", names::label_value as names::NameRule),
        ("forNodes", names::dns_subdomain as names::NameRule),
    ] {
        let list = field_ref.child(field);
        if list.len() > MAX_HINTS {
            errors.push(list.too_many(MAX_HINTS));
            return;
        }
        let mut seen: HashSet<&str> = HashSet::new();
        for name in list.items().iter().map(|hint| hint.child("name")) {
            if !seen.insert(name.text()) {
                errors.push(name.duplicate_of(name.text()));
            }
            common::named(&name, rule, errors);
        }
    }
}

/// Validates an update. Unchanged endpoints are not validated again.
pub fn slice_change(new: &Object, old: &Object) -> Errors {
    let mut errors = match object::same(new.get("endpoints"), old.get("endpoints")) {
        true => Errors::new(),
        false => slice_endpoints(new),
    };
    let kind = |object| FieldRef::of(object, "addressType");
    common::immutable(&kind(new), &kind(old), &mut errors);
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn endpoints_are_checked() {
        type Rule = fn(&Object) -> Errors;
        let slice_of = |kind: &str, address: &str| json!({"addressType": kind, "endpoints": [{"addresses": [address]}]});
        let cases: Vec<(Rule, Value, &[&str])> = vec![
            (endpoints, json!({"subsets": [{}]}), &["subsets[0]"]),
            (
                endpoints,
                json!({"subsets": [{"addresses": [{"ip": "x"}]}]}),
                &["subsets[0].addresses[0].ip", "subsets[0].addresses[0].ip"],
            ),
            (
                endpoints,
                json!({"subsets": [{"addresses": [{"ip": "10.0.0.1"}], "ports": [{"port": 0, "protocol": "TCP"}]}]}),
                &["subsets[0].ports[0].port"],
            ),
            (slice_endpoints, slice_of("IPv4", "10.0.0.1"), &[]),
            (slice_endpoints, slice_of("IPv4", "2001:db8::1"), &["endpoints[0].addresses"]),
            (slice_endpoints, slice_of("FQDN", "a"), &["endpoints[0].addresses[0]"]),
            (slice, slice_of("X", "a"), &["addressType"]),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }
}
