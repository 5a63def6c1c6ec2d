//! Validation of Pods, beyond that of any pod spec.

use mainstay_machinery::object::Object;

use crate::Features;
use crate::validation::annotations;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::pod_spec::{Owner, spec_rules, trimmed_image};

/// Validates a Pod on create and update.
pub(crate) fn validate(pod: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(pod, "spec");
    annotations::pod(
        &FieldRef::of(pod, "metadata").child("annotations"),
        &spec,
        &mut errors,
        features,
    );
    let is_mirror =
        FieldRef::of(pod, "metadata").descend(&["annotations", annotations::MIRROR]).is_set();
    spec_rules(
        &spec,
        Owner::Pod(mainstay_machinery::object::name(pod)),
        is_mirror,
        &mut errors,
        features,
    );

    if spec.child("serviceAccountName").is_empty() {
        for source in spec
            .child("volumes")
            .items()
            .iter()
            .flat_map(|volume| volume.descend(&["projected", "sources"]).items())
        {
            let token = source.child("serviceAccountToken");
            if token.is_set() {
                let detail = "must not be specified when serviceAccountName is not set";
                errors.push(token.forbidden(detail));
            }
        }
    }
    for field in ["containers", "initContainers"] {
        for container in spec.child(field).items() {
            trimmed_image(&container, &mut errors);
        }
    }
    errors
}

/// Additional validation of a new Pod.
pub(crate) fn validate_new(pod: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(pod, "spec");
    if !spec.child("ephemeralContainers").is_empty() {
        errors.push(spec.child("ephemeralContainers").forbidden("cannot be set on create"));
    }
    if !spec.child("nodeName").is_empty() && !spec.child("schedulingGates").is_empty() {
        let detail = "cannot be set until all schedulingGates have been cleared";
        errors.push(spec.child("nodeName").forbidden(detail));
    }
    let annotations = FieldRef::of(pod, "metadata").child("annotations");
    annotations::agree_with_fields(&annotations, &spec, &mut errors);
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    fn fields(more: Value) -> Vec<String> {
        let container = json!({
            "name": "c", "image": "i", "imagePullPolicy": "Always",
            "terminationMessagePolicy": "File",
        });
        let mut spec = into_object(json!({
            "containers": [container], "restartPolicy": "Always", "dnsPolicy": "Default",
            "terminationGracePeriodSeconds": 30, "serviceAccountName": "default",
        }));
        spec.extend(into_object(more));
        let object = into_object(json!({"metadata": {"name": "p"}, "spec": spec}));
        validate(&object, &Features::default())
            .into_iter()
            .chain(validate_new(&object))
            .map(|error| error.field)
            .collect()
    }

    #[test]
    fn pods_are_checked() {
        for (more, expected) in [
            (json!({}), &[][..]),
            (json!({"containers": []}), &["spec.containers"]),
            (json!({"restartPolicy": "Sometimes"}), &["spec.restartPolicy"]),
            (json!({"dnsPolicy": "None"}), &["spec.dnsConfig"]),
            (
                json!({"dnsConfig": {"nameservers": ["x"], "searches": ["a_b.", "A"]}}),
                &["spec.dnsConfig.nameservers[0]", "spec.dnsConfig.searches[1]"],
            ),
            (json!({"hostname": "A_B"}), &["spec.hostname"]),
            (
                json!({"schedulingGates": [{"name": "g"}, {"name": "g"}], "nodeName": "n"}),
                &["spec.schedulingGates[1]", "spec.nodeName"],
            ),
            (
                json!({"ephemeralContainers": [{"name": "e", "image": "i", "imagePullPolicy": "Always", "terminationMessagePolicy": "File"}]}),
                &["spec.ephemeralContainers"],
            ),
            (json!({"os": {"name": "plan9"}}), &["spec.os"]),
            (json!({"resourceClaims": [{"name": "a"}]}), &["spec.resourceClaims[0]"]),
            (json!({"activeDeadlineSeconds": 0}), &["spec.activeDeadlineSeconds"]),
        ] {
            assert_eq!(fields(more.clone()), expected, "{more}");
        }
    }
}
