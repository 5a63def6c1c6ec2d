//! The one reader of backups and WAL archives, for `restore`, `archive`, `history` and `undelete`.
//!
//! `catalog` lists a location's histories and chooses one. `copies` is what the location has of that
//! one, with a `span` for each archive, and `log` reads those as one sequence, ordered by index. Only
//! `clocks` looks at times, to turn one into an index. `restore` rebuilds the store at one point, and
//! `verify` is `mainstayctl archive`.

mod backup;
mod catalog;
mod clocks;
mod copies;
mod log;
mod restore;
mod span;
mod times;
mod verify;

pub(crate) use backup::read_backup;
pub(crate) use catalog::{Catalog, SourceFlags};
pub(crate) use copies::Copies;
pub(crate) use log::{Problem, report, scan};
pub(crate) use restore::{Rebuilt, Target, TargetFlags};
pub(crate) use times::format_time;
pub(crate) use verify::Verify;
