//! The task that fills a feed from the store, on the core of the feed's partition.

use std::pin::pin;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::task::Waker;
use std::time::Duration;

use futures_util::future::select;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::limits::FEED_IDLE_INTERVAL;
use mainstay_kube_base::storage::{Changes, StorageError};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{pacer, spawn_local, timer, yield_now};

use super::event::{Event, convert_changes};
use super::feed::SharedFeed;
use super::feeds::FeedTable;
use super::preparation::Preparation;
use crate::limits::{
    FAN_OUT_SLICE, FEED_BYTES, FEED_CHANGES, FEED_GROUP_WAIT_MS, FEED_LINGER_MS, FEED_SLICE,
};
use crate::metrics::watch_cache::{self, CHANGES, FAILED_STARTS, WAKE_UPS};
use crate::reader::ObjectReader;

/// Ends its feed when it is dropped, also by a panic. The feed's watches fall back to their own cursors,
/// and get any error there.
pub(super) struct Filler {
    feed: Arc<SharedFeed>,
    entry: Entry,
    /// It reads the changes after this revision.
    revision: i64,
    /// The feeds of all cores, and its partition.
    place: Option<(Weak<FeedTable>, usize)>,
}

/// What a feed has taken since its groups were last seen idle.
#[derive(Default)]
struct Lead {
    changes: usize,
    bytes: usize,
}

impl Drop for Filler {
    fn drop(&mut self) {
        self.feed.end();
    }
}

impl Filler {
    pub(super) fn new(
        feed: Arc<SharedFeed>,
        entry: Entry,
        revision: i64,
        place: Option<(Weak<FeedTable>, usize)>,
    ) -> Filler {
        Filler { feed, entry, revision, place }
    }

    pub(super) fn spawn(self, reader: &Rc<ObjectReader>, shutdown: &Shutdown) {
        let reader = reader.clone();
        let shutdown = shutdown.clone();
        spawn_local(async move {
            select(pin!(self.run(&reader)), pin!(shutdown.requested())).await;
        });
    }

    async fn run(&self, reader: &ObjectReader) {
        let Filler { feed, entry, revision, .. } = self;
        let directory = entry.directory("");
        let begun_us = timer::monotonic_us();
        let watched = reader.storage.watch(directory.as_bytes(), false, revision + 1).await;
        let Ok(mut changes) = watched else { return watch_cache::count(&FAILED_STARTS, entry, 1) };
        watch_cache::started(entry, begun_us);
        let mut used_ms = timer::monotonic_ms();
        let mut lead = Lead::default();
        loop {
            let happened = timer::wait_timeout(FEED_IDLE_INTERVAL, changes.next()).await;
            let now_ms = timer::monotonic_ms();
            let has_changed = matches!(&happened, Some(Ok(batch)) if !batch.changes.is_empty());
            // Every other reference is a watch's.
            if Arc::strong_count(feed) > 1 {
                used_ms = now_ms;
            } else if has_changed || now_ms >= used_ms + FEED_LINGER_MS {
                return;
            }
            feed.advance_backfill_window(now_ms);
            match happened {
                Some(Ok(mut batch)) => {
                    let read_us = timer::monotonic_us();
                    if convert_changes(reader, entry, &mut batch.changes, true).await.is_err() {
                        return;
                    }
                    self.take(reader, batch, read_us, &mut lead).await;
                }
                Some(Err(StorageError::Compacted { oldest })) => return feed.expire(oldest),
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
    async fn take(&self, reader: &ObjectReader, batch: Changes, read_us: u64, lead: &mut Lead) {
        let Filler { feed, entry, place, .. } = self;
        watch_cache::count(&CHANGES, entry, batch.changes.len());
        let mut changes = batch.changes.into_iter().peekable();
        while changes.peek().is_some() {
            let mut slice: Vec<Arc<Event>> = Vec::new();
            while let Some(change) = changes.next_if(|next| {
                slice.len() < FEED_SLICE
                    || slice.last().is_some_and(|last| last.revision == next.revision)
            }) {
                let mut event = Event::new(change);
                event.read_us = read_us;
                slice.push(Arc::new(event));
            }
            let preparation = Arc::new(Preparation::new(feed, slice));
            if let Some((table, partition)) = place
                && let Some(table) = table.upgrade()
            {
                table.request_help(&preparation, entry, *partition);
            }
            preparation.work(entry, reader).await;
            preparation.read_wide(entry, reader).await;
            lead.add(&preparation.events, feed).await;
            let mut woken = feed.append(&preparation.events, entry, reader).into_iter();
            watch_cache::dispatched(entry, "storage_to_cache", read_us);
            watch_cache::count(&WAKE_UPS, entry, woken.len());
            pacer::fan_out(|slices| {
                woken.by_ref().take(slices * FAN_OUT_SLICE).for_each(Waker::wake);
                woken.len() > 0
            })
            .await;
            yield_now().await;
        }
        feed.reached(batch.revision);
    }
}

impl Lead {
    /// Counts events that the feed is about to take, after waiting for groups that are far behind.
    async fn add(&mut self, events: &[Arc<Event>], feed: &SharedFeed) {
        let is_far = self.changes >= FEED_CHANGES / 4 || self.bytes >= FEED_BYTES / 4;
        if is_far {
            let until_ms = timer::monotonic_ms() + FEED_GROUP_WAIT_MS;
            feed.waits_for_groups.store(true, Ordering::Relaxed);
            while feed.has_busy_groups() && timer::monotonic_ms() < until_ms {
                timer::sleep(Duration::from_millis(1)).await;
            }
            feed.waits_for_groups.store(false, Ordering::Relaxed);
        }
        if is_far || !feed.has_busy_groups() {
            *self = Lead::default();
        }
        self.changes += events.len();
        self.bytes += events.iter().map(|event| event.size()).sum::<usize>();
    }
}
