//! Load generation and side-by-side measurement of etcd v3 servers and Kubernetes API servers.
//!
//! It uses only public protocols (gRPC and HTTP/2) and `/proc`, so the same measurement works on
//! any compatible server.
//!
//! This crate has the commands and their reports, and is compiled without optimization in every profile.
//! The load and its measurement are in `mainstay-generator`.

pub(crate) mod catchup;
pub mod cli;
mod cluster;
pub(crate) mod compare;
pub(crate) mod data;
pub(crate) mod failover;
pub(crate) mod floor;
pub mod load;
mod replay;
mod report;
mod scaling;
pub mod start;
mod tail;
