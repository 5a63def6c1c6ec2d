//! A change, decoded and encoded once for all watches of a [`Feed`](super::feed::Feed), on any core.

use std::sync::OnceLock;

use bytes::Bytes;
use mainstay_json::Text;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::interruption::is_large;
use mainstay_kube_base::limits::EVENT_GROWTH_BYTES;
use mainstay_kube_base::storage::Change;
use mainstay_machinery::request::negotiation::{Encoding, Shape};
use mainstay_machinery::status::ApiError;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::cache::Holding;

use crate::reader::ObjectReader;
use crate::reader::selectable::SelectableFields;
use crate::reader::selection::Selector;

/// Converts changes to the version of `entry` if that needs a webhook. The previous value of an update
/// matters only `for_selectors`.
pub(super) async fn convert_changes(
    reader: &ObjectReader,
    entry: &Entry,
    changes: &mut [Change],
    for_selectors: bool,
) -> Result<(), ApiError> {
    if entry.conversion().is_none() {
        return Ok(());
    }
    let mut values = Vec::new();
    for change in changes {
        if for_selectors || change.value.is_none() {
            values.extend(change.previous.as_mut());
        }
        values.extend(change.value.as_mut());
    }
    Box::pin(reader.bring_to_version(entry, values)).await
}

/// How an event is encoded, for the shapes whose bytes watches can share.
pub(super) type Format = (Encoding, Shape);

/// One change of one object, in the version of one resource.
#[derive(Debug)]
pub(super) struct Event {
    pub key: Bytes,
    pub revision: i64,
    /// Its objects take too long to decode on an executor.
    pub is_large: bool,
    /// When a feed read it as a new change; otherwise 0.
    pub read_us: u64,
    before: Option<SelectableFields>,
    after: Option<SelectableFields>,
    /// The first field that watches have selected by, with its [values](Event::values_of).
    field: OnceLock<(Text, Vec<Text>)>,
    written: Lock<Vec<Written>>,
}

/// A cached encoding of the event.
#[derive(Debug)]
struct Written {
    kind: &'static str,
    format: Format,
    bytes: Bytes,
    _memory: Holding,
}

thread_local! {
    static MEMORY: Holding = Holding::new("watch_events", 0);
}

impl Event {
    pub(super) fn new(change: Change) -> Event {
        let Change { key, revision, value, previous } = change;
        let is_large = value.iter().chain(&previous).any(|value| is_large(value));
        let selectable = |value| SelectableFields::new(key.clone(), value, revision);
        let before = previous.map(selectable);
        let after = value.map(selectable);
        let (field, written) = Default::default();
        Event { key, revision, is_large, read_us: 0, before, after, field, written }
    }

    /// The directory of the object's namespace or resource, and its name.
    pub(super) fn split_key(&self) -> (&[u8], &[u8]) {
        self.key.split_at(memchr::memrchr(b'/', &self.key).map_or(0, |slash| slash + 1))
    }

    pub(super) fn has_name(&self, name: &[u8]) -> bool {
        // Most names differ in their last byte, which needs no search.
        self.key.last() == name.last() && self.split_key().1 == name
    }

    /// Whether `entry` serves its objects as they are stored.
    pub(super) fn is_served_as_stored(&self, entry: &Entry) -> bool {
        self.before.iter().chain(&self.after).all(|one| entry.serves_as_stored(&one.value))
    }

    /// Reads these fields and the labels ahead of their use. An error recurs there.
    pub(super) fn read(
        &self,
        fields: &[String],
        labels: bool,
        entry: &Entry,
        reader: &ObjectReader,
    ) {
        for selectable in self.before.iter().chain(&self.after) {
            fields.iter().for_each(|field| drop(selectable.field_text(reader, entry, field)));
            drop(labels.then(|| selectable.labels(reader, entry)));
        }
    }

    /// The event type and object for a selector, or `None` if neither the old nor the new object
    /// matches.
    pub(super) fn classify(
        &self,
        selector: &Selector,
        entry: &Entry,
        reader: &ObjectReader,
    ) -> Result<Option<(&'static str, &SelectableFields)>, ApiError> {
        let selected = |selectable: &Option<SelectableFields>| match selectable {
            Some(selectable) => selector.matches(reader, entry, selectable),
            None => Ok(false),
        };
        let was_selected = selected(&self.before)?;
        let is_selected = selected(&self.after)?;
        let selectable = if is_selected { &self.after } else { &self.before };
        let kind = match (was_selected, is_selected) {
            (false, true) => "ADDED",
            (true, true) => "MODIFIED",
            (true, false) => "DELETED",
            (false, false) => return Ok(None),
        };
        Ok(selectable.as_ref().map(|selectable| (kind, selectable)))
    }

    /// The event's encoding in one format. The first caller's `write` produces it, and other cores
    /// wait for that, unless the event is wide or the caller is `in_background`.
    pub(super) fn written(
        &self,
        kind: &'static str,
        format: Format,
        in_background: bool,
        write: impl FnOnce() -> Result<Bytes, ApiError>,
    ) -> Result<Bytes, ApiError> {
        let is_it = |one: &&Written| one.kind == kind && one.format == format;
        let known = |written: &[Written]| written.iter().find(is_it).map(|one| one.bytes.clone());
        let written = self.lock_written();
        if let Some(bytes) = known(&written) {
            return Ok(bytes);
        }
        let retained = (!self.is_large && !in_background).then_some(written);
        let bytes = write()?;
        // A feed is bounded by its stored bytes, which defaults can multiply.
        if bytes.len() > 2 * self.size() + EVENT_GROWTH_BYTES {
            return Ok(bytes);
        }
        let mut written = retained.unwrap_or_else(|| self.lock_written());
        Ok(known(&written).unwrap_or_else(|| {
            let _memory = MEMORY.with(|owner| owner.another(bytes.len()));
            written.push(Written { kind, format, bytes: bytes.clone(), _memory });
            bytes
        }))
    }

    fn lock_written(&self) -> LockGuard<'_, Vec<Written>> {
        self.written.lock()
    }

    /// The distinct values of a field in the old and the new object.
    pub(super) fn values_of(
        &self,
        field: &str,
        entry: &Entry,
        reader: &ObjectReader,
    ) -> Result<Vec<Text>, ApiError> {
        let mut values = Vec::with_capacity(2);
        for selectable in self.before.iter().chain(&self.after) {
            values.push(selectable.field_text(reader, entry, field)?);
        }
        values.dedup();
        self.field.get_or_init(|| (field.into(), values.clone()));
        Ok(values)
    }

    /// Lets [`may_have_field`](Self::may_have_field) decide for the watches with selectors like this one.
    /// Every kubelet that resumes passes over all changes of pods.
    pub(super) fn read_field_of(&self, selector: &Selector, entry: &Entry, reader: &ObjectReader) {
        if let Some((field, _)) = selector.exact_field()
            && !self.is_large
            && self.field.get().is_none()
        {
            let _recurs_in_the_watch = self.values_of(field, entry, reader);
        }
    }

    /// False only if neither the old nor the new object has this value in a field.
    pub(super) fn may_have_field(&self, (field, value): (&str, &str)) -> bool {
        let known = self.field.get().filter(|(known, _)| known == field);
        known.is_none_or(|(_, values)| values.iter().any(|own| own == value))
    }

    /// The labels of the old and of the new object, each once, as `key=value`.
    pub(super) fn labels(
        &self,
        entry: &Entry,
        reader: &ObjectReader,
    ) -> Result<Vec<String>, ApiError> {
        let mut labels = Vec::new();
        for selectable in self.before.iter().chain(&self.after) {
            let own = selectable.labels(reader, entry)?.into_iter().flatten();
            labels.extend(own.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?))));
        }
        labels.sort_unstable();
        labels.dedup();
        Ok(labels.into_iter().map(|(key, value)| [key, "=", value].concat()).collect())
    }

    /// Whether the old or the new object has a label, given as `key=value`, or cannot be decoded.
    pub(super) fn may_have_label(&self, label: &str, entry: &Entry, reader: &ObjectReader) -> bool {
        let Some((key, value)) = label.split_once('=') else { return false };
        self.before.iter().chain(&self.after).any(|one| match one.labels(reader, entry) {
            Ok(labels) => labels.and_then(|all| all.get(key)).is_some_and(|own| own == value),
            Err(_) => true,
        })
    }

    /// Bytes of the objects in it.
    pub(super) fn size(&self) -> usize {
        self.before.iter().chain(&self.after).map(|selectable| selectable.value.len()).sum()
    }
}
