//! The released parts of pages, which were modules of `compare`.

#[doc(hidden)]
pub mod chart {
    use crate::compare::comparison::CurvePoint;
    pub use crate::report::bars::{BarGroup, bars, ratio_text};
    pub use crate::report::html::escape;
    use crate::report::latency::{percentile_plot, percentile_series};

    pub struct Curve<'a> {
        pub name: &'a str,
        pub points: Vec<CurvePoint>,
    }

    #[must_use]
    pub fn curves(title: &str, curves: &[Curve<'_>]) -> String {
        let series = curves.iter().enumerate();
        let series =
            series.flat_map(|(colour, curve)| percentile_series(curve.name, colour, &curve.points));
        percentile_plot(series).svg(title)
    }
}

#[doc(hidden)]
pub mod scale {
    pub use crate::report::scale::{LogScale, halvings, percentile_ticks};
}

#[doc(hidden)]
pub mod sheet {
    use crate::report::html;
    pub use crate::report::html::{foot, head};
    use mainstay_generator::servers::peer::PeerInfo;

    pub fn table<'a>(
        out: &mut String,
        peers: &[PeerInfo],
        rows: impl Iterator<Item = (&'a str, Vec<String>)>,
    ) {
        let rows = rows.map(|(title, values)| html::row(title, values));
        html::table(out, &html::server_columns(peers), rows);
    }

    pub fn line(out: &mut String, title: &str, values: impl Iterator<Item = String>) {
        out.push_str(&format!("{title:<34}"));
        out.extend(values.map(|value| format!("{value:>16}")));
        out.push('\n');
    }
}
