//! Runs long jobs on dedicated threads.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Poll, Waker};
use std::{io, thread};

use super::affinity::unpin_and_lower_priority;
use super::local::AbortOnPanic;

struct Slot<T> {
    result: Option<thread::Result<T>>,
    waker: Option<Waker>,
}

/// Runs the store's `work` on a new low-priority thread.
pub(super) async fn on_a_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let guarded = move || {
        // A panic could leave the store's state half updated.
        let _guard = AbortOnPanic;
        work()
    };
    let result = run_blocking(guarded).await;
    result.expect("a machine that can't start a thread can't run the store")
}

/// Runs `work` on a new, unpinned, low-priority thread. The caller bounds their number. The work
/// continues if the future is dropped. A panic is propagated.
///
/// # Errors
/// The thread cannot be spawned.
pub async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let slot = Arc::new(Mutex::new(Slot { result: None, waker: None }));
    let theirs = Arc::clone(&slot);
    thread::Builder::new().name("heavy".to_owned()).spawn(move || {
        unpin_and_lower_priority();
        let result = catch_unwind(AssertUnwindSafe(work));
        let waker = {
            let mut slot = theirs.lock().unwrap_or_else(PoisonError::into_inner);
            slot.result = Some(result);
            slot.waker.take()
        };
        if let Some(waker) = waker {
            waker.wake();
        }
    })?;
    let result = poll_fn(|context| {
        let mut slot = slot.lock().unwrap_or_else(PoisonError::into_inner);
        match slot.result.take() {
            Some(result) => Poll::Ready(result),
            None => {
                slot.waker = Some(context.waker().clone());
                Poll::Pending
            }
        }
    })
    .await;
    Ok(result.unwrap_or_else(|panic| resume_unwind(panic)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_is_done_elsewhere_and_its_result_comes_back() {
        let caller = thread::current().id();
        let executor = glommio::LocalExecutorBuilder::default();
        let worker = executor
            .make()
            .expect("an executor")
            .run(async { run_blocking(|| thread::current().id()).await.expect("a thread") });
        assert_ne!(worker, caller);
    }
}
