//! Load generation and side-by-side measurement of etcd v3 servers and Kubernetes API servers.
//!
//! It uses only public protocols (gRPC and HTTP/2) and `/proc`, so the same measurement works on
//! any compatible server.
//!
//! This crate has the commands and their reports, and is compiled without optimization in every profile.
//! The load and its measurement are in `mainstay-generator`.

pub mod catchup;
pub mod cli;
mod cluster;
pub mod compare;
pub mod data;
pub mod failover;
pub mod floor;
pub mod load;
mod replay;
mod report;
mod scaling;
pub mod start;
mod tail;
