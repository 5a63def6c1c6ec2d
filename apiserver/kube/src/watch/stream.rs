//! One watch's stream: initial events, changes, bookmarks and a final error. It is polled only
//! while the client can receive, so a slow client costs only its cursor.

use std::future::poll_fn;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Poll, Waker};
use std::time::Duration;
use std::vec;

use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use futures_util::stream::Stream;
use futures_util::{FutureExt as _, stream};
use http::StatusCode;
use mainstay_engine::runtime::pacer::pace;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{timer, yield_now};
use mainstay_machinery::clock::Now;
use mainstay_machinery::request::negotiation::{Representation, Shape};
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;
use mainstay_net::BoxError;
use mainstay_net::outlet::Outlet;

use super::bookmarks::Bookmarks;
use super::event::{Event, Format, convert_changes};
use super::events::{EventWriter, joined, write_error};
use super::feed::{Feed, Interest, Step, Subscription};
use super::feeds::Feeds;
use super::group::{Delivery, Group, Membership};
use super::gzip::{Gzip, Part};
use super::{backfill, definition};
use crate::catalog::Target;
use crate::fairness::Seats;
use crate::fairness::shared::Counted;
use crate::limits::{COPIED_ON_CORE_BYTES_MAX, LIST_CHUNK_BYTES, WATCH_BATCH_BYTES};
use crate::metrics::watch_cache;
use crate::metrics::watch_cache::{CHANGES, EVENTS, INITIAL_EVENTS, TERMINATIONS};
use crate::reader::ObjectReader;
use crate::reader::list::ListReader;
use crate::reader::selection::Selection;
use crate::response::encodings::shape_code;
use crate::response::segments::Segments;
use crate::response::shape::IncludeObject;
use crate::storage::{ChangeStream, Changes, StorageError, Stored, storage_error};

/// A watch request.
pub struct WatchRequest {
    pub target: Target,
    pub options: ListOptions,
    pub representation: Representation,
    pub include: IncludeObject,
    /// The timeout if the client sets none.
    pub seconds: u64,
    /// A number that all watches of a connection have in common.
    pub phase: u64,
    /// The flow control seats that it holds during initialization.
    pub held: Option<Seats>,
}

struct Watch {
    reader: Rc<ObjectReader>,
    feeds: Rc<Feeds>,
    request: WatchRequest,
    selection: Rc<Selection>,
    /// The state that the watch starts from, while it is being sent.
    initial: Option<Box<Initial>>,
    source: Source,
    /// The watches of this core that are equal to it, and where their group sends its events.
    group: Option<(Rc<Group>, Outlet)>,
    /// The first revision to watch.
    start_revision: i64,
    columns_sent: bool,
    deadline_ms: u64,
    /// The timer's deadline and future.
    alarm: Option<(u64, LocalBoxFuture<'static, ()>)>,
    bookmarks: Bookmarks,
    /// Ready at shutdown, so that the stream ends cleanly instead of being cut off.
    stopping: LocalBoxFuture<'static, ()>,
    /// For a custom resource, ready when its definition is outdated.
    outdated: Option<LocalBoxFuture<'static, ()>>,
    /// The waker registered with the timer and the shutdown signal. They are polled again only if
    /// it changes.
    woken: Option<Waker>,
    shutdown: Shutdown,
    /// It has not looked for changes yet.
    is_new: bool,
    /// The rest of a batch whose events were too long to send at once.
    unwritten: Option<Box<Changes>>,
    /// Counts the watch in flow control's estimate of the cost of writes.
    counted: Option<Counted>,
    gzip: Option<Rc<Gzip>>,
    has_sent: bool,
    ended: bool,
}

/// Where changes come from.
enum Source {
    Nothing,
    /// Its own cursor, while it is behind the feed.
    Own(Box<dyn ChangeStream>),
    /// The resource's shared feed.
    Shared(Subscription),
    /// The feed, through its group.
    Group(Membership),
}

/// Why a watch woke.
enum WakeReason {
    Changes(Result<Changes, StorageError>),
    SharedChanges,
    Delivery(Delivery),
    TimePassed,
    Stopping,
}

struct Initial {
    /// The unsent events that equal watches share, or else the unread objects.
    shared: vec::IntoIter<Bytes>,
    chunks: Option<ListReader>,
    /// The unsent objects of the current chunk.
    rest: vec::IntoIter<Stored>,
    /// Whether a bookmark marks the end of the initial events.
    bookmark: bool,
    begun_us: u64,
}

/// Starts a watch. Failures before the response starts are errors. Later ones are ERROR events.
/// The outlet is for the response's body. With `gzip`, the caller [frames](Gzip::frame) the stream.
pub(crate) async fn start(
    reader: Rc<ObjectReader>,
    feeds: Rc<Feeds>,
    request: WatchRequest,
    gzip: Option<Rc<Gzip>>,
    shutdown: Shutdown,
) -> Result<(impl Stream<Item = Result<Bytes, BoxError>> + use<>, Option<Outlet>), ApiError> {
    let selection = Rc::new(Selection::new(&request.target, &request.options)?);
    let version = request.options.resource_version.unwrap_or(0);
    let wants_state = version == 0 || request.options.send_initial_events;
    let mut initial = None;
    let mut start_revision = version + 1;
    if wants_state {
        let begun_us = timer::monotonic_us();
        reader.wait_for(&request.target.entry.directory(""), version).await?;
        let options = ListOptions {
            labels: request.options.labels.clone(),
            fields: request.options.fields.clone(),
            resource_version: request.options.resource_version.filter(|version| *version == 0),
            ..ListOptions::default()
        };
        let chunks = ListReader::start(reader.clone(), request.target.clone(), options).await?;
        start_revision = chunks.revision() + 1;
        let bookmark = request.options.send_initial_events && request.options.allow_bookmarks;
        let (shared, rest) = Default::default();
        initial =
            Some(Box::new(Initial { shared, chunks: Some(chunks), rest, bookmark, begun_us }));
    }
    let now_ms = timer::monotonic_ms();
    let seconds = request.options.timeout_seconds.filter(|seconds| *seconds > 0);
    let seconds = seconds.unwrap_or(request.seconds);
    let deadline_ms = now_ms.saturating_add(seconds.saturating_mul(1000));
    let bookmarks =
        Bookmarks::new(request.options.allow_bookmarks, now_ms, request.phase, start_revision - 1)
            .ending_at(now_ms, deadline_ms);
    let entry = &request.target.entry;
    let outdated = entry
        .custom
        .is_some()
        .then(|| definition::outdated(reader.clone(), entry.clone()).boxed_local());
    // Boxed, because it is moved with every event.
    let mut watch = Box::new(Watch {
        reader,
        feeds,
        request,
        selection,
        initial,
        source: Source::Nothing,
        group: None,
        start_revision,
        columns_sent: false,
        deadline_ms,
        alarm: None,
        woken: None,
        bookmarks,
        stopping: {
            let shutdown = shutdown.clone();
            Box::pin(async move { shutdown.requested().await })
        },
        outdated,
        shutdown,
        is_new: true,
        unwritten: None,
        counted: None,
        gzip,
        has_sent: false,
        ended: false,
    });
    let entry = &watch.request.target.entry;
    let group = watch.format().and_then(|format| Group::of(entry, watch.interest(), format));
    let outlet = group.is_some().then(Outlet::default);
    watch.group = group.zip(outlet.clone());
    // Opened before the initial state is sent: its changes wait in the store's history.
    let first = if watch.join_running_feed() { None } else { watch.connect().await };
    Box::pin(watch.share_initial_events()).await;
    watch.note_beginning();
    let events = stream::unfold((watch, first), |(mut watch, failed)| async move {
        if watch.ended {
            return None;
        }
        let result = match failed {
            Some(error) => Err(error),
            None => watch.next_bytes().await,
        };
        match result {
            Ok(Some(bytes)) => {
                watch.has_sent = true;
                Some((Ok(bytes), (watch, None)))
            }
            Ok(None) => None,
            Err(error) => {
                watch.ended = true;
                if watch.has_sent && error.code() == StatusCode::GONE {
                    watch_cache::count(&TERMINATIONS, &watch.request.target.entry, 1);
                }
                let mut out = Vec::new();
                write_error(&error, watch.request.representation.encoding, &mut out);
                Some((Ok(watch.encoded(out.into())), (watch, None)))
            }
        }
    });
    Ok((events, outlet))
}

impl Watch {
    /// The bytes of these events in the response, which must be sent next.
    fn encoded(&self, events: Bytes) -> Bytes {
        match &self.gzip {
            Some(gzip) => gzip.add(&gzip.purpose.own_part(&events)),
            None => events,
        }
    }

    /// Joins and compresses events, on another thread if they are long.
    async fn to_part(&self, events: Vec<Bytes>) -> Result<Option<Bytes>, ApiError> {
        // A group has no tables, and could send its next batch during a wait.
        let is_long = events.iter().map(Bytes::len).sum::<usize>() > COPIED_ON_CORE_BYTES_MAX
            && (self.gzip.is_some() || events.len() > 1)
            && !matches!(self.source, Source::Group(_));
        if is_long {
            Box::pin(self.to_part_in_background(events)).await.map(Some)
        } else {
            Ok(Some(self.encoded(joined(events))))
        }
    }

    async fn to_part_in_background(&self, events: Vec<Bytes>) -> Result<Bytes, ApiError> {
        let entry = &self.request.target.entry;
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

    /// Whether the watch names a single object.
    fn is_single(&self) -> bool {
        let target = &self.request.target;
        !target.name.is_empty()
            && (!target.namespace.is_empty() || !target.entry.resource.namespaced)
    }

    /// `None` for a table, whose rows differ between watches.
    fn format(&self) -> Option<Format> {
        let Representation { encoding, shape, .. } = self.request.representation;
        (!matches!(shape, Shape::Table(_))).then_some((encoding, shape))
    }

    fn interest(&self) -> Interest {
        let Target { entry, namespace, .. } = &self.request.target;
        Interest {
            selection: self.selection.clone(),
            directory: entry.directory(namespace),
            everywhere: namespace.is_empty() || !entry.resource.namespaced,
        }
    }

    /// Opens a cursor. Returns the error to send as an event, if any.
    async fn connect(&mut self) -> Option<ApiError> {
        let (target, single) = (&self.request.target, self.is_single());
        let range = if single {
            target.entry.key(&target.namespace, &target.name)
        } else {
            target.entry.directory(&target.namespace)
        };
        let storage = &self.reader.storage;
        match storage.watch(range.as_bytes(), single, self.start_revision).await {
            Ok(changes) => {
                self.source = Source::Own(changes);
                None
            }
            Err(error) => Some(self.watch_error(error)),
        }
    }

    fn watch_error(&self, error: StorageError) -> ApiError {
        match error {
            StorageError::Compacted { oldest } => ApiError::expired(format!(
                "too old resource version: {} ({oldest})",
                self.start_revision - 1
            )),
            other => storage_error(other),
        }
    }

    /// Releases the seats once the initial events are sent.
    fn note_beginning(&mut self) {
        if self.initial.is_none()
            && let Some(seats) = self.request.held.take()
        {
            self.counted = seats.begun();
        }
    }

    /// The next bytes to send; `None` when the watch's time is over or the server stops.
    async fn next_bytes(&mut self) -> Result<Option<Bytes>, ApiError> {
        if let Some(initial) = &mut self.initial {
            if let Some(events) = initial.shared.next() {
                if let Some(gzip) = &self.gzip {
                    gzip.count_sent_piece();
                }
                return Ok(Some(events));
            }
            // Boxed, like other rare steps, to keep the future of every idle watch small.
            let events = Box::pin(self.initial_events()).await?;
            if !events.is_empty() {
                return self.to_part(vec![events.into()]).await;
            }
        }
        if std::mem::take(&mut self.is_new) {
            Box::pin(self.resume()).await;
        }
        let mut out = Vec::new();
        while out.is_empty() {
            if timer::monotonic_ms() >= self.deadline_ms {
                return Ok(None);
            }
            if let Some(rest) = self.unwritten.take() {
                Box::pin(self.write_changes(*rest, &mut out)).await?;
                continue;
            }
            let happened = self.wait().await;
            self.note_sent_by_group();
            if definition::has_changed(&self.reader.catalog, &self.request.target.entry) {
                return Ok(None);
            }
            match happened {
                WakeReason::Changes(Ok(mut batch)) => {
                    let (entry, selects) =
                        (&self.request.target.entry, !self.selection.selects_all());
                    Box::pin(convert_changes(&self.reader, entry, &mut batch.changes, selects))
                        .await?;
                    watch_cache::count(&CHANGES, entry, batch.changes.len());
                    Box::pin(self.write_changes(batch, &mut out)).await?;
                    if self.unwritten.is_some() {
                        // A bookmark would pass the rest.
                        break;
                    }
                }
                WakeReason::Changes(Err(error)) => return Err(self.watch_error(error)),
                WakeReason::SharedChanges => self.write_shared(&mut out).await?,
                WakeReason::Delivery(Delivery::Events { bytes, gzipped, revision, uncounted }) => {
                    watch_cache::count(&EVENTS, &self.request.target.entry, uncounted);
                    self.bookmarks.delivered(revision);
                    match gzipped {
                        Some(batch) => return Ok(Some(self.with_bookmark(&batch))),
                        None => out.push(bytes),
                    }
                }
                WakeReason::Delivery(Delivery::Left { from_revision }) => {
                    Box::pin(self.leave_group(from_revision)).await?;
                }
                WakeReason::TimePassed => {}
                WakeReason::Stopping => return Ok(None),
            }
            self.write_bookmark_if_due(&mut out);
            // A long run of changes may all be filtered out. A backlog yields when its slice ends.
            if out.is_empty() && !self.is_behind_feed() {
                yield_now().await;
            }
        }
        self.to_part(out).await
    }

    fn is_behind_feed(&self) -> bool {
        matches!(&self.source, Source::Shared(own) if own.synced_revision().is_none())
    }

    /// Waits for changes, but no longer than until something else is due.
    async fn wait(&mut self) -> WakeReason {
        self.share();
        self.join_group();
        // The fan-out that wakes a watch pays for one delivery, and not for a backlog.
        if self.is_behind_feed() {
            pace().await;
        }
        let until_ms = self.bookmarks.wake_ms(self.deadline_ms);
        // Timers are expensive, so one is kept across changes.
        if self.alarm.as_ref().is_none_or(|(due_ms, _)| *due_ms != until_ms) {
            let wait = Duration::from_millis(until_ms.saturating_sub(timer::monotonic_ms()).max(1));
            self.alarm = Some((until_ms, Box::pin(timer::sleep(wait))));
            self.woken = None;
        }
        let (stopping, alarm, woken) = (&mut self.stopping, &mut self.alarm, &mut self.woken);
        let (shutdown, outdated) = (&self.shutdown, &mut self.outdated);
        let (mut own, shared, member) = match &mut self.source {
            Source::Nothing => return WakeReason::Stopping,
            Source::Own(changes) => (Some(changes.next()), None, None),
            Source::Shared(subscription) => (None, Some(subscription), None),
            Source::Group(membership) => (None, None, Some(&*membership)),
        };
        poll_fn(|context| {
            let is_known = woken.as_ref().is_some_and(|waker| waker.will_wake(context.waker()));
            if shutdown.is_requested() || (!is_known && stopping.poll_unpin(context).is_ready()) {
                return Poll::Ready(WakeReason::Stopping);
            }
            if let Some(Poll::Ready(delivery)) = member.map(|member| member.poll_next(context)) {
                return Poll::Ready(WakeReason::Delivery(delivery));
            }
            if let Some(Poll::Ready(batch)) = own.as_mut().map(|next| next.poll_unpin(context)) {
                return Poll::Ready(WakeReason::Changes(batch));
            }
            if shared
                .as_ref()
                .is_some_and(|subscription| subscription.poll_ready(context).is_ready())
            {
                return Poll::Ready(WakeReason::SharedChanges);
            }
            if outdated.as_mut().is_some_and(|outdated| outdated.poll_unpin(context).is_ready()) {
                return Poll::Ready(WakeReason::Stopping);
            }
            let is_due = |(due_ms, sleep): &mut (u64, LocalBoxFuture<'static, ()>)| match is_known {
                true => timer::monotonic_ms() >= *due_ms,
                false => sleep.poll_unpin(context).is_ready(),
            };
            if alarm.as_mut().is_some_and(is_due) {
                *alarm = None;
                return Poll::Ready(WakeReason::TimePassed);
            }
            if !is_known {
                *woken = Some(context.waker().clone());
            }
            Poll::Pending
        })
        .await
    }

    /// Resumes from the resource's feed if that has all later changes, which the store may have compacted.
    fn join_running_feed(&mut self) -> bool {
        if self.initial.is_none() {
            self.join_if_running(self.start_revision - 1);
        }
        self.is_new = !matches!(self.source, Source::Shared(_));
        !self.is_new
    }

    /// Joins the feed without reading the store, if the feed has or can get the changes to resume
    /// with.
    async fn resume(&mut self) {
        let (reader, entry) = (&self.reader, &self.request.target.entry);
        if !self.feeds.can_backfill() {
            return;
        }
        let after = self.start_revision - 1;
        let revision = reader.storage.revision(entry.directory("").as_bytes());
        let feed = self.feeds.of(reader, entry, revision, &self.shutdown);
        backfill::request(&feed, reader, after, &self.shutdown).await;
        self.join(&feed, after);
    }

    /// Switches to the shared feed once this watch has caught up with the store.
    fn share(&mut self) {
        let Source::Own(changes) = &self.source else { return };
        let (reader, entry) = (&self.reader, &self.request.target.entry);
        let Some(revision) = changes.synced_revision() else { return };
        // The client's resourceVersion may be ahead of this member.
        let known = revision.min(reader.storage.revision(entry.directory("").as_bytes()));
        let feed = self.feeds.of(reader, entry, known, &self.shutdown);
        self.join(&feed, revision.max(self.start_revision - 1));
    }

    fn join_if_running(&mut self, after: i64) {
        if let Some(feed) = self.feeds.running(&self.request.target.entry) {
            self.join(&feed, after);
        }
    }

    fn join(&mut self, feed: &Feed, after: i64) {
        if let Some(subscription) = feed.subscribe(self.interest(), after, self.format()) {
            self.source = Source::Shared(subscription);
        }
    }

    /// Switches to the group once this watch has caught up with it.
    fn join_group(&mut self) {
        if let (Source::Shared(own), Some((group, outlet))) = (&self.source, &self.group)
            && let Some(membership) = group.join(own, &self.reader)
        {
            membership.send_to(outlet.clone(), self.gzip.clone());
            self.source = Source::Group(membership);
        }
    }

    /// Takes note of the events that the group has sent through the outlet.
    fn note_sent_by_group(&mut self) {
        if let Source::Group(membership) = &self.source
            && let Some(revision) = membership.sent_revision()
        {
            self.has_sent = true;
            self.bookmarks.delivered(revision);
        }
    }

    /// Continues from a revision with the feed, or else with a cursor.
    async fn leave_group(&mut self, from_revision: i64) -> Result<(), ApiError> {
        self.start_revision = from_revision;
        self.join_if_running(from_revision - 1);
        match self.source {
            Source::Group(_) => self.connect().await.map_or(Ok(()), Err),
            _ => Ok(()),
        }
    }

    async fn write_changes(
        &mut self,
        batch: Changes,
        out: &mut Vec<Bytes>,
    ) -> Result<(), ApiError> {
        // No fan-out pays for a watch that has its own cursor.
        pace().await;
        let (mut writer, mut changes, mut bytes) = (self.writer(), batch.changes.into_iter(), 0);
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
        watch_cache::count(&EVENTS, &self.request.target.entry, out.len());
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
        let (mut writer, mut bytes) = (self.writer(), 0);
        let of_group = self.group.as_ref().and_then(|(group, _)| group.position());
        let delivering = subscription.deliver(async |event| {
            event.read_field_of(writer.selector, writer.entry, writer.reader);
            out.extend(writer.event(event).await?.inspect(|event| bytes += event.len()));
            Ok(bytes >= LIST_CHUNK_BYTES || Some(event.revision) == of_group)
        });
        let step = delivering.await?;
        if !out.is_empty() {
            subscription.record_delay(&self.request.target.entry);
        }
        watch_cache::count(&EVENTS, &self.request.target.entry, out.len());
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

    fn writer(&self) -> EventWriter<'_> {
        EventWriter {
            reader: &self.reader,
            entry: &self.request.target.entry,
            selector: &self.selection.selector,
            representation: self.request.representation,
            columns_sent: self.columns_sent,
            include: self.request.include,
            now_unix_seconds: Now::new(timer::wall_clock()).unix_seconds(),
        }
    }

    /// Takes the initial events from those of equal watches, if possible. Plain JSON is only copied anyway.
    async fn share_initial_events(&mut self) -> Option<()> {
        let format =
            self.format().filter(|_| self.request.representation != Representation::default())?;
        let (initial, reader) = (self.initial.as_mut()?, &self.reader);
        let (entry, selector) = (&self.request.target.entry, &self.selection.selector);
        let encode = async |objects: Vec<Stored>, _| {
            let mut writer = EventWriter::shared(selector, format, entry, reader);
            let (mut objects, mut out) = (objects.into_iter(), Vec::new());
            while objects.len() > 0 {
                writer.initial(&mut objects, out.len() + LIST_CHUNK_BYTES, &mut out).await?;
                pace().await;
            }
            Ok(out)
        };
        let variant = ("events", format.0 as u8, shape_code(format.1));
        let segments =
            Segments::of(reader, initial.chunks.as_ref()?, (variant, self.gzip.is_some()), encode)
                .await?;
        watch_cache::count(&INITIAL_EVENTS, entry, segments.objects());
        let pieces = match &self.gzip {
            Some(gzip) => gzip.add_segments(segments),
            None => segments.pieces().collect(),
        };
        initial.shared = pieces.into_iter();
        initial.chunks = None;
        Some(())
    }

    /// The next initial events, of about a chunk.
    async fn initial_events(&mut self) -> Result<Vec<u8>, ApiError> {
        let mut out = Vec::new();
        while out.len() < LIST_CHUNK_BYTES
            && let Some(mut initial) = self.initial.take()
        {
            if let Some(chunks) = initial.chunks.as_mut().filter(|_| initial.rest.len() == 0) {
                initial.rest = chunks.next_chunk().await?.unwrap_or_default().into_iter();
                watch_cache::count(&INITIAL_EVENTS, &self.request.target.entry, initial.rest.len());
            }
            pace().await;
            let mut writer = self.writer();
            if initial.rest.len() > 0 {
                let bytes: usize = initial.rest.as_slice().iter().map(|one| one.value.len()).sum();
                // With room for the object that fills it.
                out.reserve(bytes.min(LIST_CHUNK_BYTES * 9 / 8 - out.len()));
                writer.initial(&mut initial.rest, LIST_CHUNK_BYTES, &mut out).await?;
                self.columns_sent = writer.columns_sent;
                self.initial = Some(initial);
            } else if initial.bookmark {
                out.extend_from_slice(&writer.bookmark(self.start_revision - 1, true));
                self.columns_sent = writer.columns_sent;
                watch_cache::listed(&self.request.target, initial.begun_us);
            }
        }
        self.note_beginning();
        Ok(out)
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
