//! Metrics of webhook calls, with kube-apiserver's names. A call costs far more than a lock, so all
//! cores share one table.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use super::hook::{Hook, Kind};

/// The upper bounds of the histogram's buckets.
const BUCKETS_MS: [u32; 8] = [5, 25, 100, 500, 1000, 2500, 10_000, 25_000];
/// The most series that are kept. Further ones are not counted.
const SERIES: usize = 1024;
/// The code recorded for a failed call.
const CALL_FAILED: u16 = 503;

/// The outcome of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Allowed,
    Rejected(u16),
    Failed,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Series {
    name: String,
    kind: &'static str,
    operation: &'static str,
    rejected: bool,
}

#[derive(Debug, Default)]
struct Counts {
    buckets: [u64; BUCKETS_MS.len()],
    count: u64,
    sum_us: u64,
    /// By status code.
    codes: BTreeMap<u16, u64>,
    /// The rejections that were failed calls.
    failed: u64,
    failed_open: u64,
}

static TABLE: Mutex<BTreeMap<Series, Counts>> = Mutex::new(BTreeMap::new());

pub(super) fn record(hook: &Hook, kind: Kind, operation: &'static str, end: Outcome, took_us: u64) {
    let fails_open = end == Outcome::Failed && hook.fails_open;
    let series = Series {
        name: hook.name.clone(),
        kind: if kind == Kind::Mutating { "admit" } else { "validating" },
        operation,
        rejected: end != Outcome::Allowed && !fails_open,
    };
    let mut table = TABLE.lock().unwrap_or_else(PoisonError::into_inner);
    if table.len() >= SERIES && !table.contains_key(&series) {
        return;
    }
    let counts = table.entry(series).or_default();
    if let Some(bucket) = BUCKETS_MS.iter().position(|end| took_us <= u64::from(*end) * 1000) {
        counts.buckets[bucket] += 1;
    }
    counts.count += 1;
    counts.sum_us += took_us;
    let code = match end {
        Outcome::Allowed => 200,
        Outcome::Rejected(code) => code.min(600),
        Outcome::Failed => CALL_FAILED,
    };
    *counts.codes.entry(code).or_default() += 1;
    counts.failed += u64::from(end == Outcome::Failed && !fails_open);
    counts.failed_open += u64::from(fails_open);
}

/// Appends these metrics to the page.
pub fn render(page: &mut String) {
    let table = TABLE.lock().unwrap_or_else(PoisonError::into_inner);
    if !table.is_empty() {
        render_table(&table, page);
    }
}

fn render_table(table: &BTreeMap<Series, Counts>, page: &mut String) {
    const PREFIX: &str = "apiserver_admission_webhook";
    let mut line = |text: String| {
        page.push_str(&text);
        page.push('\n');
    };
    let about = |name: &str, kind: &str, help: &str| {
        format!("# HELP {PREFIX}_{name} {help}\n# TYPE {PREFIX}_{name} {kind}")
    };
    let of = |series: &Series| {
        let Series { name, kind, operation, .. } = series;
        format!("name=\"{name}\",operation=\"{operation}\",type=\"{kind}\"")
    };
    line(about("admission_duration_seconds", "histogram", "Seconds that webhooks took."));
    for (series, counts) in table {
        let labels = format!("{},rejected=\"{}\"", of(series), series.rejected);
        let name = format!("{PREFIX}_admission_duration_seconds");
        let mut below = 0;
        for (end_ms, count) in BUCKETS_MS.iter().zip(counts.buckets) {
            below += count;
            let end = f64::from(*end_ms) / 1000.0;
            line(format!("{name}_bucket{{{labels},le=\"{end}\"}} {below}"));
        }
        let (count, sum) = (counts.count, counts.sum_us as f64 / 1e6);
        line(format!("{name}_bucket{{{labels},le=\"+Inf\"}} {count}"));
        line(format!("{name}_sum{{{labels}}} {sum}\n{name}_count{{{labels}}} {count}"));
    }
    line(about("request_total", "counter", "Webhook calls, by outcome."));
    for (series, counts) in table {
        for (code, count) in &counts.codes {
            let (labels, rejected) = (of(series), series.rejected);
            line(format!(
                "{PREFIX}_request_total{{code=\"{code}\",{labels},rejected=\"{rejected}\"}} {count}"
            ));
        }
    }
    line(about(
        "rejection_count",
        "counter",
        "Requests that webhooks refused, or that failed with them.",
    ));
    for (series, counts) in table.iter().filter(|(series, _)| series.rejected) {
        for (code, count) in &counts.codes {
            // A webhook's own 503 is counted with the failed calls; it is rare.
            let has_failed = *code == CALL_FAILED && counts.failed > 0;
            let error = if has_failed { "calling_webhook_error" } else { "no_error" };
            let labels = of(series);
            line(format!(
                "{PREFIX}_rejection_count{{error_type=\"{error}\",{labels},rejection_code=\"{code}\"}} {count}"
            ));
        }
    }
    line(about(
        "fail_open_count",
        "counter",
        "Requests that went on without a webhook that failed.",
    ));
    for (series, counts) in table.iter().filter(|(_, counts)| counts.failed_open > 0) {
        let (name, kind, count) = (&series.name, series.kind, counts.failed_open);
        line(format!("{PREFIX}_fail_open_count{{name=\"{name}\",type=\"{kind}\"}} {count}"));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn calls_are_counted() {
        let hook = json!({"name": "counted.example.com", "failurePolicy": "Ignore"});
        let configuration = into_object(json!({"metadata": {"name": "c"}, "webhooks": [hook]}));
        let hook = &Hook::read_all(&configuration)[0];
        record(hook, Kind::Mutating, "CREATE", Outcome::Allowed, 7000);
        record(hook, Kind::Mutating, "CREATE", Outcome::Rejected(403), 1);
        record(hook, Kind::Mutating, "CREATE", Outcome::Failed, 1);
        let mut page = String::new();
        render(&mut page);
        let labels = "name=\"counted.example.com\",operation=\"CREATE\",type=\"admit\"";
        for expected in [
            format!(
                "admission_duration_seconds_bucket{{{labels},rejected=\"false\",le=\"0.005\"}} 1"
            ),
            format!(
                "admission_duration_seconds_bucket{{{labels},rejected=\"false\",le=\"0.025\"}} 2"
            ),
            format!("request_total{{code=\"403\",{labels},rejected=\"true\"}} 1"),
            format!("rejection_count{{error_type=\"no_error\",{labels},rejection_code=\"403\"}} 1"),
            "fail_open_count{name=\"counted.example.com\",type=\"admit\"} 1".to_owned(),
        ] {
            assert!(page.contains(&format!("apiserver_admission_webhook_{expected}\n")), "{page}");
        }
    }
}
