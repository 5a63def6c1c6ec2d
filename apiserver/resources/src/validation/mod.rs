//! Validation of built-in resources, one file per group.
//!
//! A validator takes an object, or the new and the old one, and returns field errors with the order
//! and texts of kube-apiserver. [`attach`] assigns validators to resources.

pub mod addresses;
pub mod annotations;
pub(crate) mod claims;
pub mod common;
pub mod compute;
pub(crate) mod conditions;
pub mod containers;
pub mod environment;
mod field_path;
pub mod field_ref;
pub(crate) mod pod_spec;
mod projections;
pub mod ratchet;
pub(crate) mod replicas;
pub mod scheduling;
pub mod security;
pub mod selectors;
pub(crate) mod signers;
pub mod sources;
pub mod statuses;
#[cfg(test)]
pub(crate) mod testing;
pub(crate) mod url;
pub mod volumes;
pub mod windows;

use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use self::field_ref::{Errors, FieldRef};
use crate::Strategy;
use crate::kinds::admissionregistration::{
    mutating_admission_policy, mutating_admission_policy_binding, validating_admission_policy,
    validating_admission_policy_binding, webhooks,
};
use crate::kinds::apiregistration::api_service;
use crate::kinds::apps::{controller_revision, daemon_set, deployment, replica_set, stateful_set};
use crate::kinds::autoscaling::horizontal_pod_autoscaler;
use crate::kinds::batch::{cron_job, job};
use crate::kinds::certificates::certificate_signing_request;
use crate::kinds::coordination::lease;
use crate::kinds::core::{
    endpoints, event, limit_range, namespace, node, persistent_volume, persistent_volume_claim,
    pod, replication_controller, resource_quota, service,
};
use crate::kinds::discovery::endpoint_slice;
use crate::kinds::flowcontrol::{flow_schema, priority_level_configuration};
use crate::kinds::networking::{ingress, ingress_class, ip_address, network_policy, service_cidr};
use crate::kinds::node::runtime_class;
use crate::kinds::policy::pod_disruption_budget;
use crate::kinds::rbac::{cluster_role, cluster_role_binding, role, role_binding};
use crate::kinds::resource::{
    device_class, resource_claim, resource_claim_template, resource_slice,
};
use crate::kinds::scheduling::priority_class;
use crate::kinds::storage::{
    csi_driver, csi_node, csi_storage_capacity, storage_class, volume_attachment,
    volume_attributes_class,
};
use crate::kinds::{flowcontrol, rbac};
use crate::strategy::{Check, CheckChange};

#[doc(hidden)]
pub use crate::compat::paths::validation::*;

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
        "pods" => Rules {
            every: pod::validation::validate,
            new: pod::validation::validate_new,
            change: pod::update::change,
            ..NONE
        },
        "podtemplates" => every(|object| {
            let mut errors = Errors::new();
            pod_spec::template(&FieldRef::of(object, "template"), &mut errors);
            errors
        }),
        "replicationcontrollers" => every(replication_controller::validate),
        "services" => Rules {
            every: service::validation::validate,
            change: service::validation::validate_update,
            change_last: false,
            ..NONE
        },
        "endpoints" => every(endpoints::validate),
        "events" => every(event::validation::core_event),
        "limitranges" => every(limit_range::validate),
        "resourcequotas" => Rules {
            every: resource_quota::validate,
            change: resource_quota::validate_update,
            ..NONE
        },
        "namespaces" => every(namespace::validate),
        "nodes" => Rules {
            every: node::validation::validate,
            change: node::validation::validate_update,
            ..NONE
        },
        "persistentvolumes" => Rules {
            every: persistent_volume::validation::validate,
            // kube-apiserver validates the whole volume a second time, so each error appears twice.
            change: |new, old| {
                persistent_volume::validation::validate(new)
                    .into_iter()
                    .chain(persistent_volume::validation::validate_update(new, old))
                    .collect()
            },
            ..NONE
        },
        "persistentvolumeclaims" => Rules {
            every: persistent_volume_claim::validation::validate,
            change: persistent_volume_claim::validation::validate_update,
            ..NONE
        },
        _ => return None,
    })
}

fn apps(plural: &str) -> Option<Rules> {
    let selecting = |every| Rules { every, change: replicas::selector_change, ..NONE };
    Some(match plural {
        "deployments" => selecting(deployment::validate),
        "replicasets" => selecting(replica_set::validate),
        "daemonsets" => Rules { change_last: false, ..selecting(daemon_set::validate) },
        "statefulsets" => Rules {
            new: stateful_set::validation::validate_new,
            change: stateful_set::validation::validate_update,
            ..NONE
        },
        "controllerrevisions" => Rules {
            every: controller_revision::validate,
            new: controller_revision::validate_new,
            ..NONE
        },
        _ => return None,
    })
}

fn other(group: &str, plural: &str) -> Option<Rules> {
    Some(match (group, plural) {
        ("admissionregistration.k8s.io", _) => every(match plural {
            "mutatingadmissionpolicies" => mutating_admission_policy::validate,
            "mutatingadmissionpolicybindings" => mutating_admission_policy_binding::validate,
            "validatingadmissionpolicies" => validating_admission_policy::validate,
            "validatingadmissionpolicybindings" => validating_admission_policy_binding::validate,
            _ => webhooks::validate,
        }),
        ("apiregistration.k8s.io", "apiservices") => every(api_service::validate),
        ("autoscaling", _) => Rules {
            new: horizontal_pod_autoscaler::validation::validate_new,
            change: horizontal_pod_autoscaler::validation::validate_update,
            ..NONE
        },
        ("batch", "jobs") => Rules {
            every: job::validation::validate,
            change: job::validation::validate_update,
            ..NONE
        },
        ("batch", "cronjobs") => {
            Rules { every: cron_job::validate, new: cron_job::validate_new, ..NONE }
        }
        ("certificates.k8s.io", "certificatesigningrequests") => {
            Rules { new: certificate_signing_request::validation::validate_new, ..NONE }
        }
        ("coordination.k8s.io", "leases") => every(lease::validate),
        ("discovery.k8s.io", "endpointslices") => Rules {
            every: endpoint_slice::validate,
            new: endpoint_slice::validate_new,
            change: endpoint_slice::validate_update,
            ..NONE
        },
        ("events.k8s.io", "events") => Rules {
            every: event::validation::event,
            new: event::validation::new_event,
            change: event::validation::event_change,
            ..NONE
        },
        ("flowcontrol.apiserver.k8s.io", "flowschemas") => every(flow_schema::validate),
        ("flowcontrol.apiserver.k8s.io", _) => every(priority_level_configuration::validate),
        ("networking.k8s.io", "ingresses") => {
            Rules { every: ingress::validate, new: ingress::validate_new, ..NONE }
        }
        ("networking.k8s.io", "ingressclasses") => {
            Rules { every: ingress_class::validate, change_last: false, ..NONE }
        }
        ("networking.k8s.io", "ipaddresses") => {
            Rules { every: ip_address::validate, change: ip_address::validate_update, ..NONE }
        }
        ("networking.k8s.io", "networkpolicies") => every(network_policy::validate),
        ("networking.k8s.io", "servicecidrs") => {
            Rules { new: service_cidr::validate_new, change: service_cidr::validate_update, ..NONE }
        }
        ("node.k8s.io", "runtimeclasses") => every(runtime_class::validate),
        ("policy", "poddisruptionbudgets") => every(pod_disruption_budget::validate),
        ("rbac.authorization.k8s.io", "roles") => every(role::validate),
        ("rbac.authorization.k8s.io", "clusterroles") => every(cluster_role::validate),
        ("rbac.authorization.k8s.io", "rolebindings") => {
            Rules { every: role_binding::validate, change: rbac::binding_change, ..NONE }
        }
        ("rbac.authorization.k8s.io", "clusterrolebindings") => {
            Rules { every: cluster_role_binding::validate, change: rbac::binding_change, ..NONE }
        }
        ("resource.k8s.io", "deviceclasses") => every(device_class::validate),
        ("resource.k8s.io", "resourceclaims") => Rules {
            new: resource_claim::validate_new,
            change: resource_claim::validate_update,
            ..NONE
        },
        ("resource.k8s.io", "resourceclaimtemplates") => Rules {
            every: resource_claim_template::validate,
            change: resource_claim_template::validate_update,
            ..NONE
        },
        ("resource.k8s.io", "resourceslices") => Rules {
            new: resource_slice::validation::validate_new,
            change: resource_slice::validation::validate_update,
            ..NONE
        },
        ("scheduling.k8s.io", "priorityclasses") => Rules {
            new: priority_class::validate_new,
            change: priority_class::validate_update,
            ..NONE
        },
        ("storage.k8s.io", "storageclasses") => every(storage_class::validate),
        ("storage.k8s.io", "volumeattributesclasses") => {
            Rules { every: volume_attributes_class::validate, change_last: false, ..NONE }
        }
        ("storage.k8s.io", "volumeattachments") => Rules {
            every: volume_attachment::validate,
            change: volume_attachment::validate_update,
            ..NONE
        },
        ("storage.k8s.io", "csinodes") => {
            Rules { every: csi_node::validate, change: csi_node::validate_update, ..NONE }
        }
        ("storage.k8s.io", "csidrivers") => {
            Rules { every: csi_driver::validate, change: csi_driver::validate_update, ..NONE }
        }
        ("storage.k8s.io", "csistoragecapacities") => Rules {
            every: csi_storage_capacity::validate,
            change: csi_storage_capacity::validate_update,
            ..NONE
        },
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
            strategy.validate_status_update = pod::update::status;
            strategy.validate_subresource = |name, new, old| match name {
                "ephemeralcontainers" => pod::update::ephemeral_change(new, old),
                "resize" => pod::update::resize(new, old),
                _ => Errors::new(),
            };
        }
        ("", "namespaces") => {
            strategy.validate_subresource = |_, new, _| namespace::validate_finalize(new)
        }
        ("batch", "jobs") => strategy.validate_status_update = job::status::change,
        ("apps", "statefulsets") => strategy.name_rule = names::dns_label,
        ("flowcontrol.apiserver.k8s.io", _) => {
            strategy.validate_status_update = |new, _| flowcontrol::validate_status(new)
        }
        ("admissionregistration.k8s.io", "validatingadmissionpolicies") => {
            strategy.validate_status_update =
                |new, _| validating_admission_policy::validate_status(new)
        }
        ("", "services") => {
            strategy.validate_status_update = |new, _| service::validation::validate_status(new)
        }

        ("autoscaling", _) => {
            strategy.validate_status_update =
                |new, _| horizontal_pod_autoscaler::validation::validate_status(new);
        }
        ("networking.k8s.io", "ingresses") => {
            strategy.validate_status_update = |new, _| ingress::validate_status(new);
        }
        ("resource.k8s.io", "resourceclaims") => {
            strategy.validate_status_update = resource_claim::status::validate;
        }
        ("networking.k8s.io", "ipaddresses") => strategy.name_rule = ip_address::address_name,
        ("apiregistration.k8s.io", _) => {
            strategy.name_rule = names::path_segment;
            strategy.validate_status_update = |new, _| api_service::validate_status(new);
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
pub(crate) fn same_except(new: &Object, old: &Object, fields: &[&str]) -> bool {
    let empty = Object::new();
    let (now, before) =
        (object::map(new, "spec").unwrap_or(&empty), object::map(old, "spec").unwrap_or(&empty));
    now.keys()
        .chain(before.keys())
        .filter(|name| !fields.contains(&name.as_str()))
        .all(|name| object::same(now.get(name), before.get(name)))
}
