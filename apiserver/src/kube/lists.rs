//! Objects as answers: one, a bounded list, or a list of any length that is written while it is
//! read, so that it never lies in memory as a whole.

mod gathered;

use std::rc::Rc;
use std::vec;

use bytes::{BufMut, Bytes, BytesMut};
use futures_util::stream::{self, Stream};
use http::StatusCode;
use http::header::{CONTENT_ENCODING, VARY};
use mainstay_json::{Value, json};

use super::answer::{self, Answer, GzipStream};
use super::encoding;
use super::limits::{GZIP_MIN_BYTES, LIST_CHUNK_BYTES, LIST_CHUNK_RECORDS};
use super::object::Object;
use super::registry::catalog::Entry;
use super::registry::context::Now;
use super::registry::list::{ListHead, ListReader};
use super::registry::update::Saved;
use super::registry::{Registry, Target};
use super::request::negotiation::{Encoding, Representation, Shape};
use super::request::options::ListOptions;
use super::shape::{IncludeObject, ShapeContext, Subject, shape_list, shape_object};
use super::status::ApiError;
use super::storage::Stored;
use super::storage::value;
use crate::net::{BoxError, BoxedBody};

/// How a list is written.
#[derive(Clone, Copy)]
pub struct Style {
    pub representation: Representation,
    pub include: IncludeObject,
    /// The client takes gzip.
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
pub fn scale(
    entry: &Entry,
    scale: Object,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> Answer {
    let context = ShapeContext { subject: Subject::SCALE, ..context(entry, include, now) };
    let shaped = shape_object(&context, scale, representation.shape);
    answer::document(StatusCode::OK, &Value::Object(shaped), representation)
}

/// One object.
pub fn one(
    entry: &Entry,
    code: StatusCode,
    object: Object,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> Answer {
    let shaped = shape_object(&context(entry, include, now), object, representation.shape);
    answer::document(code, &Value::Object(shaped), representation)
}

/// One object as it lies in storage.
pub fn stored(
    registry: &Registry,
    entry: &Entry,
    stored: &Stored,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> Result<Answer, ApiError> {
    let message = || registry.message(entry, stored);
    if let Some(bytes) = as_it_lies(entry, stored, representation, message) {
        return Ok(answer::encoded(StatusCode::OK, bytes, representation.encoding));
    }
    let object = registry.decode(entry, stored)?;
    Ok(one(entry, StatusCode::OK, object, representation, include, now))
}

/// One object that was just written.
pub fn saved(
    registry: &Registry,
    entry: &Entry,
    saved: Saved,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> Answer {
    let code = if saved.created { StatusCode::CREATED } else { StatusCode::OK };
    if let Some(stored) = &saved.stored {
        let message = || encoding::stored_message(entry, &stored.value, stored.revision);
        let message = || message().map(Bytes::from);
        if let Some(bytes) = as_it_lies(entry, stored, representation, message) {
            registry.remember(entry, stored, saved.object);
            return answer::encoded(code, bytes, representation.encoding);
        }
    }
    one(entry, code, saved.object, representation, include, now)
}

/// The stored bytes with their revision, or the message made of them, where they are what the client wants.
fn as_it_lies(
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

/// The list of what a deletecollection deleted.
pub fn deleted(
    entry: &Entry,
    objects: Vec<Object>,
    revision: i64,
    representation: Representation,
    now: Now,
) -> Answer {
    let context = context(entry, IncludeObject::default(), now);
    let metadata = json!({"resourceVersion": revision.to_string()});
    let list = shape_list(&context, metadata, objects, representation.shape);
    answer::document(StatusCode::OK, &Value::Object(list), representation)
}

/// A list of objects that are not stored.
pub fn unstored(
    entry: &Entry,
    objects: Vec<Object>,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> Answer {
    let context = context(entry, include, now);
    let list = shape_list(&context, json!({}), objects, representation.shape);
    answer::document(StatusCode::OK, &Value::Object(list), representation)
}

/// Answers a list request.
pub async fn list(
    registry: Rc<Registry>,
    target: Target,
    options: ListOptions,
    style: Style,
) -> Result<Answer, ApiError> {
    let limited = options.limit > 0;
    let entry = target.entry.clone();
    let mut reader = ListReader::open(registry.clone(), target, options).await?;
    let page = match limited {
        true => reader.read_limited().await?,
        false => (ListHead::whole(&reader), Vec::new()),
    };
    match style.representation {
        Representation { shape: Shape::Object, encoding: Encoding::Json, pretty: false } => {
            json_list(registry, entry, page, reader, style).await
        }
        _ => gathered::list(&registry, &entry, page, reader, style).await,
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

/// Bytes that an object takes in a list beside those that are stored, at most.
const ITEM_BYTES: usize = 64;

/// A list that is being written.
struct ListWriter {
    registry: Rc<Registry>,
    entry: Rc<Entry>,
    reader: ListReader,
    /// What is left of the objects that were read last.
    rest: vec::IntoIter<Stored>,
    gzip: Option<GzipStream>,
    any_items: bool,
    /// The beginning, until it was sent.
    prefix: Option<String>,
    /// Bytes that are made room for at once: a short list needs little.
    room: usize,
    ended: bool,
}

/// Writes the objects that were read already, then those that `reader` has left.
async fn json_list(
    registry: Rc<Registry>,
    entry: Rc<Entry>,
    (head, items): (ListHead, Vec<Stored>),
    reader: ListReader,
    style: Style,
) -> Result<Answer, ApiError> {
    // What a streamed answer holds is not counted against its client, so it may hold no more than a chunk.
    // And it can't be a `Status` any more, should an object that has to be decoded turn out to be none.
    let is_ready = |stored: &Stored| entry.serves_as_stored(&stored.value);
    let streams = items.len() <= LIST_CHUNK_RECORDS && items.iter().all(is_ready);
    let mut metadata = list_metadata(&head);
    if entry.custom.is_some() && head.continue_token.is_none() {
        metadata["continue"] = "".into();
    }
    let prefix = format!(
        "{{\"kind\":\"{}List\",\"apiVersion\":\"{}\",\"metadata\":{metadata},\"items\":[",
        entry.resource.kind, entry.api_version,
    );
    let read_bytes: usize = items.iter().map(|stored| stored.value.len()).sum();
    let first_bytes = read_bytes + reader.first_chunk_bytes();
    let large = first_bytes >= GZIP_MIN_BYTES;
    let gzip = (style.gzip && large).then(GzipStream::new);
    let compressed = gzip.is_some();
    let writer = ListWriter {
        registry,
        entry,
        reader,
        rest: items.into_iter(),
        gzip,
        any_items: false,
        prefix: Some(prefix),
        room: (first_bytes + first_bytes / 4 + 1024).min(LIST_CHUNK_BYTES),
        ended: false,
    };
    let body = match streams {
        true => BoxedBody::stream(writer.into_stream()),
        false => BoxedBody::full(writer.into_bytes().await?),
    };
    let mut answer = answer::streamed(Encoding::Json.content_type(), body);
    if compressed {
        answer.headers_mut().insert(CONTENT_ENCODING, http::HeaderValue::from_static("gzip"));
        answer.headers_mut().insert(VARY, http::HeaderValue::from_static("Accept-Encoding"));
    }
    Ok(answer)
}

impl ListWriter {
    async fn into_bytes(mut self) -> Result<Vec<u8>, ApiError> {
        let mut parts = Vec::new();
        while !self.ended {
            parts.push(self.next_bytes().await?);
        }
        Ok(parts.concat())
    }

    fn into_stream(self) -> impl Stream<Item = Result<Bytes, BoxError>> {
        stream::unfold(self, |mut writer| async move {
            loop {
                if writer.ended {
                    return None;
                }
                match writer.next_bytes().await {
                    Ok(bytes) if bytes.is_empty() => {}
                    Ok(bytes) => return Some((Ok(bytes), writer)),
                    Err(error) => {
                        // The answer has begun: all that is left is to break it off.
                        writer.ended = true;
                        return Some((Err(error.to_string().into()), writer));
                    }
                }
            }
        })
    }

    async fn next_bytes(&mut self) -> Result<Bytes, ApiError> {
        let room = std::mem::replace(&mut self.room, LIST_CHUNK_BYTES);
        let mut out = BytesMut::with_capacity(room);
        if let Some(prefix) = self.prefix.take() {
            out.put_slice(prefix.as_bytes());
        }
        let registry = self.registry.clone();
        let mut slice = None;
        while !self.ended {
            // Not a byte more than there is room for: what grows is copied, and cleared by the kernel.
            let next = self.rest.as_slice().first().map_or(0, |next| next.value.len() + ITEM_BYTES);
            if !out.is_empty() && out.len() + next > LIST_CHUNK_BYTES {
                break;
            }
            if slice.is_none() && !self.rest.as_slice().is_empty() {
                slice = Some(registry.slices.turn().await);
            }
            if let Some(stored) = self.rest.next() {
                self.write_item(&stored, &mut out)?;
                continue;
            }
            // Others may work while this one waits for the store.
            slice = None;
            if let Some(chunk) = self.reader.next_chunk().await? {
                self.rest = chunk.into_iter();
            } else {
                out.put_slice(b"]}\n");
                self.ended = true;
            }
        }
        let Some(gzip) = &mut self.gzip else { return Ok(out.freeze()) };
        let _slice = match slice {
            Some(slice) => slice,
            None => registry.slices.turn().await,
        };
        let mut compressed = BytesMut::from(&gzip.push(&out)[..]);
        if self.ended {
            compressed.put_slice(&gzip.finish());
        }
        Ok(compressed.freeze())
    }

    fn write_item(&mut self, stored: &Stored, out: &mut BytesMut) -> Result<(), ApiError> {
        if self.any_items {
            out.put_u8(b',');
        }
        self.any_items = true;
        // Custom objects say what they are in lists, too.
        let typed = self.entry.custom.is_some();
        if let Some(splice) = &self.entry.splice
            && splice.write(&stored.value, stored.revision, typed, out)
        {
            return Ok(());
        }
        let mut object = self.registry.decode(&self.entry, stored)?;
        if !typed {
            object.remove("kind");
            object.remove("apiVersion");
        }
        let mut json = Vec::new();
        value::write_json(&object, &mut json);
        out.put_slice(&json);
        Ok(())
    }
}
