//! Extends a feed into the past. After an outage all watches resume at once, at revisions that
//! may be only in the WAL. They share one read of it per resource, instead of each making its own.

use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use crate::limits::FEED_BACKFILL_TIMEOUT;
use futures_util::FutureExt as _;
use futures_util::future::select;
use mainstay_runtime::classes::Class;
use mainstay_runtime::pacer::pace_in;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{spawn_local, timer};

use super::event::{Event, convert_changes};
use super::feed::{Feed, Gap};
use crate::metrics::watch_cache::{self, CHANGES};
use crate::reader::ObjectReader;

/// Tries to give a feed all changes after a revision.
pub(super) async fn request(
    feed: &Rc<Feed>,
    reader: &Rc<ObjectReader>,
    after: i64,
    shutdown: &Shutdown,
) {
    let Some((finished, is_first)) = feed.shared.await_backfill(after, timer::monotonic_ms())
    else {
        return;
    };
    if is_first {
        let feed = feed.clone();
        let reader = reader.clone();
        // A task of its own, because other watches wait for it whether or not this client reads.
        spawn_local(async move { fill(&feed, &reader).await });
    }
    select(finished, pin!(shutdown.requested())).await;
}

/// Reads until no watch waits. After a failure or a panic, watches get the error from their own cursors.
async fn fill(feed: &Feed, reader: &ObjectReader) {
    while let Some(after) = feed.shared.next_backfill() {
        if let Some(gap) = feed.shared.begin_backfill(after) {
            let reading = AssertUnwindSafe(read(feed, reader, &gap)).catch_unwind();
            let events = timer::wait_timeout(FEED_BACKFILL_TIMEOUT, reading).await;
            feed.shared.end_backfill(&gap, events.and_then(Result::ok).flatten());
        }
    }
}

/// The changes of a gap, or `None` if they are too many or cannot be read.
async fn read(feed: &Feed, reader: &ObjectReader, gap: &Gap) -> Option<Vec<Event>> {
    let directory = feed.entry.directory("");
    let mut changes =
        reader.storage.watch(directory.as_bytes(), false, gap.after + 1).await.ok()?;
    let mut events = Vec::new();
    let mut bytes = 0;
    let mut revision = gap.after;
    let mut charge = feed.shared.backfill_charge();
    // A stream that has no more changes does not end its wait, so its progress is polled.
    let mut interval = Duration::from_millis(1);
    while revision < gap.until {
        let mut batch = changes.next().now_or_never();
        if batch.is_none() && changes.synced_revision().is_some_and(|synced| synced >= gap.until) {
            break;
        }
        if batch.is_none() {
            batch = timer::wait_timeout(interval, changes.next()).await;
        }
        let Some(mut batch) = batch.transpose().ok()? else {
            interval *= 2;
            continue;
        };
        revision = batch.revision;
        batch.changes.retain(|change| change.revision <= gap.until);
        convert_changes(reader, &feed.entry, &mut batch.changes, true).await.ok()?;
        for change in batch.changes {
            let event = Event::new(change);
            bytes += event.size();
            events.push(event);
        }
        if events.len() > gap.room.0 || bytes > gap.room.1 || !charge.resize(bytes) {
            return None;
        }
        // As bulk work, each batch would wait for the starts of the watches that then wait for it.
        pace_in(Class::Ordinary).await;
    }
    watch_cache::count(&CHANGES, &feed.entry, events.len());
    Some(events)
}
