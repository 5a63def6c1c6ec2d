//! The cell functions that `columns.txt` refers to by name.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::{
    RowCell, access, events, jobs, metrics, network, nodes, pods, prerelease, storage, workloads,
};

/// Computes a cell that depends only on the object.
pub(super) type CellFunction = fn(&Object) -> Value;

/// Computes a cell that may show an age.
pub(super) type AgeFunction = fn(&Object) -> RowCell;

/// The age function with this name.
pub(super) fn age_function(word: &str) -> Option<AgeFunction> {
    Some(match word {
        "age" => |object| RowCell::age(object::meta_text(object, "creationTimestamp")),
        "pod_restarts" => pods::restarts,
        "event_last_seen" => events::last_seen,
        "event_first_seen" => events::first_seen,
        "job_duration" => jobs::duration,
        "cron_job_last" => jobs::last_schedule,
        "taint_age" => prerelease::taint_age,
        "pool_request_age" => prerelease::pool_request_age,
        _ => return None,
    })
}

/// The cell function with this name.
pub(super) fn function(word: &str) -> Option<CellFunction> {
    Some(match word {
        "pod_ready" => pods::ready,
        "pod_status" => pods::status,
        "pod_address" => pods::address,
        "pod_readiness_gates" => pods::readiness_gates,
        "node_status" => nodes::status,
        "node_roles" => nodes::roles,
        "node_kernel" => nodes::kernel,
        "node_internal_address" => |object| nodes::address(object, "InternalIP"),
        "node_external_address" => |object| nodes::address(object, "ExternalIP"),
        "component_status" => |object| nodes::component(object, "status"),
        "component_message" => |object| nodes::component(object, "message"),
        "component_error" => |object| nodes::component(object, "error"),
        "event_object" => events::about,
        "event_part" => events::part,
        "event_source" => events::source,
        "event_message" => events::message,
        "event_count" => events::count,
        "ready_of_desired" => workloads::ready_of_desired,
        "revision_controller" => workloads::revision_controller,
        "config_map_entries" => workloads::config_map_entries,
        "quota_requests" => |object| workloads::quota(object, false),
        "quota_limits" => |object| workloads::quota(object, true),
        "resource_claim_state" => workloads::resource_claim_state,
        "autoscaler_reference" => metrics::reference,
        "autoscaler_targets" => metrics::targets,
        "job_status" => jobs::status,
        "job_completions" => jobs::completions,
        "cron_job_suspended" => jobs::suspended,
        "service_address" => network::service_address,
        "service_external_address" => network::service_external_address,
        "service_ports" => network::service_ports,
        "endpoints" => network::endpoints,
        "slice_ports" => network::slice_ports,
        "slice_addresses" => network::slice_addresses,
        "ingress_hosts" => network::ingress_hosts,
        "ingress_ports" => network::ingress_ports,
        "load_balancer_addresses" => |object| network::load_balancer_addresses(object).into(),
        "ingress_class_parameters" => network::ingress_class_parameters,
        "address_parent" => network::address_parent,
        "volume_access_modes" => |object| storage::access_modes(object, &["spec"]),
        "volume_phase" => storage::phase,
        "volume_claim" => storage::volume_claim,
        "volume_class" => storage::class_of,
        "claim_capacity" => storage::claim_capacity,
        "claim_access_modes" => storage::claim_access_modes,
        "storage_class_name" => {
            |object| storage::class_name(object, "storageclass.kubernetes.io/is-default-class")
        }
        "attributes_class_name" => |object| {
            storage::class_name(
                object,
                "volumeattributesclass.alpha.kubernetes.io/is-default-class",
            )
        },
        "certificate_duration" => access::certificate_duration,
        "certificate_condition" => access::certificate_condition,
        "binding_role" => access::binding_role,
        "binding_users" => |object| access::subjects(object, "User"),
        "binding_groups" => |object| access::subjects(object, "Group"),
        "binding_service_accounts" => |object| access::subjects(object, "ServiceAccount"),
        "flow_schema_dangling" => access::flow_schema_dangling,
        "policy_parameter_kind" => access::policy_parameter_kind,
        "policy_parameter" => access::policy_parameter,
        "api_service_reference" => access::api_service_reference,
        "api_service_available" => access::api_service_available,
        word => return prerelease::function(word),
    })
}
