//! Bar charts as inline SVG.

use std::fmt::Write;

use super::html::{COLOURS, escape};
use super::plot::WIDTH;
use crate::compare::statistics::Spread;
use mainstay_generator::result::unit::Unit;

/// Bars of several peers for one label, for example one client count.
pub(crate) struct BarGroup {
    /// What the bars have in common; may be empty.
    pub label: String,
    /// One value per peer; `None` where it was not measured.
    pub values: Vec<Option<Spread>>,
}

const BAR_HEIGHT: f64 = 16.0;
const BAR_STEP: f64 = 21.0;
const BAR_LENGTH: f64 = 260.0;
const GROUP_LABEL_HEIGHT: f64 = 20.0;
const GROUP_GAP: f64 = 10.0;

/// Horizontal bars with the range over the rounds as a whisker and the median written beside.
/// Each group has a scale of its own: numbers of 1 and of 1,000 clients do not share one.
#[must_use]
pub(crate) fn bars(title: &str, unit: Unit, names: &[&str], groups: &[BarGroup]) -> String {
    let label_height =
        |group: &BarGroup| if group.label.is_empty() { 0.0 } else { GROUP_LABEL_HEIGHT };
    let height: f64 = groups
        .iter()
        .map(|group| label_height(group) + group.values.len() as f64 * BAR_STEP + GROUP_GAP)
        .sum();
    let mut out = format!(
        "<svg viewBox=\"0 0 {WIDTH} {height}\" role=\"img\" aria-label=\"{}\">",
        escape(title)
    );
    let mut y = 0.0;
    for group in groups {
        if !group.label.is_empty() {
            let _ = write!(
                out,
                "<text class=\"label\" x=\"0\" y=\"{:.1}\">{}</text>",
                y + 13.0,
                escape(&group.label)
            );
        }
        y += label_height(group);
        let longest = group.values.iter().flatten().map(|spread| spread.max).fold(0.0, f64::max);
        for (number, value) in group.values.iter().enumerate() {
            if let Some(spread) = value {
                let name = names.get(number).copied().unwrap_or_default();
                let bar = Bar { y, number, longest, unit, spread, base: group.values[0].as_ref() };
                bar.draw(name, &mut out);
            }
            y += BAR_STEP;
        }
        y += GROUP_GAP;
    }
    out.push_str("</svg>");
    out
}

struct Bar<'a> {
    y: f64,
    number: usize,
    longest: f64,
    unit: Unit,
    spread: &'a Spread,
    base: Option<&'a Spread>,
}

impl Bar<'_> {
    fn draw(&self, name: &str, out: &mut String) {
        let length =
            |value: f64| if self.longest > 0.0 { value / self.longest * BAR_LENGTH } else { 0.0 };
        let low = length(self.spread.min);
        let middle = length(self.spread.median);
        let high = length(self.spread.max);
        let center = self.y + BAR_HEIGHT / 2.0;
        let _ = write!(
            out,
            "<g><title>{}: {} ({} – {})</title>\
             <rect class=\"bar c{}\" x=\"0\" y=\"{:.1}\" width=\"{:.1}\" height=\"{BAR_HEIGHT}\" rx=\"2\"/>\
             <path class=\"whisker\" d=\"M{low:.1} {center:.1}H{high:.1}M{low:.1} {:.1}v6M{high:.1} {:.1}v6\"/>\
             <text class=\"value\" x=\"{:.1}\" y=\"{:.1}\">{}</text>",
            escape(name),
            self.unit.format(self.spread.median),
            self.unit.format(self.spread.min),
            self.unit.format(self.spread.max),
            self.number % COLOURS,
            self.y,
            middle.max(1.0),
            center - 3.0,
            center - 3.0,
            high.max(middle) + 7.0,
            center + 4.5,
            self.unit.format(self.spread.median)
        );
        let ratio = self.base.filter(|_| self.number > 0).and_then(|base| self.spread.ratio(base));
        if let Some(ratio) = ratio {
            let _ = write!(
                out,
                "<text class=\"ratio end\" x=\"{WIDTH}\" y=\"{:.1}\">{}</text>",
                center + 4.5,
                ratio_text(ratio)
            );
        }
        out.push_str("</g>");
    }
}

/// Formats a ratio with about three significant digits.
#[must_use]
pub(crate) fn ratio_text(ratio: f64) -> String {
    if ratio >= 100.0 {
        format!("{ratio:.0}×")
    } else if ratio >= 10.0 {
        format!("{ratio:.1}×")
    } else if ratio >= 0.1 {
        format!("{ratio:.2}×")
    } else {
        format!("{ratio:.3}×")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spread(median: f64) -> Spread {
        Spread { median, min: median * 0.9, max: median * 1.1 }
    }

    fn numbers(svg: &str, attribute: &str) -> Vec<f64> {
        let marker = format!(" {attribute}=\"");
        svg.split(&marker)
            .skip(1)
            .map(|rest| rest.split('"').next().unwrap().parse().unwrap())
            .collect()
    }

    #[test]
    fn bars_are_as_long_as_their_values_and_stay_inside() {
        let groups = [
            BarGroup {
                label: "1 client".into(),
                values: vec![Some(spread(50.0)), Some(spread(100.0))],
            },
            BarGroup { label: String::new(), values: vec![Some(spread(0.0)), None] },
        ];
        let svg = bars("t <&>", Unit::Plain, &["old <", "new"], &groups);
        let widths = numbers(&svg, "width");
        assert_eq!(widths.len(), 3, "a missing value has no bar");
        assert!((widths[1] / widths[0] - 2.0).abs() < 0.01, "{widths:?}");
        assert_eq!(widths[2], 1.0, "a zero can still be seen");
        assert!(numbers(&svg, "x").into_iter().all(|x| (0.0..=WIDTH).contains(&x)), "{svg}");
        assert!(
            svg.contains("2.00×") && svg.contains("old &lt;") && svg.contains("t &lt;&amp;&gt;")
        );
        assert!(!svg.contains("NaN") && !svg.contains("inf"), "{svg}");
    }

    #[test]
    fn labels() {
        for (ratio, expected) in [
            (0.0147, "0.015×"),
            (0.333, "0.33×"),
            (2.0, "2.00×"),
            (12.34, "12.3×"),
            (123.4, "123×"),
        ] {
            assert_eq!(ratio_text(ratio), expected);
        }
    }
}
