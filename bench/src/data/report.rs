//! The figures of `mainstay-bench data` as text for the terminal and as one self-contained page.

use serde::Serialize;

use super::measure::{Filled, Rewritten};
use crate::report::html::{self, Card, Cell};
use crate::report::plot::{Axis, Plot, Series};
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
    /// Keys of the filled servers.
    pub keys: u64,
    /// Bytes of each value.
    pub value_size_bytes: usize,
    /// Keys that were rewritten, and by how many clients.
    pub rewrite_keys: u64,
    /// See `rewrite_keys`.
    pub rewrite_clients: usize,
    /// One for each peer.
    pub filled: Vec<Filled>,
    /// One for each peer; empty when nothing was rewritten.
    pub rewritten: Vec<Rewritten>,
}

/// A line of the table.
type Row<T> = (&'static str, fn(&T) -> String);

const ROWS: [Row<Filled>; 13] = [
    ("Bytes of keys and values", |filled| bytes(filled.live_bytes)),
    ("Time to write them", |filled| format!("{:.1} s", filled.fill_seconds)),
    ("CPU per key written", |filled| Unit::Microseconds.format(filled.cpu_us_per_key)),
    ("Sent to storage per key", |filled| bytes(filled.written_bytes_per_key)),
    ("Memory, largest while writing", |filled| bytes(filled.peak_bytes)),
    ("Memory, settled", |filled| bytes(filled.settled.resident_bytes)),
    ("… as a multiple of the bytes", |filled| {
        format!("{:.2}", filled.settled.resident_bytes / filled.live_bytes.max(1.0))
    }),
    ("Disk, settled", |filled| bytes(filled.settled.disk_bytes)),
    ("Restart after a stop", |filled| Unit::Milliseconds.format(filled.after_stop.ready_ms)),
    ("… processor time of it", |filled| Unit::Milliseconds.format(filled.after_stop.cpu_ms)),
    ("… memory after it", |filled| bytes(filled.after_stop.moment.resident_bytes)),
    ("Restart after a kill", |filled| Unit::Milliseconds.format(filled.after_kill.ready_ms)),
    ("… memory after it", |filled| bytes(filled.after_kill.moment.resident_bytes)),
];

const REWRITTEN_ROWS: [Row<Rewritten>; 6] = [
    ("Writes", |rewritten| grouped(rewritten.operations, 0)),
    ("Writes per second, at the end", |rewritten| {
        Unit::PerSecond.format(rewritten.points.last().map_or(0.0, |point| point.rate))
    }),
    ("Memory after a tenth of the time", |rewritten| bytes(resident(rewritten, 0.1))),
    ("Memory after half of it", |rewritten| bytes(resident(rewritten, 0.5))),
    ("Memory at the end", |rewritten| bytes(resident(rewritten, 1.0))),
    ("Disk at the end", |rewritten| bytes(rewritten.disk_bytes)),
];

fn bytes(value: f64) -> String {
    Unit::Bytes.format(value)
}

/// Memory when this part of the time (0 to 1) had passed.
fn resident(rewritten: &Rewritten, part: f64) -> f64 {
    let Some(last) = rewritten.points.last() else { return 0.0 };
    let until = last.seconds * part;
    let point = rewritten.points.iter().find(|point| point.seconds >= until).unwrap_or(last);
    point.resident_bytes
}

fn rows<T>(rows: &[Row<T>], servers: &[T]) -> impl Iterator<Item = Vec<Cell>> {
    rows.iter().map(move |(title, read)| html::row(title, servers.iter().map(read)))
}

/// The table for a terminal.
#[must_use]
pub(crate) fn text(report: &Report) -> String {
    let columns = html::server_columns(&report.peers);
    let mut lines = vec![filled_title(report)];
    lines.extend(html::text_table(&columns, rows(&ROWS, &report.filled)));
    if !report.rewritten.is_empty() {
        lines.push(rewritten_title(report));
        lines.extend(html::text_table(&columns, rows(&REWRITTEN_ROWS, &report.rewritten)));
    }
    lines.join("\n") + "\n"
}

fn filled_title(report: &Report) -> String {
    let keys = grouped(report.keys as f64, 0);
    format!("{keys} keys of {} bytes", report.value_size_bytes)
}

fn rewritten_title(report: &Report) -> String {
    let keys = grouped(report.rewrite_keys as f64, 0);
    format!("{keys} keys, rewritten by {} clients", report.rewrite_clients)
}

pub(super) fn page(report: &Report, warnings: &[String]) -> String {
    let mut out = html::head("Servers with data, side by side", &report.facts, &report.peers);
    html::alarms(&mut out, warnings);
    let columns = html::server_columns(&report.peers);
    html::heading(&mut out, &filled_title(report));
    html::table(&mut out, &columns, rows(&ROWS, &report.filled));
    if !report.rewritten.is_empty() {
        html::heading(&mut out, &rewritten_title(report));
        html::cards(&mut out, &[memory_chart(&report.rewritten)]);
        html::table(&mut out, &columns, rows(&REWRITTEN_ROWS, &report.rewritten));
    }
    html::foot(&mut out, &report.facts, &report.peers);
    out
}

/// Memory over time, one line per peer. The axis starts at zero, so that growth is not exaggerated.
fn memory_chart(rewritten: &[Rewritten]) -> Card {
    let series = rewritten.iter().enumerate().map(|(colour, server)| {
        let points = server.points.iter().map(|point| (point.seconds, point.resident_bytes));
        Series::new(&server.peer, colour, points.collect())
    });
    Plot::new(Axis::count("seconds"), Axis::bytes(), series.collect())
        .card("Memory while they are rewritten", "resident, over time; level is better")
}

#[cfg(test)]
mod tests {
    use super::super::measure::{Moment, Point, Restart};
    use super::*;

    fn example() -> Report {
        let moment = Moment { resident_bytes: 700e6, disk_bytes: 600e6 };
        let restart = Restart { ready_ms: 800.0, cpu_ms: 900.0, moment };
        let point = |second: u32| Point {
            seconds: f64::from(second),
            resident_bytes: 50e6 + f64::from(second) * 1e6,
            rate: 1000.0,
        };
        Report {
            facts: MachineInfo { processor: "A & B".to_owned(), ..MachineInfo::default() },
            peers: vec![PeerInfo {
                name: "new <1>".to_owned(),
                version: "1.0".to_owned(),
                command: "new".to_owned(),
            }],
            keys: 1_000_000,
            value_size_bytes: 512,
            rewrite_keys: 10_000,
            rewrite_clients: 64,
            filled: vec![Filled {
                peer: "new <1>".to_owned(),
                live_bytes: 500e6,
                fill_seconds: 10.0,
                cpu_us_per_key: 12.0,
                written_bytes_per_key: 1000.0,
                peak_bytes: 800e6,
                settled: moment,
                after_stop: restart,
                after_kill: restart,
            }],
            rewritten: vec![Rewritten {
                peer: "new <1>".to_owned(),
                operations: 10_000.0,
                disk_bytes: 1e9,
                points: (1..=10).map(point).collect(),
            }],
        }
    }

    #[test]
    fn table_contains_every_figure() {
        let text = text(&example());
        for part in ["1,000,000 keys of 512 bytes", "new <1>", "1.40", "800 ms", "48.6 MiB"] {
            assert!(text.contains(part), "{part} is missing in\n{text}");
        }
        assert_eq!(text.lines().count(), 2 + ROWS.len() + 2 + REWRITTEN_ROWS.len());
    }

    #[test]
    fn page_is_complete_and_escaped() {
        let page = page(&example(), &[]);
        assert!(page.ends_with("</main></body></html>\n"));
        assert!(page.contains("new &lt;1&gt;") && !page.contains("new <1>"));
        assert!(page.contains("A &amp; B") && page.contains("<polyline"));
        assert!(!page.contains("http"), "it needs nothing from elsewhere");
    }

    #[test]
    fn memory_is_read_at_a_part_of_the_time() {
        let example = example();
        assert_eq!(resident(&example.rewritten[0], 0.1), 51e6);
        assert_eq!(resident(&example.rewritten[0], 0.5), 55e6);
        assert_eq!(resident(&example.rewritten[0], 1.0), 60e6);
    }
}
