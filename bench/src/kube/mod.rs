//! `mainstay-bench kube`: the requests (`mix`), objects (`objects`), connections (`config`,
//! `nodes`, `client`) and clients (`clients`) of a load on an API server. `api_server` starts the
//! servers of a comparison, `resource_load` loads any resource, and `cleanup` removes what a load
//! wrote.

pub mod api_server;
pub(crate) mod cleanup;
pub mod client;
pub mod clients;
pub mod config;
mod discovery;
pub(crate) mod encoder;
pub(crate) mod events;
mod exec_plugin;
mod lists;
pub mod mix;
pub mod nodes;
pub mod objects;
pub mod protobuf;
pub(crate) mod resource_load;
pub mod watchers;
mod yaml;

#[doc(hidden)]
pub use crate::compat::kube::*;
