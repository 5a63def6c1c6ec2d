//! The counters and histograms in which the store and both servers record their metrics.
//!
//! A hot path owns them as fields. Elsewhere, `net`'s metrics registry looks them up by their labels.

pub mod durations;

use std::sync::atomic::{AtomicU64, Ordering};

/// A counter that any thread may read.
#[derive(Debug, Default)]
pub struct Counter(AtomicU64);

impl Counter {
    pub const fn new() -> Counter {
        Counter(AtomicU64::new(0))
    }

    #[inline]
    pub fn add(&self, amount: u64) {
        self.0.fetch_add(amount, Ordering::Relaxed);
    }

    /// Like [`add`](Counter::add), without a locked instruction. Only one thread may change the
    /// counter.
    #[inline]
    pub fn add_own(&self, amount: u64) {
        self.0.store(self.get().wrapping_add(amount), Ordering::Relaxed);
    }

    #[inline]
    pub fn subtract(&self, amount: u64) {
        self.0.fetch_sub(amount, Ordering::Relaxed);
    }

    #[inline]
    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// A histogram with one owner. `B` is an array or a vector.
#[derive(Debug, Clone, Default)]
pub struct Distribution<B> {
    /// The observations in each bucket, not cumulative.
    pub buckets: B,
    /// All observations, including those above the last bound.
    pub count: u64,
    pub sum: f64,
}

impl<B: AsRef<[u64]> + AsMut<[u64]>> Distribution<B> {
    /// Records `value`. `bounds` are the ascending upper bounds of the buckets.
    pub fn add(&mut self, bounds: &[f64], value: f64) {
        if let Some(bucket) = bucket_of(bounds, value) {
            self.buckets.as_mut()[bucket] += 1;
        }
        self.count += 1;
        self.sum += value;
    }

    /// Adds the observations of a histogram with the same bounds.
    pub fn merge(&mut self, other: &Self) {
        add_buckets(self.buckets.as_mut(), other.buckets.as_ref());
        self.count += other.count;
        self.sum += other.sum;
    }
}

/// Most observations are in the first few buckets, so a linear search is the fastest.
fn bucket_of<T: PartialOrd>(bounds: &[T], value: T) -> Option<usize> {
    bounds.iter().position(|bound| value <= *bound)
}

fn add_buckets(sums: &mut [u64], counts: &[u64]) {
    sums.iter_mut().zip(counts).for_each(|(sum, count)| *sum += count);
}
