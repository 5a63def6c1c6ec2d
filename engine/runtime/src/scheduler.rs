//! Runs a core on the calling thread: glommio schedules its tasks on the io_uring back end, and a
//! `run_queue` does where io_uring, which glommio needs, is unavailable.
//!
//! Neither scheduler ever waits. The `poller` task is always runnable and blocks when it is the
//! only one.

use std::cell::Cell;
use std::io;
use std::time::Duration;

use super::io_backend::{self, IoBackend};
use super::net::ring::Ring;
use super::poller::Poller;
use super::{run_queue, tasks, timer_queue};

/// glommio's preemption timer must never fire. The poller handles all events, and glommio 0.12
/// parks with runnable tasks if the timer expires while its thread is descheduled.
const PREEMPT_NEVER: Duration = Duration::from_secs(20 * 365 * 24 * 3600);

thread_local! {
    static BACKEND: Cell<IoBackend> = const { Cell::new(IoBackend::Threads) };
    static POSITION: Cell<Option<(usize, usize)>> = const { Cell::new(None) };
}

/// Makes the calling thread core `number` of a server's `cores`.
pub fn set_position(number: usize, cores: usize) {
    POSITION.set(Some((number, cores)));
}

/// The index of the calling core and the number of cores; `None` on any other thread.
pub(crate) fn position() -> Option<(usize, usize)> {
    POSITION.get()
}

/// Runs `first` and the tasks that it spawns on this thread, until `first` completes. A thread can
/// do this once. `core` is the index under which the busy time is reported.
pub fn run<F: Future>(
    backend: IoBackend,
    core: Option<usize>,
    first: impl FnOnce() -> F,
) -> io::Result<F::Output> {
    let (executor, ring) = match backend {
        IoBackend::Threads => (None, Ring::plain()),
        IoBackend::IoUring => match open_io_uring() {
            Ok((executor, ring)) => (Some(executor), ring),
            Err(error) => io_backend::fall_back(error).map(|()| (None, Ring::plain()))?,
        },
    };
    let poller = Poller::install(ring, core)?;
    let main = async move {
        spawn(poller.run());
        let output = tasks::task(async { first().await }).await;
        tasks::stop();
        timer_queue::clear();
        output
    };
    Ok(match executor {
        Some(executor) => {
            BACKEND.set(IoBackend::IoUring);
            executor.run(main)
        }
        None => run_queue::run(main),
    })
}

fn open_io_uring() -> io::Result<(glommio::LocalExecutor, Ring)> {
    let failed = |error: &dyn std::fmt::Display| {
        io::Error::other(format!("cannot set up io_uring: {error}"))
    };
    let ring = Ring::io_uring().map_err(|error| failed(&error))?;
    // Sockets and the WAL have their own rings and buffers, so glommio's are as small as possible.
    let builder = glommio::LocalExecutorBuilder::default().io_memory(0).ring_depth(8);
    let executor = builder.preempt_timer(PREEMPT_NEVER).make().map_err(|error| failed(&error))?;
    Ok((executor, ring))
}

/// The back end of the calling core.
pub fn backend() -> IoBackend {
    BACKEND.get()
}

/// Adds a task and polls it once before returning.
pub(crate) fn spawn(task: impl Future<Output = ()> + 'static) {
    match backend() {
        IoBackend::IoUring => drop(glommio::spawn_local(task).detach()),
        IoBackend::Threads => run_queue::spawn(Box::pin(task)),
    }
}

/// Runs a test on a new core with each back end.
#[cfg(test)]
pub(crate) fn on_each_backend<F: Future<Output = ()> + 'static>(test: fn() -> F) {
    for backend in [IoBackend::Threads, io_backend::current()] {
        let (sender, ended) = std::sync::mpsc::channel();
        std::thread::spawn(move || sender.send(run(backend, None, test)));
        // The timeout is on this thread: a timer on the core would mask a lost wake-up.
        match ended.recv_timeout(Duration::from_secs(120)) {
            Ok(result) => result.expect("the core starts"),
            Err(error) => panic!("the test hung or panicked on {}: {error}", backend.name()),
        }
    }
}
