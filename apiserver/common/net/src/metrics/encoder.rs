//! The Prometheus text format.

use std::collections::VecDeque;
use std::fmt::{Display, Write as _};

use mainstay_runtime::counters::Distribution;
use mainstay_runtime::counters::durations::{BUCKETS_US, DurationCounts};

use super::native::NativeBuckets;
use super::series::Snapshot;

/// The content type of the text format.
pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MetricType {
    Counter,
    Gauge,
    Histogram,
}

/// The observations of one histogram series.
#[derive(Debug, Clone, Copy)]
pub struct Buckets<'a> {
    /// The upper bounds, ascending, without `+Inf`.
    pub bounds: &'a [f64],
    /// The observations in each bucket, not cumulative.
    pub counts: &'a [u64],
    /// All observations, including those above the last bound.
    pub count: u64,
    pub sum: f64,
}

impl<'a> Buckets<'a> {
    pub fn of(bounds: &'a [f64], values: &'a Distribution<impl AsRef<[u64]>>) -> Buckets<'a> {
        Buckets { bounds, counts: values.buckets.as_ref(), count: values.count, sum: values.sum }
    }
}

/// A metrics page under construction. Samples belong to the family that was declared last.
#[derive(Debug, Default)]
pub struct Encoder {
    text: String,
    family: String,
    /// The exponential buckets of the last histogram series.
    native: Option<NativeBuckets>,
    /// Series that are not text yet, with their positions in `text`.
    deferred: VecDeque<(usize, Snapshot)>,
    /// The families that are left out.
    hidden: Vec<String>,
}

/// Whole lines of a page.
pub(super) struct Piece {
    pub(super) text: String,
    /// What text cannot express of their series.
    pub(super) native: Option<NativeBuckets>,
}

impl Encoder {
    /// Declares a metric family.
    pub fn family(&mut self, name: &str, kind: MetricType, help: &str) -> &mut Encoder {
        let kind = match kind {
            MetricType::Counter => "counter",
            MetricType::Gauge => "gauge",
            MetricType::Histogram => "histogram",
        };
        let _infallible = writeln!(self.text, "# HELP {name} {help}\n# TYPE {name} {kind}");
        name.clone_into(&mut self.family);
        self
    }

    /// Writes a counter without labels.
    pub fn counter(&mut self, name: &str, help: &str, value: impl Display) {
        self.family(name, MetricType::Counter, help).sample(&[], value);
    }

    /// Writes a gauge without labels.
    pub fn gauge(&mut self, name: &str, help: &str, value: impl Display) {
        self.family(name, MetricType::Gauge, help).sample(&[], value);
    }

    /// Writes one series of a counter or gauge.
    pub fn sample(&mut self, labels: &[(&str, &str)], value: impl Display) {
        self.line("", labels.iter().copied(), value);
    }

    /// Writes one series of a histogram.
    pub fn histogram(&mut self, labels: &[(&str, &str)], buckets: Buckets<'_>) {
        self.histogram_with_native(labels, buckets, None);
    }

    /// Like [`histogram`](Self::histogram), in seconds.
    pub fn durations(&mut self, labels: &[(&str, &str)], durations: DurationCounts) {
        let bounds = BUCKETS_US.map(|end_us| end_us as f64 / 1e6);
        let count = durations.count;
        let sum = durations.sum_us as f64 / 1e6;
        self.histogram(labels, Buckets { bounds: &bounds, counts: &durations.buckets, count, sum });
    }

    pub(super) fn histogram_with_native(
        &mut self,
        labels: &[(&str, &str)],
        buckets: Buckets<'_>,
        native: Option<NativeBuckets>,
    ) {
        let mut below = 0;
        for (bound, count) in buckets.bounds.iter().zip(buckets.counts) {
            below += count;
            let bound = bound.to_string();
            self.line("_bucket", labels.iter().copied().chain([("le", bound.as_str())]), below);
        }
        // Counts that are read while another core adds to them may lag behind their buckets.
        let count = buckets.count.max(below);
        self.line("_bucket", labels.iter().copied().chain([("le", "+Inf")]), count);
        self.line("_sum", labels.iter().copied(), buckets.sum);
        self.line("_count", labels.iter().copied(), count);
        // A series that began before native histograms were enabled has only classic buckets.
        self.native = native.filter(|native| native.count == count);
    }

    /// Adds the finished page of another encoder.
    pub fn append(&mut self, page: &str) {
        self.text.push_str(page);
    }

    /// Leaves out the families with these names. Each begins with its help line.
    pub fn remove_families(&mut self, names: &[String]) {
        self.hidden.extend_from_slice(names);
    }

    /// Adds series to the last family without writing them yet.
    pub(super) fn defer(&mut self, series: Snapshot) {
        self.deferred.push_back((self.text.len(), series));
    }

    /// The page in small pieces: one line, or the lines of one deferred series.
    pub(super) fn into_pieces(mut self) -> impl Iterator<Item = Piece> {
        let mut at = 0;
        let mut is_shown = true;
        let mut series = Encoder::default();
        std::iter::from_fn(move || {
            loop {
                if let Some((_, next)) = self.deferred.front_mut().filter(|next| next.0 <= at) {
                    if is_shown && next.write_next(&mut series).is_some() {
                        let text = std::mem::take(&mut series.text);
                        return Some(Piece { text, native: series.native.take() });
                    }
                    self.deferred.pop_front();
                    continue;
                }
                let line = self.text[at..].split_inclusive('\n').next()?;
                at += line.len();
                if let Some((name, _)) =
                    line.strip_prefix("# HELP ").and_then(|it| it.split_once(' '))
                {
                    is_shown = !self.hidden.iter().any(|one| one == name);
                    name.clone_into(&mut series.family);
                }
                if is_shown {
                    return Some(Piece { text: line.to_owned(), native: None });
                }
            }
        })
    }

    /// The page.
    pub fn finish(self) -> String {
        self.into_pieces().map(|piece| piece.text).collect()
    }

    fn line<'a>(
        &mut self,
        suffix: &str,
        labels: impl Iterator<Item = (&'a str, &'a str)>,
        value: impl Display,
    ) {
        let text = &mut self.text;
        text.extend([self.family.as_str(), suffix]);
        let mut separator = "{";
        for (name, value) in labels {
            text.extend([std::mem::replace(&mut separator, ","), name, "=\""]);
            for character in value.chars() {
                match character {
                    '\n' => text.push_str("\\n"),
                    '"' | '\\' => text.extend(['\\', character]),
                    _ => text.push(character),
                }
            }
            text.push('"');
        }
        let close = if separator == "," { "}" } else { "" };
        let _infallible = writeln!(text, "{close} {value}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_values_are_escaped_and_buckets_cumulative() {
        let mut encoder = Encoder::default();
        encoder.gauge("a", "A.", 1.5);
        let buckets = Buckets { bounds: &[0.0005, 1.0], counts: &[2, 1], count: 4, sum: 9.5 };
        encoder.family("b", MetricType::Histogram, "B.").histogram(&[("name", "\"\\\n")], buckets);
        let expected = r#"# HELP a A.
# TYPE a gauge
a 1.5
# HELP b B.
# TYPE b histogram
b_bucket{name="\"\\\n",le="0.0005"} 2
b_bucket{name="\"\\\n",le="1"} 3
b_bucket{name="\"\\\n",le="+Inf"} 4
b_sum{name="\"\\\n"} 9.5
b_count{name="\"\\\n"} 4
"#;
        assert_eq!(encoder.finish(), expected);
    }
}
