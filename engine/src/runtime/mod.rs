//! The only module that uses glommio, io_uring, files, sockets and clocks. `executor` starts the
//! cores, `core` drives one replica, `disk` holds the WAL and snapshots, and the `poller` waits
//! when none of a core's `tasks` is runnable. `io_backend` chooses between io_uring and threads,
//! and `simulated` lets a simulator take the place of both.

mod affinity;
mod alarms;
pub mod barriers;
mod bootstrap;
pub mod busy_time;
mod cluster_config;
mod cluster_log;
mod core;
mod cpus;
pub mod disk;
pub mod executor;
pub mod huge_pages;
pub mod io_backend;
mod local;
mod mesh;
pub mod net;
pub mod peers;
mod poller;
pub mod recycling;
mod replicas;
mod restore;
mod run_queue;
mod scheduler;
pub mod signal;
pub mod simulated;
mod snapshots;
mod start;
pub mod store;
mod tasks;
mod thread;
pub mod timer;
mod transfers;
mod wal;
mod watcher;

pub use cluster_config::ClusterConfig;
pub use executor::{
    Core, Opened, Options, Recovered, Settings, StartError, StorelessCore, Tuning, open, run,
    run_without_store,
};
pub use tasks::{spawn_local, yield_now};
pub use thread::{blocking, run_blocking};

#[doc(hidden)]
pub use crate::compat::runtime::*;

/// Runs a future on a temporary executor and waits for it. For work that precedes the store's
/// start.
///
/// # Errors
/// The executor cannot be created, or the future panicked.
pub fn run_standalone<T, F>(make: impl FnOnce() -> F + Send + 'static) -> std::io::Result<T>
where
    T: Send + 'static,
    F: Future<Output = T> + 'static,
{
    let run = move || scheduler::run(io_backend::current(), None, make);
    let thread = std::thread::Builder::new().name("mainstay-alone".to_owned()).spawn(run)?;
    thread.join().map_err(|_| std::io::Error::other("the executor's task panicked"))?
}

/// A random number from the kernel.
pub fn random() -> std::io::Result<u64> {
    use std::io::Read;
    if let Some(host) = simulated::host() {
        return Ok(host.random());
    }
    let mut bytes = [0; 8];
    std::fs::File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(u64::from_le_bytes(bytes))
}
