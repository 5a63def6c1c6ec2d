//! Line and area charts as inline SVG, with linear or logarithmic axes.

use super::html::{COLOURS, Card};
use crate::report::bars::{escape, tick_label};
use crate::report::scale::LogScale;
use crate::result::summary::grouped;
use std::fmt::Write;

const WIDTH: f64 = 440.0;
const HEIGHT: f64 = 290.0;
const LEFT: f64 = 58.0;
const RIGHT: f64 = WIDTH - 20.0;
const TOP: f64 = 12.0;
const BOTTOM: f64 = HEIGHT - 42.0;
/// The least distance between labels on the horizontal axis.
const LABEL_WIDTH: f64 = 52.0;

/// How values map to one direction.
#[derive(Clone, Copy)]
pub(crate) struct Axis {
    /// Shown below a horizontal axis.
    title: &'static str,
    is_logarithmic: bool,
    /// Linear ticks are round multiples of this.
    unit: f64,
    format: fn(f64) -> String,
}

impl Axis {
    pub(crate) fn count(title: &'static str) -> Self {
        let format = |value: f64| match value < 100.0 {
            true => ((value * 1000.0).round() / 1000.0).to_string(),
            false => grouped(value, 0),
        };
        Self { title, is_logarithmic: false, unit: 1.0, format }
    }

    /// Microseconds, logarithmic.
    pub(crate) fn latency() -> Self {
        Self { title: "latency", is_logarithmic: true, unit: 1.0, format: tick_label }
    }

    pub(crate) fn percent() -> Self {
        Self { format: |value| format!("{} %", (value * 100.0).round() / 100.0), ..Self::count("") }
    }

    pub(crate) fn bytes() -> Self {
        let format = |bytes: f64| match bytes < 1e9 {
            true => format!("{:.0} MB", bytes / 1e6),
            false => format!("{} GB", (bytes / 1e8).round() / 10.0),
        };
        Self { unit: 1e6, format, ..Self::count("") }
    }

    pub(crate) fn logarithmic(self) -> Self {
        Self { is_logarithmic: true, ..self }
    }

    pub(crate) fn linear(self) -> Self {
        Self { is_logarithmic: false, ..self }
    }

    fn can_show(&self, value: f64) -> bool {
        value.is_finite() && (value > 0.0 || (value == 0.0 && !self.is_logarithmic))
    }

    /// The ticks for these values. The first and the last are the ends of the axis.
    fn ticks(&self, values: impl Iterator<Item = f64>) -> Vec<f64> {
        let (min, max) =
            values.fold((f64::INFINITY, 0.0f64), |(min, max), at| (min.min(at), max.max(at)));
        if self.is_logarithmic {
            return LogScale::new(min, max).ticks;
        }
        let max = if max > 0.0 { max / self.unit } else { 1.0 };
        let power = 10f64.powf((max / 6.0).log10().floor());
        let steps = [1.0, 2.0, 5.0, 10.0].map(|step| step * power);
        let step = steps.into_iter().find(|step| max / step <= 6.0).unwrap_or(max);
        (0..=(max / step).ceil() as u32).map(|tick| f64::from(tick) * step * self.unit).collect()
    }

    /// 0 at the first tick, 1 at the last.
    fn fraction(&self, ticks: &[f64], value: f64) -> f64 {
        let scaled = |value: f64| if self.is_logarithmic { value.ln() } else { value };
        let [low, high] = [ticks.first(), ticks.last()].map(|end| scaled(*end.unwrap_or(&1.0)));
        if high > low { ((scaled(value) - low) / (high - low)).clamp(0.0, 1.0) } else { 0.0 }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Line,
    Dots,
    Dashed,
    Area,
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
    series: Vec<Series>,
    /// A horizontal line.
    pub(crate) limit: Option<f64>,
    /// Labelled vertical lines.
    pub(crate) marks: Vec<(f64, String)>,
}

impl Plot {
    pub(crate) fn new(x: Axis, y: Axis, series: Vec<Series>) -> Self {
        Self { x, y, series, limit: None, marks: Vec::new() }
    }

    pub(crate) fn card(&self, title: &str, hint: &str) -> Card {
        Card::new(title, hint, &self.svg(title))
    }

    fn can_show(&self, (x, y): (f64, f64)) -> bool {
        self.x.can_show(x) && self.y.can_show(y)
    }

    fn svg(&self, title: &str) -> String {
        let points = || {
            self.series.iter().flat_map(|series| &series.points).filter(|at| self.can_show(**at))
        };
        if points().next().is_none() {
            return String::new();
        }
        let marks = || self.marks.iter().filter(|(at, _)| self.x.can_show(*at));
        let limit = self.limit.filter(|limit| self.y.can_show(*limit));
        let x_ticks = self.x.ticks(points().map(|(x, _)| *x).chain(marks().map(|(at, _)| *at)));
        let y_ticks = self.y.ticks(points().map(|(_, y)| *y).chain(limit));
        let x = |value| LEFT + self.x.fraction(&x_ticks, value) * (RIGHT - LEFT);
        let y = |value| BOTTOM - self.y.fraction(&y_ticks, value) * (BOTTOM - TOP);
        let mut out = format!(
            "<svg viewBox=\"0 0 {WIDTH} {HEIGHT}\" role=\"img\" aria-label=\"{}\">",
            escape(title)
        );
        for &tick in &y_ticks {
            line(&mut out, "grid", [LEFT, y(tick), RIGHT, y(tick)]);
            label(&mut out, "tick end", (LEFT - 6.0, y(tick) + 4.0), &(self.y.format)(tick));
        }
        let mut last_label = f64::NEG_INFINITY;
        for &tick in &x_ticks {
            line(&mut out, "grid", [x(tick), TOP, x(tick), BOTTOM]);
            if x(tick) - last_label >= LABEL_WIDTH {
                last_label = x(tick);
                label(&mut out, "tick middle", (x(tick), BOTTOM + 17.0), &(self.x.format)(tick));
            }
        }
        label(&mut out, "axis middle", (f64::midpoint(LEFT, RIGHT), HEIGHT - 6.0), self.x.title);
        if let Some(limit) = limit {
            line(&mut out, "mark", [LEFT, y(limit), RIGHT, y(limit)]);
            label(&mut out, "note", (LEFT + 4.0, y(limit) + 13.0), "limit");
        }
        for series in &self.series {
            self.draw(&mut out, series, |(at_x, at_y)| (x(at_x), y(at_y)));
        }
        for (row, (at, text)) in marks().enumerate() {
            line(&mut out, "mark", [x(*at), TOP, x(*at), BOTTOM]);
            let (class, offset) =
                if x(*at) > WIDTH * 0.55 { ("note end", -4.0) } else { ("note", 4.0) };
            label(&mut out, class, (x(*at) + offset, TOP + 12.0 + 14.0 * row as f64), text);
        }
        out + "</svg>"
    }

    fn draw(&self, out: &mut String, series: &Series, position: impl Fn((f64, f64)) -> (f64, f64)) {
        let (colour, name) = (series.colour, escape(&series.name));
        let class = match series.style {
            Style::Line | Style::Dots => "line",
            Style::Dashed => "line dashed",
            Style::Area => "area",
        };
        for piece in
            series.points.split(|point| !self.can_show(*point)).filter(|piece| !piece.is_empty())
        {
            // A lone point is repeated, so that its line cap shows it.
            let positions = piece.iter().chain(piece.last()).map(|point| position(*point));
            let path: Vec<_> = positions.map(|(x, y)| format!("{x:.1},{y:.1}")).collect();
            let path = path.join(" ");
            let _ = write!(
                out,
                "<polyline class=\"{class} c{colour}\" points=\"{path}\"><title>{name}</title></polyline>"
            );
            for &point in piece.iter().filter(|_| series.style == Style::Dots) {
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
    fn linear_ticks_are_round_and_cover_the_values() {
        let ticks = |max: f64| Axis::count("").ticks([max].into_iter());
        assert_eq!(ticks(27.0), [0.0, 5.0, 10.0, 15.0, 20.0, 25.0, 30.0]);
        assert_eq!(ticks(1.7), [0.0, 0.5, 1.0, 1.5, 2.0]);
        assert_eq!(ticks(0.0).last(), Some(&1.0));
    }
}
