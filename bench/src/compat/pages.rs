//! The released parts of pages, which were modules of `compare`.

#[doc(hidden)]
pub mod chart {
    pub use crate::report::bars::{BarGroup, Curve, bars, curves, escape, ratio_text};
}

#[doc(hidden)]
pub mod scale {
    pub use crate::report::scale::{LogScale, halvings, percentile_ticks};
}

#[doc(hidden)]
pub mod sheet {
    pub use crate::report::sheet::{foot, head, line, table};
}
