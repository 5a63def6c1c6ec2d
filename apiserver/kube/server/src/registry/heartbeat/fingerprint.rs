//! Recognizes heartbeats by fingerprint. A client always serializes its object the same way. Once
//! one body is found to equal the stored object except for the renewed time, the next body with the
//! same fingerprint need not be parsed.
//!
//! Only a fast hash has checked such a body. So it may be echoed to its sender, but watchers never get it.

use std::borrow::Cow;
use std::ptr;

use bytes::Bytes;
use mainstay_json::node::Node;
use mainstay_kube_base::catalog::HeartbeatFields;
use mainstay_machinery::clock::Now;
use mainstay_machinery::codec::protobuf::heartbeat::{self, Echo, Parts, Sent};
use mainstay_machinery::request::options::parse_version;
use mainstay_machinery::schema::timestamp::{Precision, Timestamp};
use memchr::memmem::Finder;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::difference::text;

const TIME_BYTES: usize = "2006-01-02T15:04:05Z".len();
const MICRO_TIME_BYTES: usize = "2006-01-02T15:04:05.000000Z".len();

/// The offsets of the first digits of the stored timestamps that every heartbeat changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TimeOffsets {
    pub renewed: u16,
    /// In the only entry of `managedFields`.
    pub managed: u16,
}

/// The variable parts of a request body.
pub(super) struct Heartbeat<'a> {
    /// A hash of the writer and of everything except the fields below.
    pub form: u64,
    pub revision: i64,
    revision_text: &'a str,
    renewed: Cow<'a, str>,
    managed: Option<Cow<'a, str>>,
    /// Set for protobuf, where fields are found by number rather than by text search.
    message: Option<Sent<'a>>,
}

impl<'a> Heartbeat<'a> {
    /// Finds the variable parts of a JSON body by text search.
    /// [`is_read_right`](Self::is_read_right) verifies the matches.
    pub(super) fn in_json(
        body: &'a [u8],
        fields: &HeartbeatFields,
        writer: u64,
    ) -> Option<Heartbeat<'a>> {
        let [revision_text, renewed, managed] =
            fields.names.each_ref().map(|name| member(body, name));
        let revision_text = revision_text?;
        let renewed = renewed?;
        let mut parts = [Some(revision_text), Some(renewed), managed];
        parts.sort_unstable_by_key(|part| part.map(str::as_ptr));
        let mut form = writer;
        let mut read = 0;
        for part in parts.into_iter().flatten() {
            let start = part.as_ptr() as usize - body.as_ptr() as usize;
            form = xxh3_64_with_seed(body.get(read..start)?, form);
            read = start + part.len();
        }
        Some(Heartbeat {
            form: xxh3_64_with_seed(&body[read..], form),
            revision: parse_version(revision_text)?,
            revision_text,
            renewed: Cow::Borrowed(renewed),
            managed: managed.map(Cow::Borrowed),
            message: None,
        })
    }

    /// Finds the variable parts of a protobuf body.
    pub(super) fn in_protobuf(
        body: &'a [u8],
        fields: &HeartbeatFields,
        writer: u64,
    ) -> Option<Heartbeat<'a>> {
        let mut form = writer;
        let Parts { revision, renewed, managed, sent } =
            heartbeat::parts(body, fields.numbers, |rest| form = xxh3_64_with_seed(rest, form))?;
        Some(Heartbeat {
            form,
            revision: parse_version(revision)?,
            revision_text: revision,
            renewed: Cow::Owned(renewed),
            managed: managed.map(Cow::Owned),
            message: Some(sent),
        })
    }

    /// Whether the parts found are the right fields of the parsed object.
    pub(super) fn is_read_right(&self, object: &Node<'_>, [field, member]: [&str; 2]) -> bool {
        // Another string may be equal, so JSON parts are compared by address.
        let is_it = |part: &str, found: &str| {
            if self.message.is_some() { part == found } else { ptr::eq(part, found) }
        };
        let Some(metadata) = object.member("metadata") else { return false };
        let renewed = object.member(field).map_or("", |field| text(field, member));
        is_it(self.revision_text, text(metadata, "resourceVersion"))
            && is_it(&self.renewed, renewed)
            && match (metadata.member("managedFields"), &self.managed) {
                (Some(Node::List(entries)), Some(managed)) => {
                    entries.len() == 1 && is_it(managed, text(&entries[0], "time"))
                }
                (None, None) => true,
                _ => false,
            }
    }

    /// The stored object with the new times, or `None` if this heartbeat does not follow the last
    /// one.
    pub(super) fn applied(&self, stored: &[u8], offsets: TimeOffsets, now: &str) -> Option<Bytes> {
        let renewed = text_at(stored, offsets.renewed, MICRO_TIME_BYTES)?;
        let managed = text_at(stored, offsets.managed, TIME_BYTES)?;
        let sent = self.renewed.as_bytes();
        let follows = sent != renewed
            && now.len() == TIME_BYTES
            && self.managed.as_ref().is_none_or(|sent| sent.as_bytes() == managed)
            && Timestamp::parse_written(&self.renewed, Precision::Micros).is_some();
        if !follows {
            return None;
        }
        let mut value = stored.to_vec();
        let renewed = usize::from(offsets.renewed);
        let managed = usize::from(offsets.managed);
        value[renewed..renewed + MICRO_TIME_BYTES].copy_from_slice(sent);
        value[managed..managed + TIME_BYTES].copy_from_slice(now.as_bytes());
        Some(Bytes::from(value))
    }

    /// The protobuf request as it would be stored at `now`, for use as the response.
    pub(super) fn echo(&self, now: Now) -> Option<Echo> {
        self.message.as_ref()?.echo(Timestamp { seconds: now.unix_seconds(), nanos: 0 })
    }
}

/// The string of this length at an offset, if it is enclosed in quotes.
fn text_at(stored: &[u8], offset: u16, length: usize) -> Option<&[u8]> {
    let start = usize::from(offset);
    let quoted = stored.get(start.checked_sub(1)?..start + length + 1)?;
    quoted.strip_prefix(b"\"")?.strip_suffix(b"\"")
}

/// The string after the first occurrence of a name, if it has no escapes.
fn member<'a>(body: &'a [u8], name: &Finder<'_>) -> Option<&'a str> {
    let following = &body[name.find(body)? + name.needle().len()..];
    let text = following.strip_prefix(b" ").unwrap_or(following).strip_prefix(b"\"")?;
    let length = memchr::memchr2(b'"', b'\\', text)?;
    (text[length] == b'"').then(|| str::from_utf8(&text[..length]).ok())?
}
