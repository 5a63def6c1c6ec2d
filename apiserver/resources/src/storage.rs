//! Defaults and strategies of PersistentVolumes, PersistentVolumeClaims and the `storage.k8s.io`
//! group.

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::defaulting::default_phase;
use crate::kinds::core::persistent_volume;
use crate::kinds::core::persistent_volume_claim::normalize_data_sources;
use crate::kinds::storage::csi_driver;
use crate::{Strategy, quantities, volumes};

/// Strategies of the storage resources in the core group.
pub(crate) fn core_strategy(plural: &str) -> Strategy {
    let base = Strategy { returns_deleted: true, ..Strategy::default() };
    match plural {
        "persistentvolumes" => Strategy {
            defaults: persistent_volume::defaults,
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
pub(crate) fn strategy(plural: &str) -> Strategy {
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
            defaults: csi_driver::defaults,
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
