//! A feed holds one resource's recent changes for the watches of all cores. It indexes the watches,
//! so that a change wakes only those that it may match, and so only their cores.
//!
//! A watch has no queue, only a [`Subscription`] with the revision of its first unsent change. A
//! watch that falls behind the feed continues with its own cursor (`stream`). For a group that is behind,
//! the feed first grows to the limits of a backfill, because each member would need such a cursor.
//!
//! One lock guards a feed. Objects are read for the index, and events are transcoded, before it is
//! taken (`preparation`).

use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Waker};

use crate::limits::{
    FEED_BACKFILL_BYTES, FEED_BACKFILL_CHANGES, FEED_BYTES, FEED_CHANGES, FEED_SLICE,
};
use futures_channel::oneshot;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::storage::Change;
use mainstay_machinery::status::ApiError;
use mainstay_request::{Lock, LockGuard, Unmetered};
use mainstay_runtime::timer;
use slab::Slab;

use super::backfill_state::{Charge, Window};
use super::event::{Event, Format};
use super::index::Index;
use crate::metrics::watch_cache;
use crate::reader::ObjectReader;
use crate::reader::selection::{Selection, Selector};

/// One core's handle on the changes of one resource in one version.
pub struct Feed {
    pub entry: Rc<Entry>,
    pub(super) shared: Arc<SharedFeed>,
}

/// The part of a feed that the cores share.
pub(super) struct SharedFeed {
    state: Lock<State>,
    /// The feed takes no more changes until its groups have caught up.
    pub(super) waits_for_groups: AtomicBool,
}

/// What the watches of a feed need of a change.
pub(super) struct Needs {
    /// The fields that the index reads, and whether it reads labels.
    pub(super) fields: Vec<String>,
    pub(super) labels: bool,
    /// Some watch does not send the stored JSON.
    pub(super) transcodes: bool,
}

#[derive(Default)]
struct State {
    /// Oldest first, each with its revision.
    recent: VecDeque<(i64, Arc<Event>)>,
    bytes: usize,
    /// `recent` has all changes after this revision.
    evicted_revision: i64,
    /// All changes up to here were taken from the store.
    revision: i64,
    /// The oldest revision that a backfill may reach.
    backfill_floor: i64,
    /// Watches are resuming, so the larger limits of a backfill apply.
    is_extended: bool,
    backfill_window: Window,
    /// For the bytes beyond the ordinary limit.
    backfill_charge: Charge,
    /// The revisions after which watches wait for changes. A task reads them while there are any.
    backfill_waiters: Vec<(i64, oneshot::Sender<()>)>,
    /// The feed has ended.
    is_over: bool,
    /// It has ended because the store no longer has its history, whose oldest revision is this.
    expired_at: Option<i64>,
    subscribers: Slab<Subscriber>,
    /// How many of them have a `transcoding`.
    transcodings: usize,
    /// The `waiting` revision and the slot of each group that has pending changes.
    busy_groups: BTreeSet<(i64, usize)>,
    index: Index,
}

/// The objects that a watch selects.
#[derive(Clone)]
pub struct Interest {
    pub selection: Rc<Selection>,
    /// The key prefix.
    pub directory: String,
    /// The prefix covers all namespaces.
    pub everywhere: bool,
}

/// An [`Interest`] that any core can evaluate.
pub(super) struct Filter {
    pub(super) selector: Arc<Selector>,
    pub(super) directory: String,
    pub(super) everywhere: bool,
    /// Changes up to this revision were delivered before it subscribed.
    after: i64,
}

struct Subscriber {
    filter: Filter,
    /// Its format, if that is shared and is not plain JSON.
    transcoding: Option<Format>,
    /// Its position in its index bucket.
    at: usize,
    /// The first revision that may have unsent changes.
    waiting: Option<i64>,
    is_group: bool,
    waker: Option<Waker>,
}

/// The result of delivering pending changes.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Everything up to this revision was delivered.
    Delivered(i64),
    /// The watch must continue with its own cursor from this revision.
    Gone { from_revision: i64 },
}

/// The revisions that a backfill reads.
pub(super) struct Gap {
    pub(super) after: i64,
    pub(super) until: i64,
    /// The changes and bytes that the feed has room for.
    pub(super) room: (usize, usize),
    was_extended: bool,
}

impl Feed {
    /// Creates an empty feed that starts after `revision`.
    pub fn new(entry: Rc<Entry>, revision: i64) -> Feed {
        Feed { entry, shared: Arc::new(SharedFeed::new(revision, Charge::default())) }
    }

    /// Appends the changes of whole revisions and wakes the matching watches.
    pub fn add(&self, changes: impl Iterator<Item = Change>, reader: &ObjectReader) {
        let events: Vec<Arc<Event>> = changes.map(Event::new).map(Arc::new).collect();
        self.shared.append(&events, &self.entry, reader).into_iter().for_each(Waker::wake);
    }

    /// Subscribes a watch that has everything up to `after`. Returns `None` if later changes have
    /// been evicted.
    pub fn join(
        self: &Rc<Self>,
        interest: Interest,
        after: i64,
        _reader: &ObjectReader,
    ) -> Option<Subscription> {
        self.subscribe(interest, after, None)
    }

    /// Like [`join`](Self::join). The feed prepares the watch's events in this format.
    pub(super) fn subscribe(
        &self,
        interest: Interest,
        after: i64,
        format: Option<Format>,
    ) -> Option<Subscription> {
        let transcoding = format.filter(|format| *format != Format::default());
        // The tables are shared, so their growth is not charged to the watch that happens to cause it.
        let _unmetered = Unmetered::begin();
        let state = &mut *self.shared.lock();
        if state.is_over || after < state.evicted_revision {
            return None;
        }
        let filter = Filter::new(interest, after);
        let slot = state.subscribers.vacant_key();
        let at = state.index.insert(slot, &filter);
        let waiting = state.revision_after(after);
        state.transcodings += usize::from(transcoding.is_some());
        state.subscribers.insert(Subscriber {
            filter,
            transcoding,
            at,
            waiting,
            is_group: false,
            waker: None,
        });
        let begun_us = timer::monotonic_us();
        let read_us = 0.into();
        Some(Subscription { feed: self.shared.clone(), slot, begun_us, read_us })
    }
}

impl SharedFeed {
    pub(super) fn new(revision: i64, backfill_charge: Charge) -> SharedFeed {
        let state = Lock::new(State {
            evicted_revision: revision,
            revision,
            backfill_charge,
            ..State::default()
        });
        SharedFeed { state, waits_for_groups: false.into() }
    }

    fn lock(&self) -> LockGuard<'_, State> {
        self.state.lock()
    }

    pub(super) fn has_busy_groups(&self) -> bool {
        !self.lock().busy_groups.is_empty()
    }

    pub(super) fn needs(&self) -> Needs {
        let state = self.lock();
        let (fields, labels) = state.index.reads();
        Needs { fields, labels, transcodes: state.transcodings > 0 }
    }

    /// The formats that a change has to be transcoded to, each with a selector that matches it.
    pub(super) fn transcodings(
        &self,
        event: &Event,
        entry: &Entry,
        reader: &ObjectReader,
    ) -> Vec<(Arc<Selector>, Format)> {
        let state = self.lock();
        let mut wanted = Vec::new();
        for slot in state.index.concerned(event, entry, reader) {
            let Subscriber { filter, transcoding, .. } = &state.subscribers[slot];
            if let Some(format) = *transcoding
                && wanted.iter().all(|(_, known)| *known != format)
                && filter.wants(event, entry, reader)
            {
                wanted.push((filter.selector.clone(), format));
            }
        }
        wanted
    }

    /// Appends the changes of whole revisions. Returns the wakers of the matching watches.
    pub(super) fn append(
        &self,
        events: &[Arc<Event>],
        entry: &Entry,
        reader: &ObjectReader,
    ) -> Vec<Waker> {
        let mut woken = Vec::new();
        for of_revision in events.chunk_by(|one, next| one.revision == next.revision) {
            let state = &mut *self.lock();
            for event in of_revision {
                for slot in state.index.concerned(event, entry, reader) {
                    let subscriber = &mut state.subscribers[slot];
                    if subscriber.waiting.is_none() && subscriber.filter.wants(event, entry, reader)
                    {
                        woken.extend(subscriber.waker.take());
                        state.set_waiting(slot, Some(event.revision));
                    }
                }
                state.push(event.clone());
            }
        }
        woken
    }

    /// Everything up to `revision` has been added.
    pub(super) fn reached(&self, revision: i64) {
        let mut state = self.lock();
        state.revision = state.revision.max(revision);
    }

    /// Frees the changes of an idle feed, unless a group or resuming watches need them.
    pub(super) fn clear_recent(&self) {
        let mut state = self.lock();
        let is_needed = state.is_extended || !state.busy_groups.is_empty();
        let Some(&(newest, _)) = state.recent.back().filter(|_| !is_needed) else { return };
        state.evicted_revision = newest;
        state.bytes = 0;
        state.charge();
        let recent = std::mem::take(&mut state.recent);
        drop((state, recent));
    }

    pub(super) fn revision(&self) -> i64 {
        self.lock().revision
    }

    pub(super) fn is_over(&self) -> bool {
        self.lock().is_over
    }

    /// Notes that no watch may go on from this feed: after a restore, its revisions mean other changes.
    pub(super) fn expire(&self, oldest: i64) {
        self.lock().expired_at = Some(oldest);
    }

    pub(super) fn expired_at(&self) -> Option<i64> {
        self.lock().expired_at
    }

    /// Ends the feed and wakes all watches.
    pub(super) fn end(&self) {
        let mut state = self.lock();
        state.is_over = true;
        state.backfill_waiters.clear();
        let subscribers = state.subscribers.iter_mut();
        let woken: Vec<Waker> = subscribers.filter_map(|(_, one)| one.waker.take()).collect();
        drop(state);
        woken.into_iter().for_each(Waker::wake);
    }

    /// Queues a watch if the feed lacks changes after its revision, and may read them. Returns what ends with
    /// that attempt, and whether the caller must start the task that makes it.
    pub(super) fn await_backfill(
        &self,
        after: i64,
        now_ms: u64,
    ) -> Option<(oneshot::Receiver<()>, bool)> {
        let mut state = self.lock();
        if after < state.evicted_revision && state.backfill_window.miss(now_ms) {
            state.backfill_floor = 0;
        }
        let (sender, receiver) = state.needs_backfill(after).then(oneshot::channel)?;
        state.backfill_waiters.push((after, sender));
        Some((receiver, state.backfill_waiters.len() == 1))
    }

    /// Wakes the watches that need no further backfill, and returns the oldest revision of the others.
    pub(super) fn next_backfill(&self) -> Option<i64> {
        let mut state = self.lock();
        let mut waiters = std::mem::take(&mut state.backfill_waiters);
        waiters.retain(|(after, sender)| state.needs_backfill(*after) && !sender.is_canceled());
        state.backfill_waiters = waiters;
        state.backfill_waiters.iter().map(|(after, _)| *after).min()
    }

    /// An empty charge, for changes that are being read.
    pub(super) fn backfill_charge(&self) -> Charge {
        self.lock().backfill_charge.another()
    }

    /// What to read so that the feed has all changes after a revision.
    pub(super) fn begin_backfill(&self, after: i64) -> Option<Gap> {
        let mut state = self.lock();
        if !state.needs_backfill(after) {
            return None;
        }
        let was_extended = std::mem::replace(&mut state.is_extended, true);
        let room = (
            FEED_BACKFILL_CHANGES.saturating_sub(state.recent.len()),
            FEED_BACKFILL_BYTES.saturating_sub(state.bytes),
        );
        Some(Gap { after, until: state.evicted_revision, room, was_extended })
    }

    /// Prepends the changes of a gap. `None` if they could not be read.
    pub(super) fn end_backfill(&self, gap: &Gap, events: Option<Vec<Event>>) {
        let state = &mut *self.lock();
        let events = events.filter(|_| state.evicted_revision == gap.until);
        if events.as_ref().is_none_or(Vec::is_empty) {
            state.is_extended &= gap.was_extended;
        }
        let Some(events) = events else {
            // Halving the range bounds the number of failures.
            let middle = gap.until - (gap.until - gap.after) / 2;
            state.backfill_floor = state.backfill_floor.max(middle);
            return;
        };
        // A revision may have been evicted in part.
        while state.recent.front().is_some_and(|(revision, _)| *revision <= gap.until) {
            state.evict();
        }
        for event in events.into_iter().rev() {
            state.bytes += event.size();
            state.recent.push_front((event.revision, Arc::new(event)));
        }
        state.evicted_revision = gap.after;
        state.charge();
    }

    /// Ends the time in which watches resume, if that is due.
    pub(super) fn advance_backfill_window(&self, now_ms: u64) {
        let mut state = self.lock();
        if state.backfill_window.advance(now_ms) {
            state.backfill_floor = i64::MAX;
            state.is_extended = false;
        }
    }
}

impl State {
    fn needs_backfill(&self, after: i64) -> bool {
        !self.is_over && (self.backfill_floor..self.evicted_revision).contains(&after)
    }

    /// The position of the first change after a revision.
    fn position_after(&self, revision: i64) -> usize {
        // Most watches want the newest change or none.
        let newer = self.recent.iter().rev().take(2).position(|(own, _)| *own <= revision);
        match newer {
            Some(newer) => self.recent.len() - newer,
            None => self.recent.partition_point(|(own, _)| *own <= revision),
        }
    }

    /// The revision of the first change after a revision.
    fn revision_after(&self, revision: i64) -> Option<i64> {
        self.recent.get(self.position_after(revision)).map(|(own, _)| *own)
    }

    fn push(&mut self, event: Arc<Event>) {
        self.revision = self.revision.max(event.revision);
        self.bytes += event.size();
        self.recent.push_back((event.revision, event));
        while self.is_too_large() || !self.charge() {
            self.evict();
            if self.is_extended {
                self.backfill_floor = i64::MAX;
            }
        }
    }

    fn is_too_large(&self) -> bool {
        // The watches of a group that is behind expire and resume from shortly before its position.
        let group_needs_oldest = self.busy_groups.first().is_some_and(|(waiting, _)| {
            let sent = self.position_after(waiting - 1);
            let unsent = self.recent.len() - sent;
            sent < unsent.min(FEED_CHANGES)
        });
        let (changes, bytes) = if self.is_extended || group_needs_oldest {
            (FEED_BACKFILL_CHANGES, FEED_BACKFILL_BYTES)
        } else {
            (FEED_CHANGES, FEED_BYTES)
        };
        self.recent.len() > changes || self.bytes > bytes
    }

    /// Returns the previous value.
    fn set_waiting(&mut self, slot: usize, waiting: Option<i64>) -> Option<i64> {
        let subscriber = &mut self.subscribers[slot];
        let before = std::mem::replace(&mut subscriber.waiting, waiting);
        if subscriber.is_group {
            if let Some(revision) = before {
                self.busy_groups.remove(&(revision, slot));
            }
            self.busy_groups.extend(waiting.map(|revision| (revision, slot)));
        }
        before
    }

    /// Returns whether the changes fit into the memory for backfills.
    fn charge(&mut self) -> bool {
        self.backfill_charge.resize(self.bytes.saturating_sub(FEED_BYTES))
    }

    fn evict(&mut self) {
        let Some((revision, oldest)) = self.recent.pop_front() else { return };
        self.bytes -= oldest.size();
        self.evicted_revision = revision;
    }
}

impl Filter {
    pub(super) fn new(interest: Interest, after: i64) -> Filter {
        let Interest { selection, directory, everywhere } = interest;
        Filter { selector: selection.selector.clone(), directory, everywhere, after }
    }

    /// Whether a change matches, as far as can be told without reading its objects.
    fn covers(&self, event: &Event) -> bool {
        let name = self.selector.name.as_bytes();
        event.revision > self.after
            && (self.everywhere || event.key.starts_with(self.directory.as_bytes()))
            && (name.is_empty() || event.has_name(name))
            && self.selector.exact_field().is_none_or(|field| event.may_have_field(field))
    }

    /// Whether a change matches, or matching fails with an error. For a wide one, the watch finds out.
    fn wants(&self, event: &Event, entry: &Entry, reader: &ObjectReader) -> bool {
        self.covers(event)
            && (event.is_large
                || !matches!(event.classify(&self.selector, entry, reader), Ok(None)))
    }
}

/// A watch's subscription to a feed, until it is dropped.
pub struct Subscription {
    feed: Arc<SharedFeed>,
    slot: usize,
    begun_us: u64,
    /// When the first change of the latest delivery was read.
    read_us: std::sync::atomic::AtomicU64,
}

impl Subscription {
    /// Records the delay of the latest delivery, unless its changes are older than the watch.
    pub(super) fn record_delay(&self, entry: &Entry) {
        let read_us = self.read_us.swap(0, Ordering::Relaxed);
        if read_us > self.begun_us {
            watch_cache::dispatched(entry, "total", read_us);
        }
    }

    pub(super) fn feed(&self) -> &Arc<SharedFeed> {
        &self.feed
    }

    /// The feed keeps a group's pending changes, so a group must not wait for any client.
    pub(super) fn set_group(&self, is_group: bool) {
        let mut state = self.feed.lock();
        let waiting = state.set_waiting(self.slot, None);
        state.subscribers[self.slot].is_group = is_group;
        state.set_waiting(self.slot, waiting);
    }

    /// The revision up to which the watch has everything, unless it is ahead of the feed.
    pub(super) fn position(&self) -> Option<i64> {
        let state = self.feed.lock();
        let Subscriber { filter, waiting, .. } = &state.subscribers[self.slot];
        let position = waiting.map_or(state.revision, |waiting| waiting - 1);
        (filter.after <= position).then_some(position)
    }

    /// Ready when changes are pending or the feed has ended.
    pub(super) fn poll_ready(&self, context: &mut Context<'_>) -> Poll<()> {
        let state = &mut *self.feed.lock();
        let subscriber = &mut state.subscribers[self.slot];
        if state.is_over || subscriber.waiting.is_some() {
            return Poll::Ready(());
        }
        subscriber.waker = Some(context.waker().clone());
        Poll::Pending
    }

    /// Passes on pending changes in order until the callback returns true, then completes the
    /// current revision. The callback applies the selectors.
    pub(super) async fn deliver(
        &self,
        mut deliver: impl AsyncFnMut(&Arc<Event>) -> Result<bool, ApiError>,
    ) -> Result<Step, ApiError> {
        let (events, mut delivered) = match self.pending() {
            Ok(pending) => pending,
            Err(step) => return Ok(step),
        };
        self.read_us.store(events.first().map_or(0, |event| event.read_us), Ordering::Relaxed);
        for of_revision in events.chunk_by(|one, next| one.revision == next.revision) {
            let mut is_enough = false;
            for event in of_revision {
                is_enough |= deliver(event).await?;
            }
            if is_enough {
                delivered = of_revision[0].revision;
                break;
            }
        }
        // Changes that were added meanwhile did not mark the watch, since it was still waiting.
        let mut state = self.feed.lock();
        let waiting = if delivered < state.evicted_revision {
            Some(delivered + 1)
        } else {
            state.revision_after(delivered)
        };
        state.set_waiting(self.slot, waiting);
        Ok(Step::Delivered(waiting.map_or(state.revision, |_| delivered)))
    }

    /// The watch's changes among the next few whole revisions, and the last of those revisions.
    fn pending(&self) -> Result<(Vec<Arc<Event>>, i64), Step> {
        let state = self.feed.lock();
        let Subscriber { filter, waiting, .. } = &state.subscribers[self.slot];
        let synced = state.revision.max(filter.after);
        let mut last = match *waiting {
            None if state.is_over => return Err(Step::Gone { from_revision: synced + 1 }),
            None => return Err(Step::Delivered(synced)),
            Some(from_revision) if from_revision <= state.evicted_revision => {
                return Err(Step::Gone { from_revision });
            }
            Some(from_revision) => from_revision - 1,
        };
        let mut events = Vec::new();
        for (examined, (revision, event)) in
            state.recent.range(state.position_after(last)..).enumerate()
        {
            if examined >= FEED_SLICE && *revision > last {
                break;
            }
            last = *revision;
            events.extend(filter.covers(event).then(|| event.clone()));
        }
        Ok((events, last))
    }

    /// The revision up to which everything was delivered, if nothing is pending.
    pub(super) fn synced_revision(&self) -> Option<i64> {
        let state = self.feed.lock();
        let subscriber = &state.subscribers[self.slot];
        subscriber.waiting.is_none().then(|| state.revision.max(subscriber.filter.after))
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        let state = &mut *self.feed.lock();
        state.set_waiting(self.slot, None);
        let subscriber = state.subscribers.remove(self.slot);
        state.transcodings -= usize::from(subscriber.transcoding.is_some());
        // The position is stored, because searching would be quadratic when many watches end at
        // once.
        if let Some(moved) = state.index.remove(subscriber.at, &subscriber.filter) {
            state.subscribers[moved].at = subscriber.at;
        }
    }
}
