//! The snapshot thread, which keeps encoding and blocking writes off the executors.

use std::future::poll_fn;
use std::io;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Poll, Waker};
use std::thread::{Builder, JoinHandle};

use crate::runtime::affinity::unpin_and_lower_priority;
use crate::runtime::local::AbortOnPanic;
use crate::runtime::{blocking, simulated};

type Job<T> = Box<dyn FnOnce(&mut T) + Send>;

/// A low-priority thread that owns a `T`. Dropping it joins the thread.
pub(crate) struct SnapshotThread<T> {
    jobs: Option<Sender<Job<T>>>,
    thread: Option<JoinHandle<()>>,
    /// The `T` of a simulated process, which has no threads.
    simulated: Option<Arc<Mutex<T>>>,
}

/// Holds a job's result.
struct Slot<R> {
    result: Option<R>,
    waker: Option<Waker>,
}

impl<T: Send + 'static> SnapshotThread<T> {
    pub(crate) fn spawn(mut work: T) -> io::Result<SnapshotThread<T>> {
        if simulated::is_entered() {
            let simulated = Some(Arc::new(Mutex::new(work)));
            return Ok(SnapshotThread { jobs: None, thread: None, simulated });
        }
        let (jobs, received) = channel::<Job<T>>();
        let thread = Builder::new().name("snapshot".to_owned()).spawn(move || {
            let _guard = AbortOnPanic;
            // Request processing has priority.
            unpin_and_lower_priority();
            while let Ok(job) = received.recv() {
                job(&mut work);
            }
        })?;
        Ok(SnapshotThread { jobs: Some(jobs), thread: Some(thread), simulated: None })
    }

    /// Runs `work` on the thread, after earlier jobs, and returns its result.
    pub(crate) async fn run<R: Send + 'static>(
        &self,
        work: impl FnOnce(&mut T) -> R + Send + 'static,
    ) -> R {
        if let Some(state) = self.simulated.clone() {
            let job = move || work(&mut state.lock().unwrap_or_else(PoisonError::into_inner));
            return blocking(job).await;
        }
        let slot = Arc::new(Mutex::new(Slot { result: None, waker: None }));
        let done = Arc::clone(&slot);
        let job: Job<T> = Box::new(move |state| {
            let result = work(state);
            let mut slot = done.lock().unwrap_or_else(PoisonError::into_inner);
            slot.result = Some(result);
            let waker = slot.waker.take();
            drop(slot);
            if let Some(waker) = waker {
                waker.wake();
            }
        });
        let jobs = self.jobs.as_ref().expect("taken when it is dropped");
        assert!(jobs.send(job).is_ok(), "the thread ends when this is dropped");
        poll_fn(|context| {
            let mut slot = slot.lock().unwrap_or_else(PoisonError::into_inner);
            match slot.result.take() {
                Some(result) => Poll::Ready(result),
                None => {
                    slot.waker = Some(context.waker().clone());
                    Poll::Pending
                }
            }
        })
        .await
    }
}

impl<T> Drop for SnapshotThread<T> {
    fn drop(&mut self) {
        self.jobs = None;
        if let Some(thread) = self.thread.take() {
            // A panic on the thread aborts the process.
            let _ = thread.join();
        }
    }
}
