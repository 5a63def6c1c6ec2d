//! The task that fills a feed from the store, on the core of the feed's partition.

use std::pin::pin;
use std::rc::Rc;
use std::sync::Weak;
use std::task::Waker;

use futures_channel::oneshot;
use futures_util::future::select;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{spawn_local, timer, yield_now};

use super::feed::SharedFeed;
use crate::limits::{FEED_BACKFILL_WINDOW_MS, FEED_IDLE_INTERVAL, FEED_SLICE, FEED_WAKE_UPS};
use crate::metrics::watch_cache;
use crate::metrics::watch_cache::{CHANGES, WAKE_UPS};
use crate::registry::Registry;
use crate::registry::catalog::Entry;
use crate::storage::{Change, Changes};

/// A reader that has not started.
pub(super) struct Reader {
    pub(super) feed: Weak<SharedFeed>,
    pub(super) entry: Entry,
    /// It reads the changes after this revision.
    pub(super) revision: i64,
    /// Completes when the feed is dropped.
    pub(super) stopped: oneshot::Receiver<()>,
}

/// Ends a feed when its reader does, also by a panic. Its watches fall back to their own cursors,
/// and get any error there.
struct Ending(Weak<SharedFeed>);

impl Drop for Ending {
    fn drop(&mut self) {
        if let Some(feed) = self.0.upgrade() {
            feed.end();
        }
    }
}

impl Reader {
    pub(super) fn spawn(self, registry: &Rc<Registry>, shutdown: &Shutdown) {
        let Reader { feed, entry, revision, stopped } = self;
        let (registry, shutdown) = (registry.clone(), shutdown.clone());
        spawn_local(async move {
            let feed = Ending(feed);
            let running = pin!(run(&feed.0, &entry, &registry, revision + 1));
            select(running, select(stopped, pin!(shutdown.requested()))).await;
        });
    }
}

async fn run(feed: &Weak<SharedFeed>, entry: &Entry, registry: &Registry, start_revision: i64) {
    let directory = entry.directory("");
    let watched = registry.storage.watch(directory.as_bytes(), false, start_revision).await;
    let Ok(mut changes) = watched else { return };
    let mut backfill_until_ms = Some(timer::monotonic_ms() + FEED_BACKFILL_WINDOW_MS);
    loop {
        let happened = timer::timeout(FEED_IDLE_INTERVAL, changes.next()).await;
        let Some(feed) = feed.upgrade() else { return };
        if backfill_until_ms.take_if(|until_ms| timer::monotonic_ms() >= *until_ms).is_some() {
            feed.close_backfill();
        }
        match happened {
            Some(Ok(batch)) => take(&feed, entry, registry, batch).await,
            Some(Err(_)) => return,
            None => {
                if let Some(revision) = changes.synced_revision() {
                    feed.reached(revision);
                    feed.clear_recent();
                }
            }
        }
    }
}

/// Adds changes in slices, so that watches run before the feed evicts them.
async fn take(feed: &SharedFeed, entry: &Entry, registry: &Registry, batch: Changes) {
    watch_cache::count(&CHANGES, entry, batch.changes.len());
    let mut changes = batch.changes.into_iter().peekable();
    while changes.peek().is_some() {
        let mut slice: Vec<Change> = Vec::new();
        while let Some(change) = changes.next_if(|next| {
            slice.len() < FEED_SLICE
                || slice.last().is_some_and(|last| last.revision == next.revision)
        }) {
            slice.push(change);
        }
        let mut woken = feed.append(slice.into_iter(), entry, registry).into_iter();
        watch_cache::count(&WAKE_UPS, entry, woken.len());
        loop {
            woken.by_ref().take(FEED_WAKE_UPS).for_each(Waker::wake);
            yield_now().await;
            if woken.len() == 0 {
                break;
            }
        }
    }
    feed.reached(batch.revision);
}
