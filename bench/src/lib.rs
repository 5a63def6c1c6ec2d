//! Load generation and side-by-side measurement of etcd v3 servers and Kubernetes API servers.
//!
//! It uses only public protocols (gRPC and HTTP/2) and `/proc`, so the same measurement works on
//! any compatible server.

pub mod catchup;
mod claim;
pub mod cli;
mod cluster;
pub mod compare;
mod compat;
mod conditions;
pub mod data;
pub mod failover;
pub mod floor;
pub mod interrupt;
pub mod kube;
pub mod limits;
pub mod load;
pub mod proc;
mod replay;
mod report;
pub mod result;
mod scaling;
pub mod start;
pub mod sys;
mod tail;
