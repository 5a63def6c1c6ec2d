//! Drops fields whose feature gate is off, as kube-apiserver does.

use mainstay_json::Value;
use mainstay_machinery::gates::Gate;
use mainstay_machinery::object::Object;
use mainstay_machinery::{gates, object};

use super::pods::for_each;

fn is_disabled(gate: Gate) -> bool {
    !gates::is_on(gate)
}

/// Drops disabled fields from the spec of a pod or pod template.
pub(super) fn drop_from_pod_spec(spec: &mut Object) {
    if is_disabled(Gate::GenericWorkload) {
        spec.remove("schedulingGroup");
    }
    for field in ["containers", "initContainers", "ephemeralContainers"] {
        for_each(spec, field, |container| {
            if is_disabled(Gate::ContainerStopSignals)
                && let Some(Value::Object(lifecycle)) = container.get_mut("lifecycle")
                && lifecycle.remove("stopSignal").is_some()
                && lifecycle.is_empty()
            {
                container.remove("lifecycle");
            }
        });
    }
    for_each(spec, "volumes", |volume| {
        if let Some(Value::Object(projected)) = volume.get_mut("projected") {
            for_each(projected, "sources", |source| {
                if is_disabled(Gate::ClusterTrustBundleProjection) {
                    source.remove("clusterTrustBundle");
                }
                if is_disabled(Gate::PodCertificateRequest) {
                    source.remove("podCertificate");
                }
            });
        }
    });
}

/// Drops disabled fields from the pod template at `path`.
pub(super) fn drop_from_template(object: &mut Object, path: &[&str]) {
    let mut current = object;
    for name in path.iter().chain(&["spec"]) {
        match current.get_mut(name) {
            Some(Value::Object(next)) => current = next,
            _ => return,
        }
    }
    drop_from_pod_spec(current);
}

/// Removes fields from the optional structure `owner`.
pub(super) fn drop_fields(object: &mut Object, owner: &str, fields: &[&str]) {
    if let Some(Value::Object(owner)) = object.get_mut(owner) {
        fields.iter().for_each(|field| drop(owner.remove(field)));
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
}
