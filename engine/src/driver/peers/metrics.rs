//! Peer traffic counters.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use mainstay_runtime::counters::Counter;

use crate::durations::{DurationCounts, Durations};

/// The counters of all peers. Core 0 writes them and any core reads them.
#[derive(Debug, Default)]
pub struct PeerMetrics(Mutex<BTreeMap<u64, Arc<PeerCounters>>>);

/// The counters of one peer.
#[derive(Debug, Default)]
pub(crate) struct PeerCounters {
    is_active: AtomicBool,
    disconnects: Counter,
    sent_bytes: Counter,
    received_bytes: Counter,
    sent_failures: Counter,
    received_failures: Counter,
    round_trips: Durations,
}

/// One peer's counters since process start or since it was added.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PeerCounts {
    pub id: u64,
    /// Whether the outgoing connection is open.
    pub is_active: bool,
    /// Outgoing connections that were lost.
    pub disconnects: u64,
    pub sent_bytes: u64,
    pub received_bytes: u64,
    /// Messages dropped for lack of a connection or queue space.
    pub sent_failures: u64,
    /// Incoming connections that ended mid-message or with a protocol error.
    pub received_failures: u64,
    pub round_trips: DurationCounts,
}

impl PeerMetrics {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Arc<PeerCounters>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns a peer's counters, creating them if necessary.
    pub(super) fn of(&self, id: u64) -> Arc<PeerCounters> {
        Arc::clone(self.lock().entry(id).or_default())
    }

    /// Drops the counters of a removed peer.
    pub(super) fn forget(&self, id: u64) {
        self.lock().remove(&id);
    }

    /// All peers, in order of id.
    pub fn counts(&self) -> Vec<PeerCounts> {
        self.lock().iter().map(|(id, counters)| counters.counts(*id)).collect()
    }
}

impl PeerCounters {
    pub(super) fn connected(&self) {
        self.is_active.store(true, Ordering::Relaxed);
    }

    pub(super) fn disconnected(&self) {
        if self.is_active.swap(false, Ordering::Relaxed) {
            self.disconnects.add(1);
        }
    }

    pub(super) fn sent(&self, bytes: usize) {
        self.sent_bytes.add(bytes as u64);
    }

    pub(super) fn received(&self, bytes: usize) {
        self.received_bytes.add(bytes as u64);
    }

    pub(super) fn sent_failed(&self, messages: usize) {
        self.sent_failures.add(messages as u64);
    }

    pub(super) fn received_failed(&self) {
        self.received_failures.add(1);
    }

    pub(super) fn round_trip(&self, us: u64) {
        self.round_trips.record(us);
    }

    fn counts(&self, id: u64) -> PeerCounts {
        PeerCounts {
            id,
            is_active: self.is_active.load(Ordering::Relaxed),
            disconnects: self.disconnects.get(),
            sent_bytes: self.sent_bytes.get(),
            received_bytes: self.received_bytes.get(),
            sent_failures: self.sent_failures.get(),
            received_failures: self.received_failures.get(),
            round_trips: self.round_trips.counts(),
        }
    }
}
