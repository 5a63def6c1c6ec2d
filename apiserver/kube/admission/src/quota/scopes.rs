//! Matches objects against the scopes of a quota.

use mainstay_json::{Value, json};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::Resource;
use mainstay_resources::Features;

/// The requirements of `spec.scopes` and `spec.scopeSelector`.
pub(super) fn requirements(quota: &Object) -> impl Iterator<Item = Value> {
    let scopes = object::list_at(quota, &["spec", "scopes"]).iter();
    let selected = object::list_at(quota, &["spec", "scopeSelector", "matchExpressions"]);
    scopes.map(|scope| json!({"scopeName": scope, "operator": "Exists"})).chain(selected.to_vec())
}

/// Whether the quota counts the object. A quota without scopes counts everything.
pub(super) fn is_in_scope(
    quota: &Object,
    resource: &Resource,
    object: &Object,
    features: &Features,
) -> bool {
    requirements(quota).all(|requirement| matches(&requirement, resource, object, features))
}

/// Whether the object satisfies one requirement. Each scope applies to one resource.
pub(super) fn matches(
    requirement: &Value,
    resource: &Resource,
    object: &Object,
    features: &Features,
) -> bool {
    let text = |path: &[&str]| object::text_at(object, path);
    let has_deadline =
        || object::at(object, &["spec", "activeDeadlineSeconds"]).is_some_and(|one| !one.is_null());
    let is_best_effort =
        || mainstay_resources::quality_of_service(object, features) == "BestEffort";
    let scope = requirement["scopeName"].as_str().unwrap_or("");
    match (resource.group.as_str(), resource.plural.as_str(), scope) {
        ("", "pods", "Terminating") => has_deadline(),
        ("", "pods", "NotTerminating") => !has_deadline(),
        ("", "pods", "BestEffort") => is_best_effort(),
        ("", "pods", "NotBestEffort") => !is_best_effort(),
        ("", "pods", "PriorityClass") => {
            selects(requirement, &[text(&["spec", "priorityClassName"])])
        }
        ("", "pods", "CrossNamespacePodAffinity") => has_cross_namespace_affinity(object),
        ("", "persistentvolumeclaims", "VolumeAttributesClass") => selects(
            requirement,
            &[
                text(&["spec", "volumeAttributesClassName"]),
                text(&["status", "currentVolumeAttributesClassName"]),
                text(&["status", "modifyVolumeStatus", "targetVolumeAttributesClassName"]),
            ],
        ),
        _ => false,
    }
}

/// Whether any of an object's class names satisfies the requirement. Empty names are unset.
fn selects(requirement: &Value, names: &[&str]) -> bool {
    let names: Vec<&str> = names.iter().copied().filter(|name| !name.is_empty()).collect();
    let is_listed = |name: &&str| {
        requirement["values"].as_array().is_some_and(|values| values.iter().any(|one| one == *name))
    };
    match requirement["operator"].as_str().unwrap_or("") {
        "In" => names.iter().any(is_listed),
        "NotIn" => names.is_empty() || !names.iter().all(is_listed),
        "DoesNotExist" => names.is_empty(),
        _ => !names.is_empty(),
    }
}

fn has_cross_namespace_affinity(pod: &Object) -> bool {
    const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
    const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";
    ["podAffinity", "podAntiAffinity"].into_iter().any(|kind| {
        let terms = |field: &str| object::list_at(pod, &["spec", "affinity", kind, field]).iter();
        let preferred = terms(PREFERRED).map(|weighted| &weighted["podAffinityTerm"]);
        terms(REQUIRED).chain(preferred).any(|term| {
            term["namespaceSelector"].is_object() || !object::same(term.get("namespaces"), None)
        })
    })
}
