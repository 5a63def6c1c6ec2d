//! The Kubernetes door: requests to objects in storage, and back.
//!
//! `chain` is the order of everything that happens to a request; `registry` what all resources do
//! alike; `resources` what the schema table can't say; `storage` where objects are kept.

pub mod admission;
pub mod aggregation;
pub mod allocator;
pub mod answer;
pub mod audit;
pub mod authn;
pub mod authz;
pub mod bootstrap;
pub mod browsers;
pub mod callout;
pub mod chain;
pub mod compaction;
mod components;
pub mod controllers;
pub mod crd;
pub mod deadline;
pub mod detached;
pub mod discovery;
pub mod dispatch;
pub mod documents;
pub mod encoding;
pub mod fairness;
pub mod follow;
pub mod health;
mod leaving;
pub mod lists;
mod live_servers;
pub mod measures;
pub mod outside;
pub mod proxy;
pub mod random;
pub mod registry;
pub mod server;
pub mod shape;
pub mod slices;
pub mod storage;
pub mod terms;
pub mod watch;

pub use server::{Kube, KubeOptions};
