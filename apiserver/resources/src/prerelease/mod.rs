//! Kinds that exist only in alpha and beta versions. They are served when `--runtime-config`
//! enables their version; see `RuntimeConfig`.

mod candidates;
mod devices;
mod migration;
pub mod older_devices;
pub(crate) mod pod_certificates;
pub mod pod_request;
mod scheduling;
pub(crate) mod trust;

use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::Strategy;
use super::validation::field_ref::{Errors, FieldRef};

/// The strategy of a prerelease resource.
pub(super) fn strategy(group: &str, plural: &str) -> Option<Strategy> {
    // Updates must carry a `resourceVersion`.
    let conditional = Strategy { unconditional_update: false, ..Strategy::default() };
    Some(match (group, plural) {
        ("certificates.k8s.io", "clustertrustbundles") => Strategy {
            // The name is validated together with the signer.
            name_rule: |_| Vec::new(),
            validate_new: |bundle| trust::bundle(bundle, None),
            validate_update: trust::bundle_change,
            ..conditional
        },
        ("certificates.k8s.io", "podcertificaterequests") => Strategy {
            defaults: |request| {
                object::default(object::map_mut(request, "spec"), "maxExpirationSeconds", 86_400);
            },
            validate_new: pod_certificates::request,
            validate_update: |new, old| {
                spec_is_fixed("certificates.PodCertificateRequestSpec", new, old)
            },
            validate_status_update: pod_certificates::status,
            ..conditional
        },
        ("coordination.k8s.io", "leasecandidates") => Strategy {
            name_rule: names::config_key,
            create_on_update: true,
            validate: candidates::candidate,
            validate_update: candidates::change,
            checks_change_last: true,
            ..conditional
        },
        ("internal.apiserver.k8s.io", "storageversions") => Strategy {
            name_rule: migration::version_name,
            validate_status_update: |new, _| migration::version_status(new),
            ..conditional
        },
        ("storagemigration.k8s.io", "storageversionmigrations") => Strategy {
            validate: migration::migration,
            validate_update: |new, old| {
                spec_is_fixed("storagemigration.StorageVersionMigrationSpec", new, old)
            },
            validate_status_update: migration::migration_status,
            checks_change_last: true,
            ..conditional
        },
        ("scheduling.k8s.io", "podgroups") => Strategy {
            defaults: |group| {
                object::default_text(object::map_mut(group, "spec"), "disruptionMode", "Pod");
            },
            prepare_create: |group| scheduling::drop_disabled(object::map_mut(group, "spec")),
            prepare_update: scheduling::drop_new_disabled,
            validate_new: scheduling::group,
            validate_update: scheduling::group_change,
            validate_status_update: scheduling::group_status,
            ..Strategy::default()
        },
        ("scheduling.k8s.io", "workloads") => Strategy {
            prepare_create: scheduling::drop_from_templates,
            prepare_update: |new, _| scheduling::drop_from_templates(new),
            validate_new: scheduling::workload,
            validate_update: scheduling::workload_change,
            ..Strategy::default()
        },
        ("resource.k8s.io", "devicetaintrules") => Strategy {
            prepare_create: devices::stamp_taint,
            prepare_update: devices::stamp_change,
            generation: true,
            validate: devices::taint_rule,
            validate_status_update: |new, _| devices::taint_rule_status(new),
            returns_deleted: true,
            ..Strategy::default()
        },
        ("resource.k8s.io", "resourcepoolstatusrequests") => Strategy {
            defaults: |request| {
                object::default(object::map_mut(request, "spec"), "limit", 100);
            },
            validate_new: devices::pool_request,
            validate_update: |new, old| unchanged(&["spec"], new, old),
            validate_status_update: devices::pool_status,
            returns_deleted: true,
            ..conditional
        },
        _ => return None,
    })
}

/// Requires the spec to be unchanged. Errors format it as the Go type `kind`.
fn spec_is_fixed(kind: &'static str, new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    super::validation::common::immutable_formatted(kind, &now, &before, &mut errors);
    errors
}

/// Requires a field to be unchanged. The error does not include its value.
fn unchanged(path: &[&str], new: &Object, old: &Object) -> Errors {
    let (now, before) = (object::at(new, path), object::at(old, path));
    if object::same(now, before) {
        return Errors::new();
    }
    let nothing = mainstay_json::Value::Null;
    vec![FieldRef::at(path.join("."), &nothing).invalid(super::validation::common::IMMUTABLE)]
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    /// The field paths of the errors for a new object.
    fn invalid_fields(group: &str, plural: &str, name: &str, spec: Value) -> Vec<String> {
        let mut strategy = strategy(group, plural).unwrap();
        super::super::validation::attach(group, plural, &mut strategy);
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
