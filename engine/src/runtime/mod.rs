//! The only room with glommio, io_uring, files, sockets and a clock.
//! `executor` runs doors on pinned cores; `core` keeps one replica going; `disk` holds the log.
//! `tasks` are what runs on a core, and the `lookout` waits when none can.

mod affinity;
mod alarms;
pub mod barriers;
mod company;
mod core;
pub mod disk;
pub mod executor;
pub mod huge_pages;
mod journal;
mod local;
mod lookout;
mod mesh;
pub mod net;
mod pacing;
pub mod peers;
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
mod watcher;

pub use company::Company;
pub use executor::{
    Core, Opened, Options, Post, Recovered, Settings, StartError, Tuning, open, run,
    run_without_store,
};
pub use tasks::{spawn_local, yield_now};
pub use thread::run_blocking;

/// Does work that would hold a core for too long on one of the executor's few blocking threads,
/// which give way to all cores.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let behind = move || {
        affinity::stand_back_once();
        work()
    };
    let _due = lookout::Due::after(std::time::Duration::ZERO);
    glommio::executor().spawn_blocking(behind).await
}

/// Runs a future of its own on a core that is nobody's, and waits for it: for what has to be known
/// before a store's cores run.
///
/// # Errors
/// There is no such core to be had, or the future panicked.
pub fn run_alone<T, F>(make: impl FnOnce() -> F + Send + 'static) -> std::io::Result<T>
where
    T: Send + 'static,
    F: Future<Output = T> + 'static,
{
    let failed = |error: glommio::GlommioError<()>| std::io::Error::other(error.to_string());
    let descriptors = lookout::Descriptors::open()?;
    let executor = glommio::LocalExecutorBuilder::default()
        .name("mainstay-alone")
        .spawn(move || lookout::run(descriptors, 0, async move { make().await }))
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
