//! EndpointSlices.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::{application, is_by_controller};
use crate::Features;
use crate::defaulting::each;
use crate::kind::{Create, Generation, Increment, Kind, Update};
use crate::table::cells::{LISTED, truncated_list};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, common, containers, selectors};

pub(crate) static KIND: Kind = Kind {
    generation: Generation {
        increment: Increment::BeforePrepare,
        metadata: &["labels"],
        ..Generation::OF_SPEC
    },
    defaults,
    validate: |object, _| validate(object),
    warnings: |slice, old, _| address_warnings(slice, old.is_none()),
    create: Create {
        prepare: |object, _| drop_topology(object),
        validate: validate_new,
        ..Create::DEFAULT
    },
    update: Update {
        prepare: |new, old, _| {
            if !object::same(new.get("endpoints"), old.get("endpoints")) {
                drop_topology(new);
            }
        },
        validate: validate_update,
        ..Update::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("discovery.k8s.io", "endpointslices")
};

const MAX_ENDPOINTS: usize = 1000;
const MAX_ADDRESSES: usize = 100;
const MAX_PORTS: usize = 20_000;
const MAX_HINTS: usize = 8;
const MAX_TOPOLOGY_LABELS: usize = 16;
const MANAGED_BY: &str = "endpointslice.kubernetes.io/managed-by";
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("AddressType", Cell::Text(&["addressType"], "")).like("io.k8s.api.discovery.v1.EndpointSlice", "addressType"),
    Column::string("Ports", Cell::Computed(slice_ports)).like("io.k8s.api.discovery.v1.EndpointSlice", "ports"),
    Column::string("Endpoints", Cell::Computed(slice_addresses)).like("io.k8s.api.discovery.v1.EndpointSlice", "endpoints"),
    AGE,
];

fn defaults(slice: &mut Object, _: &Features) {
    each(slice, "ports", |port| {
        object::default(port, "name", "");
        object::default(port, "protocol", "TCP");
    });
}

/// Drops `deprecatedTopology`, which only `v1beta1` could write.
fn drop_topology(slice: &mut Object) {
    each(slice, "endpoints", |endpoint| drop(endpoint.remove("deprecatedTopology")));
}

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let kind = FieldRef::of(object, "addressType");
    common::one_of(&kind, &["FQDN", "IPv4", "IPv6"], &mut errors);
    ports(&FieldRef::of(object, "ports"), &mut errors);
    errors
}

/// Validates the endpoints of a slice.
pub(crate) fn validate_new(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let kind = FieldRef::of(object, "addressType");
    let list = FieldRef::of(object, "endpoints");
    if list.len() > MAX_ENDPOINTS {
        errors.push(list.too_many(MAX_ENDPOINTS));
        return errors;
    }
    for endpoint in list.items() {
        one_endpoint(&endpoint, kind.text(), &mut errors, features);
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

fn one_endpoint(endpoint: &FieldRef<'_>, kind: &str, errors: &mut Errors, features: &Features) {
    let list = endpoint.child("addresses");
    if list.is_empty() {
        errors.push(list.required("must contain at least 1 address"));
    } else if list.len() > MAX_ADDRESSES {
        errors.push(list.too_many(MAX_ADDRESSES));
    }
    for address in list.items() {
        let before = errors.len();
        match kind {
            "IPv4" => addresses::lenient_address(&address, errors, features),
            "IPv6" => addresses::strict_address(&address, errors),
            "FQDN" => domain(&address, errors),
            _ => {}
        }
        if errors.len() > before || !kind.starts_with("IP") {
            continue;
        }
        let parsed = addresses::parse_leniently(address.text());
        if parsed.is_some_and(|parsed| parsed.to_canonical().is_ipv6()) != (kind == "IPv6") {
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
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = if object::same(new.get("endpoints"), old.get("endpoints")) {
        Errors::new()
    } else {
        validate_new(new, features)
    };
    let kind = |object| FieldRef::of(object, "addressType");
    common::immutable(&kind(new), &kind(old), &mut errors);
    errors
}

fn address_warnings(object: &Object, is_new: bool) -> Vec<String> {
    let mut warnings = Vec::new();
    if is_new && object::text(object, "addressType") == "FQDN" {
        warnings.push("spec.addressType: FQDN endpoints are deprecated".to_owned());
    }
    if !is_by_controller(object, MANAGED_BY) {
        for endpoint in FieldRef::of(object, "endpoints").items() {
            let addresses = endpoint.child("addresses").items();
            warnings.extend(addresses.iter().filter_map(addresses::warning));
        }
    }
    warnings
}

fn some_or_unset(all: Vec<String>) -> Value {
    let count = all.len();
    match truncated_list(all, LISTED, ",", count) {
        text if text.is_empty() => "<unset>".into(),
        text => text.into(),
    }
}

fn slice_ports(object: &Object) -> Value {
    let texts = object::list(object, "ports").iter().map(|port| {
        match (port.get("port").and_then(Value::as_i64), port.get("name").and_then(Value::as_str)) {
            (Some(number), _) => number.to_string(),
            (None, Some(name)) => name.to_owned(),
            (None, None) => "*".to_owned(),
        }
    });
    some_or_unset(texts.collect())
}

fn slice_addresses(object: &Object) -> Value {
    let endpoints = object::list(object, "endpoints").iter().filter_map(Value::as_object);
    let addresses = endpoints.flat_map(|one| object::list(one, "addresses"));
    some_or_unset(addresses.filter_map(Value::as_str).map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn slices() {
        let object = into_object(json!({
            "ports": [{"port": 1}, {"name": "n"}, {}, {"port": 4}], "endpoints": [{"addresses": ["a", "b"]}],
        }));
        assert_eq!(slice_ports(&object), "1,n,* + 1 more...");
        assert_eq!(slice_addresses(&object), "a,b");
        assert_eq!(slice_addresses(&Object::new()), "<unset>");
    }
}
