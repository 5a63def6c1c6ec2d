//! The exponential buckets of Prometheus' native histograms.
//!
//! At schema `s`, bucket `i` has the magnitudes above `2^((i-1)/2^s)` and up to `2^(i/2^s)`.

use std::collections::BTreeMap;

use mainstay_request::Lazy;

use crate::limits::NATIVE_BUCKETS;

/// Eight buckets for each doubling, as in kube-apiserver: each is 9% wider than the one before.
const FINEST_SCHEMA: i32 = 3;

/// Magnitudes up to 2^-128 count as zero.
pub(super) const ZERO_THRESHOLD: f64 = 0.5 / (1_u128 << 127) as f64;

/// The bounds of the finest buckets from 1 to below 2.
static BOUNDS: Lazy<[f64; 1 << FINEST_SCHEMA]> =
    Lazy::new(|| std::array::from_fn(|step| (step as f64 / f64::from(1 << FINEST_SCHEMA)).exp2()));

/// Uses the exponent and the fraction, because a logarithm would round across bounds.
fn finest_index(magnitude: f64) -> i32 {
    let bits = magnitude.to_bits();
    let exponent = (bits >> 52) as i32 - 1023;
    let fraction = f64::from_bits((bits & ((1 << 52) - 1)) | 1_f64.to_bits());
    (exponent << FINEST_SCHEMA) + BOUNDS.partition_point(|bound| *bound < fraction) as i32
}

/// The index of the bucket that contains bucket `index` after `halvings` of the resolution.
fn coarser(index: i32, halvings: i32) -> i32 {
    ((index - 1) >> halvings) + 1
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Sign {
    Negative,
    Positive,
}

/// The observations of one series. Only buckets that are in use take memory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct NativeBuckets {
    /// All observations. NaN is in no bucket.
    pub(super) count: u64,
    pub(super) zeros: u64,
    /// How often the resolution was halved.
    halvings: i32,
    buckets: BTreeMap<(Sign, i32), u64>,
}

impl NativeBuckets {
    pub(super) fn observe(&mut self, value: f64) {
        self.count += 1;
        if value.abs() <= ZERO_THRESHOLD {
            self.zeros += 1;
        } else if !value.is_nan() {
            let sign = if value < 0.0 { Sign::Negative } else { Sign::Positive };
            self.add(sign, coarser(finest_index(value.abs()), self.halvings), 1);
        }
    }

    pub(super) fn merge(&mut self, other: &NativeBuckets) {
        self.count += other.count;
        self.zeros += other.zeros;
        while self.halvings < other.halvings {
            self.halve_resolution();
        }
        for (&(sign, index), &count) in &other.buckets {
            self.add(sign, coarser(index, self.halvings - other.halvings), count);
        }
    }

    pub(super) fn schema(&self) -> i32 {
        FINEST_SCHEMA - self.halvings
    }

    /// The indexes, ascending, and the counts of the buckets on one side of zero.
    pub(super) fn side(&self, sign: Sign) -> impl Iterator<Item = (i32, u64)> {
        self.buckets.range((sign, i32::MIN)..=(sign, i32::MAX)).map(|(key, count)| (key.1, *count))
    }

    fn add(&mut self, sign: Sign, index: i32, count: u64) {
        *self.buckets.entry((sign, index)).or_default() += count;
        while self.buckets.len() > NATIVE_BUCKETS {
            self.halve_resolution();
        }
    }

    fn halve_resolution(&mut self) {
        self.halvings += 1;
        for ((sign, index), count) in std::mem::take(&mut self.buckets) {
            *self.buckets.entry((sign, coarser(index, 1))).or_default() += count;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(values: &[f64]) -> NativeBuckets {
        let mut buckets = NativeBuckets::default();
        values.iter().for_each(|value| buckets.observe(*value));
        buckets
    }

    #[test]
    fn a_bucket_includes_its_upper_bound() {
        let all = of(&[0.0, 1e-40, f64::NAN, -2.0, 0.25, 1.0, 1.0 + f64::EPSILON, 1.09, 1.1, 1.99]);
        assert_eq!((all.count, all.zeros, all.schema()), (10, 2, 3));
        assert_eq!(Vec::from_iter(all.side(Sign::Negative)), [(8, 1)]);
        assert_eq!(
            Vec::from_iter(all.side(Sign::Positive)),
            [(-16, 1), (0, 1), (1, 2), (2, 1), (8, 1)]
        );
    }

    #[test]
    fn all_numbers_fit_into_the_coarsest_schema() {
        let powers = (-127..=1024).map(|exponent| f64::from(exponent).exp2());
        let all = of(&Vec::from_iter(powers.flat_map(|power| [power, -power])));
        assert_eq!(all.schema(), -4);
        assert!(all.side(Sign::Positive).eq((-7..=64).map(|index| (index, 16))));
    }

    #[test]
    fn merging_equals_observing_at_any_two_resolutions() {
        let values = Vec::from_iter((-300..300).map(|exponent| 1.07_f64.powi(exponent)));
        assert_eq!(of(&values).schema(), 1);
        for split in [0, 10, 300, 590] {
            let mut merged = of(&values[..split]);
            merged.merge(&of(&values[split..]));
            assert_eq!(merged, of(&values), "{split}");
        }
    }
}
