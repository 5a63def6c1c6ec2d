//! The figures of `mainstay-bench scaling` for the terminal and as one self-contained page.

use super::instructions::Count;
use crate::compare::statistics::Spread;
use crate::report::html::{self, Cell};
use crate::report::plot::{Axis, Plot, Series};
use mainstay_generator::result::host::HostRecord;
use mainstay_generator::result::metrics::ServerMetrics;
use mainstay_generator::result::summary::{grouped, printable};
use mainstay_generator::result::unit::Unit;
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::servers::peer::PeerInfo;
use mainstay_generator::servers::server::Logs;
use serde::Serialize;
use std::collections::BTreeMap;

const STEP_COLUMNS: [&str; 9] = [
    "Executors",
    "Throughput",
    "Speedup",
    "Separate servers",
    "Against those",
    "CPU per operation",
    "Busiest thread",
    "p99",
    "Failed",
];
const COUNT_COLUMNS: [&str; 6] = [
    "Executors",
    "Instructions per operation",
    "Against the first",
    "Serial share",
    "Projected speedup",
    "Projected ceiling",
];
const PROJECTION: &str = "A projection from instruction counts, not a measurement: it assumes a CPU \
    per executor, and leaves out the kernel, cache misses and the disk.";

#[derive(Serialize)]
pub(super) struct Report {
    pub(super) facts: MachineInfo,
    pub(super) peer: PeerInfo,
    pub(super) clients: usize,
    pub(super) loads: Vec<LoadResult>,
}

#[derive(Default, Serialize)]
pub(super) struct LoadResult {
    pub(super) name: &'static str,
    pub(super) steps: Vec<Step>,
    pub(super) instructions: Vec<Count>,
    pub(super) warnings: Vec<String>,
    /// By run.
    pub(super) logs: BTreeMap<String, Logs>,
    /// By run.
    pub(super) host: BTreeMap<String, HostRecord>,
    /// By run.
    pub(super) metrics: BTreeMap<String, ServerMetrics>,
}

/// All rounds with one number of executors.
#[derive(Serialize)]
pub(super) struct Step {
    pub(super) cores: u16,
    pub(super) operations_per_second: Spread,
    pub(super) cpu_us_per_operation: Spread,
    /// The busiest thread's share of the server's CPU time.
    pub(super) busiest_thread_percent: Spread,
    pub(super) p99_us: Spread,
    /// With those of the separate servers.
    pub(super) failed: u64,
    pub(super) separate_servers: Option<Control>,
}

/// As many servers as a step has executors.
#[derive(Clone, Copy, Serialize)]
pub(super) struct Control {
    pub(super) operations_per_second: Spread,
    /// The step's throughput divided by theirs, in each round.
    pub(super) ratio: Spread,
}

fn step_cells(step: &Step, first: &Step) -> Vec<Cell> {
    let cell = |unit: Unit, Spread { median, min, max }| {
        Cell::plain(format!(
            "{} ({} – {})",
            unit.format(median),
            unit.format(min),
            unit.format(max)
        ))
    };
    let [separate, ratio] = match step.separate_servers {
        None => ["–", "–"].map(Cell::plain),
        Some(Control { operations_per_second, ratio: Spread { median, min, max } }) => [
            cell(Unit::PerSecond, operations_per_second),
            Cell::plain(format!("{median:.2} ({min:.2} – {max:.2})")),
        ],
    };
    vec![
        Cell::plain(step.cores.to_string()),
        cell(Unit::PerSecond, step.operations_per_second),
        Cell::plain(format!(
            "{:.2}×",
            step.operations_per_second.median / first.operations_per_second.median
        )),
        separate,
        ratio,
        cell(Unit::Microseconds, step.cpu_us_per_operation),
        cell(Unit::Percent, step.busiest_thread_percent),
        cell(Unit::Microseconds, step.p99_us),
        Cell::bad_if(step.failed > 0, grouped(step.failed as f64, 0)),
    ]
}

fn step_rows(load: &LoadResult) -> impl Iterator<Item = Vec<Cell>> {
    load.steps.iter().map(|step| step_cells(step, &load.steps[0]))
}

fn count_cells(count: &Count, first: &Count) -> Vec<Cell> {
    let ratio = |value: f64| format!("{value:.2}×");
    let serial = count.serial.filter(|serial| *serial > 0.0);
    let known = |text: Option<String>| text.unwrap_or_else(|| "–".to_owned());
    let cells = [
        count.cores.to_string(),
        grouped(count.total, 0),
        ratio(count.total / first.total),
        known(serial.map(|serial| Unit::Percent.format(serial * 100.0 / count.total))),
        ratio(first.busiest() / count.busiest()),
        known(serial.map(|serial| ratio(first.busiest() / serial))),
    ];
    cells.map(Cell::plain).into()
}

fn count_rows(load: &LoadResult) -> impl Iterator<Item = Vec<Cell>> {
    load.instructions.iter().map(|count| count_cells(count, &load.instructions[0]))
}

pub(super) fn text(report: &Report) -> String {
    let mut lines = Vec::new();
    for load in &report.loads {
        lines.push(format!("{}, {} clients", load.name, report.clients));
        lines.extend(html::text_table(&STEP_COLUMNS, step_rows(load)));
        lines.extend(html::text_table(&COUNT_COLUMNS, count_rows(load)));
        lines.extend(load.instructions.first().map(|_| format!("  {PROJECTION}")));
        lines.extend(load.warnings.iter().map(|warning| format!("  warning: {warning}")));
    }
    lines.iter().map(|line| printable(line) + "\n").collect()
}

pub(super) fn page(report: &Report) -> String {
    let peers = std::slice::from_ref(&report.peer);
    let mut out = html::head("Mainstay by number of executors", &report.facts, peers);
    for load in &report.loads {
        html::heading(&mut out, &format!("{}, {} clients", load.name, report.clients));
        html::alarms(&mut out, &load.warnings);
        let plot = |y, points| {
            Plot::new(
                Axis::count("executors"),
                y,
                vec![Series::new(load.name, 0, points).with_dots()],
            )
        };
        let measured = |read: fn(&Step) -> Spread| {
            load.steps.iter().map(|step| (f64::from(step.cores), read(step).median)).collect()
        };
        let speedup = |count: &Count| {
            (f64::from(count.cores), load.instructions[0].busiest() / count.busiest())
        };
        let cards = [
            plot(Axis::count(""), measured(|step| step.operations_per_second))
                .card("Throughput", "operations per second"),
            plot(Axis::latency().linear(), measured(|step| step.cpu_us_per_operation))
                .card("CPU per operation", "level is ideal"),
            plot(Axis::percent(), measured(|step| step.busiest_thread_percent))
                .card("Busiest thread", "share of the server's CPU time"),
            plot(Axis::count(""), load.instructions.iter().map(speedup).collect())
                .card("Projected speedup", PROJECTION),
        ];
        html::cards(&mut out, &cards);
        if !load.steps.is_empty() {
            html::table(&mut out, &STEP_COLUMNS, step_rows(load));
        }
        if !load.instructions.is_empty() {
            html::paragraph(&mut out, PROJECTION);
            html::table(&mut out, &COUNT_COLUMNS, count_rows(load));
        }
    }
    html::foot(&mut out, &report.facts, peers);
    out
}
