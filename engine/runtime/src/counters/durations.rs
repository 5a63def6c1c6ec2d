//! Latency histograms for metrics.

use super::{Counter, add_buckets};

/// Upper bounds of the buckets in microseconds, doubling from 50 microseconds to 3.3 seconds.
/// Longer durations appear only in the count and sum.
pub const BUCKETS_US: [u64; BUCKETS] = {
    let mut ends = [50; BUCKETS];
    let mut bucket = 1;
    while bucket < BUCKETS {
        ends[bucket] = ends[bucket - 1] * 2;
        bucket += 1;
    }
    ends
};

const BUCKETS: usize = 17;

/// A histogram that any core may update.
#[derive(Debug)]
pub struct Durations {
    buckets: [Counter; BUCKETS],
    count: Counter,
    sum_us: Counter,
}

/// A copy of a histogram's counters. Buckets are not cumulative.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct DurationCounts {
    pub buckets: [u64; BUCKETS],
    pub count: u64,
    pub sum_us: u64,
}

impl Durations {
    pub const fn new() -> Durations {
        Durations {
            buckets: [const { Counter::new() }; BUCKETS],
            count: Counter::new(),
            sum_us: Counter::new(),
        }
    }

    /// Records a duration in microseconds.
    pub fn record(&self, us: u64) {
        self.record_with(us, Counter::add);
    }

    /// Like [`record`](Durations::record), without locked instructions. Only one thread may record.
    #[inline]
    pub fn record_own(&self, us: u64) {
        self.record_with(us, Counter::add_own);
    }

    fn record_with(&self, us: u64, add: impl Fn(&Counter, u64)) {
        let doublings = u64::BITS - (us.saturating_sub(1) / BUCKETS_US[0]).leading_zeros();
        if let Some(bucket) = self.buckets.get(doublings as usize) {
            add(bucket, 1);
        }
        add(&self.count, 1);
        add(&self.sum_us, us);
    }

    pub fn counts(&self) -> DurationCounts {
        DurationCounts {
            buckets: std::array::from_fn(|bucket| self.buckets[bucket].get()),
            count: self.count.get(),
            sum_us: self.sum_us.get(),
        }
    }
}

impl Default for Durations {
    fn default() -> Durations {
        Durations::new()
    }
}

impl DurationCounts {
    /// The sum of both histograms.
    pub fn and(mut self, other: DurationCounts) -> DurationCounts {
        add_buckets(&mut self.buckets, &other.buckets);
        self.count += other.count;
        self.sum_us += other.sum_us;
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_fall_into_their_buckets() {
        let durations = Durations::new();
        for us in [0, 50, 51, 100, 3_276_800, 3_276_801, 60_000_000] {
            durations.record(us);
        }
        let counts = durations.counts();
        assert_eq!(BUCKETS_US[BUCKETS - 1], 3_276_800);
        assert_eq!((counts.buckets[0], counts.buckets[1], counts.buckets[BUCKETS - 1]), (2, 2, 1));
        assert_eq!(counts.count, 7);
        assert_eq!(counts.sum_us, 66_553_802);
        assert_eq!(counts.and(counts).count, 14);
    }
}
