//! Prepares changes before a feed takes them: reads the fields that its index needs, and transcodes the
//! events that its watches will send. Delivery then only copies bytes.
//!
//! This is most of the work of filling a feed, and needs no order. When many changes wait, the filler
//! asks other cores for help. All take changes from one counter, so that none waits for a busy one.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use crate::limits::PREPARED_AT_ONCE;
use mainstay_kube_base::catalog::Entry;
use mainstay_runtime::yield_now;

use super::event::Event;
use super::events::EventWriter;
use super::feed::{Needs, SharedFeed};
use crate::reader::ObjectReader;

/// A slice of changes that is being prepared.
pub(super) struct Preparation {
    /// Weak, because a feed ends when only its filler holds it.
    feed: Weak<SharedFeed>,
    needs: Needs,
    pub(super) events: Vec<Arc<Event>>,
    /// The first event that nobody has taken.
    next: AtomicUsize,
}

/// A request for help, which is void once the filler is done.
pub(super) struct Help {
    pub(super) preparation: Weak<Preparation>,
    pub(super) entry: Entry,
}

impl Preparation {
    pub(super) fn new(feed: &Arc<SharedFeed>, events: Vec<Arc<Event>>) -> Preparation {
        let needs = feed.needs();
        let next = AtomicUsize::new(0);
        Preparation { feed: Arc::downgrade(feed), needs, events, next }
    }

    /// How many other cores would find enough to do.
    pub(super) fn helpers_wanted(&self) -> usize {
        let Needs { fields, labels, transcodes } = &self.needs;
        let has_work = !fields.is_empty() || *labels || *transcodes;
        if has_work { (self.events.len() / PREPARED_AT_ONCE).saturating_sub(1) } else { 0 }
    }

    /// Reads what the index needs of the wide events, on another thread. Their watches transcode them.
    pub(super) async fn read_wide(&self, entry: &Entry, reader: &ObjectReader) {
        let Needs { fields, labels, .. } = &self.needs;
        for event in self.events.iter().filter(|event| event.is_large) {
            if *labels || !fields.is_empty() {
                let event = event.clone();
                let fields = fields.clone();
                let labels = *labels;
                let reading = reader.in_background(entry, move |reader, entry| {
                    event.read(&fields, labels, entry, reader);
                    Ok(())
                });
                let _read_on_demand_otherwise = Box::pin(reading).await;
            }
        }
    }

    /// Prepares the other events until all are taken.
    pub(super) async fn work(&self, entry: &Entry, reader: &ObjectReader) {
        // A detached entry lacks what speeds up the encoding of heartbeats.
        let row = &entry.resource;
        let own = reader.catalog.entry(&row.group, &row.version, &row.plural);
        let entry = own.filter(|_| entry.custom.is_none()).map_or(entry, |own| &**own);
        let mut transcoded = 0;
        while let Some(event) = self.events.get(self.next.fetch_add(1, Ordering::Relaxed)) {
            if event.is_large {
                continue;
            }
            event.read(&self.needs.fields, self.needs.labels, entry, reader);
            let feed = self.needs.transcodes.then(|| self.feed.upgrade()).flatten();
            let wanted = feed.map(|feed| feed.transcodings(event, entry, reader));
            for (selector, format) in wanted.unwrap_or_default() {
                // An error recurs in the watch, which reports it.
                let _cached =
                    EventWriter::shared(&selector, format, entry, reader).event_at_once(event);
                transcoded += 1;
            }
            if transcoded >= PREPARED_AT_ONCE {
                transcoded = 0;
                yield_now().await;
            }
        }
    }
}

impl Help {
    pub(super) async fn give(self, reader: &ObjectReader) {
        if let Some(preparation) = self.preparation.upgrade() {
            preparation.work(&self.entry, reader).await;
        }
    }
}
