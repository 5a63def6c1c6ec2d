//! Mainstay's etcd v3 and Kubernetes API servers.

pub mod allocator;
pub mod cli;
pub mod serve;
