//! The results of a run: as data (`figures`, `curve`), for a terminal (`summary`), and in
//! HdrHistogram's formats (`hdr_log`, `percentiles`) and perfdash's (`perfdash`).

pub mod cost;
pub mod curve;
pub mod endpoints;
pub mod figures;
pub mod hdr_log;
pub mod histogram;
pub mod host;
pub mod identity;
pub mod metrics;
pub mod percentiles;
pub mod perfdash;
pub mod roles;
pub mod saved;
pub mod summary;
pub mod unit;
pub mod warnings;
pub mod written;
