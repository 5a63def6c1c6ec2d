//! The fast path for heartbeats: writes that change only a few values that no rule checks. They are
//! most of a large cluster's writes.
//!
//! The stored JSON is edited as text. There is no second set of rules: the stored revision must be
//! the result of an ordinary write on this core ([`ValidatedRevisions`]), so everything that
//! validation checks has passed and is unchanged. A body is compared with the stored object
//! (`difference`), unless it differs from the previous body only in its time (`fingerprint`).
//! Patches may change condition times (`conditions`) or an Event's count (`repeat`). Anything else
//! takes the ordinary path, and the tests compare the two paths.

#[cfg(test)]
mod condition_tests;
mod conditions;
mod difference;
mod fingerprint;
mod owner;
mod repeat;
#[cfg(test)]
mod tests;
mod validated;

use bytes::Bytes;
use mainstay_json::node::Node;
use mainstay_json::parser;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::encoding;
use mainstay_kube_base::storage::{Stored, Write, Written, storage_error};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::codec::Format;
use mainstay_machinery::codec::protobuf::heartbeat::Echo;
use mainstay_machinery::status::ApiError;
use mainstay_net::usage::{self, Cost};

use self::difference::{Difference, Renewed};
use self::fingerprint::Heartbeat;
use self::owner::Writer;
use self::validated::KnownLayout;
use super::Registry;
use super::patch::PatchKind;

pub(crate) use self::validated::ValidatedRevisions;

/// A new version of an object that is yet to be stored.
pub struct FastUpdate {
    key: Bytes,
    /// The revision that it replaces.
    revision: i64,
    value: Bytes,
    form: Option<KnownLayout>,
}

impl FastUpdate {
    fn of(before: Stored, value: Bytes, form: Option<KnownLayout>) -> FastUpdate {
        FastUpdate { key: before.key, revision: before.revision, value, form }
    }
}

/// What a patch makes of an object.
enum Outcome {
    /// The patch changes nothing, so nothing is written.
    Same,
    /// The object with the values of the patch.
    Renewed(Bytes),
}

impl Registry {
    /// Recognizes a heartbeat with the previous one's fingerprint. Returns the write, and the
    /// protobuf response if it can be copied from the request. Other updates go to
    /// [`renew`](Registry::renew).
    pub async fn recognize(
        &self,
        target: &Target,
        format: Format,
        sent: &[u8],
        context: &WriteContext,
    ) -> Result<Option<(FastUpdate, Option<Echo>)>, ApiError> {
        if !target.subresource.is_empty() || !self.allows_fast_path(target, context) {
            return Ok(None);
        }
        let Some(heartbeat) = self.heartbeat(target, format, sent, context) else {
            return Ok(None);
        };
        let key = target.key().into_bytes();
        let revision = heartbeat.revision;
        let Some(form) = self.validated.form(&key, revision, heartbeat.form) else {
            return Ok(None);
        };
        let Some(found) = self.version(&key, revision).await? else { return Ok(None) };
        let now = context.now.seconds();
        let Some(value) = heartbeat.applied(&found.value, form.offsets, &now) else {
            return Ok(None);
        };
        let echo = form.is_own.then(|| heartbeat.echo(context.now)).flatten();
        Ok(Some((FastUpdate::of(found, value, Some(form)), echo)))
    }

    /// Like [`renew`](Registry::renew), for a patch.
    pub async fn renew_by_patch(
        &self,
        target: &Target,
        kind: PatchKind,
        body: &[u8],
        context: &WriteContext,
    ) -> Result<Option<Stored>, ApiError> {
        if kind != PatchKind::Strategic || !self.allows_fast_path(target, context) {
            return Ok(None);
        }
        let entry = &target.entry;
        let now = context.now.seconds();
        let writer = writer(target, context, &now);
        if target.subresource == "status" {
            let Ok(body) = parser::parse(body) else { return Ok(None) };
            let Some(patch) = conditions::Patch::read(&body) else { return Ok(None) };
            let update = conditions::Renewal { renewed: entry.kind.heartbeat.conditions, writer };
            return self.edit(target, |stored| update.applied(&patch, stored)).await;
        }
        match repeat::Patch::read(entry, body) {
            Some(patch) => self.edit(target, |stored| patch.applied(stored, &writer)).await,
            None => Ok(None),
        }
    }

    /// Stores the result of `edit` on the latest revision, if that revision is validated.
    async fn edit(
        &self,
        target: &Target,
        edit: impl FnOnce(&[u8]) -> Option<Outcome>,
    ) -> Result<Option<Stored>, ApiError> {
        let key = target.key();
        let (found, _) = self.storage.get_recent(key.as_bytes()).await.map_err(storage_error)?;
        let is_validated =
            |found: &Stored| !found.stale && self.validated.has(&found.key, found.revision);
        let Some(found) = found.filter(is_validated) else { return Ok(None) };
        match edit(&found.value) {
            Some(Outcome::Renewed(value)) if self.limit_in_reach(&value).is_some() => Ok(None),
            Some(Outcome::Renewed(value)) => {
                self.store_fast_update(&target.entry, &FastUpdate::of(found, value, None)).await
            }
            // No transaction would notice that the object is stale.
            Some(Outcome::Same) => {
                let (current, _) = self.storage.get(key.as_bytes()).await.map_err(storage_error)?;
                Ok(current.filter(|current| current.revision == found.revision))
            }
            None => Ok(None),
        }
    }

    /// Whether a write to this target can take the fast path.
    fn allows_fast_path(&self, target: &Target, context: &WriteContext) -> bool {
        target.entry.kind.has_heartbeats(&target.subresource)
            && target.entry.splice.is_some()
            && !context.options.dry_run
            && self.admission.ignores_heartbeats(target, context)
    }

    fn heartbeat<'a>(
        &self,
        target: &Target,
        format: Format,
        sent: &'a [u8],
        context: &WriteContext,
    ) -> Option<Heartbeat<'a>> {
        let entry = &target.entry;
        let heartbeat_fields = entry.heartbeat_fields()?;
        let writer = self.validated.writer(&context.field_manager, &entry.api_version);
        match format {
            Format::Json => Heartbeat::in_json(sent, heartbeat_fields, writer),
            Format::Protobuf => Heartbeat::in_protobuf(sent, heartbeat_fields, writer),
            Format::Yaml | Format::Cbor => None,
        }
    }

    /// Stores an update on the fast path and returns the new record. `None` means that nothing was
    /// written and the ordinary path applies.
    pub async fn renew(
        &self,
        target: &Target,
        format: Format,
        sent: &[u8],
        context: &WriteContext,
    ) -> Result<Option<Stored>, ApiError> {
        let entry = &target.entry;
        let has_any = target.subresource.is_empty() && !entry.kind.heartbeat.renewed.is_empty();
        if !has_any || !self.allows_fast_path(target, context) {
            return Ok(None);
        }
        // A heartbeat repeats the stored metadata. A body without it need not be parsed twice.
        if format == Format::Json && memchr::memmem::find(sent, b"\"uid\"").is_none() {
            return Ok(None);
        }
        let heartbeat = self.heartbeat(target, format, sent, context);
        let key = target.key();
        // Nor need one whose revision is not validated. In JSON, only the parser is sure of it.
        let is_unknown = |one: &Heartbeat<'_>| !self.validated.has(key.as_bytes(), one.revision);
        if format == Format::Protobuf && heartbeat.as_ref().is_some_and(is_unknown) {
            return Ok(None);
        }
        let decoded;
        let sent = match format {
            Format::Json => parser::parse(sent).ok(),
            Format::Protobuf => {
                decoded = entry.decode_body(format, sent).ok();
                decoded.as_ref().map(|decoded| Node::from_value(&decoded.value))
            }
            Format::Yaml | Format::Cbor => None,
        };
        let Some(sent) = sent else { return Ok(None) };
        let Some(revision) = difference::revision(&sent) else { return Ok(None) };
        if !self.validated.has(key.as_bytes(), revision) {
            return Ok(None);
        }
        let Some(found) = self.version(key.as_bytes(), revision).await? else { return Ok(None) };
        let now = context.now.seconds();
        let difference = Difference {
            schema: &entry.schema(),
            type_id: entry.resource.type_id,
            renewed: entry.kind.heartbeat.renewed,
            writer: writer(target, context, &now),
        };
        let Some(Renewed { value, offsets }) = difference.applied(&sent, &found.value) else {
            return Ok(None);
        };
        if self.limit_in_reach(&value).is_some() {
            return Ok(None);
        }
        let form = match (heartbeat, offsets, entry.kind.heartbeat.renewed) {
            (Some(heartbeat), Some(offsets), [path]) if heartbeat.is_read_right(&sent, *path) => {
                let is_own = format == Format::Protobuf
                    && self.own_form(target, &found, context) == Some(heartbeat.form);
                Some(KnownLayout { number: heartbeat.form, offsets, is_own })
            }
            _ => None,
        };
        self.store_fast_update(entry, &FastUpdate::of(found, value, form)).await
    }

    /// The fingerprint of this server's own protobuf encoding of an object.
    fn own_form(&self, target: &Target, stored: &Stored, context: &WriteContext) -> Option<u64> {
        let own = encoding::stored_as_protobuf(&target.entry, &stored.value, stored.revision)?;
        Some(self.heartbeat(target, Format::Protobuf, &own, context)?.form)
    }

    /// This revision of an object, unless a newer one is known. The write detects any other
    /// conflict.
    async fn version(&self, key: &[u8], revision: i64) -> Result<Option<Stored>, ApiError> {
        let (found, _) = self.storage.get_recent(key).await.map_err(storage_error)?;
        Ok(found.filter(|found| found.revision == revision && !found.stale))
    }

    /// Returns the new record, or `None` on a conflict. Safe to cancel.
    pub async fn store_fast_update(
        &self,
        entry: &Entry,
        update: &FastUpdate,
    ) -> Result<Option<Stored>, ApiError> {
        let writing = self.storage.write(Write {
            key: update.key.clone(),
            expected_revision: update.revision,
            value: Some(update.value.clone()),
            ttl_seconds: self.seconds_to_live(entry),
        });
        let Written::Done(revision) = writing.await.map_err(storage_error)? else {
            return Ok(None);
        };
        usage::add(Cost::WrittenBytes, update.key.len() + update.value.len());
        self.validated.replace(&update.key, revision, update.form);
        let key = update.key.clone();
        let value = update.value.clone();
        Ok(Some(Stored { key, value, revision, stale: false, first: false }))
    }
}

/// The writer's identity in `managedFields`.
fn writer<'a>(target: &'a Target, context: &'a WriteContext, now: &'a str) -> Writer<'a> {
    Writer {
        manager: &context.field_manager,
        api_version: &target.entry.api_version,
        subresource: &target.subresource,
        now,
    }
}
