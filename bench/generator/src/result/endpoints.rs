//! Counts and latency at each endpoint, which the totals of a run can hide.

use super::figures::Latencies;
use super::histogram::SavedHistogram;
use super::identity::distinct;
use super::summary::{grouped, microseconds};
use crate::load::recorder::Metrics;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// An endpoint is called slow if it takes this many times as long as the fastest, and longer by
/// [`SLOW_MARGIN_US`]. A follower's second round trip stays below that.
const SLOW_FACTOR: f64 = 5.0;
const SLOW_MARGIN_US: f64 = 50_000.0;

/// The operations at one endpoint.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct EndpointResult {
    pub endpoint: String,
    pub operations: u64,
    pub failed: u64,
    pub latency: Latencies,
    pub histogram: SavedHistogram,
    /// The requests that are not operations, by kind. Their failures are among `failed`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parts: BTreeMap<String, Self>,
}

impl EndpointResult {
    fn add(&mut self, histogram: &SavedHistogram) {
        self.histogram.add(histogram);
        self.operations = self.histogram.0.len();
        self.latency = self.histogram.latencies();
    }

    fn add_part(&mut self, name: &str, histogram: &SavedHistogram) {
        let part = self.parts.entry(name.to_owned()).or_default();
        part.endpoint = format!("{}, {name}", self.endpoint);
        part.add(histogram);
    }
}

/// The endpoints of a run; empty if it had only one.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct ByEndpoint(pub Vec<EndpointResult>);

impl ByEndpoint {
    pub fn of<'a>(all: impl IntoIterator<Item = (&'a String, &'a Metrics)>) -> Self {
        let mut result = Self::default();
        all.into_iter().for_each(|(endpoint, metrics)| result.record(endpoint, metrics));
        result
    }

    pub fn record(&mut self, endpoint: &str, metrics: &Metrics) {
        let own =
            self.add(endpoint, &SavedHistogram(metrics.latencies.clone()), metrics.error_count());
        for (name, latencies) in &metrics.parts {
            own.add_part(name, &SavedHistogram(latencies.clone()));
        }
    }

    /// Adds the results of a concurrent load generator.
    pub fn merge(&mut self, other: &Self) {
        for one in &other.0 {
            let own = self.add(&one.endpoint, &one.histogram, one.failed);
            one.parts.iter().for_each(|(name, part)| own.add_part(name, &part.histogram));
        }
    }

    pub fn add(
        &mut self,
        endpoint: &str,
        histogram: &SavedHistogram,
        failed: u64,
    ) -> &mut EndpointResult {
        let index = self.0.iter().position(|one| one.endpoint == endpoint).unwrap_or_else(|| {
            self.0.push(EndpointResult { endpoint: endpoint.to_owned(), ..Default::default() });
            self.0.len() - 1
        });
        let own = &mut self.0[index];
        own.add(histogram);
        own.failed = own.failed.saturating_add(failed);
        own
    }

    /// Each endpoint with its failures, followed by its parts.
    pub fn rows(&self) -> impl Iterator<Item = (&EndpointResult, Option<u64>)> {
        self.0.iter().flat_map(|one| {
            [(one, Some(one.failed))].into_iter().chain(one.parts.values().map(|part| (part, None)))
        })
    }

    /// One line for each row.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        self.rows().map(|(EndpointResult { endpoint, operations, latency, .. }, failed)| {
            let [p50, p99, p999, max] = latency.headline().map(microseconds);
            let mut counts = format!("{endpoint}: {} completed", grouped(*operations as f64, 0));
            counts.extend(failed.map(|count| format!(", {} failed", grouped(count as f64, 0))));
            match operations {
                0 => counts,
                _ => format!("{counts}, p50 {p50}  p99 {p99}  p99.9 {p999}  max {max}"),
            }
        })
    }

    /// Names the endpoints that were not measured, or did much worse than another.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Self::warnings_among(&Vec::from_iter(&self.0));
        for name in distinct(self.0.iter().flat_map(|one| one.parts.keys())) {
            let parts: Vec<_> = self.0.iter().filter_map(|one| one.parts.get(name)).collect();
            warnings.extend(Self::warnings_among(&parts));
            let idle =
                self.0.iter().filter(|one| one.operations > 0 && !one.parts.contains_key(name));
            warnings.extend(idle.map(|one| format!("{} completed no {name}", one.endpoint)));
        }
        warnings
    }

    fn warnings_among(all: &[&EndpointResult]) -> Vec<String> {
        let working = || all.iter().filter(|one| one.operations > 0);
        let warning = |one: &EndpointResult| {
            let endpoint = &one.endpoint;
            if one.operations == 0 && one.failed == 0 {
                return Some(format!(
                    "{endpoint} got no operations: use a client, or a stream of watchers, \
                     for each endpoint"
                ));
            }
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
        all.iter().copied().filter_map(warning).collect()
    }
}
