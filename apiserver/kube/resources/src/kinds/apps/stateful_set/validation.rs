//! Validation of StatefulSets.

use std::collections::HashSet;

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names, object};

use crate::Features;
use crate::changes::IMMUTABLE_FIELD_CAUSES;
use crate::immutable::Immutable;
use crate::validation;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{annotations, claims, common, pod_spec, replicas, selectors};

pub(crate) fn validate_new(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    spec_rules(&FieldRef::of(object, "spec"), Scope::New, &mut errors, features);
    errors
}

/// Validates an update of a StatefulSet.
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    const FIXED: [Immutable; 4] = [
        Immutable::at(&["spec", "selector"]),
        Immutable::at(&["spec", "volumeClaimTemplates"]),
        Immutable::at(&["spec", "serviceName"]),
        Immutable::at(&["spec", "podManagementPolicy"]),
    ];
    const MUTABLE_FIELDS: [&str; 7] = [
        "minReadySeconds",
        "ordinals",
        "persistentVolumeClaimRetentionPolicy",
        "replicas",
        "revisionHistoryLimit",
        "template",
        "updateStrategy",
    ];
    let mut errors = Errors::new();
    let spec = FieldRef::of(new, "spec");
    spec_rules(&spec, Scope::Update, &mut errors, features);
    if !errors.is_empty() {
        let mut stored = Errors::new();
        spec_rules(&FieldRef::of(old, "spec"), Scope::Update, &mut stored, features);
        if !stored.is_empty() {
            errors.clear();
            spec_rules(&spec, Scope::UpdateOfInvalid, &mut errors, features);
        }
    }
    if features.includes(IMMUTABLE_FIELD_CAUSES) {
        errors.extend(FIXED.iter().filter_map(|field| field.check(new, old, features)));
    } else if !validation::same_except(new, old, &MUTABLE_FIELDS) {
        let detail = "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden";
        errors.push(spec.forbidden(detail));
    }
    errors
}

#[derive(Clone, Copy, PartialEq)]
enum Scope {
    New,
    Update,
    /// The stored spec predates the validation of pod templates, so the template is exempt.
    UpdateOfInvalid,
}

fn spec_rules(spec: &FieldRef<'_>, scope: Scope, errors: &mut Errors, features: &Features) {
    let is_new = scope == Scope::New;
    let policy = spec.child("podManagementPolicy");
    match policy.text() {
        "" => errors.push(policy.required("")),
        "OrderedReady" | "Parallel" => {}
        _ => errors.push(policy.invalid("must be 'OrderedReady' or 'Parallel'")),
    }
    strategy(&spec.child("updateStrategy"), errors, features);
    let retention = spec.child("persistentVolumeClaimRetentionPolicy");
    for field in ["whenDeleted", "whenScaled"].iter().filter(|_| retention.is_set()) {
        common::listed(&retention.child(field), &["Retain", "Delete"], errors);
    }
    // Claim templates and the service name are immutable, so they are validated only on create.
    for claim in spec.child("volumeClaimTemplates").items().iter().filter(|_| is_new) {
        claims::claim_spec(&claim.child("spec"), errors);
    }
    common::non_negative(&spec.child("replicas"), errors);
    common::non_negative(&spec.child("minReadySeconds"), errors);
    common::non_negative(&spec.descend(&["ordinals", "start"]), errors);
    if is_new {
        common::named_if_set(&spec.child("serviceName"), names::dns_label, errors);
    }
    replicas::selector(spec, "statefulset", errors);
    let selector = spec.child("selector");
    if selectors::is_invalid(&selector) {
        errors.push(selector.invalid_struct("metav1.LabelSelector", ""));
    } else {
        let checked = effective_template(spec);
        let field_ref = FieldRef::at(spec.child("template").path(), &checked);
        replicas::matching_labels(&selector, &field_ref, errors);
        if scope != Scope::UpdateOfInvalid {
            pod_spec::template(&field_ref, errors, features);
        }
        metadata_again(&field_ref, errors, features);
    }
    pod_spec::restarted(&spec.child("template").child("spec"), "StatefulSet", errors);
}

/// The template as the controller instantiates it, with host names removed and claim volumes added.
fn effective_template(spec: &FieldRef<'_>) -> Value {
    let mut template = spec.child("template").value().clone();
    let Some(pod) = template.get_mut("spec").and_then(Value::as_object_mut) else {
        return template;
    };
    pod.remove("hostname");
    pod.remove("subdomain");
    let claims = spec.child("volumeClaimTemplates").items();
    if claims.is_empty() {
        return template;
    }
    let mut names = HashSet::new();
    let mut volumes: Vec<Value> = claims
        .iter()
        .map(|claim| claim.descend(&["metadata", "name"]).text())
        .filter(|name| names.insert(*name))
        .map(|name| json!({"name": name, "persistentVolumeClaim": {"claimName": name}}))
        .collect();
    let own = object::list(pod, "volumes").iter();
    volumes.extend(
        own.filter(|volume| !names.contains(volume["name"].as_str().unwrap_or(""))).cloned(),
    );
    pod.insert("volumes", volumes.into());
    template
}

/// kube-apiserver validates the template's labels and annotations twice, so each error appears
/// twice.
fn metadata_again(template: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let [labels, own] = ["labels", "annotations"].map(|name| {
        template.child("metadata").child(name).with_path(format!("{}.{name}", template.path()))
    });
    selectors::labels(&labels, errors);
    selectors::annotations(&own, errors);
    annotations::pod(&own, &template.child("spec"), errors, features);
}

fn strategy(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let rolling = field.child("rollingUpdate");
    let kind = field.child("type").text();
    let has_recreate = features.has(feature!(StatefulSetRecreateStrategy));
    let has_no_options = kind == "OnDelete" || (kind == "Recreate" && has_recreate);
    match kind {
        "" => errors.push(field.required("")),
        _ if has_no_options && rolling.is_set() => {
            let detail = "only allowed for updateStrategy 'RollingUpdate'";
            errors.push(rolling.invalid_struct("apps.RollingUpdateStatefulSetStrategy", detail));
        }
        _ if has_no_options => {}
        "RollingUpdate" => {
            common::non_negative(&rolling.child("partition"), errors);
            let most = rolling.child("maxUnavailable");
            if most.is_set() {
                common::amount_or_percentage(&most, errors);
                if common::amount(most.value()) == 0 {
                    errors.push(most.invalid("cannot be 0"));
                }
                common::at_most_100_percent(&most, errors);
            }
        }
        _ => {
            let detail = if has_recreate {
                "must be 'RollingUpdate', 'OnDelete', or 'Recreate'"
            } else {
                "must be 'RollingUpdate' or 'OnDelete'"
            };
            errors.push(field.invalid_struct("apps.StatefulSetUpdateStrategy", detail));
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::validation::testing::release;

    #[test]
    fn stateful_sets_are_checked() {
        let container = json!({
            "name": "c", "image": "i", "imagePullPolicy": "Always",
            "terminationMessagePolicy": "File", "volumeMounts": [{"name": "data", "mountPath": "/d"}],
        });
        let set = |more: Value| {
            let mut spec = into_object(json!({
                "selector": {"matchLabels": {"a": "b"}},
                "template": {"metadata": {"labels": {"a": "b"}}, "spec": {
                    "restartPolicy": "Always", "dnsPolicy": "Default", "containers": [container],
                    "terminationGracePeriodSeconds": 30, "hostname": "No_Matter",
                }},
                "updateStrategy": {"type": "OnDelete"}, "podManagementPolicy": "OrderedReady",
                "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {
                    "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}},
                }}],
            }));
            spec.extend(into_object(more));
            into_object(json!({"spec": spec}))
        };
        for (more, expected) in [
            (json!({}), &[][..]),
            (json!({"ordinals": {"start": -1}}), &["spec.ordinals.start"]),
            (json!({"podManagementPolicy": "X"}), &["spec.podManagementPolicy"]),
            (json!({"serviceName": "A"}), &["spec.serviceName"]),
            (
                json!({"volumeClaimTemplates": []}),
                &["spec.template.spec.containers[0].volumeMounts[0].name"],
            ),
        ] {
            let errors = validate_new(&set(more.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{more}");
        }
        let [new, old] = ["b", "a"].map(|name| set(json!({"serviceName": name})));
        for (minor, field) in [(36, "spec"), (37, "spec.serviceName")] {
            assert_eq!(validate_update(&new, &old, &release(minor))[0].field, field);
        }
    }
}
