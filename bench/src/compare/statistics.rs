//! Statistics for few repetitions: their spread, and the ratio of two servers with its interval.

use serde::Serialize;

/// Values of several rounds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Spread {
    /// Median.
    pub median: f64,
    /// Smallest.
    pub min: f64,
    /// Largest.
    pub max: f64,
}

impl Spread {
    /// Reads the values of all rounds; `None` without any.
    #[must_use]
    pub(crate) fn of(values: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.into_iter().collect();
        values.sort_by(f64::total_cmp);
        let min = *values.first()?;
        let max = *values.last()?;
        let middle = values.len() / 2;
        let median = match values.len() % 2 {
            1 => values[middle],
            _ => f64::midpoint(values[middle - 1], values[middle]),
        };
        Some(Self { median, min, max })
    }

    /// Whether the ranges overlap, in which case the difference may be noise.
    #[must_use]
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.min <= other.max && other.min <= self.max
    }

    /// How many times `base` this is; `None` when there is nothing to compare with.
    #[must_use]
    pub(crate) fn ratio(&self, base: &Self) -> Option<f64> {
        (base.median > 0.0).then(|| self.median / base.median)
    }
}

/// Fewer rounds say too little about their own variation for an interval.
pub(crate) const ROUNDS_TO_JUDGE: usize = 3;

/// The least half-width of an interval. Rounds can agree more closely than the benchmark measures.
const RESOLUTION: f64 = 0.01;

/// Student's t for a two-sided 99 % interval, by degrees of freedom. A report has dozens of ratios,
/// and at 95 % most reports would show a false difference.
const STUDENT_99: [(f64, f64); 12] = [
    (2.0, 9.925),
    (3.0, 5.841),
    (4.0, 4.604),
    (5.0, 4.032),
    (6.0, 3.707),
    (7.0, 3.499),
    (8.0, 3.355),
    (10.0, 3.169),
    (14.0, 2.977),
    (20.0, 2.845),
    (30.0, 2.750),
    (60.0, 2.660),
];

/// A figure of one server as a multiple of another's.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Ratio {
    /// The ratio of the geometric means of the rounds.
    pub(crate) estimate: f64,
    /// Welch's 99 % confidence interval, from the logarithms; `None` with too few rounds.
    pub(crate) interval: Option<[f64; 2]>,
}

impl Ratio {
    /// `None` unless both have rounds, and all values are positive.
    pub(crate) fn of(values: &[f64], base: &[f64]) -> Option<Self> {
        let [(mean, variance, freedom), (base_mean, base_variance, base_freedom)] = [values, base]
            .map(|rounds| {
                let count = rounds.len() as f64;
                let mean = rounds.iter().map(|value| value.ln()).sum::<f64>() / count;
                let squares: f64 = rounds.iter().map(|value| (value.ln() - mean).powi(2)).sum();
                (mean, squares / (count - 1.0) / count, count - 1.0)
            });
        let difference = mean - base_mean;
        let both = variance + base_variance;
        let freedom =
            both.powi(2) / (variance.powi(2) / freedom + base_variance.powi(2) / base_freedom);
        let (_, t) =
            STUDENT_99.into_iter().rfind(|(least, _)| freedom >= *least).unwrap_or(STUDENT_99[0]);
        let margin = (t * both.sqrt()).max(RESOLUTION);
        let has_rounds = values.len().min(base.len()) >= ROUNDS_TO_JUDGE;
        let interval = has_rounds.then(|| [difference - margin, difference + margin].map(f64::exp));
        difference.is_finite().then(|| Self { estimate: difference.exp(), interval })
    }

    /// Whether the rounds show a difference; `None` if they are too few to tell.
    pub(crate) fn is_beyond_noise(&self) -> Option<bool> {
        self.interval.map(|[low, high]| low > 1.0 || high < 1.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spreads() {
        for (values, expected) in [
            (&[][..], None),
            (&[3.0], Some((3.0, 3.0, 3.0))),
            (&[9.0, 1.0], Some((5.0, 1.0, 9.0))),
            (&[9.0, 1.0, 4.0], Some((4.0, 1.0, 9.0))),
        ] {
            let spread = Spread::of(values.iter().copied());
            assert_eq!(spread.map(|s| (s.median, s.min, s.max)), expected);
        }
    }

    #[test]
    fn overlap_and_ratio() {
        let spread = |min, median, max| Spread { median, min, max };
        for (one, other, overlaps) in [
            (spread(1.0, 2.0, 3.0), spread(3.0, 4.0, 5.0), true),
            (spread(1.0, 2.0, 2.9), spread(3.0, 4.0, 5.0), false),
            (spread(1.0, 2.0, 9.0), spread(3.0, 4.0, 5.0), true),
        ] {
            assert_eq!(one.overlaps(&other), overlaps);
            assert_eq!(other.overlaps(&one), overlaps);
        }
        assert_eq!(spread(1.0, 6.0, 9.0).ratio(&spread(1.0, 2.0, 3.0)), Some(3.0));
        assert_eq!(spread(1.0, 6.0, 9.0).ratio(&spread(0.0, 0.0, 0.0)), None);
    }

    #[test]
    fn the_interval_of_known_rounds() {
        // The logarithms have means of 1 and 0, and standard errors of 0.1 / sqrt(3) and 0.
        let ratio = Ratio::of(&[0.9, 1.0, 1.1].map(f64::exp), &[1.0; 3]).unwrap();
        assert_eq!(ratio.interval.unwrap().map(|end| (end.ln() * 1e3).round()), [427.0, 1573.0]);
        assert_eq!(Ratio::of(&[500.0; 3], &[501.0; 3]).unwrap().is_beyond_noise(), Some(false));
        assert_eq!(Ratio::of(&[9.0; 2], &[1.0; 3]).unwrap().is_beyond_noise(), None);
        assert_eq!([Ratio::of(&[], &[1.0]), Ratio::of(&[1.0], &[0.0])], [None, None]);
    }

    #[test]
    fn equal_servers_are_rarely_called_different_and_a_doubling_is_found() {
        const SEED: u64 = 1;
        let mut random = mainstay_generator::load::random::Random::new(SEED);
        // Rounds vary by about 6 %. With `outliers`, one in ten takes five times as long.
        for (factor, outliers, expected) in
            [(1.0, false, 0..=120), (1.0, true, 0..=120), (2.0, false, 9500..=10_000)]
        {
            for count in [3, 5, 10] {
                let mut rounds = |factor: f64| -> Vec<f64> {
                    let round = |_| {
                        let outlier = if outliers && random.below(10) == 0 { 5.0 } else { 1.0 };
                        factor
                            * outlier
                            * (800 + (0..4).map(|_| random.below(100)).sum::<u64>()) as f64
                    };
                    (0..count).map(round).collect()
                };
                let ratios = (0..10_000).map(|_| Ratio::of(&rounds(factor), &rounds(1.0)).unwrap());
                let found = ratios.filter(|ratio| ratio.is_beyond_noise() == Some(true)).count();
                println!("seed {SEED}, factor {factor}, {count} rounds: {found} of 10,000 differ");
                assert!(expected.contains(&found));
            }
        }
    }
}
