//! Runs of `etcd`, `kube` and `compare` side by side, as a page and for the terminal.

use super::html::{self, Cell};
use super::latency::{self, Subject};
use super::{differences, rates};
use crate::tail;
use mainstay_generator::conditions::{Record, floor};
use mainstay_generator::result::curve::curve;
use mainstay_generator::result::figures::Latencies;
use mainstay_generator::result::identity::distinct;
use mainstay_generator::result::identity::{self, Settings};
use mainstay_generator::result::saved::SavedRun;
use mainstay_generator::result::summary::{grouped, printable};
use mainstay_generator::result::unit::Unit;
use mainstay_generator::result::warnings::failure_warning;
use mainstay_generator::servers::peer::PeerInfo;

const COLUMNS: [&str; 11] = [
    "Run",
    "Throughput",
    "p50",
    "p50/floor",
    "p99",
    "p99.9",
    "max",
    "Failed",
    "Unsent",
    "Server CPU/op",
    "Server memory",
];

/// The labels in order of appearance, which gives their colours.
pub(crate) fn distinct_labels(runs: &[SavedRun]) -> Vec<&str> {
    distinct(runs.iter().map(|run| run.details.label.as_str()))
}

/// Names a run's load. Other parameters can differ between runs of one name.
pub(crate) fn load_title(run: &SavedRun) -> String {
    let parameters = &run.parameters;
    let pace = parameters
        .rate
        .map_or("closed loop".to_owned(), |rate| format!("{}/s offered", grouped(rate, 0)));
    let data = match parameters.value_size_bytes {
        0 => format!("{} objects", parameters.key_space),
        bytes => format!("{} keys of {bytes} B", parameters.key_space),
    };
    let delays = run.details.conditions.as_ref().and_then(Record::delays);
    let delays = delays.map(|delays| format!("; {delays}")).unwrap_or_default();
    format!("{}, {} clients, {pace}, {data}{delays}", parameters.workload, parameters.clients)
}

/// The conditions of each command that made these runs.
fn records(runs: &[SavedRun]) -> Vec<&Record> {
    distinct(runs.iter().filter_map(|run| run.details.conditions.as_ref()))
}

/// The runs whose parameters are all equal, under a title that tells them from the others.
pub(super) fn by_load(runs: &[SavedRun]) -> Vec<(String, Vec<&SavedRun>)> {
    grouped_by(runs.iter(), |run| {
        let phase = run.details.phase.as_ref().map(|phase| format!("{}, ", phase.name));
        (phase.unwrap_or_default() + &load_title(run), identity::of_run(run))
    })
}

/// Groups runs by a title and settings. Equal titles get the settings in which they differ.
pub(crate) fn grouped_by<'a>(
    runs: impl Iterator<Item = &'a SavedRun>,
    key: impl Fn(&SavedRun) -> (String, Settings),
) -> Vec<(String, Vec<&'a SavedRun>)> {
    let keyed: Vec<_> = runs.map(|run| (key(run), run)).collect();
    let keys = distinct(keyed.iter().map(|(key, _)| key));
    let group = |&key: &&(String, Settings)| {
        let (title, own) = key;
        let namesakes = keys.iter().filter(|(other, _)| other == title);
        let names = distinct(namesakes.flat_map(|(_, other)| identity::differing(own, other)));
        let value = |name: &&str| {
            format!("{name} {}", own.get(*name).map_or("default".to_owned(), ToString::to_string))
        };
        let title = match names.iter().map(value).collect::<Vec<_>>().join(", ") {
            values if values.is_empty() => title.clone(),
            values => format!("{title}; differs in {values}"),
        };
        (title, keyed.iter().filter(|(other, _)| other == key).map(|(_, run)| *run).collect())
    };
    keys.iter().map(group).collect()
}

const BREAKDOWN: [&str; 7] =
    ["Endpoint or request", "Completed", "Failed", "p50", "p99", "p99.9", "max"];

/// A row for each endpoint of a run, and for each kind of request that has its own latency.
fn breakdown(run: &SavedRun) -> Vec<Vec<Cell>> {
    let row =
        |name: &str, completed: u64, failed: Option<u64>, latency: Latencies| {
            let title = format!("{}, {name}", run.name());
            let mut cells = html::row(&title, [grouped(completed as f64, 0)]);
            cells.push(failed.map_or(Cell::plain("–"), |count| {
                Cell::bad_if(count > 0, grouped(count as f64, 0))
            }));
            cells.extend(latency.headline().map(|time| match completed {
                0 => Cell::plain("–"),
                _ => Cell::plain(Unit::Microseconds.format(time)),
            }));
            cells
        };
    let endpoints = run.details.by_endpoint.rows();
    let endpoints =
        endpoints.map(|(one, failed)| row(&one.endpoint, one.operations, failed, one.latency));
    let parts = run.parts.iter().filter(|(_, part)| part.latency != run.latency);
    endpoints
        .chain(parts.map(|(name, part)| row(name, part.requests, None, part.latency)))
        .collect()
}

/// The table of the endpoints and the kinds of requests of these runs, if they have any.
pub(crate) fn breakdown_table(out: &mut String, runs: &[&SavedRun]) {
    let mut rows = runs.iter().flat_map(|run| breakdown(run)).peekable();
    if rows.peek().is_some() {
        html::table(out, &BREAKDOWN, rows);
    }
}

/// The same table for a terminal.
pub(crate) fn breakdown_lines(runs: &[&SavedRun]) -> Vec<String> {
    html::text_table(&BREAKDOWN, runs.iter().flat_map(|run| breakdown(run)))
}

fn cells(run: &SavedRun) -> Vec<Cell> {
    let latency = &run.latency;
    let cost = run.details.costs.server.as_ref();
    let time = |value| (run.operations > 0).then(|| Unit::Microseconds.format(value));
    let known = |text: Option<String>| Cell::plain(text.unwrap_or_else(|| "–".to_owned()));
    let failures = |count: u64| Cell::bad_if(count > 0, grouped(count as f64, 0));
    vec![
        Cell::plain(&run.details.label),
        Cell::plain(Unit::PerSecond.format(run.operations_per_second)),
        known(time(latency.p50_us)),
        Cell::plain(floor::multiple(latency.p50_us, run.details.floor_us)),
        known(time(latency.p99_us)),
        known(time(latency.p999_us)),
        known(time(latency.max_us)),
        failures(run.failed()),
        failures(run.unsent),
        known(cost.and_then(|cost| time(cost.cpu_us_per_operation))),
        known(cost.map(|cost| Unit::Bytes.format(cost.resident_bytes))),
    ]
}

/// A run's warnings and its errors by kind.
pub(crate) fn warnings(run: &SavedRun) -> Vec<String> {
    let mut warnings = run.details.warnings.clone();
    // Files of older versions have no warnings.
    if warnings.is_empty() && run.failed() > 0 {
        warnings.push(failure_warning(run.operations, run.failed(), run.unsent));
    }
    let unfinished = run.details.unfinished.iter().filter_map(|reason| reason.lines().next());
    warnings.extend(unfinished.map(|reason| format!("its command did not finish: {reason}")));
    let errors =
        run.errors.iter().map(|(kind, count)| format!("{} x {kind}", grouped(*count as f64, 0)));
    warnings.into_iter().chain(errors).map(|text| format!("{}: {text}", run.name())).collect()
}

/// The tables for a terminal.
pub(super) fn text(runs: &[SavedRun]) -> String {
    let mut lines = Vec::new();
    for (title, runs) in by_load(runs) {
        lines.push(title);
        lines.extend(html::text_table(&COLUMNS, runs.iter().map(|run| cells(run))));
        lines.extend(breakdown_lines(&runs));
        lines.extend(
            runs.iter().flat_map(|run| warnings(run)).map(|text| format!("  warning: {text}")),
        );
    }
    lines.extend(differences::lines(runs));
    lines.extend(records(runs).into_iter().flat_map(Record::lines));
    lines.iter().map(|line| printable(line) + "\n").collect::<String>() + &rates::text(runs)
}

/// The page. `violations` are the thresholds that the runs missed.
pub(crate) fn page(runs: &[SavedRun], violations: &[String]) -> String {
    let labels = distinct_labels(runs);
    let machine_of = |label: &str| {
        runs.iter()
            .filter(|run| run.details.label == label)
            .find_map(|run| run.details.machine.as_ref())
    };
    let peer = |label: &&str| {
        let command = machine_of(label).map(|machine| machine.command.clone()).unwrap_or_default();
        let own = runs.iter().filter(|run| run.details.label == *label);
        let version =
            distinct(own.filter_map(|run| run.details.server_version.as_deref())).join(", ");
        PeerInfo { name: (*label).to_owned(), version, command }
    };
    let peers: Vec<_> = labels.iter().map(peer).collect();
    let machine = labels.iter().find_map(|label| machine_of(label)).cloned().unwrap_or_default();
    let mut out = html::head(&labels.join(" and "), &machine, &peers);
    records(runs).into_iter().for_each(|record| html::conditions(&mut out, Some(record)));
    html::alarms(&mut out, violations);
    tail::page::sections(&mut out, runs);
    differences::sections(&mut out, runs);
    rates::sections(&mut out, runs);
    for (title, runs) in by_load(runs) {
        if runs[0].details.phase.is_some() {
            continue;
        }
        html::heading(&mut out, &title);
        html::alarms(&mut out, &runs.iter().flat_map(|run| warnings(run)).collect::<Vec<_>>());
        html::table(&mut out, &COLUMNS, runs.iter().map(|run| cells(run)));
        breakdown_table(&mut out, &runs);
        for run in &runs {
            let Some(reason) = &run.details.costs.server_unknown else { continue };
            html::paragraph(
                &mut out,
                &format!("{}: the server's cost is unknown: {reason}", run.details.label),
            );
        }
        let mut subjects = Vec::new();
        let mut curves = Vec::new();
        for (colour, label) in labels.iter().enumerate() {
            let rounds: Vec<_> =
                runs.iter().copied().filter(|run| run.details.label == *label).collect();
            let Some(first) = rounds.first() else { continue };
            let subject = Subject::of_rounds(label, colour, &rounds);
            // Files of older versions have a curve, but no histogram.
            let points = if subject.histogram.0.is_empty() {
                first.curve.clone()
            } else {
                curve(&subject.histogram.0)
            };
            curves.push((colour, subject.name.clone(), points));
            subjects.push(subject);
        }
        let [over_time, throughput] = latency::timelines(&subjects, &[]);
        html::cards(
            &mut out,
            &[latency::histograms(&subjects), latency::curves(curves), over_time, throughput],
        );
    }
    html::foot(&mut out, &machine, if peers.len() > 1 { &peers } else { &[] });
    out
}
