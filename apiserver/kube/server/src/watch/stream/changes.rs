//! Turns what has woken a watch into the next bytes of its response.

use std::sync::Arc;

use bytes::Bytes;
use mainstay_discovery::limits::LIST_CHUNK_BYTES;
use mainstay_kube_base::limits::WATCH_BATCH_BYTES;
use mainstay_kube_base::storage::Changes;
use mainstay_machinery::clock::Now;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::{timer, yield_now};

use super::source::Source;
use super::wait::WakeReason;
use super::{Output, Watch};
use crate::limits::COPIED_ON_CORE_BYTES_MAX;
use crate::metrics::watch_cache::{self, CHANGES, EVENTS};
use crate::watch::definition;
use crate::watch::event::{Event, convert_changes};
use crate::watch::events::{EventWriter, joined};
use crate::watch::feed::Step;
use crate::watch::group::Delivery;
use crate::watch::gzip::Part;

impl Watch {
    pub(super) async fn handle(&mut self, reason: WakeReason) -> Result<Output, ApiError> {
        self.note_sent_by_group();
        if definition::has_changed(&self.reader.catalog, &self.entry) {
            return Ok(Output::End);
        }
        let mut out = Vec::new();
        match reason {
            WakeReason::Changes(Ok(mut batch)) => {
                let selects = !self.selection.selects_all();
                Box::pin(convert_changes(&self.reader, &self.entry, &mut batch.changes, selects))
                    .await?;
                watch_cache::count(&CHANGES, &self.entry, batch.changes.len());
                Box::pin(self.write_changes(batch, &mut out)).await?;
            }
            WakeReason::Changes(Err(error)) => return Err(self.watch_error(error)),
            WakeReason::SharedChanges => self.write_shared(&mut out).await?,
            WakeReason::Delivery(Delivery::Events { bytes, gzipped, revision, uncounted }) => {
                watch_cache::count(&EVENTS, &self.entry, uncounted);
                self.bookmarks.delivered(revision);
                match gzipped {
                    Some(batch) => return Ok(Output::Bytes(self.with_bookmark(&batch))),
                    None => out.push(bytes),
                }
            }
            WakeReason::Delivery(Delivery::Left { from_revision }) => {
                Box::pin(self.leave_group(from_revision)).await?;
            }
            WakeReason::TimePassed => {}
            WakeReason::Stopping => return Ok(Output::End),
        }
        // A bookmark would pass the rest of a batch.
        if self.unwritten.is_none() {
            self.write_bookmark_if_due(&mut out);
        }
        // A long run of changes may all be filtered out. A backlog yields when its slice ends.
        if out.is_empty() && !self.is_behind_feed() {
            yield_now().await;
        }
        self.output_of(out).await
    }

    /// Continues with the rest of a batch.
    pub(super) async fn write_rest(&mut self, rest: Changes) -> Result<Output, ApiError> {
        let mut out = Vec::new();
        self.write_changes(rest, &mut out).await?;
        self.output_of(out).await
    }

    async fn output_of(&self, events: Vec<Bytes>) -> Result<Output, ApiError> {
        if events.is_empty() {
            return Ok(Output::Nothing);
        }
        self.to_part(events).await.map(Output::Bytes)
    }

    /// The bytes of these events in the response, which must be sent next.
    pub(super) fn encoded(&self, events: Bytes) -> Bytes {
        match &self.gzip {
            Some(gzip) => gzip.add(&gzip.purpose.own_part(&events)),
            None => events,
        }
    }

    /// Joins and compresses events, on another thread if they are long.
    pub(super) async fn to_part(&self, events: Vec<Bytes>) -> Result<Bytes, ApiError> {
        // A group has no tables, and could send its next batch during a wait.
        let is_long = events.iter().map(Bytes::len).sum::<usize>() > COPIED_ON_CORE_BYTES_MAX
            && (self.gzip.is_some() || events.len() > 1)
            && !matches!(self.source, Source::Group(_));
        if is_long {
            Box::pin(self.to_part_in_background(events)).await
        } else {
            Ok(self.encoded(joined(events)))
        }
    }

    async fn to_part_in_background(&self, events: Vec<Bytes>) -> Result<Bytes, ApiError> {
        let entry = &self.entry;
        let Some(gzip) = &self.gzip else {
            return self.reader.in_background(entry, move |_, _| Ok(joined(events))).await;
        };
        let purpose = gzip.purpose;
        let part =
            self.reader.in_background(entry, move |_, _| Ok(purpose.own_part(&joined(events))));
        Ok(gzip.add(&part.await?))
    }

    /// The bytes of a group's compressed batch, and of a bookmark after it if that is due.
    fn with_bookmark(&mut self, batch: &Part) -> Bytes {
        let mut bookmark = Vec::new();
        self.write_bookmark_if_due(&mut bookmark);
        let gzip = self.gzip.as_ref().expect("only such a member gets a compressed batch");
        let batch = [gzip.add(batch)].into_iter();
        joined(batch.chain(bookmark.into_iter().map(|event| self.encoded(event))).collect())
    }

    async fn write_changes(
        &mut self,
        batch: Changes,
        out: &mut Vec<Bytes>,
    ) -> Result<(), ApiError> {
        // No fan-out pays for a watch that has its own cursor.
        self.pace().await;
        let mut writer = self.writer();
        let mut changes = batch.changes.into_iter();
        let mut bytes = 0;
        while bytes < 2 * WATCH_BATCH_BYTES
            && let Some(change) = changes.next()
        {
            out.extend(
                writer
                    .event(&Arc::new(Event::new(change)))
                    .await?
                    .inspect(|event| bytes += event.len()),
            );
        }
        watch_cache::count(&EVENTS, &self.entry, out.len());
        self.columns_sent = writer.columns_sent;
        match changes.len() {
            0 => {
                self.bookmarks.delivered(batch.revision);
                self.join_if_running(batch.revision.max(self.start_revision - 1));
            }
            _ => {
                self.unwritten =
                    Some(Box::new(Changes { revision: batch.revision, changes: changes.collect() }))
            }
        }
        Ok(())
    }

    async fn write_shared(&mut self, out: &mut Vec<Bytes>) -> Result<(), ApiError> {
        let Source::Shared(subscription) = &self.source else { return Ok(()) };
        let mut writer = self.writer();
        let mut bytes = 0;
        let of_group = self.group.as_ref().and_then(|(group, _)| group.position());
        let delivering = subscription.deliver(async |event| {
            event.read_field_of(writer.selector, writer.entry, writer.reader);
            out.extend(writer.event(event).await?.inspect(|event| bytes += event.len()));
            Ok(bytes >= LIST_CHUNK_BYTES || Some(event.revision) == of_group)
        });
        let step = delivering.await?;
        if !out.is_empty() {
            subscription.record_delay(&self.entry);
        }
        watch_cache::count(&EVENTS, &self.entry, out.len());
        self.columns_sent = writer.columns_sent;
        match step {
            Step::Delivered(revision) => self.bookmarks.delivered(revision),
            Step::Gone { from_revision } => {
                self.start_revision = from_revision;
                if let Some(error) = self.connect().await {
                    return Err(error);
                }
            }
        }
        Ok(())
    }

    pub(super) fn writer(&self) -> EventWriter<'_> {
        EventWriter {
            reader: &self.reader,
            entry: &self.entry,
            selector: &self.selection.selector,
            representation: self.representation,
            columns_sent: self.columns_sent,
            include: self.include,
            now_unix_seconds: Now::new(timer::wall_clock()).unix_seconds(),
        }
    }

    fn write_bookmark_if_due(&mut self, out: &mut Vec<Bytes>) {
        let now_ms = timer::monotonic_ms();
        if now_ms < self.bookmarks.wake_ms(u64::MAX) {
            return;
        }
        let synced = match &self.source {
            Source::Nothing => None,
            Source::Own(changes) => changes.synced_revision(),
            Source::Shared(subscription) => subscription.synced_revision(),
            Source::Group(membership) => membership.synced_revision(),
        };
        if let Some(revision) = self.bookmarks.due(now_ms, synced) {
            let mut writer = self.writer();
            out.push(writer.bookmark(revision, false));
            self.columns_sent = writer.columns_sent;
        }
    }
}
