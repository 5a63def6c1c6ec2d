//! The gaps of `mainstay-bench failover` as text for the terminal and as one self-contained page.

use serde::Serialize;

use super::measure::{Kill, Outcome};
use crate::cli::failover::Victim;
use crate::report::html::{self, Cell};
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
    /// Members of each cluster.
    pub members: usize,
    /// How often a write was tried.
    pub every_ms: f64,
    /// One for each peer.
    pub outcomes: Vec<Outcome>,
}

/// A line of the table.
type Row = (&'static str, fn(&Outcome) -> String);

/// How many of the first rows are about the gap at the kill.
const GAP_ROWS: usize = 4;
const ROWS: [Row; 8] = [
    ("Without an answered write, p50", |outcome| ms(at(outcome, |kill| kill.gap_ms, 50.0))),
    ("… p99", |outcome| ms(at(outcome, |kill| kill.gap_ms, 99.0))),
    ("… shortest", |outcome| ms(at(outcome, |kill| kill.gap_ms, 0.0))),
    ("… longest", |outcome| ms(at(outcome, |kill| kill.gap_ms, 100.0))),
    ("Kill to first answer, p50", |outcome| ms(at(outcome, |kill| kill.first_answer_ms, 50.0))),
    ("Failed writes per kill, p50", |outcome| {
        grouped(at(outcome, |kill| kill.failed as f64, 50.0), 0)
    }),
    ("Restart of the killed one, p50", |outcome| ms(at(outcome, |kill| kill.back_ms, 50.0))),
    ("A write when nothing is wrong, p50", |outcome| ms(outcome.undisturbed_ms)),
];

fn ms(value: f64) -> String {
    Unit::Milliseconds.format(value)
}

/// The value that this percentage of the kills did not exceed.
fn at(outcome: &Outcome, read: fn(&Kill) -> f64, percentile: f64) -> f64 {
    let mut values: Vec<f64> = outcome.kills.iter().map(read).collect();
    values.sort_by(f64::total_cmp);
    let rank = (values.len() as f64 * percentile / 100.0).ceil() as usize;
    values.get(rank.saturating_sub(1)).copied().unwrap_or_default()
}

fn victim_name(victim: Victim) -> &'static str {
    match victim {
        Victim::Leader => "the leader",
        Victim::Follower => "a follower",
    }
}

fn title(report: &Report, victim: Victim) -> String {
    let kills = report.outcomes.first().map_or(0, |outcome| outcome.kills.len());
    format!("{kills} kills of {} of {}", victim_name(victim), report.members)
}

fn rows(
    report: &Report,
    clusters: &[Members],
    record: Option<&Record>,
) -> impl Iterator<Item = Vec<Cell>> {
    let outcomes = || report.outcomes.iter();
    let multiples = record.map(|Record { floor, .. }| {
        let multiples =
            outcomes().map(|outcome| floor.multiple(outcome.undisturbed_ms * 1e3, true));
        html::row("… as a multiple of the floor", multiples)
    });
    let mut rows: Vec<_> =
        ROWS.iter().map(|(title, read)| html::row(title, outcomes().map(read))).collect();
    if !clusters.is_empty() {
        let longest = |one: &Members| ms(one.return_gaps_ms.iter().copied().fold(0.0, f64::max));
        rows.insert(
            GAP_ROWS,
            html::row("… longest at the member's return", clusters.iter().map(longest)),
        );
    }
    rows.into_iter().chain(multiples)
}

/// The table for a terminal.
pub(super) fn text(
    report: &Report,
    clusters: &[Members],
    victim: Victim,
    record: Option<&Record>,
) -> String {
    let mut lines = vec![title(report, victim)];
    lines.extend(html::text_table(
        &html::server_columns(&report.peers),
        rows(report, clusters, record),
    ));
    for outcome in &report.outcomes {
        for (kind, count) in &outcome.failures {
            lines.push(format!("{}: {} x {kind}", outcome.peer, grouped(*count as f64, 0)));
        }
    }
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
    victim: Victim,
    record: Option<&Record>,
) -> String {
    let headline = format!("When {} dies", victim_name(victim));
    let mut out = html::head(&headline, &report.facts, &report.peers);
    html::conditions(&mut out, record);
    html::alarms(&mut out, &members::warnings(&report.peers, clusters));
    html::heading(&mut out, &title(report, victim));
    let method = format!(
        "A write is tried every {} ms, in turn on all members that can be reached, whatever became \
         of those before. The member is ended by SIGKILL; the gap is the longest time between two \
         answered writes, from the last one before the kill on.",
        report.every_ms
    );
    html::paragraph(&mut out, &method);
    let gaps = |(colour, outcome): (usize, &Outcome)| {
        let kills = (1u32..).zip(&outcome.kills);
        let points = kills.map(|(number, kill)| (f64::from(number), kill.gap_ms * 1e3));
        Series::new(&outcome.peer, colour, points.collect()).scattered()
    };
    let series = report.outcomes.iter().enumerate().map(gaps).collect();
    let plot = Plot::new(Axis::count("kill"), Axis::latency().linear(), series);
    html::cards(&mut out, &[plot.card("Without an answered write", "lower is better")]);
    html::table(&mut out, &html::server_columns(&report.peers), rows(report, clusters, record));
    html::definitions(&mut out, members::lines(&report.peers, clusters));
    html::foot(&mut out, &report.facts, &report.peers);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    fn example() -> Report {
        let kill = |number: u32| Kill {
            gap_ms: 1000.0 + f64::from(number),
            first_answer_ms: 990.0,
            failed: 3,
            back_ms: 40.0,
        };
        let peer = |name: &str| PeerInfo {
            name: name.to_owned(),
            version: "1.0".to_owned(),
            command: name.to_owned(),
        };
        let outcome = |name: &str| Outcome {
            peer: name.to_owned(),
            kills: (1..=30).map(kill).collect(),
            undisturbed_ms: 1.5,
            failures: [("no answer".to_owned(), 90)].into(),
        };
        Report {
            facts: MachineInfo::default(),
            peers: vec![peer("old"), peer("new <1>")],
            members: 3,
            every_ms: 5.0,
            outcomes: vec![outcome("old"), outcome("new <1>")],
        }
    }

    #[test]
    fn percentiles_are_values_that_were_measured() {
        let report = example();
        for (percentile, expected) in
            [(0.0, 1001.0), (50.0, 1015.0), (99.0, 1030.0), (100.0, 1030.0)]
        {
            assert_eq!(at(&report.outcomes[0], |kill| kill.gap_ms, percentile), expected);
        }
    }

    #[test]
    fn text_contains_gaps_and_failures() {
        let text = text(&example(), &[], Victim::Leader, None);
        for part in ["30 kills of the leader of 3", "1.01 s", "1.5 ms", "old: 90 x no answer"] {
            assert!(text.contains(part), "{part} is missing in\n{text}");
        }
    }

    #[test]
    fn page_is_complete_and_escaped() {
        let page = page(&example(), &[], Victim::Leader, None);
        assert!(page.ends_with("</main></body></html>\n"));
        assert!(page.contains("new &lt;1&gt;") && !page.contains("new <1>"));
        assert_eq!(page.matches("<circle").count(), 60);
        assert!(!page.contains("http") && !page.contains("NaN"));
    }
}
