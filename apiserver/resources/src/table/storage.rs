//! Table cells of PersistentVolumes, claims and storage classes.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

/// The access modes in display order, with their abbreviations.
const ACCESS_MODES: [(&str, &str); 4] = [
    ("ReadWriteOnce", "RWO"),
    ("ReadOnlyMany", "ROX"),
    ("ReadWriteMany", "RWX"),
    ("ReadWriteOncePod", "RWOP"),
];

/// The abbreviated `accessModes` of the structure at `path`.
pub(super) fn access_modes(object: &Object, path: &[&str]) -> Value {
    let modes = object::at(object, path).and_then(|owner| owner.get("accessModes"));
    let has = |mode: &str| {
        modes.and_then(Value::as_array).is_some_and(|modes| modes.iter().any(|one| one == mode))
    };
    let short = ACCESS_MODES.iter().filter(|(mode, _)| has(mode)).map(|(_, short)| *short);
    short.collect::<Vec<_>>().join(",").into()
}

pub(super) fn phase(object: &Object) -> Value {
    match object::is_being_deleted(object) {
        true => "Terminating".into(),
        false => object::text_at(object, &["status", "phase"]).into(),
    }
}

pub(super) fn volume_claim(object: &Object) -> Value {
    let claim = object::at(object, &["spec", "claimRef"]).and_then(Value::as_object);
    let text = claim.map(|claim| {
        format!("{}/{}", object::text(claim, "namespace"), object::text(claim, "name"))
    });
    text.unwrap_or_default().into()
}

/// The storage class of a volume or claim. The beta annotation takes precedence.
pub(super) fn class_of(object: &Object) -> Value {
    const ANNOTATION: &str = "volume.beta.kubernetes.io/storage-class";
    let annotated = object::at(object, &["metadata", "annotations", ANNOTATION]);
    match annotated.and_then(Value::as_str) {
        Some(class) => class.into(),
        None => object::text_at(object, &["spec", "storageClassName"]).into(),
    }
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

/// The name of a class, marked if it is the default.
pub(super) fn class_name(object: &Object, annotation: &str) -> Value {
    let is_marked = |annotation: &str| {
        object::text_at(object, &["metadata", "annotations", annotation]) == "true"
    };
    let older = annotation.replace(".kubernetes", ".beta.kubernetes");
    let name = object::name(object);
    match is_marked(annotation) || is_marked(&older) {
        true => format!("{name} (default)").into(),
        false => name.into(),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn claim_cells() {
        let mut claim = into_object(json!({
            "spec": {"volumeName": "pv", "storageClassName": "fast"},
            "status": {"capacity": {"storage": "2Gi"}, "accessModes": ["ReadOnlyMany", "ReadWriteOnce"]},
        }));
        assert_eq!(claim_capacity(&claim), "2Gi");
        assert_eq!(claim_access_modes(&claim), "RWO,ROX");
        assert_eq!(class_of(&claim), "fast");
        claim.insert("spec", json!({}));
        assert_eq!(claim_capacity(&claim), "");
        assert_eq!(claim_access_modes(&claim), "");
    }

    #[test]
    fn default_classes_are_marked() {
        const DEFAULT: &str = "storageclass.kubernetes.io/is-default-class";
        for annotation in [DEFAULT, "storageclass.beta.kubernetes.io/is-default-class"] {
            let class = json!({"metadata": {"name": "c", "annotations": {annotation: "true"}}});
            assert_eq!(class_name(&into_object(class), DEFAULT), "c (default)");
        }
        let class = into_object(json!({"metadata": {"name": "c"}}));
        assert_eq!(class_name(&class, DEFAULT), "c");
    }
}
