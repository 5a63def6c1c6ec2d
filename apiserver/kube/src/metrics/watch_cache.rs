//! The work of the watch cache and the indexes, which serve all cores of the process.

use mainstay_net::metrics::{Counter, Encoder, MetricType, REGISTRY};

use crate::catalog::Entry;

const LABELS: [&str; 3] = ["group", "resource", "version"];

pub(crate) static CHANGES: Counter<3> = Counter::new(
    &REGISTRY,
    "mainstay_watch_cache_changes_total",
    "Changes read from the store for watches.",
    &LABELS,
);
pub(crate) static ENCODINGS: Counter<3> = Counter::new(
    &REGISTRY,
    "mainstay_watch_cache_encodings_total",
    "Watch events that were encoded.",
    &LABELS,
);
pub(crate) static WAKE_UPS: Counter<3> = Counter::new(
    &REGISTRY,
    "mainstay_watch_cache_wakeups_total",
    "Watches that were woken for a change.",
    &LABELS,
);
pub(crate) static EVENTS: Counter<3> =
    Counter::new(&REGISTRY, "apiserver_watch_events_total", "Changes sent to watchers.", &LABELS);

/// Adds to a counter of a resource.
pub(crate) fn count(counter: &'static Counter<3>, entry: &Entry, amount: usize) {
    if amount > 0 {
        let resource = &entry.resource;
        counter.add([&resource.group, &resource.plural, &resource.version], amount as u64);
    }
}

/// Renders the number of resources in each partition.
pub(crate) fn encode(partition_sizes: &[usize], encoder: &mut Encoder) {
    let family = encoder.family(
        "mainstay_watch_cache_resources",
        MetricType::Gauge,
        "Watched resources in each partition of the watch cache. Each core has one partition.",
    );
    for (partition, size) in partition_sizes.iter().enumerate() {
        family.sample(&[("partition", &partition.to_string())], size);
    }
}
