//! The charts of one load on several servers: distribution, percentiles, and course over time.

use super::html::{self, Card};
use super::plot::{Axis, Plot, Series};
use crate::compare::comparison::CurvePoint;
use crate::compare::statistics::Spread;
use mainstay_generator::result::curve::{self, Point};
use mainstay_generator::result::histogram::SavedHistogram;
use mainstay_generator::result::saved::{SavedRun, TimePoint};

/// One server's part of a chart.
pub(crate) struct Subject<'a> {
    pub(crate) name: String,
    pub(crate) colour: usize,
    pub(crate) histogram: SavedHistogram,
    pub(crate) timeline: &'a [TimePoint],
}

impl<'a> Subject<'a> {
    /// The latencies of all rounds, and the timeline of the one with the worst p99.
    pub(crate) fn of_rounds(name: &str, colour: usize, rounds: &[&'a SavedRun]) -> Self {
        let mut histogram = SavedHistogram::default();
        rounds.iter().flat_map(|run| &run.details.histogram).for_each(|one| histogram.add(one));
        let worst =
            rounds.iter().max_by(|one, other| one.latency.p99_us.total_cmp(&other.latency.p99_us));
        let timeline = worst.map_or(&[][..], |run| &run.details.timeline);
        Self { name: name.to_owned(), colour, histogram, timeline }
    }
}

/// The charts that follow a page's verdict. `what` has these latencies.
pub(crate) fn opening(out: &mut String, what: &str, subjects: &[Subject<'_>]) {
    if subjects.iter().any(|subject| !subject.histogram.0.is_empty()) {
        html::subheading(out, what);
        html::cards(out, &[histograms(subjects), percentiles(subjects)]);
    }
}

/// Overlaid histograms.
pub(crate) fn histograms(subjects: &[Subject<'_>]) -> Card {
    let series = subjects.iter().map(|subject| {
        let bars = subject.histogram.bars();
        let total = subject.histogram.0.len() as f64;
        let steps = bars.iter().flat_map(|(from, to, count)| {
            [*from, *to].map(|at| (at, *count as f64 * 100.0 / total))
        });
        let first = bars.first().map(|(from, ..)| (*from, 0.0));
        let last = bars.last().map(|(_, to, _)| (*to, 0.0));
        Series::new(
            &subject.name,
            subject.colour,
            first.into_iter().chain(steps).chain(last).collect(),
        )
        .filled()
    });
    let plot = Plot::new(Axis::latency(), Axis::percent(), series.collect());
    plot.card("Latency histogram", "share of the completed operations; left is better")
}

/// Percentile curves.
pub(crate) fn percentiles(subjects: &[Subject<'_>]) -> Card {
    let curve = |subject: &Subject<'_>| {
        (subject.colour, subject.name.clone(), curve::curve(&subject.histogram.0))
    };
    curves(subjects.iter().map(curve).collect())
}

/// Percentile curves, each with its colour and name.
pub(crate) fn curves(named: Vec<(usize, String, Vec<Point>)>) -> Card {
    let point = |point: &Point| {
        let percentile = point.percentile;
        let value = point.latency_us;
        CurvePoint { percentile, latency_us: Spread { median: value, min: value, max: value } }
    };
    let series = named.iter().flat_map(|(colour, name, points)| {
        percentile_series(name, *colour, &points.iter().map(point).collect::<Vec<_>>())
    });
    percentile_plot(series).card("Latency by percentile", "lower is better")
}

pub(crate) fn percentile_plot(series: impl Iterator<Item = Series>) -> Plot {
    Plot::new(Axis::percentile(), Axis::latency(), series.collect())
}

/// One server's curve: the range over the rounds, their median, and dots at p50, p99 and p99.9.
pub(crate) fn percentile_series(name: &str, colour: usize, points: &[CurvePoint]) -> [Series; 3] {
    let low = points.iter().map(|point| (point.percentile, point.latency_us.min));
    let high = points.iter().rev().map(|point| (point.percentile, point.latency_us.max));
    let median = || points.iter().map(|point| (point.percentile, point.latency_us.median));
    let dot = |from: f64| median().find(|(percentile, _)| (from..100.0).contains(percentile));
    let dots = [50.0, 99.0, 99.9].into_iter().filter_map(dot);
    [
        Series::new(name, colour, low.chain(high).collect()).band(),
        Series::new(name, colour, median().collect()),
        Series::new(name, colour, dots.collect()).scattered(),
    ]
}

/// Latency and throughput over time, with `marks` at the given seconds.
pub(crate) fn timelines(subjects: &[Subject<'_>], marks: &[(f64, String)]) -> [Card; 2] {
    type Read = fn(&TimePoint) -> f64;
    let plot = |y: Axis, solid: Read, dashed: Read| {
        let mut all = Vec::new();
        for subject in subjects {
            let series = |read: Read| {
                let points = subject.timeline.iter().map(|point| (point.seconds, read(point)));
                let series = Series::new(&subject.name, subject.colour, points.collect());
                // A line of one point would be invisible.
                if subject.timeline.len() == 1 { series.with_dots() } else { series }
            };
            all.push(series(solid));
            if subject.timeline.iter().any(|point| dashed(point) > 0.0) {
                all.push(series(dashed).dashed());
            }
        }
        let mut plot = Plot::new(Axis::count("seconds"), y, all);
        plot.marks = marks.to_vec();
        plot
    };
    [
        plot(Axis::latency(), |point| point.p99_us, |point| point.p50_us)
            .card("Latency over time", "p99, and p50 dashed; a gap means that nothing completed"),
        plot(
            Axis::count(""),
            |point| point.operations_per_second,
            |point| point.failures_per_second,
        )
        .card("Throughput over time", "completed per second, and failed dashed"),
    ]
}
