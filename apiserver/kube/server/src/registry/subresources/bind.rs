//! Binding a pod to a node: `pods/binding`, and the older `bindings`.

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::storage::{Attempts, Stored};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, FieldError, Named};
use mainstay_machinery::{feature, metadata, names, value};
use mainstay_resources::Features;
use mainstay_resources::changes::BINDING_METADATA;
use mainstay_resources::validation::annotations;
use mainstay_resources::validation::field_ref::FieldRef;

use crate::registry::Registry;
use crate::registry::create::listed;
use crate::registry::current::Current;

const BINDINGS: Named<'_> = Named { group: "", kind: "pods/binding" };

impl Registry {
    /// Assigns a pod to a node. The binding must name the same pod as `pod`.
    pub(crate) async fn bind(
        &self,
        pod: &Target,
        binding: &Object,
        context: &WriteContext,
    ) -> Result<(), ApiError> {
        if object::name(binding) != pod.name {
            let reason = "name in URL does not match name in Binding object";
            return Err(ApiError::bad_request(reason));
        }
        check(binding, &pod.entry.features)?;
        let mut attempts = Attempts::new(&*self.storage);
        let mut current = Current::new(self, pod, context.options.dry_run);
        loop {
            attempts.next(|| pod.key()).await?;
            let found = current.read().await?;
            let outcome = self.try_bind(pod, found, binding, context).await;
            if current.settle(outcome).await?.is_some() {
                return Ok(());
            }
        }
    }

    /// Makes one attempt. `None` means a conflict.
    async fn try_bind(
        &self,
        pod: &Target,
        found: Option<(Object, Stored)>,
        binding: &Object,
        context: &WriteContext,
    ) -> Result<Option<()>, ApiError> {
        let (old, stored) = found.ok_or_else(|| pod.not_found())?;
        let mut new = apply_binding(pod, context, &old, binding)?;
        if context.options.dry_run {
            return Ok(Some(()));
        }
        let value = self.encode_within_limit(&pod.entry, &stored.key, Some(&old), &new).await?;
        let written = self.write_over(pod, &stored, Some(value.clone())).await?;
        Ok(written.map(|revision| {
            value::set_revision(&mut new, revision);
            let stored = Stored { value, revision, stale: false, first: false, ..stored };
            self.reader.remember(&pod.entry, &stored, new);
        }))
    }
}

/// The pod to store, if the binding's preconditions hold.
fn apply_binding(
    pod: &Target,
    context: &WriteContext,
    old: &Object,
    binding: &Object,
) -> Result<Object, ApiError> {
    let conflict = |reason: String| ApiError::conflict(BINDINGS, &pod.name, &reason);
    check_identity(pod, binding, old).map_err(conflict)?;
    let mut new = bound(&pod.name, old, binding, context.now).map_err(conflict)?;
    if object::at(binding, &["metadata", "annotations"]).is_some() {
        annotations::drop_obsolete(&mut new, Some(old));
        check_annotations(&new, old, &pod.entry.features)?;
    }
    let gates = &pod.entry.features.gates;
    if gates.has(feature!(PodTopologyLabelsAdmission)) {
        copy_metadata(binding, &mut new, "labels");
    }
    if gates.has(feature!(ClearingNominatedNodeNameAfterBinding)) {
        object::map_mut(&mut new, "status").remove("nominatedNodeName");
    }
    Ok(new)
}

/// Validates a binding. kube-apiserver reports an invalid one as a 500.
fn check(binding: &Object, features: &Features) -> Result<(), ApiError> {
    let kind = object::text_at(binding, &["target", "kind"]);
    let mut errors = Vec::new();
    if !matches!(kind, "" | "Node") {
        errors.push(FieldError::not_supported("target.kind", kind, &["Node", "<empty>"]));
    }
    let node = object::text_at(binding, &["target", "name"]);
    if node.is_empty() {
        errors.push(FieldError::required("target.name", ""));
    }
    if features.includes(BINDING_METADATA) {
        if errors.is_empty() {
            let details = names::dns_subdomain(node).into_iter();
            errors.extend(details.map(|detail| FieldError::invalid("target.name", node, detail)));
        }
        let annotations = object::metadata(binding).and_then(|own| object::map(own, "annotations"));
        errors.extend(metadata::annotations(annotations));
        errors.extend(metadata::labels(object::labels(binding), "metadata.labels"));
    }
    let mut texts: Vec<String> = listed(errors)
        .iter()
        .map(|error| format!("{}: {}", error.field, error.message()))
        .collect();
    texts.dedup();
    match texts.as_slice() {
        [] => Ok(()),
        [one] => Err(ApiError::internal(one.as_str())),
        many => Err(ApiError::internal(format!("[{}]", many.join(", ")))),
    }
}

/// Validates the annotations that a binding leaves its pod with.
fn check_annotations(new: &Object, old: &Object, features: &Features) -> Result<(), ApiError> {
    if !features.includes(BINDING_METADATA) {
        return Ok(());
    }
    let [now, before] = [new, old].map(|pod| FieldRef::of(pod, "metadata").child("annotations"));
    let mut errors = Vec::new();
    annotations::change(&now, &before, &mut errors);
    annotations::pod(&now, &FieldRef::of(new, "spec"), &mut errors, features);
    errors.extend(metadata::annotations(now.map()));
    if errors.is_empty() {
        return Ok(());
    }
    Err(ApiError::invalid(Named { group: "", kind: "Binding" }, "", &errors))
}

/// Checks the binding's UID and resourceVersion preconditions, if it has any.
fn check_identity(target: &Target, binding: &Object, pod: &Object) -> Result<(), String> {
    for (name, field) in [("UID", "uid"), ("ResourceVersion", "resourceVersion")] {
        let expected = object::meta_text(binding, field);
        let own = object::meta_text(pod, field);
        if !expected.is_empty() && expected != own {
            return Err(format!(
                "StorageError: invalid object, Code: 4, Key: {}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: {name} in precondition: {expected}, {name} in object meta: {own}",
                target.key()
            ));
        }
    }
    Ok(())
}

/// Returns the bound pod, or the reason why it cannot be bound.
fn bound(name: &str, old: &Object, binding: &Object, now: Now) -> Result<Object, String> {
    if object::is_being_deleted(old) {
        return Err(format!("pod {name} is being deleted, cannot be assigned to a host"));
    }
    let node = object::text_at(old, &["spec", "nodeName"]);
    if !node.is_empty() {
        return Err(format!("pod {name} is already assigned to node \"{node}\""));
    }
    if !object::list_at(old, &["spec", "schedulingGates"]).is_empty() {
        return Err(format!("pod {name} has non-empty .spec.schedulingGates"));
    }
    let mut pod = old.clone();
    let node = object::text_at(binding, &["target", "name"]);
    object::map_mut(&mut pod, "spec").insert("nodeName", node.into());
    copy_metadata(binding, &mut pod, "annotations");
    let status = object::map_mut(&mut pod, "status");
    let mut conditions = object::list(status, "conditions").to_vec();
    conditions.retain(|condition| condition["type"] != "PodScheduled");
    conditions.push(json!({
        "type": "PodScheduled", "status": "True", "lastProbeTime": null,
        "lastTransitionTime": now.seconds(),
    }));
    status.insert("conditions", conditions.into());
    Ok(pod)
}

/// Adds the labels or annotations of a binding to those of its pod.
fn copy_metadata(binding: &Object, pod: &mut Object, field: &str) {
    if let Some(Value::Object(given)) = object::at(binding, &["metadata", field]) {
        object::map_mut(object::metadata_mut(pod), field).extend(given.clone());
    }
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn bindings_are_checked() {
        for (target, expected) in [
            (json!({"kind": "Node", "name": "n"}), None),
            (json!({"name": "n"}), None),
            (json!({}), Some("target.name: Required value")),
            (
                json!({"kind": "Pod"}),
                Some(
                    "[target.kind: Unsupported value: \"Pod\": supported values: \"Node\", \"<empty>\", target.name: Required value]",
                ),
            ),
        ] {
            let binding = into_object(json!({"target": target}));
            let message = check(&binding, &Features::default())
                .err()
                .map(|error| error.status().message.clone());
            assert_eq!(message.as_deref(), expected);
        }
    }

    #[test]
    fn a_pod_is_bound_once() {
        let now = Now::new(SystemTime::UNIX_EPOCH);
        let binding =
            into_object(json!({"metadata": {"annotations": {"a": "b"}}, "target": {"name": "n"}}));
        let pod = bound("p", &Object::new(), &binding, now).expect("can be bound");
        assert_eq!(pod["spec"]["nodeName"], "n");
        assert_eq!(pod["metadata"]["annotations"]["a"], "b");
        assert_eq!(pod["status"]["conditions"][0]["status"], "True");
        let again = bound("p", &pod, &binding, now).expect_err("is bound");
        assert_eq!(again, "pod p is already assigned to node \"n\"");
    }
}
