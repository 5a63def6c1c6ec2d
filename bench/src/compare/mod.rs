//! `mainstay-bench compare`: one measurement (`measure`), the results (`results`, `comparison`, `statistics`) and the
//! report (`page`).

pub mod command;
pub mod comparison;
pub mod measure;
pub mod page;
mod results;
pub mod statistics;
