//! PersistentVolumes.

pub(crate) mod validation;

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::{access_modes, volume_class, volume_phase};
use crate::Features;
use crate::defaulting::default_phase;
use crate::kind::{Create, Delete, Kind, Status, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::FieldRef;
use crate::warnings::templates;
use crate::warnings::volumes::{STORAGE_CLASS, USE_CLASS_NAME, old_kind};
use crate::{quantities, volumes};

pub(crate) static KIND: Kind = Kind {
    defaults,
    validate: validation::validate,
    warnings: |volume, _, _| {
        deprecations(&FieldRef::of(volume, "metadata"), &FieldRef::of(volume, "spec"))
    },
    create: Create {
        prepare: |volume, _| {
            let now = object::meta_text(volume, "creationTimestamp").to_owned();
            volume.insert("status", json!({"phase": "Pending", "lastPhaseTransitionTime": now}));
        },
        ..Create::DEFAULT
    },
    update: Update {
        // kube-apiserver validates the whole volume a second time, so each error appears twice.
        validate: |new, old, features| {
            validation::validate(new, features)
                .into_iter()
                .chain(validation::validate_update(new, old, features))
                .collect()
        },
        ..Update::DEFAULT
    },
    status: Status {
        stamp: |new, old, now| stamp_phase(new, old, &now.seconds()),
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("", "persistentvolumes")
};

const MOUNT_OPTIONS: &str = "volume.beta.kubernetes.io/mount-options";
const USE_MOUNT_OPTIONS: &str = "deprecated since v1.31; use \"mountOptions\" attribute instead";

/// The deprecated sources of PersistentVolumes, in the order of their warnings.
const OLD_PERSISTENT_KINDS: [&str; 6] =
    ["cephfs", "photonPersistentDisk", "scaleIO", "storageos", "glusterfs", "rbd"];
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Capacity", Cell::Text(&["spec", "capacity", "storage"], "0")).like("io.k8s.api.core.v1.PersistentVolumeSpec", "capacity"),
    Column::string("Access Modes", Cell::Computed(|volume| access_modes(volume, &["spec"]))).like("io.k8s.api.core.v1.PersistentVolumeSpec", "accessModes"),
    Column::string("Reclaim Policy", Cell::Text(&["spec", "persistentVolumeReclaimPolicy"], "")).like("io.k8s.api.core.v1.PersistentVolumeSpec", "persistentVolumeReclaimPolicy"),
    Column::string("Status", Cell::Computed(volume_phase)).like("io.k8s.api.core.v1.PersistentVolumeStatus", "phase"),
    Column::string("Claim", Cell::Computed(volume_claim)).like("io.k8s.api.core.v1.PersistentVolumeSpec", "claimRef"),
    Column::string("StorageClass", Cell::Computed(volume_class)).about("StorageClass of the pv"),
    Column::string("VolumeAttributesClass", Cell::Text(&["spec", "volumeAttributesClassName"], "<unset>")).about("VolumeAttributesClass of the pv"),
    Column::string("Reason", Cell::Text(&["status", "reason"], "")).like("io.k8s.api.core.v1.PersistentVolumeStatus", "reason"),
    AGE,
    Column::string("VolumeMode", Cell::Text(&["spec", "volumeMode"], "<unset>")).wide().like("io.k8s.api.core.v1.PersistentVolumeSpec", "volumeMode"),
];

/// Sets `lastPhaseTransitionTime` when a PersistentVolume's phase changes.
pub(crate) fn stamp_phase(new: &mut Object, old: &Object, now: &str) {
    const TIME: &str = "lastPhaseTransitionTime";
    let at = |object: &Object, name: &str| object::at(object, &["status", name]).cloned();
    let phase = at(new, "phase") == at(old, "phase");
    let time = at(new, TIME);
    let own = time.filter(|time| !time.is_null());
    let stamp = match (phase, own) {
        (true, None) => at(old, TIME),
        (false, own) if own.is_none() || own == at(old, TIME) => Some(now.into()),
        _ => return,
    };
    if let Some(time) = stamp {
        object::map_mut(new, "status").insert(TIME, time);
    }
}

fn defaults(volume: &mut Object, _: &Features) {
    default_phase(volume, "Pending");
    let spec = object::map_mut(volume, "spec");
    object::default_text(spec, "persistentVolumeReclaimPolicy", "Retain");
    object::default(spec, "volumeMode", "Filesystem");
    quantities::round(spec, "capacity");
    volumes::default_source(spec);
}

fn deprecations(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for (name, detail) in [(STORAGE_CLASS, USE_CLASS_NAME), (MOUNT_OPTIONS, USE_MOUNT_OPTIONS)] {
        if metadata.child("annotations").child(name).is_set() {
            warnings.push(format!("metadata.annotations[{name}]: {detail}"));
        }
    }
    if spec.child("persistentVolumeReclaimPolicy").text() == "Recycle" {
        warnings.push("spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.".to_owned());
    }
    for term in spec.descend(&["nodeAffinity", "required", "nodeSelectorTerms"]).items() {
        warnings.extend(templates::old_keys(&term, false));
    }
    warnings.extend(OLD_PERSISTENT_KINDS.iter().filter_map(|kind| old_kind(spec, kind)));
    warnings
}

fn volume_claim(object: &Object) -> Value {
    let claim = object::at(object, &["spec", "claimRef"]).and_then(Value::as_object);
    let text = claim.map(|claim| {
        format!("{}/{}", object::text(claim, "namespace"), object::text(claim, "name"))
    });
    text.unwrap_or_default().into()
}
