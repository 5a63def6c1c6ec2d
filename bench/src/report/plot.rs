//! Line, area and scatter charts as inline SVG. Colours and type come from the page's style sheet, so
//! that they follow light and dark.

use super::html::{COLOURS, Card, escape};
use super::scale::{halvings, logarithmic_ticks, percentile_ticks};
use mainstay_generator::result::summary::grouped;
use std::fmt::Write;

pub(super) const WIDTH: f64 = 440.0;
const HEIGHT: f64 = 290.0;
const LEFT: f64 = 58.0;
/// The width and height of a chart across the whole page.
const FULL_SIZE: (f64, f64) = (1000.0, 220.0);
const TOP: f64 = 12.0;
const RIGHT_MARGIN: f64 = 20.0;
const BOTTOM_MARGIN: f64 = 42.0;
/// The width of a character of a label, with its share of the gap to the next label.
const CHARACTER_WIDTH: f64 = 8.0;
/// Space for the maximum after the last percentile, as a fraction of the axis.
const MAXIMUM_ROOM: f64 = 0.1;

#[derive(Clone, Copy, PartialEq)]
enum Scale {
    /// From 0, with ticks at round multiples of `unit`.
    Linear {
        unit: f64,
    },
    Logarithmic,
    /// See [`halvings`].
    Percentile,
}

impl Scale {
    fn position(self, value: f64) -> f64 {
        match self {
            Self::Linear { .. } => value,
            Self::Logarithmic => value.ln(),
            Self::Percentile => halvings(value),
        }
    }
}

/// How values map to one direction.
#[derive(Clone, Copy)]
pub(crate) struct Axis {
    /// Shown below a horizontal axis.
    title: &'static str,
    scale: Scale,
    format: fn(f64) -> String,
}

/// Formats microseconds without trailing zeros.
fn time_label(microseconds: f64) -> String {
    let (value, unit) = match microseconds {
        us if us < 1e3 => (us, "µs"),
        us if us < 1e6 => (us / 1e3, "ms"),
        us => (us / 1e6, "s"),
    };
    format!("{} {unit}", (value * 1000.0).round() / 1000.0)
}

impl Axis {
    pub(crate) fn count(title: &'static str) -> Self {
        let format = |value: f64| {
            if value < 100.0 {
                ((value * 1000.0).round() / 1000.0).to_string()
            } else {
                grouped(value, 0)
            }
        };
        Self { title, scale: Scale::Linear { unit: 1.0 }, format }
    }

    /// Microseconds, logarithmic.
    pub(crate) fn latency() -> Self {
        Self { title: "latency", scale: Scale::Logarithmic, format: time_label }
    }

    /// From 0 to 100, which is the maximum.
    pub(crate) fn percentile() -> Self {
        let format = |value: f64| {
            if value < 100.0 { ((value * 1e4).round() / 1e4).to_string() } else { "max".to_owned() }
        };
        Self { title: "percentile of operations", scale: Scale::Percentile, format }
    }

    pub(crate) fn percent() -> Self {
        Self { format: |value| format!("{} %", (value * 100.0).round() / 100.0), ..Self::count("") }
    }

    pub(crate) fn bytes() -> Self {
        let format = |bytes: f64| {
            if bytes < 1e9 {
                format!("{:.0} MB", bytes / 1e6)
            } else {
                format!("{} GB", (bytes / 1e8).round() / 10.0)
            }
        };
        Self { scale: Scale::Linear { unit: 1e6 }, format, ..Self::count("") }
    }

    pub(crate) fn logarithmic(self) -> Self {
        Self { scale: Scale::Logarithmic, ..self }
    }

    pub(crate) fn linear(self) -> Self {
        Self { scale: Scale::Linear { unit: 1.0 }, ..self }
    }

    fn can_show(&self, value: f64) -> bool {
        value.is_finite() && (value > 0.0 || (value == 0.0 && self.scale != Scale::Logarithmic))
    }

    /// The part of the axis that shows these values.
    fn fit(&self, values: impl Iterator<Item = f64>) -> Extent {
        let scale = self.scale;
        let values = values.filter(|value| scale.position(*value).is_finite());
        let (min, max) =
            values.fold((f64::INFINITY, 0.0f64), |(min, max), at| (min.min(at), max.max(at)));
        let ticks = match scale {
            Scale::Linear { unit } => linear_ticks(max / unit).map(|tick| tick * unit).collect(),
            Scale::Logarithmic => logarithmic_ticks(min, max),
            Scale::Percentile => {
                let last = halvings(max).max(1.0);
                let labels = percentile_ticks(last).into_iter();
                let ticks = labels.filter_map(|(_, label)| label.parse().ok()).chain([100.0]);
                let ends = [0.0, last * (1.0 + MAXIMUM_ROOM)];
                return Extent { scale, ends, ticks: ticks.collect() };
            }
        };
        let ends = [ticks.first(), ticks.last()].map(|end| scale.position(*end.unwrap_or(&1.0)));
        Extent { scale, ends, ticks }
    }
}

/// At most seven round numbers from 0 to at least `max`.
fn linear_ticks(max: f64) -> impl Iterator<Item = f64> {
    let max = if max > 0.0 { max } else { 1.0 };
    let power = 10f64.powf((max / 6.0).log10().floor());
    let steps = [1.0, 2.0, 5.0, 10.0].map(|step| step * power);
    let step = steps.into_iter().find(|step| max / step <= 6.0).unwrap_or(max);
    (0..=(max / step).ceil() as u32).map(move |tick| f64::from(tick) * step)
}

/// The part of an axis that a chart shows.
struct Extent {
    scale: Scale,
    /// As positions on the scale.
    ends: [f64; 2],
    ticks: Vec<f64>,
}

impl Extent {
    /// 0 at the low end, 1 at the high end.
    fn fraction(&self, value: f64) -> f64 {
        let [low, high] = self.ends;
        let at = self.scale.position(value);
        if high > low { ((at - low) / (high - low)).clamp(0.0, 1.0) } else { 0.0 }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Line,
    Dots,
    Scatter,
    Dashed,
    Area,
    Band,
}

/// One line. It has a gap wherever a point cannot be shown.
pub(crate) struct Series {
    name: String,
    colour: usize,
    points: Vec<(f64, f64)>,
    style: Style,
}

impl Series {
    pub(crate) fn new(name: &str, colour: usize, points: Vec<(f64, f64)>) -> Self {
        Self { name: name.to_owned(), colour: colour % COLOURS, points, style: Style::Line }
    }

    pub(crate) fn with_dots(self) -> Self {
        Self { style: Style::Dots, ..self }
    }

    /// Dots without a line.
    pub(crate) fn scattered(self) -> Self {
        Self { style: Style::Scatter, ..self }
    }

    /// A shaded range; its points are the outline.
    pub(crate) fn band(self) -> Self {
        Self { style: Style::Band, ..self }
    }

    pub(crate) fn dashed(self) -> Self {
        Self { style: Style::Dashed, ..self }
    }

    /// Filled; its first and last point must lie on the horizontal axis.
    pub(crate) fn filled(self) -> Self {
        Self { style: Style::Area, ..self }
    }
}

/// A chart.
pub(crate) struct Plot {
    x: Axis,
    y: Axis,
    pub(crate) series: Vec<Series>,
    /// A horizontal line.
    pub(crate) limit: Option<f64>,
    /// Labelled vertical lines.
    pub(crate) marks: Vec<(f64, String)>,
    /// The end and the name of each part of the horizontal axis. With any, the chart is page-wide.
    pub(crate) phases: Vec<(f64, String)>,
}

impl Plot {
    pub(crate) fn new(x: Axis, y: Axis, series: Vec<Series>) -> Self {
        Self { x, y, series, limit: None, marks: Vec::new(), phases: Vec::new() }
    }

    pub(crate) fn card(&self, title: &str, hint: &str) -> Card {
        Card::new(title, hint, &self.svg(title))
    }

    fn can_show(&self, (x, y): (f64, f64)) -> bool {
        self.x.can_show(x) && self.y.can_show(y)
    }

    pub(crate) fn svg(&self, title: &str) -> String {
        let points = || {
            self.series.iter().flat_map(|series| &series.points).filter(|at| self.can_show(**at))
        };
        if points().next().is_none() {
            return String::new();
        }
        let marks = || self.marks.iter().filter(|(at, _)| self.x.can_show(*at));
        let limit = self.limit.filter(|limit| self.y.can_show(*limit));
        let mut x_extent = self.x.fit(points().map(|(x, _)| *x).chain(marks().map(|(at, _)| *at)));
        let y_extent = self.y.fit(points().map(|(_, y)| *y).chain(limit));
        let (width, height) = if self.phases.is_empty() { (WIDTH, HEIGHT) } else { FULL_SIZE };
        let right = width - RIGHT_MARGIN;
        let bottom = height - BOTTOM_MARGIN;
        if let Some((end, _)) = self.phases.last() {
            x_extent.ends[1] = *end;
            x_extent.ticks =
                [0.0].into_iter().chain(self.phases.iter().map(|(end, _)| *end)).collect();
        }
        let x = |value| LEFT + x_extent.fraction(value) * (right - LEFT);
        let y = |value| bottom - y_extent.fraction(value) * (bottom - TOP);
        let mut out = format!(
            "<svg viewBox=\"0 0 {width} {height}\" role=\"img\" aria-label=\"{}\">",
            escape(title)
        );
        for &tick in &y_extent.ticks {
            line(&mut out, "grid", [LEFT, y(tick), right, y(tick)]);
            label(&mut out, "tick end", (LEFT - 6.0, y(tick) + 4.0), &(self.y.format)(tick));
        }
        let mut labelled_up_to = f64::NEG_INFINITY;
        for &tick in &x_extent.ticks {
            line(&mut out, "grid", [x(tick), TOP, x(tick), bottom]);
            let text = (self.x.format)(tick);
            let half_width = text.chars().count() as f64 * CHARACTER_WIDTH / 2.0;
            if x(tick) - half_width >= labelled_up_to {
                labelled_up_to = x(tick) + half_width;
                label(&mut out, "tick middle", (x(tick), bottom + 17.0), &text);
            }
        }
        label(&mut out, "axis middle", (f64::midpoint(LEFT, right), height - 6.0), self.x.title);
        for (start, (end, name)) in x_extent.ticks.iter().zip(&self.phases) {
            label(&mut out, "tick middle", (x(start.midpoint(*end)), TOP - 5.0), name);
        }
        if let Some(limit) = limit {
            line(&mut out, "mark", [LEFT, y(limit), right, y(limit)]);
            label(&mut out, "note", (LEFT + 4.0, y(limit) + 13.0), "limit");
        }
        for series in &self.series {
            self.draw(&mut out, series, |(at_x, at_y)| (x(at_x), y(at_y)));
        }
        for (row, (at, text)) in marks().enumerate() {
            line(&mut out, "mark", [x(*at), TOP, x(*at), bottom]);
            let (class, offset) =
                if x(*at) > width * 0.55 { ("note end", -4.0) } else { ("note", 4.0) };
            label(&mut out, class, (x(*at) + offset, TOP + 12.0 + 14.0 * row as f64), text);
        }
        out + "</svg>"
    }

    fn draw(&self, out: &mut String, series: &Series, position: impl Fn((f64, f64)) -> (f64, f64)) {
        let colour = series.colour;
        let name = escape(&series.name);
        let class = match series.style {
            Style::Line | Style::Dots | Style::Scatter => "line",
            Style::Band => "band",
            Style::Dashed => "line dashed",
            Style::Area => "area",
        };
        for piece in
            series.points.split(|point| !self.can_show(*point)).filter(|piece| !piece.is_empty())
        {
            // A lone point is repeated, so that its line cap shows it.
            let positions = piece
                .iter()
                .chain(piece.first().filter(|_| piece.len() == 1))
                .map(|point| position(*point));
            let path: Vec<_> = positions.map(|(x, y)| format!("{x:.1},{y:.1}")).collect();
            let path = path.join(" ");
            if series.style != Style::Scatter {
                let _ = write!(
                    out,
                    "<polyline class=\"{class} c{colour}\" points=\"{path}\"><title>{name}</title></polyline>"
                );
            }
            for &point in
                piece.iter().filter(|_| matches!(series.style, Style::Dots | Style::Scatter))
            {
                let (x, y) = position(point);
                let _ = write!(
                    out,
                    "<circle class=\"dot c{colour}\" cx=\"{x:.1}\" cy=\"{y:.1}\" r=\"3.2\">\
                     <title>{name}: {}, {}</title></circle>",
                    (self.x.format)(point.0),
                    (self.y.format)(point.1)
                );
            }
        }
    }
}

fn line(out: &mut String, class: &str, [x1, y1, x2, y2]: [f64; 4]) {
    let _ = write!(
        out,
        "<line class=\"{class}\" x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\"/>"
    );
}

fn label(out: &mut String, class: &str, (x, y): (f64, f64), text: &str) {
    let _ =
        write!(out, "<text class=\"{class}\" x=\"{x:.1}\" y=\"{y:.1}\">{}</text>", escape(text));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn points_that_cannot_be_shown_leave_a_gap_and_text_is_escaped() {
        let points = vec![(1.0, 10.0), (2.0, 0.0), (3.0, f64::INFINITY), (4.0, 20.0), (5.0, 90.0)];
        let mut plot =
            Plot::new(Axis::count("s"), Axis::latency(), vec![Series::new("<a>", 9, points)]);
        plot.marks.push((2.0, "<b>".to_owned()));
        let svg = plot.svg("<c>");
        assert_eq!(svg.matches("<polyline class=\"line c1\"").count(), 2, "{svg}");
        for raw in ["<a>", "<b>", "<c>", "NaN", "inf"] {
            assert!(!svg.contains(raw), "{raw} in {svg}");
        }
        assert_eq!(Plot::new(Axis::count(""), Axis::latency(), Vec::new()).svg(""), "");
    }

    #[test]
    fn times_have_no_trailing_zeros() {
        assert_eq!([0.5, 200.0, 5000.0, 2e6].map(time_label), ["0.5 µs", "200 µs", "5 ms", "2 s"]);
    }

    #[test]
    fn percentile_curves_rise_to_the_right_and_stay_inside() {
        let percentiles = [0.0, 50.0, 75.0, 99.0, 99.9, 100.0].into_iter();
        let points = percentiles.zip([100.0, 300.0, 900.0, 2700.0, 8100.0, 24_300.0]).collect();
        let series = vec![Series::new("a", 0, points)];
        let svg = Plot::new(Axis::percentile(), Axis::latency(), series).svg("");
        let path = svg.split("points=\"").nth(1).unwrap().split('"').next().unwrap();
        let coordinates: Vec<(f64, f64)> =
            (path.split(' ').filter_map(|pair| pair.split_once(',')))
                .map(|(x, y)| (x.parse().unwrap(), y.parse().unwrap()))
                .collect();
        assert_eq!(coordinates.len(), 6);
        assert!(coordinates.is_sorted_by(|a, b| a.0 < b.0 && a.1 > b.1), "{coordinates:?}");
        let is_inside = |(x, y): &(f64, f64)| {
            (LEFT..=WIDTH - RIGHT_MARGIN).contains(x) && (TOP..=HEIGHT - BOTTOM_MARGIN).contains(y)
        };
        assert!(coordinates.iter().all(is_inside), "{coordinates:?}");
        assert!(svg.contains(">99.9<") && svg.contains(">max<") && !svg.contains("NaN"), "{svg}");
    }

    #[test]
    fn linear_ticks_are_round_and_cover_the_values() {
        let ticks = |max: f64| Axis::count("").fit([max].into_iter()).ticks;
        assert_eq!(ticks(27.0), [0.0, 5.0, 10.0, 15.0, 20.0, 25.0, 30.0]);
        assert_eq!(ticks(1.7), [0.0, 0.5, 1.0, 1.5, 2.0]);
        assert_eq!(ticks(0.0).last(), Some(&1.0));
    }
}
