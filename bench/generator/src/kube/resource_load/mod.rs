//! The generator of `mainstay-bench kube`. Every load is a YAML file, or a mix of built-in ones.
//!
//! `file` reads a file into a [`ResourceLoad`] (`load`), `built_in` holds ours, and `template`
//! fills in objects. `setup` creates and removes what a load needs, `generator` runs one thread, and
//! `worker` is one client.

mod built_in;
#[cfg(test)]
mod expected_bodies;
mod file;
pub mod generator;
mod load;
mod setup;
mod template;
mod worker;

pub use built_in::{EVERYDAY, WRITE_THROUGHPUT, named_loads};
pub use load::ResourceLoad;
