//! Flow control metrics, under kube-apiserver's names.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use mainstay_fairness::queues::Refusal;

use super::counts::{FlowCounts, Histogram, LENGTHS, SEATS, SECONDS, WATCHERS};
use super::report::{LevelReport, Report};

const PREFIX: &str = "apiserver_flowcontrol";

struct Page(String);

impl Page {
    fn head(&mut self, name: &str, kind: &str, help: &str) {
        let page = &mut self.0;
        let _infallible =
            writeln!(page, "# HELP {PREFIX}_{name} {help}\n# TYPE {PREFIX}_{name} {kind}");
    }

    fn line(&mut self, name: &str, labels: &str, value: impl std::fmt::Display) {
        let _infallible = writeln!(self.0, "{PREFIX}_{name}{{{labels}}} {value}");
    }

    fn histogram<const N: usize>(
        &mut self,
        name: &str,
        labels: &str,
        ends: &[f64; N],
        histogram: &Histogram<N>,
    ) {
        if histogram.count == 0 {
            return;
        }
        let mut below = 0;
        for (end, count) in ends.iter().zip(histogram.buckets) {
            below += count;
            self.line(&format!("{name}_bucket"), &format!("{labels},le=\"{end}\""), below);
        }
        let count = histogram.count;
        self.line(&format!("{name}_bucket"), &format!("{labels},le=\"+Inf\""), count);
        self.line(&format!("{name}_sum"), labels, histogram.sum);
        self.line(&format!("{name}_count"), labels, count);
    }
}

/// A flow schema metric: name, type, help text and value.
type OfFlow = (&'static str, &'static str, &'static str, fn(&FlowCounts) -> u64);

const FLOWS: [OfFlow; 5] = [
    ("dispatched_requests_total", "counter", "Requests that ran.", |flow| flow.dispatched),
    ("current_inqueue_requests", "gauge", "Requests that wait in queues.", |flow| flow.waiting),
    ("current_inqueue_seats", "gauge", "Seats that waiting requests will take.", |flow| {
        flow.waiting_seats
    }),
    ("current_executing_requests", "gauge", "Requests that run.", |flow| flow.executing),
    ("current_executing_seats", "gauge", "Seats that are taken.", |flow| flow.executing_seats),
];

type OfLevel = (&'static str, &'static str, fn(&LevelReport) -> f64);

const LEVELS: [OfLevel; 10] = [
    ("nominal_limit_seats", "Seats by the configured shares.", |one| one.bounds.nominal.into()),
    ("lower_limit_seats", "Seats that are never lent.", |one| one.bounds.lower.into()),
    ("upper_limit_seats", "Seats with all that may be borrowed.", |one| one.bounds.upper.into()),
    ("current_limit_seats", "Seats now.", |one| one.limit.into()),
    ("demand_seats_high_watermark", "Peak seat demand in the last period.", |one| {
        one.loan.demand.observed.highest.into()
    }),
    ("demand_seats_average", "Average seat demand in the last period.", |one| {
        one.loan.demand.observed.average
    }),
    ("demand_seats_stdev", "Standard deviation of seat demand in the last period.", |one| {
        one.loan.demand.observed.deviation
    }),
    ("demand_seats_smoothed", "Smoothed seat demand.", |one| one.loan.demand.smoothed),
    ("target_seats", "Seat target before borrowing limits.", |one| one.loan.target),
    ("seat_fair_frac", "Fraction of its target that each level gets.", |one| one.loan.fair_part),
];

/// Renders the sum of all cores' reports.
pub fn render(reports: &[Report]) -> String {
    let mut levels: BTreeMap<&str, &LevelReport> = BTreeMap::new();
    let mut flows: BTreeMap<(&str, &str), FlowCounts> = BTreeMap::new();
    for level in reports.iter().flat_map(|report| &report.0) {
        levels.insert(&level.name, level);
        for (schema, counts) in &level.flows {
            flows.entry((&level.name, schema)).or_default().merge(counts);
        }
    }
    let mut page = Page(String::new());
    for (name, help, value) in LEVELS {
        page.head(name, "gauge", help);
        if name == "seat_fair_frac" {
            let part = levels.values().next().map_or(0.0, |level| value(level));
            let _infallible = writeln!(page.0, "{PREFIX}_{name} {part}");
            continue;
        }
        for (level, report) in &levels {
            page.line(name, &format!("priority_level=\"{level}\""), value(report));
        }
    }
    let labels =
        |level: &str, schema: &str| format!("flow_schema=\"{schema}\",priority_level=\"{level}\"");
    for (name, kind, help, value) in FLOWS {
        page.head(name, kind, help);
        for ((level, schema), counts) in &flows {
            page.line(name, &labels(level, schema), value(counts));
        }
    }
    page.head("rejected_requests_total", "counter", "Requests that were refused.");
    for ((level, schema), counts) in &flows {
        for (reason, count) in
            Refusal::ALL.iter().zip(counts.refused).filter(|(_, count)| *count > 0)
        {
            let labels = format!("{},reason=\"{}\"", labels(level, schema), reason.text());
            page.line("rejected_requests_total", &labels, count);
        }
    }
    histograms(&mut page, &flows, labels);
    page.0
}

fn histograms(
    page: &mut Page,
    flows: &BTreeMap<(&str, &str), FlowCounts>,
    labels: impl Fn(&str, &str) -> String,
) {
    let name = "request_wait_duration_seconds";
    page.head(name, "histogram", "How long requests waited in queues.");
    for ((level, schema), counts) in flows {
        for (waited, ran) in counts.waited.iter().zip(["true", "false"]) {
            let labels = format!("{},execute=\"{ran}\"", labels(level, schema));
            page.histogram(name, &labels, &SECONDS, waited);
        }
    }
    let name = "request_execution_seconds";
    page.head(name, "histogram", "How long requests ran; watches until they had begun.");
    for ((level, schema), counts) in flows {
        for (executed, kind) in counts.executed.iter().zip(["watch", "regular"]) {
            let labels = format!("{},type=\"{kind}\"", labels(level, schema));
            page.histogram(name, &labels, &SECONDS, executed);
        }
    }
    page.head("work_estimated_seats", "histogram", "Estimated seats per request.");
    for ((level, schema), counts) in flows {
        page.histogram("work_estimated_seats", &labels(level, schema), &SEATS, &counts.seats);
    }
    let name = "request_queue_length_after_enqueue";
    page.head(name, "histogram", "Queued requests on the core after an enqueue.");
    for ((level, schema), counts) in flows {
        page.histogram(name, &labels(level, schema), &LENGTHS, &counts.queue_length);
    }
    page.head("watch_count_samples", "histogram", "Watches that saw a write.");
    for ((level, schema), counts) in flows {
        page.histogram("watch_count_samples", &labels(level, schema), &WATCHERS, &counts.watchers);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cores_are_added_up() {
        let mut flow = FlowCounts { dispatched: 2, refused: [0, 0, 5], ..FlowCounts::default() };
        flow.waited[0].add(&SECONDS, 0.01);
        let level = LevelReport {
            name: "l".to_owned(),
            limit: 7,
            flows: [("s".to_owned(), flow)].into(),
            ..LevelReport::default()
        };
        let page = render(&[Report(vec![level.clone()]), Report(vec![level])]);
        let flow = "flow_schema=\"s\",priority_level=\"l\"";
        for line in [
            "current_limit_seats{priority_level=\"l\"} 7".to_owned(),
            format!("dispatched_requests_total{{{flow}}} 4"),
            format!("rejected_requests_total{{{flow},reason=\"time-out\"}} 10"),
            format!(
                "request_wait_duration_seconds_bucket{{{flow},execute=\"true\",le=\"0.005\"}} 0"
            ),
            format!(
                "request_wait_duration_seconds_bucket{{{flow},execute=\"true\",le=\"0.02\"}} 2"
            ),
        ] {
            assert!(page.contains(&format!("{PREFIX}_{line}\n")), "{line} is missing in {page}");
        }
    }
}
