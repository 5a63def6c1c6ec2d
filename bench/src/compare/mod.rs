//! `mainstay-bench compare`: the servers under test (`peer`, `server`, `fleet`, `testbed`), one
//! measurement (`measure`), the results (`results`, `comparison`, `statistics`) and the
//! report (`page`).

pub mod command;
pub mod comparison;
pub mod fleet;
pub mod machine;
pub mod measure;
pub mod page;
pub mod peer;
mod results;
pub mod server;
pub(crate) mod settle;
pub mod statistics;
pub(crate) mod subject;
pub(crate) mod testbed;

#[doc(hidden)]
pub use crate::compat::pages::*;

#[doc(hidden)]
pub use crate::compat::compare::*;
