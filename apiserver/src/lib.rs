//! Mainstay's etcd v3 and Kubernetes API servers.

pub mod allocator;
mod limits;
pub mod serve;
pub mod testing;

pub use mainstay_flags::full_command;
