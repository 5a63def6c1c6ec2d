//! Streams a list at the client's pace, holding only its beginning or one chunk.
//!
//! The beginning is encoded before the response starts, so an undecodable object there still gives
//! a `Status`. A later failure aborts the body. Protobuf starts with its length, so the rest is
//! read twice at the same revision: to measure it and to write it.

use std::collections::VecDeque;
use std::vec;

use bytes::{Bytes, BytesMut};
use futures_util::stream;
use http::HeaderValue;
use http::header::{CONTENT_ENCODING, VARY};
use mainstay_json::Value;
use mainstay_machinery::limits::{
    GZIP_MIN_BYTES, LIST_AHEAD_BYTES, LIST_CHUNK_BYTES, LIST_DECODED_AT_ONCE,
};
use mainstay_machinery::status::ApiError;
use mainstay_net::held::Held;
use mainstay_net::{BoxError, BoxedBody};

use super::Style;
use super::items::Items;
use crate::registry::Registry;
use crate::registry::list::ListReader;
use crate::response;
use crate::response::{GzipStream, HttpResponse};
use crate::storage::Stored;

/// A typical item's overhead beyond its stored bytes.
const ITEM_BYTES: usize = 64;

/// Turns what a reader gives into parts of about [`LIST_CHUNK_BYTES`].
pub(super) struct ListWriter {
    items: Items,
    reader: ListReader,
    /// What is left of the objects that were read last.
    rest: vec::IntoIter<Stored>,
    written_bytes: usize,
}

impl ListWriter {
    pub(super) fn new(items: Items, reader: ListReader) -> ListWriter {
        ListWriter { items, reader, rest: Vec::new().into_iter(), written_bytes: 0 }
    }

    /// The list with this `metadata`.
    pub(super) async fn response(mut self, metadata: Value) -> Result<HttpResponse, ApiError> {
        let style = self.items.style;
        let mut ahead = self.beginning().await?;
        let length = match self.items.has_length() {
            true => Some(self.written_bytes + self.bytes_to_come().await?),
            false => None,
        };
        let [head, tail] = self.items.around(metadata, length.unwrap_or(self.written_bytes));
        ahead.push_front(head);
        if self.written_bytes < GZIP_MIN_BYTES {
            ahead.push_back(tail);
            return Ok(whole(&self.items.registry, Vec::from(ahead).concat().into(), style).await);
        }
        let mut held = Held::connection();
        held.set(ahead.iter().map(Bytes::len).sum());
        let gzip = style.gzip.then(GzipStream::new);
        let sending = Sending { writer: self, ahead, held, length, tail: Some(tail), gzip };
        let parts = stream::try_unfold(Box::new(sending), async |mut sending| {
            Ok(sending.next().await?.map(|part| (part, sending)))
        });
        Ok(with_body(BoxedBody::stream(parts), style))
    }

    /// Encodes the beginning: all items, if they are shorter than [`GZIP_MIN_BYTES`].
    async fn beginning(&mut self) -> Result<VecDeque<Bytes>, ApiError> {
        self.has_more().await?;
        let target_bytes = if self.items.has_length() && !self.items.are_repeatable() {
            usize::MAX
        } else if self.rest.as_slice().iter().all(|stored| self.items.is_copied(stored)) {
            GZIP_MIN_BYTES
        } else {
            LIST_AHEAD_BYTES
        };
        let mut parts = VecDeque::new();
        while self.written_bytes < target_bytes && self.has_more().await? {
            parts.push_back(self.next_part().await?);
        }
        Ok(parts)
    }

    async fn bytes_to_come(&self) -> Result<usize, ApiError> {
        let (mut reader, mut bytes) = (self.reader.clone(), 0);
        let mut next = Some(self.rest.as_slice().to_vec());
        while let Some(chunk) = next {
            for part in chunk.chunks(LIST_DECODED_AT_ONCE) {
                let _slice = self.items.registry.slices.turn().await;
                for stored in part {
                    bytes += self.items.bytes_of(stored)?;
                }
            }
            next = reader.next_chunk().await?;
        }
        Ok(bytes)
    }

    async fn has_more(&mut self) -> Result<bool, ApiError> {
        if self.rest.len() == 0 {
            self.rest = self.reader.next_chunk().await?.unwrap_or_default().into_iter();
        }
        Ok(self.rest.len() > 0)
    }

    /// At least one item, of those that were read.
    async fn next_part(&mut self) -> Result<Bytes, ApiError> {
        let room = |stored: &Stored| stored.value.len() + ITEM_BYTES;
        let needed: usize = self.rest.as_slice().iter().map(room).sum();
        let mut out = BytesMut::with_capacity(needed.min(LIST_CHUNK_BYTES));
        // Stay within the capacity: growing would copy the buffer and fault in new pages.
        let is_full = |out: &BytesMut, rest: &[Stored]| {
            rest.first().is_none_or(|next| out.len() + room(next) > LIST_CHUNK_BYTES)
        };
        let registry = self.items.registry.clone();
        loop {
            let _slice = registry.slices.turn().await;
            for _ in 0..LIST_DECODED_AT_ONCE {
                let stored = self.rest.next().expect("a part is full when nothing is left");
                self.items.write(&stored, &mut out)?;
                if is_full(&out, self.rest.as_slice()) {
                    self.written_bytes += out.len();
                    return Ok(trimmed(out));
                }
            }
        }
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
    held: Held,
    /// The total item length announced to the client, if any.
    length: Option<usize>,
    tail: Option<Bytes>,
    gzip: Option<GzipStream>,
}

impl Sending {
    async fn next(&mut self) -> Result<Option<Bytes>, BoxError> {
        while let Some(plain) = self.next_plain().await.map_err(|error| error.to_string())? {
            let Some(gzip) = &mut self.gzip else { return Ok(Some(plain)) };
            let _slice = self.writer.items.registry.slices.turn().await;
            let compressed = gzip.push(&plain);
            if !compressed.is_empty() {
                return Ok(Some(compressed));
            }
        }
        Ok(self.gzip.take().map(|mut gzip| gzip.finish()))
    }

    async fn next_plain(&mut self) -> Result<Option<Bytes>, ApiError> {
        if let Some(part) = self.ahead.pop_front() {
            self.held.set(self.held.bytes() - part.len());
            return Ok(Some(part));
        }
        if self.writer.has_more().await? {
            return self.writer.next_part().await.map(Some);
        }
        // An external etcd that was restored from a backup reuses revisions.
        if self.length.is_some_and(|length| length != self.writer.written_bytes) {
            self.writer.items.registry.kept.lengths.clear();
            return Err(ApiError::internal("the list has another length than was counted"));
        }
        Ok(self.tail.take())
    }
}

/// Responds with a fully encoded list.
pub(super) async fn whole(registry: &Registry, list: Bytes, style: Style) -> HttpResponse {
    if !style.gzip || list.len() < GZIP_MIN_BYTES {
        return with_body(BoxedBody::full(list), Style { gzip: false, ..style });
    }
    let (mut gzip, mut parts) = (GzipStream::new(), Vec::new());
    for chunk in list.chunks(LIST_CHUNK_BYTES) {
        let _slice = registry.slices.turn().await;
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
