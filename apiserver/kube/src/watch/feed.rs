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
    forgotten: i64,
    /// All changes up to here were taken from the store.
    revision: i64,
    /// The feed has ended.
    is_over: bool,
    places: Slab<Looker>,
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

struct Looker {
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
    Shown(i64),
    /// The watch must continue with its own cursor from this revision.
    Gone { from_revision: i64 },
}

impl Feed {
    /// Creates an empty feed that starts after `revision`.
    pub fn new(entry: Rc<Entry>, revision: i64) -> Feed {
        let state = State { forgotten: revision, revision, ..State::default() };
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
            for place in state.index.concerned(&event, &self.entry, registry) {
                let looker = &mut state.places[place];
                if looker.waiting.is_none() && looker.wants(&event, registry) {
                    looker.waiting = Some((number, event.revision));
                    woken.extend(looker.waker.take());
                }
            }
            state.bytes += event.size();
            state.recent.push_back(event);
            while state.recent.len() > FEED_CHANGES || state.bytes > FEED_BYTES {
                let Some(oldest) = state.recent.pop_front() else { break };
                state.first += 1;
                state.bytes -= oldest.size();
                state.forgotten = oldest.revision;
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
    pub(super) fn rest(&self) {
        let mut state = self.state.borrow_mut();
        state.first += state.recent.len() as u64;
        state.recent = VecDeque::new();
        state.bytes = 0;
        state.forgotten = state.revision;
    }

    pub(super) fn is_over(&self) -> bool {
        self.state.borrow().is_over
    }

    /// Ends the feed and wakes all watches.
    pub(super) fn end(&self) {
        let mut state = self.state.borrow_mut();
        state.is_over = true;
        let woken: Vec<Waker> =
            state.places.iter_mut().filter_map(|(_, looker)| looker.waker.take()).collect();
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
    ) -> Option<Place> {
        let mut state = self.state.borrow_mut();
        if state.is_over || after < state.forgotten {
            return None;
        }
        let mut looker = Looker { interest, at: 0, after, waiting: None, waker: None };
        let first = state.recent.iter().position(|event| looker.wants(event, registry));
        looker.waiting = first.map(|at| (state.first + at as u64, state.recent[at].revision));
        let state = &mut *state;
        let number = state.places.vacant_key();
        let bucket = state.index.bucket(&looker.interest);
        looker.at = bucket.len();
        bucket.push(number);
        state.places.insert(looker);
        Some(Place { feed: self.clone(), number })
    }
}

impl Looker {
    /// Whether a change matches, or matching fails with an error.
    fn wants(&self, event: &Event, registry: &Registry) -> bool {
        event.revision > self.after
            && event.key.starts_with(self.interest.directory.as_bytes())
            && !matches!(event.seen_by(&self.interest.selection, registry), Ok(None))
    }
}

/// A watch's subscription to a feed, until it is dropped.
pub struct Place {
    feed: Rc<Feed>,
    number: usize,
}

impl Place {
    /// Ready when changes are pending or the feed has ended.
    pub(super) fn poll_ready(&self, context: &mut Context<'_>) -> Poll<()> {
        let mut state = self.feed.state.borrow_mut();
        let is_over = state.is_over;
        let looker = &mut state.places[self.number];
        if is_over || looker.waiting.is_some() {
            return Poll::Ready(());
        }
        looker.waker = Some(context.waker().clone());
        Poll::Pending
    }

    /// Delivers pending changes in order until the callback returns true, then completes the
    /// current revision.
    pub(super) fn show(
        &self,
        registry: &Registry,
        mut show: impl FnMut(&Event) -> Result<bool, ApiError>,
    ) -> Result<Step, ApiError> {
        let mut state = self.feed.state.borrow_mut();
        let state = &mut *state;
        let looker = &mut state.places[self.number];
        let Some((number, revision)) = looker.waiting.take() else {
            let seen = state.revision.max(looker.after);
            return Ok(match state.is_over {
                true => Step::Gone { from_revision: seen + 1 },
                false => Step::Shown(seen),
            });
        };
        if number < state.first {
            return Ok(Step::Gone { from_revision: revision });
        }
        let (mut shown, mut enough) = (revision - 1, false);
        for (at, event) in state.recent.iter().enumerate().skip((number - state.first) as usize) {
            if enough && event.revision > shown {
                looker.waiting = Some((state.first + at as u64, event.revision));
                return Ok(Step::Shown(shown));
            }
            shown = event.revision;
            if looker.wants(event, registry) {
                enough |= show(event)?;
            }
        }
        Ok(Step::Shown(state.revision.max(shown)))
    }

    /// The revision up to which everything was delivered, if nothing is pending.
    pub(super) fn synced_revision(&self) -> Option<i64> {
        let state = self.feed.state.borrow();
        let looker = &state.places[self.number];
        looker.waiting.is_none().then(|| state.revision.max(looker.after))
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut state = self.feed.state.borrow_mut();
        let state = &mut *state;
        let looker = state.places.remove(self.number);
        // The position is stored, because searching would be quadratic when many watches end at
        // once.
        if let Some(moved) = state.index.remove(looker.at, &looker.interest) {
            state.places[moved].at = looker.at;
        }
    }
}
