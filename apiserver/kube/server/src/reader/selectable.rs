//! The labels and fields that selectors match on. They are read from the stored text where
//! possible, because decoding costs several times as much.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use mainstay_json::parser::{glance, may_mention};
use mainstay_json::{Text, Value};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::storage::cache::encodings::Version;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::negotiation::Shape;
use mainstay_machinery::status::ApiError;
use mainstay_machinery::value;
use mainstay_request::{Lock, LockGuard};
use mainstay_resources::fields;

use super::ObjectReader;
use crate::limits::FIELD_VALUE_SEARCHES;

const SEPARATOR: u8 = 0xff;

/// A stored object whose labels and fields are read lazily and cached. All readers must use
/// entries of the same resource, version and definition.
#[derive(Debug)]
pub struct SelectableFields {
    key: Bytes,
    pub value: Bytes,
    revision: i64,
    labels: OnceLock<Value>,
    /// By name. A resource has few selectable fields.
    fields: Lock<Vec<(Text, Text)>>,
    /// How often the text was searched for a value.
    searches: AtomicUsize,
    object: OnceLock<Object>,
}

impl SelectableFields {
    /// `revision` becomes the object's resourceVersion.
    pub(crate) fn new(key: Bytes, value: Bytes, revision: i64) -> SelectableFields {
        let (labels, fields, searches, object) = Default::default();
        SelectableFields { key, value, revision, labels, fields, searches, object }
    }

    pub(crate) fn of(stored: &Stored) -> SelectableFields {
        SelectableFields::new(stored.key.clone(), stored.value.clone(), stored.revision)
    }

    pub(crate) fn version(&self) -> Version<'_> {
        Version { key: &self.key, value: &self.value, revision: self.revision }
    }

    /// Its labels, if it has any.
    pub(crate) fn labels(
        &self,
        reader: &ObjectReader,
        entry: &Entry,
    ) -> Result<Option<&Object>, ApiError> {
        if let Some(known) = self.labels.get() {
            return Ok(known.as_object());
        }
        let labels = match glance(&self.value, ["metadata", "labels"]) {
            Some(labels) => labels,
            None => object::labels(self.object(reader, entry)?)
                .cloned()
                .map_or(Value::Null, Value::Object),
        };
        Ok(self.labels.get_or_init(|| labels).as_object())
    }

    /// A field as selectors compare it.
    pub(crate) fn field_text(
        &self,
        reader: &ObjectReader,
        entry: &Entry,
        field: &str,
    ) -> Result<Text, ApiError> {
        if let Some((_, text)) = self.known_fields().iter().find(|(name, _)| name == field) {
            return Ok(text.clone());
        }
        let glanced =
            self.is_in_stored_text(entry, field).then(|| glance(&self.value, field.split('.')));
        let text = match glanced.flatten() {
            Some(value) => fields::text(Some(&value)),
            None => entry.kind.field_value(self.object(reader, entry)?, field),
        };
        let text = Text::from(text);
        self.known_fields().push((field.into(), text.clone()));
        Ok(text)
    }

    /// Keeps the fields of an imported object for all cores, and returns their size. They are in the order
    /// of the resource's selectors, and separated by a byte that UTF-8 lacks.
    pub(super) fn keep_fields(&self, reader: &ObjectReader, entry: &Entry) -> Option<usize> {
        let names = &entry.resource.field_selectors;
        let versions = reader.storage.versions().filter(|_| !names.is_empty())?;
        if let Some(kept) = versions.fields(&entry.api_version, self.version()) {
            return Some(kept.len());
        }
        let object = self.object(reader, entry).ok()?;
        let texts = names.iter().map(|name| entry.kind.field_value(object, name).into_bytes());
        let kept = texts.collect::<Vec<_>>().join(&SEPARATOR);
        versions.put_fields(&entry.api_version, self.version(), &kept);
        Some(kept.len())
    }

    /// Takes a field from those that were [kept](Self::keep_fields), if any. They are found by revision, so
    /// this is not for a previous value that has the revision of its change.
    pub(super) fn load_kept(&self, reader: &ObjectReader, entry: &Entry, field: &str) {
        if let Some(versions) = reader.storage.versions()
            && let Some(kept) = versions.fields(&entry.api_version, self.version())
            && self.known_fields().iter().all(|(name, _)| name != field)
            && let Some(index) = entry.resource.field_selectors.iter().position(|one| one == field)
            && let Some(Ok(text)) =
                kept.split(|byte| *byte == SEPARATOR).nth(index).map(str::from_utf8)
        {
            self.known_fields().push((field.into(), text.into()));
        }
    }

    fn known_fields(&self) -> LockGuard<'_, Vec<(Text, Text)>> {
        self.fields.lock()
    }

    /// Whether the [field](SelectableFields::field_text) equals `expected`.
    pub fn has(
        &self,
        reader: &ObjectReader,
        entry: &Entry,
        field: &str,
        expected: &str,
    ) -> Result<bool, ApiError> {
        let is_unread = self.known_fields().is_empty();
        if is_unread
            && self.is_in_stored_text(entry, field)
            && self.searches.fetch_add(1, Ordering::Relaxed) < FIELD_VALUE_SEARCHES
            && !may_mention(&self.value, expected)
        {
            return Ok(false);
        }
        Ok(self.field_text(reader, entry, field)? == expected)
    }

    /// Whether the stored text has the field as clients see it.
    fn is_in_stored_text(&self, entry: &Entry, field: &str) -> bool {
        match field {
            // In every version.
            "metadata.name" | "metadata.namespace" | "metadata.uid" => self.value.starts_with(b"{"),
            _ => entry.serves_as_stored(&self.value) && entry.kind.is_plain_field(field),
        }
    }

    /// The whole object.
    pub fn object(&self, reader: &ObjectReader, entry: &Entry) -> Result<&Object, ApiError> {
        if let Some(known) = self.object.get() {
            return Ok(known);
        }
        let object = reader.decode_value(entry, &self.key, &self.value, self.revision)?;
        Ok(self.object.get_or_init(|| object))
    }

    /// Decodes as much of the object as `shape` needs, without caching it.
    pub(crate) fn for_shape(
        &self,
        reader: &ObjectReader,
        entry: &Entry,
        shape: Shape,
    ) -> Result<Object, ApiError> {
        if let Some(known) = self.object.get() {
            return Ok(known.clone());
        }
        if matches!(shape, Shape::PartialMetadata(_))
            && entry.serves_as_stored(&self.value)
            && let Some(metadata) = glance(&self.value, ["metadata"])
        {
            let mut object = Object::new();
            object.insert("metadata", metadata);
            value::set_revision(&mut object, self.revision);
            return Ok(object);
        }
        reader.decode_value(entry, &self.key, &self.value, self.revision)
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::request::negotiation::Encoding;

    use super::*;
    use crate::registry::tests::World;
    use mainstay_kube_base::encoding::encode_value;

    #[test]
    fn fields_and_labels_are_those_of_the_tree_however_it_is_stored() {
        let world = World::new();
        let reader = &*world.0.reader;
        let entry = &*world.target("", "pods", "").entry;
        let pod = json!({
            "kind": "Pod", "apiVersion": "v1",
            "metadata": {"name": "p", "namespace": "ns", "uid": "u", "labels": {"nodeName": "decoy"}},
            "spec": {"nodeName": "node-1", "restartPolicy": "Never", "schedulerName": "other"},
            "status": {"phase": "Running", "podIP": "fd00::1", "podIPs": [{"ip": "fd00::1"}]},
        });
        let tree = pod.as_object().unwrap();
        let known = entry.resource.field_selectors.iter().map(String::as_str);
        for field in known.chain(["metadata.name", "metadata.namespace", "metadata.uid"]) {
            let expected = entry.kind.field_value(tree, field);
            for encoding in [Encoding::Json, Encoding::Protobuf, Encoding::Cbor] {
                for wanted in [&expected, "decoy", "absent", ""] {
                    let selectable =
                        SelectableFields::new(Bytes::new(), encode_value(&pod, encoding, false), 5);
                    let has = selectable.has(reader, entry, field, wanted).unwrap();
                    assert_eq!(has, wanted == expected, "{field}={wanted} in {encoding:?}");
                    assert_eq!(selectable.labels(reader, entry).unwrap(), object::labels(tree));
                    let needs_tree =
                        encoding != Encoding::Json || !entry.kind.is_plain_field(field);
                    assert_eq!(selectable.object.get().is_some(), needs_tree, "{field}");
                }
            }
        }
    }
}
