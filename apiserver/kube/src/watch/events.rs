//! Encodes changes as watch events.

use bytes::{BufMut, BytesMut};
use mainstay_json::{Value, json};
use mainstay_machinery::codec::protobuf::encode_watch_event;
use mainstay_machinery::codec::{cbor, normalize};
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::negotiation::{Encoding, Representation, Shape};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::value;

use super::event::Event;
use crate::encoding::{
    enclose, enclose_metadata, encode_value, stored_as_protobuf, stored_metadata_message,
};
use crate::registry::Registry;
use crate::registry::catalog::Entry;
use crate::registry::selectable::SelectableFields;
use crate::registry::selection::Selection;
use crate::shape::{IncludeObject, ShapeContext, Subject, shape_object};
use crate::storage::Stored;

/// The annotation of the bookmark that ends the initial events (KEP-3157).
const INITIAL_EVENTS_END: &str = "k8s.io/initial-events-end";

/// Writes the events of one watch.
pub(super) struct EventWriter<'a> {
    pub registry: &'a Registry,
    pub entry: &'a Entry,
    pub selection: &'a Selection,
    pub representation: Representation,
    /// Only the first Table event carries column definitions.
    pub columns_sent: &'a mut bool,
    pub now_unix_seconds: i64,
    pub include: IncludeObject,
}

impl EventWriter<'_> {
    /// Writes the event for a change, if it matches this watch.
    pub(super) fn event(&mut self, event: &Event, out: &mut BytesMut) -> Result<(), ApiError> {
        let Some((kind, selectable)) = event.classify(self.selection, self.registry)? else {
            return Ok(());
        };
        let Representation { encoding, shape, .. } = self.representation;
        // Table rows are not shared, because ages and columns differ between watches.
        if matches!(shape, Shape::Table(_)) {
            let object = selectable.object(self.registry, self.entry)?;
            self.tree(kind, object.clone(), out);
            return Ok(());
        }
        let bytes = event.written(kind, (encoding, shape), || {
            // With room for the kind of event and the revision.
            let mut bytes = BytesMut::with_capacity(selectable.value.len() + 80);
            if !self.splice(kind, &selectable.value, event.revision, &mut bytes) {
                let object = selectable.for_shape(self.registry, self.entry, shape)?;
                self.tree(kind, object, &mut bytes);
            }
            Ok(bytes.freeze())
        })?;
        out.put_slice(&bytes);
        Ok(())
    }

    /// Writes an initial event.
    pub(super) fn initial(&mut self, stored: &Stored, out: &mut BytesMut) -> Result<(), ApiError> {
        const KIND: &str = "ADDED";
        let Representation { encoding, shape, .. } = self.representation;
        if (encoding, shape) == (Encoding::Protobuf, Shape::Object)
            && let Some(message) = self.registry.message(self.entry, stored)
        {
            put_frame(&encode_watch_event(KIND, &enclose(self.entry, &message)), out);
        } else if !self.splice(KIND, &stored.value, stored.revision, out) {
            self.tree(
                KIND,
                SelectableFields::of(stored).for_shape(self.registry, self.entry, shape)?,
                out,
            );
        }
        Ok(())
    }

    /// Writes an event from the stored bytes without decoding, if the representation allows it.
    fn splice(&self, kind: &str, bytes: &[u8], revision: i64, out: &mut BytesMut) -> bool {
        let Some(splice) = &self.entry.splice else { return false };
        let mut framed = |object: Vec<u8>| put_frame(&encode_watch_event(kind, &object), out);
        match (self.representation.shape, self.representation.encoding) {
            (Shape::Object, Encoding::Json) => {}
            (Shape::Object, Encoding::Protobuf) => {
                return stored_as_protobuf(self.entry, bytes, revision).map(framed).is_some();
            }
            (Shape::PartialMetadata(version), Encoding::Protobuf) => {
                let message = stored_metadata_message(self.entry, bytes, revision);
                return message
                    .map(|message| framed(enclose_metadata(version.group_version(), &message)))
                    .is_some();
            }
            _ => return false,
        }
        let start = out.len();
        begin(kind, out);
        if splice.write(bytes, revision, true, out) {
            out.put_slice(b"}\n");
            return true;
        }
        out.truncate(start);
        false
    }

    /// A bookmark: everything up to `revision` has been sent.
    pub(super) fn bookmark(
        &mut self,
        revision: i64,
        ends_initial_events: bool,
        out: &mut BytesMut,
    ) {
        let mut metadata = json!({"resourceVersion": revision.to_string()});
        if ends_initial_events {
            metadata["annotations"] = json!({INITIAL_EVENTS_END: "true"});
        }
        let row = &self.entry.resource;
        let mut object = json!({
            "kind": row.kind, "apiVersion": self.entry.api_version, "metadata": metadata,
        });
        if self.representation.shape == Shape::Object && self.entry.custom.is_none() {
            normalize(self.registry.catalog.schema, row.type_id, &mut object);
        }
        self.tree("BOOKMARK", into_object(object), out);
    }

    fn tree(&mut self, kind: &str, object: Object, out: &mut BytesMut) {
        let context = ShapeContext {
            entry: self.entry,
            subject: Subject::of(self.entry),
            now_unix_seconds: self.now_unix_seconds,
            with_columns: !*self.columns_sent,
            include: self.include,
        };
        let shaped = shape_object(&context, object, self.representation.shape);
        *self.columns_sent = true;
        write_event(kind, shaped, self.representation.encoding, out);
    }
}

/// Writes the ERROR event that ends a watch.
pub(super) fn write_error(error: &ApiError, encoding: Encoding, out: &mut BytesMut) {
    write_event("ERROR", into_object(error.to_value()), encoding, out);
}

fn write_event(kind: &str, object: Object, encoding: Encoding, out: &mut BytesMut) {
    if encoding == Encoding::Protobuf {
        let object = encode_value(&Value::Object(object), encoding, false);
        return put_frame(&encode_watch_event(kind, &object), out);
    }
    if encoding == Encoding::Cbor {
        let object = encode_value(&Value::Object(object), encoding, false);
        return out.put_slice(&cbor::encode_watch_event(kind, &object));
    }
    let mut json = Vec::new();
    value::write_json(&object, &mut json);
    begin(kind, out);
    out.put_slice(&json);
    out.put_slice(b"}\n");
}

/// Protobuf events are prefixed with their length.
fn put_frame(event: &[u8], out: &mut BytesMut) {
    let length = u32::try_from(event.len()).expect("an object is far smaller than 4 GiB");
    out.put_u32(length);
    out.put_slice(event);
}

fn begin(kind: &str, out: &mut BytesMut) {
    out.put_slice(b"{\"type\":\"");
    out.put_slice(kind.as_bytes());
    out.put_slice(b"\",\"object\":");
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::request::negotiation::MetaVersion;

    use super::*;
    use crate::registry::tests::World;
    use crate::storage::Change;

    #[test]
    fn events_in_protobuf_stand_behind_their_length() {
        let mut out = BytesMut::new();
        let status = ApiError::expired("too old");
        write_error(&status, Encoding::Protobuf, &mut out);
        write_error(&status, Encoding::Protobuf, &mut out);
        let length = u32::from_be_bytes(out[..4].try_into().unwrap()) as usize;
        assert_eq!(out.len(), 2 * (4 + length));
        let (first, second) = (&out[4..4 + length], &out[8 + length..]);
        assert_eq!(first, second);
        // Field 1 is the type, field 2 the object: bytes with the prefix of every object.
        assert_eq!(&first[..7], b"\x0a\x05ERROR");
        assert!(first.windows(4).any(|bytes| bytes == b"k8s\0"));
    }

    #[test]
    fn events_in_json_are_lines() {
        let mut out = BytesMut::new();
        write_error(&ApiError::expired("too old"), Encoding::Json, &mut out);
        assert!(out.starts_with(b"{\"type\":\"ERROR\",\"object\":{\"kind\":\"Status\""));
        assert!(out.ends_with(b"}\n"));
    }

    #[test]
    fn each_form_of_one_event_is_what_its_tree_gives() {
        let world = World::new();
        let (registry, (target, stored)) = (&*world.0, world.stored_map("m"));
        let Stored { key, value, revision, .. } = stored.clone();
        let event = Event::new(Change { key, revision, value: Some(value), previous: None });
        for shape in [Shape::Object, Shape::PartialMetadata(MetaVersion::V1)] {
            for encoding in [Encoding::Protobuf, Encoding::Json] {
                let mut writer = EventWriter {
                    registry,
                    entry: &target.entry,
                    selection: &Selection::new(&target, &Default::default()).unwrap(),
                    representation: Representation { encoding, shape, pretty: false },
                    columns_sent: &mut false,
                    now_unix_seconds: 0,
                    include: IncludeObject::Metadata,
                };
                let [mut tree, mut initial, mut change] = <[BytesMut; 3]>::default();
                writer.tree("ADDED", registry.decode(&target.entry, &stored).unwrap(), &mut tree);
                writer.initial(&stored, &mut initial).unwrap();
                writer.event(&event, &mut change).unwrap();
                // In JSON the order of members may differ.
                let read =
                    |bytes: BytesMut| serde_json::from_slice::<Value>(&bytes).map_err(|_| bytes);
                let [tree, initial, change] = [tree, initial, change].map(read);
                assert_eq!((&initial, &change), (&tree, &tree), "{shape:?} {encoding:?}");
            }
        }
    }
}
