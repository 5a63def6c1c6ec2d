//! Defaults and strategies of PersistentVolumes, PersistentVolumeClaims and the `storage.k8s.io`
//! group.

use mainstay_json::{Value, json};
use mainstay_machinery::feature;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::{Strategy, disabled, quantities, volumes};
use crate::features::is_on;

/// Strategies of the storage resources in the core group.
pub(super) fn core_strategy(plural: &str) -> Strategy {
    let base = Strategy { returns_deleted: true, ..Strategy::default() };
    match plural {
        "persistentvolumes" => Strategy {
            defaults: default_volume,
            prepare_create: |volume| {
                let now = object::meta_text(volume, "creationTimestamp").to_owned();
                let status = json!({"phase": "Pending", "lastPhaseTransitionTime": now});
                volume.insert("status", status);
            },
            ..base
        },
        _ => Strategy {
            defaults: |claim| {
                volumes::default_claim_spec(object::map_mut(claim, "spec"));
                quantities::round_all(claim, "status", &["capacity", "allocatedResources"]);
                default_phase(claim, "Pending");
            },
            prepare_update: |new, old| normalize_data_sources(object::map_mut(new, "spec"), old),
            prepare_create: |claim| {
                normalize_data_sources(object::map_mut(claim, "spec"), &Object::new());
                claim.insert("status", json!({"phase": "Pending"}));
            },
            first_update_writes: true,
            ..base
        },
    }
}

/// Strategies of `storage.k8s.io`.
pub(super) fn strategy(plural: &str) -> Strategy {
    let base = Strategy::default();
    match plural {
        "csinodes" | "volumeattachments" => Strategy {
            defaults: |object| {
                let source = object.get_mut("spec").and_then(|spec| spec.get_mut("source"));
                let inline = source.and_then(|source| source.get_mut("inlineVolumeSpec"));
                if let Some(Value::Object(spec)) = inline {
                    volumes::default_source(spec);
                }
            },
            unconditional_update: false,
            returns_deleted: true,
            ..base
        },
        "csistoragecapacities" => Strategy { unconditional_update: false, ..base },
        "storageclasses" => Strategy {
            defaults: |class| {
                object::default(class, "reclaimPolicy", "Delete");
                object::default(class, "volumeBindingMode", "Immediate");
            },
            returns_deleted: true,
            ..base
        },
        "csidrivers" => Strategy {
            defaults: default_driver,
            unconditional_update: false,
            generation: true,
            generation_begins_unset: true,
            returns_deleted: true,
            ..base
        },
        "volumeattributesclasses" => Strategy { returns_deleted: true, ..base },
        _ => base,
    }
}

/// Fills in `dataSource` and `dataSourceRef` from each other. `dataSource` alone may name only a
/// claim or a snapshot.
fn normalize_data_sources(spec: &mut Object, old: &Object) {
    const KNOWN: [(&str, &str); 2] =
        [("", "PersistentVolumeClaim"), ("snapshot.storage.k8s.io", "VolumeSnapshot")];
    let in_use = |field: &str| disabled::in_use(old, &["spec", field]);
    let foreign = |spec: &Object| {
        object::map(spec, "dataSourceRef")
            .is_some_and(|source| !object::text(source, "namespace").is_empty())
    };
    // The CrossNamespaceVolumeDataSource gate is off.
    if foreign(spec) && !in_use("dataSourceRef") {
        spec.remove("dataSourceRef");
    }
    if let Some(source) = object::map(spec, "dataSource") {
        let own = (object::text(source, "apiGroup"), object::text(source, "kind"));
        let has_other = object::map(spec, "dataSourceRef").is_some();
        if !in_use("dataSource") && !in_use("dataSourceRef") && !has_other && !KNOWN.contains(&own)
        {
            spec.remove("dataSource");
        }
    }
    sync_data_sources(spec);
}

/// Fills in `dataSource` or `dataSourceRef` from the other one.
pub(super) fn sync_data_sources(spec: &mut Object) {
    const SHARED: [&str; 3] = ["apiGroup", "kind", "name"];
    let is_foreign = !object::text_at(spec, &["dataSourceRef", "namespace"]).is_empty();
    for (from, to) in [("dataSource", "dataSourceRef"), ("dataSourceRef", "dataSource")] {
        let Some(source) = object::map(spec, from) else { continue };
        if object::map(spec, to).is_none() && !is_foreign {
            let mut other = source.clone();
            other.retain(|field, _| SHARED.contains(&field.as_str()));
            spec.insert(to, Value::Object(other));
        }
    }
}

/// Defaults the phase of a status, if there is one.
pub(super) fn default_phase(object: &mut Object, phase: &str) {
    if let Some(Value::Object(status)) = object.get_mut("status") {
        object::default_text(status, "phase", phase);
    }
}

/// Sets `lastPhaseTransitionTime` when a PersistentVolume's phase changes.
pub fn stamp_phase(new: &mut Object, old: &Object, now: &str) {
    const TIME: &str = "lastPhaseTransitionTime";
    let at = |object: &Object, name: &str| object::at(object, &["status", name]).cloned();
    let (phase, time) = (at(new, "phase") == at(old, "phase"), at(new, TIME));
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

fn default_volume(volume: &mut Object) {
    default_phase(volume, "Pending");
    let spec = object::map_mut(volume, "spec");
    object::default_text(spec, "persistentVolumeReclaimPolicy", "Retain");
    object::default(spec, "volumeMode", "Filesystem");
    quantities::round(spec, "capacity");
    volumes::default_source(spec);
}

fn default_driver(driver: &mut Object) {
    let spec = object::map_mut(driver, "spec");
    object::default(spec, "attachRequired", true);
    object::default(spec, "fsGroupPolicy", "ReadWriteOnceWithFSType");
    for field in ["podInfoOnMount", "requiresRepublish", "seLinuxMount", "storageCapacity"] {
        object::default(spec, field, false);
    }
    if is_on(feature!(VolumeLimitScaling)) {
        object::default(spec, "preventPodSchedulingIfMissing", false);
    }
    if object::list(spec, "volumeLifecycleModes").is_empty() {
        spec.insert("volumeLifecycleModes", json!(["Persistent"]));
    }
}
