//! The Kubernetes API server.
//!
//! `chain` is the handler chain, `registry` implements the verbs common to all resources, and
//! `storage` persists objects.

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
