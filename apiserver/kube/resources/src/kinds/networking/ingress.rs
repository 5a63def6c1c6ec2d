//! Ingresses.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::reference;
use crate::Features;
use crate::kind::{Create, Generation, Kind, Status};
use crate::kinds::core::service;
use crate::table::cells::{LISTED, text, truncated_list};
use crate::table::{AGE, Cell, Column, NAME, Table, cells};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, common};

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    validate: |object, features| validate(object, features),
    warnings: |ingress, old, _| match old {
        None => deprecations(&FieldRef::of(ingress, "metadata"), &FieldRef::of(ingress, "spec")),
        Some(_) => Vec::new(),
    },
    create: Create { validate: |object, _| validate_new(object), ..Create::DEFAULT },
    status: Status {
        validate: |new, _, features| validate_status(new, features),
        warnings: addresses::load_balancer_warnings,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("networking.k8s.io", "ingresses")
};

const PATH_TYPES: [&str; 3] = ["Exact", "ImplementationSpecific", "Prefix"];
const BAD_SEQUENCES: [&str; 6] = ["//", "/./", "/../", "%2f", "%2F", "\\"];
const BAD_ENDS: [&str; 2] = ["/..", "/."];
const INGRESS_CLASS: &str = "kubernetes.io/ingress.class";
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Class", Cell::Text(&["spec", "ingressClassName"], "<none>")).about("The name of the IngressClass resource that should be used for additional configuration"),
    Column::string("Hosts", Cell::Computed(ingress_hosts)).about("Hosts that incoming requests are matched against before the ingress rule"),
    Column::string("Address", Cell::Computed(|object| cells::load_balancer_addresses(object).into())).about("Address is a list containing ingress points for the load-balancer"),
    Column::string("Ports", Cell::Computed(ingress_ports)).about("Ports of TLS configurations that open"),
    AGE,
];

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let rules = spec.child("rules");
    let default = spec.child("defaultBackend");
    if rules.is_empty() && !default.is_set() {
        let detail = "either `defaultBackend` or `rules` must be specified";
        errors.push(spec.invalid_as(rules.value().clone(), detail));
    }
    if default.is_set() {
        backend(&default, &mut errors, features);
    }
    for rule in rules.items() {
        host_rule(&rule, &mut errors, features);
    }
    for tls in spec.child("tls").items() {
        for host in tls.child("hosts").items() {
            host_pattern(&host, &mut errors);
        }
        common::named_if_set(&tls.child("secretName"), names::dns_subdomain, &mut errors);
    }
    let class = spec.child("ingressClassName");
    if class.is_set() {
        common::named(&class, names::dns_subdomain, &mut errors);
    }
    errors
}

/// The class annotation of a new Ingress must match `ingressClassName`.
pub(crate) fn validate_new(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let annotations = FieldRef::of(object, "metadata").child("annotations");
    let own = annotations.child(INGRESS_CLASS).with_path(format!("annotations.{INGRESS_CLASS}"));
    let class = FieldRef::of(object, "spec").child("ingressClassName");
    if own.is_set() && class.is_set() && own.text() != class.text() {
        let detail = "must match `ingressClassName` when both are specified";
        errors.push(own.invalid(detail));
    }
    errors
}

fn host_pattern(host: &FieldRef<'_>, errors: &mut Errors) {
    if host.text().contains('*') {
        common::named(host, names::wildcard_subdomain, errors)
    } else {
        common::named(host, names::dns_subdomain, errors)
    }
}

fn host_rule(rule: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let host = rule.child("host");
    if !host.is_empty() {
        if addresses::parse_leniently(host.text()).is_some() {
            errors.push(host.invalid("must be a DNS name, not an IP address"));
        }
        host_pattern(&host, errors);
    }
    let http = rule.child("http");
    if !http.is_set() {
        return;
    }
    common::required(&http.child("paths"), errors);
    for path in http.child("paths").items() {
        http_path(&path, errors, features);
    }
}

fn http_path(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let kind = field.child("pathType");
    let path = field.child("path");
    let text = path.text();
    if !kind.is_set() {
        errors.push(kind.required("pathType must be specified"));
        return;
    }
    match kind.text() {
        "Exact" | "Prefix" => {
            if !text.starts_with('/') {
                errors.push(path.invalid_text("must be an absolute path"));
            }
            for bad in BAD_SEQUENCES.iter().filter(|bad| text.contains(**bad)) {
                errors.push(path.invalid_text(format!("must not contain '{bad}'")));
            }
            for bad in BAD_ENDS.iter().filter(|bad| text.ends_with(**bad)) {
                errors.push(path.invalid_text(format!("cannot end with '{bad}'")));
            }
        }
        "ImplementationSpecific" if !text.is_empty() && !text.starts_with('/') => {
            errors.push(path.invalid_text("must be an absolute path"));
        }
        "ImplementationSpecific" => {}
        _ => errors.push(kind.unsupported(&PATH_TYPES)),
    }
    backend(&field.child("backend"), errors, features);
}

fn backend(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let resource = field.child("resource");
    let service = field.child("service");
    match (resource.is_set(), service.is_set()) {
        (true, true) => {
            errors.push(field.invalid_as("", "cannot set both resource and service backends"));
        }
        (true, false) => reference(&resource, errors),
        (false, true) => service_backend(field, &service, errors, features),
        (false, false) => {
            errors.push(field.invalid_as("", "resource or service backend is required"));
        }
    }
}

fn service_backend(
    field: &FieldRef<'_>,
    service: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    common::required_name(&service.child("name"), service::KIND.name_rule_with(features), errors);
    let port = service.child("port");
    let name = port.child("name");
    let number = port.child("number");
    match (!name.is_empty(), number.number_or_zero() != 0) {
        (true, true) => {
            errors.push(field.invalid_as("", "cannot set both port name & port number"));
        }
        (true, false) => common::named(&name, common::port_name, errors),
        (false, true) => common::port_number(&number, errors),
        (false, false) => errors.push(field.required("port name or number is required")),
    }
}

pub(crate) fn validate_status(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    for point in FieldRef::of(object, "status").descend(&["loadBalancer", "ingress"]).items() {
        if !point.child("ip").is_empty() {
            addresses::lenient_address(&point.child("ip"), &mut errors, features);
        }
        service::validation::host_name(&point.child("hostname"), &mut errors);
    }
    errors
}

fn deprecations(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
    const OLD: &str = "kubernetes.io/ingress.class";
    let is_old = metadata.child("annotations").child(OLD).is_set();
    if !is_old || spec.child("ingressClassName").is_set() {
        return Vec::new();
    }
    vec![format!("annotation \"{OLD}\" is deprecated, please use 'spec.ingressClassName' instead")]
}

/// The hosts of the rules. A rule without a host is counted but not listed.
fn ingress_hosts(object: &Object) -> Value {
    let rules = object::list_at(object, &["spec", "rules"]);
    let mut hosts_listed: Vec<String> = Vec::new();
    let mut more = false;
    for rule in rules {
        more |= hosts_listed.len() == LISTED;
        let host = text(rule, "host");
        if !more && !host.is_empty() {
            hosts_listed.push(host.to_owned());
        }
    }
    match (hosts_listed.is_empty(), more) {
        (true, _) => "*".into(),
        (false, false) => hosts_listed.join(",").into(),
        (false, true) => truncated_list(hosts_listed, LISTED, ",", rules.len()).into(),
    }
}

fn ingress_ports(object: &Object) -> Value {
    if object::list_at(object, &["spec", "tls"]).is_empty() {
        "80".into()
    } else {
        "80, 443".into()
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn hosts() {
        let rules = |hosts: &[&str]| {
            let rules: Vec<Value> = hosts.iter().map(|host| json!({"host": host})).collect();
            into_object(json!({"spec": {"rules": rules}}))
        };
        for (hosts, expected) in [
            (&[][..], "*"),
            (&["a", "", "b"], "a,b"),
            (&["a", "b", "c", "d", ""], "a,b,c + 2 more..."),
        ] {
            assert_eq!(ingress_hosts(&rules(hosts)), expected);
        }
    }
}
