//! The thread-per-core runtime beneath the storage engine and the network layer: tasks, timers,
//! sockets, signals and thread pools. It knows neither the store nor HTTP.
//!
//! `scheduler` runs a core on a thread, and the `poller` waits when none of its tasks is runnable,
//! in the core's `ring` or in epoll.
//! [`io_backend`] chooses between io_uring and threads, and `simulated` lets a simulator take the
//! place of both.

pub mod affinity;
pub mod backoff;
pub mod barriers;
pub mod busy_time;
pub mod cache;
pub mod classes;
pub mod context;
pub mod counters;
pub mod free_space;
pub mod huge_pages;
pub mod io_backend;
pub mod kernel;
pub mod limits;
pub mod local;
pub mod memory;
pub mod meter;
pub mod net;
pub mod pacer;
pub mod peer;
pub mod poller;
pub mod polling;
pub mod recycling;
pub mod ring;
mod run_queue;
pub mod scheduler;
pub mod shell;
pub mod signal;
pub mod simulated;
pub mod standby;
mod tasks;
pub mod test_switches;
pub mod thread;
pub mod timer;
mod timer_queue;
pub mod timing;
pub mod watchdog;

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
