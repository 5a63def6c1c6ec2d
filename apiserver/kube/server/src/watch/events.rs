//! Encodes changes as watch events.

use std::sync::Arc;
use std::vec;

use bytes::{BufMut, Bytes};
use mainstay_json::{Value, copy, json};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::encoding::encode_value;
use mainstay_kube_base::storage::cache::encodings::Version;
use mainstay_kube_base::storage::{PageItem, Stored};
use mainstay_machinery::codec::protobuf::{encode_watch_event, put_watch_frame};
use mainstay_machinery::codec::{cbor, normalize};
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::negotiation::{Encoding, Representation, Shape};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::value;
use mainstay_request::Section;

use super::event::{Event, Format};
use crate::metrics::watch_cache::{self, ENCODINGS};
use crate::reader::ObjectReader;
use crate::reader::selectable::SelectableFields;
use crate::reader::selection::Selector;
use crate::response::encodings::{CachedEncoding, CachingEncoder, shape_code};
use crate::response::shape::{IncludeObject, ShapeContext, Subject, shape_object};

/// The bytes of an event beyond its object, for most kinds.
const EVENT_BYTES: usize = 96;

/// The annotation of the bookmark that ends the initial events (KEP-3157).
const INITIAL_EVENTS_END: &str = "k8s.io/initial-events-end";

/// Writes the events of one watch.
pub(super) struct EventWriter<'a> {
    pub reader: &'a ObjectReader,
    pub entry: &'a Entry,
    pub selector: &'a Arc<Selector>,
    pub representation: Representation,
    /// Only the first Table event carries column definitions.
    pub columns_sent: bool,
    pub now_unix_seconds: i64,
    pub include: IncludeObject,
}

impl<'a> EventWriter<'a> {
    /// Writes events as all watches in this format send them.
    pub(super) fn shared(
        selector: &'a Arc<Selector>,
        (encoding, shape): Format,
        entry: &'a Entry,
        reader: &'a ObjectReader,
    ) -> EventWriter<'a> {
        let representation = Representation { encoding, shape, pretty: false };
        // The other fields matter only to tables.
        let columns_sent = false;
        let now_unix_seconds = 0;
        let include = IncludeObject::default();
        EventWriter {
            reader,
            entry,
            selector,
            representation,
            columns_sent,
            now_unix_seconds,
            include,
        }
    }

    /// The event for a change, if it matches this watch. A wide one is made on another thread, unless it
    /// is only copied.
    pub(super) async fn event(&mut self, event: &Arc<Event>) -> Result<Option<Bytes>, ApiError> {
        let is_copied = || {
            self.representation == Representation::default()
                && self.selector.selects_all()
                && event.is_served_as_stored(self.entry)
        };
        if (!event.is_large || is_copied())
            && let Some(result) = Section::attempt(|| self.event_at_once(event))
        {
            return result;
        }
        let event = event.clone();
        Box::pin(self.elsewhere(move |writer| writer.event_at_once(&event))).await
    }

    /// Calls `work` with a copy of this writer, on another thread.
    async fn elsewhere<T: Send + 'static>(
        &mut self,
        work: impl FnOnce(&mut EventWriter<'_>) -> Result<T, ApiError> + Clone + Send + 'static,
    ) -> Result<T, ApiError> {
        let EventWriter { representation, columns_sent, now_unix_seconds, include, .. } = *self;
        let selector = self.selector.clone();
        let writing = self.reader.in_background(self.entry, move |reader, entry| {
            let selector = &selector;
            let mut writer = EventWriter {
                reader,
                entry,
                selector,
                representation,
                columns_sent,
                now_unix_seconds,
                include,
            };
            Ok((work(&mut writer), writer.columns_sent))
        });
        let result;
        (result, self.columns_sent) = writing.await?;
        result
    }

    /// Like [`event`](Self::event), on this thread.
    pub(super) fn event_at_once(&mut self, event: &Event) -> Result<Option<Bytes>, ApiError> {
        let reader = self.reader;
        let entry = self.entry;
        let Some((kind, object)) = event.classify(self.selector, entry, reader)? else {
            return Ok(None);
        };
        let Representation { encoding, shape, .. } = self.representation;
        // Table rows are not shared, because ages and columns differ between watches.
        let is_shared = !matches!(shape, Shape::Table(_));
        let mut encode = || {
            watch_cache::count(&ENCODINGS, entry, 1);
            let has_defaults = entry.custom.as_ref().is_some_and(|custom| custom.has_defaults);
            if !has_defaults && (!is_shared || !entry.serves_as_stored(&object.value)) {
                // The event keeps the tree for the other formats.
                object.object(reader, entry)?;
            }
            // A deletion has the previous value with a revision that is not its own.
            let encoder = self.message_encoding().map(|variant| match kind {
                "DELETED" => CachingEncoder::uncached(variant),
                _ => CachingEncoder::of_write(reader, entry, variant),
            });
            let mut out = Vec::new();
            self.write(kind, object, encoder, &mut out)?;
            Ok(Bytes::from(out))
        };
        if is_shared {
            event.written(kind, (encoding, shape), reader.parent_core().is_some(), encode)
        } else {
            encode()
        }
        .map(Some)
    }

    /// Writes initial events until `out` has `bytes`.
    pub(super) async fn initial(
        &mut self,
        objects: &mut vec::IntoIter<PageItem>,
        bytes: usize,
        out: &mut Vec<u8>,
    ) -> Result<(), ApiError> {
        let encoder = self
            .message_encoding()
            .map(|variant| CachingEncoder::new(self.reader, self.entry, variant));
        while out.len() < bytes
            && let Some(Stored { key, value, revision, .. }) =
                objects.next().map(PageItem::into_stored)
        {
            let object = SelectableFields::new(key, value, revision);
            let start = out.len();
            if Section::attempt(|| self.write("ADDED", &object, encoder, out))
                .transpose()?
                .is_none()
            {
                out.truncate(start);
                let key = Bytes::copy_from_slice(object.version().key);
                let value = object.value.clone();
                // The event may be too long to be copied on a core.
                let before = Bytes::from(std::mem::take(out));
                let writing = self.elsewhere(move |writer| {
                    let object = SelectableFields::new(key, value, revision);
                    let mut out = before.to_vec();
                    writer.write("ADDED", &object, encoder, &mut out).map(|()| out)
                });
                *out = Box::pin(writing).await?;
            }
        }
        Ok(())
    }

    /// The encoding that the events of a protobuf watch enclose.
    fn message_encoding(&self) -> Option<CachedEncoding> {
        let Representation { encoding, shape, .. } = self.representation;
        CachedEncoding::message_of(shape).filter(|_| encoding == Encoding::Protobuf)
    }

    fn write(
        &mut self,
        kind: &str,
        object: &SelectableFields,
        messages: Option<CachingEncoder>,
        out: &mut Vec<u8>,
    ) -> Result<(), ApiError> {
        let reader = self.reader;
        let entry = self.entry;
        let shape = self.representation.shape;
        if let Some(messages) = messages {
            let message = match messages.cached(reader, object.version()) {
                Some(message) => message,
                None => messages.make(reader, entry, object)?,
            };
            let type_meta = match shape {
                Shape::PartialMetadata(version) => {
                    [version.group_version(), "PartialObjectMetadata"]
                }
                _ => [entry.api_version.as_str(), entry.resource.kind.as_str()],
            };
            put_watch_frame(kind, type_meta, &message, out);
        } else if !self.splice(kind, object.version(), out) {
            self.tree(kind, object.for_shape(reader, entry, shape)?, out);
        }
        Ok(())
    }

    /// Writes a JSON event from the stored bytes without decoding, if the representation allows it.
    fn splice(&self, kind: &str, version: Version<'_>, out: &mut Vec<u8>) -> bool {
        let Representation { encoding, shape, .. } = self.representation;
        let is_plain = (encoding, shape) == (Encoding::Json, Shape::Object);
        let Some(splice) = self.entry.splice.as_ref().filter(|_| is_plain) else { return false };
        if splice.rest(version.value).is_none() {
            return false;
        }
        out.reserve(version.value.len() + EVENT_BYTES);
        begin(kind, out);
        splice.append(version.value, version.revision, true, out);
        out.put_slice(b"}\n");
        true
    }

    /// A bookmark: everything up to `revision` has been sent. Idle watches send nothing else, so one
    /// is cached for each number of digits, which are then overwritten.
    pub(super) fn bookmark(&mut self, revision: i64, ends_initial_events: bool) -> Bytes {
        let Representation { encoding, shape, .. } = self.representation;
        let digits = revision.to_string();
        if matches!(shape, Shape::Table(_)) {
            return self.encode_bookmark(&digits, ends_initial_events).into();
        }
        let cache = &self.reader.cache.encodings;
        let variant = ("bookmark", encoding as u8, shape_code(shape), ends_initial_events);
        let id = cache.id(self.entry, variant);
        let version = Version { key: &digits.len().to_ne_bytes(), value: b"", revision: 0 };
        // The offset of the digits, and the event.
        let cached = cache.get(id, version).unwrap_or_else(|| {
            let [one, other] = ["1", "2"].map(|digit| {
                self.encode_bookmark(&digit.repeat(digits.len()), ends_initial_events)
            });
            let offset = one.iter().zip(&other).take_while(|(one, other)| one == other).count();
            let made = Arc::<[u8]>::from([&offset.to_ne_bytes()[..], &one].concat());
            cache.put(id, version, made.clone());
            made
        });
        let (offset, event) = cached.split_first_chunk().expect("it begins with the offset");
        let mut event = event.to_vec();
        event[usize::from_ne_bytes(*offset)..][..digits.len()].copy_from_slice(digits.as_bytes());
        event.into()
    }

    fn encode_bookmark(&mut self, revision: &str, ends_initial_events: bool) -> Vec<u8> {
        let mut metadata = json!({"resourceVersion": revision});
        if ends_initial_events {
            metadata["annotations"] = json!({INITIAL_EVENTS_END: "true"});
        }
        let row = &self.entry.resource;
        let mut object = json!({
            "kind": row.kind, "apiVersion": self.entry.api_version, "metadata": metadata,
        });
        if self.representation.shape == Shape::Object && self.entry.custom.is_none() {
            normalize(self.reader.catalog.schema, row.type_id, &mut object);
        }
        let mut out = Vec::new();
        self.tree("BOOKMARK", into_object(object), &mut out);
        out
    }

    fn tree(&mut self, kind: &str, object: Object, out: &mut Vec<u8>) {
        let context = ShapeContext {
            entry: self.entry,
            subject: Subject::of(self.entry),
            now_unix_seconds: self.now_unix_seconds,
            with_columns: !self.columns_sent,
            include: self.include,
        };
        let shaped = shape_object(&context, object, self.representation.shape);
        write_event(kind, shaped, self.representation.encoding, out);
        self.columns_sent = true;
    }
}

/// One event stays the bytes that all watches share.
pub(super) fn joined(mut events: Vec<Bytes>) -> Bytes {
    if events.len() == 1 {
        return events.swap_remove(0);
    }
    let mut out = Vec::with_capacity(events.iter().map(Bytes::len).sum());
    mainstay_request::step();
    for piece in events.iter().flat_map(|event| copy::pieces(event)) {
        out.extend_from_slice(piece);
    }
    out.into()
}

/// Writes the ERROR event that ends a watch.
pub(super) fn write_error(error: &ApiError, encoding: Encoding, out: &mut Vec<u8>) {
    write_event("ERROR", into_object(error.to_value()), encoding, out);
}

fn write_event(kind: &str, object: Object, encoding: Encoding, out: &mut Vec<u8>) {
    if encoding == Encoding::Protobuf {
        let object = encode_value(&Value::Object(object), encoding, false);
        return put_frame(&encode_watch_event(kind, &object), out);
    }
    if encoding == Encoding::Cbor {
        let object = encode_value(&Value::Object(object), encoding, false);
        return out.put_slice(&cbor::encode_watch_event(kind, &object));
    }
    begin(kind, out);
    value::write_json(&object, out);
    out.put_slice(b"}\n");
}

/// Protobuf events are prefixed with their length.
fn put_frame(event: &[u8], out: &mut Vec<u8>) {
    let length = u32::try_from(event.len()).expect("an object is far smaller than 4 GiB");
    out.put_u32(length);
    out.put_slice(event);
}

fn begin(kind: &str, out: &mut Vec<u8>) {
    out.put_slice(b"{\"type\":\"");
    out.put_slice(kind.as_bytes());
    out.put_slice(b"\",\"object\":");
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::request::negotiation::MetaVersion;

    use super::*;
    use crate::reader::selection::Selection;
    use crate::registry::tests::World;
    use mainstay_kube_base::storage::Change;
    use mainstay_test_support::wait::done;

    #[test]
    fn events_in_protobuf_stand_behind_their_length() {
        let mut out = Vec::new();
        let status = ApiError::expired("too old");
        write_error(&status, Encoding::Protobuf, &mut out);
        write_error(&status, Encoding::Protobuf, &mut out);
        let length = u32::from_be_bytes(out[..4].try_into().unwrap()) as usize;
        assert_eq!(out.len(), 2 * (4 + length));
        let first = &out[4..4 + length];
        let second = &out[8 + length..];
        assert_eq!(first, second);
        // Field 1 is the type, field 2 the object: bytes with the prefix of every object.
        assert_eq!(&first[..7], b"\x0a\x05ERROR");
        assert!(first.windows(4).any(|bytes| bytes == b"k8s\0"));
    }

    #[test]
    fn events_in_json_are_lines() {
        let mut out = Vec::new();
        write_error(&ApiError::expired("too old"), Encoding::Json, &mut out);
        assert!(out.starts_with(b"{\"type\":\"ERROR\",\"object\":{\"kind\":\"Status\""));
        assert!(out.ends_with(b"}\n"));
    }

    #[test]
    fn each_form_of_one_event_is_what_its_tree_gives() {
        let world = World::new();
        let reader = &*world.0.reader;
        let (target, stored) = world.stored_map("m");
        let Stored { key, value, revision, .. } = stored.clone();
        let event = Event::new(Change { key, revision, value: Some(value), previous: None });
        for shape in [Shape::Object, Shape::PartialMetadata(MetaVersion::V1)] {
            for encoding in [Encoding::Protobuf, Encoding::Json, Encoding::Cbor] {
                let mut writer = EventWriter {
                    reader,
                    entry: &target.entry,
                    selector: &Selection::new(&target, &Default::default()).unwrap().selector,
                    representation: Representation { encoding, shape, pretty: false },
                    columns_sent: false,
                    now_unix_seconds: 0,
                    include: IncludeObject::Metadata,
                };
                let [mut tree, mut initial] = <[Vec<u8>; 2]>::default();
                writer.tree("ADDED", reader.decode(&target.entry, &stored).unwrap(), &mut tree);
                done(writer.initial(&mut vec![stored.clone().into()].into_iter(), 1, &mut initial))
                    .unwrap();
                let change = writer.event_at_once(&event).unwrap().unwrap().to_vec();
                for revision in [7, 8, 9, 1234, 9876, 9877, i64::MAX] {
                    let is_end = revision % 2 == 1;
                    let expected = writer.encode_bookmark(&revision.to_string(), is_end);
                    assert_eq!(
                        writer.bookmark(revision, is_end),
                        expected,
                        "{shape:?} {encoding:?}"
                    );
                }
                // In JSON the order of members may differ.
                let read =
                    |bytes: Vec<u8>| serde_json::from_slice::<Value>(&bytes).map_err(|_| bytes);
                let [tree, initial, change] = [tree, initial, change].map(read);
                assert_eq!((&initial, &change), (&tree, &tree), "{shape:?} {encoding:?}");
            }
        }
    }
}
