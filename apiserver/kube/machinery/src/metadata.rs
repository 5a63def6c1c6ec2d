//! Server-set fields of `metadata`, and the validation common to all objects.

use mainstay_json::Value;
use std::collections::{BTreeSet, HashSet};

use super::names::{self, NameRule};
use crate::limits::ANNOTATION_BYTES;
use crate::object;
use crate::object::Object;
use crate::release::Release;
use crate::status::{FieldError, quoted};

/// Finalizers that need no domain.
const STANDARD_FINALIZERS: [&str; 3] = ["kubernetes", ORPHAN_FINALIZER, FOREGROUND_FINALIZER];
pub const ORPHAN_FINALIZER: &str = "orphan";
pub const FOREGROUND_FINALIZER: &str = "foregroundDeletion";

/// From this release on, errors name an owner reference by its index, and its empty fields are missing, not invalid.
const INDEXED_OWNERS: Release = Release::new(37);

/// The metadata rules that a kind adds to the generic ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MetadataRules {
    /// The kind's name rule, and finalizers must be standard or domain-qualified.
    Strict,
    /// The kind's name rule.
    Plain,
    /// None.
    None,
}

/// Finalizers of built-in kinds are well known or have a domain.
pub fn known_finalizers(object: &Object) -> Vec<FieldError> {
    let names = object::list_at(object, &["metadata", "finalizers"]).iter().enumerate();
    let unknown = names.filter_map(|(index, name)| {
        let name = name.as_str().unwrap_or("");
        let is_known = name.contains('/') || STANDARD_FINALIZERS.contains(&name);
        let reason = "name is neither a standard finalizer name nor is it fully qualified";
        let field = format!("metadata.finalizers[{index}]");
        (!is_known).then(|| FieldError::invalid(field, name, reason))
    });
    unknown.collect()
}

/// Warnings about finalizers newly added to a custom object.
pub fn finalizer_warnings(object: &Object, old: Option<&Object>) -> Vec<String> {
    let before: HashSet<String> = old.into_iter().flat_map(object::finalizers).collect();
    let mut added = object::finalizers(object);
    added.retain(|name| !before.contains(name));
    added.sort_unstable();
    added.dedup();
    let mut warnings = Vec::new();
    for name in &added {
        let mut warn = |reason: &str| {
            warnings.push(format!("metadata.finalizers: {}: {reason}", quoted(name)));
        };
        names::qualified_name(name).iter().for_each(|reason| warn(reason));
        if !name.contains('/') && !STANDARD_FINALIZERS.contains(&name.as_str()) {
            let path = if name.contains('.') { " including a path (/)" } else { "" };
            warn(&format!(
                "prefer a domain-qualified finalizer name{path} to avoid accidental conflicts with other finalizer writers"
            ));
        }
    }
    warnings
}

/// The rules of every new or changed object's metadata.
pub fn validate(
    object: &Object,
    namespaced: bool,
    name_rule: NameRule,
    release: Release,
) -> Vec<FieldError> {
    let mut errors = Vec::new();
    let empty = Object::new();
    let metadata = object::metadata(object).unwrap_or(&empty);
    let generate_name = object::text(metadata, "generateName");
    if !generate_name.is_empty() {
        for reason in name_rule(&names::masked_trailing_dash(generate_name)) {
            errors.push(FieldError::invalid("metadata.generateName", generate_name, reason));
        }
    }
    let name = object::text(metadata, "name");
    if name.is_empty() {
        let reason = "name or generateName is required";
        errors.push(FieldError::required("metadata.name", reason));
    } else {
        for reason in name_rule(name) {
            errors.push(FieldError::invalid("metadata.name", name, reason));
        }
    }
    let namespace = object::text(metadata, "namespace");
    if namespaced && namespace.is_empty() {
        errors.push(FieldError::required("metadata.namespace", ""));
    } else if namespaced {
        for reason in names::dns_label(namespace) {
            errors.push(FieldError::invalid("metadata.namespace", namespace, reason));
        }
    } else if !namespace.is_empty() {
        errors.push(FieldError::forbidden("metadata.namespace", "not allowed on this type"));
    }
    let generation = metadata.get("generation").and_then(Value::as_i64).unwrap_or(0);
    if generation < 0 {
        let reason = "must be greater than or equal to 0";
        errors.push(FieldError::invalid("metadata.generation", generation, reason));
    }
    errors.extend(labels(object::map(metadata, "labels"), "metadata.labels"));
    errors.extend(annotations(object::map(metadata, "annotations")));
    errors.extend(owner_references(metadata.get("ownerReferences"), release));
    errors.extend(finalizers(object::list(metadata, "finalizers")));
    errors
}

/// The rules of a map of labels.
pub fn labels(labels: Option<&Object>, field: &str) -> Vec<FieldError> {
    let mut errors = Vec::new();
    for (key, value) in labels.into_iter().flatten() {
        for reason in names::qualified_name(key) {
            errors.push(FieldError::invalid(field, key.as_str(), reason));
        }
        let value = value.as_str().unwrap_or("");
        for reason in names::label_value(value) {
            errors.push(FieldError::invalid(field, value, reason));
        }
    }
    errors
}

/// The rules of annotations.
pub fn annotations(annotations: Option<&Object>) -> Vec<FieldError> {
    const FIELD: &str = "metadata.annotations";
    let mut errors = Vec::new();
    let mut bytes = 0;
    for (key, value) in annotations.into_iter().flatten() {
        let lower_case = key.to_lowercase();
        for reason in names::qualified_name(&lower_case) {
            errors.push(FieldError::invalid(FIELD, key.as_str(), reason));
        }
        bytes += key.len() + value.as_str().map_or(0, str::len);
    }
    if bytes > ANNOTATION_BYTES {
        errors.push(FieldError::too_long(FIELD, ANNOTATION_BYTES));
    }
    errors
}

fn finalizers(finalizers: &[Value]) -> Vec<FieldError> {
    const FIELD: &str = "metadata.finalizers";
    let mut errors = Vec::new();
    let names: Vec<&str> = finalizers.iter().filter_map(Value::as_str).collect();
    for name in &names {
        for reason in names::qualified_name(name) {
            errors.push(FieldError::invalid(FIELD, *name, reason));
        }
    }
    if names.contains(&ORPHAN_FINALIZER) && names.contains(&FOREGROUND_FINALIZER) {
        let reason = "finalizer orphan and foregroundDeletion cannot be both set";
        errors.push(FieldError::invalid(FIELD, Value::from(finalizers), reason));
    }
    errors
}

fn owner_references(references: Option<&Value>, release: Release) -> Vec<FieldError> {
    const FIELD: &str = "metadata.ownerReferences";
    let mut errors = Vec::new();
    let Some(all) = references.and_then(Value::as_array) else { return errors };
    let mut controller: Option<String> = None;
    let is_indexed = release >= INDEXED_OWNERS;
    for (index, reference) in all.iter().filter_map(Value::as_object).enumerate() {
        let text = |name| object::text(reference, name);
        let path = || if is_indexed { format!("{FIELD}[{index}]") } else { FIELD.to_owned() };
        let field = |name: &str| format!("{}.{name}", path());
        let api_version = text("apiVersion");
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        if is_indexed && api_version.is_empty() {
            errors.push(FieldError::required(field("apiVersion"), "must not be empty"));
        } else if version.is_empty() || version.contains('/') {
            let reason = if is_indexed {
                "must be <group>/<version> or <version>"
            } else {
                "version must not be empty"
            };
            errors.push(FieldError::invalid(field("apiVersion"), api_version, reason));
        }
        for name in ["kind", "name", "uid"] {
            if text(name).is_empty() {
                errors.push(if is_indexed {
                    FieldError::required(field(name), "must not be empty")
                } else {
                    FieldError::invalid(field(name), "", "must not be empty")
                });
            }
        }
        if text("kind") == "Event" && group.is_empty() && version == "v1" {
            let reason = format!("{group}/{version}, Kind=Event is disallowed from being an owner");
            let formatted = owner_text(reference);
            errors.push(FieldError::invalid_raw(path(), &formatted, reason));
        }
        if reference.get("controller") == Some(&Value::Bool(true)) {
            let this = text("name").to_owned();
            if let Some(first) = &controller {
                let formatted: Vec<String> =
                    all.iter().filter_map(Value::as_object).map(owner_text).collect();
                let reason = format!(
                    "Only one reference can have Controller set to true. Found \"true\" in references for {first} and {}",
                    controller_text(reference, &this)
                );
                let formatted = format!("[{}]", formatted.join(","));
                errors.push(FieldError::invalid_raw(FIELD, &formatted, reason));
            } else {
                controller = Some(controller_text(reference, &this));
            }
        }
    }
    errors
}

fn controller_text(reference: &Object, name: &str) -> String {
    format!("{}/{name}", object::text(reference, "kind"))
}

/// An owner reference with its fields in their usual order.
fn owner_text(reference: &Object) -> String {
    let order = ["apiVersion", "kind", "name", "uid", "controller", "blockOwnerDeletion"];
    let fields: Vec<String> = order
        .iter()
        .filter_map(|name| reference.get(name).map(|value| format!("\"{name}\":{value}")))
        .collect();
    format!("{{{}}}", fields.join(","))
}

/// Removes duplicate owner references and returns their UIDs.
pub fn dedup_owner_references(object: &mut Object) -> Vec<String> {
    let metadata = object::metadata_mut(object);
    let Some(Value::Array(references)) = metadata.get_mut("ownerReferences") else {
        return Vec::new();
    };
    let mut repeated = Vec::new();
    if references.len() > 1 {
        let mut seen = HashSet::new();
        references.retain(|reference| {
            let is_new = seen.insert(reference.clone());
            if !is_new {
                repeated.push(reference["uid"].as_str().unwrap_or("").to_owned());
            }
            is_new
        });
    }
    repeated
}

/// Timestamps that an update cannot change once the server has set them, whatever it sends.
const SERVER_OWNED: [&str; 2] = ["creationTimestamp", "deletionTimestamp"];

/// Copies the server-owned fields from the old object before validation.
pub fn carry_over(new: &mut Object, old: &Object) {
    let empty = Object::new();
    let old = object::metadata(old).unwrap_or(&empty);
    let new = object::metadata_mut(new);
    for name in SERVER_OWNED {
        if old.get(name).is_some_and(|time| !time.is_null()) {
            object::copy_field(old, new, name);
        }
    }
    for name in ["deletionGracePeriodSeconds", "uid", "namespace"] {
        if new.get(name).is_none_or(|value| value.is_null() || value.as_str() == Some("")) {
            object::copy_field(old, new, name);
        }
    }
    new.remove("selfLink");
}

/// Validates a change of metadata.
pub fn validate_update(new: &Object, old: &Object, release: Release) -> Vec<FieldError> {
    let mut errors = Vec::new();
    let empty = Object::new();
    let new = object::metadata(new).unwrap_or(&empty);
    let old = object::metadata(old).unwrap_or(&empty);
    if old.get("deletionTimestamp").is_some_and(|time| !time.is_null()) {
        let old_finalizers: HashSet<&Value> = object::list(old, "finalizers").iter().collect();
        let added: BTreeSet<&str> = object::list(new, "finalizers")
            .iter()
            .filter(|name| !old_finalizers.contains(name))
            .filter_map(Value::as_str)
            .collect();
        let added: Vec<String> = added.into_iter().map(quoted).collect();
        if !added.is_empty() {
            let reason = format!(
                "no new finalizers can be added if the object is being deleted, found new finalizers []string{{{}}}",
                added.join(", ")
            );
            errors.push(FieldError::forbidden("metadata.finalizers", reason));
        }
    }
    for name in [
        "name",
        "namespace",
        "uid",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
    ] {
        let now = new.get(name);
        let before = old.get(name);
        if !object::same(now, before) {
            let value = now.cloned().unwrap_or(Value::from(""));
            let reason = "field is immutable";
            errors.push(FieldError::invalid(format!("metadata.{name}"), value, reason));
        }
    }
    errors.extend(labels(object::map(new, "labels"), "metadata.labels"));
    errors.extend(annotations(object::map(new, "annotations")));
    errors.extend(owner_references(new.get("ownerReferences"), release));
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::object::into_object;

    fn texts(errors: &[FieldError]) -> Vec<String> {
        errors.iter().map(|error| format!("{}: {}", error.field, error.message())).collect()
    }

    #[test]
    fn names_are_required_and_checked() {
        let object = into_object(json!({"metadata": {"namespace": "n"}}));
        let errors = validate(&object, true, names::dns_subdomain, Release::DEFAULT);
        assert_eq!(
            texts(&errors),
            ["metadata.name: Required value: name or generateName is required"]
        );
        let object = into_object(json!({"metadata": {"name": "A", "namespace": "n"}}));
        assert_eq!(validate(&object, true, names::dns_subdomain, Release::DEFAULT).len(), 1);
        assert_eq!(validate(&object, false, names::path_segment, Release::DEFAULT).len(), 1);
    }

    #[test]
    fn finalizers_need_a_domain() {
        for (finalizers, expected) in [
            (json!(["kubernetes", "example.com/f"]), 0),
            (json!(["plain"]), 1),
            (json!(["orphan", "foregroundDeletion"]), 1),
            (json!(["Bad Name"]), 2),
        ] {
            let object = into_object(json!({"metadata": {"name": "x", "finalizers": finalizers}}));
            let errors = validate(&object, false, names::dns_subdomain, Release::DEFAULT);
            assert_eq!(errors.len() + known_finalizers(&object).len(), expected);
        }
    }

    #[test]
    fn owners_are_checked() {
        let owner = |kind: &str, uid: &str| json!({"apiVersion": "v1", "kind": kind, "name": "o", "uid": uid, "controller": true});
        for (references, expected) in [
            (json!([owner("ConfigMap", "1")]), 0),
            (json!([owner("ConfigMap", "1"), owner("ConfigMap", "2")]), 1),
            (json!([owner("Event", "1")]), 1),
            (json!([{"kind": "ConfigMap", "name": "o"}]), 2),
        ] {
            let object =
                into_object(json!({"metadata": {"name": "x", "ownerReferences": references}}));
            let errors = validate(&object, false, names::dns_subdomain, Release::DEFAULT);
            assert_eq!(errors.len(), expected, "{:?}", texts(&errors));
        }
        let mut twice = into_object(
            json!({"metadata": {"ownerReferences": [owner("A", "1"), owner("A", "1")]}}),
        );
        assert_eq!(dedup_owner_references(&mut twice), ["1"]);
        assert_eq!(object::list_at(&twice, &["metadata", "ownerReferences"]).len(), 1);
    }

    #[test]
    fn owners_have_an_index_from_1_37_on() {
        let owners = json!([
            {"apiVersion": "a/b/c", "kind": "A", "name": "a", "uid": "1"},
            {"apiVersion": "v1", "kind": "A", "name": "b"},
        ]);
        let errors = |minor| texts(&owner_references(Some(&owners), Release::new(minor)));
        assert_eq!(
            errors(36),
            [
                "metadata.ownerReferences.apiVersion: Invalid value: \"a/b/c\": version must not be empty",
                "metadata.ownerReferences.uid: Invalid value: \"\": must not be empty",
            ]
        );
        assert_eq!(
            errors(37),
            [
                "metadata.ownerReferences[0].apiVersion: Invalid value: \"a/b/c\": must be <group>/<version> or <version>",
                "metadata.ownerReferences[1].uid: Required value: must not be empty",
            ]
        );
    }

    #[test]
    fn what_only_the_server_changes() {
        let old = into_object(
            json!({"metadata": {"name": "x", "uid": "1", "creationTimestamp": "t", "deletionTimestamp": "d", "finalizers": ["a/b"]}}),
        );
        let mut new = into_object(
            json!({"metadata": {"name": "x", "finalizers": ["a/d", "a/b", "a/c", "a/d"]}}),
        );
        carry_over(&mut new, &old);
        assert_eq!(object::uid(&new), "1");
        assert!(object::is_being_deleted(&new));
        assert_eq!(
            texts(&validate_update(&new, &old, Release::DEFAULT)),
            [
                "metadata.finalizers: Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers []string{\"a/c\", \"a/d\"}"
            ]
        );
        object::metadata_mut(&mut new).insert("uid", "2".into());
        assert_eq!(validate_update(&new, &old, Release::DEFAULT).len(), 2);
    }

    #[test]
    fn an_update_ignores_a_sent_creation_time_and_cannot_start_a_deletion() {
        let with = |metadata: Value| object::into_object(json!({"metadata": metadata}));
        let old = with(json!({"creationTimestamp": "a"}));
        for (sent, expected) in [
            (json!({"creationTimestamp": "b"}), &[][..]),
            (json!({"deletionTimestamp": "b"}), &["metadata.deletionTimestamp"]),
            (json!({"deletionGracePeriodSeconds": 1}), &["metadata.deletionGracePeriodSeconds"]),
        ] {
            let mut new = with(sent);
            carry_over(&mut new, &old);
            assert_eq!(new["metadata"]["creationTimestamp"], "a");
            let fields: Vec<String> = validate_update(&new, &old, Release::DEFAULT)
                .into_iter()
                .map(|error| error.field)
                .collect();
            assert_eq!(fields, expected);
        }
    }
}
