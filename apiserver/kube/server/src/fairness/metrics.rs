//! Flow control metrics, under kube-apiserver's names.

use std::collections::BTreeMap;

use mainstay_fairness::queues::Refusal;
use mainstay_net::metrics::MetricType::{Counter, Gauge};
use mainstay_net::metrics::{Buckets, Encoder, MetricType, has_native_histograms};

use super::counts::{FlowCounts, Histogram, LENGTHS, SEATS, SECONDS, WATCHERS};
use super::histograms::{Description, ESTIMATED, EXECUTED, QUEUED, WAITED, WATCHED};
use super::report::{LevelReport, Report};

const PREFIX: &str = "apiserver_flowcontrol";

fn family(page: &mut Encoder, name: &str, kind: MetricType, help: &str) {
    page.family(&format!("{PREFIX}_{name}"), kind, help);
}

/// Writes one series, unless it is empty.
fn histogram<const N: usize>(
    page: &mut Encoder,
    labels: &[(&str, &str)],
    bounds: &[f64; N],
    values: &Histogram<N>,
) {
    if values.count > 0 {
        page.histogram(labels, Buckets::of(bounds, values));
    }
}

fn labels<'a>(&(level, schema): &(&'a str, &'a str)) -> [(&'static str, &'a str); 2] {
    [("flow_schema", schema), ("priority_level", level)]
}

/// A flow schema metric: name, type, help text and value.
type OfFlow = (&'static str, MetricType, &'static str, fn(&FlowCounts) -> u64);

const FLOWS: [OfFlow; 5] = [
    ("dispatched_requests_total", Counter, "Requests that ran.", |flow| flow.dispatched),
    ("current_inqueue_requests", Gauge, "Requests that wait in queues.", |flow| flow.waiting),
    ("current_inqueue_seats", Gauge, "Seats that waiting requests will take.", |flow| {
        flow.waiting_seats
    }),
    ("current_executing_requests", Gauge, "Requests that run.", |flow| flow.executing),
    ("current_executing_seats", Gauge, "Seats that are taken.", |flow| flow.executing_seats),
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
    let mut page = Encoder::default();
    for (name, help, value) in LEVELS {
        family(&mut page, name, Gauge, help);
        if name == "seat_fair_frac" {
            page.sample(&[], levels.values().next().map_or(0.0, |level| value(level)));
            continue;
        }
        for (level, report) in &levels {
            page.sample(&[("priority_level", level)], value(report));
        }
    }
    for (name, kind, help, value) in FLOWS {
        family(&mut page, name, kind, help);
        for (flow, counts) in &flows {
            page.sample(&labels(flow), value(counts));
        }
    }
    family(&mut page, "rejected_requests_total", Counter, "Requests that were refused.");
    for (flow, counts) in &flows {
        let [schema, level] = labels(flow);
        for (reason, count) in Refusal::ALL.iter().zip(counts.refused).filter(|one| one.1 > 0) {
            page.sample(&[schema, level, ("reason", reason.text())], count);
        }
    }
    if !has_native_histograms() {
        histograms(&mut page, &flows);
    }
    page.finish()
}

fn histograms(page: &mut Encoder, flows: &BTreeMap<(&str, &str), FlowCounts>) {
    let declare = |page: &mut Encoder, (name, help): Description| {
        page.family(name, MetricType::Histogram, help);
    };
    declare(page, WAITED);
    for (flow, counts) in flows {
        let [schema, level] = labels(flow);
        for (waited, ran) in counts.waited.iter().zip(["true", "false"]) {
            histogram(page, &[schema, level, ("execute", ran)], &SECONDS, waited);
        }
    }
    declare(page, EXECUTED);
    for (flow, counts) in flows {
        let [schema, level] = labels(flow);
        for (executed, kind) in counts.executed.iter().zip(["watch", "regular"]) {
            histogram(page, &[schema, level, ("type", kind)], &SECONDS, executed);
        }
    }
    declare(page, ESTIMATED);
    for (flow, counts) in flows {
        histogram(page, &labels(flow), &SEATS, &counts.seats);
    }
    declare(page, QUEUED);
    for (flow, counts) in flows {
        histogram(page, &labels(flow), &LENGTHS, &counts.queue_length);
    }
    declare(page, WATCHED);
    for (flow, counts) in flows {
        histogram(page, &labels(flow), &WATCHERS, &counts.watchers);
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
