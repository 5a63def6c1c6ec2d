//! Defaults of pod volumes and PersistentVolume sources.

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, object};

use crate::Features;
use crate::defaulting::each;
use crate::{images, quantities};

/// The mode of files in volumes, 0644.
const DEFAULT_FILE_MODE: i64 = 420;

/// String defaults, as source, field and value.
const TEXTS: [(&str, &str, &str); 10] = [
    ("iscsi", "iscsiInterface", "default"),
    ("rbd", "pool", "rbd"),
    ("rbd", "user", "admin"),
    ("rbd", "keyring", "/etc/ceph/keyring"),
    ("scaleIO", "storageMode", "ThinProvisioned"),
    ("scaleIO", "fsType", "xfs"),
    ("azureDisk", "cachingMode", "ReadWrite"),
    ("azureDisk", "fsType", "ext4"),
    ("azureDisk", "kind", "Shared"),
    ("hostPath", "type", ""),
];
/// In these sources an empty string is an explicit value.
const MAY_BE_EMPTY: [&str; 2] = ["azureDisk", "hostPath"];

/// Sets the defaults of a volume source.
pub(crate) fn default_source(volume: &mut Object) {
    for (kind, field, text) in TEXTS {
        let Some(Value::Object(source)) = volume.get_mut(kind) else { continue };
        if MAY_BE_EMPTY.contains(&kind) {
            object::default(source, field, text)
        } else {
            object::default_text(source, field, text)
        }
    }
    if let Some(Value::Object(disk)) = volume.get_mut("azureDisk") {
        object::default(disk, "readOnly", false);
    }
}

/// Defaults of a claim's spec.
pub(crate) fn default_claim_spec(spec: &mut Object) {
    object::default(spec, "volumeMode", "Filesystem");
    quantities::round_all(spec, "resources", &["limits", "requests"]);
}

/// Defaults of a volume of a pod.
pub(crate) fn default_pod_volume(volume: &mut Object, features: &Features) {
    if volume.iter().all(|(name, value)| name == "name" || value.is_null()) {
        volume.insert("emptyDir", json!({}));
    }
    default_source(volume);
    for source in ["secret", "configMap", "downwardAPI", "projected"] {
        if let Some(Value::Object(source)) = volume.get_mut(source) {
            object::default(source, "defaultMode", DEFAULT_FILE_MODE);
            each(source, "items", default_field_reference);
            each(source, "sources", default_projection);
        }
    }
    if let Some(Value::Object(image)) = volume.get_mut("image")
        && features.has(feature!(ImageVolume))
    {
        let policy = images::default_pull_policy(object::text(image, "reference"));
        object::default_text(image, "pullPolicy", policy);
    }
    if let Some(Value::Object(ephemeral)) = volume.get_mut("ephemeral")
        && let Some(Value::Object(template)) = ephemeral.get_mut("volumeClaimTemplate")
    {
        default_claim_spec(object::map_mut(template, "spec"));
    }
}

pub(crate) fn default_field_reference(source: &mut Object) {
    if let Some(Value::Object(reference)) = source.get_mut("fieldRef") {
        object::default_text(reference, "apiVersion", "v1");
    }
}

fn default_projection(projection: &mut Object) {
    if let Some(Value::Object(token)) = projection.get_mut("serviceAccountToken") {
        object::default(token, "expirationSeconds", 3600);
    }
    if let Some(Value::Object(downward)) = projection.get_mut("downwardAPI") {
        each(downward, "items", default_field_reference);
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn volumes_are_completed() {
        for (volume, expected) in [
            (json!({"name": "a"}), json!({"name": "a", "emptyDir": {}})),
            (json!({"hostPath": {"path": "/"}}), json!({"hostPath": {"path": "/", "type": ""}})),
            (
                json!({"image": {"reference": "a:1"}}),
                json!({"image": {"reference": "a:1", "pullPolicy": "IfNotPresent"}}),
            ),
            (
                json!({"projected": {"sources": [{"serviceAccountToken": {"path": "t"}}]}}),
                json!({"projected": {"defaultMode": 420, "sources": [
                    {"serviceAccountToken": {"path": "t", "expirationSeconds": 3600}},
                ]}}),
            ),
        ] {
            let mut volume = into_object(volume);
            default_pod_volume(&mut volume, &Features::default());
            assert_eq!(Value::Object(volume), expected);
        }
    }
}
