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

pub use mainstay_generator::{interrupt, limits, proc, sys};

/// Load on an API server.
pub mod kube {
    pub use mainstay_generator::kube::{client, config, mix, nodes, objects, protobuf, watchers};
    pub use mainstay_generator::servers::api_server;
}

/// The results of a run: as data, for a terminal, and in HdrHistogram's formats.
pub mod result {
    pub use mainstay_generator::result::{curve, figures, hdr_log, percentiles, summary};
}
