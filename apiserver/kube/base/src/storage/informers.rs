//! How far the informers are whose results decide how requests are served.
//!
//! Such an informer may run on another core than a write, and than the client's next request. The
//! write is therefore acknowledged only when the informers of its resource have applied it. For writes
//! through other members, `server::lag` asks here how far they are.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::task::{Poll, Waker};

use futures_channel::mpsc;
use futures_util::StreamExt as _;
use futures_util::future::{Either, select};
use mainstay_request::{Lock, LockGuard};
use slab::Slab;

use super::informer::{Event, Informer};
use crate::derived::Reservation;
use crate::limits::{INFORMER_DIRECTORIES, RULES_RELIST_MS};

/// The informers of all cores. The table only grows, so a write searches it without a lock.
#[derive(Default)]
pub struct Informers([OnceLock<(String, Arc<Progress>)>; INFORMER_DIRECTORIES]);

/// The writes and informers of one directory.
#[derive(Default)]
pub struct Progress(Lock<State>);

#[derive(Default)]
struct State {
    /// The revision of the latest write through this process.
    written: i64,
    /// The revision that each informer has applied. `None` while it lists, which may take any time.
    applied: Slab<Option<i64>>,
    /// The room of the writes that some informer has yet to apply, with their revisions.
    reservations: Vec<(i64, Reservation)>,
    /// At most one for each write in flight.
    waiting: Slab<Option<Waker>>,
    /// Makes idle informers report. Without a change, their last report stays behind the store.
    requests: Vec<mpsc::Sender<()>>,
    /// Since when an informer has been seen listing.
    listing_since_ms: Option<u64>,
}

/// Reports one informer's progress, until it is dropped.
pub struct ProgressReporter(Arc<Progress>, usize);

/// A place among the waiting writes, until it is dropped.
struct Waiter<'a>(&'a Progress, usize);

impl Informers {
    /// Adds an informer, for which nothing waits before its first report.
    pub fn register(&self, directory: &str) -> ProgressReporter {
        let new = || (directory.to_owned(), Arc::default());
        let mut places = self.0.iter().map(|place| place.get_or_init(new));
        let (_, progress) =
            places.find(|(own, _)| own == directory).expect("the followed resources are fixed");
        ProgressReporter(progress.clone(), progress.lock().applied.insert(None))
    }

    /// Whether the informers that [report on request](ProgressReporter::requests) have applied `revision`. Those
    /// that have not said so are asked to report again.
    pub fn have_reached(&self, revision: i64, now_ms: u64) -> bool {
        let known = self.0.iter().map_while(OnceLock::get);
        known.filter(|(_, progress)| !progress.lock().has_reached(revision, now_ms)).count() == 0
    }

    /// Whether a directory has informers, and all of them are watching.
    pub fn have_listed(&self, directory: &str) -> bool {
        self.of(directory.as_bytes()).is_some_and(|progress| {
            progress.lock().applied.iter().map(|(_, own)| *own).min().flatten().is_some()
        })
    }

    /// The followed directory that holds a key.
    pub fn of(&self, key: &[u8]) -> Option<&Progress> {
        let mut known = self.0.iter().map_while(OnceLock::get);
        known.find(|(directory, _)| key.starts_with(directory.as_bytes())).map(|(_, one)| &**one)
    }
}

impl State {
    fn release_applied(&mut self) {
        let least = self.applied.iter().map(|(_, own)| *own).min().unwrap_or(Some(i64::MAX));
        self.reservations.retain(|(revision, _)| Some(*revision) > least);
    }

    fn has_reached(&mut self, revision: i64, now_ms: u64) -> bool {
        let Some(least) = self.applied.iter().map(|(_, own)| *own).min() else { return true };
        self.listing_since_ms = least.is_none().then(|| self.listing_since_ms.unwrap_or(now_ms));
        let keeps_listing =
            self.listing_since_ms.is_some_and(|since_ms| now_ms >= since_ms + RULES_RELIST_MS);
        if least >= Some(revision) || keeps_listing {
            return true;
        }
        self.requests
            .retain_mut(|one| !one.try_send(()).is_err_and(|error| error.is_disconnected()));
        self.requests.is_empty()
    }
}

impl Progress {
    fn lock(&self) -> LockGuard<'_, State> {
        self.0.lock()
    }

    /// Notes a write, whose `reservation` lasts until all informers have applied it.
    pub fn written(&self, revision: i64, reservation: Option<Reservation>) {
        let mut state = self.lock();
        state.written = state.written.max(revision);
        state.reservations.extend(reservation.map(|one| (revision, one)));
        state.release_applied();
    }

    /// Waits until all informers have applied what was written before its first poll.
    pub async fn applied(&self) {
        let (revision, waiter) = {
            let mut state = self.lock();
            (state.written, Waiter(self, state.waiting.insert(None)))
        };
        poll_fn(|context| {
            let mut state = self.lock();
            if state.applied.iter().all(|(_, own)| own.is_none_or(|own| own >= revision)) {
                return Poll::Ready(());
            }
            state.waiting[waiter.1] = Some(context.waker().clone());
            Poll::Pending
        })
        .await;
    }

    fn change(&self, change: impl FnOnce(&mut Slab<Option<i64>>)) {
        let mut state = self.lock();
        change(&mut state.applied);
        state.release_applied();
        let woken: Vec<_> = state.waiting.iter_mut().filter_map(|(_, one)| one.take()).collect();
        drop(state);
        woken.into_iter().for_each(Waker::wake);
    }
}

impl ProgressReporter {
    /// The requests for a report, which [`next`](Self::next) serves.
    pub fn requests(&self) -> mpsc::Receiver<()> {
        let (sender, requests) = mpsc::channel(0);
        self.0.lock().requests.push(sender);
        requests
    }

    /// The informer's next event. All earlier ones must be in effect.
    pub async fn next(&self, informer: &mut Informer, requests: &mut mpsc::Receiver<()>) -> Event {
        loop {
            if let Either::Left((event, _)) = select(pin!(informer.next()), requests.next()).await {
                return event;
            }
            self.applied(informer.synced_revision());
        }
    }

    /// Everything up to `revision` is in effect. `None` if the informer is not watching.
    pub fn applied(&self, revision: Option<i64>) {
        self.0.change(|applied| applied[self.1] = revision);
    }
}

impl Drop for ProgressReporter {
    fn drop(&mut self) {
        self.0.change(|applied| _ = applied.remove(self.1));
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let _waker = self.0.lock().waiting.remove(self.1);
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn a_write_waits_for_each_watching_follower_and_for_no_later_write() {
        let informers = Informers::default();
        let [quick, slow, _listing, other] =
            ["/a/", "/a/", "/a/", "/b/"].map(|directory| informers.register(directory));
        [&quick, &slow, &other].into_iter().for_each(|one| one.applied(Some(1)));
        assert!(informers.of(b"/ab/x").is_none());
        let progress = informers.of(b"/a/x").unwrap();
        progress.written(5, None);
        let mut first = pin!(progress.applied());
        quick.applied(Some(9));
        assert_eq!(first.as_mut().now_or_never(), None);
        progress.written(9, None);
        slow.applied(Some(5));
        assert_eq!(first.now_or_never(), Some(()));
        assert_eq!(progress.applied().now_or_never(), None);
        drop(slow);
        assert_eq!(progress.applied().now_or_never(), Some(()));
        assert!(progress.lock().waiting.is_empty());
    }
}
