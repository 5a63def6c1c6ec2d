//! The Kubernetes API server.
//!
//! A request passes the `filters` and reaches one of the `handlers`. That calls the `registry`, which
//! implements the verbs common to all resources on a `storage`, and builds a `response`.

pub mod catalog;
pub mod encoding;
mod kubelets;
pub mod metadata;
pub mod reader;
mod remotes;
mod services;
mod tasks;
pub mod write_context;
pub mod admission;
pub mod aggregation;
pub mod allocator;
pub mod audit;
pub mod authn;
pub mod authz;
mod backoff;
pub mod bootstrap;
pub mod compaction;
mod compat;
pub mod config_file;
pub mod controllers;
pub mod crd;
pub mod detached;
pub mod discovery;
mod endpoint_reconciler;
pub mod fairness;
pub mod filters;
pub mod handlers;
pub mod informer;
mod limits;
mod lister;
pub mod metrics;
pub mod options;
mod pod_references;
pub mod proxy;
pub mod random;
pub mod registry;
mod request_context;
pub mod response;
pub mod server;
mod shared_caches;
pub mod slices;
pub mod storage;
pub mod watch;
pub mod webhook;

#[doc(hidden)]
pub use compat::{
    allocate as released_allocator, callout, chain, cors, deadline, dispatch, documents,
    external, health, lists, shape,
};
pub use server::{Kube, KubeOptions};
