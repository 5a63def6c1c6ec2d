//! Drops fields whose feature gate is off, as kube-apiserver does.

use mainstay_json::Value;
use mainstay_machinery::gates::Gate;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::Features;

/// The gates of fields in a pod spec, and the paths of those fields. `*` stands for each element of a list.
const POD_FIELDS: [(Gate, &[&[&str]]); 4] = [
    (Gate::GenericWorkload, &[&["schedulingGroup"]]),
    (
        Gate::ContainerStopSignals,
        &[
            &["containers", "*", "lifecycle", "stopSignal"],
            &["initContainers", "*", "lifecycle", "stopSignal"],
            &["ephemeralContainers", "*", "lifecycle", "stopSignal"],
        ],
    ),
    (
        Gate::ClusterTrustBundleProjection,
        &[&["volumes", "*", "projected", "sources", "*", "clusterTrustBundle"]],
    ),
    (
        Gate::PodCertificateRequest,
        &[&["volumes", "*", "projected", "sources", "*", "podCertificate"]],
    ),
];

fn is_set(value: &Value, path: &[&str]) -> bool {
    match path.split_first() {
        None => !value.is_null(),
        Some((&"*", rest)) => {
            value.as_array().is_some_and(|list| list.iter().any(|one| is_set(one, rest)))
        }
        Some((name, rest)) => value.get(*name).is_some_and(|child| is_set(child, rest)),
    }
}

fn remove(value: &mut Value, path: &[&str]) {
    match (path, value) {
        (["*", rest @ ..], Value::Array(list)) => list.iter_mut().for_each(|one| remove(one, rest)),
        ([name], Value::Object(owner)) => drop(owner.remove(name)),
        ([name, rest @ ..], Value::Object(owner)) => {
            let Some(child) = owner.get_mut(name).filter(|child| is_set(child, rest)) else {
                return;
            };
            remove(child, rest);
            if *name == "lifecycle" && child.as_object().is_some_and(Object::is_empty) {
                owner.remove(name);
            }
        }
        _ => {}
    }
}

/// Drops disabled fields from the pod template at `path` in a new object. An empty path stands for a Pod.
pub(super) fn drop_from_template(object: &mut Object, path: &[&str]) {
    drop_from_updated(object, &Object::new(), path);
}

/// Like [`drop_from_template`], but keeps the fields of a feature that the stored object already uses.
pub(super) fn drop_from_updated(new: &mut Object, old: &Object, path: &[&str]) {
    let owner = path.iter().try_fold(new, |owner, name| owner.get_mut(name)?.as_object_mut());
    let Some(spec) = owner.and_then(|owner| owner.get_mut("spec")) else { return };
    let stored = path
        .iter()
        .try_fold(old, |owner, name| object::map(owner, name))
        .and_then(|owner| owner.get("spec"));
    let gates = Features::of_caller().gates;
    for (gate, fields) in POD_FIELDS {
        let uses = |spec: &Value| fields.iter().any(|field| is_set(spec, field));
        if !gates.is_on(gate) && uses(spec) && !stored.is_some_and(uses) {
            fields.iter().for_each(|field| remove(spec, field));
        }
    }
}

/// Removes fields from the optional structure `owner`.
pub(super) fn drop_fields(object: &mut Object, owner: &str, fields: &[&str]) {
    if let Some(Value::Object(owner)) = object.get_mut(owner) {
        fields.iter().for_each(|field| drop(owner.remove(field)));
    }
}

/// Removes the fields of `spec` that the stored object does not set.
pub(super) fn drop_unused(new: &mut Object, old: &Object, fields: &[&str]) {
    for field in fields.iter().filter(|field| !in_use(old, &["spec", field])) {
        drop_fields(new, "spec", &[field]);
    }
}

/// Whether the stored object sets the field at `path`. A field that is in use is not dropped.
pub(super) fn in_use(old: &Object, path: &[&str]) -> bool {
    object::at(old, path).is_some_and(|value| !value.is_null())
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn disabled_fields_are_dropped() {
        let mut job = into_object(json!({"spec": {"template": {"spec": {
            "schedulingGroup": {"podGroupName": "g"},
            "containers": [{"name": "c", "lifecycle": {"stopSignal": "SIGTERM"}}],
            "volumes": [{"projected": {"sources": [{"podCertificate": {}}]}}],
        }}}}));
        drop_from_template(&mut job, &["spec", "template"]);
        assert_eq!(
            job["spec"]["template"]["spec"],
            json!({
                "containers": [{"name": "c"}],
                "volumes": [{"projected": {"sources": [{}]}}],
            })
        );
        drop_from_template(&mut Object::new(), &["spec", "template"]);
    }

    #[test]
    fn a_feature_in_use_is_kept() {
        let old = into_object(json!({"spec": {"schedulingGroup": {"podGroupName": "g"}}}));
        let mut new = old.clone();
        new["spec"]["containers"] = json!([{"lifecycle": {"stopSignal": "SIGTERM"}}]);
        drop_from_updated(&mut new, &old, &[]);
        assert_eq!(
            new["spec"],
            json!({"schedulingGroup": {"podGroupName": "g"}, "containers": [{}]})
        );
    }
}
