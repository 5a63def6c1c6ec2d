//! The time that lists spend reading the storage.

use std::cell::Cell;
use std::rc::Rc;

use mainstay_kube_base::catalog::Entry;
use mainstay_net::metrics::{Histogram, REGISTRY};
use mainstay_runtime::timer;

static DURATION: Histogram<4> = Histogram::new(
    &REGISTRY,
    "apiserver_storage_list_duration_seconds",
    "Time that a list spent reading ranges of the storage.",
    &["group", "resource", "streamed", "version"],
    &[
        0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1.0, 1.25, 1.5, 2.0, 3.0, 4.0, 5.0, 6.0, 8.0,
        10.0, 15.0, 20.0, 30.0, 45.0, 60.0,
    ],
);

/// Adds up the reads of one list, and records them when it is dropped.
pub(super) struct ReadTime {
    entry: Rc<Entry>,
    total_us: Cell<Option<u64>>,
}

impl ReadTime {
    pub(super) fn new(entry: Rc<Entry>) -> ReadTime {
        ReadTime { entry, total_us: Cell::new(None) }
    }

    pub(super) fn add_since(&self, begun_us: u64) {
        let took_us = timer::monotonic_us().saturating_sub(begun_us);
        self.total_us.set(Some(self.total_us.get().unwrap_or(0) + took_us));
    }
}

impl Drop for ReadTime {
    fn drop(&mut self) {
        if let Some(total_us) = self.total_us.get() {
            let row = &self.entry.resource;
            DURATION
                .observe([&row.group, &row.plural, "false", &row.version], total_us as f64 / 1e6);
        }
    }
}
