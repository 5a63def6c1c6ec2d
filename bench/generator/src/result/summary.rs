//! The result of a run in words, for a terminal.

use super::saved::Details;
use std::fmt::Write;

use super::figures::{Figures, Parameters};

/// The summary with the server's cost, each endpoint and all warnings.
pub fn summary(figures: &Figures, details: &Details) -> String {
    let Details { costs, warnings, settings, by_endpoint, .. } = details;
    let mut out = String::new();
    let requested = figures.parameters();
    let operation = if requested.watchers.is_some() { "events" } else { "operations" };
    let _ = writeln!(
        out,
        "{}: {} {operation} in {:.2} s, {} a second",
        requested.workload,
        grouped(figures.operations as f64, 0),
        figures.window_seconds,
        grouped(figures.operations_per_second, 0),
    );
    let _ = writeln!(out, "  load     {}", load(requested));
    if !settings.is_empty() {
        let settings: Vec<_> =
            settings.iter().map(|(name, value)| format!("{name} {value}")).collect();
        let _ = writeln!(out, "  with     {}", settings.join(", "));
    }
    let late = figures.operations as f64 - figures.operations_per_second * figures.window_seconds;
    if requested.rate.is_some() && late > figures.operations as f64 / 20.0 {
        let late = grouped(late, 0);
        let _ = writeln!(out, "  late     {late} completed after the window; the rate omits them");
    }
    let latency = &figures.latency;
    if figures.operations > 0 {
        let _ = writeln!(
            out,
            "  latency  p50 {}  p90 {}  p99 {}  p99.9 {}  max {}  (mean {}, deviation {})",
            microseconds(latency.p50_us),
            microseconds(latency.p90_us),
            microseconds(latency.p99_us),
            microseconds(latency.p999_us),
            microseconds(latency.max_us),
            microseconds(latency.mean_us),
            microseconds(latency.deviation_us),
        );
    }
    for line in by_endpoint.lines() {
        let _ = writeln!(out, "  endpoint {line}");
    }
    // A single request kind has the latencies above, unless those are of events.
    let has_own_latency = figures.parts.len() > 1 || requested.watchers.is_some();
    for (name, part) in figures.parts.iter().filter(|_| has_own_latency) {
        let _ = writeln!(
            out,
            "  {name:<11} {} requests, p50 {}  p99 {}  max {}",
            grouped(part.requests as f64, 0),
            microseconds(part.latency.p50_us),
            microseconds(part.latency.p99_us),
            microseconds(part.latency.max_us),
        );
    }
    let _ = writeln!(
        out,
        "  loader   {} us of processor time per operation",
        grouped(figures.loader_cpu_us_per_operation, 1)
    );
    if let Some(server) = costs.server.as_ref().filter(|_| figures.operations > 0) {
        let _ = writeln!(
            out,
            "  server   {} us of processor time per operation, {} MiB resident, from {}",
            grouped(server.cpu_us_per_operation, 1),
            grouped(server.resident_bytes / f64::from(1 << 20), 0),
            server.source
        );
    }
    if let Some(reason) = &costs.server_unknown {
        let _ = writeln!(out, "  server   cost unknown: {reason}");
    }
    if figures.puts > 0 {
        let _ = writeln!(out, "  puts     {}", grouped(figures.puts as f64, 0));
    }
    if figures.conflicts > 0 {
        let _ = writeln!(out, "  conflicts {} (repeated)", grouped(figures.conflicts as f64, 0));
    }
    for (kind, count) in &figures.errors {
        let _ = writeln!(out, "  error    {} x {kind}", grouped(*count as f64, 0));
    }
    for warning in warnings {
        let _ = writeln!(out, "  warning  {warning}");
    }
    out
}

/// Text from a server or a file with its control characters replaced, for a terminal.
pub fn printable(text: &str) -> String {
    text.replace(char::is_control, "\u{fffd}")
}

fn load(requested: &Parameters) -> String {
    let mut text = format!(
        "{} clients, {} connections, {} threads, {} keys, values of {} B",
        requested.clients,
        requested.connections,
        requested.threads,
        requested.key_space,
        requested.value_size_bytes
    );
    if let Some(watchers) = requested.watchers {
        let _ = write!(text, ", {watchers} watchers");
    }
    if let Some(limit) = requested.list_limit {
        let _ = write!(text, ", lists of at most {limit} keys");
    }
    match requested.rate {
        Some(rate) => {
            let _ = write!(
                text,
                ", {} a second offered (latency from the intended time)",
                grouped(rate, 0)
            );
        }
        None => text.push_str(", closed loop"),
    }
    text
}

/// A time in the unit that suits it.
#[must_use]
pub fn microseconds(value: f64) -> String {
    if value < 1000.0 {
        format!("{value:.0} us")
    } else if value < 1e6 {
        format!("{:.2} ms", value / 1000.0)
    } else {
        format!("{:.2} s", value / 1e6)
    }
}

/// A number with commas between thousands.
#[must_use]
pub fn grouped(value: f64, decimals: usize) -> String {
    let plain = format!("{:.decimals$}", value.abs());
    let (whole, fraction) = plain.split_at(plain.find('.').unwrap_or(plain.len()));
    let mut out = String::new();
    for (position, digit) in whole.chars().enumerate() {
        if position > 0 && (whole.len() - position) % 3 == 0 {
            out.push(',');
        }
        out.push(digit);
    }
    let sign = if value < 0.0 { "-" } else { "" };
    format!("{sign}{out}{fraction}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_for_people() {
        for (value, decimals, expected) in [
            (0.0, 0, "0"),
            (999.0, 0, "999"),
            (1000.0, 0, "1,000"),
            (1_234_567.891, 1, "1,234,567.9"),
            (-12_345.0, 0, "-12,345"),
        ] {
            assert_eq!(grouped(value, decimals), expected);
        }
        for (value, expected) in [(850.4, "850 us"), (1500.0, "1.50 ms"), (2_500_000.0, "2.50 s")] {
            assert_eq!(microseconds(value), expected);
        }
    }
}
