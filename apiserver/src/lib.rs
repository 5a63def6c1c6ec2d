//! Mainstay's etcd v3 and Kubernetes API servers.

pub mod allocator;
mod compat;
mod limits;
pub mod serve;
pub mod testing;

#[doc(inline)]
pub use mainstay_flags as cli;

#[doc(hidden)]
pub use crate::compat::root::*;
