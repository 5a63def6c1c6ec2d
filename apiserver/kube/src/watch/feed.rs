//! A feed: what happens to the objects of one resource, taken from the store once for all watches of this
//! core. It knows who looks for what, so that a change touches only those whom it concerns.
//!
//! A watch has no queue here but a [`Place`]: the first change that it has not sent yet. Recent changes lie
//! in a ring. Who is so slow that his are gone from there goes on with a cursor of his own (`stream`).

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
    /// Oldest first; changes are numbered from the first on.
    recent: VecDeque<Event>,
    first: u64,
    bytes: usize,
    /// Of changes up to here some are not in the ring.
    forgotten: i64,
    /// All changes up to here were taken from the store.
    revision: i64,
    /// Nothing more will come.
    is_over: bool,
    places: Slab<Looker>,
    index: Index,
}

/// What a watch looks for.
#[derive(Clone)]
pub struct Interest {
    pub selection: Rc<Selection>,
    /// All keys begin with it.
    pub directory: String,
    /// It is the directory of all namespaces.
    pub everywhere: bool,
}

struct Looker {
    interest: Interest,
    /// Its place in the bucket of the index.
    at: usize,
    /// It has seen everything up to here elsewhere.
    after: i64,
    /// The number and the revision of the first change that it has not sent.
    waiting: Option<(u64, i64)>,
    waker: Option<Waker>,
}

/// What became of a watch's wish to go on.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// It was shown everything up to this revision, or as much as it wanted.
    Shown(i64),
    /// It must go on elsewhere, from this revision on.
    Gone { from_revision: i64 },
}

impl Feed {
    /// One that has seen everything up to `revision` and nothing of it.
    pub fn new(entry: Rc<Entry>, revision: i64) -> Feed {
        let state = State { forgotten: revision, revision, ..State::default() };
        Feed { entry, state: RefCell::new(state) }
    }

    /// Takes changes of whole revisions in, and wakes those whom they concern.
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

    /// Nothing has happened for a while: recent changes need no room any more.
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

    /// Sends everybody away.
    pub(super) fn end(&self) {
        let mut state = self.state.borrow_mut();
        state.is_over = true;
        let woken: Vec<Waker> =
            state.places.iter_mut().filter_map(|(_, looker)| looker.waker.take()).collect();
        drop(state);
        woken.into_iter().for_each(Waker::wake);
    }

    /// A place for a watch that has seen everything up to `after`; `None` when changes behind that are gone.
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
    /// Whether it has to be told of a change; also when that can't be found out.
    fn wants(&self, event: &Event, registry: &Registry) -> bool {
        event.revision > self.after
            && event.key.starts_with(self.interest.directory.as_bytes())
            && !matches!(event.seen_by(&self.interest.selection, registry), Ok(None))
    }
}

/// A watch's place in a feed, until it is dropped.
pub struct Place {
    feed: Rc<Feed>,
    number: usize,
}

impl Place {
    /// Ready when there is something to be shown.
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

    /// Shows all changes that wait, in their order, until `show` says that it has enough; then the rest of
    /// their revision, too.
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

    /// Up to where there is nothing that this watch was not shown.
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
        // Not looked for: when a hundred thousand go at once, each would look through all the others.
        if let Some(moved) = state.index.remove(looker.at, &looker.interest) {
            state.places[moved].at = looker.at;
        }
    }
}
