//! The thread-per-core runtime beneath the storage engine and the network layer: tasks, timers,
//! sockets, signals and thread pools. It knows neither the store nor HTTP.
//!
//! `scheduler` runs a core on a thread, and the `poller` waits when none of its tasks is runnable,
//! in the core's `ring` or in epoll.
//! [`io_backend`] chooses between io_uring and threads, and `simulated` lets a simulator take the
//! place of both. Modules that are hidden from the documentation serve only this project's crates.

#[doc(hidden)]
pub mod affinity;
#[doc(hidden)]
pub mod backoff;
pub mod barriers;
pub mod busy_time;
#[doc(hidden)]
pub mod cache;
#[doc(hidden)]
pub mod classes;
#[doc(hidden)]
pub mod context;
pub mod counters;
#[doc(hidden)]
pub mod free_space;
pub mod huge_pages;
pub mod io_backend;
#[doc(hidden)]
pub mod kernel;
#[doc(hidden)]
pub mod limits;
#[doc(hidden)]
pub mod local;
#[doc(hidden)]
pub mod memory;
#[doc(hidden)]
pub mod meter;
pub mod net;
#[doc(hidden)]
pub mod pacer;
pub mod peer;
#[doc(hidden)]
pub mod poller;
#[doc(hidden)]
pub mod polling;
pub mod recycling;
#[doc(hidden)]
pub mod ring;
mod run_queue;
#[doc(hidden)]
pub mod scheduler;
#[doc(hidden)]
pub mod shell;
pub mod signal;
#[doc(hidden)]
pub mod simulated;
#[doc(hidden)]
pub mod standby;
mod tasks;
#[doc(hidden)]
pub mod thread;
pub mod timer;
mod timer_queue;
#[doc(hidden)]
pub mod timing;
#[doc(hidden)]
pub mod watchdog;

#[doc(hidden)]
pub use mainstay_request::allocation;
pub use tasks::{spawn_local, yield_now};
pub use thread::{blocking, run_blocking};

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
    let thread = thread::spawn("mainstay-alone", run)?;
    thread.join().map_err(|_| std::io::Error::other("the executor's task panicked"))?
}

/// A random number from the kernel.
pub fn random() -> std::io::Result<u64> {
    use std::io::Read;
    if let Some(system) = simulated::system() {
        return Ok(system.random());
    }
    let mut bytes = [0; 8];
    std::fs::File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(u64::from_le_bytes(bytes))
}
