//! Drops fields whose feature gate is off, as kube-apiserver does.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::gates::Feature;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, object};

use crate::Features;
use crate::validation::annotations;

pub(crate) const TEMPLATE: [&str; 2] = ["spec", "template"];
pub(crate) const CONTAINERS: [&str; 3] = ["containers", "initContainers", "ephemeralContainers"];

/// A feature of a pod spec that needs more than its fields dropped: its gate, whether a spec uses it, and
/// how it is removed. The registry drops all others, by the schema's `gated_fields.txt`.
type PodFeature = (Feature, fn(&Object) -> bool, fn(&mut Object));

const POD_FEATURES: [PodFeature; 3] = [
    (feature!(ContainerRestartRules), uses_restart_rules, drop_restart_rules),
    (feature!(ContainerStopSignals), uses_stop_signals, drop_stop_signals),
    (feature!(ImageVolume), |spec| image_volumes(spec).next().is_some(), drop_image_volumes),
];

/// Whether a container satisfies `test`, which also gets the name of the container's list.
fn any_container(spec: &Object, test: impl Fn(&str, &Value) -> bool) -> bool {
    CONTAINERS.iter().any(|list| object::list(spec, list).iter().any(|one| test(list, one)))
}

fn each_container(spec: &mut Object, change: impl Fn(&str, &mut Object)) {
    for list in CONTAINERS {
        let containers = spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
        containers.filter_map(Value::as_object_mut).for_each(|one| change(list, one));
    }
}

fn uses_restart_rules(spec: &Object) -> bool {
    any_container(spec, |list, container| {
        let policy = &container["restartPolicy"];
        let is_sidecar = list == "initContainers" && *policy == "Always";
        !container["restartPolicyRules"].is_null() || !(policy.is_null() || is_sidecar)
    })
}

fn drop_restart_rules(spec: &mut Object) {
    each_container(spec, |list, container| {
        container.remove("restartPolicyRules");
        if list != "initContainers" || object::text(container, "restartPolicy") != "Always" {
            container.remove("restartPolicy");
        }
    });
}

fn uses_stop_signals(spec: &Object) -> bool {
    any_container(spec, |_, container| !container["lifecycle"]["stopSignal"].is_null())
}

fn drop_stop_signals(spec: &mut Object) {
    each_container(spec, |_, container| {
        let Some(Value::Object(lifecycle)) = container.get_mut("lifecycle") else { return };
        if lifecycle.remove("stopSignal").is_some() && lifecycle.is_empty() {
            container.remove("lifecycle");
        }
    });
}

fn image_volumes(spec: &Object) -> impl Iterator<Item = &Value> {
    object::list(spec, "volumes").iter().filter(|volume| !volume["image"].is_null())
}

/// The volumes go as a whole, with their mounts.
fn drop_image_volumes(spec: &mut Object) {
    let names: HashSet<String> =
        image_volumes(spec).map(|one| one["name"].as_str().unwrap_or("").to_owned()).collect();
    retain(spec, "volumes", |volume| volume["image"].is_null());
    each_container(spec, |_, container| {
        let stays = |mount: &Value| !names.contains(mount["name"].as_str().unwrap_or(""));
        retain(container, "volumeMounts", stays);
    });
}

/// A list that ends up empty is removed, or it would count as a change of the spec.
fn retain(owner: &mut Object, field: &str, stays: impl FnMut(&Value) -> bool) {
    let Some(Value::Array(items)) = owner.get_mut(field) else { return };
    items.retain(stays);
    if items.is_empty() {
        owner.remove(field);
    }
}

/// Drops disabled fields from the pod template at `path` in a new object. An empty path stands for a Pod.
pub(crate) fn drop_from_template(object: &mut Object, path: &[&str], features: &Features) {
    drop_from_updated(object, &Object::new(), path, features);
}

/// Like [`drop_from_template`], but keeps the fields of a feature that the stored object already uses.
pub(crate) fn drop_from_updated(
    new: &mut Object,
    old: &Object,
    path: &[&str],
    features: &Features,
) {
    let owner = path.iter().try_fold(new, |owner, name| owner.get_mut(name)?.as_object_mut());
    let Some(owner) = owner else { return };
    let stored = path.iter().try_fold(old, |owner, name| object::map(owner, name));
    annotations::drop_obsolete(owner, stored);
    let Some(Value::Object(spec)) = owner.get_mut("spec") else { return };
    let stored = stored.and_then(|owner| object::map(owner, "spec"));
    for (feature, uses, remove) in POD_FEATURES {
        if !features.has(feature) && uses(spec) && !stored.is_some_and(uses) {
            remove(spec);
        }
    }
}

/// Removes fields from the optional structure `owner`.
pub(crate) fn drop_fields(object: &mut Object, owner: &str, fields: &[&str]) {
    if let Some(Value::Object(owner)) = object.get_mut(owner) {
        fields.iter().for_each(|field| drop(owner.remove(field)));
    }
}

/// Removes the fields of `spec` that the stored object does not set.
pub(crate) fn drop_unused(new: &mut Object, old: &Object, fields: &[&str]) {
    for field in fields.iter().filter(|field| !in_use(old, &["spec", field])) {
        drop_fields(new, "spec", &[field]);
    }
}

/// Whether the stored object sets the field at `path`. A field that is in use is not dropped.
pub(crate) fn in_use(old: &Object, path: &[&str]) -> bool {
    object::at(old, path).is_some_and(|value| !value.is_null())
}

/// [`drop_from_template`] for `spec.template`.
pub(crate) fn drop_from_new_spec(object: &mut Object, features: &Features) {
    drop_from_template(object, &TEMPLATE, features);
}

/// [`drop_from_updated`] for `spec.template`.
pub(crate) fn drop_from_updated_spec(new: &mut Object, old: &Object, features: &Features) {
    drop_from_updated(new, old, &TEMPLATE, features);
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::gates::Gates;
    use mainstay_machinery::object::into_object;
    use mainstay_machinery::release::Release;

    use super::*;

    #[test]
    fn disabled_features_are_dropped_unless_in_use() {
        let sent = into_object(json!({"spec": {
            "containers": [{"lifecycle": {"stopSignal": "SIGTERM"}, "restartPolicy": "Always",
                            "volumeMounts": [{"name": "i"}, {"name": "e"}]}],
            "initContainers": [{"restartPolicy": "Always"}, {"restartPolicy": "Never"}],
            "volumes": [{"name": "i", "image": {}}, {"name": "e"}],
        }}));
        let features = Features { gates: Gates::of(Release::new(34)), ..Features::default() };
        let mut pod = sent.clone();
        drop_from_updated(&mut pod, &sent, &[], &features);
        assert_eq!(pod, sent);
        drop_from_template(&mut pod, &[], &features);
        let expected = json!({
            "containers": [{"volumeMounts": [{"name": "e"}]}],
            "initContainers": [{"restartPolicy": "Always"}, {}], "volumes": [{"name": "e"}],
        });
        assert_eq!(pod["spec"], expected);
        drop_from_template(&mut Object::new(), &["spec", "template"], &Features::default());
    }
}
