//! Validation of Pod updates, through the main resource and each subresource.

use std::collections::{HashMap, HashSet};

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{feature, go_format, object};

use super::{status, validation};
use crate::Features;
use crate::changes;
use crate::quality_of_service;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::scheduling::toleration_identity;
use crate::validation::{annotations, common, pod_spec, ratchet, scheduling};

const MUTABLE_FIELDS: &str = "pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)";
const CONTAINERS: [&str; 2] = ["containers", "initContainers"];

/// Validates an update of the main resource.
pub(crate) fn change(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    annotation_change(new, old, &mut errors, features);
    let now = FieldRef::of(new, "spec");
    let before = FieldRef::of(old, "spec");
    for field in CONTAINERS {
        let list = now.child(field);
        if list.len() != before.child(field).len() {
            errors.push(list.forbidden("pod updates may not add or remove containers"));
            return errors;
        }
        for container in list.items() {
            common::required(&container.child("image"), &mut errors);
            pod_spec::trimmed_image(&container, &mut errors);
        }
    }
    let deadline = now.child("activeDeadlineSeconds");
    match (deadline.number(), before.child("activeDeadlineSeconds").number()) {
        (Some(seconds), _) if !(0..=i64::from(i32::MAX)).contains(&seconds) => {
            common::within(&deadline, 0, i64::from(i32::MAX), &mut errors);
            return errors;
        }
        (Some(seconds), Some(old)) if old < seconds => {
            errors.push(deadline.invalid("must be less than or equal to previous value"));
            return errors;
        }
        (None, Some(_)) => {
            errors.push(deadline.invalid("must not update from a positive integer to nil value"));
        }
        _ => {}
    }
    tolerations(&now.child("tolerations"), &before.child("tolerations"), &mut errors, features);
    gates(&now.child("schedulingGates"), &before.child("schedulingGates"), &mut errors);
    let is_gated = !before.child("schedulingGates").is_empty();
    if is_gated {
        scheduling_change(&now, &before, &mut errors);
    }
    let normalized = without_mutable_changes(new, old);
    let mut original = before.value().clone();
    if let Value::Object(spec) = &mut original {
        // The pod may be older than the feature.
        super::default_protocols(spec, features);
    }
    if normalized != original {
        let lines = go_format::difference("core.PodSpec", &original, &normalized);
        errors.push(FieldError::forbidden("spec", format!("{MUTABLE_FIELDS}\n{lines}")));
    }
    errors
}

/// Validates the annotations, including the immutable ones.
fn annotation_change(new: &Object, old: &Object, errors: &mut Errors, features: &Features) {
    let annotations_of = |object| FieldRef::of(object, "metadata").child("annotations");
    annotations::change(&annotations_of(new), &annotations_of(old), errors);
    annotations::pod(&annotations_of(new), &FieldRef::of(new, "spec"), errors, features);
}

/// While a pod has scheduling gates, its node selector and affinity may be narrowed.
fn scheduling_change(now: &FieldRef<'_>, before: &FieldRef<'_>, errors: &mut Errors) {
    const TERMS: [&str; 3] =
        ["nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms"];
    let selector = now.child("nodeSelector");
    let is_preserved =
        |(key, value): (&str, FieldRef<'_>)| selector.child(key).value() == value.value();
    if !before.child("nodeSelector").entries().into_iter().all(is_preserved) {
        let detail = "only additions to spec.nodeSelector are allowed (no mutations or deletions)";
        errors.push(selector.invalid(detail));
    }
    let [terms_now, terms_before] =
        [now, before].map(|spec| spec.child("affinity").descend(&TERMS).items());
    if !terms_before.is_empty() && terms_now.len() != terms_before.len() {
        let detail = "no additions/deletions to non-empty NodeSelectorTerms list are allowed";
        let list = now.child("affinity").descend(&TERMS);
        errors.push(list.invalid_struct("[]core.NodeSelectorTerm", detail));
        return;
    }
    for (now, before) in terms_now.iter().zip(&terms_before) {
        let lists = ["matchExpressions", "matchFields"];
        let was_empty = lists.iter().all(|list| before.child(list).is_empty());
        let is_empty = lists.iter().all(|list| now.child(list).is_empty());
        let grows = lists.iter().all(|list| {
            let now = now.child(list);
            let before = before.child(list);
            let original = before.value().as_array().map_or(&[][..], Vec::as_slice);
            now.value().as_array().map_or(&[][..], Vec::as_slice).starts_with(original)
        });
        if !grows || (was_empty && !is_empty) {
            let detail = "only additions are allowed (no mutations or deletions)";
            errors.push(now.invalid_struct("core.NodeSelectorTerm", detail));
        }
    }
}

/// Tolerations may be added. Existing ones may change only `tolerationSeconds`.
fn tolerations(
    now: &FieldRef<'_>,
    before: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let all: HashSet<[&str; 4]> = now.items().iter().map(toleration_identity).collect();
    for old in before.items() {
        if !all.contains(&toleration_identity(&old)) {
            let detail = "existing toleration can not be modified except its tolerationSeconds";
            errors.push(now.forbidden(detail));
            return;
        }
    }
    // kube-apiserver validates them a second time.
    scheduling::tolerations(now, errors, features);
}

/// Scheduling gates may only be removed.
fn gates(now: &FieldRef<'_>, before: &FieldRef<'_>, errors: &mut Errors) {
    let known: HashSet<&str> =
        before.items().iter().map(|gate| gate.child("name").text()).collect();
    let gates = now.items();
    // A repeated name is reported once, where it last occurs.
    let last: HashMap<&str, usize> =
        gates.iter().enumerate().map(|(index, gate)| (gate.child("name").text(), index)).collect();
    for (index, gate) in gates.iter().enumerate() {
        let name = gate.child("name").text();
        if !known.contains(name) && last[name] == index {
            let detail =
                format!("only deletion is allowed, but found new scheduling gate '{name}'");
            errors.push(gate.child("name").forbidden(detail));
        }
    }
}

/// The new spec with its mutable fields reset to their old values.
fn without_mutable_changes(pod: &Object, old: &Object) -> Value {
    let mut spec = object::map(pod, "spec").cloned().unwrap_or_default();
    let before = object::map(old, "spec").cloned().unwrap_or_default();
    for field in ["activeDeadlineSeconds", "schedulingGates", "tolerations"] {
        object::copy_field(&before, &mut spec, field);
    }
    let grace = "terminationGracePeriodSeconds";
    let was_negative = object::integer_at(&before, &[grace]) < 0;
    if was_negative && object::integer_at(&spec, &[grace]) == 1 {
        object::copy_field(&before, &mut spec, grace);
    }
    for field in CONTAINERS {
        let images: Vec<Object> =
            object::list(&before, field).iter().filter_map(Value::as_object).cloned().collect();
        for (container, old) in elements(&mut spec, field).zip(&images) {
            object::copy_field(old, container, "image");
        }
    }
    if !object::list(&before, "schedulingGates").is_empty() {
        object::copy_field(&before, &mut spec, "nodeSelector");
        let affinity = object::map_mut(&mut spec, "affinity");
        let old = object::map(&before, "affinity").cloned().unwrap_or_default();
        object::copy_field(&old, affinity, "nodeAffinity");
        if affinity.is_empty() && !before.contains_key("affinity") {
            spec.remove("affinity");
        }
    }
    Value::Object(spec)
}

fn elements<'a>(spec: &'a mut Object, field: &str) -> impl Iterator<Item = &'a mut Object> {
    let list = spec.get_mut(field).and_then(Value::as_array_mut);
    list.into_iter().flatten().filter_map(Value::as_object_mut)
}

/// Validates an update through `/ephemeralcontainers`, which may only add containers.
pub(crate) fn ephemeral_change(new: &Object, old: &Object, features: &Features) -> Errors {
    if is_static(old) {
        return vec![FieldError::forbidden(
            "[]",
            "static pods do not support ephemeral containers",
        )];
    }
    let mut errors = state_errors(new, old, features);
    annotation_change(new, old, &mut errors, features);
    let list = FieldRef::of(new, "spec").child("ephemeralContainers");
    let by_name: HashMap<&str, FieldRef<'_>> =
        list.items().into_iter().map(|now| (now.child("name").text(), now)).collect();
    for before in FieldRef::of(old, "spec").child("ephemeralContainers").items() {
        let name = before.child("name").text();
        match by_name.get(name) {
            None => {
                let detail =
                    format!("existing ephemeral containers \"{name}\" may not be removed\n");
                errors.push(list.forbidden(detail));
            }
            Some(now) if now.value() != before.value() => {
                let lines =
                    go_format::difference("core.EphemeralContainer", before.value(), now.value());
                let detail =
                    format!("existing ephemeral containers \"{name}\" may not be changed\n{lines}");
                errors.push(list.forbidden(detail));
            }
            Some(_) => {}
        }
    }
    errors
}

/// Validates the pod that a subresource writes, with the exemptions that the stored one has.
fn state_errors(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = validation::validate(new, features);
    ratchet::ratchet(&mut errors, || validation::validate(old, features));
    ratchet::waive_fields_in_use(&mut errors, old);
    ratchet::waive_capability_in_use(&mut errors, old, features);
    errors
}

/// Whether this is the mirror pod of a static pod.
fn is_static(pod: &Object) -> bool {
    object::at(pod, &["metadata", "annotations", annotations::MIRROR]).is_some()
}

/// Validates an update through `/resize`, which may only change CPU and memory.
pub(crate) fn resize(new: &Object, old: &Object, features: &Features) -> Errors {
    const ONLY_THESE: &str = "only cpu and memory resources are mutable";
    let mut errors = state_errors(new, old, features);
    if is_static(old) {
        return vec![FieldError::forbidden("[]", "static pods cannot be resized")];
    }
    if object::text_at(old, &["spec", "os", "name"]) == "windows" {
        return vec![FieldError::forbidden("[]", "windows pods cannot be resized")];
    }
    let class = quality_of_service;
    if class(new, features) != class(old, features) {
        let formatted = object::text_at(new, &["status", "qosClass"]);
        let detail = "Pod QOS Class may not change as a result of resizing";
        errors.push(FieldError::invalid("spec", formatted, detail));
    }
    if !node_supports_resize(old) {
        errors
            .push(FieldError::forbidden("spec", "Pod running on node without support for resize"));
    }
    let now = FieldRef::of(new, "spec");
    let before = FieldRef::of(old, "spec");
    let specs = [&now, &before];
    if !features.includes(changes::POD_LEVEL_RESIZE)
        && specs.iter().any(|spec| spec.child("resources").is_set())
    {
        return vec![FieldError::forbidden(
            "[]",
            "pods with pod-level resources cannot be resized",
        )];
    }
    let has_amounts =
        |kind: &&str| specs.iter().any(|spec| !spec.descend(&["resources", kind]).is_empty());
    let has_pod_amounts = ["requests", "limits"].iter().any(has_amounts);
    if has_pod_amounts && !features.has(feature!(InPlacePodLevelResourcesVerticalScaling)) {
        let detail = "resize of pods with pod-level resources is forbidden when InPlacePodLevelResourcesVerticalScalingEnabled feature gate is disabled";
        errors.push(FieldError::forbidden("[]", detail));
        return errors;
    }
    if has_pod_amounts {
        whole_pod_resize(&now, &before, &mut errors, features);
    }
    if !same_containers(&now, &before, &mut errors) {
        return errors;
    }
    for field in ["initContainers", "containers"] {
        for (now, before) in now.child(field).items().iter().zip(before.child(field).items()) {
            if field == "containers" || is_resizable(&before, features) {
                nothing_removed(now, &before, "resource", &mut errors);
            }
        }
    }
    for (now, before) in
        now.child("containers").items().iter().zip(before.child("containers").items())
    {
        if with_old_amounts(now.value(), before.value(), features) != *before.value() {
            errors.push(FieldError::forbidden("spec", ONLY_THESE));
        }
    }
    let lists = (now.child("initContainers").items(), before.child("initContainers").items());
    for (now, before) in lists.0.iter().zip(lists.1) {
        init_container_resize(now, &before, &mut errors, features);
    }
    let changes_empty_resources =
        !has_pod_amounts && now.child("resources").value() != before.child("resources").value();
    if errors.is_empty()
        && (changes_empty_resources || without_resizes(new, old, features) != *before.value())
    {
        errors.push(FieldError::forbidden("spec", ONLY_THESE));
    }
    errors
}

fn is_resizable(init_container: &FieldRef<'_>, features: &Features) -> bool {
    init_container.child("restartPolicy").text() == "Always"
        || features.has(feature!(InPlacePodVerticalScalingInitContainers))
}

/// An init container that is not a sidecar can be resized only if that does not restart it.
fn init_container_resize(
    now: &FieldRef<'_>,
    before: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    if !is_resizable(now, features) {
        if now.value() != before.value() {
            let detail = "resources for non-sidecar init containers are immutable";
            errors.push(FieldError::forbidden("spec", detail));
        }
        return;
    }
    if with_old_amounts(now.value(), before.value(), features) != *before.value() {
        errors.push(
            now.forbidden(
                "only cpu and memory resources for init or sidecar containers are mutable",
            ),
        );
    }
    let restarts =
        |policy: &FieldRef<'_>| policy.child("restartPolicy").text() == "RestartContainer";
    let is_sidecar = now.child("restartPolicy").text() == "Always";
    if now.value() != before.value()
        && !is_sidecar
        && now.child("resizePolicy").items().iter().any(restarts)
    {
        errors.push(now.forbidden("non-sidecar init containers with a resize policy of RestartContainer cannot be resized"));
    }
}

/// A kubelet supports resizing if it reports the resources of running containers.
fn node_supports_resize(pod: &Object) -> bool {
    let statuses = object::list_at(pod, &["status", "containerStatuses"]);
    let running = statuses.iter().find(|status| !status["state"]["running"].is_null());
    running.is_none_or(|status| !status["resources"].is_null())
}

fn nothing_removed(now: &FieldRef<'_>, before: &FieldRef<'_>, what: &str, errors: &mut Errors) {
    for kind in ["requests", "limits"] {
        let amounts = now.descend(&["resources", kind]);
        let old = before.descend(&["resources", kind]);
        let is_preserved = |key: &str| amounts.child(key).is_set();
        if !old.entries().iter().all(|(key, _)| is_preserved(key)) {
            errors.push(amounts.forbidden(format!("{what} {kind} cannot be removed")));
        }
    }
}

fn whole_pod_resize(
    now: &FieldRef<'_>,
    before: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let resources = now.child("resources");
    let old = before.child("resources");
    if old.is_set() && !resources.is_set() {
        errors.push(resources.forbidden("pod-level resources cannot be removed"));
        return;
    }
    if old.is_set() {
        nothing_removed(now, before, "pod-level resource", errors);
    }
    if with_old_amounts(now.value(), before.value(), features)["resources"] != *old.value() {
        let detail = "only cpu and memory resources are mutable at pod-level";
        errors.push(FieldError::forbidden("spec", detail));
    }
}

fn same_containers(now: &FieldRef<'_>, before: &FieldRef<'_>, errors: &mut Errors) -> bool {
    let count = errors.len();
    for field in ["containers", "initContainers"] {
        let list = now.child(field);
        let old = before.child(field);
        if list.len() != old.len() {
            errors.push(list.forbidden(format!("{field} may not be added or removed on resize")));
            continue;
        }
        for (container, old) in list.items().iter().zip(old.items()) {
            let name = container.child("name");
            if name.text() != old.child("name").text() {
                let detail = format!("{field} may not be renamed or reordered on resize");
                errors.push(name.forbidden(detail));
            }
        }
    }
    errors.len() == count
}

/// A container or pod spec with CPU and memory reset to their old values.
fn with_old_amounts(now: &Value, before: &Value, features: &Features) -> Value {
    let mut now = now.clone();
    let Some(owner) = now.as_object_mut() else { return now };
    let resources = object::map_mut(owner, "resources");
    for kind in ["limits", "requests"] {
        let amounts = object::map_mut(resources, kind);
        let empty = Object::new();
        let old = before["resources"][kind].as_object().unwrap_or(&empty);
        object::copy_field(old, amounts, "cpu");
        object::copy_field(old, amounts, "memory");
        if amounts.is_empty()
            || (old.is_empty() && !features.includes(changes::RESIZE_OF_ABSENT_AMOUNTS))
        {
            resources.remove(kind);
        }
    }
    if resources.is_empty() && before["resources"].is_null() {
        owner.remove("resources");
    }
    now
}

/// The new spec with all resizable resources reset to their old values.
fn without_resizes(pod: &Object, old: &Object, features: &Features) -> Value {
    let before = object::map(old, "spec").cloned().unwrap_or_default();
    let spec = object::map(pod, "spec").cloned().unwrap_or_default();
    let mut spec = with_old_amounts(&Value::Object(spec), &Value::Object(before.clone()), features);
    for field in CONTAINERS {
        let Some(Value::Array(containers)) = spec.get_mut(field) else { continue };
        for (container, old) in containers.iter_mut().zip(object::list(&before, field)) {
            *container = with_old_amounts(container, old, features);
        }
    }
    spec
}

/// Validates a status update.
pub(crate) fn status(new: &Object, old: &Object, features: &Features) -> Errors {
    status::update(new, old, features)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn pod(more: Value) -> Object {
        let mut spec = into_object(json!({"containers": [{"name": "c", "image": "a"}]}));
        spec.extend(into_object(more));
        into_object(json!({"spec": spec}))
    }

    #[test]
    fn images_may_change_and_little_else() {
        let toleration = |seconds: i64| json!({"tolerations": [{"key": "a", "effect": "NoExecute", "tolerationSeconds": seconds}]});
        for (new, old, expected) in [
            (json!({"containers": [{"name": "c", "image": "b"}]}), json!({}), &[][..]),
            (json!({"nodeName": "n"}), json!({}), &["spec"]),
            (json!({"containers": []}), json!({}), &["spec.containers"]),
            (
                json!({"activeDeadlineSeconds": 5}),
                json!({"activeDeadlineSeconds": 4}),
                &["spec.activeDeadlineSeconds"],
            ),
            (json!({"activeDeadlineSeconds": 5}), json!({}), &[]),
            (toleration(2), toleration(1), &[]),
            (json!({}), toleration(1), &["spec.tolerations"]),
            (
                json!({"schedulingGates": [{"name": "g"}]}),
                json!({}),
                &["spec.schedulingGates[0].name"],
            ),
            (json!({}), json!({"schedulingGates": [{"name": "g"}]}), &[]),
            (
                json!({"terminationGracePeriodSeconds": 1}),
                json!({"terminationGracePeriodSeconds": -1}),
                &[],
            ),
        ] {
            let errors = change(&pod(new.clone()), &pod(old.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{old} to {new}");
        }
    }
}
