//! The generator of `mainstay-bench kube`. Every load is a YAML file, or a mix of built-in ones.
//!
//! `file` reads a file into a [`ResourceLoad`] (`load`), `built_in` holds ours, and `template`
//! fills in objects. `setup` creates and removes what a load needs, `generator` runs one thread, and
//! `worker` is one client.

mod built_in;
#[cfg(test)]
mod expected_bodies;
mod file;
pub(crate) mod generator;
mod load;
mod setup;
mod template;
mod worker;

pub(crate) use built_in::named_loads;
pub use built_in::{EVERYDAY, WRITE_THROUGHPUT};
pub use load::ResourceLoad;
