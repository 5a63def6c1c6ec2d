//! The labels and fields that selectors match on. They are read from the stored text where
//! possible, because decoding costs several times as much.

use std::cell::{OnceCell, RefCell};

use bytes::Bytes;
use mainstay_json::parser::{glance, may_mention};
use mainstay_json::{Text, Value};
use mainstay_machinery::object::Object;
use mainstay_machinery::request::negotiation::Shape;
use mainstay_machinery::status::ApiError;
use mainstay_machinery::{object, value};
use mainstay_resources::fields;

use super::Registry;
use super::catalog::Entry;
use crate::storage::Stored;

/// A stored object whose labels and fields are read lazily and cached. All readers must use the
/// same [`Entry`].
#[derive(Debug)]
pub struct SelectableFields {
    key: Bytes,
    pub value: Bytes,
    revision: i64,
    labels: OnceCell<Value>,
    /// By name. A resource has few selectable fields.
    fields: RefCell<Vec<(Text, String)>>,
    object: OnceCell<Object>,
}

impl SelectableFields {
    /// `revision` becomes the object's resourceVersion.
    pub fn new(key: Bytes, value: Bytes, revision: i64) -> SelectableFields {
        let (labels, fields, object) = Default::default();
        SelectableFields { key, value, revision, labels, fields, object }
    }

    pub fn of(stored: &Stored) -> SelectableFields {
        SelectableFields::new(stored.key.clone(), stored.value.clone(), stored.revision)
    }

    /// Its labels, if it has any.
    pub fn labels(&self, registry: &Registry, entry: &Entry) -> Result<Option<&Object>, ApiError> {
        if let Some(known) = self.labels.get() {
            return Ok(known.as_object());
        }
        let labels = match glance(&self.value, ["metadata", "labels"]) {
            Some(labels) => labels,
            None => object::labels(self.object(registry, entry)?)
                .cloned()
                .map_or(Value::Null, Value::Object),
        };
        Ok(self.labels.get_or_init(|| labels).as_object())
    }

    /// A field as selectors compare it.
    pub fn field(
        &self,
        registry: &Registry,
        entry: &Entry,
        field: &str,
    ) -> Result<String, ApiError> {
        if let Some((_, known)) = self.fields.borrow().iter().find(|(name, _)| name == field) {
            return Ok(known.clone());
        }
        let row = &entry.resource;
        let glanced =
            self.is_in_stored_text(entry, field).then(|| glance(&self.value, field.split('.')));
        let text = match glanced.flatten() {
            Some(value) => fields::text(Some(&value)),
            None => fields::value(&row.group, &row.plural, self.object(registry, entry)?, field),
        };
        self.fields.borrow_mut().push((field.into(), text.clone()));
        Ok(text)
    }

    /// Whether the [`field`](SelectableFields::field) equals `expected`.
    pub fn has(
        &self,
        registry: &Registry,
        entry: &Entry,
        field: &str,
        expected: &str,
    ) -> Result<bool, ApiError> {
        let is_unread = self.fields.borrow().is_empty();
        if is_unread && self.is_in_stored_text(entry, field) && !may_mention(&self.value, expected)
        {
            return Ok(false);
        }
        Ok(self.field(registry, entry, field)? == expected)
    }

    /// Whether the stored text has the field as clients see it.
    fn is_in_stored_text(&self, entry: &Entry, field: &str) -> bool {
        let row = &entry.resource;
        match field {
            // In every version.
            "metadata.name" | "metadata.namespace" => self.value.starts_with(b"{"),
            _ => {
                entry.serves_as_stored(&self.value)
                    && fields::is_plain(&row.group, &row.plural, field)
            }
        }
    }

    /// The whole object.
    pub fn object(&self, registry: &Registry, entry: &Entry) -> Result<&Object, ApiError> {
        if let Some(known) = self.object.get() {
            return Ok(known);
        }
        let object = registry.decode_value(entry, &self.key, &self.value, self.revision)?;
        Ok(self.object.get_or_init(|| object))
    }

    /// Decodes as much of the object as `shape` needs, without caching it.
    pub fn for_shape(
        &self,
        registry: &Registry,
        entry: &Entry,
        shape: Shape,
    ) -> Result<Object, ApiError> {
        if matches!(shape, Shape::PartialMetadata(_))
            && entry.serves_as_stored(&self.value)
            && let Some(metadata) = glance(&self.value, ["metadata"])
        {
            let mut object = Object::new();
            object.insert("metadata", metadata);
            value::set_revision(&mut object, self.revision);
            return Ok(object);
        }
        registry.decode_value(entry, &self.key, &self.value, self.revision)
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::request::negotiation::Encoding;

    use super::*;
    use crate::encoding::encode_value;
    use crate::registry::tests::World;

    #[test]
    fn fields_and_labels_are_those_of_the_tree_however_it_is_stored() {
        let world = World::new();
        let (registry, entry) = (&*world.0, &*world.target("", "pods", "").entry);
        let pod = json!({
            "kind": "Pod", "apiVersion": "v1",
            "metadata": {"name": "p", "namespace": "ns", "labels": {"nodeName": "decoy"}},
            "spec": {"nodeName": "node-1", "restartPolicy": "Never", "schedulerName": "other"},
            "status": {"phase": "Running", "podIP": "fd00::1", "podIPs": [{"ip": "fd00::1"}]},
        });
        let tree = pod.as_object().unwrap();
        let known = entry.resource.field_selectors.iter().map(String::as_str);
        for field in known.chain(["metadata.name", "metadata.namespace"]) {
            let expected = fields::value("", "pods", tree, field);
            for encoding in [Encoding::Json, Encoding::Protobuf, Encoding::Cbor] {
                for wanted in [&expected, "decoy", "absent", ""] {
                    let selectable =
                        SelectableFields::new(Bytes::new(), encode_value(&pod, encoding, false), 5);
                    let has = selectable.has(registry, entry, field, wanted).unwrap();
                    assert_eq!(has, wanted == expected, "{field}={wanted} in {encoding:?}");
                    assert_eq!(selectable.labels(registry, entry).unwrap(), object::labels(tree));
                    let needs_tree =
                        encoding != Encoding::Json || !fields::is_plain("", "pods", field);
                    assert_eq!(selectable.object.get().is_some(), needs_tree, "{field}");
                }
            }
        }
    }
}
