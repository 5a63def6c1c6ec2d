//! Per-core request counters of one flow schema.

use mainstay_fairness::queues::Refusal;

/// Upper ends of buckets, seconds: of waiting and of execution.
pub const SECONDS: [f64; 13] =
    [0.0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 15.0, 30.0];
pub const SEATS: [f64; 8] = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 100.0];
pub const LENGTHS: [f64; 8] = [0.0, 10.0, 25.0, 50.0, 100.0, 250.0, 500.0, 1000.0];
pub const WATCHERS: [f64; 6] = [0.0, 1.0, 10.0, 100.0, 1000.0, 10_000.0];

/// A histogram with fixed buckets.
#[derive(Debug, Clone)]
pub struct Histogram<const N: usize> {
    pub buckets: [u64; N],
    pub count: u64,
    pub sum: f64,
}

impl<const N: usize> Histogram<N> {
    const EMPTY: Histogram<N> = Histogram { buckets: [0; N], count: 0, sum: 0.0 };

    pub fn add(&mut self, ends: &[f64; N], value: f64) {
        if let Some(bucket) = ends.iter().position(|end| value <= *end) {
            self.buckets[bucket] += 1;
        }
        self.count += 1;
        self.sum += value;
    }

    fn merge(&mut self, other: &Histogram<N>) {
        self.buckets.iter_mut().zip(other.buckets).for_each(|(own, other)| *own += other);
        self.count += other.count;
        self.sum += other.sum;
    }
}

#[derive(Debug, Clone)]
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

impl Default for FlowCounts {
    fn default() -> FlowCounts {
        FlowCounts {
            dispatched: 0,
            refused: [0; 3],
            seats: Histogram::EMPTY,
            queue_length: Histogram::EMPTY,
            watchers: Histogram::EMPTY,
            waited: [Histogram::EMPTY; 2],
            executed: [Histogram::EMPTY; 2],
            waiting: 0,
            waiting_seats: 0,
            executing: 0,
            executing_seats: 0,
        }
    }
}

impl FlowCounts {
    pub fn refuse(&mut self, reason: Refusal) {
        let index = Refusal::ALL.iter().position(|one| *one == reason);
        self.refused[index.expect("all are listed")] += 1;
    }

    pub fn all_refused(&self) -> u64 {
        self.refused.iter().sum()
    }

    pub fn merge(&mut self, other: &FlowCounts) {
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
