//! Converts CRDs from and to `apiextensions.k8s.io/v1beta1`, which is how kube-apiserver stores them.
//!
//! In that version, what all versions have in common stands at the top of `spec`. This server
//! stores `v1`, which kube-apiserver reads as well, unless that is too large for an external etcd.

use mainstay_json::{Map, Value, json};

use mainstay_machinery::object::{self, Object};

const V1BETA1: &str = "apiextensions.k8s.io/v1beta1";

/// Fields of each version in a `v1` spec, and their names at the top of a `v1beta1` spec.
pub(super) const SHARED_FIELDS: [(&str, &str); 4] = [
    ("schema", "validation"),
    ("subresources", "subresources"),
    ("additionalPrinterColumns", "additionalPrinterColumns"),
    ("selectableFields", "selectableFields"),
];

/// Fields of a `v1` conversion's `webhook`, and their names in a `v1beta1` conversion.
const WEBHOOK_FIELDS: [(&str, &str); 2] = [
    ("clientConfig", "webhookClientConfig"),
    ("conversionReviewVersions", "conversionReviewVersions"),
];

/// Converts a stored CRD to `v1` if it is in `v1beta1`.
pub fn upgrade(definition: &mut Object) {
    if object::text(definition, "apiVersion") != V1BETA1 {
        return;
    }
    definition.insert("apiVersion", "apiextensions.k8s.io/v1".into());
    let spec = object::map_mut(definition, "spec");
    // kube-apiserver always writes `version`. Data directories of this server can hold CRDs in the
    // form of v1 under the name v1beta1.
    if !spec.contains_key("version") && !SHARED_FIELDS.iter().any(|(_, old)| spec.contains_key(old))
    {
        return;
    }
    object::default_text(spec, "scope", "Namespaced");
    // It defaults to true in v1beta1, and is omitted when false in v1.
    if spec.remove("preserveUnknownFields") != Some(Value::Bool(false)) {
        spec.insert("preserveUnknownFields", true.into());
    }
    versions(spec);
    conversion(object::map_mut(spec, "conversion"));
}

fn versions(spec: &mut Map) {
    if let Some(name) = spec.remove("version").filter(|_| object::list(spec, "versions").is_empty())
    {
        spec.insert("versions", json!([{"name": name, "served": true, "storage": true}]));
    }
    let shared = SHARED_FIELDS.map(|(new, old)| (new, spec.remove(old)));
    let versions = spec.get_mut("versions").and_then(Value::as_array_mut);
    for version in versions.into_iter().flatten().filter_map(Value::as_object_mut) {
        for (name, value) in &shared {
            if let Some(value) = value {
                version.insert(*name, value.clone());
            }
        }
        rename_in_columns(version, "JSONPath", "jsonPath");
    }
}

fn rename_in_columns(version: &mut Map, from: &str, to: &str) {
    let columns = version.get_mut("additionalPrinterColumns").and_then(Value::as_array_mut);
    for column in columns.into_iter().flatten().filter_map(Value::as_object_mut) {
        if let Some(path) = column.remove(from) {
            column.insert(to, path);
        }
    }
}

fn conversion(conversion: &mut Map) {
    object::default_text(conversion, "strategy", "None");
    if object::text(conversion, "strategy") == "Webhook" {
        object::default(conversion, "conversionReviewVersions", json!(["v1beta1"]));
    }
    for (new, old) in WEBHOOK_FIELDS {
        if let Some(value) = conversion.remove(old) {
            object::map_mut(conversion, "webhook").insert(new, value);
        }
    }
}

/// The reverse of [`upgrade`].
pub(super) fn downgrade(definition: &mut Object) {
    definition.insert("apiVersion", V1BETA1.into());
    let spec = object::map_mut(definition, "spec");
    object::default(spec, "preserveUnknownFields", false);
    let conversion = object::map_mut(spec, "conversion");
    if let Some(Value::Object(webhook)) = conversion.remove("webhook") {
        for (new, old) in WEBHOOK_FIELDS {
            if let Some(value) = webhook.get(new) {
                conversion.insert(old, value.clone());
            }
        }
    }
    let versions = object::list(spec, "versions").iter().filter_map(Value::as_object);
    let mut versions: Vec<Map> = versions.cloned().collect();
    for version in &mut versions {
        rename_in_columns(version, "jsonPath", "JSONPath");
    }
    let Some(first) = versions.first().cloned() else { return };
    spec.insert("version", object::text(&first, "name").into());
    for (new, old) in SHARED_FIELDS {
        if let Some(shared) = first.get(new)
            && versions.iter().all(|version| version.get(new) == Some(shared))
        {
            spec.insert(old, shared.clone());
            for version in &mut versions {
                version.remove(new);
            }
        }
    }
    spec.insert("versions", versions.into_iter().map(Value::Object).collect::<Value>());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shared_schema_marks_the_old_form_even_without_a_version() {
        let spec =
            upgraded(json!({"versions": [{"name": "v1"}], "validation": {"openAPIV3Schema": {}}}));
        assert_eq!(spec["preserveUnknownFields"], true);
        assert_eq!(spec["versions"][0]["schema"], json!({"openAPIV3Schema": {}}));
    }

    fn upgraded(spec: Value) -> Value {
        let mut definition = Object::new();
        definition.insert("apiVersion", V1BETA1.into());
        definition.insert("spec", spec);
        upgrade(&mut definition);
        assert_eq!(definition["apiVersion"], "apiextensions.k8s.io/v1");
        definition["spec"].clone()
    }

    #[test]
    fn shared_fields_move_into_each_version_and_back() {
        let schema = json!({"openAPIV3Schema": {"type": "object"}});
        let old = json!({
            "version": "v1", "scope": "Cluster", "preserveUnknownFields": false,
            "validation": schema, "selectableFields": [{"jsonPath": ".a"}],
            "versions": [
                {"name": "v1", "additionalPrinterColumns": [{"JSONPath": ".a"}]},
                {"name": "v2", "subresources": {"status": {}}},
            ],
            "conversion": {
                "strategy": "Webhook", "conversionReviewVersions": ["v1"],
                "webhookClientConfig": {"url": "https://example.com"},
            },
        });
        let selectable = json!([{"jsonPath": ".a"}]);
        let expected = json!({
            "scope": "Cluster",
            "versions": [
                {"name": "v1", "schema": schema, "selectableFields": selectable,
                    "additionalPrinterColumns": [{"jsonPath": ".a"}]},
                {"name": "v2", "schema": schema, "selectableFields": selectable,
                    "subresources": {"status": {}}},
            ],
            "conversion": {"strategy": "Webhook", "webhook": {
                "conversionReviewVersions": ["v1"], "clientConfig": {"url": "https://example.com"},
            }},
        });
        assert_eq!(upgraded(old.clone()), expected);
        let mut definition = object::into_object(json!({"spec": expected}));
        downgrade(&mut definition);
        assert_eq!(Value::Object(definition), json!({"apiVersion": V1BETA1, "spec": old}));
    }

    #[test]
    fn the_defaults_of_v1beta1_apply() {
        let expected = json!({
            "scope": "Namespaced", "preserveUnknownFields": true, "conversion": {"strategy": "None"},
            "versions": [{"name": "v1", "served": true, "storage": true}],
        });
        assert_eq!(upgraded(json!({"version": "v1"})), expected);
    }

    #[test]
    fn the_form_of_v1_under_the_name_v1beta1_is_unchanged() {
        let spec = json!({"scope": "Cluster", "conversion": {"strategy": "None"}, "versions": [{"name": "v1"}]});
        assert_eq!(upgraded(spec.clone()), spec);
    }
}
