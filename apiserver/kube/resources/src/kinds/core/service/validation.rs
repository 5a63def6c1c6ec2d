//! Validation of Services.

use std::collections::HashSet;

use mainstay_machinery::object::Object;
use mainstay_machinery::status::{FieldError, quoted};
use mainstay_machinery::{names, object};

use crate::Features;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, common, containers, selectors};

const KINDS: [&str; 4] = ["ClusterIP", "ExternalName", "LoadBalancer", "NodePort"];
const FAMILIES: [&str; 2] = ["IPv4", "IPv6"];
const FAMILY_POLICIES: [&str; 3] = ["PreferDualStack", "RequireDualStack", "SingleStack"];
const DISTRIBUTIONS: [&str; 3] = ["PreferClose", "PreferSameZone", "PreferSameNode"];
const MAX_AFFINITY_SECONDS: i64 = 86_400;
const ONLY_LOAD_BALANCER: &str = "may only be used when `type` is 'LoadBalancer'";
const TOPOLOGY_MODE: &str = "service.kubernetes.io/topology-mode";
const TOPOLOGY_HINTS: &str = "service.kubernetes.io/topology-aware-hints";
const SOURCE_RANGES: &str = "service.beta.kubernetes.io/load-balancer-source-ranges";

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let annotations = FieldRef::of(object, "metadata").child("annotations");
    let mode = annotations.child(TOPOLOGY_MODE);
    let hints = annotations.child(TOPOLOGY_HINTS);
    if mode.is_set() && hints.is_set() && mode.text() != hints.text() {
        let field_ref = mode.with_path(format!("metadata.annotations[{TOPOLOGY_MODE}]"));
        let detail = format!("must match annotations[{TOPOLOGY_HINTS}] when both are specified");
        errors.push(field_ref.invalid_text(detail));
    }
    let spec = FieldRef::of(object, "spec");
    let kind = spec.child("type").text();
    let headless = spec.child("clusterIP").text() == "None";
    let ports = spec.child("ports");
    if ports.is_empty() && !headless && kind != "ExternalName" {
        errors.push(ports.required(""));
    }
    if headless && matches!(kind, "LoadBalancer" | "NodePort") {
        let field = format!("{}[0]", spec.child("clusterIPs").path());
        let detail = format!("may not be set to 'None' for {kind} services");
        errors.push(FieldError::invalid(field, "None", detail));
    }
    if kind == "ExternalName" {
        external_name(&spec, &mut errors);
    }
    port_rules(&ports, &mut errors);
    selectors::labels(&spec.child("selector"), &mut errors);
    affinity(&spec, &mut errors);
    cluster_addresses(&spec, &mut errors, features);
    for address in spec.child("externalIPs").items() {
        let before = errors.len();
        addresses::lenient_address(&address, &mut errors, features);
        if errors.len() == before {
            addresses::reachable(&address, &mut errors);
        }
    }
    common::one_of(&spec.child("type"), &KINDS, &mut errors);
    repeated_ports(&ports, kind, &mut errors);
    load_balancer(object, &spec, &mut errors, features);
    traffic(&spec, &mut errors);
    errors
}

fn external_name(spec: &FieldRef<'_>, errors: &mut Errors) {
    for field in ["clusterIPs", "ipFamilies", "ipFamilyPolicy"] {
        if !spec.child(field).is_empty() {
            let detail = "may not be set for ExternalName services";
            errors.push(spec.child(field).forbidden(detail));
        }
    }
    let name = spec.child("externalName");
    let text = name.text().strip_suffix('.').unwrap_or(name.text());
    if text.is_empty() {
        errors.push(name.required(""));
    } else {
        let detail = names::dns_subdomain(text);
        errors.extend(detail.into_iter().map(|detail| name.invalid_as(text, detail)));
    }
}

fn port_rules(ports: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: HashSet<&str> = HashSet::new();
    for port in ports.items() {
        let name = port.child("name");
        if ports.len() > 1 && name.is_empty() {
            errors.push(name.required(""));
        } else if !name.is_empty() {
            common::named(&name, names::dns_label, errors);
            if !seen.insert(name.text()) {
                errors.push(name.duplicate());
            }
        }
        common::port_number(&port.child("port"), errors);
        common::one_of(&port.child("protocol"), &containers::PROTOCOLS, errors);
        if port.child("targetPort").is_set() {
            common::port_number_or_name(&port.child("targetPort"), errors);
        }
        let protocol = port.child("appProtocol");
        if protocol.is_set() {
            common::named(&protocol, names::qualified_name, errors);
        }
    }
}

fn repeated_ports(ports: &FieldRef<'_>, kind: &str, errors: &mut Errors) {
    let items = ports.items();
    let node_port = |port: &FieldRef<'_>| port.child("nodePort").number_or_zero();
    if kind == "ClusterIP" {
        for port in items.iter().filter(|port| node_port(port) != 0) {
            let detail = "may not be used when `type` is 'ClusterIP'";
            errors.push(port.child("nodePort").forbidden(detail));
        }
    }
    let protocol = |port: &FieldRef<'_>| port.child("protocol").text().to_owned();
    let mut seen = HashSet::new();
    for port in &items {
        if node_port(port) != 0 && !seen.insert((node_port(port), protocol(port))) {
            errors.push(port.child("nodePort").duplicate());
        }
    }
    seen.clear();
    for port in &items {
        let number = port.child("port").number_or_zero();
        if !seen.insert((number, protocol(port))) {
            let formatted = format!(
                "{{\"Name\":\"\",\"Protocol\":{},\"AppProtocol\":null,\"Port\":{number},\"TargetPort\":0,\"NodePort\":0}}",
                quoted(&protocol(port))
            );
            errors.push(FieldError::duplicate_raw(port.path(), &formatted, ""));
        }
    }
}

fn affinity(spec: &FieldRef<'_>, errors: &mut Errors) {
    let kind = spec.child("sessionAffinity");
    common::one_of(&kind, &["ClientIP", "None"], errors);
    let seconds = spec.descend(&["sessionAffinityConfig", "clientIP", "timeoutSeconds"]);
    if kind.text() == "ClientIP" {
        let allowed = 1..=MAX_AFFINITY_SECONDS;
        if !seconds.is_set() {
            errors.push(seconds.required("when session affinity type is ClientIP"));
        } else if !allowed.contains(&seconds.number_or_zero()) {
            let detail = format!("must be greater than 0 and less than {MAX_AFFINITY_SECONDS}");
            errors.push(seconds.invalid(detail));
        }
    }
}

/// Validates the cluster IPs and IP families.
pub fn cluster_addresses(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    if spec.child("type").text() == "ExternalName" {
        return;
    }
    let one = spec.child("clusterIP");
    let all = spec.child("clusterIPs");
    let listed = all.texts();
    match (one.is_empty(), listed.first()) {
        (true, Some(_)) => {
            errors.push(all.invalid("must be empty when `clusterIP` is not specified"));
        }
        (false, None) => errors.push(all.required("")),
        (false, Some(first)) if *first != one.text() => {
            errors.push(all.invalid("first value must match `clusterIP`"));
        }
        _ => {}
    }
    let families = spec.child("ipFamilies");
    for (family, is_repeated) in common::with_repeats(&families) {
        common::listed(&family, &FAMILIES, errors);
        if is_repeated {
            errors.push(family.duplicate());
        }
    }
    common::one_of_if_set(&spec.child("ipFamilyPolicy"), &FAMILY_POLICIES, errors);
    let mut readable = true;
    for (index, address) in all.items().iter().enumerate() {
        let before = errors.len();
        match address.text() {
            "None" if index == 0 && listed.len() > 1 => {
                errors.push(all.invalid("'None' must be the first and only value"));
            }
            "None" if index == 0 => {}
            _ => addresses::lenient_address(address, errors, features),
        }
        readable &= errors.len() == before;
    }
    if listed.len() > 2 {
        errors.push(all.invalid("may only hold up to 2 values"));
    }
    if !readable {
        return;
    }
    let six = |text: &str| text.contains(':');
    let families_of: Vec<bool> = listed.iter().map(|text| six(text)).collect();
    if listed.len() > 1 && families_of.iter().all(|six| *six == families_of[0]) {
        errors.push(all.invalid("may specify no more than one IP for each IP family"));
    }
    for (index, (address, family)) in all.items().iter().zip(families.texts()).enumerate() {
        let fits = address.text() == "None" || six(address.text()) == (family == "IPv6");
        if !fits && FAMILIES.contains(&family) {
            let detail =
                format!("expected an {family} value as indicated by `ipFamilies[{index}]`");
            errors.push(address.invalid(detail));
        }
    }
}

fn load_balancer(object: &Object, spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let is_load_balancer = spec.child("type").text() == "LoadBalancer";
    let field = format!("{}.LoadBalancerSourceRanges", spec.path());
    let ranges = spec.child("loadBalancerSourceRanges").with_path(field);
    let annotation = object::at(object, &["metadata", "annotations", SOURCE_RANGES]);
    if !ranges.is_empty() {
        if !is_load_balancer {
            errors.push(ranges.forbidden(ONLY_LOAD_BALANCER));
        }
        for range in ranges.items() {
            let trimmed = range.text().trim().into();
            addresses::lenient_range(&FieldRef::at(range.path(), &trimmed), errors, features);
        }
    } else if let Some(annotation) = annotation {
        let annotation = annotation.as_str().unwrap_or("").trim();
        let field = format!("metadata.annotations[{SOURCE_RANGES}]");
        if !is_load_balancer {
            errors.push(FieldError::forbidden(&field, ONLY_LOAD_BALANCER));
        }
        for range in annotation.split(',').filter(|_| !annotation.is_empty()) {
            let trimmed = range.trim().into();
            addresses::lenient_range(&FieldRef::at(field.as_str(), &trimmed), errors, features);
        }
    }
    let allocate = spec.child("allocateLoadBalancerNodePorts");
    if allocate.is_set() && !is_load_balancer {
        errors.push(allocate.forbidden(ONLY_LOAD_BALANCER));
    }
    load_balancer_class(spec, errors);
}

fn load_balancer_class(spec: &FieldRef<'_>, errors: &mut Errors) {
    let class = spec.child("loadBalancerClass");
    if class.is_set() && spec.child("type").text() == "LoadBalancer" {
        common::named(&class, names::qualified_name, errors);
    } else if class.is_set() {
        errors.push(class.forbidden(ONLY_LOAD_BALANCER));
    }
}

/// Whether the Service is reachable from outside the cluster.
fn is_external(spec: &FieldRef<'_>) -> bool {
    let kind = spec.child("type").text();
    matches!(kind, "LoadBalancer" | "NodePort")
        || (kind == "ClusterIP" && !spec.child("externalIPs").is_empty())
}

fn needs_health_check(spec: &FieldRef<'_>) -> bool {
    spec.child("type").text() == "LoadBalancer"
        && spec.child("externalTrafficPolicy").text() == "Local"
}

fn traffic(spec: &FieldRef<'_>, errors: &mut Errors) {
    let policy = spec.child("externalTrafficPolicy");
    if is_external(spec) {
        common::one_of(&policy, &["Cluster", "Local"], errors);
    } else if !policy.is_empty() {
        errors.push(policy.invalid("may only be set for externally-accessible services"));
    }
    let health = spec.child("healthCheckNodePort");
    if health.number_or_zero() != 0 {
        if needs_health_check(spec) {
            common::port_number(&health, errors);
        } else {
            let detail = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
            errors.push(health.invalid(detail));
        }
    }
    let policy = spec.child("internalTrafficPolicy");
    if !policy.is_set()
        && matches!(spec.child("type").text(), "ClusterIP" | "NodePort" | "LoadBalancer")
    {
        errors.push(policy.required(""));
    }
    common::one_of_if_set(&policy, &["Cluster", "Local"], errors);
    common::one_of_if_set(&spec.child("trafficDistribution"), &DISTRIBUTIONS, errors);
}

/// Validates an update of a Service.
pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let now = FieldRef::of(new, "spec");
    let before = FieldRef::of(old, "spec");
    let kind = |spec: &FieldRef<'_>| spec.child("type").text().to_owned();
    let is_headless = |spec: &FieldRef<'_>| spec.child("clusterIPs").texts() == ["None"];
    let headless = (is_headless(&now), is_headless(&before));
    if kind(&now) != "ExternalName" && kind(&before) != "ExternalName" {
        if headless != (true, true) {
            primary_is_immutable(&now, &before, "clusterIPs", "clusterIP", &mut errors);
        }
        if headless == (false, false) {
            primary_is_immutable(&now, &before, "ipFamilies", "ipFamily", &mut errors);
        }
    }
    let class = now.child("loadBalancerClass");
    let is_load_balancer = kind(&now) == "LoadBalancer" && kind(&before) == "LoadBalancer";
    if is_load_balancer && class.value() != before.child("loadBalancerClass").value() {
        errors.push(class.invalid("may not change once set"));
    }
    load_balancer_class(&now, &mut errors);
    let health = |spec: &FieldRef<'_>| spec.child("healthCheckNodePort").number_or_zero();
    if needs_health_check(&now) && needs_health_check(&before) && health(&now) != health(&before) {
        errors.push(now.child("healthCheckNodePort").forbidden(common::IMMUTABLE));
    }
    errors
}

/// The secondary address or family may be added or removed. Nothing else may change.
fn primary_is_immutable(
    now: &FieldRef<'_>,
    before: &FieldRef<'_>,
    field: &str,
    one: &str,
    errors: &mut Errors,
) {
    let list = now.child(field);
    let new = list.texts();
    let old = before.child(field).texts();
    let at = |index: usize| format!("{}[{index}]", list.path());
    let invalid = |index: usize, detail: &str| {
        FieldError::invalid(at(index), list.value().clone(), detail.to_owned())
    };
    const CHANGED: &str = "may not change once set";
    if new.len() == old.len() {
        let changed = (0..new.len()).filter(|index| new[*index] != old[*index]);
        let shown = |index: usize| if field == "ipFamilies" { 0 } else { index };
        errors.extend(changed.map(|index| invalid(shown(index), CHANGED)));
        return;
    }
    if new.is_empty() {
        errors.push(invalid(0, &format!("primary {one} can not be unset")));
    } else if !old.is_empty() && new[0] != old[0] {
        errors.push(invalid(0, CHANGED));
    }
    let policy = now.child("ipFamilyPolicy");
    if old.len() > new.len() && new.len() == 1 && policy.text() != "SingleStack" {
        let detail = format!("must be set to 'SingleStack' when releasing the secondary {one}");
        errors.push(policy.invalid(detail));
    }
}

/// Validates the status.
pub(crate) fn validate_status(new: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let ingress = FieldRef::of(new, "status").descend(&["loadBalancer", "ingress"]);
    let is_load_balancer = object::text_at(new, &["spec", "type"]) == "LoadBalancer";
    if !is_load_balancer && !ingress.is_empty() {
        errors.push(ingress.forbidden("may only be used when `spec.type` is 'LoadBalancer'"));
        return errors;
    }
    for point in ingress.items() {
        let address = point.child("ip");
        let mode = point.child("ipMode");
        if !address.is_empty() {
            addresses::lenient_address(&address, &mut errors, features);
        }
        if !mode.is_set() && !address.is_empty() {
            errors.push(mode.required("must be specified when `ip` is set"));
        } else if mode.is_set() && address.is_empty() {
            errors.push(mode.forbidden("may not be specified when `ip` is not set"));
        } else {
            common::one_of_if_set(&mode, &["Proxy", "VIP"], &mut errors);
        }
        host_name(&point.child("hostname"), &mut errors);
    }
    errors
}

/// Requires a DNS name that is not an IP address.
pub(crate) fn host_name(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.is_empty() {
        return;
    }
    common::named(field, names::dns_subdomain, errors);
    if addresses::parse_leniently(field.text()).is_some() {
        errors.push(field.invalid("must be a DNS name, not an IP address"));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn services_are_checked() {
        let port = |more: Value| {
            let mut port = into_object(json!({"port": 80, "targetPort": 80, "protocol": "TCP"}));
            port.extend(into_object(more));
            Value::from(port)
        };
        for (more, expected) in [
            (json!({}), &[][..]),
            (json!({"ports": []}), &["spec.ports"]),
            (
                json!({"ports": [port(json!({})), port(json!({}))]}),
                &["spec.ports[0].name", "spec.ports[1].name", "spec.ports[1]"],
            ),
            (json!({"ports": [port(json!({"nodePort": 30000}))]}), &["spec.ports[0].nodePort"]),
            (json!({"clusterIP": "x", "clusterIPs": ["x"]}), &["spec.clusterIPs[0]"]),
            (
                json!({"externalIPs": ["0.0.0.0", "x"]}),
                &["spec.externalIPs[0]", "spec.externalIPs[1]", "spec.externalTrafficPolicy"],
            ),
            (json!({"externalTrafficPolicy": "Local"}), &["spec.externalTrafficPolicy"]),
            (json!({"sessionAffinity": "X"}), &["spec.sessionAffinity"]),
            (json!({"loadBalancerClass": "a/b"}), &["spec.loadBalancerClass"]),
            (json!({"type": "ExternalName"}), &["spec.externalName"]),
        ] {
            let mut spec = into_object(json!({
                "type": "ClusterIP", "sessionAffinity": "None", "internalTrafficPolicy": "Cluster",
                "ports": [port(json!({}))],
            }));
            spec.extend(into_object(more.clone()));
            let errors = validate(&into_object(json!({"spec": spec})), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{more}");
        }
    }

    #[test]
    fn the_first_address_stays() {
        let service = |address: &str| {
            into_object(json!({"spec": {"type": "ClusterIP", "clusterIPs": [address]}}))
        };
        assert!(validate_update(&service("10.0.0.1"), &service("10.0.0.1")).is_empty());
        let errors = validate_update(&service("10.0.0.2"), &service("10.0.0.1"));
        assert_eq!(errors[0].field, "spec.clusterIPs[0]");
    }
}
