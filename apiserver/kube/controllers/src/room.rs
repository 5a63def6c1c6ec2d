//! What the controllers have no room for, and when they try again.

use crate::limits::{COLLECTOR_RETRY_FACTOR, COLLECTOR_RETRY_MS};
use mainstay_kube_base::derived::Shortage;

use super::event::WatchEvent;
use super::garbage::graph;
use super::queue;

/// The earliest relisting after the queue has dropped tasks, which lets the others make room.
const RESYNC_AFTER_MS: u64 = 5000;

/// It outlasts a relisting, so that an alert ends only once everything has had room.
#[derive(Default)]
pub(super) struct Room {
    graph: Option<Shortage>,
    queue: Option<Shortage>,
    /// Since the last listing began: when the collector stopped, and when the queue first dropped a task.
    stopped_ms: Option<u64>,
    overflowed_ms: Option<u64>,
    has_lost_references: bool,
    listing_ms: u64,
}

impl Room {
    pub(super) fn begin_listing(&mut self) {
        [graph::OWNER, queue::OWNER].into_iter().for_each(Shortage::declare);
        self.stopped_ms = None;
        self.overflowed_ms = None;
        self.has_lost_references = false;
    }

    pub(super) fn end_listing(&mut self, duration_ms: u64) {
        self.listing_ms = duration_ms;
        self.graph.take_if(|_| self.stopped_ms.is_none());
        self.queue.take_if(|_| self.overflowed_ms.is_none());
    }

    pub(super) fn stop_collector(&mut self, now_ms: u64) {
        const EFFECT: &str =
            "the garbage collector has stopped. Delete objects that have owner references";
        self.stopped_ms = Some(now_ms);
        self.graph.get_or_insert_with(|| Shortage::begin(graph::OWNER, EFFECT));
    }

    pub(super) fn note_overflow(&mut self, now_ms: u64) {
        const EFFECT: &str = "the controllers have dropped tasks, and will list all objects again. \
                              If that repeats, delete objects that they wait for";
        self.overflowed_ms.get_or_insert(now_ms);
        self.queue.get_or_insert_with(|| Shortage::begin(queue::OWNER, EFFECT));
    }

    pub(super) fn notice(&mut self, event: &WatchEvent<'_>) {
        if self.stopped_ms.is_some() && !self.has_lost_references {
            let shrinks =
                event.new.map_or(0, |new| new.len()) < event.old.map_or(0, |old| old.len());
            self.has_lost_references = shrinks && event.may_have_had(&["ownerReferences"]);
        }
    }

    /// When all objects are to be listed again.
    pub(super) fn resync_ms(&self) -> Option<u64> {
        let pause_ms = COLLECTOR_RETRY_MS[usize::from(!self.has_lost_references)];
        let pause_ms = pause_ms.max(COLLECTOR_RETRY_FACTOR * self.listing_ms);
        let of_queue = self.overflowed_ms.map(|at_ms| at_ms + RESYNC_AFTER_MS);
        self.stopped_ms.map(|at_ms| at_ms + pause_ms).into_iter().chain(of_queue).min()
    }
}
