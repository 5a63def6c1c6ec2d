//! Counters for the metrics.

use std::sync::atomic::Ordering;

use mainstay_runtime::counters::Counter;

use super::{CoreStatus, Shared};
use crate::durations::DurationCounts;

impl Shared {
    pub(crate) fn coordinated_transactions(&self) -> &Counter {
        &self.coordinated_transactions.0
    }

    /// The messages that `core` has sent to other cores.
    pub(crate) fn messages_of(&self, core: usize) -> &Counter {
        &self.core_messages[core].0
    }

    /// A batch of so many bytes became durable after `us` microseconds.
    pub(crate) fn count_logged(&self, bytes: u64, us: u64) {
        self.log_times.record(us);
        self.logged_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(crate) fn log_times(&self) -> DurationCounts {
        self.log_times.counts()
    }

    pub(crate) fn logged_bytes(&self) -> u64 {
        self.logged_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn core_statuses(&self) -> &[CoreStatus] {
        &self.core_statuses
    }
}
