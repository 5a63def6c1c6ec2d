//! Load on a Kubernetes API server: which requests (`mix`), with which objects (`objects`), over
//! which connection (`config`, `nodes`, `client`), and the clients that send them (`clients`). `command` is
//! `mainstay-bench kube`; `door` starts the servers of a comparison.

pub mod client;
pub mod clients;
pub mod command;
pub mod config;
pub mod door;
mod lists;
pub mod mix;
pub mod nodes;
pub mod objects;
pub mod protobuf;
pub mod watchers;
