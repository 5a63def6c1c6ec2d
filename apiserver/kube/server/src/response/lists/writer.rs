//! Streams a list at the client's pacer, holding only its beginning or one chunk.
//!
//! The beginning is encoded before the response starts, so an undecodable object there still gives
//! a `Status`. A later failure aborts the body. Protobuf starts with its length and CBOR with the
//! number of items, so the rest is read twice at the same revision: to measure it and to write it.
//! A list whose [segments](crate::response::segments) fit into their cache is encoded only once.

use std::collections::VecDeque;
use std::sync::Arc;
use std::vec;

use bytes::{Bytes, BytesMut};
use futures_util::stream;
use http::HeaderValue;
use http::header::{CONTENT_ENCODING, VARY};
use mainstay_discovery::limits::LIST_CHUNK_BYTES;
use mainstay_json::Value;
use mainstay_kube_base::limits::LIST_DECODED_AT_ONCE;
use mainstay_kube_base::storage::PageItem;
use mainstay_machinery::codec::protobuf::ListEncoder;
use mainstay_machinery::request::negotiation::Encoding;
use mainstay_machinery::status::ApiError;
use mainstay_net::client_memory::ReservedBytes;
use mainstay_net::{BoxError, BoxedBody};
use mainstay_request::{Section, Unmetered};
use mainstay_runtime::pacer::{Pacer, pace};

use super::Style;
use super::items::Items;
use crate::limits::{
    COPIED_ON_CORE_BYTES_MAX, GZIP_MIN_BYTES, LIST_AHEAD_BYTES, LIST_SHARED_BYTES,
};
use crate::reader::list::ListReader;
use crate::response::{self, GzipStream, HttpResponse};

/// A typical item's overhead beyond its stored bytes.
const ITEM_BYTES: usize = 64;

/// Turns what a reader gives into parts of about [`LIST_CHUNK_BYTES`].
pub(super) struct ListWriter {
    items: Items,
    chunks: ListReader,
    /// The messages that a protobuf list was measured by. They precede `rest`.
    messages: VecDeque<Arc<[u8]>>,
    /// The templates of the first items of `rest`.
    templates: VecDeque<Arc<[u8]>>,
    /// Accounts for the templates, or for the messages that were made for this list.
    reserved: ReservedBytes,
    /// What is left of the objects that were read last.
    rest: vec::IntoIter<PageItem>,
    written_bytes: usize,
}

impl ListWriter {
    pub(super) fn new(items: Items, chunks: ListReader) -> ListWriter {
        let (messages, templates, rest) = Default::default();
        ListWriter {
            items,
            chunks,
            messages,
            templates,
            reserved: ReservedBytes::connection(),
            rest,
            written_bytes: 0,
        }
    }

    /// The list with this `metadata`.
    pub(super) async fn response(mut self, metadata: Value) -> Result<HttpResponse, ApiError> {
        let style = self.items.style;
        if let Some(segments) = self.items.shared(&self.chunks).await {
            let size = match self.items.encoding() {
                Encoding::Protobuf => segments.plain_bytes(),
                _ => segments.objects(),
            };
            let gzip = style.gzip && segments.plain_bytes() >= GZIP_MIN_BYTES;
            let parts = segments.between(self.items.envelope(metadata, size).await?, gzip);
            let body = BoxedBody::stream(stream::iter(parts.map(Ok)));
            return Ok(with_body(body, Style { gzip, ..style }));
        }
        let size = match self.items.encoding() {
            Encoding::Protobuf => Some(self.read_messages().await? + self.size_to_come().await?),
            Encoding::Cbor => Some(self.size_to_come().await?),
            Encoding::Json | Encoding::Yaml => None,
        };
        let mut ahead = self.beginning().await?;
        let [head, tail] =
            self.items.envelope(metadata, size.unwrap_or(self.items.written_size)).await?;
        ahead.push_front(head);
        if self.written_bytes < GZIP_MIN_BYTES {
            self.check_size(size)?;
            ahead.push_back(tail);
            return Ok(whole(Vec::from(ahead).concat().into(), style).await);
        }
        let mut reserved = ReservedBytes::connection();
        reserved.set(ahead.iter().map(Bytes::len).sum());
        let gzip = style.gzip.then(GzipStream::new);
        let sending = Sending { writer: self, ahead, reserved, size, tail: Some(tail), gzip };
        let parts = stream::try_unfold(Box::new(sending), async |mut sending| {
            Ok(sending.next().await?.map(|part| (part, sending)))
        });
        Ok(with_body(BoxedBody::stream(parts), style))
    }

    /// Encodes the beginning: all items, if they are shorter than [`GZIP_MIN_BYTES`].
    async fn beginning(&mut self) -> Result<VecDeque<Bytes>, ApiError> {
        self.has_more().await?;
        let cannot_fail = self.items.encoding() == Encoding::Protobuf
            || self.rest.as_slice().iter().all(|stored| self.items.is_copied(stored))
            || self.read_templates().await?;
        let target_bytes = if cannot_fail { GZIP_MIN_BYTES } else { LIST_AHEAD_BYTES };
        let mut parts = VecDeque::new();
        while self.written_bytes < target_bytes && self.has_more().await? {
            parts.push_back(self.next_part().await?);
        }
        Ok(parts)
    }

    /// Takes the templates of the first chunk, and returns whether all of them fit. They are much
    /// smaller than its items, which can then be rendered while they are sent.
    async fn read_templates(&mut self) -> Result<bool, ApiError> {
        if !self.items.have_templates() {
            return Ok(false);
        }
        let mut bytes = 0;
        let mut pacer = Pacer::default();
        for stored in self.rest.as_slice() {
            let template = self.items.compute(&mut pacer, stored, Items::template).await?;
            if template.len() > COPIED_ON_CORE_BYTES_MAX {
                return Ok(false);
            }
            bytes += template.len();
            self.reserved.set(bytes);
            self.templates.push_back(template);
            if bytes >= LIST_AHEAD_BYTES {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Takes the first messages of a protobuf list, and returns the length of their items. It takes
    /// more of those that are cached, and all if they cannot be read again.
    async fn read_messages(&mut self) -> Result<usize, ApiError> {
        let mut bytes = 0;
        let mut made_bytes = 0;
        let is_repeatable = self.items.are_repeatable();
        while self.has_more_objects().await? {
            let mut pacer = Pacer::default();
            for stored in self.rest.by_ref() {
                let (message, is_cached) =
                    self.items.compute(&mut pacer, &stored, Items::message).await?;
                bytes += ListEncoder::item_bytes(&message);
                if !is_cached {
                    made_bytes += message.len();
                    self.reserved.set(made_bytes);
                }
                self.messages.push_back(message);
                if is_repeatable && (made_bytes >= LIST_AHEAD_BYTES || bytes >= LIST_SHARED_BYTES) {
                    return Ok(bytes);
                }
            }
        }
        Ok(bytes)
    }

    /// The size of the items of `rest` and of those that are not read yet.
    async fn size_to_come(&self) -> Result<usize, ApiError> {
        let mut chunks = self.chunks.clone();
        let mut size = 0;
        let mut next = Some(self.rest.as_slice().to_vec());
        while let Some(chunk) = next {
            let mut pacer = Pacer::default();
            for stored in &chunk {
                size += self.items.compute(&mut pacer, stored, Items::size_of).await?;
            }
            next = chunks.next_chunk().await?;
        }
        Ok(size)
    }

    /// Checks the size that was announced against that of all items. An external etcd that was
    /// restored from a backup reuses revisions.
    fn check_size(&self, size: Option<usize>) -> Result<(), ApiError> {
        if size.is_some_and(|size| size != self.items.written_size) {
            return Err(ApiError::internal(
                "the list's length differs from the one that was computed",
            ));
        }
        Ok(())
    }

    async fn has_more(&mut self) -> Result<bool, ApiError> {
        Ok(!self.messages.is_empty() || self.has_more_objects().await?)
    }

    async fn has_more_objects(&mut self) -> Result<bool, ApiError> {
        if self.rest.len() == 0 {
            self.rest = self.chunks.next_chunk().await?.unwrap_or_default().into_iter();
        }
        Ok(self.rest.len() > 0)
    }

    /// The likely lengths of the items that were read.
    fn lengths(&self) -> impl Iterator<Item = usize> {
        let messages = self.messages.iter().map(|message| message.len());
        let values = self.rest.as_slice().iter().map(PageItem::value_length);
        messages.chain(values).map(|bytes| bytes + ITEM_BYTES)
    }

    /// At least one item, of those that were read.
    async fn next_part(&mut self) -> Result<Bytes, ApiError> {
        let needed = self
            .lengths()
            .try_fold(0, |sum, bytes| Some(sum + bytes).filter(|sum| *sum <= LIST_CHUNK_BYTES));
        let mut out = BytesMut::with_capacity(needed.unwrap_or(LIST_CHUNK_BYTES));
        let mut is_full = false;
        while !is_full {
            pace().await;
            let start = out.len();
            let mut end = start;
            let written = Section::attempt(|| {
                for _ in 0..LIST_DECODED_AT_ONCE {
                    self.write_next(&mut out)?;
                    end = out.len();
                    // Stay within the capacity: growing would copy the buffer and fault in new pages.
                    is_full =
                        self.lengths().next().is_none_or(|next| end + next > LIST_CHUNK_BYTES);
                    if is_full {
                        break;
                    }
                }
                Ok::<(), ApiError>(())
            });
            out.truncate(end);
            if written.transpose()?.is_none() && end == start {
                let stored = self.rest.next().expect("only an object is interrupted");
                Box::pin(self.items.write_elsewhere(&stored.load(), &mut out)).await?;
                break;
            }
        }
        self.written_bytes += out.len();
        Ok(trimmed(out))
    }

    /// If this is interrupted, the item is still the next one.
    fn write_next(&mut self, out: &mut BytesMut) -> Result<(), ApiError> {
        if self.messages.is_empty() && self.templates.is_empty() {
            self.items.write(&self.rest.as_slice()[0].load(), out)?;
            self.rest.next();
            return Ok(());
        }
        let _only_copies = Unmetered::begin();
        if let Some(message) = self.messages.pop_front() {
            self.items.write_message(&message, out);
        } else if let Some((template, stored)) = self.templates.pop_front().zip(self.rest.next()) {
            self.items.render(&template, &stored.load(), out);
        }
        if self.messages.is_empty() && self.templates.is_empty() {
            self.reserved.set(0);
        }
        Ok(())
    }
}

/// Shrinks a mostly empty buffer. Only its length is accounted, and a table row is far shorter than
/// its object.
fn trimmed(part: BytesMut) -> Bytes {
    if part.len() < part.capacity() / 2 { Bytes::copy_from_slice(&part) } else { part.freeze() }
}

/// A list whose response has started.
struct Sending {
    writer: ListWriter,
    ahead: VecDeque<Bytes>,
    /// Accounts for the memory of `ahead`.
    reserved: ReservedBytes,
    /// The size of all items, if it was announced to the client.
    size: Option<usize>,
    tail: Option<Bytes>,
    gzip: Option<GzipStream>,
}

impl Sending {
    async fn next(&mut self) -> Result<Option<Bytes>, BoxError> {
        while let Some(plain) = self.next_plain().await.map_err(|error| error.to_string())? {
            let Some(gzip) = &mut self.gzip else { return Ok(Some(plain)) };
            pace().await;
            let compressed = gzip.push(&plain);
            if !compressed.is_empty() {
                return Ok(Some(compressed));
            }
        }
        Ok(self.gzip.take().map(|mut gzip| gzip.finish()))
    }

    async fn next_plain(&mut self) -> Result<Option<Bytes>, ApiError> {
        if self.ahead.is_empty() && self.writer.has_more().await? {
            let part = self.writer.next_part().await?;
            if self.gzip.is_none() || part.len() <= LIST_CHUNK_BYTES {
                return Ok(Some(part));
            }
            self.reserved.set(part.len());
            self.ahead.push_back(part);
        }
        // A slice of time compresses one chunk. The memory of a long part is freed with its last chunk.
        if let Some(part) = self.ahead.front_mut()
            && self.gzip.is_some()
            && part.len() > LIST_CHUNK_BYTES
        {
            return Ok(Some(part.split_to(LIST_CHUNK_BYTES)));
        }
        if let Some(part) = self.ahead.pop_front() {
            self.reserved.set(self.ahead.iter().map(Bytes::len).sum());
            return Ok(Some(part));
        }
        self.writer.check_size(self.size)?;
        Ok(self.tail.take())
    }
}

/// Responds with a fully encoded list.
pub(super) async fn whole(list: Bytes, style: Style) -> HttpResponse {
    if !style.gzip || list.len() < GZIP_MIN_BYTES {
        return with_body(BoxedBody::full(list), Style { gzip: false, ..style });
    }
    let mut gzip = GzipStream::new();
    let mut parts = Vec::new();
    for chunk in list.chunks(LIST_CHUNK_BYTES) {
        pace().await;
        parts.push(gzip.push(chunk));
    }
    parts.push(gzip.finish());
    with_body(BoxedBody::full(parts.concat()), style)
}

fn with_body(body: BoxedBody, style: Style) -> HttpResponse {
    let mut response = response::streamed(style.representation.encoding.content_type(), body);
    if style.gzip {
        response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        response.headers_mut().insert(VARY, HeaderValue::from_static("Accept-Encoding"));
    }
    response
}
