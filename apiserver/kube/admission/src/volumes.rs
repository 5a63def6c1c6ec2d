//! The StorageObjectInUseProtection and PersistentVolumeClaimResize plugins.

use mainstay_json::json;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::ApiError;

use super::attempt::WriteRequest;
use super::classes::CLAIM_ANNOTATION;

/// The finalizers added to new objects. Controllers remove them.
const FINALIZERS: [(&str, &str, &str); 3] = [
    ("", "persistentvolumes", "kubernetes.io/pv-protection"),
    ("", "persistentvolumeclaims", "kubernetes.io/pvc-protection"),
    ("storage.k8s.io", "volumeattributesclasses", "kubernetes.io/vac-protection"),
];

pub(super) fn protect(attempt: WriteRequest<'_>, object: &mut Object) {
    let is_it = |(group, plural, _): &&(&str, &str, &str)| attempt.is_resource(group, plural);
    let Some((_, _, finalizer)) = FINALIZERS.iter().find(is_it) else { return };
    let mut finalizers = object::finalizers(object);
    if !finalizers.iter().any(|own| own == finalizer) {
        finalizers.push((*finalizer).to_owned());
        object::metadata_mut(object).insert("finalizers", json!(finalizers));
    }
}

pub(super) async fn check_size(attempt: WriteRequest<'_>, claim: &Object) -> Result<(), ApiError> {
    let Some(old) = attempt.old.filter(|_| attempt.is_resource("", "persistentvolumeclaims"))
    else {
        return Ok(());
    };
    if !is_larger(claim, old) {
        return Ok(());
    }
    if object::text_at(old, &["status", "phase"]) != "Bound" {
        let reason = "Only bound persistent volume claims can be expanded";
        return Err(attempt.forbidden(claim, reason));
    }
    let class = class_of(claim);
    let can_grow = if class == class_of(old) && !class.is_empty() {
        attempt.lister.find("storage.k8s.io", "storageclasses", "", class).await?
    } else {
        None
    };
    if can_grow.is_some_and(|class| class.get("allowVolumeExpansion") == Some(&true.into())) {
        Ok(())
    } else {
        Err(attempt.forbidden(
        claim,
        "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize",
    ))
    }
}

fn is_larger(claim: &Object, old: &Object) -> bool {
    let size = |claim: &Object| {
        Quantity::parse(object::text_at(claim, &["spec", "resources", "requests", "storage"]))
    };
    match (size(claim), size(old)) {
        (Ok(new), Ok(old)) => new.compare(&old).is_gt(),
        (new, _) => new.is_ok(),
    }
}

pub(super) fn class_of(claim: &Object) -> &str {
    match object::text_at(claim, &["metadata", "annotations", CLAIM_ANNOTATION]) {
        "" => object::text_at(claim, &["spec", "storageClassName"]),
        class => class,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn sizes_are_compared_as_amounts() {
        let claim = |size: &str| {
            into_object(json!({"spec": {"resources": {"requests": {"storage": size}}}}))
        };
        for (new, old, expected) in
            [("2Gi", "1Gi", true), ("1Gi", "1024Mi", false), ("1Gi", "2Gi", false)]
        {
            assert_eq!(is_larger(&claim(new), &claim(old)), expected, "{new} {old}");
        }
    }
}
