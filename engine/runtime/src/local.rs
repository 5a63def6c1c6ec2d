//! Synchronization within one core, without atomics or system calls.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::task::{Poll, Waker};

use super::simulated;

/// A flag that one task waits for and other tasks on the same core raise.
#[derive(Default)]
pub struct Flag {
    raised: Cell<bool>,
    waker: RefCell<Option<Waker>>,
}

impl Flag {
    pub fn raise(&self) {
        self.raised.set(true);
        if let Some(waker) = self.waker.borrow_mut().take() {
            waker.wake();
        }
    }

    /// Clears the flag and returns whether it was raised.
    pub fn lower(&self) -> bool {
        self.raised.replace(false)
    }

    /// Waits until the flag is raised, then clears it.
    pub async fn wait(&self) {
        poll_fn(|context| {
            if self.raised.replace(false) {
                return Poll::Ready(());
            }
            *self.waker.borrow_mut() = Some(context.waker().clone());
            Poll::Pending
        })
        .await;
    }
}

/// Aborts the process if dropped during a panic, so that a half-updated state machine is never used
/// again.
pub struct AbortOnPanic {
    /// A request that unwinds calls the store from its destructors, which does the store no harm.
    was_unwinding: bool,
}

impl AbortOnPanic {
    #[inline]
    pub fn begin() -> AbortOnPanic {
        AbortOnPanic { was_unwinding: std::thread::panicking() }
    }
}

impl Drop for AbortOnPanic {
    fn drop(&mut self) {
        if std::thread::panicking() && !self.was_unwinding && !simulated::is_entered() {
            eprintln!(
                "the store has panicked, so the process aborts. Start it again, which recovers from \
                 the data directory, and report the message above as a bug"
            );
            std::process::abort();
        }
    }
}

/// Logs why the store cannot continue, and ends the process.
pub fn exit_after(reason: String) -> ! {
    tracing::error!("{reason}");
    match simulated::system() {
        Some(system) => system.exit(reason),
        None => exit_from_another_thread(),
    }
}

/// `exit` runs the destructors of its thread's locals. A core's hold its tasks, and the one that is
/// calling cannot be dropped.
fn exit_from_another_thread() -> ! {
    let exiting = std::thread::Builder::new().spawn(|| std::process::exit(1));
    let _ = exiting.map(std::thread::JoinHandle::join);
    std::process::abort()
}
