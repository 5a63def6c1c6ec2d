//! The doors of Mainstay: etcd v3 and Kubernetes.

pub mod allocator;
pub mod cli;
pub mod serve;
