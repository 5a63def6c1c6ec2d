//! The Kubernetes API server.
//!
//! A request passes the `filters` and reaches one of the `handlers`. That calls the `registry` to write or
//! the `reader` to read, both on a `storage`, and builds a `response`. A module imports only those below
//! it; `layering_tests.rs` has the order.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod admission;
pub mod aggregation;
pub mod allocator;
pub mod audit;
pub mod authn;
pub mod authz;
mod backoff;
pub mod bootstrap;
pub mod catalog;
mod client;
pub mod compaction;
pub mod config_file;
pub mod controllers;
pub(crate) mod crd;
mod depth;
pub(crate) mod detached;
pub mod discovery;
pub mod egress;
pub mod encoding;
mod endpoint_reconciler;
mod executors;
pub mod fairness;
pub(crate) mod filters;
pub(crate) mod handlers;
mod handover;
mod identity;
pub(crate) mod informer;
mod interruption;
mod journal;
mod kubelets;
#[cfg(test)]
mod layering_tests;
mod limits;
mod lister;
pub mod metadata;
pub mod metrics;
pub mod options;
mod plugin;
mod pod_references;
mod projection;
pub mod proxy;
pub mod random;
pub mod reader;
pub mod registry;
mod remotes;
mod request_context;
pub mod response;
pub mod server;
mod services;
mod shared_caches;
pub mod storage;
mod tasks;
pub mod watch;
pub mod webhook;
pub mod write_context;

pub use server::{Kube, KubeOptions};
