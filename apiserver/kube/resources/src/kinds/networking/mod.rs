//! The group `networking.k8s.io`, and what its kinds share.

pub(crate) mod ingress;
pub(crate) mod ingress_class;
pub(crate) mod ip_address;
pub(crate) mod network_policy;
pub(crate) mod service_cidr;

use std::net::IpAddr;

use mainstay_machinery::names;

use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

fn reference(field: &FieldRef<'_>, errors: &mut Errors) {
    let group = field.child("apiGroup");
    if group.is_set() {
        common::named(&group, names::dns_subdomain, errors);
    }
    common::required_name(&field.child("kind"), names::path_segment, errors);
    common::required_name(&field.child("name"), names::path_segment, errors);
}

/// Whether a CIDR is IPv6; `None` if it is invalid.
pub(crate) fn family(range: &str) -> Option<bool> {
    let address: IpAddr = range.split_once('/')?.0.parse().ok()?;
    Some(address.is_ipv6())
}

#[cfg(test)]
mod tests {
    use crate::Features;
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::{Object, into_object};

    use super::ingress_class::ingress_class_parameters;
    use super::ip_address::{address_name, address_parent};
    use super::*;
    use crate::kind::Check;
    use crate::validation::addresses;

    #[test]
    fn networking_is_checked() {
        let path = |more: Value| {
            let mut path = into_object(json!({"path": "/", "pathType": "Prefix", "backend": {
                "service": {"name": "s", "port": {"number": 80}},
            }}));
            path.extend(into_object(more));
            json!({"spec": {"rules": [{"http": {"paths": [path]}}]}})
        };
        let peer = |more: Value| json!({"spec": {"ingress": [{"from": [more]}]}});
        let cases: Vec<(Check, Value, &[&str])> = vec![
            (ingress::validate, path(json!({})), &[]),
            (ingress::validate, json!({"spec": {}}), &["spec"]),
            (
                ingress::validate,
                path(json!({"pathType": null})),
                &["spec.rules[0].http.paths[0].pathType"],
            ),
            (
                ingress::validate,
                path(json!({"path": "/a//b/.."})),
                &["spec.rules[0].http.paths[0].path", "spec.rules[0].http.paths[0].path"],
            ),
            (
                ingress::validate,
                path(json!({"backend": {}})),
                &["spec.rules[0].http.paths[0].backend"],
            ),
            (
                |object, _| ingress_class::validate(object),
                json!({"spec": {"controller": "a.example/b", "parameters": {"kind": "K", "name": "n", "scope": "Namespace"}}}),
                &["spec.parameters.namespace"],
            ),
            (network_policy::validate, peer(json!({})), &["spec.ingress[0].from[0]"]),
            (
                network_policy::validate,
                peer(json!({"ipBlock": {"cidr": "10.0.0.0/8", "except": ["11.0.0.0/16"]}})),
                &["spec.ingress[0].from[0].ipBlock.except[0]"],
            ),
            (
                |object, _| service_cidr::validate_new(object),
                json!({"spec": {"cidrs": ["10.0.0.0/8", "11.0.0.0/8"]}}),
                &["spec.cidrs"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
        assert!(address_name("10.0.0.1").is_empty());
        assert_eq!(address_name("x"), [addresses::ADDRESS]);
    }

    #[test]
    fn references() {
        let parent = json!({"resource": "services", "namespace": "default", "name": "kubernetes"});
        let object = into_object(json!({"spec": {"parentRef": parent}}));
        assert_eq!(address_parent(&object), "services/default/kubernetes");
        let parameters = json!({"apiGroup": "k8s.example.com", "kind": "P", "name": "x"});
        let object = into_object(json!({"spec": {"parameters": parameters}}));
        assert_eq!(ingress_class_parameters(&object), "P.k8s.example.com/x");
        assert_eq!(ingress_class_parameters(&Object::new()), "<none>");
    }
}
