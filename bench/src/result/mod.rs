//! The results of a run: as data (`figures`, `curve`), for a terminal (`summary`), and in
//! HdrHistogram's formats (`hdr_log`, `percentiles`) and perfdash's (`perfdash`).

pub(crate) mod cost;
pub mod curve;
pub(crate) mod endpoints;
pub mod figures;
pub mod hdr_log;
pub(crate) mod histogram;
pub(crate) mod host;
pub(crate) mod identity;
pub(crate) mod metrics;
pub mod percentiles;
pub(crate) mod perfdash;
pub(crate) mod roles;
pub(crate) mod saved;
pub mod summary;
pub(crate) mod warnings;
pub(crate) mod written;
