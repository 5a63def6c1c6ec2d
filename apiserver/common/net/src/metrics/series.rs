//! The series of one metric, summed over all threads.

use std::collections::BTreeMap;
use std::sync::Arc;

use mainstay_runtime::allocation::measure;
use mainstay_runtime::cache::Allowance;
use mainstay_runtime::counters::Distribution;

use super::native::NativeBuckets;
use super::{Buckets, Encoder, MetricType};
use crate::limits::{METRIC_BUFFERED_SERIES, METRIC_SERIES};

/// The values of a series' labels.
pub(super) type Labels = Arc<[Box<str>]>;

#[derive(Debug, Clone, Default)]
pub(super) struct Value {
    /// A counter or gauge uses only the sum.
    pub(super) classic: Distribution<Vec<u64>>,
    pub(super) native: Option<Box<NativeBuckets>>,
}

impl Value {
    fn merge(&mut self, other: &Value) {
        self.classic.merge(&other.classic);
        if let Some(native) = &other.native {
            self.native.get_or_insert_default().merge(native);
        }
    }
}

/// Each series with its bytes. A scrape shares the values until they change.
#[derive(Default)]
pub(super) struct Totals(BTreeMap<Labels, (Arc<Value>, usize)>);

impl Totals {
    /// Adds to a series. A new one is dropped if there is no room for it.
    pub(super) fn add(&mut self, labels: &Labels, value: &Value, allowance: &Allowance) {
        if let Some((total, bytes)) = self.0.get_mut(labels) {
            let total = Arc::make_mut(total);
            let ((), growth) = measure(|| total.merge(value));
            allowance.resize(0, growth);
            *bytes += growth;
            return;
        }
        let ((labels, value), bytes) =
            measure(|| (labels.to_vec().into(), Arc::new(value.clone())));
        let bytes = bytes + size_of::<(Labels, Arc<Value>, usize)>();
        let most = if allowance.resize(0, bytes) { METRIC_SERIES } else { METRIC_BUFFERED_SERIES };
        if self.0.len() < most {
            self.0.insert(labels, (value, bytes));
        } else {
            allowance.resize(bytes, 0);
            allowance.count_evictions(1);
        }
    }

    pub(super) fn remove(&mut self, is_obsolete: impl Fn(&Labels) -> bool, allowance: &Allowance) {
        for (_, (_, bytes)) in self.0.extract_if(.., |labels, _| is_obsolete(labels)) {
            allowance.resize(bytes, 0);
        }
    }

    pub(super) fn share(&self) -> Vec<(Labels, Arc<Value>)> {
        self.0.iter().map(|(labels, (value, _))| (labels.clone(), value.clone())).collect()
    }
}

/// The series of one scrape. They become text, which is many times larger, as the client reads.
#[derive(Debug)]
pub(super) struct Snapshot {
    kind: MetricType,
    bounds: &'static [f64],
    /// The positions and names of the labels that are written.
    shown: Vec<(usize, &'static str)>,
    series: std::iter::Peekable<std::vec::IntoIter<(Labels, Arc<Value>)>>,
}

fn compare(shown: &[(usize, &str)], one: &Labels, two: &Labels) -> std::cmp::Ordering {
    shown.iter().map(|(at, _)| &one[*at]).cmp(shown.iter().map(|(at, _)| &two[*at]))
}

impl Snapshot {
    /// Series that are equal in the `shown` labels are summed.
    pub(super) fn new(
        kind: MetricType,
        bounds: &'static [f64],
        shown: Vec<(usize, &'static str)>,
        mut series: Vec<(Labels, Arc<Value>)>,
    ) -> Snapshot {
        series.sort_by(|one, two| compare(&shown, &one.0, &two.0));
        Snapshot { kind, bounds, shown, series: series.into_iter().peekable() }
    }

    /// Writes one series. `None` if none is left.
    pub(super) fn write_next(&mut self, encoder: &mut Encoder) -> Option<()> {
        let (labels, mut sum) = self.series.next()?;
        while let Some((_, more)) =
            self.series.next_if(|next| compare(&self.shown, &labels, &next.0).is_eq())
        {
            Arc::make_mut(&mut sum).merge(&more);
        }
        let labels = Vec::from_iter(self.shown.iter().map(|&(at, name)| (name, &*labels[at])));
        if self.kind == MetricType::Histogram {
            let classic = Buckets::of(self.bounds, &sum.classic);
            encoder.histogram_with_native(&labels, classic, sum.native.as_deref().cloned());
        } else {
            encoder.sample(&labels, sum.classic.sum);
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use mainstay_runtime::cache::Size;

    use super::*;

    #[test]
    fn series_stay_within_their_allowance_and_return_it() {
        let allowance = Allowance::new("test", Size::Bytes(32_000));
        let mut totals = Totals::default();
        for _ in 0..2 {
            for number in 0..2000 {
                totals.add(&[number.to_string().into()].into(), &Value::default(), &allowance);
            }
            assert_eq!(totals.share().len(), 1000);
            totals.remove(|_| true, &allowance);
        }
    }
}
