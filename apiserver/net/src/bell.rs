//! Skips polling futures that have not woken their task.
//!
//! A watch also waits on several rarely ready futures that end it. With thousands of watches these
//! are cold in the CPU cache, and polling them all costs more than delivering the event.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

/// Wraps a task's waker and records whether the wrapped futures have called it.
#[derive(Default)]
pub struct Bell(Option<Arc<Relay>>);

struct Relay {
    has_rung: AtomicBool,
    task: Waker,
}

impl Wake for Relay {
    fn wake(self: Arc<Self>) {
        self.has_rung.swap(true, Ordering::Release);
        self.task.wake_by_ref();
    }
}

impl Bell {
    /// Calls `poll`, unless it returned `Pending` last time and has not woken the task since.
    pub fn poll<T>(
        &mut self,
        context: &Context<'_>,
        poll: impl FnOnce(&mut Context<'_>) -> Poll<T>,
    ) -> Poll<T> {
        let task = context.waker();
        let known = self.0.take().filter(|relay| relay.task.will_wake(task));
        let new = || Arc::new(Relay { has_rung: AtomicBool::new(true), task: task.clone() });
        let relay = self.0.insert(known.unwrap_or_else(new));
        if !relay.has_rung.load(Ordering::Relaxed) {
            return Poll::Pending;
        }
        relay.has_rung.swap(false, Ordering::Acquire);
        let polled = poll(&mut Context::from_waker(&relay.clone().into()));
        if polled.is_ready() {
            self.ask_again();
        }
        polled
    }

    /// Forces the next poll, for example after a future was replaced.
    pub fn ask_again(&self) {
        if let Some(relay) = &self.0 {
            relay.has_rung.swap(true, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The waker passed to the futures, if they were polled.
    fn asked(bell: &mut Bell, task: &Waker, answer: Poll<()>) -> Option<Waker> {
        let mut given = None;
        let _answer = bell.poll(&Context::from_waker(task), |context| {
            given = Some(context.waker().clone());
            answer
        });
        given
    }

    #[test]
    fn futures_are_asked_when_they_may_have_news() {
        let woken = Arc::new(Relay { has_rung: false.into(), task: Waker::noop().clone() });
        let (mut bell, task) = (Bell::default(), Waker::from(woken.clone()));
        let waker = asked(&mut bell, &task, Poll::Pending).expect("at first");
        assert!(asked(&mut bell, &task, Poll::Pending).is_none());
        waker.wake();
        assert!(woken.has_rung.load(Ordering::Relaxed));
        asked(&mut bell, &task, Poll::Ready(())).expect("after a wake");
        asked(&mut bell, &task, Poll::Pending).expect("after a ready result");
        assert!(asked(&mut bell, &task, Poll::Pending).is_none());
        bell.ask_again();
        asked(&mut bell, &task, Poll::Pending).expect("after force_poll");
        asked(&mut bell, Waker::noop(), Poll::Pending).expect("by another task");
    }
}
