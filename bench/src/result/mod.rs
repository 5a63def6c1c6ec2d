//! The results of a run: as data (`figures`, `curve`), for a terminal (`summary`), and in
//! HdrHistogram's formats (`hdr_log`, `percentiles`).

pub mod curve;
pub mod figures;
pub mod hdr_log;
pub mod percentiles;
pub mod summary;
