//! Validation of PersistentVolumes and inline volume specs.

use std::cmp::Ordering;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{feature, go_format, names, object};

use crate::Features;
use crate::validation::claims::{VOLUME_MODES, access_modes, driver_name};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, selectors, sources};

const RECLAIM_POLICIES: [&str; 3] = ["Delete", "Recycle", "Retain"];

/// The sources of a PersistentVolume, in the order of validation.
const SOURCES: [&str; 22] = [
    "hostPath",
    "gcePersistentDisk",
    "awsElasticBlockStore",
    "glusterfs",
    "flocker",
    "nfs",
    "rbd",
    "quobyte",
    "cephfs",
    "iscsi",
    "cinder",
    "fc",
    "flexVolume",
    "azureFile",
    "vsphereVolume",
    "photonPersistentDisk",
    "portworxVolume",
    "azureDisk",
    "scaleIO",
    "local",
    "storageos",
    "csi",
];

const MOUNT_OPTIONS: &str = "volume.beta.kubernetes.io/mount-options";

/// The sources that accept the mount options annotation.
const MOUNTED_WITH_OPTIONS: [&str; 13] = [
    "gcePersistentDisk",
    "awsElasticBlockStore",
    "glusterfs",
    "nfs",
    "rbd",
    "quobyte",
    "iscsi",
    "cinder",
    "cephfs",
    "azureFile",
    "vsphereVolume",
    "azureDisk",
    "photonPersistentDisk",
];

/// Beta node labels and their GA names.
const RENAMED_LABELS: [(&str, &str); 5] = [
    ("failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone"),
    ("failure-domain.beta.kubernetes.io/region", "topology.kubernetes.io/region"),
    ("beta.kubernetes.io/os", "kubernetes.io/os"),
    ("beta.kubernetes.io/arch", "kubernetes.io/arch"),
    ("beta.kubernetes.io/instance-type", "node.kubernetes.io/instance-type"),
];

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    volume_spec(&spec, object::name(object), &mut errors, features);
    let options = FieldRef::of(object, "metadata").child("annotations").child(MOUNT_OPTIONS);
    if options.is_set() && !MOUNTED_WITH_OPTIONS.iter().any(|kind| spec.child(kind).is_set()) {
        errors.push(options.forbidden("may not specify mount options for this volume type"));
    }
    errors
}

fn volume_spec(spec: &FieldRef<'_>, name: &str, errors: &mut Errors, features: &Features) {
    common::required(&spec.child("accessModes"), errors);
    access_modes(&spec.child("accessModes"), errors);
    let capacity = spec.child("capacity");
    common::required(&capacity, errors);
    if !capacity.child("storage").is_set() || capacity.len() > 1 {
        let formatted = capacity.value().clone();
        errors.push(FieldError::not_supported(capacity.path(), formatted, &["storage"]));
    }
    for (_, amount) in capacity.entries() {
        let sign = common::sign(&amount);
        if sign == Ordering::Less {
            let formatted =
                common::quantity(&amount).map(|own| own.to_string()).unwrap_or_default();
            let detail = "must be a valid resource quantity";
            errors.push(FieldError::invalid_raw(amount.path(), &formatted, detail));
        }
        if sign != Ordering::Greater {
            errors.push(amount.invalid(common::NOT_POSITIVE));
        }
    }
    let policy = spec.child("persistentVolumeReclaimPolicy");
    if !policy.is_empty() {
        common::listed(&policy, &RECLAIM_POLICIES, errors);
    }
    let affinity = spec.child("nodeAffinity");
    let required = affinity.child("required");
    if required.is_set() {
        selectors::node_selector(&required, errors);
    } else if affinity.is_set() {
        errors.push(required.required("must specify required node constraints"));
    }
    volume_source(spec, name, affinity.is_set(), errors, features);
    let root = spec.descend(&["hostPath", "path"]).text();
    let is_root = root.starts_with('/') && root.split('/').all(|part| matches!(part, "" | "."));
    if is_root && policy.text() == "Recycle" {
        errors.push(policy.forbidden("may not be 'recycle' for a hostPath mount of '/'"));
    }
    common::named_if_set(&spec.child("storageClassName"), names::dns_subdomain, errors);
    common::one_of_if_set(&spec.child("volumeMode"), &VOLUME_MODES, errors);
    let class = spec.child("volumeAttributesClassName");
    if class.is_set() {
        if class.is_empty() {
            errors.push(class.required("an empty string is disallowed"))
        } else {
            common::named(&class, names::dns_subdomain, errors)
        }
        if !spec.child("csi").is_set() {
            let detail = "has to be specified when using volumeAttributesClassName";
            errors.push(spec.child("csi").required(detail));
        }
    }
}

fn volume_source(
    spec: &FieldRef<'_>,
    name: &str,
    has_affinity: bool,
    errors: &mut Errors,
    features: &Features,
) {
    let mut count = 0;
    for kind in SOURCES {
        let field = spec.child(kind);
        if !field.is_set() {
            continue;
        }
        count += 1;
        // kube-apiserver accepts `flexVolume` as a second source.
        if count > 1 && kind != "flexVolume" {
            let name = if kind == "cephfs" { "cephFS" } else { kind };
            let detail = "may not specify more than 1 volume type";
            errors.push(spec.child(name).forbidden(detail));
            continue;
        }
        sources::source(kind, &field, sources::Owner::Volume(name), errors);
        if kind == "csi" {
            csi_source(&field, errors, features);
        } else if kind == "local" && !has_affinity {
            let detail = "Local volume requires node affinity";
            errors.push(spec.child("nodeAffinity").required(detail));
        }
    }
    if count == 0 {
        errors.push(spec.required("must specify a volume type"));
    }
}

fn csi_source(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    driver_name(&field.child("driver"), errors, features);
    common::required(&field.child("volumeHandle"), errors);
    for name in [
        "controllerPublishSecretRef",
        "controllerExpandSecretRef",
        "nodePublishSecretRef",
        "nodeExpandSecretRef",
    ] {
        let secret = field.child(name);
        if secret.is_set() {
            common::required_name(&secret.child("name"), names::dns_subdomain, errors);
            common::required_name(&secret.child("namespace"), names::dns_label, errors);
        }
    }
}

pub(crate) fn inline_volume(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let context = "in the context of inline volumes";
    let claim = spec.child("claimRef");
    let capacity = spec.child("capacity");
    for (field, is_given) in [(&claim, claim.is_set()), (&capacity, !capacity.is_empty())] {
        if is_given {
            errors.push(field.forbidden(format!("may not be specified {context}")));
        }
    }
    if !spec.child("csi").is_set() {
        errors.push(spec.child("csi").required(&format!("has to be specified {context}")));
    }
    common::required(&spec.child("accessModes"), errors);
    access_modes(&spec.child("accessModes"), errors);
    let policy = spec.child("persistentVolumeReclaimPolicy");
    if !matches!(policy.text(), "" | "Retain") {
        errors.push(policy.forbidden(format!("may only be Retain {context}")));
    }
    if spec.child("nodeAffinity").is_set() {
        let detail = format!("may not be specified {context}");
        errors.push(spec.child("nodeAffinity").forbidden(detail));
    }
    volume_source(spec, "", false, errors, features);
    if !spec.child("storageClassName").is_empty() {
        let detail = format!("may not be specified {context}");
        errors.push(spec.child("storageClassName").forbidden(detail));
    }
    let mode = spec.child("volumeMode");
    if mode.is_set() && mode.text() != "Filesystem" {
        let detail = format!("may not specify volumeMode other than Filesystem {context}");
        errors.push(mode.forbidden(detail));
    }
}

/// Validates an update of a PersistentVolume. Its source is immutable.
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    const EXPAND: &str = "controllerExpandSecretRef";
    let mut errors = Errors::new();
    let now = FieldRef::of(new, "spec");
    let before = FieldRef::of(old, "spec");
    let source = |spec: &FieldRef<'_>| {
        let mut fields = spec.map().cloned().unwrap_or_default();
        fields.retain(|name, _| SOURCES.contains(&name.as_str()));
        Value::Object(fields)
    };
    let mut source_now = source(&now);
    let source_before = source(&before);
    // The expansion Secret may be added once.
    if source_before["csi"][EXPAND].is_null()
        && let Some(Value::Object(driver)) = source_now.get_mut("csi")
    {
        driver.remove(EXPAND);
    }
    if source_now != source_before {
        let lines =
            go_format::difference("core.PersistentVolumeSource", &source_before, &source_now);
        let detail = format!("spec.persistentvolumesource is immutable after creation\n{lines}");
        errors.push(FieldError::forbidden("spec.persistentvolumesource", detail));
    }
    let modes = [&now, &before].map(|spec| spec.child("volumeMode").with_path("volumeMode"));
    common::immutable(&modes[0], &modes[1], &mut errors);
    let [affinity_now, affinity_before] =
        [&now, &before].map(|spec| spec.child("nodeAffinity").with_path("nodeAffinity"));
    if affinity_before.is_set()
        && !features.has(feature!(MutablePVNodeAffinity))
        && with_ga_labels(affinity_now.value()) != with_ga_labels(affinity_before.value())
    {
        let detail = "field is immutable, except for updating from beta label to GA";
        errors.push(affinity_now.invalid_struct("?core.VolumeNodeAffinity", detail));
    }
    let class = now.child("volumeAttributesClassName");
    if before.child("volumeAttributesClassName").is_set() && !class.is_set() {
        errors.push(class.forbidden("update from non-nil value to nil is forbidden"));
    }
    errors
}

/// A node affinity with beta labels renamed to GA.
fn with_ga_labels(affinity: &Value) -> Value {
    let mut affinity = affinity.clone();
    let terms = affinity.pointer_mut("/required/nodeSelectorTerms").and_then(Value::as_array_mut);
    for term in terms.into_iter().flatten() {
        let expressions = term.get_mut("matchExpressions").and_then(Value::as_array_mut);
        for expression in expressions.into_iter().flatten() {
            let key = expression["key"].as_str().unwrap_or("");
            if let Some((_, name)) = RENAMED_LABELS.iter().find(|(old, _)| *old == key) {
                expression["key"] = (*name).into();
            }
        }
    }
    affinity
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::validation::testing::{changed_fields, fields, merged};

    #[test]
    fn volumes_are_checked() {
        let valid = json!({"spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/a"}}});
        for (spec, expected) in [
            (json!({}), &[][..]),
            (json!({"capacity": null}), &["spec.capacity", "spec.capacity"]),
            (json!({"hostPath": null}), &["spec"]),
            (
                json!({"hostPath": {"path": "/"}, "persistentVolumeReclaimPolicy": "Recycle"}),
                &["spec.persistentVolumeReclaimPolicy"],
            ),
        ] {
            assert_eq!(fields(validate, merged(&valid, json!({"spec": spec}))), expected, "{spec}");
        }
    }

    #[test]
    fn volume_updates_are_checked() {
        let at = |path: &str| json!({"spec": {"hostPath": {"path": path}}});
        let in_mode = |mode: &str| json!({"spec": {"volumeMode": mode}});
        for (new, old, expected) in [
            (at("/a"), at("/a"), &[][..]),
            (at("/b"), at("/a"), &["spec.persistentvolumesource"]),
            (in_mode("Block"), in_mode("Filesystem"), &["volumeMode"]),
        ] {
            assert_eq!(changed_fields(validate_update, new.clone(), old), expected, "{new}");
        }
    }
}
