//! `mainstay-bench compare`: the servers under test (`peer`, `server`, `fleet`), one measurement
//! (`measure`), the results (`comparison`, `statistics`) and the report (`chart`, `scale`, `page`,
//! and `sheet` for what all pages share).

pub mod chart;
pub mod command;
pub mod comparison;
pub mod facts;
pub mod fleet;
pub mod measure;
pub mod page;
pub mod peer;
pub mod scale;
pub mod server;
pub mod sheet;
pub mod statistics;
pub(crate) mod subject;
