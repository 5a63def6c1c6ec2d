//! Responses that carry objects: one object, a bounded list, or a list of any length that is
//! streamed as it is read.

mod items;
#[cfg(test)]
mod tests;
mod writer;

use std::rc::Rc;

use bytes::{BufMut, Bytes, BytesMut};
use http::StatusCode;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::encoding;
use mainstay_kube_base::storage::cache::encodings::Version;
use mainstay_kube_base::storage::{PageItem, Stored};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::negotiation::{Encoding, Representation, Shape};
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;
use mainstay_request::Section;
use mainstay_resources::changes::SHARD_INFO_IN_ALL_LISTS;

use self::items::Items;
use self::writer::ListWriter;
use super::shape::{IncludeObject, ShapeContext, Subject, shape_list, shape_object};
use crate::reader::ObjectReader;
use crate::reader::list::{ListHead, ListReader};
use crate::reader::selectable::SelectableFields;
use crate::registry::delete::Deleted;
use crate::registry::update::Saved;
use crate::response::{self, HttpResponse};

/// How a list is written.
#[derive(Clone, Copy)]
pub struct Style {
    pub representation: Representation,
    pub include: IncludeObject,
    /// The client accepts gzip.
    pub gzip: bool,
    pub now: Now,
}

fn context(entry: &Entry, include: IncludeObject, now: Now) -> ShapeContext<'_> {
    ShapeContext {
        entry,
        subject: Subject::of(entry),
        now_unix_seconds: now.unix_seconds(),
        with_columns: true,
        include,
    }
}

/// A `Scale` of an object.
pub(crate) fn scale(
    entry: &Entry,
    scale: Object,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> HttpResponse {
    let context = ShapeContext { subject: Subject::SCALE, ..context(entry, include, now) };
    let shaped = shape_object(&context, scale, representation.shape);
    response::document(StatusCode::OK, &Value::Object(shaped), representation)
}

/// One object.
pub fn one(
    entry: &Entry,
    code: StatusCode,
    object: Object,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> HttpResponse {
    let shaped = shape_object(&context(entry, include, now), object, representation.shape);
    response::document(code, &Value::Object(shaped), representation)
}

/// One stored object.
pub fn stored(
    reader: &ObjectReader,
    entry: &Entry,
    stored: &Stored,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> Result<HttpResponse, ApiError> {
    let message = || reader.message(entry, stored);
    if let Some(bytes) = encode_without_decoding(entry, stored, representation, message) {
        return Ok(response::encoded(StatusCode::OK, bytes, representation.encoding));
    }
    let object = reader.decode(entry, stored)?;
    Ok(one(entry, StatusCode::OK, object, representation, include, now))
}

/// One object that was just written.
pub(crate) fn saved(
    reader: &ObjectReader,
    entry: &Entry,
    saved: Saved,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> HttpResponse {
    let code = if saved.created { StatusCode::CREATED } else { StatusCode::OK };
    if let Some(stored) = &saved.stored {
        let message = || reader.message_of_write(entry, Version::of(stored));
        if let Some(bytes) = encode_without_decoding(entry, stored, representation, message) {
            reader.remember(entry, stored, saved.object);
            return response::encoded(code, bytes, representation.encoding);
        }
    }
    one(entry, code, saved.object, representation, include, now)
}

/// Encodes the object of a deletion from the `record` that it left, if the representation allows it.
pub(crate) fn encode_deleted(
    reader: &ObjectReader,
    entry: &Entry,
    deleted: &Deleted,
    record: &Stored,
    representation: Representation,
) -> Option<Bytes> {
    let message = || match deleted {
        // Watches send the same message.
        Deleted::Marked(_) => reader.message_of_write(entry, Version::of(record)),
        Deleted::Gone(_) => {
            encoding::stored_message(entry, &record.value, record.revision).map(Bytes::from)
        }
    };
    encode_without_decoding(entry, record, representation, message)
}

/// Encodes straight from the stored bytes, if the representation allows it.
fn encode_without_decoding(
    entry: &Entry,
    stored: &Stored,
    representation: Representation,
    message: impl FnOnce() -> Option<Bytes>,
) -> Option<Bytes> {
    if representation.shape != Shape::Object || representation.pretty {
        return None;
    }
    if representation.encoding == Encoding::Protobuf {
        return message().map(|message| encoding::enclose(entry, &message).into());
    }
    let splice = entry.splice.as_ref().filter(|_| representation.encoding == Encoding::Json)?;
    let mut out = BytesMut::new();
    splice.write(&stored.value, stored.revision, true, &mut out).then(|| {
        out.put_u8(b'\n');
        out.freeze()
    })
}

/// A list of objects that are not stored.
pub(crate) fn unstored(
    entry: &Entry,
    objects: Vec<Object>,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> HttpResponse {
    let context = context(entry, include, now);
    let list = shape_list(&context, json!({}), objects, representation.shape);
    response::document(StatusCode::OK, &Value::Object(list), representation)
}

/// Serves a list request.
pub async fn collection(
    reader: Rc<ObjectReader>,
    target: Target,
    options: ListOptions,
    style: Style,
) -> Result<HttpResponse, ApiError> {
    let entry = target.entry.clone();
    let mut chunks = ListReader::start(reader.clone(), target, options).await?;
    let head = chunks.head().await?;
    from_reader(&reader, &entry, &head, chunks, style).await
}

/// Responds with the items of a list whose head has been read.
pub(crate) async fn from_reader(
    reader: &Rc<ObjectReader>,
    entry: &Rc<Entry>,
    head: &ListHead,
    chunks: ListReader,
    style: Style,
) -> Result<HttpResponse, ApiError> {
    let mut metadata = list_metadata(head);
    if let Some(shard) = chunks.shard()
        && has_shard_info(entry, style.representation.shape)
    {
        metadata["shardInfo"] = json!({"selector": shard.to_string()});
    }
    match Items::of(reader, entry, style) {
        Some(items) => ListWriter::new(items, chunks).response(metadata).await,
        None => {
            let list = from_trees(reader, entry, metadata, chunks, style).await?;
            Ok(writer::whole(list, style).await)
        }
    }
}

/// Builds a whole list in memory, for a table that is sorted by another order than that of the
/// keys.
async fn from_trees(
    reader: &ObjectReader,
    entry: &Entry,
    metadata: Value,
    mut chunks: ListReader,
    Style { representation, include, now, .. }: Style,
) -> Result<Bytes, ApiError> {
    let Representation { encoding, shape, pretty } = representation;
    let mut objects = Vec::new();
    while let Some(chunk) = chunks.next_chunk().await? {
        objects.extend(chunk);
    }
    let objects = std::sync::Arc::new(objects);
    let encode = move |reader: &ObjectReader, entry: &Entry| {
        let tree =
            |item: &PageItem| SelectableFields::of(&item.load()).for_shape(reader, entry, shape);
        let trees = objects.iter().map(tree).collect::<Result<_, _>>()?;
        let list = shape_list(&context(entry, include, now), metadata.clone(), trees, shape);
        Ok(encoding::encode_value(&Value::Object(list), encoding, pretty))
    };
    match Section::attempt(|| encode(reader, entry)) {
        Some(result) => result,
        None => reader.in_background(entry, move |reader, entry| encode(reader, entry)).await,
    }
}

/// Whether a sharded list in this shape repeats its selector.
fn has_shard_info(entry: &Entry, shape: Shape) -> bool {
    match shape {
        Shape::Table(_) => false,
        Shape::Object if entry.custom.is_none() => true,
        _ => entry.features.includes(SHARD_INFO_IN_ALL_LISTS),
    }
}

fn list_metadata(head: &ListHead) -> Value {
    let mut metadata = json!({"resourceVersion": head.revision.to_string()});
    if let Some(token) = &head.continue_token {
        metadata["continue"] = token.as_str().into();
    }
    if let Some(remaining) = head.remaining {
        metadata["remainingItemCount"] = remaining.into();
    }
    metadata
}
