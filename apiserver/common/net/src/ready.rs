//! Tracks which parts of a task were woken, such as the streams of a connection or the watchers of
//! a stream.
//!
//! A connection's handlers, bodies, socket directions and timers share one task. Each has a
//! numbered waker, so that one wake does not cause all of them to be polled.

use std::mem;
use std::sync::Arc;
use std::task::{Wake, Waker};

use mainstay_request::{Lock, LockGuard};

/// The woken numbers and the task to wake.
#[derive(Debug, Default)]
pub struct Ready(Lock<State>);

#[derive(Debug, Default)]
struct State {
    woken: Vec<u32>,
    /// Indexed by number: it is already in `woken`.
    listed: Vec<bool>,
    task: Option<Waker>,
    /// The task is running and checks `woken` before it yields.
    running: bool,
}

impl Ready {
    fn lock(&self) -> LockGuard<'_, State> {
        self.0.lock()
    }

    /// Marks the task as running and registers its waker.
    pub fn start(&self, task: &Waker) {
        let mut state = self.lock();
        state.running = true;
        if !state.task.as_ref().is_some_and(|known| known.will_wake(task)) {
            state.task = Some(task.clone());
        }
    }

    /// Moves the woken numbers to the empty `woken`.
    pub fn take(&self, woken: &mut Vec<u32>) {
        let mut state = self.lock();
        mem::swap(&mut state.woken, woken);
        for &number in &*woken {
            state.listed[number as usize] = false;
        }
    }

    /// Marks the task as idle. Returns `false`, and leaves it running, if something was woken
    /// meanwhile.
    pub fn stop(&self) -> bool {
        let mut state = self.lock();
        state.running = !state.woken.is_empty();
        !state.running
    }

    /// Wakes the task without a number.
    pub fn wake_task(&self) {
        self.wake(None);
    }

    fn wake(&self, number: Option<u32>) {
        let mut state = self.lock();
        if let Some(number) = number {
            let at = number as usize;
            if at >= state.listed.len() {
                state.listed.resize(at + 1, false);
            }
            if mem::replace(&mut state.listed[at], true) {
                return;
            }
            state.woken.push(number);
        }
        if !mem::replace(&mut state.running, true)
            && let Some(task) = state.task.clone()
        {
            drop(state);
            task.wake();
        }
    }
}

struct Numbered {
    ready: Arc<Ready>,
    number: u32,
}

impl Wake for Numbered {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.ready.wake(Some(self.number));
    }
}

/// Creates the waker of `number`, which indexes a table and should be small.
pub fn waker(ready: &Arc<Ready>, number: u32) -> Waker {
    Waker::from(Arc::new(Numbered { ready: ready.clone(), number }))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    #[derive(Default)]
    struct Count(AtomicUsize);
    impl Wake for Count {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[test]
    fn the_task_is_woken_once_and_hears_of_everything() {
        let count = Arc::new(Count::default());
        let wakes = || count.0.load(Ordering::Relaxed);
        let ready = Arc::new(Ready::default());
        let wakers = [waker(&ready, 0), waker(&ready, 7)];
        ready.start(&Waker::from(count.clone()));
        let mut woken = Vec::new();
        wakers[1].wake_by_ref();
        assert!(!ready.stop(), "woken while it ran");
        ready.take(&mut woken);
        assert_eq!((woken.as_slice(), wakes()), (&[7][..], 0));
        woken.clear();
        assert!(ready.stop());
        for _ in 0..3 {
            wakers[0].wake_by_ref();
            wakers[1].wake_by_ref();
        }
        assert_eq!(wakes(), 1);
        ready.start(&Waker::from(count.clone()));
        ready.take(&mut woken);
        assert_eq!(woken, [0, 7]);
        woken.clear();
        assert!(ready.stop());
        ready.wake_task();
        assert_eq!(wakes(), 2);
    }
}
