//! The state of one watch stream.

use std::collections::VecDeque;
use std::rc::Rc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures_util::future::{FutureExt, LocalBoxFuture};
use futures_util::stream;
use http::Response;
use mainstay_engine::request::{self, KeyRange, WatchBatch};
use mainstay_engine::{Revision, StoreError};
use mainstay_net::client_memory::ReservedBytes;
use mainstay_net::grpc::{self, Status};
use mainstay_net::outlet::Outlet;
use mainstay_net::usage::OpenWatch;
use mainstay_net::wake_flag::WakeFlag;
use mainstay_net::{BoxedBody, RequestBody};
use mainstay_proto::watch::{FilterType, WatchCreateRequest, WatchRequest, WatchRequestUnion};
use mainstay_runtime::{pacer, timer, yield_now};

use super::capacity::{self, WatcherCapacity};
use super::cursor::{self, Cursor};
use super::dispatcher::Membership;
use super::message;
use super::progress::Progress;
use super::requests::Requests;
use super::rights::Rights;
use super::watchers::{Entry, Slot, Watchers};
use crate::metrics::{CallGuard, Counted};
use crate::{Caller, EtcdServer, convert, errors, limits};

/// Watchers rechecked against changed permissions before yielding: about a millisecond.
const RECHECKS_PER_TURN: usize = 512;

/// Serves a Watch call until the client ends it.
pub(crate) async fn serve(
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    body: RequestBody,
    call: CallGuard,
) -> Response<BoxedBody> {
    let session = Box::new(Session::new(server.clone(), caller.clone(), body, call));
    let outlet = session.outlet.clone();
    let mut session = Some(session);
    // Owns the session during a step that may block. Delivering all but large batches needs no
    // future.
    let mut async_step: Option<LocalBoxFuture<'static, Result<Box<Session>, Status>>> = None;
    let messages = stream::poll_fn(move |context| {
        loop {
            if let Some(running) = &mut async_step {
                let done = ready!(running.as_mut().poll(context));
                async_step = None;
                session = Some(done?);
            }
            let Some(idle) = &mut session else { return Poll::Ready(None) };
            match ready!(idle.poll_next(context)) {
                Next::Message(bytes) => return Poll::Ready(Some(Ok(bytes))),
                Next::AsyncStep(trigger) => {
                    async_step =
                        session.take().map(|idle| idle.run_async_step(trigger).boxed_local());
                }
            }
        }
    });
    server.stream(&caller, messages).await.map(|body| body.with_outlet(Some(outlet)))
}

struct Session {
    server: Rc<EtcdServer>,
    rights: Rights,
    call: CallGuard,
    watchers: Watchers,
    room: WatcherCapacity,
    /// The memory of vacant watcher slots.
    spare: ReservedBytes,
    next_id: i64,
    progress: Progress,
    /// Guards the polling of everything but events.
    wake_flag: WakeFlag,
    rare: Box<RareEvents>,
    /// The encoded but unsent messages of one step.
    outgoing: VecDeque<Bytes>,
    /// The memory of the events among them.
    reserved: ReservedBytes,
    /// The bytes of events since the stream was last idle, or took a slice of the bulk class.
    unpaced_bytes: usize,
    /// Paused during an async step, and while a progress notification waits.
    outlet: Outlet,
    _counted: Counted,
}

/// What a stream waits for, other than events and permission changes.
struct RareEvents {
    /// `None` once the client has closed its side; the watchers continue.
    requests: Option<Requests>,
    /// Runs while any watcher wants progress notifications.
    interval: Option<LocalBoxFuture<'static, ()>>,
    /// This stream's offset, in sixteenths of a tenth of the interval.
    jitter: u32,
    stopping: LocalBoxFuture<'static, ()>,
}

enum Trigger {
    Request(Bytes),
    Batch(Slot, Result<WatchBatch, StoreError>),
    IntervalPassed,
    RightsChanged,
    Backlog,
    End(Status),
}

enum Next {
    Message(Bytes),
    AsyncStep(Trigger),
}

impl RareEvents {
    fn poll(&mut self, rights: &mut Rights, context: &mut Context<'_>) -> Poll<Trigger> {
        if self.stopping.poll_unpin(context).is_ready() {
            return Poll::Ready(Trigger::End(errors::STOPPED.into()));
        }
        if rights.poll_changed(context).is_ready() {
            return Poll::Ready(Trigger::RightsChanged);
        }
        if let Some(requests) = &mut self.requests {
            match requests.poll_next(context) {
                Poll::Ready(Ok(Some(bytes))) => return Poll::Ready(Trigger::Request(bytes)),
                Poll::Ready(Err(status)) => return Poll::Ready(Trigger::End(status)),
                Poll::Ready(Ok(None)) => self.requests = None,
                Poll::Pending => {}
            }
        }
        let Some(interval) = &mut self.interval else { return Poll::Pending };
        ready!(interval.poll_unpin(context));
        self.interval = None;
        Poll::Ready(Trigger::IntervalPassed)
    }
}

impl Session {
    fn new(
        server: Rc<EtcdServer>,
        caller: Rc<Caller>,
        body: RequestBody,
        call: CallGuard,
    ) -> Session {
        let shutdown = server.shutdown.clone();
        Session {
            rights: Rights::new(&server, caller.clone()),
            room: WatcherCapacity::new(caller),
            spare: ReservedBytes::connection(),
            call,
            watchers: Watchers::new(),
            next_id: 0,
            progress: Progress::default(),
            wake_flag: WakeFlag::default(),
            rare: Box::new(RareEvents {
                requests: Some(Requests::new(body)),
                interval: None,
                jitter: server.count_stream() % 16,
                stopping: Box::pin(async move { shutdown.requested().await }),
            }),
            outgoing: VecDeque::new(),
            reserved: ReservedBytes::connection(),
            unpaced_bytes: 0,
            outlet: Outlet::default(),
            _counted: server.metrics.count(|core| &core.watch_streams),
            server,
        }
    }

    /// Polled only when the client can take a message, which is the only flow control needed.
    fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Next> {
        let mut is_idle = false;
        loop {
            if self.progress.is_pending() {
                self.notify_progress();
            }
            if let Some(bytes) = self.outgoing.pop_front() {
                self.reserved.set(self.reserved.bytes().saturating_sub(bytes.len()));
                self.call.sent(bytes.len());
                self.unpaced_bytes += bytes.len();
                return Poll::Ready(Next::Message(bytes));
            }
            if is_idle {
                self.unpaced_bytes = 0;
                self.outlet.set_paused(self.progress.is_pending());
                return Poll::Pending;
            }
            let rare =
                self.wake_flag.poll(context, |context| self.rare.poll(&mut self.rights, context));
            if rare.is_ready() {
                return rare.map(Next::AsyncStep);
            }
            if self.unpaced_bytes >= limits::WATCH_UNPACED_BYTES {
                return Poll::Ready(Next::AsyncStep(Trigger::Backlog));
            }
            match self.watchers.poll_next(context, self.rights.version()) {
                Poll::Ready((slot, batch))
                    if self.rights.have_changed() || batch.as_ref().is_ok_and(cursor::is_large) =>
                {
                    return Poll::Ready(Next::AsyncStep(Trigger::Batch(slot, batch)));
                }
                Poll::Ready((slot, batch)) => self.deliver(slot, batch),
                // A watcher may have advanced without finding events, so check progress once more.
                Poll::Pending => is_idle = true,
            }
        }
    }

    /// Queues the pending progress notifications, unless a watcher is behind.
    fn notify_progress(&mut self) {
        let begun_us = timer::monotonic_us();
        self.progress.notify(&self.watchers, |watch_id, revision| {
            self.outgoing.push_back(message::progress(self.server.header(revision), watch_id));
        });
        if !self.progress.is_pending() {
            self.server.metrics.watches.progress_sent(begun_us);
        }
    }

    async fn run_async_step(mut self: Box<Self>, trigger: Trigger) -> Result<Box<Self>, Status> {
        self.outlet.set_paused(true);
        if let Err(status) = self.handle(trigger).await {
            self.call.end(status.code);
            return Err(status);
        }
        self.wake_flag.force_poll();
        Ok(self)
    }

    async fn handle(&mut self, trigger: Trigger) -> Result<(), Status> {
        if self.rights.have_changed() && !matches!(trigger, Trigger::End(_)) {
            self.renew_permits().await?;
        }
        match trigger {
            Trigger::End(status) => return Err(status),
            Trigger::RightsChanged => {}
            Trigger::Backlog => {
                self.unpaced_bytes = 0;
                pacer::pace().await;
            }
            Trigger::Request(bytes) => {
                self.call.received(bytes.len());
                self.request(grpc::decode(bytes)?).await?;
            }
            Trigger::Batch(slot, Ok(batch)) if cursor::is_large(&batch) => {
                self.deliver_large(slot, batch).await;
            }
            Trigger::Batch(slot, batch) => self.deliver(slot, batch),
            Trigger::IntervalPassed => {
                if self.watchers.iter().any(|entry| entry.progress_notify) {
                    self.progress.interval_passed(self.server.store.published_revision());
                    self.start_interval();
                }
            }
        }
        Ok(())
    }

    async fn request(&mut self, request: WatchRequest) -> Result<(), Status> {
        let begun_us = timer::monotonic_us();
        match request.request_union {
            Some(WatchRequestUnion::Create(create)) => self.create(create).await?,
            Some(WatchRequestUnion::Cancel(cancel)) => self.cancel(cancel.watch_id),
            Some(WatchRequestUnion::Progress(_)) => {
                // The revision that this core's watchers can have reached; later commits are still
                // in transit.
                self.progress.request(self.server.store.published_revision());
                return Ok(());
            }
            // etcd ignores unknown requests.
            None => return Ok(()),
        }
        self.server.metrics.watches.control_handled(begun_us);
        Ok(())
    }

    /// Cancels the watchers whose user has lost permission.
    async fn renew_permits(&mut self) -> Result<(), Status> {
        self.rights.note_change();
        let mut ended = Vec::new();
        for (number, entry) in self.watchers.iter().enumerate() {
            if number % RECHECKS_PER_TURN == RECHECKS_PER_TURN - 1 {
                yield_now().await;
            }
            if let Some(reason) = self.rights.lost(&entry.permit).await? {
                ended.push((entry.watch_id, reason));
            }
        }
        for (watch_id, reason) in ended {
            self.end(watch_id, reason);
        }
        Ok(())
    }

    async fn create(&mut self, create: WatchCreateRequest) -> Result<(), Status> {
        // Copy, because a slice would retain the whole received buffer.
        let create = WatchCreateRequest {
            key: Bytes::copy_from_slice(&create.key),
            range_end: Bytes::copy_from_slice(&create.range_end),
            ..create
        };
        let payer = self.rights.charge(&create);
        let needs_read_index =
            || self.rare.requests.as_mut().is_none_or(Requests::needs_read_index);
        let permit = match self.rights.permit(&create, needs_read_index).await? {
            Ok(permit) => permit,
            Err(reason) => {
                let header = self.server.header(self.server.store.revision());
                self.outgoing.push_back(message::refused(header, &reason));
                return Ok(());
            }
        };
        let watch_id = match self.check(&create) {
            Ok(watch_id) => watch_id,
            Err(reason) => {
                let header = self.server.header(self.server.store.revision());
                self.outgoing.push_back(message::refused(header, reason));
                return Ok(());
            }
        };
        let progress_notify = create.progress_notify;
        let fragment = create.fragment;
        let start_revision = create.start_revision;
        let cost = capacity::cost(&create);
        match self.server.store.watch(watch_request(create)).await {
            Ok(watcher) => {
                // Until the stream's first response, a wait restores the payer of the call.
                payer.resume();
                let header = self.server.header(watcher.created_revision());
                self.outgoing.push_back(message::created(header, watch_id));
                let cursor = Cursor {
                    watch_id,
                    fragment,
                    silent: true,
                    delivered: sent_before(start_revision, watcher.created_revision()),
                    latest_event: 0,
                    watcher,
                    open: OpenWatch::begin(),
                    unsent: None,
                };
                self.room.add(cost);
                self.watchers.insert(|waker| Entry {
                    watch_id,
                    membership: Membership::new(&self.server, cursor, waker, self.outlet.clone()),
                    permit,
                    progress_notify,
                    start_revision,
                    cost,
                    _counted: self.server.metrics.count(|core| &core.watchers),
                });
                self.progress.watcher_added(watch_id);
                if progress_notify && self.rare.interval.is_none() {
                    self.start_interval();
                }
                Ok(())
            }
            // As in etcd, the watcher is created and then cancelled.
            Err(StoreError::Compacted { compacted, .. }) => {
                let header = self.server.header(self.server.store.revision());
                self.outgoing.push_back(message::created(header, watch_id));
                let header = self.server.header(0);
                self.outgoing.push_back(message::compacted(header, watch_id, compacted));
                Ok(())
            }
            Err(error) => Err(errors::from_store(error)),
        }
    }

    /// The ID for a new watcher, or the reason for refusing it.
    fn check(&mut self, create: &WatchCreateRequest) -> Result<i64, &'static str> {
        if create.start_revision < 0 {
            return Err(errors::WATCH_COMPACTED);
        }
        if !matches!(&create.range_end[..], [] | [0]) && create.key >= create.range_end {
            return Err(errors::WATCH_EMPTY_RANGE);
        }
        if !self.room.can_add(capacity::cost(create)) {
            return Err(errors::TOO_MANY_REQUESTS.1);
        }
        if create.watch_id != 0 {
            return if self.watchers.contains(create.watch_id) {
                Err(errors::WATCH_DUPLICATE_ID)
            } else {
                Ok(create.watch_id)
            };
        }
        while self.watchers.contains(self.next_id) {
            self.next_id += 1;
        }
        let watch_id = self.next_id;
        self.next_id += 1;
        Ok(watch_id)
    }

    /// Cancels a watcher. As in etcd, an unknown ID is ignored.
    fn cancel(&mut self, watch_id: i64) {
        self.end(watch_id, String::new());
    }

    fn end(&mut self, watch_id: i64, reason: String) {
        if self.forget(watch_id) {
            let header = self.server.header(self.server.store.revision());
            self.outgoing.push_back(message::canceled(header, watch_id, reason));
        }
    }

    /// Removes a watcher, and returns whether it existed.
    fn forget(&mut self, watch_id: i64) -> bool {
        let Some(entry) = self.watchers.remove(watch_id) else { return false };
        self.progress.event_sent(entry.membership.cursor().latest_event);
        self.room.remove(entry.cost);
        self.spare.set(self.watchers.spare_bytes());
        true
    }

    fn deliver(&mut self, slot: Slot, batch: Result<WatchBatch, StoreError>) {
        // It may have lost its permission meanwhile.
        let Some(entry) = self.watchers.at(slot) else { return };
        let watch_id = entry.watch_id;
        let batch = match batch {
            Ok(batch) => batch,
            Err(error) => return self.fail(watch_id, &error),
        };
        let begun_us = timer::monotonic_us();
        entry.membership.cursor().deliver(&self.server, &batch, |message| {
            self.reserved.set(self.reserved.bytes() + message.len());
            self.outgoing.push_back(message);
        });
        self.server.metrics.watches.events_sent(begun_us, 1, batch.events.len());
    }

    async fn deliver_large(&mut self, slot: Slot, batch: WatchBatch) {
        let Some(entry) = self.watchers.at(slot) else { return };
        let begun_us = timer::monotonic_us();
        let events = batch.events.len();
        let encoding = entry.membership.cursor().deliver_large(&self.server, batch);
        for message in encoding.await {
            self.reserved.set(self.reserved.bytes() + message.len());
            self.outgoing.push_back(message);
        }
        self.server.metrics.watches.events_sent(begun_us, 1, events);
    }

    fn fail(&mut self, watch_id: i64, error: &StoreError) {
        self.forget(watch_id);
        let header = self.server.header(0);
        self.outgoing.push_back(match error {
            StoreError::Compacted { compacted, .. } => {
                message::compacted(header, watch_id, *compacted)
            }
            // The store is stopping, which also ends this stream, or it cannot read its history.
            other => message::broken(header, watch_id, &other.to_string()),
        });
    }

    /// Adds jitter, so that streams opened together do not notify at the same moment.
    fn start_interval(&mut self) {
        let interval = self.server.options.progress_interval;
        let sleep = timer::sleep(interval + interval / 160 * self.rare.jitter);
        self.rare.interval = Some(Box::pin(sleep));
    }
}

/// The revision up to which a new watcher has nothing to send.
fn sent_before(start_revision: Revision, created_revision: Revision) -> Revision {
    if (1..=created_revision).contains(&start_revision) {
        start_revision - 1
    } else {
        created_revision
    }
}

/// Converts a create request that passed [`Session::check`].
fn watch_request(create: WatchCreateRequest) -> request::WatchRequest {
    let filters: Vec<FilterType> = create.filters().collect();
    // An empty key means the smallest key.
    let key = if create.key.is_empty() { Bytes::from_static(&[0]) } else { create.key };
    let range: KeyRange = convert::key_range(key, create.range_end);
    request::WatchRequest {
        range,
        start_revision: create.start_revision,
        previous: create.prev_kv,
        no_put: filters.contains(&FilterType::NoPut),
        no_delete: filters.contains(&FilterType::NoDelete),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_watcher_that_begins_in_the_past_is_behind() {
        for (start_revision, created_revision, expected) in
            [(0, 9, 9), (1, 9, 0), (4, 9, 3), (9, 9, 8), (10, 9, 9), (1_000, 9, 9)]
        {
            assert_eq!(sent_before(start_revision, created_revision), expected, "{start_revision}");
        }
    }
}
