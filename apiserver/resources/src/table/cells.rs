//! Cells and parts of cells that several kinds share.

use std::collections::BTreeSet;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::age::RowCell;
use super::prerelease;
use crate::kinds::apiregistration::api_service;
use crate::kinds::apps::controller_revision;
use crate::kinds::autoscaling::horizontal_pod_autoscaler;
use crate::kinds::batch::{cron_job, job};
use crate::kinds::certificates::certificate_signing_request;
use crate::kinds::core::{
    component_status, config_map, endpoints, event, node, persistent_volume,
    persistent_volume_claim, pod, resource_quota, service,
};
use crate::kinds::discovery::endpoint_slice;
use crate::kinds::flowcontrol::flow_schema;
use crate::kinds::networking::{ingress, ingress_class, ip_address};
use crate::kinds::resource::{device_taint_rule, resource_claim, resource_pool_status_request};
use crate::kinds::{admissionregistration, apps, core, rbac, storage};

/// The most addresses, ports or hosts listed. The rest are counted.
pub(crate) const LISTED: usize = 3;

/// Computes a cell that depends only on the object.
pub(super) type CellFunction = fn(&Object) -> Value;

/// Computes a cell that may show an age.
pub(super) type AgeFunction = fn(&Object) -> RowCell;

/// The age function with this name.
fn age_function(word: &str) -> Option<AgeFunction> {
    Some(match word {
        "age" => |object| RowCell::age(object::meta_text(object, "creationTimestamp")),
        "pod_restarts" => pod::table::restarts,
        "event_last_seen" => event::table::last_seen,
        "event_first_seen" => event::table::first_seen,
        "job_duration" => job::table::duration,
        "cron_job_last" => cron_job::last_schedule,
        "taint_age" => device_taint_rule::taint_age,
        "pool_request_age" => resource_pool_status_request::pool_request_age,
        _ => return None,
    })
}

/// The cell function with this name.
fn function(word: &str) -> Option<CellFunction> {
    Some(match word {
        "pod_ready" => pod::table::ready,
        "pod_status" => pod::table::status,
        "pod_address" => pod::table::address,
        "pod_readiness_gates" => pod::table::readiness_gates,
        "node_status" => node::table::status,
        "node_roles" => node::table::roles,
        "node_kernel" => node::table::kernel,
        "node_internal_address" => |object| node::table::address(object, "InternalIP"),
        "node_external_address" => |object| node::table::address(object, "ExternalIP"),
        "component_status" => |object| component_status::component(object, "status"),
        "component_message" => |object| component_status::component(object, "message"),
        "component_error" => |object| component_status::component(object, "error"),
        "event_object" => event::table::about,
        "event_part" => event::table::part,
        "event_source" => event::table::source,
        "event_message" => event::table::message,
        "event_count" => event::table::count,
        "ready_of_desired" => apps::ready_of_desired,
        "revision_controller" => controller_revision::revision_controller,
        "config_map_entries" => config_map::entries,
        "quota_requests" => |object| resource_quota::usage(object, false),
        "quota_limits" => |object| resource_quota::usage(object, true),
        "resource_claim_state" => resource_claim::resource_claim_state,
        "autoscaler_reference" => horizontal_pod_autoscaler::table::reference,
        "autoscaler_targets" => horizontal_pod_autoscaler::table::targets,
        "job_status" => job::table::status,
        "job_completions" => job::table::completions,
        "cron_job_suspended" => cron_job::suspended,
        "service_address" => service::table::service_address,
        "service_external_address" => service::table::service_external_address,
        "service_ports" => service::table::service_ports,
        "endpoints" => endpoints::addresses_cell,
        "slice_ports" => endpoint_slice::slice_ports,
        "slice_addresses" => endpoint_slice::slice_addresses,
        "ingress_hosts" => ingress::ingress_hosts,
        "ingress_ports" => ingress::ingress_ports,
        "load_balancer_addresses" => |object| load_balancer_addresses(object).into(),
        "ingress_class_parameters" => ingress_class::ingress_class_parameters,
        "address_parent" => ip_address::address_parent,
        "volume_access_modes" => |object| core::access_modes(object, &["spec"]),
        "volume_phase" => core::volume_phase,
        "volume_claim" => persistent_volume::volume_claim,
        "volume_class" => core::volume_class,
        "claim_capacity" => persistent_volume_claim::claim_capacity,
        "claim_access_modes" => persistent_volume_claim::claim_access_modes,
        "storage_class_name" => {
            |object| storage::class_name(object, "storageclass.kubernetes.io/is-default-class")
        }
        "attributes_class_name" => |object| {
            storage::class_name(
                object,
                "volumeattributesclass.alpha.kubernetes.io/is-default-class",
            )
        },
        "certificate_duration" => certificate_signing_request::certificate_duration,
        "certificate_condition" => certificate_signing_request::certificate_condition,
        "binding_role" => rbac::binding_role,
        "binding_users" => |object| rbac::subjects(object, "User"),
        "binding_groups" => |object| rbac::subjects(object, "Group"),
        "binding_service_accounts" => |object| rbac::subjects(object, "ServiceAccount"),
        "flow_schema_dangling" => flow_schema::flow_schema_dangling,
        "policy_parameter_kind" => admissionregistration::policy_parameter_kind,
        "policy_parameter" => admissionregistration::policy_parameter,
        "api_service_reference" => api_service::api_service_reference,
        "api_service_available" => api_service::api_service_available,
        word => return prerelease::function(word),
    })
}

/// The entry of `status.conditions` of this type.
pub(crate) fn condition<'a>(object: &'a Object, kind: &str) -> Option<&'a Object> {
    let conditions = object::list_at(object, &["status", "conditions"]).iter();
    conditions.filter_map(Value::as_object).find(|one| object::text(one, "type") == kind)
}

pub(crate) fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value.get(name).and_then(Value::as_str).unwrap_or("")
}

/// Joins strings with commas; `<none>` for an empty list.
pub(crate) fn joined(list: &[Value]) -> String {
    let texts: Vec<&str> = list.iter().filter_map(Value::as_str).collect();
    if texts.is_empty() { "<none>".to_owned() } else { texts.join(",") }
}

/// The sorted addresses or host names in `status.loadBalancer`.
pub(crate) fn load_balancer_addresses(object: &Object) -> String {
    let ingress = object::list_at(object, &["status", "loadBalancer", "ingress"]);
    let address = |one: &Value| match (text(one, "ip"), text(one, "hostname")) {
        ("", hostname) => hostname.to_owned(),
        (address, _) => address.to_owned(),
    };
    let all: BTreeSet<String> = ingress.iter().map(address).filter(|one| !one.is_empty()).collect();
    all.into_iter().collect::<Vec<_>>().join(",")
}

/// Joins the first `limit` items and counts the rest.
pub(crate) fn truncated_list(
    mut all: Vec<String>,
    limit: usize,
    separator: &str,
    count: usize,
) -> String {
    if count <= limit {
        return all.join(separator);
    }
    all.truncate(limit);
    format!("{} + {} more...", all.join(separator), count - limit)
}

/// The condition of this type, if it is true.
pub(crate) fn holds<'a>(object: &'a Object, kind: &str) -> Option<&'a Object> {
    condition(object, kind).filter(|condition| object::text(condition, "status") == "True")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lists_are_truncated() {
        let all = || vec!["a".to_owned(), "b".to_owned(), "c".to_owned()];
        assert_eq!(truncated_list(all(), 3, ",", 3), "a,b,c");
        assert_eq!(truncated_list(all(), 2, ", ", 3), "a, b + 1 more...");
    }
}
