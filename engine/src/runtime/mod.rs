//! The only module that uses glommio, io_uring, files, sockets and clocks. `executor` starts the
//! cores, `core` drives one replica, `disk` holds the WAL and snapshots, and the `poller` waits
//! when none of a core's `tasks` is runnable.

mod affinity;
mod alarms;
pub mod barriers;
mod cluster_config;
mod core;
pub mod disk;
pub mod executor;
pub mod huge_pages;
mod local;
mod mesh;
pub mod net;
mod pacing;
pub mod peers;
mod poller;
pub mod recycling;
mod restore;
pub mod signal;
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
pub use thread::run_blocking;

#[doc(hidden)]
pub use crate::compat::runtime::*;

/// Runs blocking or long work on the executor's low-priority thread pool.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let low_priority = move || {
        affinity::unpin_and_lower_priority_once();
        work()
    };
    let _due = poller::Due::after(std::time::Duration::ZERO);
    glommio::executor().spawn_blocking(low_priority).await
}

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
    let failed = |error: glommio::GlommioError<()>| std::io::Error::other(error.to_string());
    let descriptors = poller::Descriptors::open()?;
    let executor = glommio::LocalExecutorBuilder::default()
        .name("mainstay-alone")
        .spawn(move || poller::run(descriptors, 0, async move { make().await }))
        .map_err(failed)?;
    executor.join().map_err(failed)?
}

/// A random number from the kernel.
pub fn random() -> std::io::Result<u64> {
    use std::io::Read;
    let mut bytes = [0; 8];
    std::fs::File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(u64::from_le_bytes(bytes))
}
