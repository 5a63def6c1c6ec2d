//! A latency histogram in result files, as base64 of HdrHistogram's compressed V2 encoding.

use super::figures::Latencies;
use crate::load::recorder::new_histogram;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use hdrhistogram::Histogram;
use hdrhistogram::serialization::{self, Serializer as _, V2DeflateSerializer};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};

/// Bars per power of ten when a histogram is drawn.
const BARS_PER_DECADE: f64 = 10.0;

/// Latencies in nanoseconds.
#[derive(Clone, Debug, PartialEq)]
pub struct SavedHistogram(pub Histogram<u64>);

impl Default for SavedHistogram {
    fn default() -> Self {
        Self(new_histogram())
    }
}

impl SavedHistogram {
    /// The p99 if failures rank as the slowest requests; infinite if more than 1 % failed.
    pub fn p99_us_with_failures(&self, completed: u64, failed: u64) -> f64 {
        let rank = ((completed as f64 + failed as f64) * 0.99).ceil();
        if rank > completed as f64 {
            return f64::INFINITY;
        }
        self.0.value_at_quantile(rank / (completed as f64).max(1.0)) as f64 / 1e3
    }

    pub fn add(&mut self, other: &Self) {
        self.0.add(&other.0).expect("all histograms have the same bounds");
    }

    pub fn latencies(&self) -> Latencies {
        Latencies::of(&self.0)
    }

    /// Logarithmic bars without gaps: the lower and upper bound in microseconds, and the count.
    pub fn bars(&self) -> Vec<(f64, f64, u64)> {
        let bar =
            |nanoseconds: u64| ((nanoseconds.max(1) as f64).log10() * BARS_PER_DECADE) as usize;
        if self.0.is_empty() {
            return Vec::new();
        }
        let first = bar(self.0.min());
        let mut counts = vec![0; bar(self.0.max()) - first + 1];
        for value in self.0.iter_recorded() {
            counts[bar(value.value_iterated_to()) - first] += value.count_at_value();
        }
        let bound = |bar: usize| 10f64.powf(bar as f64 / BARS_PER_DECADE) / 1e3;
        (first..).zip(counts).map(|(bar, count)| (bound(bar), bound(bar + 1), count)).collect()
    }
}

impl Serialize for SavedHistogram {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut bytes = Vec::new();
        V2DeflateSerializer::new().serialize(&self.0, &mut bytes).map_err(ser::Error::custom)?;
        serializer.serialize_str(&BASE64_STANDARD.encode(bytes))
    }
}

impl<'de> Deserialize<'de> for SavedHistogram {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let invalid = |error: &dyn std::fmt::Display| {
            <D::Error as de::Error>::custom(format!("invalid histogram: {error}"))
        };
        let text = String::deserialize(deserializer)?;
        let bytes = BASE64_STANDARD.decode(text).map_err(|error| invalid(&error))?;
        let read: Histogram<u64> = serialization::Deserializer::new()
            .deserialize(&mut bytes.as_slice())
            .map_err(|error| invalid(&error))?;
        let mut histogram = new_histogram();
        histogram.add(read).map_err(|error| invalid(&error))?;
        Ok(Self(histogram))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_histogram_round_trips_and_its_bars_hold_every_value() {
        let mut histogram = SavedHistogram::default();
        for (nanoseconds, count) in [(110_000, 90), (11_000_000, 10)] {
            histogram.0.record_n(nanoseconds, count).unwrap();
        }
        let json = serde_json::to_string(&histogram).unwrap();
        assert_eq!(serde_json::from_str::<SavedHistogram>(&json).unwrap(), histogram);
        let bars = histogram.bars();
        assert_eq!((bars.len(), bars[0].2, bars[20].2), (21, 90, 10));
        assert!(bars[0].0 <= 110.0 && 110.0 < bars[0].1, "{bars:?}");
        assert!(serde_json::from_str::<SavedHistogram>("\"AAAA\"").is_err());
    }
}
