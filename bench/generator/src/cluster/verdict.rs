//! Judges a measurement by Kubernetes' scalability SLOs: a limit on the 99th percentile of each
//! verb and resource. A failed request counts as slower than any limit.

use super::result::{Class, Measurement, Outcome, RowResult};
use crate::limits;
use crate::result::summary::{grouped, microseconds};
use serde::{Deserialize, Serialize};

/// The limits on the 99th percentile, in seconds.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub struct Objectives {
    /// Writes and reads of one object.
    pub request_seconds: f64,
    pub list_seconds: f64,
    /// Watch delivery and pod startup.
    pub watch_seconds: f64,
}

/// Whether a measurement holds the objectives.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Verdict {
    pub holds: bool,
    /// Tells a size that missed the SLOs from one that was not measured.
    #[serde(default)]
    pub(crate) outcome: Option<Outcome>,
    /// The window was shorter than the five minutes of the SLOs' definition.
    #[serde(default)]
    pub(crate) short_window: bool,
    /// The worst first.
    pub violations: Vec<String>,
    /// The load generator could not keep its schedule, so a violation may not be the server's.
    pub loader_was_the_limit: bool,
    pub warnings: Vec<String>,
}

impl Objectives {
    pub const KUBERNETES: Self =
        Self { request_seconds: 1.0, list_seconds: 30.0, watch_seconds: 5.0 };

    pub fn limit_us(&self, class: Class) -> f64 {
        1e6 * match class {
            Class::Write | Class::Read => self.request_seconds,
            Class::List => self.list_seconds,
            Class::Watch | Class::Startup => self.watch_seconds,
        }
    }

    /// What shows that the load generator was the limit, if it was.
    fn generator_limit(&self, measurement: &Measurement) -> Option<String> {
        let cores = measurement.costs.loader_cores;
        let is_limit = cores > limits::SATURATED
            || measurement.loader_lag_p99_us > self.limit_us(Class::Write) / 4.0
            || measurement.loader_read_lag_p99_us > self.limit_us(Class::Watch) / 4.0;
        let advice = if measurement.phases.is_empty() { "; split it with --shard" } else { "" };
        is_limit.then(|| {
            let lag = loader_lag(measurement);
            format!(
                "it used {cores:.2} of its one core and {lag}, which the latencies include{advice}"
            )
        })
    }

    /// Also notes among the measurement's disturbances whether the load generator was the limit.
    pub fn judge(&self, measurement: &mut Measurement) -> Verdict {
        let limit = self.generator_limit(measurement);
        let loader_was_the_limit = limit.is_some();
        measurement.costs.host.set_generator_limit(limit);
        let mut violations = measurement.hard_failures();
        let counts = measurement.counts;
        let excess = |row: &RowResult| p99_us(row) / self.limit_us(row.class);
        let judged = measurement.rows.iter().filter(|_| measurement.is_judged_by_slos());
        let mut slow: Vec<_> = judged.filter(|row| excess(row) > 1.0).collect();
        slow.sort_by(|one, other| {
            excess(other).total_cmp(&excess(one)).then(other.failed.cmp(&one.failed))
        });
        violations.extend(slow.into_iter().map(|row| self.violation(row)));
        if measurement.fault.is_none()
            && counts.watches_down.saturating_mul(100) > measurement.watches
        {
            let down = grouped(counts.watches_down as f64, 0);
            violations.push(format!("{down} watches were not open at the end"));
        }
        if violations.is_empty() && measurement.requests() == 0 {
            violations.push("no request was due in the window; lengthen --duration".to_owned());
        }
        let mut warnings = measurement.costs.warnings();
        warnings.extend(measurement.by_endpoint.warnings());
        warnings.extend(caveats(measurement));
        let refusal = measurement.last_watch_error.as_ref();
        warnings.extend(refusal.map(|error| format!("the last error of a watch was: {error}")));
        let holds = violations.is_empty();
        let short_window = measurement.has_short_window();
        let outcome = Some(measurement.outcome_if(holds));
        Verdict { holds, outcome, short_window, violations, loader_was_the_limit, warnings }
    }

    fn violation(&self, row: &RowResult) -> String {
        let name = &row.name;
        if p99_us(row).is_finite() {
            let limit = microseconds(self.limit_us(row.class));
            return format!("{name}: p99 {}, limit {limit}", microseconds(p99_us(row)));
        }
        let commonest = row.errors.iter().max_by_key(|(_, count)| **count);
        format!(
            "{name}: {} of {} failed ({})",
            grouped(row.failed as f64, 0),
            grouped(row.failed as f64 + row.completed as f64, 0),
            commonest.map_or("", |(kind, _)| kind)
        )
    }
}

/// How far the load generator was behind, as part of a sentence about it.
pub fn loader_lag(measurement: &Measurement) -> String {
    let requests =
        format!("started requests {} late (p99)", microseconds(measurement.loader_lag_p99_us));
    match measurement.loader_read_lag_p99_us {
        0.0 => requests,
        lag_us => format!("{requests} and read kube-proxy's events {} late", microseconds(lag_us)),
    }
}

/// The ways in which a measurement is not the one that the SLOs define.
fn caveats(measurement: &Measurement) -> impl Iterator<Item = String> {
    let seconds = measurement.window_seconds;
    let warnings = [
        measurement.has_short_window().then(|| {
            format!("short window: {seconds:.0} s, where the SLOs are defined over 5 minutes")
        }),
        measurement.identities.keys().any(|how| how.ends_with("shared connections")).then(|| {
            "nodes shared connections, which makes their events cheaper than in a real cluster; \
             see --identity, --shard and `ulimit -Hn`"
                .to_owned()
        }),
        measurement.unsettled.clone(),
        (measurement.compacted == Some(false))
            .then(|| "no compaction was seen in the window".to_owned()),
        measurement.overloaded_by_nodes.map(|nodes| {
            let nodes = grouped(nodes as f64, 0);
            format!(
                "{nodes} nodes had overloaded this server before; \
                 --peer starts a new one for each size"
            )
        }),
        (!measurement.journals.is_empty()).then(|| {
            "this shard has checked only the events of its own writes; \
             `report` merges the shards and checks the rest"
                .to_owned()
        }),
    ];
    warnings.into_iter().flatten()
}

/// The 99th percentile of everything that was due; infinite if more than 1 % failed.
pub fn p99_us(row: &RowResult) -> f64 {
    row.histogram.p99_us_with_failures(row.completed, row.failed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::result::histogram::SavedHistogram;

    const OBJECTIVES: Objectives = Objectives::KUBERNETES;

    fn measurement(class: Class, fast: u64, slow: u64, failed: u64) -> Measurement {
        let mut histogram = SavedHistogram::default();
        histogram.0.record_n(1_000_000, fast).unwrap();
        histogram.0.record_n(2_000_000_000, slow).unwrap();
        let errors = (failed > 0).then(|| ("refused".to_owned(), failed)).into_iter().collect();
        let rows = vec![RowResult::new("row".to_owned(), class, histogram, errors)];
        Measurement { rows, ..Measurement::default() }
    }

    #[test]
    fn slow_and_failed_requests_share_one_percent() {
        for (class, fast, slow, failed, expected) in [
            (Class::Write, 990, 10, 0, None),
            (Class::Write, 990, 0, 10, None),
            (Class::Write, 988, 6, 6, Some("row: p99 2.00 s, limit 1.00 s")),
            (Class::Write, 980, 0, 20, Some("row: 20 of 1,000 failed (refused)")),
            (Class::Read, 0, 0, 1, Some("row: 1 of 1 failed (refused)")),
            (Class::List, 0, 10, 0, None),
        ] {
            let verdict = OBJECTIVES.judge(&mut measurement(class, fast, slow, failed));
            assert_eq!(verdict.violations.first().map(String::as_str), expected);
            assert_eq!(verdict.holds, expected.is_none());
        }
    }

    #[test]
    fn the_error_of_watches_that_stay_closed_is_named() {
        let mut refused =
            Measurement { last_watch_error: Some("HTTP 429".into()), ..Measurement::default() };
        assert!(
            OBJECTIVES.judge(&mut refused).warnings.iter().any(|text| text.ends_with("HTTP 429"))
        );
    }

    #[test]
    fn a_loader_that_reads_events_late_is_the_limit() {
        let judge = |loader_read_lag_p99_us| {
            OBJECTIVES.judge(&mut Measurement { loader_read_lag_p99_us, ..Measurement::default() })
        };
        assert!(!judge(1e6).loader_was_the_limit);
        let verdict = judge(2e6);
        assert!(verdict.loader_was_the_limit && verdict.warnings[0].contains("events 2.00 s late"));
    }

    #[test]
    fn one_lost_event_or_an_empty_window_fails_and_a_late_loader_is_named() {
        let mut lost = measurement(Class::Write, 1000, 0, 0);
        lost.counts.events_lost = 1;
        lost.loader_lag_p99_us = 300_000.0;
        let verdict = OBJECTIVES.judge(&mut lost);
        assert_eq!(verdict.violations, ["1 watch events were lost"]);
        assert!(verdict.loader_was_the_limit && verdict.warnings[0].contains("was the limit"));
        assert!(!OBJECTIVES.judge(&mut Measurement::default()).holds);
    }
}
