//! The results of a run: as data (`figures`, `curve`), for a terminal (`summary`), and in
//! HdrHistogram's formats (`hdr_log`, `percentiles`) and perfdash's (`perfdash`).

#[doc(hidden)]
pub mod cost;
pub mod curve;
#[doc(hidden)]
pub mod endpoints;
pub mod figures;
pub mod hdr_log;
#[doc(hidden)]
pub mod histogram;
#[doc(hidden)]
pub mod host;
#[doc(hidden)]
pub mod identity;
#[doc(hidden)]
pub mod metrics;
pub mod percentiles;
#[doc(hidden)]
pub mod perfdash;
#[doc(hidden)]
pub mod roles;
#[doc(hidden)]
pub mod saved;
pub mod summary;
pub mod unit;
#[doc(hidden)]
pub mod warnings;
#[doc(hidden)]
pub mod written;
