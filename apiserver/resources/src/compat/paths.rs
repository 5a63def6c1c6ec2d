//! The released paths of items that now belong to a kind or to another module.

pub(crate) mod root {
    pub use crate::compat::by_name::{strategy, strategy_of};
    pub use crate::compat::strategy::Strategy;
    pub use crate::kinds::core::persistent_volume::stamp_phase;
    pub mod app_armor {
        pub use crate::kinds::core::pod::app_armor::annotations_to_fields;
    }
    pub mod autoscalers {
        pub use crate::kinds::autoscaling::horizontal_pod_autoscaler::versions::{CARRIED, to_v2};
    }
    pub mod certificates {
        pub use crate::kinds::certificates::certificate_signing_request::{
            approve, are_of, check, check_approval, set_status,
        };
    }
    pub mod on_read {
        pub use crate::compat::by_name::complete;
    }
    pub mod prerelease {
        pub mod older_devices {
            pub use crate::compat::by_name::strategy_of_version;
            pub use crate::kinds::resource::v1beta1::{from_v1, to_v1};
        }
        pub mod pod_request {
            pub use crate::kinds::certificates::pod_certificate_request::proof::{
                Leaf, NOT_PROVEN, check, issued, prove,
            };
        }
    }
}

pub(crate) mod convert {
    pub use crate::compat::by_name::convert;
}

pub(crate) mod fields {
    pub use crate::compat::by_name::{field_value as value, is_plain_field as is_plain};
}

pub(crate) mod immutable {
    pub use crate::compat::by_name::check_immutable as check;
}

pub(crate) mod table {
    pub use crate::compat::by_name::{
        cells, column_definitions, conditions, has_own_order, row_cells, sort,
    };
}

pub(crate) mod validation {
    pub use crate::compat::by_name::attach;
    pub mod admission {
        pub use crate::kinds::admissionregistration::mutating_admission_policy::validate as mutating_policy;
        pub use crate::kinds::admissionregistration::mutating_admission_policy_binding::validate as mutating_binding;
        pub use crate::kinds::admissionregistration::validating_admission_policy::validate as validating_policy;
        pub use crate::kinds::admissionregistration::validating_admission_policy_binding::validate as validating_binding;
        pub use crate::kinds::admissionregistration::webhooks::{
            client_config, validate as webhooks, webhook_port,
        };
    }
    pub mod autoscaling {
        pub use crate::kinds::autoscaling::horizontal_pod_autoscaler::validation::{
            validate_new as new_autoscaler, validate_status as status, validate_update as change,
        };
    }
    pub mod batch {
        pub use crate::kinds::batch::cron_job::{
            validate as cron_job, validate_new as new_cron_job,
        };
        pub use crate::kinds::batch::job::validation::{
            validate as job, validate_update as job_change,
        };
    }
    pub mod certificates {
        pub use crate::kinds::apiregistration::api_service::validate as api_service;
        pub use crate::kinds::certificates::certificate_signing_request::validation::validate_new as request;
        pub use crate::validation::signers::signer_name;
    }
    pub mod cluster {
        pub use crate::kinds::coordination::lease::validate as lease;
        pub use crate::kinds::core::namespace::validate as namespace;
        pub use crate::kinds::core::node::validation::{
            validate as new_node, validate_update as node_change,
        };
        pub use crate::kinds::node::runtime_class::validate as runtime_class;
        pub use crate::kinds::policy::pod_disruption_budget::validate as disruption_budget;
        pub use crate::kinds::scheduling::priority_class::{
            validate_new as priority_class, validate_update as priority_class_change,
        };
    }
    pub mod cron {
        pub use crate::kinds::batch::cron_job::schedule::check;
    }
    pub mod devices {
        pub use crate::kinds::resource::device_class::validate as class;
        pub use crate::kinds::resource::resource_claim::status::validate as claim_status;
        pub use crate::kinds::resource::resource_claim::{
            validate_new as claim, validate_update as claim_change,
        };
        pub use crate::kinds::resource::resource_claim_template::{
            validate as template, validate_update as template_change,
        };
        pub use crate::kinds::resource::resource_slice::validation::{
            validate_new as slice, validate_update as slice_change,
        };
    }
    pub mod discovery {
        pub use crate::kinds::core::endpoints::validate as endpoints;
        pub use crate::kinds::discovery::endpoint_slice::{
            validate as slice, validate_new as slice_endpoints, validate_update as slice_change,
        };
    }
    pub mod events {
        pub use crate::kinds::core::event::validation::{
            core_event, event, event_change, new_event,
        };
    }
    pub mod flowcontrol {
        pub use crate::kinds::flowcontrol::flow_schema::validate as schema;
        pub use crate::kinds::flowcontrol::priority_level_configuration::validate as level;
    }
    pub mod job_status {
        pub use crate::kinds::batch::job::status::{change, count_indexes, is_true};
    }
    pub mod networking {
        pub use crate::kinds::networking::family;
        pub use crate::kinds::networking::ingress::{
            validate as ingress, validate_new as new_ingress, validate_status as ingress_status,
        };
        pub use crate::kinds::networking::ingress_class::validate as ingress_class;
        pub use crate::kinds::networking::ip_address::{address_name, validate as address};
        pub use crate::kinds::networking::network_policy::validate as policy;
        pub use crate::kinds::networking::service_cidr::{
            validate_new as service_ranges, validate_update as service_ranges_change,
        };
    }
    pub mod pod_update {
        pub use crate::kinds::core::pod::update::{change, ephemeral_change, resize, status};
    }
    pub mod pods {
        pub use crate::kinds::core::pod::validation::{validate as pod, validate_new as new_pod};
        pub use crate::validation::pod_spec::{
            Owner, labels_of_template, restarted, shown_labels, template,
        };
    }
    pub mod quotas {
        pub use crate::kinds::core::limit_range::validate as limit_range;
        pub use crate::kinds::core::resource_quota::{
            amounts, validate as quota, validate_update as quota_change,
        };
    }
    pub mod rbac {
        pub use crate::kinds::rbac::binding_change;
        pub use crate::kinds::rbac::cluster_role::validate as cluster_role;
        pub use crate::kinds::rbac::cluster_role_binding::validate as cluster_role_binding;
        pub use crate::kinds::rbac::role::validate as role;
        pub use crate::kinds::rbac::role_binding::validate as role_binding;
    }
    pub mod services {
        pub use crate::kinds::core::service::validation::{
            cluster_addresses, host_name, validate as service, validate_status as status,
            validate_update as service_change,
        };
    }
    pub mod stateful {
        pub use crate::kinds::apps::stateful_set::validation::{
            validate_new as new_stateful_set, validate_update as change,
        };
    }
    pub mod statuses {
        pub use crate::compat::by_name::status_rule as rule;
        pub use crate::kinds::certificates::certificate_signing_request::validation::validate_status as certificate_request;
        pub use crate::validation::conditions::conditions;
    }
    pub mod storage {
        pub use crate::kinds::core::persistent_volume::validation::{
            validate as volume, validate_update as volume_change,
        };
        pub use crate::kinds::core::persistent_volume_claim::validation::{
            validate as claim, validate_update as claim_change,
        };
        pub use crate::kinds::storage::csi_driver::{
            validate as csi_driver, validate_update as csi_driver_change,
        };
        pub use crate::kinds::storage::csi_node::{
            validate as csi_node, validate_update as csi_node_change,
        };
        pub use crate::kinds::storage::csi_storage_capacity::{
            validate as capacity, validate_update as capacity_change,
        };
        pub use crate::kinds::storage::storage_class::validate as class;
        pub use crate::kinds::storage::volume_attachment::{
            validate as attachment, validate_update as attachment_change,
        };
        pub use crate::kinds::storage::volume_attributes_class::validate as attributes_class;
        pub use crate::validation::claims::{claim_spec, driver_name};
        pub use crate::validation::compute::node_resources;
    }
    pub mod workloads {
        pub use crate::kinds::apps::controller_revision::{
            validate as controller_revision, validate_new as new_controller_revision,
        };
        pub use crate::kinds::apps::daemon_set::validate as daemon_set;
        pub use crate::kinds::apps::deployment::validate as deployment;
        pub use crate::kinds::apps::replica_set::validate as replica_set;
        pub use crate::kinds::core::replication_controller::validate as replication_controller;
        pub use crate::validation::replicas::{matching_labels, selector, selector_change};
    }
}

pub(crate) mod warnings {
    pub use crate::compat::by_name::{status_warnings as of_status, warnings as of};
}
