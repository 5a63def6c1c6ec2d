//! Formats a report for a terminal. Names are clients' own text, and must not control it.

use std::fmt::Write as _;

use serde_json::Value;

use crate::report::printable;

#[derive(Clone, Copy)]
enum Unit {
    Cpu,
    Count,
    Bytes,
}

/// Each column's heading, field and unit, and whether it accrues over time.
const COLUMNS: [(&str, &str, Unit, bool); 7] = [
    ("CPU", "cpuSeconds", Unit::Cpu, true),
    ("REQUESTS", "requests", Unit::Count, true),
    ("RECEIVED", "receivedBytes", Unit::Bytes, true),
    ("SENT", "sentBytes", Unit::Bytes, true),
    ("WRITTEN", "writtenBytes", Unit::Bytes, true),
    ("WATCHES", "watches", Unit::Count, false),
    ("STORED", "storedBytes", Unit::Bytes, false),
];

/// One line of JSON in printable ASCII.
pub(super) fn json(report: &Value) -> String {
    let escape = |unit: u16| match u8::try_from(unit) {
        Ok(byte @ b' '..=b'~') => char::from(byte).to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    report.to_string().encode_utf16().map(escape).collect::<String>() + "\n"
}

fn number(value: f64) -> String {
    if value < 10.0 && value.fract() != 0.0 { format!("{value:.1}") } else { format!("{value:.0}") }
}

/// An amount, or with `seconds` its rate.
fn amount(value: f64, unit: Unit, seconds: Option<f64>) -> String {
    let value = value / seconds.unwrap_or(1.0);
    match unit {
        Unit::Cpu if seconds.is_some() => format!("{:.1}%", 100.0 * value),
        Unit::Cpu => format!("{value:.3} s"),
        Unit::Count => number(value),
        Unit::Bytes => {
            let power = ((value.max(1.0).log2() / 10.0) as usize).min(4);
            let scaled = value / 1024f64.powi(power as i32);
            format!("{} {}", number(scaled), ["B", "KiB", "MiB", "GiB", "TiB"][power])
        }
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// The report with rates, or with its totals.
pub(super) fn tables(report: &Value, is_total: bool) -> String {
    let figure = |value: &Value| value.as_f64().unwrap_or_default();
    let seconds = figure(&report["seconds"]);
    let period = (!is_total).then_some(seconds);
    let cpu = |value: &Value| amount(figure(value), Unit::Cpu, period);
    let process = cpu(&report["processCpuSeconds"]);
    let requests = cpu(&report["total"]["cpuSeconds"]);
    let mut text = if is_total {
        format!("In {seconds:.0} s since it started, the server used {process} of CPU time")
    } else {
        format!("Over {seconds:.0} s the server used {process} of one CPU")
    };
    let _infallible = writeln!(text, ", {requests} for its clients.");
    for table in items(&report["tables"]) {
        text += "\n";
        text += &self::table(table, period);
    }
    text
}

/// Names come last, so that long ones do not displace the figures.
fn table(table: &Value, period: Option<f64>) -> String {
    let rows = items(&table["rows"]);
    let has_stored = rows.iter().any(|row| row.get("storedBytes").is_some());
    let columns = &COLUMNS[..COLUMNS.len() - usize::from(!has_stored)];
    let labels: Vec<&str> = items(&table["by"]).iter().filter_map(Value::as_str).collect();
    let heading = |(name, _, unit, accrues): &(&str, &str, Unit, bool)| match (unit, period) {
        (Unit::Count | Unit::Bytes, Some(_)) if *accrues => format!("{name}/s"),
        _ => (*name).to_owned(),
    };
    let headings = labels.iter().map(|label| printable(&label.to_uppercase()));
    let mut lines: Vec<Vec<String>> = vec![columns.iter().map(heading).chain(headings).collect()];
    for row in rows {
        let figure = |(_, field, unit, accrues): &(&str, &str, Unit, bool)| {
            amount(row[field].as_f64().unwrap_or_default(), *unit, period.filter(|_| *accrues))
        };
        let name = |label: &&str| match row[label].as_str().unwrap_or_default() {
            "" => "-".to_owned(),
            name => printable(name),
        };
        lines.push(columns.iter().map(figure).chain(labels.iter().map(name)).collect());
    }
    let width = |at: usize| lines.iter().map(|line| line[at].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..lines[0].len()).map(width).collect();
    let mut text = String::new();
    for line in &lines {
        let pad = |(at, (cell, width)): (usize, (&String, &usize))| {
            if at < columns.len() {
                format!("{cell:>width$}", width = 8.max(*width))
            } else {
                format!("{cell:width$}")
            }
        };
        text +=
            line.iter().zip(&widths).enumerate().map(pad).collect::<Vec<_>>().join("  ").trim_end();
        text += "\n";
    }
    if let Some(omitted @ 1..) = table["omittedRows"].as_u64() {
        let _infallible = writeln!(text, "and {omitted} more; raise --limit to see them");
    }
    text
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_table_shows_rates_or_totals() {
        let row = json!({"user": "a", "agent": "", "cpuSeconds": 0.5, "requests": 3,
            "receivedBytes": 0, "sentBytes": 6144, "writtenBytes": 100, "watches": 4});
        let report = json!({"by": ["user", "agent"], "rows": [row], "omittedRows": 2});
        assert_eq!(
            table(&report, Some(2.0)).lines().collect::<Vec<_>>(),
            [
                "     CPU  REQUESTS/s  RECEIVED/s    SENT/s  WRITTEN/s   WATCHES  USER  AGENT",
                "   25.0%         1.5         0 B     3 KiB       50 B         4  a     -",
                "and 2 more; raise --limit to see them",
            ]
        );
        assert!(table(&report, None).contains(" 0.500 s         3       0 B     6 KiB"));
    }

    #[test]
    fn names_cannot_control_the_terminal() {
        let name = "a\x1b[2J\n\u{9b}\u{202e}\x7f\"é😀";
        assert_eq!(printable(name), "a\\u{1b}[2J\\n\\u{9b}\\u{202e}\\u{7f}\"é😀");
        let line = json(&json!(name));
        assert!(line.trim_end().bytes().all(|byte| (b' '..=b'~').contains(&byte)), "{line}");
        assert_eq!(serde_json::from_str::<Value>(&line).unwrap(), name);
    }
}
