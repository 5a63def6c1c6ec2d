//! Runs a core on the calling thread: glommio schedules its tasks on the io_uring back end, and a
//! `run_queue` does where io_uring, which glommio needs, is unavailable.
//!
//! Neither scheduler ever waits. The `poller` task is always runnable and blocks when it is the
//! only one.

use std::cell::Cell;
use std::io;
use std::sync::Once;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use super::io_backend::{self, IoBackend};
use super::poller::Poller;
use super::polling::Polling;
use super::ring::Ring;
use super::{kernel, run_queue, tasks, timer_queue};
use crate::context::ServerLocal;

/// glommio's preemption timer must never fire. The poller handles all events, and glommio 0.12
/// parks with runnable tasks if the timer expires while its thread is descheduled.
const PREEMPT_NEVER: Duration = Duration::from_secs(20 * 365 * 24 * 3600);

thread_local! {
    static BACKEND: Cell<IoBackend> = const { Cell::new(IoBackend::Threads) };
    static POSITION: Cell<Option<(usize, usize)>> = const { Cell::new(None) };
}

static EXECUTORS: ServerLocal<AtomicUsize> = ServerLocal::new(|| AtomicUsize::new(1));

/// Says how many executors are about to start. They share the receive buffers and the CPUs.
pub fn expect_executors(count: usize) {
    EXECUTORS.get().store(count.max(1), Ordering::Relaxed);
}

pub(crate) fn executors() -> usize {
    EXECUTORS.with(|count| count.load(Ordering::Relaxed))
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
    // Only a server's cores poll.
    let polling = core.map_or(Polling::Off, |_| Polling::of(&io_backend::options(), executors()));
    run_with(backend, polling, core, first)
}

fn run_with<F: Future>(
    backend: IoBackend,
    polling: Polling,
    core: Option<usize>,
    first: impl FnOnce() -> F,
) -> io::Result<F::Output> {
    let (executor, ring) = match backend {
        IoBackend::Threads => (None, None),
        IoBackend::IoUring => match open_io_uring(polling) {
            Ok((executor, ring)) => (Some(executor), ring),
            Err(error) => io_backend::fall_back(error).map(|()| (None, None))?,
        },
    };
    let poller = Poller::install(ring, polling, core)?;
    let main = async move {
        spawn(poller.run());
        let output = tasks::task(Box::pin(async { first().await })).await;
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

fn open_io_uring(polling: Polling) -> io::Result<(glommio::LocalExecutor, Option<Ring>)> {
    // The ring comes first: glommio takes what locked memory it can get, and works without.
    let ring = Ring::new(polling);
    // glommio only schedules. It gets no thread for blocking work, and the smallest rings.
    let builder = glommio::LocalExecutorBuilder::default().io_memory(0).ring_depth(8);
    let builder = builder.blocking_thread_pool_placement(glommio::PoolPlacement::Custom(vec![]));
    let executor = builder.preempt_timer(PREEMPT_NEVER).make();
    let executor =
        executor.map_err(|error| io::Error::other(format!("cannot set up io_uring: {error}")))?;
    if let Err(error) = &ring {
        static LOGGED: Once = Once::new();
        let reason = kernel::core_ring_refusal(error);
        LOGGED.call_once(|| tracing::info!("sockets use epoll instead of io_uring: {reason}"));
    }
    Ok((executor, ring.ok()))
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

/// Runs a test on a new core with each back end, sleeping and polling.
#[cfg(test)]
pub(crate) fn on_each_backend<F: Future<Output = ()> + 'static>(test: fn() -> F) {
    let threads = IoBackend::Threads;
    let best = io_backend::current();
    on_core(threads, Polling::Off, test);
    on_core(threads, Polling::Yielding, test);
    for polling in [Polling::Off, Polling::Yielding, Polling::WithThread] {
        on_core(best, polling, test);
    }
}

#[cfg(test)]
pub(crate) fn on_core<F: Future<Output = ()> + 'static>(
    backend: IoBackend,
    polling: Polling,
    test: fn() -> F,
) {
    let (sender, ended) = std::sync::mpsc::channel();
    std::thread::spawn(move || sender.send(run_with(backend, polling, None, test)));
    // The timeout is on this thread: a timer on the core would mask a lost wake-up.
    match ended.recv_timeout(Duration::from_secs(120)) {
        Ok(result) => result.expect("the core starts"),
        Err(error) => panic!("the test hung or panicked on {backend:?}, {polling:?}: {error}"),
    }
}
