//! PersistentVolumeClaims.

pub(crate) mod validation;

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::{access_modes, volume_class, volume_phase};
use crate::Features;
use crate::kind::{Create, Delete, Kind, Status, Storage, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::FieldRef;
use crate::warnings::volumes::{STORAGE_CLASS, USE_CLASS_NAME, claim_spec};
use crate::{defaulting, disabled, quantities, volumes};

pub(crate) static KIND: Kind = Kind {
    defaults,
    validate: |object, _| validation::validate(object),
    warnings: |claim, _, _| {
        deprecations(&FieldRef::of(claim, "metadata"), &FieldRef::of(claim, "spec"))
    },
    create: Create {
        prepare: |claim, _| {
            normalize_data_sources(object::map_mut(claim, "spec"), &Object::new());
            claim.insert("status", json!({"phase": "Pending"}));
        },
        ..Create::DEFAULT
    },
    update: Update {
        prepare: |new, old, _| normalize_data_sources(object::map_mut(new, "spec"), old),
        validate: |new, old, _| validation::validate_update(new, old),
        first_writes: true,
        ..Update::DEFAULT
    },
    status: Status {
        validate: |new, _, _| validation::validate_status(&FieldRef::of(new, "status")),
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage {
        complete: |claim, _| sync_data_sources(object::map_mut(claim, "spec")),
        ..Storage::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("", "persistentvolumeclaims")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Status", Cell::Computed(volume_phase)).like("io.k8s.api.core.v1.PersistentVolumeClaimStatus", "phase"),
    Column::string("Volume", Cell::Text(&["spec", "volumeName"], "")).like("io.k8s.api.core.v1.PersistentVolumeClaimSpec", "volumeName"),
    Column::string("Capacity", Cell::Computed(claim_capacity)).like("io.k8s.api.core.v1.PersistentVolumeClaimStatus", "capacity"),
    Column::string("Access Modes", Cell::Computed(claim_access_modes)).like("io.k8s.api.core.v1.PersistentVolumeClaimStatus", "accessModes"),
    Column::string("StorageClass", Cell::Computed(volume_class)).about("StorageClass of the pvc"),
    Column::string("VolumeAttributesClass", Cell::Text(&["spec", "volumeAttributesClassName"], "<unset>")).about("VolumeAttributesClass of the pvc"),
    AGE,
    Column::string("VolumeMode", Cell::Text(&["spec", "volumeMode"], "<unset>")).wide().like("io.k8s.api.core.v1.PersistentVolumeClaimSpec", "volumeMode"),
];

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
fn sync_data_sources(spec: &mut Object) {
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

fn defaults(claim: &mut Object, _: &Features) {
    volumes::default_claim_spec(object::map_mut(claim, "spec"));
    quantities::round_all(claim, "status", &["capacity", "allocatedResources"]);
    defaulting::default_phase(claim, "Pending");
}

fn deprecations(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    if metadata.child("annotations").child(STORAGE_CLASS).is_set() {
        warnings.push(format!("metadata.annotations[{STORAGE_CLASS}]: {USE_CLASS_NAME}"));
    }
    warnings.extend(claim_spec(spec));
    warnings
}

fn is_bound(claim: &Object) -> bool {
    !object::text_at(claim, &["spec", "volumeName"]).is_empty()
}

/// The capacity of a bound claim.
pub(super) fn claim_capacity(object: &Object) -> Value {
    match object::text_at(object, &["status", "capacity", "storage"]) {
        _ if !is_bound(object) => "".into(),
        "" => "0".into(),
        capacity => capacity.into(),
    }
}

pub(super) fn claim_access_modes(object: &Object) -> Value {
    if is_bound(object) { access_modes(object, &["status"]) } else { "".into() }
}
