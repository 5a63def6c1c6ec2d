//! The task that fills a feed from the store, on the core of the feed's partition.

use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Waker;

use futures_util::future::select;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{spawn_local, timer, yield_now};

use super::event::convert_changes;
use super::feed::SharedFeed;
use crate::catalog::Entry;
use crate::limits::{
    FEED_BACKFILL_WINDOW_MS, FEED_IDLE_INTERVAL, FEED_LINGER_MS, FEED_SLICE, FEED_WAKE_UPS,
};
use crate::metrics::watch_cache;
use crate::metrics::watch_cache::{CHANGES, WAKE_UPS};
use crate::reader::ObjectReader;
use crate::storage::{Change, Changes};

/// Ends its feed when it is dropped, also by a panic. The feed's watches fall back to their own cursors,
/// and get any error there.
pub(super) struct Filler {
    feed: Arc<SharedFeed>,
    entry: Entry,
    /// It reads the changes after this revision.
    revision: i64,
}

impl Drop for Filler {
    fn drop(&mut self) {
        self.feed.end();
    }
}

impl Filler {
    pub(super) fn new(feed: Arc<SharedFeed>, entry: Entry, revision: i64) -> Filler {
        Filler { feed, entry, revision }
    }

    pub(super) fn spawn(self, reader: &Rc<ObjectReader>, shutdown: &Shutdown) {
        let (reader, shutdown) = (reader.clone(), shutdown.clone());
        spawn_local(async move {
            select(pin!(self.run(&reader)), pin!(shutdown.requested())).await;
        });
    }

    async fn run(&self, reader: &ObjectReader) {
        let Filler { feed, entry, revision } = self;
        let directory = entry.directory("");
        let watched = reader.storage.watch(directory.as_bytes(), false, revision + 1).await;
        let Ok(mut changes) = watched else { return };
        let mut used_ms = timer::monotonic_ms();
        let mut backfill_until_ms = Some(used_ms + FEED_BACKFILL_WINDOW_MS);
        loop {
            let happened = timer::timeout(FEED_IDLE_INTERVAL, changes.next()).await;
            let now_ms = timer::monotonic_ms();
            let has_changed = matches!(&happened, Some(Ok(batch)) if !batch.changes.is_empty());
            // Every other reference is a watch's.
            if Arc::strong_count(feed) > 1 {
                used_ms = now_ms;
            } else if has_changed || now_ms >= used_ms + FEED_LINGER_MS {
                return;
            }
            if backfill_until_ms.take_if(|until_ms| now_ms >= *until_ms).is_some() {
                feed.close_backfill();
            }
            match happened {
                Some(Ok(mut batch)) => {
                    if convert_changes(reader, entry, &mut batch.changes, true).await.is_err() {
                        return;
                    }
                    take(feed, entry, reader, batch).await;
                }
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
}

/// Adds changes in slices, so that watches run before the feed evicts them.
async fn take(feed: &SharedFeed, entry: &Entry, reader: &ObjectReader, batch: Changes) {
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
        let mut woken = feed.append(slice.into_iter(), entry, reader).into_iter();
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
