//! The rules of the pod annotations that Kubernetes interprets.

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};

use super::containers::all_containers;
use super::field_ref::{Errors, FieldRef};
use super::{common, scheduling};
use crate::Features;

/// Marks the mirror pod of a static pod.
pub(crate) const MIRROR: &str = "kubernetes.io/config.mirror";
const DELETION_COST: &str = "controller.kubernetes.io/pod-deletion-cost";
pub(crate) const SECCOMP_OF_POD: &str = "seccomp.security.alpha.kubernetes.io/pod";
pub(crate) const SECCOMP_OF_CONTAINER: &str = "container.seccomp.security.alpha.kubernetes.io/";
pub(crate) const APP_ARMOR: &str = "container.apparmor.security.beta.kubernetes.io/";
const TOLERATIONS: &str = "scheduler.alpha.kubernetes.io/tolerations";
const LOCALHOST: &str = "localhost/";
/// These held init containers before they were a field, and could get some past admission.
const OF_INIT_CONTAINERS: [&str; 4] = [
    "pod.alpha.kubernetes.io/init-container-statuses",
    "pod.alpha.kubernetes.io/init-containers",
    "pod.beta.kubernetes.io/init-container-statuses",
    "pod.beta.kubernetes.io/init-containers",
];

/// Drops the annotations of init containers from a pod or template. Those that are stored stay, because
/// a template may be immutable.
pub fn drop_obsolete(new: &mut Object, old: Option<&Object>) {
    if object::at(new, &["metadata", "annotations"]).is_none() {
        return;
    }
    for key in OF_INIT_CONTAINERS {
        let has = |owner: &Object| object::at(owner, &["metadata", "annotations", key]).is_some();
        if has(new) && !old.is_some_and(has) {
            let metadata = object::metadata_mut(new);
            let annotations = object::map_mut(metadata, "annotations");
            annotations.remove(key);
            if annotations.is_empty() {
                metadata.remove("annotations");
            }
        }
    }
}

/// Validates the annotations of a pod or pod template against its spec.
pub fn pod(field: &FieldRef<'_>, spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let entries = field.entries();
    let find = |name: &str| entries.iter().find(|(key, _)| *key == name).map(|(_, own)| own);
    if let Some(mirror) = find(MIRROR).filter(|_| spec.child("nodeName").is_empty()) {
        let detail = "must set spec.nodeName if mirror pod annotation is set";
        errors.push(mirror.invalid_text(detail));
    }
    embedded_list(
        field,
        TOLERATIONS,
        |list, errors| scheduling::tolerations(list, errors, features),
        errors,
    );
    if let Some(cost) = find(DELETION_COST).filter(|cost| !is_cost(cost.text())) {
        errors.push(cost.invalid_text("must be a 32bit integer"));
    }
    for (key, value) in &entries {
        if *key == SECCOMP_OF_POD || key.starts_with(SECCOMP_OF_CONTAINER) {
            seccomp(&value.with_path(format!("{}.{key}", field.path())), errors);
        }
    }
    for (key, value) in &entries {
        let Some(container) = key.strip_prefix(APP_ARMOR) else { continue };
        if !all_containers(spec).iter().any(|one| one.child("name").text() == container) {
            errors.push(value.invalid_as(container, "container not found"));
        }
        let profile = value.text();
        let is_known = matches!(profile, "" | "runtime/default" | "unconfined");
        if !is_known && !profile.starts_with(LOCALHOST) {
            let name = mainstay_machinery::status::quoted(profile);
            errors.push(value.invalid_text(format!("invalid AppArmor profile name: {name}")));
        }
    }
}

/// A 32-bit number without a plus sign or leading zeros.
fn is_cost(text: &str) -> bool {
    let begins_well = text == "0" || text.starts_with(|first| matches!(first, '-' | '1'..='9'));
    begins_well && text.parse::<i32>().is_ok()
}

fn seccomp(field: &FieldRef<'_>, errors: &mut Errors) {
    let profile = field.text();
    if let Some(path) = profile.strip_prefix(LOCALHOST) {
        let value = path.into();
        common::descending_path(&FieldRef::at(field.path(), &value), errors);
    } else if !["runtime/default", "docker/default", "unconfined"].contains(&profile) {
        errors.push(field.invalid_text("must be a valid seccomp profile"));
    }
}

/// Requires seccomp and AppArmor annotations to match the corresponding fields.
pub(crate) fn agree_with_fields(
    field_ref: &FieldRef<'_>,
    spec: &FieldRef<'_>,
    errors: &mut Errors,
) {
    let annotation =
        |key: &str| field_ref.map().and_then(|all| all.get(key)).and_then(|own| own.as_str());
    let context = spec.child("securityContext");
    if let Some(profile) = annotation(SECCOMP_OF_POD) {
        agree(profile, &context.child("seccompProfile"), "seccomp", errors);
    }
    for container in all_containers(spec) {
        let key = format!("{SECCOMP_OF_CONTAINER}{}", container.child("name").text());
        if let Some(profile) = annotation(&key) {
            let field = container.descend(&["securityContext", "seccompProfile"]);
            agree(profile, &field, "seccomp", errors);
        }
    }
    if spec.descend(&["os", "name"]).text() == "windows" {
        return;
    }
    for container in all_containers(spec) {
        let key = format!("{APP_ARMOR}{}", container.child("name").text());
        let Some(profile) = annotation(&key) else { continue };
        let own = container.descend(&["securityContext", "appArmorProfile"]);
        let field =
            if own.is_set() { own } else { context.child("appArmorProfile").with_path(own.path()) };
        agree(profile, &field, "apparmor", errors);
    }
}

fn agree(profile: &str, field: &FieldRef<'_>, what: &str, errors: &mut Errors) {
    let same_kind = match field.child("type").text() {
        "Unconfined" => profile == "unconfined",
        "RuntimeDefault" => {
            profile == "runtime/default" || (what == "seccomp" && profile == "docker/default")
        }
        "Localhost" => profile.starts_with(LOCALHOST),
        _ => return,
    };
    if !same_kind {
        let detail = format!("{what} type in annotation and field must match");
        errors.push(field.child("type").forbidden(detail));
    } else if let Some(path) = profile.strip_prefix(LOCALHOST)
        && field.child("localhostProfile").text() != path
    {
        let detail = format!("{what} profile in annotation and field must match");
        errors.push(field.child("localhostProfile").forbidden(detail));
    }
}

/// The mirror pod and AppArmor annotations cannot be added, removed or changed.
pub fn change(new: &FieldRef<'_>, old: &FieldRef<'_>, errors: &mut Errors) {
    let kinds = |key: &str| match key {
        MIRROR => Some("mirror pod annotation"),
        key if key.starts_with(APP_ARMOR) => Some("AppArmor annotations"),
        _ => None,
    };
    let value = |field: &FieldRef<'_>, key: &str| field.map().and_then(|all| all.get(key)).cloned();
    for (key, before) in old.entries() {
        if let Some(what) = kinds(key)
            && value(new, key).as_ref() != Some(before.value())
        {
            errors.push(before.forbidden(format!("may not remove or update {what}")));
        }
    }
    for (key, now) in new.entries() {
        if let Some(what) = kinds(key)
            && value(old, key).is_none()
        {
            errors.push(now.forbidden(format!("may not add {what}")));
        }
    }
}

/// Validates an annotation that holds, as JSON, a list that has since become a field.
pub(crate) fn embedded_list(
    annotations: &FieldRef<'_>,
    key: &str,
    validate: impl FnOnce(&FieldRef<'_>, &mut Errors),
    errors: &mut Errors,
) {
    let annotation = annotations.child(key);
    if annotation.is_empty() {
        return;
    }
    match mainstay_json::parser::parse_value(annotation.text().as_bytes()) {
        Ok(list @ (Value::Array(_) | Value::Null)) => {
            validate(&FieldRef::at(annotation.path(), &list), errors)
        }
        Ok(_) => errors.push(annotations.invalid_as(key, "must be a JSON array")),
        Err(error) => errors.push(annotations.invalid_as(key, error)),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn fields(annotations: Value) -> Vec<String> {
        let spec = json!({"containers": [{"name": "c", "securityContext": {
            "seccompProfile": {"type": "RuntimeDefault"},
        }}]});
        let field = FieldRef::at("a", &annotations);
        let spec = FieldRef::at("spec", &spec);
        let mut errors = Errors::new();
        pod(&field, &spec, &mut errors, &Features::default());
        agree_with_fields(&field, &spec, &mut errors);
        errors.into_iter().map(|error| error.field).collect()
    }

    #[test]
    fn annotations_of_pods() {
        for (annotations, expected) in [
            (json!({DELETION_COST: "-5"}), vec![]),
            (json!({DELETION_COST: "+5"}), vec![format!("a[{DELETION_COST}]")]),
            (json!({SECCOMP_OF_POD: "x"}), vec![format!("a.{SECCOMP_OF_POD}")]),
            (
                json!({format!("{SECCOMP_OF_CONTAINER}c"): "unconfined"}),
                vec!["spec.containers[0].securityContext.seccompProfile.type".to_owned()],
            ),
            (json!({format!("{APP_ARMOR}d"): "unconfined"}), vec![format!("a[{APP_ARMOR}d]")]),
        ] {
            assert_eq!(fields(annotations.clone()), expected, "{annotations}");
        }
    }

    #[test]
    fn immutable_annotations() {
        let key = format!("{APP_ARMOR}c");
        let old = json!({&key: "unconfined"});
        let new = json!({MIRROR: "x"});
        let mut errors = Errors::new();
        change(&FieldRef::at("a", &new), &FieldRef::at("a", &old), &mut errors);
        let fields: Vec<String> = errors.into_iter().map(|error| error.field).collect();
        assert_eq!(fields, [format!("a[{key}]"), format!("a[{MIRROR}]")]);
    }
}
