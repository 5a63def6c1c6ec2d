//! The histograms of a flow schema.
//!
//! [`FlowCounts`](super::counts::FlowCounts) needs no lock or lookup, but has only classic buckets.
//! With native histograms, the observations go to a registry instead.

use mainstay_net::metrics::{Encoder, Histogram, Registry, has_native_histograms};

use super::counts::{LENGTHS, SEATS, SECONDS, WATCHERS};
use super::level::Schema;
use super::report::Report;

/// A name and a help text.
pub(super) type Description = (&'static str, &'static str);

pub(super) const WAITED: Description =
    ("apiserver_flowcontrol_request_wait_duration_seconds", "How long requests waited in queues.");
pub(super) const EXECUTED: Description = (
    "apiserver_flowcontrol_request_execution_seconds",
    "How long requests ran; watches until they began.",
);
pub(super) const ESTIMATED: Description =
    ("apiserver_flowcontrol_work_estimated_seats", "Estimated seats per request.");
pub(super) const QUEUED: Description = (
    "apiserver_flowcontrol_request_queue_length_after_enqueue",
    "Queued requests on the core after an enqueue.",
);
pub(super) const WATCHED: Description =
    ("apiserver_flowcontrol_watch_count_samples", "Watches that saw a write.");

/// Separate, so that a server without native histograms does not declare these names twice.
static REGISTRY: Registry = Registry::new();

const FLOW: [&str; 2] = ["flow_schema", "priority_level"];

const fn native<const N: usize>(
    (name, help): Description,
    labels: &'static [&'static str; N],
    bounds: &'static [f64],
) -> Histogram<N> {
    Histogram::new(&REGISTRY, name, help, labels, bounds)
}

static WAITS: Histogram<3> = native(WAITED, &[FLOW[0], FLOW[1], "execute"], &SECONDS);
static EXECUTIONS: Histogram<3> = native(EXECUTED, &[FLOW[0], FLOW[1], "type"], &SECONDS);
static ESTIMATES: Histogram<2> = native(ESTIMATED, &FLOW, &SEATS);
static QUEUE_LENGTHS: Histogram<2> = native(QUEUED, &FLOW, &LENGTHS);
static WATCH_COUNTS: Histogram<2> = native(WATCHED, &FLOW, &WATCHERS);

#[derive(Clone, Copy)]
pub(super) enum Measure {
    Wait { has_run: bool },
    Execution { is_watch: bool },
    Seats,
    QueueLength,
    Watchers,
}

impl Schema {
    pub(super) fn observe(&self, measure: Measure, value: f64) {
        if has_native_histograms() {
            let schema = self.name.as_str();
            let level = self.level.name.as_str();
            return match measure {
                Measure::Wait { has_run } => {
                    WAITS.observe([schema, level, if has_run { "true" } else { "false" }], value)
                }
                Measure::Execution { is_watch } => EXECUTIONS
                    .observe([schema, level, if is_watch { "watch" } else { "regular" }], value),
                Measure::Seats => ESTIMATES.observe([schema, level], value),
                Measure::QueueLength => QUEUE_LENGTHS.observe([schema, level], value),
                Measure::Watchers => WATCH_COUNTS.observe([schema, level], value),
            };
        }
        let mut counts = self.counts.borrow_mut();
        match measure {
            Measure::Wait { has_run } => counts.waited[usize::from(!has_run)].add(&SECONDS, value),
            Measure::Execution { is_watch } => {
                counts.executed[usize::from(!is_watch)].add(&SECONDS, value)
            }
            Measure::Seats => counts.seats.add(&SEATS, value),
            Measure::QueueLength => counts.queue_length.add(&LENGTHS, value),
            Measure::Watchers => counts.watchers.add(&WATCHERS, value),
        }
    }
}

/// Writes the native histograms, after removing those of flow schemas that no core reports.
pub(crate) fn encode_native(reports: &[Report], page: &mut Encoder) {
    if !has_native_histograms() {
        return;
    }
    REGISTRY.remove(FLOW, |[schema, level]| {
        let mut levels = reports.iter().flat_map(|report| &report.0);
        !reports.is_empty()
            && !levels.any(|one| one.name == level && one.flows.contains_key(schema))
    });
    REGISTRY.encode(page);
}
