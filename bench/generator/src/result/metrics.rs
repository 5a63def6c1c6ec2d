//! The servers' own metrics, as a result keeps them: the series that changed during a run.

use super::cost::CostSource;
use crate::limits;
use crate::load::grpc::Endpoint;
use crate::load::scrape::metrics_page;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// By the server's address.
pub type ServerMetrics = BTreeMap<String, Changes>;

/// What happened to one `/metrics` page.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub struct Changes {
    /// The values before and after the run. A new series has none before.
    series: BTreeMap<String, (Option<f64>, f64)>,
    /// Why series are missing, or do not cover the whole run.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

/// The pages before a run. A scrape costs the server CPU time, so both lie outside the window.
pub struct FirstMetrics(Vec<(Endpoint, Result<String, String>)>);

impl FirstMetrics {
    pub fn scrape(endpoints: Vec<Endpoint>) -> Self {
        let pages: Vec<_> = endpoints.iter().map(metrics_page).collect();
        Self(endpoints.into_iter().zip(pages).collect())
    }

    /// Of running servers: the pages from which their cost is read, or else those of `endpoints`.
    pub fn of(costs: &CostSource, endpoints: &[Endpoint]) -> Self {
        Self::scrape(match costs {
            CostSource::Metrics(named) => named.clone(),
            CostSource::Processes(..) => endpoints.to_vec(),
        })
    }

    /// Of servers that have yet to start, whose every series is new.
    pub fn before_start(endpoints: Vec<Endpoint>) -> Self {
        Self(endpoints.into_iter().map(|endpoint| (endpoint, Ok(String::new()))).collect())
    }

    /// Scrapes again.
    pub fn changes(self) -> ServerMetrics {
        let changes = |(endpoint, first): (Endpoint, Result<String, String>)| {
            let both = first.and_then(|first| Ok(Changes::of(&first, &metrics_page(&endpoint)?)));
            let failed = |error| Changes { error: Some(error), ..Changes::default() };
            (endpoint.authority().to_owned(), both.unwrap_or_else(failed))
        };
        self.0.into_iter().map(changes).collect()
    }
}

impl Changes {
    fn of(first: &str, last: &str) -> Self {
        let mut first: BTreeMap<_, _> = samples(first).collect();
        let has_restarted = has_restarted(&first, last);
        if has_restarted {
            first.clear();
        }
        let mut changed = samples(last)
            .map(|(name, value)| (name, first.get(name).copied(), value))
            .filter(|(_, before, after)| before.unwrap_or(0.0) != *after)
            .map(|(name, before, after)| (name.to_owned(), (before, after)));
        let series = changed.by_ref().take(limits::SAVED_SERIES_MAX).collect();
        let omitted = changed.count();
        let errors = [
            has_restarted
                .then(|| "the server restarted, and its series count from then".to_owned()),
            (omitted > 0).then(|| format!("{omitted} more series changed")),
        ];
        Self {
            series,
            error: errors.into_iter().flatten().reduce(|one, other| format!("{one}; {other}")),
        }
    }
}

fn has_restarted(first: &BTreeMap<&str, f64>, last: &str) -> bool {
    samples(last).any(|(name, after)| match (name, first.get(name)) {
        // It is derived from the time of the boot, which can move by a second.
        ("process_start_time_seconds", Some(before)) => after > before + 1.0,
        ("process_cpu_seconds_total", Some(before)) => after < *before,
        _ => false,
    })
}

/// The series of a page in Prometheus' text format, except those whose value JSON cannot hold.
fn samples(page: &str) -> impl Iterator<Item = (&str, f64)> {
    page.lines().filter(|line| !line.starts_with('#')).filter_map(|line| {
        // Labels can contain spaces, and a timestamp can follow the value.
        let end = line.rfind('}').map(|brace| brace + 1).or_else(|| line.find(' '))?;
        let value: f64 = line[end..].split_whitespace().next()?.parse().ok()?;
        value.is_finite().then_some((&line[..end], value))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changed_series_are_kept() {
        let first = "# HELP puts 1\nputs 1\nsame 7\nslow{path=\"a b\"} 2 1700000000\n";
        let last = "puts 5\nsame 7\nslow{path=\"a b\"} 0 1700000009\nnew 1e3\nunused 0\nnone NaN\n";
        let expected = serde_json::json!({"series": {
            "puts": [1.0, 5.0], "slow{path=\"a b\"}": [2.0, 0.0], "new": [null, 1000.0],
        }});
        assert_eq!(serde_json::json!(Changes::of(first, last)), expected);
    }

    #[test]
    fn the_values_of_an_earlier_process_are_dropped() {
        let changes = Changes::of(
            "process_start_time_seconds 5\nputs 9",
            "process_start_time_seconds 8\nputs 9",
        );
        assert_eq!(changes.series["puts"], (None, 9.0));
        assert!(changes.error.unwrap().contains("restarted"));
    }

    #[test]
    fn series_beyond_the_limit_are_counted() {
        let lines = (0..limits::SAVED_SERIES_MAX + 3).map(|number| format!("series_{number} 1"));
        let changes = Changes::of("", &lines.collect::<Vec<_>>().join("\n"));
        assert_eq!(changes.error.as_deref(), Some("3 more series changed"));
    }
}
