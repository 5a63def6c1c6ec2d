//! Defaults and strategies of the smaller groups: admission registration, flow control, RBAC and
//! others.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names, object};

use crate::Strategy;
use crate::features::is_on;
use crate::kinds::admissionregistration::{
    default_binding, default_policy, default_webhooks, mutating_webhook_configuration,
};
use crate::kinds::apiregistration::api_service;
use crate::kinds::autoscaling::horizontal_pod_autoscaler;
use crate::kinds::coordination::lease::drop_election;
use crate::kinds::discovery::endpoint_slice;
use crate::kinds::discovery::endpoint_slice::drop_topology;
use crate::kinds::flowcontrol::priority_level_configuration;
use crate::kinds::networking::network_policy;
use crate::kinds::rbac::default_role_binding;
use crate::kinds::resource::resource_claim::drop_deallocated_devices;
use crate::kinds::resource::{default_devices, resource_claim, resource_slice};

pub(crate) fn strategy(group: &str, plural: &str) -> Strategy {
    let base = Strategy::default();
    match (group, plural) {
        ("admissionregistration.k8s.io", _) => Strategy {
            defaults: match plural {
                "mutatingwebhookconfigurations" => mutating_webhook_configuration::defaults,
                "validatingwebhookconfigurations" => default_webhooks,
                "mutatingadmissionpolicies" | "validatingadmissionpolicies" => default_policy,
                _ => default_binding,
            },
            generation: true,
            unconditional_update: false,
            ..base
        },
        ("apiregistration.k8s.io", _) => {
            Strategy { defaults: api_service::defaults, unconditional_update: false, ..base }
        }
        ("autoscaling", _) => Strategy {
            defaults: horizontal_pod_autoscaler::versions::default,
            generation: is_on(feature!(HPAGeneration)),
            prepare_create: horizontal_pod_autoscaler::versions::drop_status_annotations,
            prepare_update: horizontal_pod_autoscaler::versions::keep_status_annotations,
            prepare_status_update: horizontal_pod_autoscaler::versions::keep_spec_annotations,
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
            defaults: endpoint_slice::defaults,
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
            Strategy { defaults: priority_level_configuration::defaults, generation: true, ..base }
        }
        ("networking.k8s.io", "networkpolicies") => {
            Strategy { defaults: network_policy::defaults, generation: true, ..base }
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
        ("resource.k8s.io", "resourceslices") => Strategy {
            defaults: resource_slice::defaults,
            generation: true,
            returns_deleted: true,
            ..base
        },
        ("resource.k8s.io", "resourceclaims") => Strategy {
            defaults: resource_claim::defaults,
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
