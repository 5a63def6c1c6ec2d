//! Migration from client-side apply. When kubectl switches to server-side apply, it may change the
//! fields of its last-applied annotation without a conflict, and the annotation is kept up to date.

use crate::codec::json_text;
use mainstay_json::{Map, Value};

use super::Request;
use super::compare::{compare, field_set_of};
use super::field_set::FieldSet;
use super::shape::Types;
use super::validate::validate;
use crate::patch::limits::MAX_ANNOTATION_BYTES;
use crate::schema::FieldKind;

/// The only manager this is done for.
pub(super) const MANAGER: &str = "kubectl";

const ANNOTATION: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The fields that the last client-side configuration set and that still have its values. `None`
/// without a readable annotation.
pub(super) fn allowed_changes(request: &Request<'_>, live: &Map) -> Option<FieldSet> {
    let text = annotations(live)?.get(ANNOTATION)?.as_str()?;
    let configuration: Value = serde_json::from_str(text).ok()?;
    if configuration.get("apiVersion")?.as_str()? != request.api_version {
        return None;
    }
    let kind = FieldKind::Struct(request.type_id);
    let types = Types::new(request.schema);
    validate(types, &kind, &configuration).ok()?;
    let mut set = field_set_of(types, &kind, &configuration);
    let changes =
        compare(request.schema, request.type_id, configuration.as_object()?, live).ok()?;
    set.subtract(&changes.modified);
    set.subtract(&changes.added);
    set.subtract(&changes.removed);
    Some(set)
}

/// Writes the configuration into the annotation of an object that has it.
pub(super) fn refresh(object: &mut Map, configuration: &Value) {
    let in_use = annotations(object)
        .and_then(|annotations| annotations.get(ANNOTATION))
        .and_then(Value::as_str)
        .is_some_and(|text| !text.is_empty());
    if !in_use {
        return;
    }
    let mut configuration = configuration.clone();
    if let Some(Value::Object(annotations)) = configuration.pointer_mut("/metadata/annotations") {
        annotations.remove(ANNOTATION);
    }
    let Some(annotations) = object
        .get_mut("metadata")
        .and_then(|metadata| metadata.get_mut("annotations"))
        .and_then(Value::as_object_mut)
    else {
        return;
    };
    let mut text = String::new();
    json_text::write_any(&configuration, &mut text);
    text.push('\n');
    annotations.insert(ANNOTATION.to_string(), Value::from(text));
    let bytes: usize = annotations
        .iter()
        .map(|(name, value)| name.len() + value.as_str().map_or(0, str::len))
        .sum();
    if bytes > MAX_ANNOTATION_BYTES {
        annotations.remove(ANNOTATION);
    }
}

fn annotations(object: &Map) -> Option<&Map> {
    object.get("metadata")?.get("annotations")?.as_object()
}
