//! The only module that uses files, sockets, clocks and the `mainstay-runtime` crate.
//! `executor` starts the cores, `core` drives one replica, `disk` holds the WAL and
//! snapshots, and `simulated` lets a simulator take the place of the operating system. Other modules use
//! that crate only for memory: its `Buffer` for large log entries, and its count of mapped bytes.

pub mod archive_source;
mod bootstrap;
mod cluster_config;
mod cluster_log;
mod core;
mod cpus;
pub mod disk;
mod durable_position;
pub mod executor;
pub mod io_backend;
mod mesh;
pub mod peers;
mod pipeline;
mod rejoin;
mod replicas;
mod restore;
pub mod scrub;
pub mod simulated;
mod snapshots;
mod start;
mod stop;
pub mod store;
mod stored_state;
mod transfers;
mod upgrade;
mod wal;
mod watcher;

pub use cluster_config::ClusterConfig;
pub use executor::{
    Core, Opened, Options, Recovered, Settings, StartError, StorelessCore, Tuning, open, run,
    run_without_store,
};
