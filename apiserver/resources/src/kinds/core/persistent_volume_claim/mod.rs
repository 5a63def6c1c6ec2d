//! PersistentVolumeClaims.

pub(crate) mod validation;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::access_modes;
use crate::disabled;
use crate::validation::field_ref::FieldRef;
use crate::warnings::volumes::{STORAGE_CLASS, USE_CLASS_NAME, claim_spec};

/// Fills in `dataSource` and `dataSourceRef` from each other. `dataSource` alone may name only a
/// claim or a snapshot.
pub(crate) fn normalize_data_sources(spec: &mut Object, old: &Object) {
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
pub(crate) fn sync_data_sources(spec: &mut Object) {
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

pub(crate) fn deprecations(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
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
pub(crate) fn claim_capacity(object: &Object) -> Value {
    match object::text_at(object, &["status", "capacity", "storage"]) {
        _ if !is_bound(object) => "".into(),
        "" => "0".into(),
        capacity => capacity.into(),
    }
}

pub(crate) fn claim_access_modes(object: &Object) -> Value {
    if is_bound(object) { access_modes(object, &["status"]) } else { "".into() }
}
