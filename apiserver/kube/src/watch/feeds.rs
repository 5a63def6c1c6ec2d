//! The feeds of one core. Each starts with its resource's first watch and ends after the last.

use std::cell::RefCell;
use std::collections::HashMap;
use std::pin::pin;
use std::rc::{Rc, Weak};

use futures_util::future::select;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{spawn_local, timer, yield_now};
use mainstay_machinery::limits::{FEED_IDLE_INTERVAL, FEED_SLICE};

use super::feed::Feed;
use crate::registry::Registry;
use crate::registry::catalog::Entry;
use crate::storage::{Change, Changes};

/// By API version and plural.
#[derive(Default)]
pub struct Feeds(RefCell<HashMap<String, Weak<Feed>>>);

impl Feeds {
    /// The feed of a resource. A new feed starts at the current revision.
    pub(super) fn of(
        &self,
        registry: &Rc<Registry>,
        entry: &Rc<Entry>,
        shutdown: &Shutdown,
    ) -> Rc<Feed> {
        let name = format!("{}/{}", entry.api_version, entry.resource.plural);
        let mut feeds = self.0.borrow_mut();
        // A definition that was changed has another entry.
        let is_it = |feed: &Rc<Feed>| Rc::ptr_eq(&feed.entry, entry) && !feed.is_over();
        if let Some(known) = feeds.get(&name).and_then(Weak::upgrade).filter(is_it) {
            return known;
        }
        feeds.retain(|_, feed| feed.strong_count() > 0);
        let revision = registry.storage.revision(entry.directory("").as_bytes());
        let feed = Rc::new(Feed::new(entry.clone(), revision));
        feeds.insert(name, Rc::downgrade(&feed));
        let (weak, registry, shutdown) = (Rc::downgrade(&feed), registry.clone(), shutdown.clone());
        spawn_local(async move {
            let running = pin!(run(&weak, &registry, revision + 1));
            select(running, pin!(shutdown.requested())).await;
            if let Some(feed) = weak.upgrade() {
                feed.end();
            }
        });
        feed
    }
}

/// Reads changes from the store while the feed has subscribers.
async fn run(feed: &Weak<Feed>, registry: &Registry, start_revision: i64) {
    let Some(directory) = feed.upgrade().map(|feed| feed.entry.directory("")) else { return };
    let watched = registry.storage.watch(directory.as_bytes(), false, start_revision).await;
    let Ok(mut changes) = watched else { return };
    loop {
        let happened = timer::timeout(FEED_IDLE_INTERVAL, changes.next()).await;
        let Some(feed) = feed.upgrade() else { return };
        match happened {
            Some(Ok(batch)) => take(&feed, registry, batch).await,
            // The watches fall back to their own cursors and get the error there.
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

/// Adds changes in slices, so that watches run before the ring evicts them.
async fn take(feed: &Feed, registry: &Registry, batch: Changes) {
    let mut changes = batch.changes.into_iter().peekable();
    while changes.peek().is_some() {
        let mut slice: Vec<Change> = Vec::new();
        while let Some(change) = changes.next_if(|next| {
            slice.len() < FEED_SLICE
                || slice.last().is_some_and(|last| last.revision == next.revision)
        }) {
            slice.push(change);
        }
        feed.add(slice.into_iter(), registry);
        yield_now().await;
    }
    feed.reached(batch.revision);
}
