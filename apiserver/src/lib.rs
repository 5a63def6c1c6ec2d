//! Mainstay's etcd v3 and Kubernetes API servers.

pub mod allocator;
pub mod cli;
mod compat;
pub mod serve;

#[doc(hidden)]
pub use crate::compat::root::*;
