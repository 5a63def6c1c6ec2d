//! The complete result of a run, as it is written to JSON and read back by `report`.

use super::cost::{CostMeter, CostSource, Costs, EndedWindow};
use super::curve::Point;
use super::endpoints::ByEndpoint;
use super::figures::{Figures, Latencies, Part};
use super::histogram::SavedHistogram;
use super::identity::{Origin, Settings};
use super::metrics::ServerMetrics;
use super::roles::ByRole;
use super::warnings::{generator_limit, warnings};
use crate::conditions::Record;
use crate::load::grpc::Endpoint;
use crate::load::job::Job;
use crate::load::recorder::{Metrics, watch_fault};
use crate::load::run::{Finished, Observer};
use crate::servers::machine::MachineInfo;
use crate::servers::server::Logs;
use crate::tail::trace::PhaseDetails;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// One interval of a run.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct TimePoint {
    /// The end of the interval, from the start of the window.
    pub seconds: f64,
    pub operations_per_second: f64,
    pub failures_per_second: f64,
    /// 0 if nothing completed.
    pub p50_us: f64,
    pub p99_us: f64,
}

impl TimePoint {
    /// Adds the same interval of a concurrent run. Percentiles become upper bounds.
    pub fn merge_all(timeline: &mut Vec<Self>, other: &[Self]) {
        for (point, other) in timeline.iter_mut().zip(other) {
            point.operations_per_second += other.operations_per_second;
            point.failures_per_second += other.failures_per_second;
            point.p50_us = point.p50_us.max(other.p50_us);
            point.p99_us = point.p99_us.max(other.p99_us);
        }
        timeline.extend(other.iter().skip(timeline.len()));
    }
}

/// What a run's result has beyond its [`Figures`]. Files of older versions lack all of it.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Details {
    /// The run's name in reports.
    pub label: String,
    /// Set by whoever reads or combines results.
    #[serde(default, skip_serializing_if = "Origin::is_unset")]
    pub origin: Origin,
    /// Why its command did not reach its end. Set when the result is read from a file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unfinished: Option<String>,
    /// From `--version` of a started server, or `/version` of a running one.
    pub server_version: Option<String>,
    /// Known if the benchmark started the server.
    #[serde(skip_serializing_if = "Logs::is_empty")]
    pub logs: Logs,
    #[serde(skip_serializing_if = "ServerMetrics::is_empty")]
    pub metrics: ServerMetrics,
    /// The parameters beyond `asked` that do not have their default.
    pub settings: Settings,
    pub by_endpoint: ByEndpoint,
    /// Present if the run is a phase of a scenario.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<PhaseDetails>,
    pub machine: Option<MachineInfo>,
    /// Known if the benchmark started the server.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub conditions: Option<Record>,
    /// The least latency of this load under its conditions; 0 if it is unknown.
    pub floor_us: f64,
    /// Known if the benchmark started several members, and one of them led throughout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by_role: Option<ByRole>,
    /// What the members sent to each other; known if a proxy delayed it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer_bytes_per_operation: Option<f64>,
    #[serde(flatten)]
    pub costs: Costs,
    /// Reasons to doubt the figures.
    pub warnings: Vec<String>,
    pub timeline: Vec<TimePoint>,
    pub histogram: Option<SavedHistogram>,
}

/// The result of a run.
#[derive(Clone, Debug, Serialize)]
pub struct RunResult {
    #[serde(flatten)]
    pub figures: Figures,
    #[serde(flatten)]
    pub details: Details,
}

/// The parameters of a run, as reports read them.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct SavedParameters {
    pub workload: String,
    pub clients: usize,
    pub rate: Option<f64>,
    pub key_space: u64,
    pub value_size_bytes: usize,
    #[serde(flatten)]
    pub others: Settings,
}

/// A [`RunResult`] as reports read it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct SavedRun {
    #[serde(rename = "asked")]
    pub parameters: SavedParameters,
    pub began_unix_seconds: f64,
    pub window_seconds: f64,
    pub operations: u64,
    pub operations_per_second: f64,
    pub latency: Latencies,
    pub curve: Vec<Point>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parts: BTreeMap<String, Part>,
    pub errors: BTreeMap<String, u64>,
    pub unsent: u64,
    #[serde(default)]
    pub interrupted: bool,
    #[serde(flatten)]
    pub details: Details,
}

impl SavedRun {
    /// Gives it this label unless it has one.
    pub fn or_labelled(mut self, label: &str) -> Self {
        if self.details.label.is_empty() {
            label.clone_into(&mut self.details.label);
        }
        self
    }

    /// What fails the gate, however many failed requests it allows.
    pub fn hard_failures(&self) -> Vec<&'static str> {
        let recovered = self.details.phase.as_ref().and_then(|phase| phase.recovered);
        let mut all = Vec::from_iter(self.errors.keys().filter_map(|kind| watch_fault(kind)));
        all.dedup();
        all.extend((self.operations == 0).then_some("no operation completed"));
        all.extend((recovered == Some(false)).then_some("requests still failed after the restart"));
        all
    }

    /// Whether the command that made this run may exit with 0.
    pub fn is_sound(&self, allows_errors: bool) -> bool {
        self.operations > 0 && (allows_errors || self.failed() == 0 || self.expects_failures())
    }

    /// Whether both are records of one measurement.
    pub fn is_copy_of(&self, other: &Self) -> bool {
        (self.began_unix_seconds, self.latency) == (other.began_unix_seconds, other.latency)
    }

    /// Whether all failures are those of a restart, which breaks the requests in flight.
    pub(crate) fn expects_failures(&self) -> bool {
        self.details.phase.as_ref().is_some_and(|phase| phase.recovered == Some(true))
    }

    /// The label, and the phase if there is one.
    pub fn name(&self) -> String {
        let label = &self.details.label;
        self.details
            .phase
            .as_ref()
            .map_or(label.clone(), |phase| format!("{label}, {}", phase.name))
    }

    pub fn failed(&self) -> u64 {
        self.errors.values().fold(0, |sum, count| sum.saturating_add(*count))
    }
}

impl RunResult {
    pub fn saved(&self) -> SavedRun {
        let figures = &self.figures;
        let parameters = &self.figures.asked;
        SavedRun {
            parameters: serde_json::from_value(serde_json::json!(parameters))
                .expect("the fields have the same names"),
            parts: figures.parts.iter().map(|(name, part)| ((*name).to_owned(), *part)).collect(),
            began_unix_seconds: figures.began_unix_seconds,
            window_seconds: figures.window_seconds,
            operations: figures.operations,
            operations_per_second: figures.operations_per_second,
            latency: figures.latency,
            curve: figures.curve.clone(),
            errors: figures.errors.clone(),
            unsent: figures.unsent,
            interrupted: figures.interrupted,
            details: self.details.clone(),
        }
    }
}

/// Observes a run and assembles its result.
pub struct Collector {
    source: CostSource,
    meter: Option<CostMeter>,
    ended: Option<EndedWindow>,
    by_endpoint: ByEndpoint,
    timeline: Vec<TimePoint>,
}

impl Collector {
    pub fn new(source: CostSource) -> Self {
        Self {
            source,
            meter: None,
            ended: None,
            by_endpoint: ByEndpoint::default(),
            timeline: Vec::new(),
        }
    }

    pub fn finish(self, job: &Job, finished: &Finished, label: &str) -> RunResult {
        let loader_cpu = self.ended.as_ref().map_or(Duration::ZERO, |ended| ended.own);
        let costs = self.ended.map(|ended| ended.costs(finished.window_operations));
        let mut figures = Figures::of(&job.plan, finished, loader_cpu);
        figures.asked.workload = job.name;
        let mut costs = costs.unwrap_or_default();
        costs.host.set_generator_limit(generator_limit(&figures));
        let details = Details {
            label: label.to_owned(),
            warnings: [warnings(&figures), self.by_endpoint.warnings(), costs.warnings()].concat(),
            by_endpoint: self.by_endpoint,
            settings: job.settings(),
            costs,
            timeline: self.timeline,
            histogram: Some(SavedHistogram(finished.measures.latencies.clone())),
            ..Details::default()
        };
        RunResult { figures, details }
    }
}

impl Observer for Collector {
    fn begin(&mut self) {
        self.meter = Some(CostMeter::begin(self.source.clone()));
    }

    fn interval(&mut self, start: Duration, length: Duration, metrics: &Metrics) {
        // A sliver at the end of the window has no meaningful rate.
        let previous = self.timeline.first().map_or(0.0, |first| first.seconds);
        let is_last = self.ended.is_some();
        if is_last && (length.is_zero() || length.as_secs_f64() < previous / 4.0) {
            return;
        }
        let latency = Latencies::of(&metrics.latencies);
        let seconds = length.as_secs_f64();
        self.timeline.push(TimePoint {
            seconds: (start + length).as_secs_f64(),
            operations_per_second: metrics.operations() as f64 / seconds.max(1e-9),
            failures_per_second: metrics.error_count() as f64 / seconds.max(1e-9),
            p50_us: latency.p50_us,
            p99_us: latency.p99_us,
        });
    }

    fn endpoint(&mut self, endpoint: &Endpoint, metrics: &Metrics) {
        self.by_endpoint.record(endpoint.authority(), metrics);
    }

    fn end(&mut self) {
        self.ended = self.meter.take().map(CostMeter::end);
    }
}
