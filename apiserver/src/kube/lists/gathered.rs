//! Lists that are complete before they are sent: in protobuf, whose length comes first, as tables, and of
//! metadata. Each item is encoded as soon as it is read, so that only bytes pile up.

use bytes::Bytes;
use futures_util::stream;
use http::header::{CONTENT_ENCODING, VARY};
use http::{HeaderValue, StatusCode};
use mainstay_json::Value;

use super::{Style, context, list_metadata};
use crate::kube::answer::{self, Answer, GzipStream};
use crate::kube::encoding::{ProtobufList, encode_value, stored_metadata_message};
use crate::kube::limits::{GZIP_MIN_BYTES, LIST_CHUNK_BYTES, LIST_DECODED_AT_ONCE};
use crate::kube::object::Object;
use crate::kube::registry::Registry;
use crate::kube::registry::catalog::Entry;
use crate::kube::registry::list::{ListHead, ListReader};
use crate::kube::registry::seen::Seen;
use crate::kube::request::negotiation::{Encoding, Representation, Shape};
use crate::kube::shape::{ShapeContext, row, shape_list, shape_object};
use crate::kube::status::ApiError;
use crate::kube::storage::{Stored, value};
use crate::kube::table;
use crate::net::BoxedBody;

/// Answers with the objects that were read already, and those that `reader` has left.
pub(super) async fn list(
    registry: &Registry,
    entry: &Entry,
    (head, read): (ListHead, Vec<Stored>),
    mut reader: ListReader,
    Style { representation, include, gzip, now }: Style,
) -> Result<Answer, ApiError> {
    let mut list = Gathered::new(context(entry, include, now), representation);
    let mut next = Some(read);
    while let Some(chunk) = next {
        for part in chunk.chunks(LIST_DECODED_AT_ONCE) {
            let _slice = registry.slices.turn().await;
            part.iter().try_for_each(|stored| list.push(registry, stored))?;
        }
        next = reader.next_chunk().await?;
    }
    let mut parts = list.finish(registry, list_metadata(&head)).await;
    let compresses = gzip && parts.iter().map(Bytes::len).sum::<usize>() >= GZIP_MIN_BYTES;
    if compresses {
        parts = vec![compressed(registry, parts).await];
    }
    let mut answer = match <[Bytes; 1]>::try_from(parts) {
        Ok([whole]) => answer::encoded(StatusCode::OK, whole, representation.encoding),
        Err(parts) => {
            let body = BoxedBody::stream(stream::iter(parts.into_iter().map(Ok)));
            answer::streamed(representation.encoding.content_type(), body)
        }
    };
    if gzip {
        answer.headers_mut().append(VARY, HeaderValue::from_static("Accept-Encoding"));
    }
    if compresses {
        answer.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    Ok(answer)
}

async fn compressed(registry: &Registry, parts: Vec<Bytes>) -> Bytes {
    let (mut gzip, mut out) = (GzipStream::new(), Vec::new());
    for part in parts {
        for chunk in part.chunks(LIST_CHUNK_BYTES) {
            let _slice = registry.slices.turn().await;
            out.push(gzip.push(chunk));
        }
    }
    out.push(gzip.finish());
    out.concat().into()
}

struct Gathered<'a> {
    context: ShapeContext<'a>,
    representation: Representation,
    items: Items,
}

enum Items {
    Protobuf(ProtobufList),
    /// With commas between them.
    Json(Vec<u8>),
    /// For what is seldom asked: YAML, CBOR, indented JSON, and tables that have to be sorted.
    Trees(Vec<Object>),
}

impl<'a> Gathered<'a> {
    fn new(context: ShapeContext<'a>, representation: Representation) -> Gathered<'a> {
        let row = &context.entry.resource;
        let is_plain = !representation.pretty && !table::has_own_order(&row.group, &row.plural);
        let items = match (representation.encoding, representation.shape) {
            (Encoding::Protobuf, Shape::Object) => Items::Protobuf(ProtobufList::new(row)),
            (Encoding::Protobuf, Shape::PartialMetadata(version)) => {
                Items::Protobuf(ProtobufList::of_metadata(version.group_version()))
            }
            (Encoding::Json, Shape::Table(_) | Shape::PartialMetadata(_)) if is_plain => {
                Items::Json(Vec::new())
            }
            _ => Items::Trees(Vec::new()),
        };
        Gathered { context, representation, items }
    }

    fn push(&mut self, registry: &Registry, stored: &Stored) -> Result<(), ApiError> {
        let (context, shape) = (&self.context, self.representation.shape);
        let message = || match shape {
            Shape::Object => registry.message(context.entry, stored),
            _ => stored_metadata_message(context.entry, &stored.value, stored.revision)
                .map(Bytes::from),
        };
        if let Items::Protobuf(list) = &mut self.items
            && let Some(message) = message()
        {
            list.push_message(&message);
            return Ok(());
        }
        let object = Seen::of(stored).for_shape(registry, context.entry, shape)?;
        match &mut self.items {
            Items::Protobuf(list) => list.push(shape_object(context, object, shape)),
            Items::Json(out) => {
                if !out.is_empty() {
                    out.push(b',');
                }
                match shape {
                    Shape::Table(version) => row(context, version, object).write(out),
                    _ => Value::Object(shape_object(context, object, shape)).write(out),
                }
            }
            Items::Trees(objects) => objects.push(object),
        }
        Ok(())
    }

    /// The whole list, in parts.
    async fn finish(self, registry: &Registry, metadata: Value) -> Vec<Bytes> {
        let Representation { encoding, shape, pretty } = self.representation;
        let objects = match self.items {
            Items::Protobuf(list) => return list.finish(&metadata),
            Items::Json(items) if !items.is_empty() => {
                let name = if matches!(shape, Shape::Table(_)) { "rows" } else { "items" };
                let empty = shape_list(&self.context, metadata, Vec::new(), shape);
                return vec![filled(empty, name, &items)];
            }
            Items::Json(_) => Vec::new(),
            Items::Trees(objects) => objects,
        };
        let _slice = registry.slices.turn().await;
        let list = shape_list(&self.context, metadata, objects, shape);
        vec![encode_value(&Value::Object(list), encoding, pretty)]
    }
}

/// The JSON of a list whose last member is `name`, with these items.
fn filled(mut list: Object, name: &str, items: &[u8]) -> Bytes {
    list.remove(name);
    let mut head = Vec::new();
    value::write_json(&list, &mut head);
    assert_eq!(head.pop(), Some(b'}'));
    [&head[..], b",\"", name.as_bytes(), b"\":[", items, b"]}\n"].concat().into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::kube::registry::tests::{World, done, later};
    use crate::kube::request::negotiation::MetaVersion;
    use crate::kube::shape::IncludeObject;

    #[test]
    fn item_by_item_gives_the_bytes_of_the_whole_tree() {
        let world = World::new();
        let (registry, entry) = (&*world.0, &*world.target("", "configmaps", "").entry);
        let all = ["a", "b", "deprecated.daemonset.template.generation"]
            .map(|name| world.stored_map(name).1);
        let is_direct = |one: &Stored| stored_metadata_message(entry, &one.value, 1).is_some();
        assert_eq!(all.each_ref().map(is_direct), [true, true, false]);
        let context = || context(entry, IncludeObject::Metadata, later(5));
        let metadata = || json!({"resourceVersion": "9", "continue": "on"});
        for (encoding, shape) in [
            (Encoding::Json, Shape::Table(MetaVersion::V1)),
            (Encoding::Json, Shape::PartialMetadata(MetaVersion::V1)),
            (Encoding::Protobuf, Shape::PartialMetadata(MetaVersion::V1)),
            (Encoding::Protobuf, Shape::Object),
        ] {
            for some in [&all[..0], &all[..1], &all] {
                let mut list =
                    Gathered::new(context(), Representation { encoding, shape, pretty: false });
                assert!(!matches!(list.items, Items::Trees(_)));
                some.iter().for_each(|stored| list.push(registry, stored).unwrap());
                let objects = some.iter().map(|stored| registry.decode(entry, stored).unwrap());
                let tree =
                    Value::Object(shape_list(&context(), metadata(), objects.collect(), shape));
                let bytes = Bytes::from(done(list.finish(registry, metadata())).concat());
                assert_eq!(bytes, encode_value(&tree, encoding, false), "{encoding:?} {shape:?}");
            }
        }
    }
}
