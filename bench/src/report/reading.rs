//! A figure of one round with its uncertainty, and how the rounds of two servers compare.

use crate::compare::statistics::{Ratio, Spread};
use mainstay_generator::result::cost::Costs;
use mainstay_generator::result::figures::Latencies;
use mainstay_generator::result::histogram::SavedHistogram;

/// The factor by which another run is assumed to differ either way, if nothing better is known.
const ASSUMED_NOISE: f64 = 1.3;
/// Of two equal runs with this many intervals, one has all the worst in one case of 252.
const INTERVALS_TO_JUDGE: usize = 5;
/// The kernel's unit of CPU time.
const TICK_US: f64 = 10_000.0;

#[derive(Clone, Copy)]
pub(super) struct Reading {
    value: f64,
    /// Where another round could lie. It stands in for the noise if rounds are too few.
    range: [f64; 2],
    /// The step in which the figure is measured, as a fraction of it.
    resolution: f64,
}

impl Reading {
    pub(super) fn of(value: f64) -> Self {
        Self::between(value, value, value)
    }

    fn between(low: f64, value: f64, high: f64) -> Self {
        let range = [low.min(value) / ASSUMED_NOISE, high.max(value) * ASSUMED_NOISE];
        Self { value, range, resolution: 0.0 }
    }

    /// Takes the range from the run's intervals, if it has enough.
    pub(super) fn over(self, intervals: impl ExactSizeIterator<Item = f64>) -> Self {
        let has_enough = intervals.len() >= INTERVALS_TO_JUDGE;
        let spread = Spread::of(intervals.chain([self.value])).filter(|_| has_enough);
        Self { range: spread.map_or(self.range, |spread| [spread.min, spread.max]), ..self }
    }

    /// Failed requests rank as the slowest, so that a server gains nothing by failing them.
    pub(super) fn p99(
        latency: &Latencies,
        completed: u64,
        failed: u64,
        histogram: Option<&SavedHistogram>,
    ) -> Option<Self> {
        let value = match failed {
            0 => latency.p99_us,
            _ => histogram
                .map_or(f64::INFINITY, |all| all.p99_us_with_failures(completed, failed))
                .min(latency.max_us),
        };
        // The p99 of a short run rests on a few requests, which one pause of the host delays.
        let low = if completed < 1000 { latency.p50_us } else { latency.p90_us };
        (completed > 0).then(|| Self::between(low, value, latency.p999_us))
    }

    /// The jitter of the clients' backoff alone can double the time of a recovery.
    pub(super) fn recovery(seconds: f64) -> Self {
        let value = seconds.max(1e-3) * 1e6;
        Self::between(value / 2.0, value, value)
    }

    pub(super) fn largest(all: impl Iterator<Item = Self>) -> Option<Self> {
        all.max_by(|one, other| one.value.total_cmp(&other.value))
    }

    /// In percent, and at least 1: the p99 accounts for fewer failures.
    pub(super) fn failures(completed: u64, failed: u64) -> Self {
        let step = 100.0 / (completed as f64 + failed as f64).max(1.0);
        let reading = Self::of((failed as f64 * step).max(1.0));
        if failed == 0 { reading } else { reading.in_steps_of(step) }
    }

    pub(super) fn cpu(costs: &Costs, operations: u64) -> Option<Self> {
        let value = costs.server.as_ref()?.cpu_us_per_operation;
        let tick = TICK_US / operations.max(1) as f64;
        // No tick at all means less than one.
        Some(Self::of(if value > 0.0 { value } else { tick / 2.0 }).in_steps_of(tick))
    }

    fn in_steps_of(self, step: f64) -> Self {
        let [low, high] = self.range;
        Self { range: [low - step, high + step], resolution: step / self.value, ..self }
    }
}

/// A server's rounds against those of its baseline, for the tables and the gate alike.
pub(super) struct Difference {
    pub(super) ratio: Ratio,
    /// The baseline's geometric mean.
    pub(super) base: f64,
    pub(super) is_beyond_noise: bool,
}

impl Difference {
    /// `None` unless both have rounds, and all values are positive.
    pub(super) fn of([own, base]: &[Vec<Reading>; 2]) -> Option<Self> {
        let values = |rounds: &[Reading]| rounds.iter().map(|one| one.value).collect::<Vec<_>>();
        let range = |rounds: &[Reading]| Spread::of(rounds.iter().flat_map(|one| one.range));
        let mut ratio = Ratio::of(&values(own), &values(base))?;
        let step = 1.0 + own.iter().chain(base).map(|one| one.resolution).fold(0.0, f64::max);
        ratio.interval = ratio.interval.map(|[low, high]| [low / step, high * step]);
        let is_beyond_noise =
            ratio.is_beyond_noise().unwrap_or(!range(own)?.overlaps(&range(base)?));
        Some(Self { ratio, base: Ratio::of(&values(base), &[1.0])?.estimate, is_beyond_noise })
    }
}
