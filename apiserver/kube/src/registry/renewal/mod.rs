//! Renewals: an object is sent back as it was, but for a few values that no rule looks at. That is what
//! most writes of a large cluster are: the heartbeats of its nodes.
//!
//! What is stored is changed where it lies, as text. This is no second set of rules: the object that is
//! there must have come out of an ordinary update on this core ([`Vouched`]), so that all that an ordinary
//! update would look at was looked at and is the same again. What a client sends is held against what is
//! stored (`difference`), but for those that send the same as before with another time (`heartbeat`). Patches
//! say only what is to change: times in a status (`conditions`), or how often an Event has happened (`repeat`).
//! Whatever differs in more takes the ordinary road, and the tests hold them all against each other.

#[cfg(test)]
mod condition_tests;
mod conditions;
mod difference;
mod heartbeat;
mod owner;
mod repeat;
#[cfg(test)]
mod tests;
mod vouched;

use bytes::Bytes;
use mainstay_json::node::Node;
use mainstay_json::parser;
use mainstay_machinery::codec::Format;
use mainstay_machinery::codec::protobuf::heartbeat::Echo;
use mainstay_machinery::status::ApiError;

use self::difference::{Difference, Renewed};
use self::heartbeat::Heartbeat;
pub(super) use self::heartbeat::Pulse;
use self::owner::Writer;
use self::vouched::Form;
pub use self::vouched::Vouched;
use super::catalog::Entry;
use super::context::WriteContext;
use super::patch::PatchKind;
use super::{Registry, Target, storage_error};
use crate::storage::{Stored, Write, Written};
use crate::{admission, encoding};

/// A new version of an object that is yet to be stored.
pub struct Renewal {
    key: Bytes,
    /// Of the version that it was made of.
    revision: i64,
    value: Bytes,
    form: Option<Form>,
}

impl Renewal {
    fn of(before: Stored, value: Bytes, form: Option<Form>) -> Renewal {
        Renewal { key: before.key, revision: before.revision, value, form }
    }
}

/// What a patch makes of an object.
enum Outcome {
    /// It says nothing new, and nothing is to be written.
    Same,
    /// The object with the values of the patch.
    Renewed(Bytes),
}

impl Registry {
    /// What is to be stored for an update that is a heartbeat in the form of the one before it, and its answer in
    /// protobuf, where that can be had for a copy. For other updates [`renew`](Registry::renew) is to be asked.
    pub async fn recognize(
        &self,
        target: &Target,
        format: Format,
        sent: &[u8],
        context: &WriteContext,
    ) -> Result<Option<(Renewal, Option<Echo>)>, ApiError> {
        if !target.subresource.is_empty() || !self.may_renew(target, context) {
            return Ok(None);
        }
        let Some(heartbeat) = self.heartbeat(target, format, sent, context) else {
            return Ok(None);
        };
        let (key, revision) = (target.key().into_bytes(), heartbeat.revision);
        let Some(form) = self.vouched.form(&key, revision, heartbeat.form) else { return Ok(None) };
        let Some(found) = self.version(&key, revision).await? else { return Ok(None) };
        let now = context.now.seconds();
        let Some(value) = heartbeat.applied(&found.value, form.places, &now) else {
            return Ok(None);
        };
        let echo = form.is_own.then(|| heartbeat.echo(context.now)).flatten();
        Ok(Some((Renewal::of(found, value, Some(form)), echo)))
    }

    /// Like [`renew`](Registry::renew), for a patch.
    pub async fn renew_by_patch(
        &self,
        target: &Target,
        kind: PatchKind,
        body: &[u8],
        context: &WriteContext,
    ) -> Result<Option<Stored>, ApiError> {
        if kind != PatchKind::Strategic || !self.may_renew(target, context) {
            return Ok(None);
        }
        let (entry, now) = (&target.entry, context.now.seconds());
        let writer = writer(target, context, &now);
        if target.subresource == "status" {
            let Ok(body) = parser::parse(body) else { return Ok(None) };
            let Some(patch) = conditions::Patch::read(&body) else { return Ok(None) };
            let renewal =
                conditions::Renewal { renewed: entry.strategy.renewed_conditions, writer };
            return self.edit(target, |stored| renewal.applied(&patch, stored)).await;
        }
        match repeat::Patch::read(entry, body) {
            Some(patch) => self.edit(target, |stored| patch.applied(stored, &writer)).await,
            None => Ok(None),
        }
    }

    /// Stores what `edit` makes of the newest version, if that is vouched for.
    async fn edit(
        &self,
        target: &Target,
        edit: impl FnOnce(&[u8]) -> Option<Outcome>,
    ) -> Result<Option<Stored>, ApiError> {
        let (found, _) = self.storage.get(target.key().as_bytes()).await.map_err(storage_error)?;
        let is_vouched =
            |found: &Stored| !found.stale && self.vouched.has(&found.key, found.revision);
        let Some(found) = found.filter(is_vouched) else { return Ok(None) };
        match edit(&found.value) {
            Some(Outcome::Renewed(value)) => {
                self.store_renewal(&target.entry, &Renewal::of(found, value, None)).await
            }
            Some(Outcome::Same) => Ok(Some(found)),
            None => Ok(None),
        }
    }

    /// Whether a write to this place can be a renewal at all.
    fn may_renew(&self, target: &Target, context: &WriteContext) -> bool {
        target.entry.strategy.has_renewals(&target.subresource)
            && target.entry.splice.is_some()
            && !context.options.dry_run
            && admission::ignores_renewals(self, target, context)
    }

    fn heartbeat<'a>(
        &self,
        target: &Target,
        format: Format,
        sent: &'a [u8],
        context: &WriteContext,
    ) -> Option<Heartbeat<'a>> {
        let entry = &target.entry;
        let pulse = entry.pulse.as_ref()?;
        let writer = self.vouched.writer(&context.field_manager, &entry.api_version);
        match format {
            Format::Json => Heartbeat::in_json(sent, pulse, writer),
            Format::Protobuf => Heartbeat::in_protobuf(sent, pulse, writer),
            Format::Yaml | Format::Cbor => None,
        }
    }

    /// Stores what an update sends, and gives what is stored now, if the update is a renewal. Otherwise
    /// nothing has happened, and the ordinary road is to be taken.
    pub async fn renew(
        &self,
        target: &Target,
        format: Format,
        sent: &[u8],
        context: &WriteContext,
    ) -> Result<Option<Stored>, ApiError> {
        let entry = &target.entry;
        let has_any = target.subresource.is_empty() && !entry.strategy.renewed.is_empty();
        if !has_any || !self.may_renew(target, context) {
            return Ok(None);
        }
        let heartbeat = self.heartbeat(target, format, sent, context);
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
        let key = target.key();
        if !self.vouched.has(key.as_bytes(), revision) {
            return Ok(None);
        }
        let Some(found) = self.version(key.as_bytes(), revision).await? else { return Ok(None) };
        let now = context.now.seconds();
        let difference = Difference {
            schema: entry.schema(),
            type_id: entry.resource.type_id,
            renewed: entry.strategy.renewed,
            writer: writer(target, context, &now),
        };
        let Some(Renewed { value, places }) = difference.applied(&sent, &found.value) else {
            return Ok(None);
        };
        let form = match (heartbeat, places, entry.strategy.renewed) {
            (Some(heartbeat), Some(places), [path]) if heartbeat.is_read_right(&sent, *path) => {
                let is_own = format == Format::Protobuf
                    && self.own_form(target, &found, context) == Some(heartbeat.form);
                Some(Form { number: heartbeat.form, places, is_own })
            }
            _ => None,
        };
        self.store_renewal(entry, &Renewal::of(found, value, form)).await
    }

    /// The number of the form in which this server writes an object in protobuf.
    fn own_form(&self, target: &Target, stored: &Stored, context: &WriteContext) -> Option<u64> {
        let own = encoding::stored_as_protobuf(&target.entry, &stored.value, stored.revision)?;
        Some(self.heartbeat(target, Format::Protobuf, &own, context)?.form)
    }

    /// This version of an object, unless a newer one is known. That there is none is for the write to find out.
    async fn version(&self, key: &[u8], revision: i64) -> Result<Option<Stored>, ApiError> {
        let (found, _) = self.storage.get_recent(key).await.map_err(storage_error)?;
        Ok(found.filter(|found| found.revision == revision && !found.stale))
    }

    /// Gives what is stored now; `None` when somebody else was faster. May be dropped at any time.
    pub async fn store_renewal(
        &self,
        entry: &Entry,
        renewal: &Renewal,
    ) -> Result<Option<Stored>, ApiError> {
        let writing = self.storage.write(Write {
            key: renewal.key.clone(),
            expected_revision: renewal.revision,
            value: Some(renewal.value.clone()),
            ttl_seconds: self.seconds_to_live(entry),
        });
        let Written::Done(revision) = writing.await.map_err(storage_error)? else {
            return Ok(None);
        };
        self.vouched.replace(&renewal.key, revision, renewal.form);
        let (key, value) = (renewal.key.clone(), renewal.value.clone());
        Ok(Some(Stored { key, value, revision, stale: false, first: false }))
    }
}

/// Who writes, as `managedFields` has it.
fn writer<'a>(target: &'a Target, context: &'a WriteContext, now: &'a str) -> Writer<'a> {
    Writer {
        manager: &context.field_manager,
        api_version: &target.entry.api_version,
        subresource: &target.subresource,
        now,
    }
}
