//! The tables that compare the servers of a simulated cluster, with the median and the range of their rounds.

use super::text::Table;
use crate::compare::statistics::Spread;
use crate::report::html::{self, Cell};
use mainstay_generator::cluster::result::{
    Class, ClusterReport, Measurement, Outcome, PhaseResult, ServerResult,
};
use mainstay_generator::cluster::verdict::p99_us;
use mainstay_generator::result::summary::{grouped, microseconds};
use mainstay_generator::result::unit::Unit;

/// A figure's title, how it is read, and how it is written.
type Figure<T> = (&'static str, fn(&T) -> Option<f64>, fn(f64) -> String);

const OF_PHASES: [Figure<PhaseResult>; 8] = [
    ("Time", |one| Some(one.seconds), seconds),
    ("Pods/s", |one| Some(one.pods_per_second()), |rate| grouped(rate, 0)),
    ("Startup p50", |one| (one.pods_started > 0).then_some(one.pod_startup.p50_us), microseconds),
    ("Startup p99", |one| (one.pods_started > 0).then_some(one.pod_startup.p99_us), microseconds),
    ("CPU time", |one| one.cpu_seconds, seconds),
    ("Memory", |one| one.resident_peak_bytes, bytes),
    ("To disk", |one| one.written_bytes, bytes),
    ("Controllers' CPU", |one| one.controllers_cpu_seconds, seconds),
];

const OF_WINDOWS: [Figure<Measurement>; 7] = [
    ("Slowest write p99", |one| worst_p99_us(one, Class::Write), latency),
    ("Slowest list p99", |one| worst_p99_us(one, Class::List), latency),
    ("Slowest watch p99", |one| worst_p99_us(one, Class::Watch), latency),
    ("Startup p99", |one| worst_p99_us(one, Class::Startup), latency),
    ("Cores", |one| Some(one.costs.server.as_ref()?.cpu_cores), |cores| format!("{cores:.2}")),
    ("Memory", |one| Some(one.costs.server.as_ref()?.resident_bytes), bytes),
    ("To disk", |one| Some(one.costs.written_bytes_per_operation? * one.requests() as f64), bytes),
];

fn seconds(value: f64) -> String {
    format!("{value:.1} s")
}

fn bytes(value: f64) -> String {
    Unit::Bytes.format(value)
}

fn latency(value: f64) -> String {
    if value.is_finite() { microseconds(value) } else { "failed".to_owned() }
}

/// The worst p99 of a class's rows.
pub(super) fn worst_p99_us(measurement: &Measurement, class: Class) -> Option<f64> {
    measurement.rows.iter().filter(|row| row.class == class).map(p99_us).reduce(f64::max)
}

fn text<T>((_, read, write): &Figure<T>, rounds: &[T]) -> String {
    match Spread::of(rounds.iter().filter_map(read)) {
        None => "-".to_owned(),
        Some(spread) if rounds.len() == 1 => write(spread.median),
        Some(Spread { median, min, max }) => {
            format!("{} ({} to {})", write(median), write(min), write(max))
        }
    }
}

/// All phases as one, in each round that has completed them.
pub(super) fn all_phases(server: &ServerResult) -> Vec<PhaseResult> {
    let complete = server.measurements.iter().filter(|one| one.aborted.is_none());
    complete.filter_map(Measurement::all_phases).collect()
}

/// The main figures, with a column for each server. It is empty after a search, whose servers have different sizes.
pub(super) fn totals(report: &ClusterReport) -> Table<'_> {
    fn rows<T>(figures: &[Figure<T>], servers: &[Vec<T>]) -> Vec<Vec<Cell>> {
        let row = |figure: &Figure<T>| {
            html::row(figure.0, servers.iter().map(|rounds| text(figure, rounds)))
        };
        figures
            .iter()
            .filter(|_| servers.iter().any(|rounds| !rounds.is_empty()))
            .map(row)
            .collect()
    }
    let measured = |server: &ServerResult| {
        let is_measured =
            |one: &&Measurement| server.search.is_none() && one.outcome() != Outcome::NotMeasured;
        Vec::from_iter(server.measurements.iter().filter(is_measured).cloned())
    };
    let names = report.servers.iter().map(|server| server.peer.name.as_str());
    let rows = if report.shape.has_real_controllers() {
        rows(&OF_PHASES, &Vec::from_iter(report.servers.iter().map(all_phases)))
    } else {
        rows(&OF_WINDOWS, &Vec::from_iter(report.servers.iter().map(measured)))
    };
    Table { columns: [""].into_iter().chain(names).collect(), rows }
}

/// Each phase with real controllers, for each server.
pub(super) fn phases(report: &ClusterReport) -> Table<'_> {
    let mut rows = Vec::new();
    for (index, phase) in report.shape.phases.iter().enumerate() {
        for (colour, server) in report.servers.iter().enumerate() {
            let rounds = server
                .measurements
                .first()
                .into_iter()
                .flat_map(|first| server.counted_rounds(first.nodes));
            let rounds = Vec::from_iter(rounds.filter_map(|one| one.phases.get(index).cloned()));
            let headings =
                [Cell::plain(&server.peer.name).with_colour(colour), Cell::plain(phase.name())];
            let figures = OF_PHASES.iter().map(|figure| Cell::plain(text(figure, &rounds)));
            rows.extend(
                (!rounds.is_empty()).then(|| headings.into_iter().chain(figures).collect()),
            );
        }
    }
    Table {
        columns: ["Server", "Phase"].into_iter().chain(OF_PHASES.map(|figure| figure.0)).collect(),
        rows,
    }
}
