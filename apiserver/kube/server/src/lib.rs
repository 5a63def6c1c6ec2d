//! The Kubernetes API server.
//!
//! A request passes the `filters` and reaches one of the `handlers`. That calls the `registry` to write or
//! the `reader` to read, both on a `storage`, and builds a `response`.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod aggregation;
pub mod audit;
pub mod bootstrap;
pub mod fairness;
pub(crate) mod filters;
pub(crate) mod handlers;
mod handover;
mod limits;
pub mod metrics;
pub mod proxy;
pub mod reader;
pub mod registry;
mod request_context;
pub mod response;
pub mod server;
mod shared_state;
mod tasks;
pub mod watch;

pub use server::{Kube, KubeOptions};
pub use shared_state::SharedState;
