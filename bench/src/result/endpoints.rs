//! Counts and latency at each endpoint, which the totals of a run can hide.

use super::figures::Latencies;
use super::histogram::SavedHistogram;
use super::summary::{grouped, microseconds};
use crate::load::recorder::Metrics;
use serde::{Deserialize, Serialize};

/// An endpoint is called slow if it takes this many times as long as the fastest, and longer by
/// [`SLOW_MARGIN_US`]. A follower's second round trip stays below that.
const SLOW_FACTOR: f64 = 5.0;
const SLOW_MARGIN_US: f64 = 50_000.0;

/// The operations at one endpoint.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) struct EndpointResult {
    pub(crate) endpoint: String,
    pub(crate) operations: u64,
    pub(crate) failed: u64,
    pub(crate) latency: Latencies,
    pub(crate) histogram: SavedHistogram,
}

/// The endpoints that got load; empty if a run had only one.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) struct ByEndpoint(pub(crate) Vec<EndpointResult>);

impl ByEndpoint {
    pub(crate) fn of<'a>(all: impl IntoIterator<Item = (&'a String, &'a Metrics)>) -> Self {
        let mut result = Self::default();
        all.into_iter().for_each(|(endpoint, metrics)| result.record(endpoint, metrics));
        result
    }

    pub(crate) fn record(&mut self, endpoint: &str, metrics: &Metrics) {
        self.add(endpoint, &SavedHistogram(metrics.latencies.clone()), metrics.error_count());
    }

    /// Adds the results of a concurrent load generator.
    pub(crate) fn merge(&mut self, other: &Self) {
        other.0.iter().for_each(|one| self.add(&one.endpoint, &one.histogram, one.failed));
    }

    pub(crate) fn add(&mut self, endpoint: &str, histogram: &SavedHistogram, failed: u64) {
        let index = self.0.iter().position(|one| one.endpoint == endpoint).unwrap_or_else(|| {
            self.0.push(EndpointResult { endpoint: endpoint.to_owned(), ..Default::default() });
            self.0.len() - 1
        });
        let own = &mut self.0[index];
        own.histogram.add(histogram);
        own.failed = own.failed.saturating_add(failed);
        (own.operations, own.latency) = (own.histogram.0.len(), own.histogram.latencies());
    }

    /// One line for each endpoint.
    pub(crate) fn lines(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|EndpointResult { endpoint, operations, failed, latency, .. }| {
            let [completed, failed] = [operations, failed].map(|count| grouped(*count as f64, 0));
            let [p50, p99, p999, max] = latency.headline().map(microseconds);
            let counts = format!("{endpoint}: {completed} completed, {failed} failed");
            match operations {
                0 => counts,
                _ => format!("{counts}, p50 {p50}  p99 {p99}  p99.9 {p999}  max {max}"),
            }
        })
    }

    /// Names the endpoints that did much worse than another.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let working = || self.0.iter().filter(|one| one.operations > 0);
        let warning = |one: &EndpointResult| {
            let endpoint = &one.endpoint;
            let slower = |name: &str, read: fn(&Latencies) -> f64| {
                let best = working().map(|other| read(&other.latency)).reduce(f64::min)?;
                let own = read(&one.latency);
                (own > (best * SLOW_FACTOR).max(best + SLOW_MARGIN_US)).then(|| {
                    let [own, best] = [own, best].map(microseconds);
                    format!("{endpoint} was slow: its {name} is {own}, and another's {best}")
                })
            };
            if one.failed > 0 && working().any(|other| other.failed == 0) {
                return Some(format!(
                    "{endpoint} had {} failures, and another had none",
                    one.failed
                ));
            }
            // A closed loop sends so little during a stall that only the maximum shows it.
            slower("p50", |all| all.p50_us).or_else(|| slower("p99", |all| all.p99_us)).or_else(
                || {
                    slower("maximum", |all| all.max_us)
                        .filter(|_| one.latency.max_us > super::warnings::STALL_US)
                },
            )
        };
        self.0.iter().filter_map(warning).collect()
    }
}
