//! `mainstay-bench cluster`: `command` runs the generator's simulation for each server, `search` picks the
//! next size, and `text`, `page` and `perfdash` show the results.

pub(crate) mod command;
pub(crate) mod page;
pub(crate) mod perfdash;
mod rounds;
mod search;
pub(crate) mod text;
