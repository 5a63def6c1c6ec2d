//! Limits on saved results, for CI.

use super::differences::{self, CPU, Figure, P99, Pair, THROUGHPUT};
use super::page::by_load;
use crate::cli::parse_duration;
use crate::cluster::result::ClusterReport;
use crate::result::identity;

use crate::compare::statistics::{Ratio, Spread};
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
    /// Throughput, p99, CPU time per operation and the largest cluster may be worse by at most this
    /// many percent than those of the same server in the first file, or of a single file's first server.
    #[arg(long, value_name = "PERCENT")]
    pub(super) max_regression: Option<u32>,
    /// Every server of a `cluster` result must hold the SLOs with at least this many nodes.
    #[arg(long, value_name = "NODES")]
    min_nodes: Option<u64>,
}

const FIGURES: [Figure; 3] = [P99, THROUGHPUT, CPU];

/// The outcome of a check.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) violations: Vec<String>,
    /// Why parts of `--max-regression` have no verdict.
    pub(super) unchecked: Vec<String>,
}

impl Findings {
    pub(super) fn lines(&self) -> Vec<String> {
        let missed = self.violations.iter().map(|text| format!("MISSED: {text}"));
        missed.chain(self.unchecked.iter().map(|text| format!("NO VERDICT: {text}"))).collect()
    }

    /// Compares the medians of a figure. `allowed` is a fraction.
    fn compare(&mut self, pair: &Pair<'_>, figure: &Figure, allowed: f64) {
        let subject = format!("{}, {}", pair.runs[0].details.label, pair.load);
        let [values, base_values] = pair.values(figure);
        let ratio = Ratio::of(&values, &base_values);
        let (value, base) = match (Spread::of(values), Spread::of(base_values)) {
            (Some(value), Some(base)) => (value, base),
            (None, None) => return,
            _ => {
                return self
                    .unchecked
                    .push(format!("{subject}: {} is known on only one side", figure.name));
            }
        };
        let limit = base.median * if figure.more_is_better { 1.0 - allowed } else { 1.0 + allowed };
        let Some(violation) = figure.violation(Some(value.median), limit) else { return };
        match ratio.and_then(|ratio| ratio.is_beyond_noise()).unwrap_or(!value.overlaps(&base)) {
            true => self.violations.push(format!("{subject}: {violation}")),
            false => self.unchecked.push(format!(
                "{subject}: {violation}, but that is within the noise; measure more rounds"
            )),
        }
    }
}

impl Figure {
    fn violation(&self, value: Option<f64>, limit: f64) -> Option<String> {
        let Some(value) = value else { return Some(format!("{} is unknown", self.name)) };
        let is_worse = if self.more_is_better { value < limit } else { value > limit };
        let (value, limit) = (self.unit.format(value), self.unit.format(limit));
        is_worse.then(|| format!("{} is {value}, and the threshold is {limit}", self.name))
    }
}

impl Thresholds {
    /// Fails if a threshold does not apply to these runs.
    pub(super) fn check_runs(&self, runs: &[SavedRun]) -> Result<Findings, String> {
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
        let mut violations = Vec::new();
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
        }
        let mut findings = Findings { violations, unchecked: Vec::new() };
        let Some(percent) = self.max_regression else { return Ok(findings) };
        let pairs = differences::pairs(runs);
        if !pairs.iter().any(Result::is_ok) {
            findings
                .unchecked
                .push("nothing to compare: no other run has the first one's load".to_owned());
        }
        for pair in pairs {
            match pair {
                Ok(pair) => FIGURES
                    .iter()
                    .for_each(|figure| findings.compare(&pair, figure, f64::from(percent) / 100.0)),
                Err(reason) => findings.unchecked.push(reason),
            }
        }
        Ok(findings)
    }

    /// Fails if a threshold does not apply to this report.
    pub(super) fn check_cluster(&self, report: &ClusterReport) -> Result<Findings, String> {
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
        let mut findings = Findings::default();
        let mut least = vec![self.min_nodes.unwrap_or(0) as f64; held.len()];
        if let Some(percent) = self.max_regression {
            let origins: Vec<_> = report.servers.iter().map(|server| &server.origin).collect();
            for pair in identity::pairs(&origins) {
                match pair {
                    Ok([base, own]) => {
                        least[own] =
                            least[own].max(held[base] as f64 * (1.0 - f64::from(percent) / 100.0))
                    }
                    Err(reason) => findings.unchecked.push(reason),
                }
            }
        }
        for ((server, nodes), least) in report.servers.iter().zip(held).zip(least) {
            let name = &server.peer.name;
            findings.violations.extend(((nodes as f64) < least).then(|| {
                format!("{name} held the SLOs with {nodes} nodes, and the threshold is {least:.0}")
            }));
        }
        Ok(findings)
    }
}
