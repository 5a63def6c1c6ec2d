//! A feed reads one resource's changes from the store once for all watches of a core. It indexes
//! the watches, so that a change wakes only those that it may match.
//!
//! A watch has no queue, only a [`Subscription`] that points at its first unsent change in a ring
//! of recent changes. A watch that falls behind the ring continues with its own cursor (`stream`).

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use mainstay_machinery::limits::{FEED_BYTES, FEED_CHANGES};
use mainstay_machinery::status::ApiError;
use slab::Slab;

use super::event::Event;
use super::index::Index;
use crate::registry::Registry;
use crate::registry::catalog::Entry;
use crate::registry::selection::Selection;
use crate::storage::Change;

/// The changes of one resource in one version.
pub struct Feed {
    pub entry: Rc<Entry>,
    state: RefCell<State>,
}

#[derive(Default)]
struct State {
    /// Oldest first. `first` is the sequence number of the oldest.
    recent: VecDeque<Event>,
    first: u64,
    bytes: usize,
    /// Changes up to this revision may have left the ring.
    evicted_revision: i64,
    /// All changes up to here were taken from the store.
    revision: i64,
    /// The feed has ended.
    is_over: bool,
    subscribers: Slab<Subscriber>,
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

struct Subscriber {
    interest: Interest,
    /// Its position in its index bucket.
    at: usize,
    /// Changes up to this revision were delivered before it subscribed.
    after: i64,
    /// The number and the revision of the first change that it has not sent.
    waiting: Option<(u64, i64)>,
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

impl Feed {
    /// Creates an empty feed that starts after `revision`.
    pub fn new(entry: Rc<Entry>, revision: i64) -> Feed {
        let state = State { evicted_revision: revision, revision, ..State::default() };
        Feed { entry, state: RefCell::new(state) }
    }

    /// Appends the changes of whole revisions and wakes the matching watches.
    pub fn add(&self, changes: impl Iterator<Item = Change>, registry: &Registry) {
        let mut woken = Vec::new();
        let mut state = self.state.borrow_mut();
        let state = &mut *state;
        for change in changes {
            let event = Event::new(change);
            let number = state.first + state.recent.len() as u64;
            for slot in state.index.concerned(&event, &self.entry, registry) {
                let subscriber = &mut state.subscribers[slot];
                if subscriber.waiting.is_none() && subscriber.wants(&event, registry) {
                    subscriber.waiting = Some((number, event.revision));
                    woken.extend(subscriber.waker.take());
                }
            }
            state.bytes += event.size();
            state.recent.push_back(event);
            while state.recent.len() > FEED_CHANGES || state.bytes > FEED_BYTES {
                let Some(oldest) = state.recent.pop_front() else { break };
                state.first += 1;
                state.bytes -= oldest.size();
                state.evicted_revision = oldest.revision;
            }
        }
        woken.into_iter().for_each(Waker::wake);
    }

    /// Everything up to `revision` has been added.
    pub(super) fn reached(&self, revision: i64) {
        let mut state = self.state.borrow_mut();
        state.revision = state.revision.max(revision);
    }

    /// Frees the ring of an idle feed.
    pub(super) fn clear_recent(&self) {
        let mut state = self.state.borrow_mut();
        state.first += state.recent.len() as u64;
        state.recent = VecDeque::new();
        state.bytes = 0;
        state.evicted_revision = state.revision;
    }

    pub(super) fn is_over(&self) -> bool {
        self.state.borrow().is_over
    }

    /// Ends the feed and wakes all watches.
    pub(super) fn end(&self) {
        let mut state = self.state.borrow_mut();
        state.is_over = true;
        let woken: Vec<Waker> = state
            .subscribers
            .iter_mut()
            .filter_map(|(_, subscriber)| subscriber.waker.take())
            .collect();
        drop(state);
        woken.into_iter().for_each(Waker::wake);
    }

    /// Subscribes a watch that has everything up to `after`. Returns `None` if later changes have
    /// left the ring.
    pub fn join(
        self: &Rc<Self>,
        interest: Interest,
        after: i64,
        registry: &Registry,
    ) -> Option<Subscription> {
        let mut state = self.state.borrow_mut();
        if state.is_over || after < state.evicted_revision {
            return None;
        }
        let mut subscriber = Subscriber { interest, at: 0, after, waiting: None, waker: None };
        let first = state.recent.iter().position(|event| subscriber.wants(event, registry));
        subscriber.waiting = first.map(|at| (state.first + at as u64, state.recent[at].revision));
        let state = &mut *state;
        let number = state.subscribers.vacant_key();
        let bucket = state.index.bucket(&subscriber.interest);
        subscriber.at = bucket.len();
        bucket.push(number);
        state.subscribers.insert(subscriber);
        Some(Subscription { feed: self.clone(), number })
    }
}

impl Subscriber {
    /// Whether a change matches, or matching fails with an error.
    fn wants(&self, event: &Event, registry: &Registry) -> bool {
        event.revision > self.after
            && event.key.starts_with(self.interest.directory.as_bytes())
            && !matches!(event.classify(&self.interest.selection, registry), Ok(None))
    }
}

/// A watch's subscription to a feed, until it is dropped.
pub struct Subscription {
    feed: Rc<Feed>,
    number: usize,
}

impl Subscription {
    /// Ready when changes are pending or the feed has ended.
    pub(super) fn poll_ready(&self, context: &mut Context<'_>) -> Poll<()> {
        let mut state = self.feed.state.borrow_mut();
        let is_over = state.is_over;
        let subscriber = &mut state.subscribers[self.number];
        if is_over || subscriber.waiting.is_some() {
            return Poll::Ready(());
        }
        subscriber.waker = Some(context.waker().clone());
        Poll::Pending
    }

    /// Delivers pending changes in order until the callback returns true, then completes the
    /// current revision.
    pub(super) fn deliver(
        &self,
        registry: &Registry,
        mut deliver: impl FnMut(&Event) -> Result<bool, ApiError>,
    ) -> Result<Step, ApiError> {
        let mut state = self.feed.state.borrow_mut();
        let state = &mut *state;
        let subscriber = &mut state.subscribers[self.number];
        let Some((number, revision)) = subscriber.waiting.take() else {
            let synced = state.revision.max(subscriber.after);
            return Ok(match state.is_over {
                true => Step::Gone { from_revision: synced + 1 },
                false => Step::Delivered(synced),
            });
        };
        if number < state.first {
            return Ok(Step::Gone { from_revision: revision });
        }
        let (mut delivered, mut enough) = (revision - 1, false);
        for (at, event) in state.recent.iter().enumerate().skip((number - state.first) as usize) {
            if enough && event.revision > delivered {
                subscriber.waiting = Some((state.first + at as u64, event.revision));
                return Ok(Step::Delivered(delivered));
            }
            delivered = event.revision;
            if subscriber.wants(event, registry) {
                enough |= deliver(event)?;
            }
        }
        Ok(Step::Delivered(state.revision.max(delivered)))
    }

    /// The revision up to which everything was delivered, if nothing is pending.
    pub(super) fn synced_revision(&self) -> Option<i64> {
        let state = self.feed.state.borrow();
        let subscriber = &state.subscribers[self.number];
        subscriber.waiting.is_none().then(|| state.revision.max(subscriber.after))
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        let mut state = self.feed.state.borrow_mut();
        let state = &mut *state;
        let subscriber = state.subscribers.remove(self.number);
        // The position is stored, because searching would be quadratic when many watches end at
        // once.
        if let Some(moved) = state.index.remove(subscriber.at, &subscriber.interest) {
            state.subscribers[moved].at = subscriber.at;
        }
    }
}
