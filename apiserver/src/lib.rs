//! Mainstay's etcd v3 and Kubernetes API servers.

pub mod allocator;
mod limits;
pub mod serve;
pub mod testing;

#[doc(inline)]
pub use mainstay_flags as cli;
