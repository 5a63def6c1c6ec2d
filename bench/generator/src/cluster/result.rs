//! The results of cluster simulations, as they are written to JSON and read back by `report`.

use super::journal::{Clock, Journal};
use super::options::{Api, Scenario};
use super::phases::LoadPhase;
use super::recorder::Recorder;
use super::shape::Shape;
use super::verdict::{Objectives, Verdict};
use crate::conditions::Record;
use crate::limits;
use crate::result::cost::Costs;
use crate::result::endpoints::ByEndpoint;
use crate::result::figures::Latencies;
use crate::result::histogram::SavedHistogram;
use crate::result::identity::{Origin, Settings};
use crate::result::metrics::ServerMetrics;
use crate::result::saved::TimePoint;
use crate::result::summary::grouped;
use crate::servers::machine::MachineInfo;
use crate::servers::peer::PeerInfo;
use crate::servers::server::Logs;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Everything that one `mainstay-bench cluster` command measured.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct ClusterReport {
    pub machine: MachineInfo,
    pub api: Api,
    pub scenario: Scenario,
    pub shape: Shape,
    pub objectives: Objectives,
    /// The other parameters; empty in files of older versions.
    #[serde(default)]
    pub settings: Settings,
    /// The shards that this report covers, from 1, and how many the run had.
    pub shards: Vec<u64>,
    pub shard_count: u64,
    /// Known if the benchmark started the servers.
    #[serde(default)]
    pub conditions: Option<Record>,
    pub servers: Vec<ServerResult>,
}

/// The results of one control plane.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct ServerResult {
    #[serde(flatten)]
    pub peer: PeerInfo,
    /// Set when the result is read from a file.
    #[serde(default, skip_serializing_if = "Origin::is_unset")]
    pub origin: Origin,
    pub notes: Vec<String>,
    /// One per cluster size or round, in the order in which they ran.
    pub measurements: Vec<Measurement>,
    /// The rounds that were asked for. A command that ends early leaves fewer.
    #[serde(default)]
    pub planned_rounds: usize,
    /// Present with `--find-max`.
    pub search: Option<SearchResult>,
    /// Why its command did not reach its end. Set when the result is read from a file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unfinished: Option<String>,
}

/// The outcome of `--find-max`.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct SearchResult {
    /// The largest size that held the SLOs; 0 if none did.
    pub max_nodes: u64,
    /// Why the search ended before the server's limit was found, if it did.
    pub lower_bound_because: Option<String>,
}

impl SearchResult {
    pub const AT_MAX_NODES: &str = "--max-nodes was reached";
}

/// Which objective applies to a row.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Class {
    Write,
    Read,
    List,
    Watch,
    Startup,
}

/// The requests of one verb and resource, or the events of one resource.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct RowResult {
    pub name: String,
    pub class: Class,
    pub completed: u64,
    pub failed: u64,
    pub errors: BTreeMap<String, u64>,
    /// Of the completed ones.
    pub latency: Latencies,
    pub histogram: SavedHistogram,
}

/// Incidents that are not requests.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub struct Counts {
    pub events_lost: u64,
    pub events_out_of_order: u64,
    /// Requests repeated after `Retry-After`, a conflict, or a node authorizer that lagged.
    pub retries: u64,
    pub watches_resumed: u64,
    #[serde(default)]
    pub bookmarks: u64,
    /// Failed attempts to list or watch, and watches that ended with an error.
    pub watch_errors: u64,
    /// Watches that were not open when the run ended.
    pub watches_down: u64,
}

/// An injected fault, in seconds from the start of the window.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Fault {
    pub at_seconds: f64,
    /// When the last watch was open again; `None` if that did not happen.
    pub recovered_seconds: Option<f64>,
    /// When the last informer also had every write from before its watch was open again.
    #[serde(default)]
    pub in_sync_seconds: Option<f64>,
}

/// One phase with real controllers, from the user's first request until the last pod had started or
/// was gone. The costs are those of the API servers and the store.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct PhaseResult {
    pub phase: LoadPhase,
    pub seconds: f64,
    pub pods_started: u64,
    pub(crate) pods_stopped: u64,
    pub pod_startup: Latencies,
    pub cpu_seconds: Option<f64>,
    pub resident_peak_bytes: Option<f64>,
    pub written_bytes: Option<f64>,
    /// Known if the benchmark started them.
    pub controllers_cpu_seconds: Option<f64>,
}

impl PhaseResult {
    /// Starts and stops together.
    pub fn pods_per_second(&self) -> f64 {
        (self.pods_started + self.pods_stopped) as f64 / self.seconds
    }
}

/// One measuring window at one cluster size.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Measurement {
    pub nodes: u64,
    pub pods: u64,
    pub watches: u64,
    #[serde(default)]
    pub namespaces: u64,
    #[serde(default)]
    pub deployments: u64,
    #[serde(default)]
    pub services: u64,
    /// The number of nodes by how they authenticate.
    pub identities: BTreeMap<String, u64>,
    /// The size that setup started from, and how long it took.
    pub setup_from_nodes: u64,
    pub setup_seconds: f64,
    /// A warning if the servers were still busy with the setup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unsettled: Option<String>,
    /// A larger size that had missed the SLOs on the same running server before.
    #[serde(default)]
    pub overloaded_by_nodes: Option<u64>,
    /// Why this size could not be set up, or the run not be completed.
    pub aborted: Option<Aborted>,
    pub began_unix_seconds: f64,
    pub window_seconds: f64,
    pub rows: Vec<RowResult>,
    /// The completed ones, with real controllers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub phases: Vec<PhaseResult>,
    #[serde(default)]
    pub by_endpoint: ByEndpoint,
    /// Known if the benchmark started the servers.
    #[serde(default, skip_serializing_if = "Logs::is_empty")]
    pub logs: Logs,
    pub counts: Counts,
    pub write_timeline: Vec<TimePoint>,
    pub watch_timeline: Vec<TimePoint>,
    pub fault: Option<Fault>,
    /// The longest time for which any node had no renewal of its Lease acknowledged.
    #[serde(default)]
    pub longest_lease_gap_seconds: Option<f64>,
    /// Leases whose last renewal in the window failed. Their gaps are longer than was measured.
    #[serde(default)]
    pub overdue_leases: u64,
    /// The latest error of an informer, if some had no watch at the end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_watch_error: Option<String>,
    /// Whether the store compacted its history during the window, if that is known.
    #[serde(default)]
    pub compacted: Option<bool>,
    pub costs: Costs,
    #[serde(default, skip_serializing_if = "ServerMetrics::is_empty")]
    pub metrics: ServerMetrics,
    /// How late the load generator started its operations.
    pub loader_lag_p99_us: f64,
    /// How late it read kube-proxy's connections; 0 if there were none.
    #[serde(default)]
    pub loader_read_lag_p99_us: f64,
    pub verdict: Verdict,
    /// Present in the result of one shard.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub journals: Vec<Journal>,
}

/// What a measurement says about its size.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    Held,
    Missed,
    NotMeasured,
}

/// Why a measurement is incomplete.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Aborted {
    pub reason: String,
    /// The server failed, as opposed to a limit of the machine or the command.
    pub by_server: bool,
}

impl RowResult {
    pub(crate) fn new(
        name: String,
        class: Class,
        histogram: SavedHistogram,
        errors: BTreeMap<String, u64>,
    ) -> Self {
        let completed = histogram.0.len();
        let failed = errors.values().sum();
        Self { name, class, completed, failed, errors, latency: histogram.latencies(), histogram }
    }
}

impl ClusterReport {
    /// Adds a server, or a further round of one that it has.
    pub fn add(&mut self, mut server: ServerResult) {
        let Some(known) = self.servers.iter_mut().find(|known| known.peer.name == server.peer.name)
        else {
            return self.servers.push(server);
        };
        server.notes.retain(|note| !known.notes.contains(note));
        known.notes.extend(server.notes);
        known.measurements.extend(server.measurements);
    }
}

impl ServerResult {
    /// The measurements of one size.
    pub fn rounds(&self, nodes: u64) -> impl Iterator<Item = &Measurement> {
        self.measurements.iter().filter(move |one| one.nodes == nodes)
    }

    /// The rounds of a size from which figures are taken: those that were not cut short, unless all were.
    pub fn counted_rounds(&self, nodes: u64) -> impl Iterator<Item = &Measurement> {
        let is_whole = |one: &Measurement| one.outcome() != Outcome::NotMeasured;
        let has_whole = self.rounds(nodes).any(is_whole);
        self.rounds(nodes).filter(move |one| is_whole(one) || !has_whole)
    }

    /// The last round of the largest size that held the SLOs in every round.
    pub fn largest_holding(&self) -> Option<&Measurement> {
        if self.lacks_rounds() {
            return None;
        }
        let holds = |one: &&Measurement| self.rounds(one.nodes).all(|round| round.verdict.holds);
        self.measurements.iter().filter(holds).max_by_key(|one| one.nodes)
    }

    pub fn has_rounds(&self) -> bool {
        self.planned_rounds > 1
    }

    /// The number of its measurements with this outcome.
    pub fn count(&self, outcome: Outcome) -> usize {
        self.measurements.iter().filter(|one| one.outcome() == outcome).count()
    }

    /// Whether there is no verdict, since rounds are missing and none of the others has missed.
    pub fn lacks_rounds(&self) -> bool {
        self.has_rounds()
            && self.count(Outcome::Missed) == 0
            && self.count(Outcome::Held) < self.planned_rounds
    }

    /// The smallest size that did not. One that was cut short counts only if no other failed.
    pub fn smallest_failing(&self) -> Option<&Measurement> {
        smallest_failing(&self.measurements)
    }
}

fn smallest_failing(measurements: &[Measurement]) -> Option<&Measurement> {
    let is_cut_short = |one: &Measurement| one.aborted.as_ref().is_some_and(|why| !why.by_server);
    let failing = measurements.iter().filter(|one| !one.verdict.holds);
    failing.min_by_key(|one| (is_cut_short(one), one.nodes))
}

fn counted(count: u64, what: &str) -> Option<String> {
    (count > 0).then(|| format!("{} {what}", grouped(count as f64, 0)))
}

impl Measurement {
    /// What must not happen at any size.
    pub fn event_failures(&self) -> impl Iterator<Item = String> {
        let lost = counted(self.counts.events_lost, "watch events were lost");
        let repeated = "watch events were repeated or out of order";
        lost.into_iter().chain(counted(self.counts.events_out_of_order, repeated))
    }

    /// What must not happen even if a fault breaks the SLOs.
    pub fn hard_failures(&self) -> Vec<String> {
        let down = self.fault.as_ref().map_or(0, |_| self.counts.watches_down);
        let aborted = self.aborted.iter().map(|aborted| aborted.reason.clone());
        let all = aborted.chain(self.event_failures());
        all.chain(counted(down, "watches did not come back")).collect()
    }

    pub fn outcome(&self) -> Outcome {
        self.outcome_if(self.verdict.holds)
    }

    pub(super) fn outcome_if(&self, holds: bool) -> Outcome {
        match holds {
            _ if self.aborted.is_some() || self.rows.is_empty() => Outcome::NotMeasured,
            true => Outcome::Held,
            false => Outcome::Missed,
        }
    }

    /// Whether it has a window, and that is shorter than the one in the SLOs' definition.
    pub fn has_short_window(&self) -> bool {
        let is_short = self.window_seconds < limits::SLO_WINDOW.as_secs_f64();
        self.window_seconds > 0.0 && is_short && self.is_judged_by_slos()
    }

    /// Real controllers work as fast as they can, so their latencies are not those of the SLOs.
    pub fn is_judged_by_slos(&self) -> bool {
        self.phases.is_empty()
    }

    /// All phases as one, under the name of the first.
    pub fn all_phases(&self) -> Option<PhaseResult> {
        let sum = |one: Option<f64>, other: Option<f64>| Some(one? + other?);
        let all = self.phases.iter().cloned().reduce(|all, one| PhaseResult {
            seconds: all.seconds + one.seconds,
            pods_started: all.pods_started + one.pods_started,
            pods_stopped: all.pods_stopped + one.pods_stopped,
            cpu_seconds: sum(all.cpu_seconds, one.cpu_seconds),
            resident_peak_bytes: all
                .resident_peak_bytes
                .zip(one.resident_peak_bytes)
                .map(|(all, one)| all.max(one)),
            written_bytes: sum(all.written_bytes, one.written_bytes),
            controllers_cpu_seconds: sum(all.controllers_cpu_seconds, one.controllers_cpu_seconds),
            ..all
        })?;
        Some(PhaseResult { pod_startup: self.histogram(Class::Startup).latencies(), ..all })
    }

    /// The latencies of all rows of a class.
    pub fn histogram(&self, class: Class) -> SavedHistogram {
        let mut all = SavedHistogram::default();
        self.rows.iter().filter(|row| row.class == class).for_each(|row| all.add(&row.histogram));
        all
    }

    /// Completed API requests, without watch events.
    pub fn requests(&self) -> u64 {
        let rows = self.rows.iter().filter(|row| row.class <= Class::List);
        rows.map(|row| row.completed).sum()
    }

    /// Adds another shard of the same run.
    fn merge(&mut self, other: &Self) {
        self.nodes += other.nodes;
        self.pods += other.pods;
        self.watches += other.watches;
        self.namespaces += other.namespaces;
        self.deployments += other.deployments;
        self.services += other.services;
        self.setup_from_nodes += other.setup_from_nodes;
        for (identity, nodes) in &other.identities {
            *self.identities.entry(identity.clone()).or_default() += nodes;
        }
        self.setup_seconds = self.setup_seconds.max(other.setup_seconds);
        self.aborted = self.aborted.take().or_else(|| other.aborted.clone());
        self.add_observations(other);
        self.by_endpoint.merge(&other.by_endpoint);
        if let Some((fault, other)) = self.fault.as_mut().zip(other.fault.as_ref()) {
            let later = |one: Option<f64>, other: Option<f64>| Some(one?.max(other?));
            fault.recovered_seconds = later(fault.recovered_seconds, other.recovered_seconds);
            fault.in_sync_seconds = later(fault.in_sync_seconds, other.in_sync_seconds);
        }
        self.last_watch_error = self.last_watch_error.take().or(other.last_watch_error.clone());
        let gaps = [self.longest_lease_gap_seconds, other.longest_lease_gap_seconds];
        self.longest_lease_gap_seconds = gaps.into_iter().flatten().reduce(f64::max);
        self.overdue_leases += other.overdue_leases;
        self.loader_lag_p99_us = self.loader_lag_p99_us.max(other.loader_lag_p99_us);
        self.loader_read_lag_p99_us = self.loader_read_lag_p99_us.max(other.loader_read_lag_p99_us);
        let requests = self.requests();
        self.costs.merge(&other.costs, requests as f64 / self.window_seconds);
    }

    /// What became of this shard's writes at the watches of the `others`.
    fn deliveries<'a>(&self, others: impl Iterator<Item = &'a Self>) -> Self {
        let recorder = Recorder::new(0);
        // The clock starts before the window, so that the warm-up's writes stay outside.
        let lead = Duration::from_secs(1);
        let began_us = (self.began_unix_seconds * 1e6).round() as u64;
        let clock = Clock {
            instant: Instant::now(),
            unix_us: began_us.saturating_sub(lead.as_micros() as u64),
        };
        let length = Duration::try_from_secs_f64(self.window_seconds).unwrap_or_default();
        recorder
            .open(clock.instant + lead..clock.instant + lead + length.min(limits::DURATION_MAX));
        for watcher in others.flat_map(|other| &other.journals) {
            for writer in self.journals.iter().filter(|own| own.resource == watcher.resource) {
                let row = writer.resource.row();
                watcher
                    .check(writer, clock, |finding, count| recorder.finding(row, finding, count));
            }
        }
        let window = recorder.close();
        let [_, watch_timeline] = window.timelines();
        Self { rows: window.rows(), counts: window.counts, watch_timeline, ..Self::default() }
    }

    /// Adds the rows, counts and timelines of the same window.
    fn add_observations(&mut self, other: &Self) {
        for row in &other.rows {
            let Some(own) = self.rows.iter_mut().find(|own| own.name == row.name) else {
                self.rows.push(row.clone());
                continue;
            };
            let mut histogram = own.histogram.clone();
            let mut errors = own.errors.clone();
            histogram.add(&row.histogram);
            for (kind, count) in &row.errors {
                *errors.entry(kind.clone()).or_default() += count;
            }
            *own = RowResult::new(row.name.clone(), row.class, histogram, errors);
        }
        let counts = &mut self.counts;
        let more = other.counts;
        counts.events_lost += more.events_lost;
        counts.events_out_of_order += more.events_out_of_order;
        counts.retries += more.retries;
        counts.watches_resumed += more.watches_resumed;
        counts.bookmarks += more.bookmarks;
        counts.watch_errors += more.watch_errors;
        counts.watches_down += more.watches_down;
        TimePoint::merge_all(&mut self.write_timeline, &other.write_timeline);
        TimePoint::merge_all(&mut self.watch_timeline, &other.watch_timeline);
        self.rows.sort_by_key(|row| row.class);
    }
}

/// Why the journals of these shards do not tell what became of every write.
fn why_unchecked(shards: &[Measurement]) -> Option<&'static str> {
    let is_apart =
        |shard: &Measurement| (shard.began_unix_seconds - shards[0].began_unix_seconds).abs() > 1.0;
    if shards.iter().any(|shard| shard.journals.is_empty()) {
        Some("a file is of a version that did not record them")
    } else if !shards.iter().flat_map(|shard| &shard.journals).all(Journal::is_complete) {
        Some("there were too many events to record; shorten --duration")
    } else {
        shards
            .iter()
            .any(is_apart)
            .then_some("the windows differ; give all shards the same --start-at")
    }
}

impl ClusterReport {
    /// Whether both simulate the same cluster and judge it alike.
    pub fn is_comparable(&self, other: &Self) -> bool {
        (&self.shape, self.api, self.scenario, self.objectives)
            == (&other.shape, other.api, other.scenario, other.objectives)
    }

    /// Combines the shards of one run, checks the deliveries between them, and judges the whole.
    pub fn merge(mut shards: Vec<Self>) -> Result<Self, String> {
        shards.sort_by_key(|shard| shard.shards.clone());
        let numbers: Vec<u64> = shards.iter().flat_map(|shard| shard.shards.clone()).collect();
        let mut shards = shards.into_iter();
        let mut merged = shards.next().ok_or("there is nothing to merge")?;
        if !numbers.iter().copied().eq(1..=merged.shard_count) {
            let count = merged.shard_count;
            return Err(format!(
                "the files hold shards {numbers:?}; expected each of 1 to {count}"
            ));
        }
        merged.shards = numbers;
        let mut parts = vec![std::mem::take(merged.only_measurement()?)];
        for mut shard in shards {
            if !shard.is_comparable(&merged) || shard.shard_count != merged.shard_count {
                return Err("the shards ran with different options".to_owned());
            }
            let first = &parts[0];
            let one = std::mem::take(shard.only_measurement()?);
            let apart = (first.began_unix_seconds - one.began_unix_seconds).abs();
            let both_ran = first.aborted.is_none() && one.aborted.is_none();
            if both_ran && apart > (first.window_seconds / 10.0).max(1.0) {
                return Err(format!(
                    "the shards' windows began {apart:.0} s apart, so the server never had their \
                     whole load; give all shards the same --start-at"
                ));
            }
            parts.push(one);
        }
        let objectives = merged.objectives;
        let all = merged.only_measurement()?;
        *all = Measurement { journals: Vec::new(), ..parts[0].clone() };
        parts[1..].iter().for_each(|part| all.merge(part));
        if all.aborted.is_none() {
            all.aborted = why_unchecked(&parts).map(|why| Aborted {
                reason: format!("the deliveries between shards cannot be checked: {why}"),
                by_server: false,
            });
        }
        if all.aborted.is_none() {
            for (index, part) in parts.iter().enumerate() {
                let others = parts[..index].iter().chain(&parts[index + 1..]);
                all.add_observations(&part.deliveries(others));
            }
        }
        all.verdict = objectives.judge(all);
        Ok(merged)
    }

    fn only_measurement(&mut self) -> Result<&mut Measurement, String> {
        match &mut self.servers[..] {
            [ServerResult { measurements, .. }] if measurements.len() == 1 => {
                Ok(&mut measurements[0])
            }
            _ => Err("a shard must hold one measurement of one server".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_limit_does_not_hide_a_size_that_failed() {
        let failed = |nodes, by_server: Option<bool>| {
            let aborted = by_server.map(|by_server| Aborted { reason: String::new(), by_server });
            Measurement { nodes, aborted, ..Measurement::default() }
        };
        let all = [failed(30, Some(false)), failed(50, None), failed(40, Some(true))];
        let smallest = |count| smallest_failing(&all[..count]).map(|one| one.nodes);
        assert_eq!([1, 2, 3].map(smallest), [Some(30), Some(50), Some(40)]);
    }
}
