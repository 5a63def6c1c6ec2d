//! `mainstay-bench kube`: the requests (`mix`), objects (`objects`), connections (`config`,
//! `nodes`, `client`) and clients (`clients`) of a load on an API server. `api_server` starts the
//! servers of a comparison.

pub mod api_server;
pub mod client;
pub mod clients;
pub mod command;
pub mod config;
mod lists;
pub mod mix;
pub mod nodes;
pub mod objects;
pub mod protobuf;
pub mod watchers;

#[doc(hidden)]
pub use crate::compat::kube::*;
