//! Warnings about conflicting container ports.

use std::collections::HashMap;

use crate::validation::containers::all_containers;
use crate::validation::field_ref::FieldRef;
use crate::warnings;

pub(super) fn of_containers(spec: &FieldRef<'_>) -> Vec<String> {
    let containers = all_containers(spec);
    let ports: Vec<FieldRef<'_>> =
        containers.iter().flat_map(|container| container.child("ports").items()).collect();
    let mut warnings = Vec::new();
    let mut by_number: HashMap<(i64, &str), Vec<&FieldRef<'_>>> = HashMap::new();
    for port in &ports {
        if !port.child("hostIP").is_empty() && host_port(port) == 0 {
            warnings.push(format!(
                "{}: hostIP set without hostPort: {}",
                port.path(),
                go_format(port)
            ));
        }
        let earlier = by_number
            .entry((port.child("containerPort").number_or_zero(), port.child("protocol").text()))
            .or_default();
        for other in earlier.iter().take(warnings::COMPARED_ITEMS) {
            if let Some(detail) = clash(port, other) {
                let path = port.path();
                let other = other.path();
                warnings.push(format!("{path}: {detail} port definition with {other}"));
            }
        }
        earlier.push(port);
    }
    let mut by_name = HashMap::new();
    for port in &ports {
        let name = port.child("name").text();
        let earlier = *by_name.entry(name).or_insert(port);
        if !name.is_empty() && earlier.path() != port.path() {
            let path = port.path();
            let earlier = earlier.path();
            warnings.push(format!(
                "{path}: duplicate port name {name:?} with {earlier}, services and probes that select ports by name will use {earlier}"
            ));
        }
    }
    warnings
}

fn host_port(port: &FieldRef<'_>) -> i64 {
    port.child("hostPort").number_or_zero()
}

fn clash(port: &FieldRef<'_>, other: &FieldRef<'_>) -> Option<&'static str> {
    let here = port.child("hostIP").text();
    let there = other.child("hostIP").text();
    let same_host_port = host_port(port) == host_port(other);
    if here == there && same_host_port {
        Some("duplicate")
    } else if host_port(port) == 0 || host_port(other) == 0 {
        Some("overlapping")
    } else if same_host_port && here.is_empty() != there.is_empty() {
        Some("dangerously ambiguous")
    } else {
        None
    }
}

/// Formats a port as Go's `%+v` does.
fn go_format(port: &FieldRef<'_>) -> String {
    let text = |name: &str| port.child(name).text();
    format!(
        "{{Name:{} HostPort:{} ContainerPort:{} Protocol:{} HostIP:{}}}",
        text("name"),
        host_port(port),
        port.child("containerPort").number_or_zero(),
        text("protocol"),
        text("hostIP")
    )
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn ports_that_clash() {
        let port = |name: &str, ip: &str, host: i64| json!({"name": name, "hostIP": ip, "hostPort": host, "containerPort": 80, "protocol": "TCP"});
        let spec = json!({"containers": [
            {"ports": [port("a", "", 0), port("a", "", 0)]},
            {"ports": [port("", "1.2.3.4", 0)]},
        ]});
        assert_eq!(
            of_containers(&FieldRef::at("spec", &spec)),
            [
                "spec.containers[0].ports[1]: duplicate port definition with spec.containers[0].ports[0]",
                "spec.containers[1].ports[0]: hostIP set without hostPort: {Name: HostPort:0 ContainerPort:80 Protocol:TCP HostIP:1.2.3.4}",
                "spec.containers[1].ports[0]: overlapping port definition with spec.containers[0].ports[0]",
                "spec.containers[1].ports[0]: overlapping port definition with spec.containers[0].ports[1]",
                "spec.containers[0].ports[1]: duplicate port name \"a\" with spec.containers[0].ports[0], services and probes that select ports by name will use spec.containers[0].ports[0]",
            ]
        );
    }
}
