//! The Kubernetes API server.
//!
//! `chain` is the handler chain, `registry` implements the verbs common to all resources, and
//! `storage` persists objects.

pub mod admission;
pub mod aggregation;
pub mod allocator;
pub mod audit;
pub mod authn;
pub mod authz;
pub mod bootstrap;
pub mod callout;
pub mod chain;
pub mod compaction;
mod compat;
mod components;
pub mod config_file;
pub mod controllers;
pub mod cors;
pub mod crd;
pub mod deadline;
pub mod detached;
pub mod discovery;
pub mod dispatch;
pub mod documents;
pub mod encoding;
mod endpoint_reconciler;
pub mod external;
pub mod fairness;
mod forms;
pub mod health;
pub mod informer;
mod limits;
pub mod lists;
pub mod metrics;
pub mod options;
mod pod_references;
pub mod proxy;
pub mod random;
pub mod registry;
mod request_context;
pub mod response;
pub mod server;
pub mod shape;
mod shared_caches;
mod shutdown;
pub mod slices;
mod startup;
pub mod storage;
pub mod watch;
mod websocket;

#[doc(hidden)]
pub use compat::allocate as released_allocator;
pub use server::{Kube, KubeOptions};
