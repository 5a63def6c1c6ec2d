//! Skips polling futures that have not woken their task.
//!
//! A watch also waits on several rarely ready futures that end it. With thousands of watches these
//! are cold in the CPU cache, and polling them all costs more than delivering the event.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

/// Wraps a task's waker and records whether the wrapped futures have called it.
#[derive(Default)]
pub struct WakeFlag(Option<Arc<Relay>>);

struct Relay {
    was_woken: AtomicBool,
    task: Waker,
}

impl Wake for Relay {
    fn wake(self: Arc<Self>) {
        self.was_woken.swap(true, Ordering::Release);
        self.task.wake_by_ref();
    }
}

impl WakeFlag {
    /// Calls `poll`, unless it returned `Pending` last time and has not woken the task since.
    pub fn poll<T>(
        &mut self,
        context: &Context<'_>,
        poll: impl FnOnce(&mut Context<'_>) -> Poll<T>,
    ) -> Poll<T> {
        let task = context.waker();
        let known = self.0.take().filter(|relay| relay.task.will_wake(task));
        let new = || Arc::new(Relay { was_woken: AtomicBool::new(true), task: task.clone() });
        let relay = self.0.insert(known.unwrap_or_else(new));
        if !relay.was_woken.load(Ordering::Relaxed) {
            return Poll::Pending;
        }
        relay.was_woken.swap(false, Ordering::Acquire);
        let polled = poll(&mut Context::from_waker(&relay.clone().into()));
        if polled.is_ready() {
            self.force_poll();
        }
        polled
    }

    /// Forces the next poll, for example after a future was replaced.
    pub fn force_poll(&self) {
        if let Some(relay) = &self.0 {
            relay.was_woken.swap(true, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The waker passed to the futures, if they were polled.
    fn poll_once(flag: &mut WakeFlag, task: &Waker, result: Poll<()>) -> Option<Waker> {
        let mut given = None;
        let _result = flag.poll(&Context::from_waker(task), |context| {
            given = Some(context.waker().clone());
            result
        });
        given
    }

    #[test]
    fn futures_are_polled_only_after_a_wake() {
        let woken = Arc::new(Relay { was_woken: false.into(), task: Waker::noop().clone() });
        let mut flag = WakeFlag::default();
        let task = Waker::from(woken.clone());
        let waker = poll_once(&mut flag, &task, Poll::Pending).expect("at first");
        assert!(poll_once(&mut flag, &task, Poll::Pending).is_none());
        waker.wake();
        assert!(woken.was_woken.load(Ordering::Relaxed));
        poll_once(&mut flag, &task, Poll::Ready(())).expect("after a wake");
        poll_once(&mut flag, &task, Poll::Pending).expect("after a ready result");
        assert!(poll_once(&mut flag, &task, Poll::Pending).is_none());
        flag.force_poll();
        poll_once(&mut flag, &task, Poll::Pending).expect("after force_poll");
        poll_once(&mut flag, Waker::noop(), Poll::Pending).expect("by another task");
    }
}
