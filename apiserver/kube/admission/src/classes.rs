//! The DefaultStorageClass and DefaultIngressClass plugins: an object without a class gets the
//! default class.

use std::cmp::Reverse;
use std::rc::Rc;

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::attempt::WriteRequest;

const STORAGE: [&str; 2] = [
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
];
const INGRESS: [&str; 1] = ["ingressclass.kubernetes.io/is-default-class"];
/// The legacy annotations that name the class of a claim and of an ingress.
pub(super) const CLAIM_ANNOTATION: &str = "volume.beta.kubernetes.io/storage-class";
const INGRESS_ANNOTATION: &str = "kubernetes.io/ingress.class";

pub(super) async fn of_claim(
    attempt: WriteRequest<'_>,
    claim: &mut Object,
) -> Result<(), ApiError> {
    if attempt.is_resource("", "persistentvolumeclaims")
        && !has_class(claim, "storageClassName", CLAIM_ANNOTATION)
    {
        let classes = attempt.lister.list("storage.k8s.io", "storageclasses", "").await?;
        set_class(claim, "storageClassName", default_of(&classes, &STORAGE));
    }
    Ok(())
}

pub(super) async fn of_ingress(
    attempt: WriteRequest<'_>,
    ingress: &mut Object,
) -> Result<(), ApiError> {
    if attempt.is_resource("networking.k8s.io", "ingresses")
        && !has_class(ingress, "ingressClassName", INGRESS_ANNOTATION)
    {
        let classes = attempt.lister.list("networking.k8s.io", "ingressclasses", "").await?;
        set_class(ingress, "ingressClassName", default_of(&classes, &INGRESS));
    }
    Ok(())
}

/// An empty name counts: it requests no class explicitly.
fn has_class(object: &Object, field: &str, annotation: &str) -> bool {
    object::at(object, &["spec", field]).is_some_and(|class| !class.is_null())
        || object::at(object, &["metadata", "annotations", annotation]).is_some()
}

fn set_class(object: &mut Object, field: &str, class: Option<&str>) {
    if let Some(class) = class {
        object::map_mut(object, "spec").insert(field, class.into());
    }
}

/// The default class. Among several, the newest wins, then the first by name.
fn default_of<'a>(classes: &'a [Rc<Object>], annotations: &[&str]) -> Option<&'a str> {
    let is_default = |class: &&Object| {
        let is_true =
            |name: &&str| object::text_at(class, &["metadata", "annotations", name]) == "true";
        annotations.iter().any(is_true)
    };
    let order = |class: &&Object| {
        (
            Reverse(object::meta_text(class, "creationTimestamp").to_owned()),
            object::name(class).to_owned(),
        )
    };
    classes.iter().map(Rc::as_ref).filter(is_default).min_by_key(order).map(object::name)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn newest_default_class_wins() {
        let class = |name: &str, made: &str, is_default: &str| {
            Rc::new(into_object(json!({"metadata": {"name": name, "creationTimestamp": made,
                "annotations": {STORAGE[0]: is_default}}})))
        };
        let mut classes = vec![class("a", "2020-01-01T00:00:00Z", "false")];
        assert_eq!(default_of(&classes, &STORAGE), None);
        classes.push(class("c", "2020-01-02T00:00:00Z", "true"));
        classes.push(class("b", "2020-01-02T00:00:00Z", "true"));
        classes.push(class("d", "2020-01-01T00:00:00Z", "true"));
        assert_eq!(default_of(&classes, &STORAGE), Some("b"));
        let claim = into_object(json!({"spec": {"storageClassName": ""}}));
        assert!(has_class(&claim, "storageClassName", CLAIM_ANNOTATION));
        assert!(!has_class(&Object::new(), "storageClassName", CLAIM_ANNOTATION));
    }
}
