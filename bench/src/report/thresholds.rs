//! Limits on saved results, for CI.

use super::page::{by_load, distinct_labels};
use crate::cli::parse_duration;
use crate::cluster::result::ClusterReport;
use crate::compare::comparison::Unit;
use crate::compare::statistics::Spread;
use crate::result::saved::SavedRun;
use clap::Args;
use std::time::Duration;

// A missed threshold makes the exit code 3.
#[derive(Args, Clone, Debug, Default, PartialEq)]
pub(crate) struct Thresholds {
    /// Every run's p99 latency must be at most this.
    #[arg(long, value_parser = parse_duration, value_name = "DURATION")]
    max_p99: Option<Duration>,
    /// Every run must complete at least this many operations per second.
    #[arg(long, value_name = "PER_SECOND")]
    min_throughput: Option<u64>,
    /// The server's CPU time per operation must be at most this in every run.
    #[arg(long, value_parser = parse_duration, value_name = "DURATION")]
    max_cpu_per_operation: Option<Duration>,
    /// At most this many requests of a run may fail [default with any other threshold: 0].
    #[arg(long, value_name = "COUNT")]
    max_errors: Option<u64>,
    /// Throughput, p99, CPU time per operation and the largest cluster may be worse than in the
    /// first file (or of the first server) by at most this many percent.
    #[arg(long, value_name = "PERCENT")]
    max_regression: Option<u32>,
    /// Every server of a `cluster` result must hold the SLOs with at least this many nodes.
    #[arg(long, value_name = "NODES")]
    min_nodes: Option<u64>,
}

struct Figure {
    name: &'static str,
    unit: Unit,
    more_is_better: bool,
    read: fn(&SavedRun) -> Option<f64>,
}

const FIGURES: [Figure; 3] = [
    Figure {
        name: "p99",
        unit: Unit::Microseconds,
        more_is_better: false,
        read: |run| (run.operations > 0).then_some(run.latency.p99_us),
    },
    Figure {
        name: "throughput",
        unit: Unit::PerSecond,
        more_is_better: true,
        read: |run| Some(run.operations_per_second),
    },
    Figure {
        name: "CPU per operation",
        unit: Unit::Microseconds,
        more_is_better: false,
        read: |run| Some(run.details.costs.server.as_ref()?.cpu_us_per_operation),
    },
];

impl Figure {
    fn violation(&self, value: Option<f64>, limit: f64) -> Option<String> {
        let Some(value) = value else { return Some(format!("{} is unknown", self.name)) };
        let is_worse = if self.more_is_better { value < limit } else { value > limit };
        let (value, limit) = (self.unit.format(value), self.unit.format(limit));
        is_worse.then(|| format!("{} is {value}, and the threshold is {limit}", self.name))
    }
}

impl Thresholds {
    /// The violations. Fails if a threshold does not apply to these runs.
    pub(super) fn check_runs(&self, runs: &[SavedRun]) -> Result<Vec<String>, String> {
        if self.min_nodes.is_some() {
            return Err("--min-nodes applies only to results of `cluster`".to_owned());
        }
        let microseconds = |time: Duration| time.as_secs_f64() * 1e6;
        let limits = [
            self.max_p99.map(microseconds),
            self.min_throughput.map(|rate| rate as f64),
            self.max_cpu_per_operation.map(microseconds),
        ];
        let max_errors = self.max_errors.or((*self != Self::default()).then_some(0));
        let (mut violations, mut comparisons) = (Vec::new(), 0);
        let labels = distinct_labels(runs);
        for (load, runs) in by_load(runs) {
            let mut violated =
                |label: &str, text: String| violations.push(format!("{label}, {load}: {text}"));
            for run in &runs {
                let limited = FIGURES
                    .iter()
                    .zip(limits)
                    .filter_map(|(figure, limit)| figure.violation((figure.read)(run), limit?));
                let failed = max_errors.filter(|most| run.failed() > *most);
                let failed = failed.map(|most| {
                    format!("{} requests failed, and the threshold is {most}", run.failed())
                });
                limited.chain(failed).for_each(|text| violated(&run.details.label, text));
            }
            let Some(allowed) = self.max_regression.map(|percent| f64::from(percent) / 100.0)
            else {
                continue;
            };
            for (label, figure) in labels[1..]
                .iter()
                .flat_map(|label| FIGURES.iter().map(move |figure| (label, figure)))
            {
                let median = |label: &str| {
                    let rounds = runs.iter().filter(|run| run.details.label == label);
                    Some(Spread::of(rounds.filter_map(|run| (figure.read)(run)))?.median)
                };
                let Some((base, value)) = median(labels[0]).zip(median(label)) else { continue };
                let limit =
                    base * if figure.more_is_better { 1.0 - allowed } else { 1.0 + allowed };
                comparisons += 1;
                figure
                    .violation(Some(value), limit)
                    .into_iter()
                    .for_each(|text| violated(label, text));
            }
        }
        if self.max_regression.is_some() && comparisons == 0 {
            return Err(
                "--max-regression has nothing to compare: no other run has the first one's load"
                    .to_owned(),
            );
        }
        Ok(violations)
    }

    /// The violations. Fails if a threshold does not apply to this report.
    pub(super) fn check_cluster(&self, report: &ClusterReport) -> Result<Vec<String>, String> {
        if (Self { min_nodes: None, max_regression: None, ..self.clone() }) != Self::default() {
            return Err(
                "results of `cluster` take only --min-nodes and --max-regression".to_owned()
            );
        }
        let held: Vec<u64> = report
            .servers
            .iter()
            .map(|server| server.largest_holding().map_or(0, |one| one.nodes))
            .collect();
        if self.max_regression.is_some() && held.len() < 2 {
            return Err("--max-regression needs two servers or files".to_owned());
        }
        let relative =
            self.max_regression.map(|percent| held[0] as f64 * (1.0 - f64::from(percent) / 100.0));
        let least = relative.unwrap_or(0.0).max(self.min_nodes.unwrap_or(0) as f64);
        let short = report.servers.iter().zip(held).filter(|(_, nodes)| (*nodes as f64) < least);
        Ok(short
            .map(|(server, nodes)| {
                format!(
                    "{} held the SLOs with {nodes} nodes, and the threshold is {least:.0}",
                    server.peer.name
                )
            })
            .collect())
    }
}
