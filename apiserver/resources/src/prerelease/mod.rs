//! Kinds that exist only in alpha and beta versions. They are served when `--runtime-config`
//! enables their version; see `RuntimeConfig`.

pub mod older_devices;

use mainstay_machinery::{names, object};

use crate::Strategy;
use crate::immutable::{spec_is_fixed, unchanged};
use crate::kinds::apiserverinternal::storage_version;
use crate::kinds::certificates::{cluster_trust_bundle, pod_certificate_request};
use crate::kinds::coordination::lease_candidate;
use crate::kinds::resource::{device_taint_rule, resource_pool_status_request};
use crate::kinds::scheduling;
use crate::kinds::scheduling::{pod_group, workload};
use crate::kinds::storagemigration::storage_version_migration;

#[doc(hidden)]
pub use crate::compat::paths::prerelease::*;

/// The strategy of a prerelease resource.
pub(crate) fn strategy(group: &str, plural: &str) -> Option<Strategy> {
    // Updates must carry a `resourceVersion`.
    let conditional = Strategy { unconditional_update: false, ..Strategy::default() };
    Some(match (group, plural) {
        ("certificates.k8s.io", "clustertrustbundles") => Strategy {
            // The name is validated together with the signer.
            name_rule: |_| Vec::new(),
            validate_new: |bundle| cluster_trust_bundle::validate(bundle, None),
            validate_update: cluster_trust_bundle::validate_update,
            ..conditional
        },
        ("certificates.k8s.io", "podcertificaterequests") => Strategy {
            defaults: |request| {
                object::default(object::map_mut(request, "spec"), "maxExpirationSeconds", 86_400);
            },
            validate_new: pod_certificate_request::validate_new,
            validate_update: |new, old| {
                spec_is_fixed("certificates.PodCertificateRequestSpec", new, old)
            },
            validate_status_update: pod_certificate_request::validate_status,
            ..conditional
        },
        ("coordination.k8s.io", "leasecandidates") => Strategy {
            name_rule: names::config_key,
            create_on_update: true,
            validate: lease_candidate::validate,
            validate_update: lease_candidate::validate_update,
            checks_change_last: true,
            ..conditional
        },
        ("internal.apiserver.k8s.io", "storageversions") => Strategy {
            name_rule: storage_version::version_name,
            validate_status_update: |new, _| storage_version::validate_status(new),
            ..conditional
        },
        ("storagemigration.k8s.io", "storageversionmigrations") => Strategy {
            validate: storage_version_migration::validate,
            validate_update: |new, old| {
                spec_is_fixed("storagemigration.StorageVersionMigrationSpec", new, old)
            },
            validate_status_update: storage_version_migration::validate_status,
            checks_change_last: true,
            ..conditional
        },
        ("scheduling.k8s.io", "podgroups") => Strategy {
            defaults: |group| {
                object::default_text(object::map_mut(group, "spec"), "disruptionMode", "Pod");
            },
            prepare_create: |group| scheduling::drop_disabled(object::map_mut(group, "spec")),
            prepare_update: pod_group::drop_new_disabled,
            validate_new: pod_group::validate_new,
            validate_update: pod_group::validate_update,
            validate_status_update: pod_group::validate_status,
            ..Strategy::default()
        },
        ("scheduling.k8s.io", "workloads") => Strategy {
            prepare_create: workload::drop_from_templates,
            prepare_update: |new, _| workload::drop_from_templates(new),
            validate_new: workload::validate_new,
            validate_update: workload::validate_update,
            ..Strategy::default()
        },
        ("resource.k8s.io", "devicetaintrules") => Strategy {
            prepare_create: device_taint_rule::stamp_taint,
            prepare_update: device_taint_rule::stamp_change,
            generation: true,
            validate: device_taint_rule::validate,
            validate_status_update: |new, _| device_taint_rule::validate_status(new),
            returns_deleted: true,
            ..Strategy::default()
        },
        ("resource.k8s.io", "resourcepoolstatusrequests") => Strategy {
            defaults: |request| {
                object::default(object::map_mut(request, "spec"), "limit", 100);
            },
            validate_new: resource_pool_status_request::validate_new,
            validate_update: |new, old| unchanged(&["spec"], new, old),
            validate_status_update: resource_pool_status_request::validate_status,
            returns_deleted: true,
            ..conditional
        },
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::validation;
    use crate::validation::field_ref::Errors;

    /// The field paths of the errors for a new object.
    fn invalid_fields(group: &str, plural: &str, name: &str, spec: Value) -> Vec<String> {
        let mut strategy = strategy(group, plural).unwrap();
        validation::attach(group, plural, &mut strategy);
        let mut object = into_object(json!({"metadata": {"name": name}, "spec": spec}));
        (strategy.defaults)(&mut object);
        (strategy.prepare_create)(&mut object);
        let mut errors: Errors = Vec::new();
        let wrong_name = (strategy.name_rule)(name);
        errors.extend(
            wrong_name
                .iter()
                .map(|_| mainstay_machinery::status::FieldError::required("metadata.name", "")),
        );
        errors.extend((strategy.validate)(&object));
        errors.extend((strategy.validate_new)(&object));
        errors.into_iter().map(|error| error.field).collect()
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
}
