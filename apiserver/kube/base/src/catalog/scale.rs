//! The `Scale` of an object, and where the object has its replicas.

use std::sync::Arc;

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::schema::{GroupVersionKind, Resource, Schema};
use mainstay_resources::selector_text;

use crate::catalog::{Entry, kinds};
use crate::crd::ScalePaths;
use crate::crd::json_path::JsonPath;

/// The `Scale` kind, which is decoded, patched and applied like a resource but is not stored.
pub(super) fn entry(schema: &Schema) -> Entry {
    let gvk = GroupVersionKind {
        group: "autoscaling".to_owned(),
        version: "v1".to_owned(),
        kind: "Scale".to_owned(),
    };
    let resource = Arc::new(Resource {
        group: gvk.group.clone(),
        version: gvk.version.clone(),
        plural: "scale".to_owned(),
        singular: String::new(),
        kind: gvk.kind.clone(),
        namespaced: true,
        short_names: Vec::new(),
        categories: Vec::new(),
        verbs: Vec::new(),
        subresources: Vec::new(),
        storage_prefix: String::new(),
        type_id: schema.type_of_kind(&gvk).expect("the schema table has Scale"),
        stored_as: gvk,
        stored: false,
        served: false,
        on_request: false,
        field_selectors: Vec::new(),
    });
    Entry::new(kinds::of(&resource), resource)
}

/// The `Scale` of an object.
pub fn scale_of(entry: &Entry, object: &Object) -> Object {
    let mut metadata = Object::new();
    for name in ["name", "namespace", "uid", "resourceVersion", "creationTimestamp"] {
        if let Some(value) = object::at(object, &["metadata", name]) {
            metadata.insert(name, value.clone());
        }
    }
    let (replicas, current, selector) = replicas_of(entry, object);
    let mut spec = Object::new();
    if replicas != 0 {
        spec.insert("replicas", replicas.into());
    }
    let mut status = Object::new();
    status.insert("replicas", current.into());
    if !selector.is_empty() {
        status.insert("selector", selector.into());
    }
    into_object(json!({
        "kind": "Scale", "apiVersion": "autoscaling/v1", "metadata": metadata, "spec": spec,
        "status": status,
    }))
}

/// Sets the desired replicas.
pub fn set_replicas(entry: &Entry, object: &mut Object, replicas: i64) {
    let path = replicas_path(entry);
    let Some((last, parents)) = path.split_last() else { return };
    let parent = parents.iter().fold(object, |object, name| object::map_mut(object, name));
    parent.insert((*last).to_owned(), replicas.into());
}

pub fn replicas_path(entry: &Entry) -> Vec<&str> {
    paths(entry)
        .and_then(|paths| paths.replicas.fields())
        .unwrap_or_else(|| vec!["spec", "replicas"])
}

/// The path of a custom object's replicas, if it has no such field.
pub fn missing_replicas<'a>(entry: &'a Entry, object: &Object) -> Option<&'a str> {
    let paths = paths(entry)?;
    object::at(object, &replicas_path(entry)).is_none().then(|| paths.replicas.text())
}

/// The replica paths of a custom resource.
fn paths(entry: &Entry) -> Option<&ScalePaths> {
    entry.custom.as_ref().and_then(|custom| custom.scale.as_deref())
}

/// The desired replicas, the current replicas and the pod selector.
fn replicas_of(entry: &Entry, object: &Object) -> (i64, i64, String) {
    let Some(paths) = paths(entry) else {
        let selector = object::at(object, &["spec", "selector"]).unwrap_or(&Value::Null);
        return (
            object::integer_at(object, &["spec", "replicas"]),
            object::integer_at(object, &["status", "replicas"]),
            selector_text(selector),
        );
    };
    let value = Value::Object(object.clone());
    let number = |path: &JsonPath| path.find(&value).and_then(Value::as_i64).unwrap_or(0);
    let selector = paths.selector.as_ref().and_then(|path| path.find(&value)?.as_str());
    let selector = selector.unwrap_or("").to_owned();
    (number(&paths.replicas), number(&paths.status_replicas), selector)
}
