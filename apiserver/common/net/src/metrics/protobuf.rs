//! Prometheus' protobuf format, the only one that can carry native histograms.
//!
//! Public functions return parts of the page as text. So this format is translated from the text
//! that an [`Encoder`](super::Encoder) wrote, and both always have the same series.

use prost::Message;

use super::encoder::Piece;
use super::native::{NativeBuckets, Sign, ZERO_THRESHOLD};

pub(super) const CONTENT_TYPE: &str =
    "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited";

const COUNTER: i32 = 0;
const GAUGE: i32 = 1;
const HISTOGRAM: i32 = 4;

/// The field number and wire type of [`Family::series`].
const SERIES_KEY: u8 = 4 << 3 | 2;

#[derive(Message)]
struct Family {
    #[prost(string, required, tag = "1")]
    name: String,
    #[prost(string, required, tag = "2")]
    help: String,
    #[prost(int32, required, tag = "3")]
    kind: i32,
    #[prost(message, repeated, tag = "4")]
    series: Vec<Series>,
}

#[derive(Message)]
struct Series {
    #[prost(message, repeated, tag = "1")]
    labels: Vec<Label>,
    #[prost(message, optional, tag = "2")]
    gauge: Option<Number>,
    #[prost(message, optional, tag = "3")]
    counter: Option<Number>,
    #[prost(message, optional, tag = "7")]
    histogram: Option<Histogram>,
}

#[derive(Message)]
struct Label {
    #[prost(string, required, tag = "1")]
    name: String,
    #[prost(string, required, tag = "2")]
    value: String,
}

#[derive(Message)]
struct Number {
    #[prost(double, required, tag = "1")]
    value: f64,
}

#[derive(Message)]
struct Histogram {
    #[prost(uint64, required, tag = "1")]
    count: u64,
    #[prost(double, required, tag = "2")]
    sum: f64,
    #[prost(message, repeated, tag = "3")]
    classic: Vec<Bucket>,
    #[prost(sint32, optional, tag = "5")]
    schema: Option<i32>,
    #[prost(double, optional, tag = "6")]
    zero_threshold: Option<f64>,
    #[prost(uint64, optional, tag = "7")]
    zeros: Option<u64>,
    #[prost(message, repeated, tag = "9")]
    negative_spans: Vec<Span>,
    #[prost(sint64, repeated, packed = "false", tag = "10")]
    negative_deltas: Vec<i64>,
    #[prost(message, repeated, tag = "12")]
    positive_spans: Vec<Span>,
    #[prost(sint64, repeated, packed = "false", tag = "13")]
    positive_deltas: Vec<i64>,
}

#[derive(Message)]
struct Bucket {
    #[prost(uint64, required, tag = "1")]
    cumulative_count: u64,
    #[prost(double, required, tag = "2")]
    upper_bound: f64,
}

/// Consecutive buckets, which begin `offset` after the end of the previous span.
#[derive(Message)]
struct Span {
    #[prost(sint32, required, tag = "1")]
    offset: i32,
    #[prost(uint32, required, tag = "2")]
    length: u32,
}

impl Histogram {
    fn set_native(&mut self, native: &NativeBuckets) {
        self.schema = Some(native.schema());
        self.zero_threshold = Some(ZERO_THRESHOLD);
        self.zeros = Some(native.zeros);
        (self.negative_spans, self.negative_deltas) = spans(native.side(Sign::Negative));
        (self.positive_spans, self.positive_deltas) = spans(native.side(Sign::Positive));
    }
}

/// Where the buckets are, and by how much each count differs from the one before.
fn spans(buckets: impl Iterator<Item = (i32, u64)>) -> (Vec<Span>, Vec<i64>) {
    let mut spans = Vec::<Span>::new();
    let mut deltas = Vec::new();
    let mut end = 0;
    let mut previous = 0;
    for (index, count) in buckets {
        match spans.last_mut() {
            Some(span) if index == end => span.length += 1,
            _ => spans.push(Span { offset: index - end, length: 1 }),
        }
        deltas.push(count as i64 - previous);
        end = index + 1;
        previous = count as i64;
    }
    (spans, deltas)
}

/// Whether an `Accept` header ranks this format above text. Of equal weights the first wins.
pub(super) fn is_preferred(accept: &str) -> bool {
    let mut best = 0.0;
    let mut is_preferred = false;
    for range in accept.split(',') {
        let parts = || range.split(';').map(str::trim);
        let is_protobuf = CONTENT_TYPE.split("; ").all(|needed| parts().any(|part| part == needed));
        let is_text = matches!(parts().next(), Some("text/plain" | "text/*" | "*/*"));
        let weight = parts().find_map(|part| part.strip_prefix("q="));
        let weight: f32 = weight.map_or(1.0, |weight| weight.parse().unwrap_or(0.0));
        if (is_protobuf || is_text) && weight > best {
            best = weight;
            is_preferred = is_protobuf;
        }
    }
    is_preferred
}

/// Translates a page piece by piece. A family begins with its length, so it is kept until it ends.
#[derive(Default)]
pub(super) struct Translator {
    /// The current family, without its series.
    family: Family,
    /// Those series, encoded.
    series: Vec<u8>,
    histogram: Histogram,
}

impl Translator {
    pub(super) fn add(&mut self, piece: &Piece, page: &mut Vec<u8>) {
        for line in piece.text.lines() {
            let read = self.line(line, piece.native.as_ref(), page);
            debug_assert!(read.is_some(), "not an encoder's text: {line}");
        }
    }

    pub(super) fn end_family(&mut self, page: &mut Vec<u8>) {
        let series = std::mem::take(&mut self.series);
        // Prometheus' libraries refuse a family without series.
        if !series.is_empty() {
            let head = self.family.encode_to_vec();
            prost::encode_length_delimiter(head.len() + series.len(), page)
                .expect("a Vec takes all");
            page.extend(head);
            page.extend(series);
        }
    }

    fn line(
        &mut self,
        line: &str,
        native: Option<&NativeBuckets>,
        page: &mut Vec<u8>,
    ) -> Option<()> {
        if let Some(rest) = line.strip_prefix("# HELP ") {
            self.end_family(page);
            let (name, help) = rest.split_once(' ')?;
            self.family.name = name.to_owned();
            self.family.help = help.to_owned();
        } else if line.starts_with("# TYPE ") {
            self.family.kind = match line.rsplit_once(' ')?.1 {
                "counter" => COUNTER,
                "histogram" => HISTOGRAM,
                _ => GAUGE,
            };
        } else {
            self.sample(line, native)?;
        }
        Some(())
    }

    fn sample(&mut self, line: &str, native: Option<&NativeBuckets>) -> Option<()> {
        let (head, value) = line.strip_prefix(&self.family.name)?.rsplit_once(' ')?;
        let (suffix, pairs) = head.split_once('{').unwrap_or((head, ""));
        let mut series = Series::default();
        let histogram = &mut self.histogram;
        match suffix {
            "_bucket" => {
                let upper_bound: f64 = pairs.rsplit('"').nth(1)?.parse().ok()?;
                if upper_bound.is_finite() {
                    histogram
                        .classic
                        .push(Bucket { cumulative_count: value.parse().ok()?, upper_bound });
                }
                return Some(());
            }
            "_sum" => {
                histogram.sum = value.parse().ok()?;
                return Some(());
            }
            "_count" => {
                histogram.count = value.parse().ok()?;
                if let Some(native) = native {
                    histogram.set_native(native);
                }
                series.histogram = Some(std::mem::take(histogram));
            }
            _ if self.family.kind == COUNTER => {
                series.counter = Some(Number { value: value.parse().ok()? })
            }
            _ => series.gauge = Some(Number { value: value.parse().ok()? }),
        }
        series.labels = labels(pairs)?;
        self.series.push(SERIES_KEY);
        series.encode_length_delimited(&mut self.series).ok()
    }
}

/// Reads `a="x",b="y"}`.
fn labels(mut text: &str) -> Option<Vec<Label>> {
    let mut labels = Vec::new();
    while let Some((name, rest)) = text.split_once("=\"") {
        let mut rest = rest.chars();
        let mut value = String::new();
        loop {
            value.push(match rest.next()? {
                '"' => break,
                '\\' => rest.next().map(|escaped| if escaped == 'n' { '\n' } else { escaped })?,
                character => character,
            });
        }
        labels.push(Label { name: name.to_owned(), value });
        text = rest.as_str().get(1..)?;
    }
    Some(labels)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::{Buckets, Encoder, MetricType};

    #[test]
    fn the_format_with_the_highest_weight_is_chosen() {
        for (accept, expected) in [
            ("", false),
            ("*/*", false),
            ("application/vnd.google.protobuf", false),
            ("PROTO", true),
            ("PROTO;q=0", false),
            ("PROTO;q=x", false),
            ("text/plain, PROTO", false),
            ("PROTO;q=0.2,text/plain;version=0.0.4;q=0.3", false),
            ("application/openmetrics-text,*/*;q=0.1,PROTO;q=0.5", true),
        ] {
            assert_eq!(is_preferred(&accept.replace("PROTO", CONTENT_TYPE)), expected, "{accept}");
        }
    }

    #[test]
    fn a_series_has_its_labels_and_both_kinds_of_buckets() {
        let labels = [("a", "é\\n\",b=\"} 1\r\n# HELP x y\\"), ("b", "")];
        let mut native = NativeBuckets::default();
        [0.0, -1.0, 0.5, 1.0, 1.0, 1.05].into_iter().for_each(|value| native.observe(value));
        let mut encoder = Encoder::default();
        encoder.family("empty", MetricType::Gauge, "");
        encoder.family("time", MetricType::Histogram, "The time.");
        let classic = Buckets { bounds: &[0.5, 1.0], counts: &[3, 2], count: 6, sum: 2.55 };
        encoder.histogram(&labels, classic);
        encoder.counter("event_count", "", 7);

        let mut translator = Translator::default();
        let mut page = Vec::new();
        translator.add(&Piece { text: encoder.finish(), native: Some(native) }, &mut page);
        translator.end_family(&mut page);
        let mut rest = page.as_slice();
        let [time, events] = [(); 2].map(|()| Family::decode_length_delimited(&mut rest).unwrap());
        assert!(rest.is_empty());
        assert_eq!(events.series[0].counter.as_ref().unwrap().value, 7.0);
        assert_eq!((&*time.name, &*time.help, time.kind), ("time", "The time.", HISTOGRAM));
        assert!(time.series[0].labels.iter().map(|it| (&*it.name, &*it.value)).eq(labels));
        let time = time.series[0].histogram.as_ref().unwrap();
        assert_eq!((time.count, time.sum, time.schema, time.zeros), (6, 2.55, Some(3), Some(1)));
        assert!(
            time.classic
                .iter()
                .map(|it| (it.upper_bound, it.cumulative_count))
                .eq([(0.5, 3), (1.0, 5)])
        );
        assert!(time.positive_spans.iter().map(|it| (it.offset, it.length)).eq([(-8, 1), (7, 2)]));
        assert_eq!(time.positive_deltas, [1, 1, -1]);
        assert_eq!(time.negative_deltas, [1]);
    }
}
