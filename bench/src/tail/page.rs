//! The phases of a scenario as tables and as charts over time.

use crate::compare::comparison::Comparison;
use crate::compare::page::spread_cell;
use crate::compare::statistics::Spread;
use crate::report::differences::{self, CPU, MAX, P50, P99, P999};
use crate::report::html::{self, Card, Cell};
use crate::report::page::{breakdown_table, distinct_labels, grouped_by, load_title, warnings};
use crate::report::plot::{Axis, Plot, Series};
use mainstay_generator::conditions::Record;
use mainstay_generator::result::identity;
use mainstay_generator::result::identity::distinct;
use mainstay_generator::result::saved::{SavedRun, TimePoint};
use mainstay_generator::result::summary::grouped;
use mainstay_generator::result::unit::Unit;
use mainstay_generator::tail::phase::Phase;
use mainstay_generator::tail::trace::{PhaseDetails, Sample};

const LATENCY: [&str; 9] = [
    "Phase and server",
    "Completed",
    "Failed",
    "p50",
    "p99",
    "p99.9",
    "max",
    "Disk probe",
    "Timer probe",
];
const COST: [&str; 5] =
    ["Phase and server", "CPU/op", "To disk/op", "Memory peak", "Beside the load"];

/// The rounds of one phase on one server; at least one.
struct Rounds<'a> {
    phase: Phase,
    colour: usize,
    runs: Vec<&'a SavedRun>,
}

fn details(run: &SavedRun) -> &PhaseDetails {
    run.details.phase.as_ref().expect("only phases are shown")
}

fn largest(run: &SavedRun, read: fn(&Sample) -> Option<f64>) -> Option<f64> {
    details(run).samples.iter().filter_map(read).reduce(f64::max)
}

/// Each load that ran in a scenario, with its rounds by phase and then by server.
fn loads(all: &[SavedRun]) -> Vec<(String, Vec<Rounds<'_>>)> {
    let groups = grouped_by(all.iter().filter(|run| run.details.phase.is_some()), |run| {
        let mut settings = identity::of_run(run);
        settings.remove("phase");
        let keys = settings.get("fill_keys").and_then(|keys| keys.as_f64()).unwrap_or_default();
        (format!("{}; filled with {} keys", load_title(run), grouped(keys, 0)), settings)
    });
    let mut loads = Vec::new();
    for (title, runs) in groups {
        let mut rows = Vec::new();
        for phase in distinct(runs.iter().map(|run| details(run).name)) {
            for (colour, label) in distinct_labels(all).into_iter().enumerate() {
                let is_own =
                    |run: &&SavedRun| run.details.label == label && details(run).name == phase;
                rows.push(Rounds {
                    phase,
                    colour,
                    runs: runs.iter().copied().filter(is_own).collect(),
                });
            }
        }
        rows.retain(|row| !row.runs.is_empty());
        loads.push((title, rows));
    }
    loads
}

impl Rounds<'_> {
    fn name(&self) -> Cell {
        Cell::plain(format!("{}: {}", self.phase, self.runs[0].details.label))
            .with_colour(self.colour)
    }

    fn cell(&self, unit: Unit, read: fn(&SavedRun) -> Option<f64>) -> Cell {
        let cell = spread_cell(Spread::of(self.runs.iter().copied().filter_map(read)), |value| {
            unit.format(value)
        });
        if self.runs.len() > 1 { cell } else { cell.with_note(String::new()) }
    }

    /// The round with the slowest request.
    fn worst(&self) -> &SavedRun {
        self.runs
            .iter()
            .max_by(|one, other| one.latency.max_us.total_cmp(&other.latency.max_us))
            .expect("there is a round")
    }

    fn latency(&self) -> Vec<Cell> {
        let completed = self.runs.iter().map(|run| run.operations as f64).sum();
        let failed: f64 = self.runs.iter().map(|run| run.failed() as f64).sum();
        let mut cells = vec![
            self.name(),
            Cell::plain(grouped(completed, 0)),
            Cell::bad_if(failed > 0.0, grouped(failed, 0)),
        ];
        cells.extend([P50, P99, P999, MAX].map(|figure| self.cell(figure.unit, figure.read)));
        cells.push(self.cell(Unit::Microseconds, |run| largest(run, |one| one.disk_probe_us)));
        cells.push(self.cell(Unit::Microseconds, |run| largest(run, |one| one.timer_probe_us)));
        cells
    }

    fn cost(&self) -> Vec<Cell> {
        vec![
            self.name(),
            self.cell(CPU.unit, CPU.read),
            self.cell(Unit::Bytes, |run| run.details.costs.written_bytes_per_operation),
            self.cell(Unit::Bytes, |run| largest(run, |one| one.resident_bytes)),
            Cell::plain(&details(self.worst()).work),
        ]
    }
}

/// The tables for a terminal; none unless some runs are phases.
pub(crate) fn lines(runs: &[SavedRun]) -> Vec<String> {
    let tables = loads(runs).into_iter().flat_map(|(title, rows)| {
        [
            vec![title],
            html::text_table(&LATENCY, rows.iter().map(Rounds::latency)),
            html::text_table(&COST, rows.iter().map(Rounds::cost)),
        ]
    });
    tables.flatten().collect()
}

/// The page of `compare --scenario`.
pub(crate) fn page(comparison: &Comparison, runs: &[SavedRun], record: &Record) -> String {
    let title = format!("{}: tail latency by phase", distinct_labels(runs).join(" and "));
    let mut out = html::head(&title, &comparison.facts, &comparison.peers);
    html::conditions(&mut out, Some(record));
    sections(&mut out, runs);
    differences::sections(&mut out, runs);
    html::foot(&mut out, &comparison.facts, &comparison.peers);
    out
}

/// A section for each load that ran in a scenario.
pub(crate) fn sections(out: &mut String, runs: &[SavedRun]) {
    for (title, rows) in loads(runs) {
        let runs: Vec<_> = rows.iter().flat_map(|row| row.runs.iter().copied()).collect();
        html::heading(out, &title);
        let disturbed = runs.iter().flat_map(|run| run.details.costs.host.warnings_of(&run.name()));
        html::alarms(out, &distinct(disturbed));
        html::paragraph(
            out,
            "A request counts for the phase in which it was due. Counts are sums over the rounds, and \
             times are medians with their range. Each probe gives its longest wait.",
        );
        html::table(out, &LATENCY, rows.iter().map(Rounds::latency));
        let warnings = distinct(runs.iter().flat_map(|run| warnings(run)));
        html::folded(out, &format!("Warnings and errors: {}", warnings.len()), |out| {
            html::alarms(out, &warnings)
        });
        html::folded(out, "Each endpoint", |out| breakdown_table(out, &runs));
        html::subheading(out, "Over time");
        html::paragraph(
            out,
            "Each phase shows the round with its slowest request. A peak that a probe shares is a wait \
             for the host's disk or CPUs, which the servers may have kept busy themselves. Other peaks \
             arose inside the servers, or on their delayed disks.",
        );
        html::full_cards(out, &charts(&rows));
        html::subheading(out, "Cost");
        html::paragraph(
            out,
            "Costs are sums over the members, and include the work beside the load. The bytes of \
             new-directory include the files that a new server prepares; quiet has those of a filled one.",
        );
        html::table(out, &COST, rows.iter().map(Rounds::cost));
    }
}

fn charts(rows: &[Rounds<'_>]) -> [Card; 7] {
    let chart = |axis: Axis, read: fn(&TimePoint, &Sample) -> Option<f64>| {
        let mut plot = Plot::new(Axis::count("seconds"), axis, Vec::new());
        let mut start = 0.0;
        // A phase begins at the same place for all servers, however long each needed for the last.
        for servers in rows.chunk_by(|one, other| one.phase == other.phase) {
            for row in servers {
                let run = row.worst();
                let mut from = 0.0;
                let steps = run.details.timeline.iter().zip(&details(run).samples).flat_map(
                    |(point, sample)| {
                        let ends = [std::mem::replace(&mut from, point.seconds), point.seconds];
                        ends.map(|at| (start + at, read(point, sample).unwrap_or(f64::NAN)))
                    },
                );
                plot.series.push(Series::new(&run.details.label, row.colour, steps.collect()));
            }
            start += servers.iter().map(|row| row.worst().window_seconds).fold(0.0, f64::max);
            plot.phases.push(((start * 10.0).round() / 10.0, servers[0].phase.to_string()));
        }
        plot
    };
    [
        chart(Axis::latency(), |_, sample| sample.max_us)
            .card("Slowest request", "by the time at which it was due"),
        chart(Axis::latency(), |_, sample| sample.disk_probe_us)
            .card("Disk probe", "the slowest durable write of 4 KiB to a file beside the servers'"),
        chart(Axis::latency(), |_, sample| sample.timer_probe_us)
            .card("Timer probe", "the latest wake-up of a sleeping thread"),
        chart(Axis::latency(), |point, _| Some(point.p50_us))
            .card("Latency p50", "a gap means that nothing completed"),
        chart(Axis::count(""), |point, _| Some(point.failures_per_second))
            .card("Failures", "per second"),
        chart(Axis::count(""), |_, sample| sample.cpu_cores).card("CPU", "cores, of all members"),
        chart(Axis::bytes(), |_, sample| sample.resident_bytes)
            .card("Memory", "resident, of all members"),
    ]
}
