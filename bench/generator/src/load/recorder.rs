//! Each thread records into its own slot. The main thread drains and merges the slots once per
//! interval.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hdrhistogram::Histogram;

use crate::limits::{ERROR_KINDS_MAX, LATENCY_DIGITS, LATENCY_NS_MAX};

/// The kind of failure of an open-loop request that was due in the window and never sent.
pub const UNSENT: &str = "unsent: all clients were still waiting after the window's end";

/// The kind of failure of an acknowledged write that a watcher did not receive.
pub(crate) const MISSING: &str = "watch events missing";
/// The reason may follow it.
pub(crate) const ENDED: &str = "a watch ended";
pub(crate) const OUT_OF_ORDER: &str = "watch events repeated or out of order";

/// Which guarantee of watches a kind of failure breaks, if any. No warm-up or threshold excuses it.
pub(crate) fn watch_fault(kind: &str) -> Option<&'static str> {
    [MISSING, ENDED, OUT_OF_ORDER].into_iter().find(|fault| kind.starts_with(fault))
}

/// The part of a run with the reads that found fewer keys than they asked for.
pub const KEYS_MISSING: &str = "keys missing";

/// The measurements of some stretch of time.
#[derive(Clone, Debug)]
pub struct Metrics {
    /// Latencies of successful operations in nanoseconds; their number is the operations'.
    pub latencies: Histogram<u64>,
    /// The same by kind of request, where a load mixes several.
    pub parts: BTreeMap<&'static str, Histogram<u64>>,
    /// Failed operations by kind.
    pub errors: BTreeMap<String, u64>,
    /// Optimistic updates that had to be repeated.
    pub conflicts: u64,
    /// Puts by the writer of the watch workload.
    pub puts: u64,
}

impl Default for Metrics {
    fn default() -> Self {
        let parts = BTreeMap::new();
        let errors = BTreeMap::new();
        Self { latencies: new_histogram(), parts, errors, conflicts: 0, puts: 0 }
    }
}

/// A histogram with the bounds that all of ours share.
#[must_use]
pub(crate) fn new_histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(1, LATENCY_NS_MAX, LATENCY_DIGITS).expect("constant bounds")
}

fn nanoseconds(latency: Duration) -> u64 {
    u64::try_from(latency.as_nanos()).unwrap_or(LATENCY_NS_MAX).max(1)
}

impl Metrics {
    /// Counts a successful operation.
    pub fn success(&mut self, latency: Duration) {
        self.successes(latency, 1);
    }

    /// Counts several successful operations of one latency.
    pub(crate) fn successes(&mut self, latency: Duration, count: u64) {
        self.latencies.saturating_record_n(nanoseconds(latency), count);
    }

    /// Records the latency of a request kind. Kinds are constants, so their number is bounded.
    pub(crate) fn part(&mut self, name: &'static str, latency: Duration) {
        let latencies = self.parts.entry(name).or_insert_with(new_histogram);
        latencies.saturating_record(nanoseconds(latency));
    }

    /// Counts a failed operation.
    pub fn failure(&mut self, kind: &str) {
        self.failures(kind, 1);
    }

    /// Counts several failures of one kind.
    pub(crate) fn failures(&mut self, kind: &str, count: u64) {
        let known =
            self.errors.contains_key(kind) || self.errors.len() < ERROR_KINDS_MAX || kind == UNSENT;
        let kind = if known { kind } else { watch_fault(kind).unwrap_or("other") };
        match self.errors.get_mut(kind) {
            Some(total) => *total += count,
            None => drop(self.errors.insert(kind.to_owned(), count)),
        }
    }

    /// Adds what another recorded.
    pub fn add(&mut self, other: &Self) {
        self.latencies.add(&other.latencies).expect("all histograms have the same bounds");
        for (name, latencies) in &other.parts {
            let all = self.parts.entry(name).or_insert_with(new_histogram);
            all.add(latencies).expect("all histograms have the same bounds");
        }
        for (kind, count) in &other.errors {
            self.failures(kind, *count);
        }
        self.conflicts += other.conflicts;
        self.puts += other.puts;
    }

    /// Successful operations.
    #[must_use]
    pub fn operations(&self) -> u64 {
        self.latencies.len()
    }

    /// Failed operations of all kinds.
    #[must_use]
    pub fn error_count(&self) -> u64 {
        self.errors.values().sum()
    }
}

/// One thread's slot. The lock is taken by its own thread per operation, and by the main thread
/// once per interval: it is practically never contended.
#[derive(Default)]
pub struct Recorder {
    slot: Mutex<Slot>,
}

#[derive(Default)]
struct Slot {
    interval: Metrics,
    /// The operations of the whole window, by the index of their endpoint in the plan.
    by_endpoint: BTreeMap<usize, Metrics>,
}

impl Recorder {
    /// Records into the current interval.
    pub(crate) fn with(&self, record: impl FnOnce(&mut Metrics)) {
        record(&mut self.locked().interval);
    }

    /// Records into the current interval, and for `endpoint` if there are several.
    pub(super) fn at(&self, endpoint: Option<usize>, record: impl Fn(&mut Metrics)) {
        let mut slot = self.locked();
        record(&mut slot.interval);
        if let Some(endpoint) = endpoint {
            record(slot.by_endpoint.entry(endpoint).or_default());
        }
    }

    /// Counts a failed operation.
    pub(crate) fn failure(&self, kind: &str) {
        self.locked().interval.failure(kind);
    }

    /// Discards everything but the faults of watches, at the end of the warm-up.
    pub(super) fn reset(&self) {
        let Slot { interval, by_endpoint } = &mut *self.locked();
        for metrics in by_endpoint.values_mut().chain([interval]) {
            let mut errors = std::mem::take(metrics).errors;
            errors.retain(|kind, _| watch_fault(kind).is_some());
            metrics.errors = errors;
        }
    }

    pub(super) fn take_by_endpoint(&self) -> BTreeMap<usize, Metrics> {
        std::mem::take(&mut self.locked().by_endpoint)
    }

    fn locked(&self) -> MutexGuard<'_, Slot> {
        self.slot.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the current interval away and starts the next with the (emptied) `spare`.
    pub fn take(&self, spare: Metrics) -> Metrics {
        std::mem::replace(&mut self.locked().interval, spare)
    }
}

/// Merges the current interval of all threads.
#[must_use]
pub fn collect(recorders: &[std::sync::Arc<Recorder>]) -> Metrics {
    let mut merged = Metrics::default();
    for recorder in recorders {
        merged.add(&recorder.take(Metrics::default()));
    }
    merged
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[test]
    fn slots_merge_and_start_empty_again() {
        let recorders = [Arc::new(Recorder::default()), Arc::new(Recorder::default())];
        for (recorder, micros) in recorders.iter().zip([100, 300]) {
            recorder.with(|metrics| {
                metrics.success(Duration::from_micros(micros));
                metrics.failure("no answer");
                metrics.conflicts += 1;
            });
        }
        let merged = collect(&recorders);
        assert_eq!((merged.operations(), merged.error_count(), merged.conflicts), (2, 2, 2));
        let within = |value: u64, expected: u64| value.abs_diff(expected) <= expected / 1000;
        assert!(within(merged.latencies.min(), 100_000), "{}", merged.latencies.min());
        assert!(within(merged.latencies.max(), 300_000), "{}", merged.latencies.max());
        assert_eq!(collect(&recorders).operations(), 0);
    }

    #[test]
    fn the_faults_of_watches_outlast_the_warm_up_and_any_number_of_other_kinds() {
        let recorder = Recorder::default();
        (0..1000).for_each(|number| recorder.failure(&format!("kind {number}")));
        recorder.failure(OUT_OF_ORDER);
        recorder.failure(&format!("{ENDED}: 410"));
        recorder.reset();
        let kinds = Vec::from_iter(recorder.take(Metrics::default()).errors.into_keys());
        assert_eq!(kinds, [ENDED, OUT_OF_ORDER]);
    }

    #[test]
    fn error_kinds_are_bounded() {
        let mut metrics = Metrics::default();
        for number in 0..1000 {
            metrics.failure(&format!("kind {number}"));
        }
        assert_eq!(metrics.error_count(), 1000);
        assert_eq!(metrics.errors.len(), ERROR_KINDS_MAX + 1);
        assert_eq!(metrics.errors["other"], 1000 - ERROR_KINDS_MAX as u64);
    }

    #[test]
    fn latencies_beyond_the_bounds_are_kept_at_the_bounds() {
        let mut metrics = Metrics::default();
        metrics.success(Duration::ZERO);
        metrics.success(Duration::from_secs(100_000));
        assert_eq!(metrics.operations(), 2);
        assert!(metrics.latencies.max() >= LATENCY_NS_MAX);
    }
}
