//! Mainstay's etcd v3 and Kubernetes API servers.

pub mod allocator;
pub mod cli;
mod compat;
mod host;
mod limits;
pub mod serve;
pub mod testing;

#[doc(hidden)]
pub use crate::compat::root::*;
