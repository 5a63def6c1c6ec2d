//! Load on an API server: connections (`config`, `nodes`, `client`, `http1`), the request layer (`session`)
//! and the generator of `mainstay-bench kube` (`resource_load`, `mix`).
//! `scope` names a generator's objects, and `cleanup` deletes objects.

pub mod cleanup;
pub mod client;
pub mod config;
pub(crate) mod discovery;
pub(crate) mod encoder;
pub(crate) mod events;
mod exec_plugin;
mod gzip;
pub(crate) mod http1;
pub mod mix;
pub mod nodes;
pub mod objects;
pub(crate) mod protobuf;
pub mod resource_load;
pub mod scope;
pub(crate) mod session;
pub(crate) mod watchers;
pub(crate) mod yaml;
