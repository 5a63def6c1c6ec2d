//! SIGINT, SIGTERM and graceful shutdown.
#![allow(unsafe_code)] // signalfd has no safe wrapper among the dependencies.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{FromRawFd, OwnedFd};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures_util::future::{Either, select};

use super::net::readiness::Readable;
use super::timer;

/// The signals that request a graceful shutdown.
const STOP_SIGNALS: [libc::c_int; 2] = [libc::SIGINT, libc::SIGTERM];

/// The shutdown state, shared by all cores.
#[derive(Debug, Clone, Default)]
pub struct Shutdown(Arc<State>);

#[derive(Debug, Default)]
struct State {
    /// A stop signal arrived. Shutdown follows after the delay.
    announced: AtomicBool,
    delay_ms: AtomicU64,
    /// How long to wait for work in progress; 0 for no wait.
    drain_timeout_ms: AtomicU64,
    /// The delay is over: work in progress drains and new work is refused.
    finishing: AtomicBool,
    /// Work in progress, counted only if shutdown waits for it.
    working: AtomicUsize,
    /// See [`Shutdown::draining`].
    draining: OnceLock<Shutdown>,
    requested: AtomicBool,
    waiting: Mutex<Waiting>,
}

/// The waiters: every connection and long-lived stream.
#[derive(Debug, Default)]
struct Waiting {
    next_id: u64,
    wakers: BTreeMap<u64, Waker>,
}

/// Poll interval while draining.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A guard that shutdown waits for until it is dropped.
#[derive(Debug)]
pub struct Work(Arc<State>);

impl Drop for Work {
    fn drop(&mut self) {
        self.0.working.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Waits for shutdown without a future of its own. Removes its waker on drop.
#[derive(Debug)]
pub struct Waiter {
    shutdown: Shutdown,
    id: u64,
}

impl Waiter {
    pub fn shutdown(&self) -> &Shutdown {
        &self.shutdown
    }

    /// Takes a lock of the whole process, so a caller that polls often should do so only if its waker changes.
    pub fn poll(&self, context: &mut Context<'_>) -> Poll<()> {
        let mut waiting = self.shutdown.0.lock();
        if self.shutdown.is_requested() {
            return Poll::Ready(());
        }
        waiting.wakers.insert(self.id, context.waker().clone());
        Poll::Pending
    }
}

impl Drop for Waiter {
    fn drop(&mut self) {
        self.shutdown.0.lock().wakers.remove(&self.id);
    }
}

impl State {
    fn lock(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Shutdown {
    /// Resolves once a signal or a failing server requests shutdown.
    pub async fn requested(&self) {
        let waiter = self.waiter();
        let mut known: Option<Waker> = None;
        poll_fn(|context| {
            // Streams poll this for every message, so avoid the process-wide lock.
            let is_known = known.as_ref().is_some_and(|known| known.will_wake(context.waker()));
            if is_known && !self.is_requested() {
                return Poll::Pending;
            }
            known = Some(context.waker().clone());
            waiter.poll(context)
        })
        .await;
    }

    pub fn waiter(&self) -> Waiter {
        let mut waiting = self.0.lock();
        waiting.next_id += 1;
        Waiter { shutdown: self.clone(), id: waiting.next_id }
    }

    /// Runs `work` to its end, or drops it and returns `None` when shutdown is requested.
    pub async fn unless_requested<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        match select(pin!(work), pin!(self.requested())).await {
            Either::Left((result, _)) => Some(result),
            Either::Right(_) => None,
        }
    }

    pub fn is_requested(&self) -> bool {
        self.0.requested.load(Ordering::SeqCst)
    }

    /// Sets the delay between a stop signal and shutdown.
    pub fn set_delay(&self, delay: Duration) {
        self.0.delay_ms.store(delay.as_millis() as u64, Ordering::Relaxed);
    }

    /// Makes shutdown wait, after its delay, up to `timeout` for all [`work`](Self::work) to
    /// finish.
    pub fn finish_work(&self, timeout: Duration) {
        self.0.drain_timeout_ms.store(timeout.as_millis() as u64, Ordering::Relaxed);
    }

    /// Starts a unit of work; `None` while draining. Free unless shutdown waits for work.
    pub fn work(&self) -> Option<Option<Work>> {
        if self.0.drain_timeout_ms.load(Ordering::Relaxed) == 0 {
            return Some(None);
        }
        self.0.working.fetch_add(1, Ordering::SeqCst);
        let work = Work(self.0.clone());
        (!self.0.finishing.load(Ordering::SeqCst)).then_some(Some(work))
    }

    /// A signal that comes before this one: when the delay is over and [`work`](Self::work) begins to
    /// drain, or else together with it.
    pub fn draining(&self) -> &Shutdown {
        self.0.draining.get_or_init(Shutdown::default)
    }

    /// Drains work in progress.
    async fn finish(&self) {
        let timeout = Duration::from_millis(self.0.drain_timeout_ms.load(Ordering::Relaxed));
        if timeout.is_zero() {
            return;
        }
        self.0.finishing.store(true, Ordering::SeqCst);
        self.draining().raise();
        let ended = async {
            while self.0.working.load(Ordering::SeqCst) > 0 {
                timer::sleep(POLL_INTERVAL).await;
            }
        };
        let _in_time = timer::timeout(timeout, ended).await;
    }

    /// Whether shutdown is in progress or a stop signal has arrived.
    pub fn is_announced(&self) -> bool {
        self.0.announced.load(Ordering::Relaxed) || self.is_requested()
    }

    /// Asks all cores to stop.
    pub fn request(&self) {
        self.draining().raise();
        self.raise();
    }

    fn raise(&self) {
        self.0.requested.store(true, Ordering::SeqCst);
        let wakers = std::mem::take(&mut self.0.lock().wakers);
        for waker in wakers.into_values() {
            waker.wake();
        }
    }
}

/// Blocks the stop signals for [`handle_signals`]. Call it before spawning threads, which inherit
/// the mask.
pub fn block_signals() -> io::Result<()> {
    // SAFETY: the set outlives the call, and the old mask is not requested.
    match unsafe { libc::pthread_sigmask(libc::SIG_BLOCK, &stop_set(), std::ptr::null_mut()) } {
        0 => Ok(()),
        errno => Err(io::Error::from_raw_os_error(errno)),
    }
}

fn stop_set() -> libc::sigset_t {
    let mut set = MaybeUninit::zeroed();
    // SAFETY: the pointer is valid, and the set is initialised before it is used.
    unsafe {
        libc::sigemptyset(set.as_mut_ptr());
        for signal in STOP_SIGNALS {
            libc::sigaddset(set.as_mut_ptr(), signal);
        }
        set.assume_init()
    }
}

/// Receives the blocked stop signals on this core.
struct Signals(Readable);

impl Signals {
    fn new() -> io::Result<Signals> {
        // SAFETY: the set outlives the call; -1 requests a new descriptor.
        let descriptor = unsafe { libc::signalfd(-1, &stop_set(), libc::SFD_CLOEXEC) };
        if descriptor < 0 {
            return Err(io::Error::last_os_error());
        }
        // SAFETY: the descriptor is open, and nothing else owns it.
        Readable::new(unsafe { OwnedFd::from_raw_fd(descriptor) }).map(Signals)
    }

    async fn recv(&self) -> io::Result<i32> {
        let mut info = [0; size_of::<libc::signalfd_siginfo>()];
        self.0.read(&mut info).await?;
        // The first field is the signal number.
        Ok(i32::from_ne_bytes([info[0], info[1], info[2], info[3]]))
    }
}

/// Handles stop signals on this core. Only one core needs to.
pub fn handle_signals(shutdown: &Shutdown) {
    if super::simulated::is_entered() {
        return;
    }
    let shutdown = shutdown.clone();
    super::spawn_local(async move {
        if let Err(error) = watch_signals(shutdown.clone()).await {
            tracing::error!("cannot wait for signals: {error}");
            shutdown.request();
        }
    });
}

/// The first stop signal requests shutdown; the second exits immediately.
async fn watch_signals(shutdown: Shutdown) -> io::Result<()> {
    let signals = Signals::new()?;
    let first = signals.recv().await?;
    shutdown.0.announced.store(true, Ordering::Relaxed);
    let delay = Duration::from_millis(shutdown.0.delay_ms.load(Ordering::Relaxed));
    if delay.is_zero() {
        tracing::info!("received signal {first}: stopping (a second one stops at once)");
    } else {
        tracing::info!(
            "received signal {first}: stopping in {delay:?} (a second one stops at once)"
        );
        if let Some(second) = timer::timeout(delay, signals.recv()).await {
            std::process::exit(128 + second?);
        }
    }
    if let Either::Left((second, _)) = select(pin!(signals.recv()), pin!(shutdown.finish())).await {
        std::process::exit(128 + second?);
    }
    shutdown.request();
    let second = signals.recv().await?;
    std::process::exit(128 + second);
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::future::Future;
    use std::pin::pin;

    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn work_is_counted_where_a_stop_waits_for_it() {
        let shutdown = Shutdown::default();
        assert_matches!(shutdown.work(), Some(None));
        shutdown.finish_work(Duration::from_secs(1));
        let work = shutdown.work().flatten().expect("it may begin");
        shutdown.0.finishing.store(true, Ordering::SeqCst);
        assert!(shutdown.work().is_none());
        assert_eq!(shutdown.0.working.load(Ordering::SeqCst), 1);
        drop(work);
        assert_eq!(shutdown.0.working.load(Ordering::SeqCst), 0);
    }

    #[test]
    fn dropped_waiters_are_removed() {
        let shutdown = Shutdown::default();
        let waiting = || shutdown.0.lock().wakers.len();
        let mut context = Context::from_waker(Waker::noop());
        let mut stays = pin!(shutdown.requested());
        assert!(stays.as_mut().poll(&mut context).is_pending());
        for _ in 0..3 {
            let mut goes = Box::pin(shutdown.requested());
            assert!(goes.as_mut().poll(&mut context).is_pending());
            assert!(goes.as_mut().poll(&mut context).is_pending());
            assert_eq!(waiting(), 2);
        }
        assert_eq!(waiting(), 1);
        shutdown.request();
        assert!(stays.as_mut().poll(&mut context).is_ready());
        assert!(shutdown.requested().now_or_never().is_some());
        assert_eq!(waiting(), 0);
    }
}
