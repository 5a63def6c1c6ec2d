//! The figures of `mainstay-bench catchup` as text for the terminal and as one self-contained page.

use serde::Serialize;

use super::measure::{Outcome, PhaseLatency};
use crate::report::html::{self, Card, Cell};
use crate::report::members::{self, Members};
use crate::report::plot::{Axis, Plot, Series};
use mainstay_generator::conditions::Record;
use mainstay_generator::result::summary::grouped;
use mainstay_generator::result::unit::Unit;
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::servers::peer::PeerInfo;

/// The parameters and results of the command.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Report {
    /// The machine.
    pub facts: MachineInfo,
    /// The servers under test.
    pub peers: Vec<PeerInfo>,
    /// Members before one was added.
    pub members: usize,
    /// Keys that the clusters were filled with.
    pub keys: u64,
    /// Bytes of each value.
    pub value_size_bytes: usize,
    /// Writes per second that were offered.
    pub rate: f64,
    /// One for each peer.
    pub outcomes: Vec<Outcome>,
}

/// A line of the table.
type Row = (&'static str, fn(&Outcome) -> String);

const ROWS: [Row; 12] = [
    ("Bytes of keys and values", |outcome| Unit::Bytes.format(outcome.live_bytes)),
    ("Caught up after", |outcome| format!("{:.1} s", outcome.caught_up_seconds)),
    ("… bytes per second", |outcome| {
        Unit::Bytes.format(outcome.live_bytes / outcome.caught_up_seconds.max(1e-9))
    }),
    ("Sent to storage by the new member", |outcome| Unit::Bytes.format(outcome.written_bytes)),
    ("Latency p50 before", |outcome| p50(&outcome.latencies()[0])),
    ("… meanwhile", |outcome| p50(&outcome.latencies()[1])),
    ("Latency p99 before", |outcome| p99(&outcome.latencies()[0])),
    ("… meanwhile", |outcome| p99(&outcome.latencies()[1])),
    ("… after", |outcome| p99(&outcome.latencies()[2])),
    ("Latency max before", |outcome| max(&outcome.latencies()[0])),
    ("… meanwhile", |outcome| max(&outcome.latencies()[1])),
    ("Failed or unsent writes", |outcome| grouped(outcome.failed as f64, 0)),
];

fn p50(phase: &PhaseLatency) -> String {
    Unit::Microseconds.format(phase.latency.p50_us)
}

fn p99(phase: &PhaseLatency) -> String {
    Unit::Microseconds.format(phase.latency.p99_us)
}

fn max(phase: &PhaseLatency) -> String {
    Unit::Microseconds.format(phase.latency.max_us)
}

fn title(report: &Report) -> String {
    format!(
        "One more for {} with {} keys of {} bytes",
        report.members,
        grouped(report.keys as f64, 0),
        report.value_size_bytes
    )
}

/// `flushes` are those of each server's new member, if its disk counts them.
fn rows(
    report: &Report,
    flushes: &[Option<u64>],
    record: Option<&Record>,
) -> impl Iterator<Item = Vec<Cell>> {
    let outcomes = || report.outcomes.iter();
    let mut rows: Vec<_> =
        ROWS.iter().map(|(title, read)| html::row(title, outcomes().map(read))).collect();
    if flushes.iter().any(Option::is_some) {
        let counts = flushes.iter().flatten().map(|count| grouped(*count as f64, 0));
        rows.push(html::row("Flushes of the new member", counts));
    }
    if let Some(Record { floor, .. }) = record {
        for (phase, title) in
            ["p50 as a multiple of the floor, before", "… meanwhile"].iter().enumerate()
        {
            let p50s = outcomes().map(|outcome| outcome.latencies()[phase].latency.p50_us);
            rows.push(html::row(title, p50s.map(|p50_us| floor.multiple(p50_us, true))));
        }
    }
    rows.into_iter()
}

/// The table for a terminal.
pub(super) fn text(
    report: &Report,
    clusters: &[Members],
    flushes: &[Option<u64>],
    record: Option<&Record>,
) -> String {
    let mut lines = vec![title(report)];
    lines.extend(html::text_table(
        &html::server_columns(&report.peers),
        rows(report, flushes, record),
    ));
    lines.extend(
        members::lines(&report.peers, clusters).map(|(name, line)| format!("{name} at {line}")),
    );
    lines.extend(html::text_alarms(&members::warnings(&report.peers, clusters)));
    lines.extend(record.iter().flat_map(|record| record.lines()));
    lines.join("\n") + "\n"
}

pub(super) fn page(
    report: &Report,
    clusters: &[Members],
    flushes: &[Option<u64>],
    record: Option<&Record>,
) -> String {
    let mut out = html::head("When a member joins", &report.facts, &report.peers);
    html::conditions(&mut out, record);
    html::alarms(&mut out, &members::warnings(&report.peers, clusters));
    html::heading(&mut out, &title(report));
    let method = format!(
        "{} writes a second are offered all the time, in turn on the first members; latency counts \
         from the time at which each should have been sent. The new member has caught up when it \
         has what the leader had a moment before.",
        grouped(report.rate, 0)
    );
    html::paragraph(&mut out, &method);
    html::cards(&mut out, &[chart(&report.outcomes)]);
    html::table(&mut out, &html::server_columns(&report.peers), rows(report, flushes, record));
    html::definitions(&mut out, members::lines(&report.peers, clusters));
    html::foot(&mut out, &report.facts, &report.peers);
    out
}

/// p99 over time, one line for each server, and when each caught up.
fn chart(outcomes: &[Outcome]) -> Card {
    let mut plot = Plot::new(Axis::count("seconds"), Axis::latency(), Vec::new());
    for (colour, outcome) in outcomes.iter().enumerate() {
        let points = outcome.points.iter().map(|point| (point.seconds, point.p99_ms * 1e3));
        plot.series.push(Series::new(&outcome.peer, colour, points.collect()));
        let labels = ["added", "caught up"].map(|event| format!("{} {event}", outcome.peer));
        plot.marks.extend(outcome.marks.into_iter().zip(labels));
    }
    plot.card("Latency p99, second by second", "lower is better")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catchup::measure::Point;
    use mainstay_generator::result::figures::Latencies;

    fn example() -> Report {
        let phase = |p99_us| PhaseLatency {
            operations: 1000,
            latency: Latencies {
                p50_us: 400.0,
                p99_us,
                max_us: p99_us * 2.0,
                ..Latencies::default()
            },
        };
        let point = |second: u32| Point { seconds: f64::from(second), p99_ms: f64::from(second) };
        Report {
            facts: MachineInfo::default(),
            peers: vec![PeerInfo {
                name: "new <1>".to_owned(),
                version: "1.0".to_owned(),
                command: "new".to_owned(),
            }],
            members: 3,
            keys: 1_000_000,
            value_size_bytes: 1024,
            rate: 1000.0,
            outcomes: vec![Outcome {
                peer: "new <1>".to_owned(),
                live_bytes: 1024.0 * 1024.0 * 1024.0,
                caught_up_seconds: 8.0,
                written_bytes: 2e9,
                felt: [phase(1500.0), phase(30_000.0), phase(1600.0)],
                failed: 0,
                points: (1..=30).map(point).collect(),
                marks: [10.0, 18.0],
            }],
        }
    }

    #[test]
    fn text_contains_every_figure() {
        let text = text(&example(), &[], &[], None);
        for part in
            ["One more for 3 with 1,000,000 keys", "8.0 s", "128.0 MiB", "1.50 ms", "30.00 ms"]
        {
            assert!(text.contains(part), "{part} is missing in\n{text}");
        }
    }

    #[test]
    fn page_is_complete_and_escaped() {
        let page = page(&example(), &[], &[], None);
        assert!(page.ends_with("</main></body></html>\n"));
        assert!(page.contains("new &lt;1&gt;") && !page.contains("new <1>"));
        assert!(page.contains("<polyline") && page.contains("new &lt;1&gt; caught up"));
        assert!(!page.contains("http") && !page.contains("NaN") && !page.contains("inf"));
    }
}
