//! Labelled metrics. Each thread updates its own shard, so only a scrape contends for a lock.
//!
//! For counters and histograms, a shard is a small buffer before the server's totals. Gauges stay in
//! the shards, because each thread sets its own share.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use mainstay_request::Lock;
use mainstay_runtime::cache::{Allowance, Size};
use mainstay_runtime::context::ServerLocal;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::series::{Labels, Snapshot, Totals, Value};
use super::{Encoder, MetricType};
use crate::limits::{METRIC_BUDGET_PARTS, METRIC_BUFFERED_SERIES, METRIC_SERIES};

/// Threads beyond this number share shards.
const SHARDS: usize = 64;

/// The values of one server's metrics.
struct Values {
    shards: [Arc<Shard>; SHARDS],
    /// By the index of the family.
    totals: Lock<BTreeMap<usize, Totals>>,
    allowance: Arc<Allowance>,
    threads: AtomicUsize,
    has_native_histograms: AtomicBool,
}

static VALUES: ServerLocal<Values> = ServerLocal::new(|| Values {
    shards: std::array::from_fn(|_| Arc::default()),
    totals: Lock::default(),
    allowance: Allowance::new("metric_series", Size::PartOfBudget(METRIC_BUDGET_PARTS)),
    threads: AtomicUsize::new(0),
    has_native_histograms: AtomicBool::new(false),
});

/// Gives exponential buckets to every series of a [`Histogram`] that this server begins from now on.
pub fn enable_native_histograms() {
    VALUES.with(|own| own.has_native_histograms.store(true, Ordering::Relaxed));
}

/// Whether this server has called [`enable_native_histograms`].
pub fn has_native_histograms() -> bool {
    VALUES.with(|own| own.has_native_histograms.load(Ordering::Relaxed))
}

thread_local! {
    static SHARD: Arc<Shard> =
        VALUES.with(|own| own.shards[own.threads.fetch_add(1, Ordering::Relaxed) % SHARDS].clone());
}

/// The metrics of one page. A metric joins its registry when it is first updated.
#[derive(Default)]
pub struct Registry(Lock<BTreeMap<&'static str, &'static Family>>);

impl Registry {
    pub const fn new() -> Registry {
        Registry(Lock::new(BTreeMap::new()))
    }

    /// Writes all metrics, in order of name.
    pub fn encode(&self, encoder: &mut Encoder) {
        self.encode_prefix("", encoder);
    }

    /// Writes the metrics whose names begin with `prefix`.
    pub fn encode_prefix(&self, prefix: &str, encoder: &mut Encoder) {
        let families: Vec<&Family> = self.0.lock().values().copied().collect();
        for family in families.into_iter().filter(|family| family.name.starts_with(prefix)) {
            family.encode(family.name, family.help, "", encoder);
        }
    }

    /// Removes the series that have the labels `names` with values for which `is_obsolete` holds.
    pub fn remove<const N: usize>(
        &self,
        names: [&str; N],
        is_obsolete: impl Fn([&str; N]) -> bool,
    ) {
        let families: Vec<&Family> = self.0.lock().values().copied().collect();
        for family in families {
            let position = |name| family.labels.iter().position(|label| *label == name);
            let Some(positions) = names.into_iter().map(position).collect::<Option<Vec<_>>>()
            else {
                continue;
            };
            let is_obsolete =
                |labels: &Labels| is_obsolete(std::array::from_fn(|at| &*labels[positions[at]]));
            family.each_shard(|series| {
                series.retain(|_, (labels, value)| {
                    // A raised gauge is going to be lowered, and must still be there then.
                    let is_in_use = family.kind == MetricType::Gauge && value.classic.sum != 0.0;
                    is_in_use || !is_obsolete(labels)
                });
            });
            family.with_totals(|totals, allowance| totals.remove(is_obsolete, allowance));
        }
    }
}

/// Label values and their series, by the hash of the values.
type Series = BTreeMap<u64, (Labels, Value)>;

/// The series of each family, by its index.
#[derive(Default)]
#[repr(align(128))]
struct Shard(Lock<Vec<Series>>);

struct Family {
    registry: &'static Registry,
    /// Assigned when it joins its registry.
    index: OnceLock<usize>,
    name: &'static str,
    help: &'static str,
    kind: MetricType,
    labels: &'static [&'static str],
    bounds: &'static [f64],
}

impl Family {
    const fn new(
        registry: &'static Registry,
        (name, help): (&'static str, &'static str),
        kind: MetricType,
        labels: &'static [&'static str],
        bounds: &'static [f64],
    ) -> Family {
        Family { registry, index: OnceLock::new(), name, help, kind, labels, bounds }
    }

    fn register(&'static self) -> usize {
        static FAMILIES: AtomicUsize = AtomicUsize::new(0);
        self.registry.0.lock().insert(self.name, self);
        FAMILIES.fetch_add(1, Ordering::Relaxed)
    }

    fn update(&'static self, labels: &[&str], update: impl FnOnce(&mut Value)) {
        let key = labels.iter().fold(0, |seed, label| xxh3_64_with_seed(label.as_bytes(), seed));
        let index = *self.index.get_or_init(|| self.register());
        let _thread_has_ended = SHARD.try_with(|shard| {
            let mut families = shard.0.lock();
            if families.len() <= index {
                families.resize_with(index + 1, Series::new);
            }
            let series = &mut families[index];
            if let Some((_, value)) = series.get_mut(&key) {
                update(value);
            } else if series.len() < METRIC_SERIES {
                let mut value = Value::default();
                value.classic.buckets.resize(self.bounds.len(), 0);
                if self.kind == MetricType::Histogram && has_native_histograms() {
                    value.native = Some(Box::default());
                }
                update(&mut value);
                series.insert(key, (labels.iter().map(|label| (*label).into()).collect(), value));
                if self.kind != MetricType::Gauge && series.len() > METRIC_BUFFERED_SERIES {
                    drop(families);
                    self.flush(shard);
                }
            }
        });
    }

    fn with_totals<T>(&self, work: impl FnOnce(&mut Totals, &Allowance) -> T) -> Option<T> {
        let index = *self.index.get()?;
        Some(VALUES.with(|own| work(own.totals.lock().entry(index).or_default(), &own.allowance)))
    }

    /// Moves a shard's series to the totals. Those are locked first, so that no scrape misses a count.
    #[cold]
    fn flush(&self, shard: &Shard) {
        let Some(&index) = self.index.get() else { return };
        self.with_totals(|totals, allowance| {
            let series = shard.0.lock().get_mut(index).map(std::mem::take).unwrap_or_default();
            series.values().for_each(|(labels, value)| totals.add(labels, value, allowance));
        });
    }

    fn each_shard(&self, mut visit: impl FnMut(&mut Series)) {
        let Some(&index) = self.index.get() else { return };
        for shard in &VALUES.get().shards {
            shard.0.lock().get_mut(index).into_iter().for_each(&mut visit);
        }
    }

    /// Writes the sums over all shards, and over the label `without`.
    fn encode(&self, name: &str, help: &str, without: &str, encoder: &mut Encoder) {
        let mut all = Vec::new();
        if self.kind == MetricType::Gauge {
            self.each_shard(|series| {
                all.extend(
                    series.values().map(|(labels, value)| (labels.clone(), value.clone().into())),
                );
            });
        } else {
            VALUES.get().shards.iter().for_each(|shard| self.flush(shard));
            all = self.with_totals(|totals, _| totals.share()).unwrap_or_default();
        }
        let shown = self.labels.iter().copied().enumerate().filter(|label| label.1 != without);
        let snapshot = Snapshot::new(self.kind, self.bounds, shown.collect(), all);
        encoder.family(name, self.kind, help).defer(snapshot);
    }
}

/// A counter with `N` labels.
pub struct Counter<const N: usize>(Family);

impl<const N: usize> Counter<N> {
    pub const fn new(
        registry: &'static Registry,
        name: &'static str,
        help: &'static str,
        labels: &'static [&'static str; N],
    ) -> Counter<N> {
        Counter(Family::new(registry, (name, help), MetricType::Counter, labels, &[]))
    }

    /// Adding 0 makes a series visible before its first event.
    pub fn add(&'static self, labels: [&str; N], amount: u64) {
        self.0.update(&labels, |value| value.classic.sum += amount as f64);
    }
}

/// A gauge with `N` labels.
pub struct Gauge<const N: usize>(Family);

impl<const N: usize> Gauge<N> {
    pub const fn new(
        registry: &'static Registry,
        name: &'static str,
        help: &'static str,
        labels: &'static [&'static str; N],
    ) -> Gauge<N> {
        Gauge(Family::new(registry, (name, help), MetricType::Gauge, labels, &[]))
    }

    pub fn add(&'static self, labels: [&str; N], amount: i64) {
        self.0.update(&labels, |value| value.classic.sum += amount as f64);
    }

    /// Sets this thread's share; the page shows the sum over all threads.
    pub fn set(&'static self, labels: [&str; N], amount: i64) {
        self.0.update(&labels, |value| value.classic.sum = amount as f64);
    }
}

/// A histogram with `N` labels.
pub struct Histogram<const N: usize>(Family);

impl<const N: usize> Histogram<N> {
    /// `bounds` are the ascending upper bounds of the buckets.
    pub const fn new(
        registry: &'static Registry,
        name: &'static str,
        help: &'static str,
        labels: &'static [&'static str; N],
        bounds: &'static [f64],
    ) -> Histogram<N> {
        Histogram(Family::new(registry, (name, help), MetricType::Histogram, labels, bounds))
    }

    pub fn observe(&'static self, labels: [&str; N], observed: f64) {
        self.0.update(&labels, |value| {
            value.classic.add(self.0.bounds, observed);
            if let Some(native) = &mut value.native {
                native.observe(observed);
            }
        });
    }

    /// Writes the same observations under another name, summed over the label `without`.
    pub fn encode_as(&self, name: &str, help: &str, without: &str, encoder: &mut Encoder) {
        self.0.encode(name, help, without, encoder);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(registry: &Registry) -> String {
        let mut encoder = Encoder::default();
        registry.encode(&mut encoder);
        let text = encoder.finish();
        text.lines().filter(|line| !line.starts_with('#')).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn threads_are_summed_and_obsolete_series_removed() {
        static REGISTRY: Registry = Registry::new();
        static TOTAL: Counter<2> = Counter::new(&REGISTRY, "total", "", &["a", "b"]);
        static OPEN: Gauge<1> = Gauge::new(&REGISTRY, "open", "", &["b"]);
        static TIME: Histogram<0> = Histogram::new(&REGISTRY, "time", "", &[], &[1.0]);
        let work = || {
            TOTAL.add(["x", "yz"], 1);
            TOTAL.add(["xy", "z"], 2);
            OPEN.add(["z"], 1);
            TIME.observe([], 1.0);
            TIME.observe([], 1.5);
        };
        work();
        std::thread::spawn(work).join().unwrap();
        let rest = "open{b=\"z\"} 2\ntime_bucket{le=\"1\"} 2\ntime_bucket{le=\"+Inf\"} 4\n\
                    time_sum 5\ntime_count 4\ntotal{a=\"x\",b=\"yz\"} 2";
        assert_eq!(page(&REGISTRY), format!("{rest}\ntotal{{a=\"xy\",b=\"z\"}} 4"));
        REGISTRY.remove(["b"], |[b]| b == "z");
        assert_eq!(page(&REGISTRY), rest);
    }

    #[test]
    fn series_are_bounded() {
        static REGISTRY: Registry = Registry::new();
        static TOTAL: Counter<1> = Counter::new(&REGISTRY, "total", "", &["a"]);
        for number in 0..METRIC_SERIES + 10 {
            TOTAL.add([&number.to_string()], 1);
        }
        assert_eq!(page(&REGISTRY).lines().count(), METRIC_SERIES);
    }
}
