//! Lets a deterministic simulator replace the operating system's clocks, tasks and threads.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Waker;
use std::time::SystemTime;

use crate::peer::LocalFuture;

/// What a job off the executors waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JobKind {
    Disk,
    Computation,
}

/// What the runtime needs from the operating system of one simulated process.
pub trait System: std::any::Any {
    fn monotonic_us(&self) -> u64;
    fn wall_clock(&self) -> SystemTime;
    /// Wakes `waker` at about this time of the monotonic clock.
    fn wake_at(&self, due_us: u64, waker: Waker);
    /// Adds a task, and polls it once before returning.
    fn spawn(&self, task: LocalFuture<'static, ()>);
    /// Runs a job later, as another thread would.
    fn run_job(&self, kind: JobKind, job: Box<dyn FnOnce() + Send>);
    fn random(&self) -> u64;
    /// Ends the process after a failure that it cannot survive.
    fn exit(&self, reason: String) -> !;
}

/// Lets a server skip the thread-local.
static HAS_SIMULATED: AtomicBool = AtomicBool::new(false);

thread_local! {
    static SYSTEM: RefCell<Option<Rc<dyn System>>> = const { RefCell::new(None) };
}

/// Runs `work` as part of the process that `system` simulates.
pub fn enter<T>(system: Rc<dyn System>, work: impl FnOnce() -> T) -> T {
    struct Leave(Option<Rc<dyn System>>);
    impl Drop for Leave {
        fn drop(&mut self) {
            SYSTEM.set(self.0.take());
        }
    }
    HAS_SIMULATED.store(true, Ordering::Relaxed);
    let _leave = Leave(SYSTEM.replace(Some(system)));
    work()
}

/// The system that this thread has entered.
#[inline]
pub fn system() -> Option<Rc<dyn System>> {
    #[cold]
    fn entered() -> Option<Rc<dyn System>> {
        SYSTEM.try_with(|system| system.borrow().clone()).ok()?
    }
    if HAS_SIMULATED.load(Ordering::Relaxed) { entered() } else { None }
}

#[inline]
pub fn is_entered() -> bool {
    system().is_some()
}
