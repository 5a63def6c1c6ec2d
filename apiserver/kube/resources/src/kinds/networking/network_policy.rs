//! NetworkPolicies.

use mainstay_json::json;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::changes::QUOTED_END_PORT;
use crate::defaulting::each;
use crate::kind::{Generation, Kind};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, common, selectors};

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults,
    validate,
    warnings: |policy, _, _| range_warnings(&FieldRef::of(policy, "spec")),
    table: Table::of(COLUMNS),
    ..Kind::new("networking.k8s.io", "networkpolicies")
};

const POLICY_PROTOCOLS: [&str; 3] = ["TCP", "UDP", "SCTP"];
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Pod-Selector", Cell::Selector(&["spec", "podSelector"], "<none>")).like("io.k8s.api.networking.v1.NetworkPolicySpec", "podSelector"),
    AGE,
];

fn defaults(policy: &mut Object, _: &Features) {
    let spec = object::map_mut(policy, "spec");
    for direction in ["ingress", "egress"] {
        each(spec, direction, |rule| {
            each(rule, "ports", |port| object::default(port, "protocol", "TCP"));
        });
    }
    if object::list(spec, "policyTypes").is_empty() {
        let mut types = vec!["Ingress"];
        if !object::list(spec, "egress").is_empty() {
            types.push("Egress");
        }
        spec.insert("policyTypes", json!(types));
    }
}

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    selectors::label_selector(&spec.child("podSelector"), &mut errors);
    for (direction, peers) in [("ingress", "from"), ("egress", "to")] {
        for rule in spec.child(direction).items() {
            for port in rule.child("ports").items() {
                policy_port(&port, &mut errors, features);
            }
            for peer in rule.child(peers).items() {
                policy_peer(&peer, &mut errors, features);
            }
        }
    }
    let types = spec.child("policyTypes");
    if types.len() > 2 {
        errors.push(types.invalid("may not specify more than two policyTypes"));
        return errors;
    }
    for kind in types.items() {
        common::listed(&kind, &["Ingress", "Egress"], &mut errors);
    }
    errors
}

fn policy_port(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    common::one_of_if_set(&field.child("protocol"), &POLICY_PROTOCOLS, errors);
    let port = field.child("port");
    let end = field.child("endPort");
    if !port.is_set() {
        if end.is_set() {
            errors.push(end.invalid("may not be specified when `port` is not specified"));
        }
    } else if let Some(number) = port.number() {
        common::port_number(&port, errors);
        if end.number().is_some_and(|end| end < number) {
            let quoted =
                if features.includes(QUOTED_END_PORT) { end.number_or_zero() } else { number };
            errors.push(end.invalid_as(quoted, "must be greater than or equal to `port`"));
        }
        if end.is_set() {
            common::port_number(&end, errors);
        }
    } else {
        if end.is_set() {
            errors.push(end.invalid("may not be specified when `port` is non-numeric"));
        }
        common::named(&port, common::port_name, errors);
    }
}

fn policy_peer(peer: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let mut count = 0;
    for field in ["podSelector", "namespaceSelector"] {
        if peer.child(field).is_set() {
            count += 1;
            selectors::label_selector(&peer.child(field), errors);
        }
    }
    let block = peer.child("ipBlock");
    if block.is_set() {
        count += 1;
        address_block(&block, errors, features);
    }
    if count == 0 {
        errors.push(peer.required("must specify a peer"));
    } else if count > 1 && block.is_set() {
        errors.push(peer.forbidden("may not specify both ipBlock and another peer"));
    }
}

fn address_block(block: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let range = block.child("cidr");
    if range.is_empty() {
        errors.push(range.required(""));
        return;
    }
    addresses::lenient_range(&range, errors, features);
    if addresses::parse_range_leniently(range.text()).is_none() {
        return;
    }
    for except in block.child("except").items() {
        addresses::lenient_range(&except, errors, features);
        if !addresses::lies_within(except.text(), range.text()) {
            errors.push(except.invalid_text("must be a strict subset of `cidr`"));
        }
    }
}

fn range_warnings(spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for (direction, peers) in [("ingress", "from"), ("egress", "to")] {
        let rules = spec.child(direction).items();
        for peer in rules.iter().flat_map(|rule| rule.child(peers).items()) {
            let block = peer.child("ipBlock");
            if block.is_set() {
                warnings.extend(addresses::range_warnings(&block.child("cidr")));
                let except = block.child("except").items();
                warnings.extend(except.iter().flat_map(addresses::range_warnings));
            }
        }
    }
    warnings
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn network_policies_get_their_types() {
        for (spec, expected) in [
            (json!({}), json!(["Ingress"])),
            (json!({"egress": [{}]}), json!(["Ingress", "Egress"])),
            (json!({"policyTypes": ["Egress"]}), json!(["Egress"])),
        ] {
            let mut policy = into_object(json!({"spec": spec}));
            defaults(&mut policy, &Features::default());
            assert_eq!(policy["spec"]["policyTypes"], expected);
        }
    }
}
