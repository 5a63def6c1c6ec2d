//! `mainstay-bench compare`: one measurement (`measure`), the results (`results`, `comparison`, `statistics`) and the
//! report (`page`).

pub(crate) mod command;
pub(crate) mod comparison;
pub(crate) mod measure;
pub(crate) mod page;
mod results;
pub(crate) mod statistics;
