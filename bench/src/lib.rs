//! Load generation and side-by-side measurement of etcd v3 servers and Kubernetes API servers.
//!
//! Everything here speaks public protocols only (gRPC and HTTP over HTTP/2, and what Linux tells
//! about a process in `/proc`), so the same measurement works on any server that speaks them.

pub mod catchup;
pub mod cli;
pub mod compare;
pub mod data;
pub mod failover;
pub mod floor;
pub mod interrupt;
pub mod kube;
pub mod limits;
pub mod load;
pub mod proc;
pub mod result;
pub mod start;
pub mod sys;
