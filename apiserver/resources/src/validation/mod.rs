//! Validation of built-in resources, one file per group.
//!
//! A validator takes an object, or the new and the old one, and returns field errors with the order
//! and texts of kube-apiserver. [`attach`] assigns validators to resources.

pub mod addresses;
pub mod admission;
pub mod annotations;
pub mod autoscaling;
pub mod batch;
pub mod certificates;
pub mod cluster;
pub mod common;
pub mod compute;
pub mod containers;
pub mod cron;
pub mod devices;
pub mod discovery;
pub mod environment;
pub mod events;
mod field_path;
pub mod field_ref;
pub mod flowcontrol;
pub mod job_status;
mod mandatory_flows;
pub mod networking;
mod node_legacy;
mod pod_status;
pub mod pod_update;
pub mod pods;
mod projections;
pub mod quotas;
pub mod ratchet;
pub mod rbac;
pub mod scheduling;
pub mod security;
pub mod selectors;
pub mod services;
pub mod sources;
pub mod stateful;
pub mod statuses;
pub mod storage;
#[cfg(test)]
pub(crate) mod testing;
mod url;
pub mod volumes;
pub mod windows;
pub mod workloads;

use field_ref::{Errors, FieldRef};
use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::strategy::{Check, CheckChange, Strategy};

/// The validators of one resource.
struct Rules {
    /// Runs on create and update.
    every: Check,
    /// Runs on create only, after `every`.
    new: Check,
    /// Runs on update.
    change: CheckChange,
    /// On update, the errors of `change` come after those of `every`.
    change_last: bool,
}

const NONE: Rules = Rules {
    every: |_| Errors::new(),
    new: |_| Errors::new(),
    change: |_, _| Errors::new(),
    change_last: true,
};

fn every(every: Check) -> Rules {
    Rules { every, ..NONE }
}

/// Adds the validators of the resource `plural` in `group` to its strategy.
pub fn attach(group: &str, plural: &str, strategy: &mut Strategy) {
    let found = match group {
        "" => core(plural),
        "apps" => apps(plural),
        _ => other(group, plural),
    };
    if let Some(rules) = found {
        strategy.validate = rules.every;
        strategy.validate_new = rules.new;
        strategy.validate_update = rules.change;
        strategy.checks_change_last = rules.change_last;
    }
    attach_status(group, plural, strategy);
}

fn core(plural: &str) -> Option<Rules> {
    Some(match plural {
        "pods" => {
            Rules { every: pods::pod, new: pods::new_pod, change: pod_update::change, ..NONE }
        }
        "podtemplates" => every(|object| {
            let mut errors = Errors::new();
            pods::template(&FieldRef::of(object, "template"), &mut errors);
            errors
        }),
        "replicationcontrollers" => every(workloads::replication_controller),
        "services" => Rules {
            every: services::service,
            change: services::service_change,
            change_last: false,
            ..NONE
        },
        "endpoints" => every(discovery::endpoints),
        "events" => every(events::core_event),
        "limitranges" => every(quotas::limit_range),
        "resourcequotas" => Rules { every: quotas::quota, change: quotas::quota_change, ..NONE },
        "namespaces" => every(cluster::namespace),
        "nodes" => Rules { every: cluster::new_node, change: cluster::node_change, ..NONE },
        "persistentvolumes" => Rules {
            every: storage::volume,
            // kube-apiserver validates the whole volume a second time, so each error appears twice.
            change: |new, old| {
                storage::volume(new).into_iter().chain(storage::volume_change(new, old)).collect()
            },
            ..NONE
        },
        "persistentvolumeclaims" => {
            Rules { every: storage::claim, change: storage::claim_change, ..NONE }
        }
        _ => return None,
    })
}

fn apps(plural: &str) -> Option<Rules> {
    let selecting = |every| Rules { every, change: workloads::selector_change, ..NONE };
    Some(match plural {
        "deployments" => selecting(workloads::deployment),
        "replicasets" => selecting(workloads::replica_set),
        "daemonsets" => Rules { change_last: false, ..selecting(workloads::daemon_set) },
        "statefulsets" => {
            Rules { new: stateful::new_stateful_set, change: stateful::change, ..NONE }
        }
        "controllerrevisions" => Rules {
            every: workloads::controller_revision,
            new: workloads::new_controller_revision,
            ..NONE
        },
        _ => return None,
    })
}

fn other(group: &str, plural: &str) -> Option<Rules> {
    Some(match (group, plural) {
        ("admissionregistration.k8s.io", _) => every(match plural {
            "mutatingadmissionpolicies" => admission::mutating_policy,
            "mutatingadmissionpolicybindings" => admission::mutating_binding,
            "validatingadmissionpolicies" => admission::validating_policy,
            "validatingadmissionpolicybindings" => admission::validating_binding,
            _ => admission::webhooks,
        }),
        ("apiregistration.k8s.io", "apiservices") => every(certificates::api_service),
        ("autoscaling", _) => {
            Rules { new: autoscaling::new_autoscaler, change: autoscaling::change, ..NONE }
        }
        ("batch", "jobs") => Rules { every: batch::job, change: batch::job_change, ..NONE },
        ("batch", "cronjobs") => Rules { every: batch::cron_job, new: batch::new_cron_job, ..NONE },
        ("certificates.k8s.io", "certificatesigningrequests") => {
            Rules { new: certificates::request, ..NONE }
        }
        ("coordination.k8s.io", "leases") => every(cluster::lease),
        ("discovery.k8s.io", "endpointslices") => Rules {
            every: discovery::slice,
            new: discovery::slice_endpoints,
            change: discovery::slice_change,
            ..NONE
        },
        ("events.k8s.io", "events") => Rules {
            every: events::event,
            new: events::new_event,
            change: events::event_change,
            ..NONE
        },
        ("flowcontrol.apiserver.k8s.io", "flowschemas") => every(flowcontrol::schema),
        ("flowcontrol.apiserver.k8s.io", _) => every(flowcontrol::level),
        ("networking.k8s.io", "ingresses") => {
            Rules { every: networking::ingress, new: networking::new_ingress, ..NONE }
        }
        ("networking.k8s.io", "ingressclasses") => {
            Rules { every: networking::ingress_class, change_last: false, ..NONE }
        }
        ("networking.k8s.io", "ipaddresses") => {
            Rules { every: networking::address, change: networking::address_change, ..NONE }
        }
        ("networking.k8s.io", "networkpolicies") => every(networking::policy),
        ("networking.k8s.io", "servicecidrs") => Rules {
            new: networking::service_ranges,
            change: networking::service_ranges_change,
            ..NONE
        },
        ("node.k8s.io", "runtimeclasses") => every(cluster::runtime_class),
        ("policy", "poddisruptionbudgets") => every(cluster::disruption_budget),
        ("rbac.authorization.k8s.io", "roles") => every(rbac::role),
        ("rbac.authorization.k8s.io", "clusterroles") => every(rbac::cluster_role),
        ("rbac.authorization.k8s.io", "rolebindings") => {
            Rules { every: rbac::role_binding, change: rbac::binding_change, ..NONE }
        }
        ("rbac.authorization.k8s.io", "clusterrolebindings") => {
            Rules { every: rbac::cluster_role_binding, change: rbac::binding_change, ..NONE }
        }
        ("resource.k8s.io", "deviceclasses") => every(devices::class),
        ("resource.k8s.io", "resourceclaims") => {
            Rules { new: devices::claim, change: devices::claim_change, ..NONE }
        }
        ("resource.k8s.io", "resourceclaimtemplates") => {
            Rules { every: devices::template, change: devices::template_change, ..NONE }
        }
        ("resource.k8s.io", "resourceslices") => {
            Rules { new: devices::slice, change: devices::slice_change, ..NONE }
        }
        ("scheduling.k8s.io", "priorityclasses") => {
            Rules { new: cluster::priority_class, change: cluster::priority_class_change, ..NONE }
        }
        ("storage.k8s.io", "storageclasses") => every(storage::class),
        ("storage.k8s.io", "volumeattributesclasses") => {
            Rules { every: storage::attributes_class, change_last: false, ..NONE }
        }
        ("storage.k8s.io", "volumeattachments") => {
            Rules { every: storage::attachment, change: storage::attachment_change, ..NONE }
        }
        ("storage.k8s.io", "csinodes") => {
            Rules { every: storage::csi_node, change: storage::csi_node_change, ..NONE }
        }
        ("storage.k8s.io", "csidrivers") => {
            Rules { every: storage::csi_driver, change: storage::csi_driver_change, ..NONE }
        }
        ("storage.k8s.io", "csistoragecapacities") => {
            Rules { every: storage::capacity, change: storage::capacity_change, ..NONE }
        }
        _ => return None,
    })
}

/// Adds the validators of the status, other subresources and metadata.
fn attach_status(group: &str, plural: &str, strategy: &mut Strategy) {
    const BUILT_IN: [&str; 5] = ["", "apps", "certificates.k8s.io", "policy", "storage.k8s.io"];
    if let Some(rule) = statuses::rule(plural).filter(|_| BUILT_IN.contains(&group)) {
        strategy.validate_status_update = rule;
    }
    match (group, plural) {
        ("", "pods") => {
            strategy.validate_status_update = pod_update::status;
            strategy.validate_subresource = |name, new, old| match name {
                "ephemeralcontainers" => pod_update::ephemeral_change(new, old),
                "resize" => pod_update::resize(new, old),
                _ => Errors::new(),
            };
        }
        ("", "namespaces") => {
            strategy.validate_subresource = |_, new, _| cluster::finalized_namespace(new)
        }
        ("batch", "jobs") => strategy.validate_status_update = job_status::change,
        ("apps", "statefulsets") => strategy.name_rule = names::dns_label,
        ("flowcontrol.apiserver.k8s.io", _) => {
            strategy.validate_status_update = |new, _| flowcontrol::status(new)
        }
        ("admissionregistration.k8s.io", "validatingadmissionpolicies") => {
            strategy.validate_status_update = |new, _| admission::policy_status(new)
        }
        ("", "services") => strategy.validate_status_update = |new, _| services::status(new),

        ("autoscaling", _) => {
            strategy.validate_status_update = |new, _| autoscaling::status(new);
        }
        ("networking.k8s.io", "ingresses") => {
            strategy.validate_status_update = |new, _| networking::ingress_status(new);
        }
        ("resource.k8s.io", "resourceclaims") => {
            strategy.validate_status_update = devices::claim_status;
        }
        ("networking.k8s.io", "ipaddresses") => strategy.name_rule = networking::address_name,
        ("apiregistration.k8s.io", _) => {
            strategy.name_rule = names::path_segment;
            strategy.validate_status_update = |new, _| certificates::api_service_status(new);
        }
        // Only the rules of a path segment apply, which every name gets.
        ("certificates.k8s.io", "certificatesigningrequests") => {
            strategy.name_rule = |_| Vec::new()
        }
        _ => {}
    }
    strategy.metadata_rules = match (group, plural) {
        ("", "events") | ("policy", "poddisruptionbudgets") => MetadataRules::None,
        ("admissionregistration.k8s.io" | "apiextensions.k8s.io", _) => MetadataRules::Plain,
        ("apiregistration.k8s.io" | "coordination.k8s.io" | "node.k8s.io", _) => {
            MetadataRules::Plain
        }
        _ => MetadataRules::Strict,
    };
}

/// Whether two specs are equal except for these fields.
fn same_except(new: &Object, old: &Object, fields: &[&str]) -> bool {
    let empty = Object::new();
    let (now, before) =
        (object::map(new, "spec").unwrap_or(&empty), object::map(old, "spec").unwrap_or(&empty));
    now.keys()
        .chain(before.keys())
        .filter(|name| !fields.contains(&name.as_str()))
        .all(|name| object::same(now.get(name), before.get(name)))
}
