//! Limits on saved results, for CI.

use super::differences::{self, CPU, Figure, P99, Pair, THROUGHPUT};
use super::page::by_load;
use super::reading::{Difference, Reading};
use clap::Args;
use mainstay_generator::cluster::result::{
    ClusterReport, Measurement, Outcome, RowResult, SearchResult, ServerResult,
};
use mainstay_generator::duration::parse_duration;
use mainstay_generator::result::endpoints::{ByEndpoint, EndpointResult};
use mainstay_generator::result::identity;
use mainstay_generator::result::identity::distinct;
use mainstay_generator::result::saved::SavedRun;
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
const TIME: Figure = differences::time("the time", |_| None);
/// A kind of request that the baseline sent less often is not compared: a few latencies differ by
/// any factor between equal servers.
const REQUESTS_TO_JUDGE: u64 = 10;

/// The outcome of a check.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) violations: Vec<String>,
    /// Why some thresholds have no verdict.
    pub(super) unchecked: Vec<String>,
    /// `--max-regression` as a fraction.
    allowed: f64,
}

impl Findings {
    pub(super) fn lines(&self) -> Vec<String> {
        let missed = self.violations.iter().map(|text| format!("MISSED: {text}"));
        missed.chain(self.unchecked.iter().map(|text| format!("NO VERDICT: {text}"))).collect()
    }

    /// Judges the readings of a server and of its baseline. Without a figure, they are of failures.
    fn compare(&mut self, subject: &str, figure: Option<&Figure>, readings: &[Vec<Reading>; 2]) {
        let name = figure.map_or("the share of failed requests", |figure| figure.name);
        let Some(Difference { ratio, base, is_beyond_noise }) = Difference::of(readings) else {
            if readings.iter().any(|rounds| !rounds.is_empty()) {
                self.unchecked
                    .push(format!("{subject}: {name} is zero, or known on only one side"));
            }
            return;
        };
        let more_is_better = figure.is_some_and(|figure| figure.more_is_better);
        let limit = base * if more_is_better { 1.0 - self.allowed } else { 1.0 + self.allowed };
        let value = base * ratio.estimate;
        let violation = match figure {
            Some(figure) => figure.violation(Some(value), limit),
            None => (value > limit)
                .then(|| format!("{name} is {value:.1} %, and the threshold is {limit:.1} %")),
        };
        let Some(violation) = violation else { return };
        if is_beyond_noise {
            self.violations.push(format!("{subject}: {violation}"))
        } else {
            self.unchecked.push(format!(
            "{subject}: {violation}, but that is within the noise; measure more rounds or longer"
        ))
        }
    }

    /// Addresses and roles change between runs, so the worst endpoints are compared.
    fn compare_endpoints(&mut self, subject: &str, rounds: &[Vec<&ByEndpoint>; 2]) {
        let base = || rounds[1].iter().flat_map(|round| &round.0);
        if !base().any(|one| one.operations >= REQUESTS_TO_JUDGE) {
            return;
        }
        let worst = |read: &dyn Fn(&EndpointResult) -> Option<Reading>| {
            let of_round = |round: &&ByEndpoint| Reading::largest(round.0.iter().filter_map(read));
            rounds.each_ref().map(|rounds| rounds.iter().filter_map(of_round).collect())
        };
        let p99 = |one: &EndpointResult| {
            Reading::p99(&one.latency, one.operations, one.failed, Some(&one.histogram))
        };
        let subject = format!("{subject}, the worst endpoint");
        self.compare(&subject, Some(&P99), &worst(&p99));
        self.compare(
            &subject,
            None,
            &worst(&|one| Some(Reading::failures(one.operations, one.failed))),
        );
        let parts = base()
            .flat_map(|one| &one.parts)
            .filter(|(_, part)| part.operations >= REQUESTS_TO_JUDGE);
        for name in distinct(parts.map(|(name, _)| name)) {
            self.compare(
                &format!("{subject}, {name}"),
                Some(&P99),
                &worst(&|one| p99(one.parts.get(name)?)),
            );
        }
    }

    fn compare_runs(&mut self, pair: &Pair<'_>) {
        let subject = format!("{}, {}", pair.runs[0].details.label, pair.load);
        for figure in &FIGURES {
            self.compare(&subject, Some(figure), &pair.readings(|run| figure.reading(run)));
        }
        self.compare(
            &subject,
            None,
            &pair.readings(|run| Some(Reading::failures(run.operations, run.failed()))),
        );
        let endpoints = [&pair.runs, &pair.base]
            .map(|runs| runs.iter().map(|run| &run.details.by_endpoint).collect());
        self.compare_endpoints(&subject, &endpoints);
        // The total hides a rare kind of request, and the writes beside watchers.
        let parts = pair.base.iter().flat_map(|run| {
            run.parts.iter().filter(|(name, part)| {
                part.requests >= REQUESTS_TO_JUDGE && part.latency != run.latency && is_load(name)
            })
        });
        for name in distinct(parts.map(|(name, _)| name)) {
            let readings = pair.readings(|run| {
                let part = run.parts.get(name)?;
                Reading::p99(&part.latency, part.requests, 0, None)
            });
            self.compare(&format!("{subject}, {name}"), Some(&P99), &readings);
        }
    }

    /// Too large a cluster may miss the SLOs, and must still get its events.
    fn check_events(&mut self, server: &ServerResult) {
        for one in &server.measurements {
            let subject = format!("{}, {} nodes", server.peer.name, one.nodes);
            self.violations.extend(one.event_failures().map(|text| format!("{subject}: {text}")));
        }
    }

    fn compare_clusters(&mut self, own: &ServerResult, base: &ServerResult) {
        let name = &own.peer.name;
        self.check_events(own);
        let is_measured = |one: &&Measurement| one.outcome() != Outcome::NotMeasured;
        let sizes = base.measurements.iter().filter(is_measured).map(|one| one.nodes);
        let common =
            sizes.filter_map(|nodes| Some([median_round(own, nodes)?, median_round(base, nodes)?]));
        let searches =
            own.search.as_ref().zip(base.search.as_ref()).filter(|(_, base)| base.max_nodes > 0);
        // Near its limit, a search may miss a size that the other held, and still pass.
        let common =
            common.filter(|both| searches.is_none() || both.iter().all(|one| one.verdict.holds));
        let earlier = self.unchecked.len();
        match common.max_by_key(|[own, _]| own.nodes) {
            Some(both) => self.compare_size(name, both),
            None => {
                self.unchecked.push(format!("{name} and its baseline measured no size in common"))
            }
        }
        let Some((own, base)) = searches else { return };
        // The largest sizes give the verdict where the latencies do not.
        self.unchecked.truncate(earlier);
        let cut_short =
            base.lower_bound_because.iter().filter(|reason| *reason != SearchResult::AT_MAX_NODES);
        self.unchecked.extend(
            cut_short
                .map(|reason| format!("the baseline of {name} is only a lower bound: {reason}")),
        );
        let short = shortfall(name, own.max_nodes, base.max_nodes as f64 * (1.0 - self.allowed));
        match &own.lower_bound_because {
            None => self.violations.extend(short),
            Some(reason) => {
                self.unchecked.extend(short.map(|text| format!("{text}, but {reason}")))
            }
        }
    }

    fn compare_recoveries(&mut self, subject: &str, [own, base]: [&Measurement; 2]) {
        let figures = recovery(own).into_iter().zip(recovery(base));
        for (own, base) in figures.filter(|(_, base)| base.seconds.is_some()) {
            let subject = format!("{subject}, {}", own.name);
            let readings =
                [&own, &base].map(|one| Vec::from_iter(one.seconds.map(Reading::recovery)));
            let earlier = self.violations.len();
            self.compare(&subject, Some(&TIME), &readings);
            // A lower bound can prove only that its side is worse.
            let better = if self.violations.len() > earlier { &base } else { &own };
            if better.is_lower_bound {
                self.violations.truncate(earlier);
                self.unchecked.push(format!(
                    "{subject}: a gap outlasted the window, so its time is only a lower bound; \
                     measure longer"
                ));
            }
        }
    }

    fn compare_size(&mut self, server: &str, both @ [own, base]: [&Measurement; 2]) {
        let subject = format!("{server}, {} nodes", own.nodes);
        if let Some(aborted) = own.aborted.as_ref().filter(|aborted| !aborted.by_server) {
            return self.unchecked.push(format!("{subject}: {}", aborted.reason));
        }
        self.violations.extend(own.hard_failures().iter().map(|text| format!("{subject}: {text}")));
        self.compare_endpoints(&subject, &both.map(|one| vec![&one.by_endpoint]));
        self.compare_recoveries(&subject, both);
        if base.verdict.holds && !own.verdict.holds {
            self.violations.push(format!("{subject}: only the baseline held the SLOs"));
        }
        let rows: Vec<_> =
            base.rows.iter().filter(|row| row.completed >= REQUESTS_TO_JUDGE).collect();
        if rows.is_empty() {
            self.unchecked.push(format!("{subject}: the baseline completed too few requests"));
        }
        for RowResult { name, .. } in rows {
            let readings = |read: fn(&RowResult) -> Option<Reading>| {
                both.map(|one| {
                    one.rows.iter().filter(|row| row.name == *name).filter_map(read).collect()
                })
            };
            let subject = format!("{subject}, {name}");
            self.compare(
                &subject,
                Some(&P99),
                &readings(|row| {
                    Reading::p99(&row.latency, row.completed, row.failed, Some(&row.histogram))
                }),
            );
            self.compare(
                &subject,
                None,
                &readings(|row| Some(Reading::failures(row.completed, row.failed))),
            );
        }
        self.compare(
            &subject,
            Some(&CPU),
            &both.map(|one| Vec::from_iter(Reading::cpu(&one.costs, one.requests()))),
        );
        for (own, base) in own.phases.iter().zip(&base.phases) {
            let times = [own, base].map(|one| vec![Reading::of(one.seconds * 1e6)]);
            self.compare(&format!("{subject}, phase {}", own.phase.name()), Some(&TIME), &times);
        }
    }
}

/// One figure of the recovery from a fault.
struct RecoveryTime {
    name: &'static str,
    seconds: Option<f64>,
    is_lower_bound: bool,
}

fn recovery(one: &Measurement) -> Vec<RecoveryTime> {
    let Some(fault) = &one.fault else { return Vec::new() };
    let since_fault = |name, at: Option<f64>| RecoveryTime {
        name,
        seconds: at.map(|at| at - fault.at_seconds),
        is_lower_bound: false,
    };
    vec![
        since_fault("until watches were open", fault.recovered_seconds),
        since_fault("until watches were in sync", fault.in_sync_seconds),
        RecoveryTime {
            name: "without a Lease renewal",
            seconds: one.longest_lease_gap_seconds,
            is_lower_bound: one.overdue_leases > 0,
        },
    ]
}

/// The largest p99 of a run and of its endpoints, with failures as the slowest requests.
fn worst_p99_us(run: &SavedRun) -> Option<f64> {
    let total = match run.failed() {
        0 => (P99.read)(run)?,
        failed => run.details.histogram.as_ref()?.p99_us_with_failures(run.operations, failed),
    };
    let endpoints = run.details.by_endpoint.0.iter();
    Some(
        endpoints
            .map(|one| one.histogram.p99_us_with_failures(one.operations, one.failed))
            .fold(total, f64::max),
    )
}

/// Whether a part of a run is a kind of request that its load consists of.
fn is_load(part: &str) -> bool {
    !["compact", mainstay_generator::load::recorder::KEYS_MISSING].contains(&part)
}

fn shortfall(server: &str, nodes: u64, least: f64) -> Option<String> {
    ((nodes as f64) < least).then(|| {
        format!("{server} held the SLOs with {nodes} nodes, and the threshold is {least:.0}")
    })
}

impl Figure {
    fn violation(&self, value: Option<f64>, limit: f64) -> Option<String> {
        let Some(value) = value else { return Some(format!("{} is unknown", self.name)) };
        if value.is_infinite() {
            return Some(format!("{} is beyond any limit: over 1 % of requests failed", self.name));
        }
        let is_worse = if self.more_is_better { value < limit } else { value > limit };
        let value = self.unit.format(value);
        let limit = self.unit.format(limit);
        is_worse.then(|| format!("{} is {value}, and the threshold is {limit}", self.name))
    }
}

impl Thresholds {
    fn findings(&self) -> Findings {
        Findings {
            allowed: f64::from(self.max_regression.unwrap_or(0)) / 100.0,
            ..Findings::default()
        }
    }

    /// Refuses a verdict if there are reasons why commands did not finish.
    fn unfinished<'a>(&self, reasons: impl Iterator<Item = &'a String>) -> Option<Findings> {
        let reasons = distinct(reasons.filter_map(|reason| reason.lines().next()));
        let unchecked: Vec<_> =
            reasons.iter().map(|reason| format!("a command did not finish: {reason}")).collect();
        (*self != Self::default() && !unchecked.is_empty())
            .then(|| Findings { unchecked, ..self.findings() })
    }

    /// Fails if a threshold does not apply to these runs.
    pub(super) fn check_runs(&self, runs: &[SavedRun]) -> Result<Findings, String> {
        if self.min_nodes.is_some() {
            return Err("--min-nodes applies only to results of `cluster`".to_owned());
        }
        if let Some(findings) = self.unfinished(runs.iter().flat_map(|run| &run.details.unfinished))
        {
            return Ok(findings);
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
                let values = [worst_p99_us(run), (THROUGHPUT.read)(run), (CPU.read)(run)];
                let limited = FIGURES
                    .iter()
                    .zip(values)
                    .zip(limits)
                    .filter_map(|((figure, value), limit)| figure.violation(value, limit?));
                let hard = run.hard_failures().into_iter().filter(|_| max_errors.is_some());
                let failed = max_errors.filter(|most| run.failed() > *most);
                let failed = failed.map(|most| {
                    format!("{} requests failed, and the threshold is {most}", run.failed())
                });
                limited
                    .chain(failed)
                    .chain(hard.map(str::to_owned))
                    .for_each(|text| violated(&run.details.label, text));
            }
        }
        let mut findings = Findings { violations, ..self.findings() };
        for run in runs.iter().filter(|run| run.interrupted && *self != Self::default()) {
            findings.unchecked.push(format!("{} was stopped before its end", run.name()));
        }
        if self.max_regression.is_none() {
            return Ok(findings);
        }
        let pairs = differences::pairs(runs);
        if !pairs.iter().any(Result::is_ok) {
            findings
                .unchecked
                .push("nothing to compare: no other run has the first one's load".to_owned());
        }
        for pair in pairs {
            match pair {
                Ok(pair) => findings.compare_runs(&pair),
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
        if self.min_nodes.is_some() && report.shape.has_real_controllers() {
            return Err(
                "--min-nodes: a run with real controllers is not judged by the SLOs".to_owned()
            );
        }
        let servers = &report.servers;
        let mut findings = self.findings();
        if let Some(findings) =
            self.unfinished(servers.iter().flat_map(|server| &server.unfinished))
        {
            return Ok(findings);
        }
        if self.max_regression.is_some() {
            if servers.len() < 2 {
                return Err("--max-regression needs two servers or files".to_owned());
            }
            let origins: Vec<_> = servers.iter().map(|server| &server.origin).collect();
            for pair in identity::pairs(&origins) {
                match pair {
                    Ok([base, own]) => findings.compare_clusters(&servers[own], &servers[base]),
                    Err(reason) => findings.unchecked.push(reason),
                }
            }
        }
        for server in servers {
            if self.min_nodes.is_some() {
                findings.check_events(server);
            }
            let held = server.largest_holding().map_or(0, |one| one.nodes);
            findings.violations.extend(shortfall(
                &server.peer.name,
                held,
                self.min_nodes.unwrap_or(0) as f64,
            ));
        }
        findings.violations = distinct(findings.violations.into_iter());
        Ok(findings)
    }
}

/// The round of a size whose server took the median CPU time, or one that failed.
fn median_round(server: &ServerResult, nodes: u64) -> Option<&Measurement> {
    let seconds = |one: &Measurement| {
        one.costs.server.as_ref().map_or(0.0, |cost| cost.cpu_cores * one.window_seconds)
    };
    let mut rounds = Vec::from_iter(server.rounds(nodes));
    rounds.sort_by(|one, other| seconds(one).total_cmp(&seconds(other)));
    rounds.iter().find(|one| !one.verdict.holds).or(rounds.get(rounds.len() / 2)).copied()
}
