//! Heartbeats whose form is known. A client writes its object always in the same way: once a body was read
//! and found to say what is stored but for the renewed time, the next one of the same form says so, too,
//! and need not be read.

use std::borrow::Cow;
use std::ptr;

use bytes::Bytes;
use mainstay_json::node::Node;
use mainstay_machinery::clock::Now;
use mainstay_machinery::codec::protobuf::heartbeat;
use mainstay_machinery::codec::protobuf::heartbeat::{Echo, Parts, Sent};
use mainstay_machinery::request::options::parse_version;
use mainstay_machinery::schema::timestamp::{Precision, Timestamp};
use mainstay_machinery::schema::{FieldKind, Schema, TypeId};
use memchr::memmem::Finder;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::difference::text;

const TIME_BYTES: usize = "2006-01-02T15:04:05Z".len();
const MICRO_TIME_BYTES: usize = "2006-01-02T15:04:05.000000Z".len();

/// How the parts that change are found in the heartbeats of a resource.
pub struct Pulse {
    /// In JSON: the names of the revision, of the time that is renewed, and of the one in `managedFields`.
    names: [Finder<'static>; 3],
    /// In protobuf: the numbers of the time that is renewed.
    numbers: [u32; 2],
}

impl Pulse {
    /// `None` unless one member of a structure is all that is `renewed`.
    pub(in crate::registry) fn of(
        schema: &Schema,
        type_id: TypeId,
        renewed: &[[&str; 2]],
    ) -> Option<Pulse> {
        let [[field, member]] = renewed else { return None };
        let holder = schema.type_def(type_id).field(field)?;
        let FieldKind::Struct(id) = holder.kind else { return None };
        let numbers = [holder.protobuf, schema.type_def(id).field(member)?.protobuf];
        let finder = |name| Finder::new(&format!("\"{name}\":")).into_owned();
        Some(Pulse { names: ["resourceVersion", member, "time"].map(finder), numbers })
    }
}

/// Where the times lie in a stored object that change with every heartbeat: their first digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Places {
    pub renewed: u16,
    /// In the only entry of `managedFields`.
    pub managed: u16,
}

/// A body, as far as it is looked at.
pub(super) struct Heartbeat<'a> {
    /// A number for all that is not told below, and for who writes.
    pub form: u64,
    pub revision: i64,
    revision_text: &'a str,
    renewed: Cow<'a, str>,
    managed: Option<Cow<'a, str>>,
    /// Of protobuf, whose parts were found by their numbers and not by what their names look like.
    message: Option<Sent<'a>>,
}

impl<'a> Heartbeat<'a> {
    /// Looks for the parts of a JSON object that change. Whether they are what they look like is for
    /// [`is_read_right`](Self::is_read_right) to say.
    pub(super) fn in_json(body: &'a [u8], pulse: &Pulse, writer: u64) -> Option<Heartbeat<'a>> {
        let [revision_text, renewed, managed] =
            pulse.names.each_ref().map(|name| member(body, name));
        let (revision_text, renewed) = (revision_text?, renewed?);
        let mut parts = [Some(revision_text), Some(renewed), managed];
        parts.sort_unstable_by_key(|part| part.map(str::as_ptr));
        let (mut form, mut read) = (writer, 0);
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

    /// The same for protobuf.
    pub(super) fn in_protobuf(body: &'a [u8], pulse: &Pulse, writer: u64) -> Option<Heartbeat<'a>> {
        let mut form = writer;
        let Parts { revision, renewed, managed, sent } =
            heartbeat::parts(body, pulse.numbers, |rest| form = xxh3_64_with_seed(rest, form))?;
        Some(Heartbeat {
            form,
            revision: parse_version(revision)?,
            revision_text: revision,
            renewed: Cow::Owned(renewed),
            managed: managed.map(Cow::Owned),
            message: Some(sent),
        })
    }

    /// Whether the parts are those of the object that the body holds.
    pub(super) fn is_read_right(&self, object: &Node<'_>, [field, member]: [&str; 2]) -> bool {
        // Another text may read the same: it must be this one, where it lies.
        let is_it = |part: &str, found: &str| match self.message.is_some() {
            true => part == found,
            false => ptr::eq(part, found),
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

    /// The stored object with the new times; `None` when this is no heartbeat that follows the last one.
    pub(super) fn applied(&self, stored: &[u8], places: Places, now: &str) -> Option<Bytes> {
        let renewed = text_at(stored, places.renewed, MICRO_TIME_BYTES)?;
        let managed = text_at(stored, places.managed, TIME_BYTES)?;
        let sent = self.renewed.as_bytes();
        let follows = sent != renewed
            && now.len() == TIME_BYTES
            && self.managed.as_ref().is_none_or(|sent| sent.as_bytes() == managed)
            && Timestamp::parse_written(&self.renewed, Precision::Micros).is_some();
        if !follows {
            return None;
        }
        let mut value = stored.to_vec();
        let (renewed, managed) = (usize::from(places.renewed), usize::from(places.managed));
        value[renewed..renewed + MICRO_TIME_BYTES].copy_from_slice(sent);
        value[managed..managed + TIME_BYTES].copy_from_slice(now.as_bytes());
        Some(Bytes::from(value))
    }

    /// What was sent in protobuf, as it is when it was stored at this time.
    pub(super) fn echo(&self, now: Now) -> Option<Echo> {
        self.message.as_ref()?.echo(Timestamp { seconds: now.unix_seconds(), nanos: 0 })
    }
}

/// A text of so many bytes with its quotes around it.
fn text_at(stored: &[u8], place: u16, length: usize) -> Option<&[u8]> {
    let start = usize::from(place);
    let quoted = stored.get(start.checked_sub(1)?..start + length + 1)?;
    quoted.strip_prefix(b"\"")?.strip_suffix(b"\"")
}

/// The text behind the first name that looks like this one; one that is written as it reads.
fn member<'a>(body: &'a [u8], name: &Finder<'_>) -> Option<&'a str> {
    let behind = &body[name.find(body)? + name.needle().len()..];
    let text = behind.strip_prefix(b" ").unwrap_or(behind).strip_prefix(b"\"")?;
    let length = memchr::memchr2(b'"', b'\\', text)?;
    (text[length] == b'"').then(|| str::from_utf8(&text[..length]).ok())?
}
