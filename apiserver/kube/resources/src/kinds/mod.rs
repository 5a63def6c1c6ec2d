//! One module for each built-in kind, by API group. Each defines a [`Kind`], and `ALL` lists it.
//! What the kinds of a group share is in the group's module.

pub mod admissionregistration;
pub mod apiextensions;
pub mod apiregistration;
mod apiserverinternal;
pub(crate) mod apps;
pub(crate) mod autoscaling;
pub(crate) mod batch;
pub mod certificates;
pub(crate) mod coordination;
pub mod core;
#[cfg(test)]
mod default_tests;
pub(crate) mod discovery;
pub(crate) mod flowcontrol;
pub(crate) mod networking;
pub(crate) mod node;
pub(crate) mod policy;
pub(crate) mod rbac;
pub(crate) mod resource;
#[cfg(test)]
mod rule_tests;
pub(crate) mod scheduling;
pub(crate) mod storage;
mod storagemigration;

use mainstay_machinery::metadata::{MetadataRules, finalizer_warnings};
use mainstay_machinery::patch::apply::FieldFilter;
use mainstay_request::Lazy;

use crate::Features;
use crate::changes;
use crate::kind::{Generation, Kind, Protected, Status, Update};

/// Every built-in kind that has rules of its own. One for a single version precedes the general one.
pub static ALL: &[&Kind] = &[
    &core::pod::KIND,
    &core::component_status::KIND,
    &core::config_map::KIND,
    &core::endpoints::KIND,
    &core::event::KIND,
    &core::event::OF_EVENTS_GROUP,
    &core::limit_range::KIND,
    &core::namespace::KIND,
    &core::node::KIND,
    &core::persistent_volume::KIND,
    &core::persistent_volume_claim::KIND,
    &core::pod_template::KIND,
    &core::replication_controller::KIND,
    &core::resource_quota::KIND,
    &core::secret::KIND,
    &core::service::KIND,
    &core::service_account::KIND,
    &admissionregistration::mutating_admission_policy::KIND,
    &admissionregistration::mutating_admission_policy_binding::KIND,
    &admissionregistration::mutating_webhook_configuration::KIND,
    &admissionregistration::validating_admission_policy::KIND,
    &admissionregistration::validating_admission_policy_binding::KIND,
    &admissionregistration::validating_webhook_configuration::KIND,
    &apiregistration::api_service::KIND,
    &apiserverinternal::storage_version::KIND,
    &apps::controller_revision::KIND,
    &apps::daemon_set::KIND,
    &apps::deployment::KIND,
    &apps::replica_set::KIND,
    &apps::stateful_set::KIND,
    &autoscaling::horizontal_pod_autoscaler::KIND,
    &autoscaling::scale::KIND,
    &batch::cron_job::KIND,
    &batch::job::KIND,
    &certificates::certificate_signing_request::KIND,
    &certificates::cluster_trust_bundle::KIND,
    &certificates::pod_certificate_request::KIND,
    &coordination::lease::KIND,
    &coordination::lease_candidate::KIND,
    &discovery::endpoint_slice::KIND,
    &flowcontrol::flow_schema::KIND,
    &flowcontrol::priority_level_configuration::KIND,
    &networking::ingress::KIND,
    &networking::ingress_class::KIND,
    &networking::ip_address::KIND,
    &networking::network_policy::KIND,
    &networking::service_cidr::KIND,
    &node::runtime_class::KIND,
    &policy::pod_disruption_budget::KIND,
    &rbac::cluster_role::KIND,
    &rbac::cluster_role_binding::KIND,
    &rbac::role::KIND,
    &rbac::role_binding::KIND,
    &resource::device_class::KIND,
    &resource::device_taint_rule::V1,
    &resource::device_taint_rule::KIND,
    &resource::v1beta1::RESOURCE_CLAIM,
    &resource::resource_claim::KIND,
    &resource::v1beta1::RESOURCE_CLAIM_TEMPLATE,
    &resource::resource_claim_template::KIND,
    &resource::resource_pool_status_request::KIND,
    &resource::v1beta1::RESOURCE_SLICE,
    &resource::resource_slice::KIND,
    &scheduling::pod_group::KIND,
    &scheduling::priority_class::KIND,
    &scheduling::workload::KIND,
    &storage::csi_driver::KIND,
    &storage::csi_node::KIND,
    &storage::csi_storage_capacity::KIND,
    &storage::storage_class::KIND,
    &storage::volume_attachment::KIND,
    &storage::volume_attributes_class::KIND,
    &storagemigration::storage_version_migration::KIND,
];

/// A built-in kind without rules of its own.
static PLAIN: Kind = Kind::new("", "");

/// Every custom resource. Its definition has the rest of its rules.
pub static CUSTOM: Kind = Kind {
    metadata_rules: MetadataRules::Plain,
    generation: Generation::OF_SPEC,
    warnings: |new, old, _| finalizer_warnings(new, old),
    update: Update { needs_version: true, ..Update::DEFAULT },
    status: Status { protected: Protected::Everything, ..Status::DEFAULT },
    field_filter: |subresource, features| {
        status_owning_metadata(subresource, changes::CUSTOM_STATUS_OWNERSHIP, features)
    },
    ..Kind::new("", "")
};

/// The field filter of a kind whose status writes own the metadata that they send, before a change.
fn status_owning_metadata(
    subresource: &str,
    change: changes::Change,
    features: &Features,
) -> Option<&'static FieldFilter> {
    static NO_SPEC: Lazy<FieldFilter> = Lazy::new(|| FieldFilter::except_fields(&[&["spec"]]));
    (subresource == "status" && !features.includes(change)).then(|| &*NO_SPEC)
}

/// The kind of a built-in resource. `version` may be empty.
pub fn find(group: &str, version: &str, plural: &str) -> &'static Kind {
    let is_it = |kind: &&Kind| {
        kind.plural == plural && kind.group == group && ["", version].contains(&kind.version)
    };
    ALL.iter().copied().find(is_it).unwrap_or(&PLAIN)
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;
    use mainstay_machinery::schema::Schema;

    use super::*;
    use crate::validation::field_ref::Errors;

    /// The field paths of the errors for a new object.
    fn invalid_fields(group: &str, plural: &str, name: &str, spec: Value) -> Vec<String> {
        let kind = find(group, "", plural);
        let mut object = into_object(json!({"metadata": {"name": name}, "spec": spec}));
        (kind.defaults)(&mut object, &Features::default());
        (kind.create.prepare)(&mut object, &Features::default());
        let mut errors: Errors = Vec::new();
        let wrong_name = (kind.name_rule)(name);
        errors.extend(
            wrong_name
                .iter()
                .map(|_| mainstay_machinery::status::FieldError::required("metadata.name", "")),
        );
        errors.extend((kind.validate)(&object, &Features::default()));
        errors.extend((kind.create.validate)(&object, &Features::default()));
        errors.into_iter().map(|error| error.field).collect()
    }

    /// The column definitions of a resource.
    fn columns_of(group: &str, plural: &str) -> Vec<Value> {
        find(group, "", plural)
            .table
            .column_definitions(&Features::default())
            .as_array()
            .cloned()
            .unwrap_or_default()
    }

    #[test]
    fn new_objects_are_checked() {
        let gang = json!({"gang": {"minCount": 2}});
        let cases: Vec<(&str, &str, &str, Value, &[&str])> = vec![
            (
                "certificates.k8s.io",
                "clustertrustbundles",
                "a",
                json!({"trustBundle": "x"}),
                &["spec.trustBundle"],
            ),
            (
                "certificates.k8s.io",
                "clustertrustbundles",
                "a:b",
                json!({"trustBundle": ""}),
                &["metadata.name", "spec.trustBundle"],
            ),
            (
                "certificates.k8s.io",
                "podcertificaterequests",
                "a",
                json!({
                    "signerName": "example.com/s", "podName": "p", "podUID": "1", "serviceAccountName": "s",
                    "serviceAccountUID": "2", "nodeName": "n", "nodeUID": "3",
                }),
                &["spec"],
            ),
            (
                "coordination.k8s.io",
                "leasecandidates",
                "a",
                json!({
                    "leaseName": "l", "binaryVersion": "1.36.0", "emulationVersion": "1.35.0",
                    "strategy": "OldestEmulationVersion",
                }),
                &[],
            ),
            (
                "coordination.k8s.io",
                "leasecandidates",
                "a",
                json!({"strategy": "x"}),
                &["spec.leaseName", "spec.binaryVersion", "spec.strategy.strategy"],
            ),
            ("internal.apiserver.k8s.io", "storageversions", "apps.deployments", json!({}), &[]),
            ("internal.apiserver.k8s.io", "storageversions", "x", json!({}), &["metadata.name"]),
            (
                "storagemigration.k8s.io",
                "storageversionmigrations",
                "m",
                json!({"resource": {"resource": "A"}}),
                &["spec.resource.resource"],
            ),
            ("scheduling.k8s.io", "podgroups", "g", json!({"schedulingPolicy": gang}), &[]),
            (
                "scheduling.k8s.io",
                "podgroups",
                "g",
                json!({"schedulingPolicy": {}}),
                &["spec.schedulingPolicy"],
            ),
            (
                "scheduling.k8s.io",
                "workloads",
                "w",
                json!({"podGroupTemplates": [{"name": "t", "schedulingPolicy": gang}]}),
                &[],
            ),
            ("scheduling.k8s.io", "workloads", "w", json!({}), &["spec.podGroupTemplates"]),
            (
                "resource.k8s.io",
                "devicetaintrules",
                "d",
                json!({"taint": {"key": "k", "effect": "None"}}),
                &[],
            ),
            (
                "resource.k8s.io",
                "devicetaintrules",
                "d",
                json!({"taint": {"key": "k"}}),
                &["spec.taint.effect"],
            ),
            (
                "resource.k8s.io",
                "resourcepoolstatusrequests",
                "r",
                json!({"driver": "d.example.com"}),
                &[],
            ),
            (
                "resource.k8s.io",
                "resourcepoolstatusrequests",
                "r",
                json!({"limit": 0}),
                &["spec.driver", "spec.limit"],
            ),
        ];
        for (group, plural, name, spec, expected) in cases {
            assert_eq!(
                invalid_fields(group, plural, name, spec.clone()),
                expected,
                "{plural} {spec}"
            );
        }
    }

    #[test]
    fn every_row_has_a_cell_for_each_column() {
        let object = into_object(json!({"metadata": {"name": "x"}}));
        for row in Schema::builtin().resources() {
            let columns = columns_of(&row.group, &row.plural);
            let cells =
                find(&row.group, "", &row.plural).table.cells(&object, &Features::default());
            // An IPAddress has one more cell than columns.
            let surplus = usize::from(row.plural == "ipaddresses");
            assert_eq!(columns.len() + surplus, cells.len(), "{}", row.plural);
        }
    }

    #[cfg(feature = "explain-docs")]
    #[test]
    fn every_column_is_described() {
        // Versions that are off by default have no field descriptions.
        for row in Schema::builtin().resources().iter().filter(|row| row.served) {
            for column in columns_of(&row.group, &row.plural) {
                // kube-apiserver has no description for these either.
                let bare = ["Handler", "BinaryVersion", "EmulationVersion"];
                let described =
                    column["description"] != "" || bare.iter().any(|name| column["name"] == *name);
                assert!(described, "{} {}", row.plural, column["name"]);
            }
        }
    }

    #[test]
    fn prerelease_cells() {
        let pool = json!({"totalDevices": 4, "validationError": "x"});
        let condition = |kind: &str| json!([{"type": kind, "status": "True", "reason": "R"}]);
        let complete = json!({"status": {"poolCount": 2, "pools": [pool], "conditions": condition("Complete")}});
        for (resource, column, object, expected) in [
            ("resource.k8s.io/resourcepoolstatusrequests", "Total", json!({}), "-"),
            ("resource.k8s.io/resourcepoolstatusrequests", "Total", complete.clone(), "4"),
            ("resource.k8s.io/resourcepoolstatusrequests", "Errors", complete.clone(), "1"),
            (
                "resource.k8s.io/resourcepoolstatusrequests",
                "Status",
                complete,
                "Complete (1/2 pools)",
            ),
            ("resource.k8s.io/resourcepoolstatusrequests", "Status", json!({}), "Pending"),
            (
                "storagemigration.k8s.io/storageversionmigrations",
                "Status",
                json!({"status": {"conditions": condition("Running")}}),
                "Running",
            ),
            (
                "storagemigration.k8s.io/storageversionmigrations",
                "Resource",
                json!({"spec": {"resource": {"group": "apps", "resource": "d"}}}),
                "d.apps",
            ),
            (
                "scheduling.k8s.io/podgroups",
                "Status",
                json!({"status": {"conditions": condition("PodGroupScheduled")}}),
                "Scheduled",
            ),
            (
                "internal.apiserver.k8s.io/storageversions",
                "StorageVersions",
                json!({"status": {"storageVersions": [{"apiServerID": "a", "encodingVersion": "v1"}]}}),
                "a=v1",
            ),
        ] {
            let (group, plural) = resource.split_once('/').unwrap();
            let table = &find(group, "", plural).table;
            let columns = table.column_definitions(&Features::default());
            let index = columns.as_array().unwrap().iter().position(|one| one["name"] == column);
            let cell = table
                .cells(&into_object(object), &Features::default())
                .remove(index.unwrap())
                .at(0);
            assert_eq!(cell, expected, "{resource} {column}");
        }
    }

    #[test]
    fn values_of_fields() {
        let object = into_object(json!({
            "metadata": {"name": "p"}, "spec": {"nodeName": "n"}, "type": "Opaque",
            "status": {"podIPs": [{"ip": "10.0.0.1"}, {"ip": "10.0.0.2"}], "succeeded": 2},
        }));
        for (group, plural, field, expected) in [
            ("", "pods", "metadata.name", "p"),
            ("", "pods", "spec.nodeName", "n"),
            ("", "pods", "spec.hostNetwork", "false"),
            ("", "pods", "status.podIPs", "10.0.0.1,10.0.0.2"),
            ("", "pods", "status.phase", ""),
            ("", "secrets", "type", "Opaque"),
            ("batch", "jobs", "status.successful", "2"),
        ] {
            assert_eq!(find(group, "", plural).field_value(&object, field), expected, "{field}");
        }
    }

    #[test]
    fn statuses_are_checked() {
        let condition = |reason: &str| json!([{"type": "T", "status": "True", "reason": reason, "lastTransitionTime": "2024-01-02T03:04:05Z"}]);
        let cases: Vec<(&str, &str, Value, &[&str])> = vec![
            ("apps", "deployments", json!({"replicas": 1, "readyReplicas": 1}), &[]),
            (
                "apps",
                "deployments",
                json!({"availableReplicas": 1}),
                &["status.availableReplicas", "status.availableReplicas"],
            ),
            ("apps", "daemonsets", json!({"numberReady": -1}), &["status.numberReady"]),
            ("", "namespaces", json!({"phase": "Terminating"}), &["status.Phase"]),
            ("", "persistentvolumeclaims", json!({"capacity": {"storage": "1"}}), &[]),
            (
                "",
                "persistentvolumeclaims",
                json!({"allocatedResources": {"cpu": "1"}}),
                &["status.allocatedResources"],
            ),
            ("policy", "poddisruptionbudgets", json!({"conditions": condition("R")}), &[]),
            (
                "policy",
                "poddisruptionbudgets",
                json!({"conditions": condition("R:")}),
                &["status.conditions[0].reason"],
            ),
            (
                "certificates.k8s.io",
                "certificatesigningrequests",
                json!({"conditions": [{"type": "Approved", "status": "False"}]}),
                &["status.conditions[0].status", "status.conditions"],
            ),
        ];
        for (group, plural, status, expected) in cases {
            let object = into_object(json!({"status": status}));
            let errors = (find(group, "", plural).status.validate)(
                &object,
                &Default::default(),
                &Features::default(),
            );
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{plural} {status}");
        }
    }
}
