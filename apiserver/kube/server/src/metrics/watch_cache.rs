//! The work of the watch cache and the indexes, which serve all cores of the process.

use std::collections::BTreeMap;

use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_net::metrics::{Counter, Encoder, Histogram, MetricType, REGISTRY};
use mainstay_runtime::timer;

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
pub(crate) static INITIAL_EVENTS: Counter<3> = Counter::new(
    &REGISTRY,
    "apiserver_init_events_total",
    "Existing objects that watches began with.",
    &LABELS,
);
pub(crate) static TERMINATIONS: Counter<3> = Counter::new(
    &REGISTRY,
    "apiserver_terminated_watchers_total",
    "Watches that were ended because they fell behind a compaction.",
    &LABELS,
);
static STARTS: Counter<3> = Counter::new(
    &REGISTRY,
    "apiserver_watch_cache_initializations_total",
    "Times that the watch cache began to follow a resource.",
    &LABELS,
);
pub(crate) static FAILED_STARTS: Counter<3> = Counter::new(
    &REGISTRY,
    "apiserver_watch_cache_initialization_errors_total",
    "Times that the watch cache could not begin to follow a resource.",
    &LABELS,
);
static START_DURATION: Histogram<3> = Histogram::new(
    &REGISTRY,
    "apiserver_watch_cache_initialization_duration_seconds",
    "Time until the watch cache followed a resource.",
    &LABELS,
    &SECONDS,
);
static LIST_DURATION: Histogram<4> = Histogram::new(
    &REGISTRY,
    "apiserver_watch_list_duration_seconds",
    "Time until a streaming list had sent its initial events.",
    &["group", "resource", "scope", "version"],
    &SECONDS,
);
static DISPATCH_DURATION: Histogram<4> = Histogram::new(
    &REGISTRY,
    "apiserver_watch_events_dispatch_duration_seconds",
    "Time from reading a batch of changes until the watch cache had it, or until it was ready to send.",
    &["group", "resource", "stage", "version"],
    &[0.0001, 0.0005, 0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0],
);

/// kube-apiserver's bucket bounds for streaming lists.
const SECONDS: [f64; 25] = [
    0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1.0, 1.25, 1.5, 2.0, 3.0, 4.0, 5.0, 6.0, 8.0, 10.0, 15.0, 20.0,
    30.0, 45.0, 60.0, 90.0, 120.0, 180.0, 300.0,
];

fn seconds_since(begun_us: u64) -> f64 {
    timer::monotonic_us().saturating_sub(begun_us) as f64 / 1e6
}

/// Records that a feed, which was started at `begun_us`, follows its resource.
pub(crate) fn started(entry: &Entry, begun_us: u64) {
    let row = &entry.resource;
    count(&STARTS, entry, 1);
    START_DURATION.observe([&row.group, &row.plural, &row.version], seconds_since(begun_us));
}

/// Records that changes, which were read from the storage at `read_us`, have completed a stage.
pub(crate) fn dispatched(entry: &Entry, stage: &str, read_us: u64) {
    let row = &entry.resource;
    DISPATCH_DURATION
        .observe([&row.group, &row.plural, stage, &row.version], seconds_since(read_us));
}

/// Records the end of the initial events of a streaming list.
pub(crate) fn listed(target: &Target, begun_us: u64) {
    let scope = match (target.name.is_empty(), target.namespace.is_empty()) {
        (false, _) => "resource",
        (true, false) => "namespace",
        (true, true) => "cluster",
    };
    let row = &target.entry.resource;
    LIST_DURATION.observe([&row.group, &row.plural, scope, &row.version], seconds_since(begun_us));
}

/// Renders how far the feeds have come. A resource has one for each version that is watched.
pub(crate) fn encode_revisions<'a>(
    feeds: impl Iterator<Item = (&'a Entry, i64)>,
    encoder: &mut Encoder,
) {
    let mut newest: BTreeMap<(&str, &str), i64> = BTreeMap::new();
    for (entry, revision) in feeds {
        let known = newest.entry((&entry.resource.group, &entry.resource.plural)).or_default();
        *known = revision.max(*known);
    }
    let family = encoder.family(
        "apiserver_watch_cache_resource_version",
        MetricType::Gauge,
        "The revision that the watch cache has reached for a watched resource.",
    );
    for ((group, resource), revision) in newest {
        family.sample(&[("group", group), ("resource", resource)], revision);
    }
}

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
