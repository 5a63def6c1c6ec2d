//! The task scheduler of the `threads` back end: a FIFO queue on one thread.
//!
//! It behaves as glommio does: a spawned task is polled at once, and a task without wakers is
//! dropped. Wakers are used and dropped only on the core's thread, which [`tasks`](super::tasks)
//! ensures.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, ThreadId};

use slab::Slab;

type Task = Pin<Box<dyn Future<Output = ()>>>;

#[derive(Default)]
struct Queue {
    /// `None` while the task is being polled.
    tasks: Slab<Option<Task>>,
    runnable: VecDeque<Arc<Handle>>,
    /// Unfinished tasks whose last waker was dropped.
    abandoned: Vec<usize>,
}

thread_local! {
    static QUEUE: RefCell<Queue> = RefCell::default();
}

/// A task's waker.
struct Handle {
    /// The index in `tasks`; `None` for the main future.
    index: Option<usize>,
    thread: ThreadId,
    is_queued: AtomicBool,
    is_finished: AtomicBool,
}

impl Handle {
    fn new(index: Option<usize>) -> Arc<Handle> {
        let (is_queued, is_finished) = Default::default();
        Arc::new(Handle { index, thread: thread::current().id(), is_queued, is_finished })
    }
}

impl Wake for Handle {
    fn wake(self: Arc<Self>) {
        if !self.is_queued.swap(true, Ordering::Relaxed) {
            // The queue may already be destroyed at thread exit.
            let _ = QUEUE.try_with(|queue| queue.borrow_mut().runnable.push_back(self));
        }
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        let unfinished = self.index.filter(|_| !*self.is_finished.get_mut());
        // Once the core has stopped, the last waker may be dropped on another thread.
        if let Some(index) = unfinished.filter(|_| thread::current().id() == self.thread) {
            let _ = QUEUE.try_with(|queue| queue.borrow_mut().abandoned.push(index));
        }
    }
}

/// Adds a task and polls it once.
pub(crate) fn spawn(task: Task) {
    let index = QUEUE.with_borrow_mut(|queue| queue.tasks.insert(Some(task)));
    poll_task(index, Handle::new(Some(index)));
}

fn poll_task(index: usize, handle: Arc<Handle>) {
    let task = QUEUE.with_borrow_mut(|queue| queue.tasks[index].take());
    let mut task = task.expect("a task is not polled recursively");
    let waker = Waker::from(Arc::clone(&handle));
    if task.as_mut().poll(&mut Context::from_waker(&waker)).is_ready() {
        handle.is_finished.store(true, Ordering::Relaxed);
        QUEUE.with_borrow_mut(|queue| queue.tasks.remove(index));
    } else {
        QUEUE.with_borrow_mut(|queue| queue.tasks[index] = Some(task));
    }
}

/// Runs tasks until `main` has completed and none is runnable, then drops the remaining ones.
pub(crate) fn run<F: Future>(main: F) -> F::Output {
    let mut main = pin!(main);
    let mut output = None;
    Handle::new(None).wake();
    while let Some(handle) = QUEUE.with_borrow_mut(|queue| queue.runnable.pop_front()) {
        if handle.is_finished.load(Ordering::Relaxed) {
            continue;
        }
        handle.is_queued.store(false, Ordering::Relaxed);
        match handle.index {
            Some(index) => poll_task(index, handle),
            None => {
                let waker = Waker::from(Arc::clone(&handle));
                if let Poll::Ready(value) = main.as_mut().poll(&mut Context::from_waker(&waker)) {
                    handle.is_finished.store(true, Ordering::Relaxed);
                    output = Some(value);
                }
            }
        }
        // Tasks are dropped outside the borrow, because that can wake or abandon others.
        let next_abandoned = |queue: &mut Queue| Some(queue.tasks.remove(queue.abandoned.pop()?));
        while let Some(task) = QUEUE.with_borrow_mut(next_abandoned) {
            drop(task);
        }
    }
    drop(QUEUE.take());
    output.expect("the poller is runnable until the main future completes")
}
