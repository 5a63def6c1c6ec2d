//! Defaults and strategies of the smaller groups: admission registration, flow control, RBAC and
//! others.

use std::collections::HashSet;
use std::time::{SystemTime, UNIX_EPOCH};

use mainstay_json::{Value, json};
use mainstay_machinery::feature;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::timestamp::{Precision, Timestamp};
use mainstay_machinery::{names, object};

use super::{Strategy, autoscalers, disabled};
use crate::features::is_on;

pub(super) fn strategy(group: &str, plural: &str) -> Strategy {
    let base = Strategy::default();
    match (group, plural) {
        ("admissionregistration.k8s.io", _) => Strategy {
            defaults: match plural {
                "mutatingwebhookconfigurations" => default_mutating_webhooks,
                "validatingwebhookconfigurations" => default_webhooks,
                "mutatingadmissionpolicies" | "validatingadmissionpolicies" => default_policy,
                _ => default_binding,
            },
            generation: true,
            unconditional_update: false,
            ..base
        },
        ("apiregistration.k8s.io", _) => {
            Strategy { defaults: default_api_service, unconditional_update: false, ..base }
        }
        ("autoscaling", _) => Strategy {
            defaults: autoscalers::default,
            generation: is_on(feature!(HPAGeneration)),
            prepare_create: autoscalers::drop_status_annotations,
            prepare_update: autoscalers::keep_status_annotations,
            prepare_status_update: autoscalers::keep_spec_annotations,
            ..base
        },
        // The spec of a CertificateSigningRequest, including its requester, is immutable.
        ("certificates.k8s.io", _) => {
            Strategy { prepare_update: |new, old| object::copy_field(old, new, "spec"), ..base }
        }
        ("coordination.k8s.io", "leases") => Strategy {
            prepare_create: |lease| drop_election(lease, &Object::new()),
            prepare_update: drop_election,
            create_on_update: true,
            unconditional_update: false,
            renewed: &[["spec", "renewTime"]],
            ..base
        },
        ("discovery.k8s.io", "endpointslices") => Strategy {
            defaults: default_endpoint_slice,
            prepare_create: drop_topology,
            prepare_update: |new, old| {
                if !object::same(new.get("endpoints"), old.get("endpoints")) {
                    drop_topology(new);
                }
            },
            generation: true,
            generation_counts: &["labels"],
            ..base
        },
        ("flowcontrol.apiserver.k8s.io", "flowschemas") => Strategy {
            defaults: |schema| {
                let spec = object::map_mut(schema, "spec");
                if object::integer_at(spec, &["matchingPrecedence"]) == 0 {
                    spec.insert("matchingPrecedence", 1000.into());
                }
            },
            generation: true,
            ..base
        },
        ("flowcontrol.apiserver.k8s.io", _) => {
            Strategy { defaults: default_priority_level, generation: true, ..base }
        }
        ("networking.k8s.io", "networkpolicies") => {
            Strategy { defaults: default_network_policy, generation: true, ..base }
        }
        ("networking.k8s.io", "ingresses") => Strategy { generation: true, ..base },
        ("networking.k8s.io", "ingressclasses") => Strategy {
            defaults: |class| {
                let spec = object::map_mut(class, "spec");
                if let Some(Value::Object(parameters)) = spec.get_mut("parameters") {
                    object::default(parameters, "scope", "Cluster");
                }
            },
            generation: true,
            ..base
        },
        ("node.k8s.io", "runtimeclasses") => {
            Strategy { create_on_update: true, unconditional_update: false, ..base }
        }
        ("policy", "poddisruptionbudgets") => {
            Strategy { generation: true, unconditional_update: false, ..base }
        }
        ("rbac.authorization.k8s.io", _) => Strategy {
            defaults: default_role_binding,
            create_on_update: true,
            name_rule: names::path_segment,
            ..base
        },
        ("resource.k8s.io", "deviceclasses") => {
            Strategy { generation: true, returns_deleted: true, ..base }
        }
        ("resource.k8s.io", "resourceslices") => {
            Strategy { defaults: default_slice, generation: true, returns_deleted: true, ..base }
        }
        ("resource.k8s.io", "resourceclaims") => Strategy {
            defaults: default_claim,
            prepare_status_update: drop_deallocated_devices,
            returns_deleted: true,
            ..base
        },
        ("resource.k8s.io", _) => Strategy {
            defaults: |template| {
                let spec = object::map_mut(template, "spec");
                default_devices(object::map_mut(spec, "spec"));
            },
            returns_deleted: true,
            ..base
        },
        ("scheduling.k8s.io", "priorityclasses") => Strategy {
            defaults: |class| {
                object::default(class, "preemptionPolicy", "PreemptLowerPriority");
            },
            generation: true,
            generation_is_fixed: true,
            ..base
        },
        _ => base,
    }
}

/// Drops the fields of coordinated leader election unless its gate is on.
fn drop_election(lease: &mut Object, old: &Object) {
    if !is_on(feature!(CoordinatedLeaderElection)) {
        disabled::drop_unused(lease, old, &["strategy", "preferredHolder"]);
    }
}

fn each(object: &mut Object, field: &str, change: impl Fn(&mut Object)) {
    if let Some(Value::Array(elements)) = object.get_mut(field) {
        elements.iter_mut().filter_map(Value::as_object_mut).for_each(change);
    }
}

fn default_rules(object: &mut Object, field: &str) {
    each(object, field, |rule| object::default(rule, "scope", "*"));
}

fn default_webhooks(configuration: &mut Object) {
    each(configuration, "webhooks", |webhook| {
        object::default(webhook, "failurePolicy", "Fail");
        object::default(webhook, "matchPolicy", "Equivalent");
        object::default(webhook, "namespaceSelector", json!({}));
        object::default(webhook, "objectSelector", json!({}));
        object::default(webhook, "timeoutSeconds", 10);
        if let Some(Value::Object(client)) = webhook.get_mut("clientConfig")
            && let Some(Value::Object(service)) = client.get_mut("service")
        {
            object::default(service, "port", 443);
        }
        default_rules(webhook, "rules");
    });
}

fn default_mutating_webhooks(configuration: &mut Object) {
    default_webhooks(configuration);
    each(configuration, "webhooks", |webhook| {
        object::default(webhook, "reinvocationPolicy", "Never");
    });
}

fn default_match(resources: &mut Object) {
    object::default(resources, "matchPolicy", "Equivalent");
    object::default(resources, "namespaceSelector", json!({}));
    object::default(resources, "objectSelector", json!({}));
    default_rules(resources, "resourceRules");
    default_rules(resources, "excludeResourceRules");
}

fn default_policy(policy: &mut Object) {
    let spec = object::map_mut(policy, "spec");
    object::default(spec, "failurePolicy", "Fail");
    if let Some(Value::Object(constraints)) = spec.get_mut("matchConstraints") {
        default_match(constraints);
    }
}

fn default_binding(binding: &mut Object) {
    let spec = object::map_mut(binding, "spec");
    if let Some(Value::Object(resources)) = spec.get_mut("matchResources") {
        default_match(resources);
    }
}

fn default_api_service(service: &mut Object) {
    let spec = object::map_mut(service, "spec");
    if let Some(Value::Object(service)) = spec.get_mut("service") {
        object::default(service, "port", 443);
    }
}

fn default_endpoint_slice(slice: &mut Object) {
    each(slice, "ports", |port| {
        object::default(port, "name", "");
        object::default(port, "protocol", "TCP");
    });
}

/// Drops `deprecatedTopology`, which only `v1beta1` could write.
fn drop_topology(slice: &mut Object) {
    each(slice, "endpoints", |endpoint| drop(endpoint.remove("deprecatedTopology")));
}

fn default_priority_level(level: &mut Object) {
    let spec = object::map_mut(level, "spec");
    if let Some(Value::Object(exempt)) = spec.get_mut("exempt") {
        object::default(exempt, "nominalConcurrencyShares", 0);
        object::default(exempt, "lendablePercent", 0);
    }
    let Some(Value::Object(limited)) = spec.get_mut("limited") else { return };
    object::default(limited, "nominalConcurrencyShares", 30);
    object::default(limited, "lendablePercent", 0);
    let Some(Value::Object(response)) = limited.get_mut("limitResponse") else { return };
    if let Some(Value::Object(queuing)) = response.get_mut("queuing") {
        for (field, value) in [("queues", 64), ("handSize", 8), ("queueLengthLimit", 50)] {
            if object::integer_at(queuing, &[field]) == 0 {
                queuing.insert(field, value.into());
            }
        }
    }
}

fn default_network_policy(policy: &mut Object) {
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

const RBAC: &str = "rbac.authorization.k8s.io";

fn default_role_binding(binding: &mut Object) {
    if let Some(Value::Object(role)) = binding.get_mut("roleRef") {
        object::default_text(role, "apiGroup", RBAC);
    }
    each(binding, "subjects", |subject| {
        if matches!(object::text(subject, "kind"), "User" | "Group") {
            object::default_text(subject, "apiGroup", RBAC);
        }
    });
}

/// A device taint without `timeAdded` gets the current time.
fn default_slice(slice: &mut Object) {
    let seconds =
        SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs() as i64);
    let now = Timestamp { seconds, nanos: 0 }.format(Precision::Seconds);
    each(object::map_mut(slice, "spec"), "devices", |device| {
        each(device, "taints", |taint| object::default(taint, "timeAdded", now.as_str()));
    });
}

fn default_devices(spec: &mut Object) {
    let Some(Value::Object(devices)) = spec.get_mut("devices") else { return };
    let exact = |request: &mut Object| {
        object::default_text(request, "allocationMode", "ExactCount");
        if object::text(request, "allocationMode") == "ExactCount"
            && object::integer_at(request, &["count"]) == 0
        {
            request.insert("count", 1.into());
        }
        each(request, "tolerations", |one| object::default_text(one, "operator", "Equal"));
    };
    each(devices, "requests", |request| {
        if let Some(Value::Object(exactly)) = request.get_mut("exactly") {
            exact(exactly);
        }
        each(request, "firstAvailable", exact);
    });
}

fn default_claim(claim: &mut Object) {
    default_devices(object::map_mut(claim, "spec"));
    let allocated =
        claim.get_mut("status").and_then(|status| status.pointer_mut("/allocation/devices"));
    if let Some(Value::Object(devices)) = allocated {
        each(devices, "results", |result| {
            each(result, "tolerations", |one| object::default_text(one, "operator", "Equal"))
        });
    }
}

/// Drops the status of each device that an update deallocates, so that a scheduler need not know about it.
fn drop_deallocated_devices(new: &mut Object, old: &Object) {
    const RESULTS: [&str; 4] = ["status", "allocation", "devices", "results"];
    let id =
        |device: &Value| ["driver", "pool", "device", "shareID"].map(|field| device[field].clone());
    let remaining: HashSet<_> = object::list_at(new, &RESULTS).iter().map(id).collect();
    let deallocated: HashSet<_> = object::list_at(old, &RESULTS)
        .iter()
        .map(id)
        .filter(|one| !remaining.contains(one))
        .collect();
    if let Some(Value::Array(devices)) =
        new.get_mut("status").and_then(|status| status.get_mut("devices"))
    {
        devices.retain(|device| !deallocated.contains(&id(device)));
    }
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
            default_network_policy(&mut policy);
            assert_eq!(policy["spec"]["policyTypes"], expected);
        }
    }

    #[test]
    fn webhooks_get_their_defaults() {
        let mut configuration =
            into_object(json!({"webhooks": [{"clientConfig": {"service": {}}, "rules": [{}]}]}));
        default_mutating_webhooks(&mut configuration);
        let webhook = &configuration["webhooks"][0];
        assert_eq!(webhook["clientConfig"]["service"]["port"], 443);
        assert_eq!(webhook["rules"][0]["scope"], "*");
        assert_eq!(webhook["reinvocationPolicy"], "Never");
    }

    #[test]
    fn deallocation_drops_the_status_of_the_devices() {
        let device = |name: &str| json!({"driver": "d", "pool": "p", "device": name});
        let old =
            into_object(json!({"status": {"allocation": {"devices": {"results": [device("a")]}}}}));
        let mut new = into_object(json!({"status": {"devices": [device("a"), device("b")]}}));
        drop_deallocated_devices(&mut new, &old);
        assert_eq!(new["status"]["devices"], json!([device("b")]));
    }
}
