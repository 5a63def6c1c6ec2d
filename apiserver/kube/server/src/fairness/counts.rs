//! Per-core request counters of one flow schema.

use mainstay_fairness::queues::Refusal;
use mainstay_runtime::counters::Distribution;

/// Upper ends of buckets, seconds: of waiting and of execution.
pub(crate) const SECONDS: [f64; 13] =
    [0.0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 15.0, 30.0];
pub(crate) const SEATS: [f64; 8] = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 100.0];
pub(crate) const LENGTHS: [f64; 8] = [0.0, 10.0, 25.0, 50.0, 100.0, 250.0, 500.0, 1000.0];
pub(crate) const WATCHERS: [f64; 6] = [0.0, 1.0, 10.0, 100.0, 1000.0, 10_000.0];

/// A histogram with fixed buckets.
pub(crate) type Histogram<const N: usize> = Distribution<[u64; N]>;

#[derive(Debug, Clone, Default)]
pub struct FlowCounts {
    pub dispatched: u64,
    /// In the order of [`Refusal::ALL`].
    pub refused: [u64; 3],
    pub seats: Histogram<8>,
    pub queue_length: Histogram<8>,
    pub watchers: Histogram<6>,
    /// Wait times of dispatched and of rejected requests.
    pub waited: [Histogram<13>; 2],
    /// Execution times of watch initialization and of other requests.
    pub executed: [Histogram<13>; 2],
    // Current gauges, filled in for reports.
    pub waiting: u64,
    pub waiting_seats: u64,
    pub executing: u64,
    pub executing_seats: u64,
}

impl FlowCounts {
    pub fn refuse(&mut self, reason: Refusal) {
        let index = Refusal::ALL.iter().position(|one| *one == reason);
        self.refused[index.expect("all are listed")] += 1;
    }

    pub(crate) fn all_refused(&self) -> u64 {
        self.refused.iter().sum()
    }

    pub(crate) fn merge(&mut self, other: &FlowCounts) {
        self.dispatched += other.dispatched;
        self.refused.iter_mut().zip(other.refused).for_each(|(own, other)| *own += other);
        self.seats.merge(&other.seats);
        self.queue_length.merge(&other.queue_length);
        self.watchers.merge(&other.watchers);
        for (own, other) in self.waited.iter_mut().zip(&other.waited) {
            own.merge(other);
        }
        for (own, other) in self.executed.iter_mut().zip(&other.executed) {
            own.merge(other);
        }
        self.waiting += other.waiting;
        self.waiting_seats += other.waiting_seats;
        self.executing += other.executing;
        self.executing_seats += other.executing_seats;
    }
}
