//! A bounded FIFO queue with limited concurrency.

use std::collections::VecDeque;
use std::sync::Arc;

use mainstay_request::{Lock, LockGuard};

/// A queue shared by all cores.
#[derive(Debug)]
pub(super) struct PermitQueue {
    /// The limits on running and on waiting entries.
    at_once: usize,
    waiting: usize,
    state: Lock<State>,
}

#[derive(Debug, Default)]
struct State {
    working: usize,
    /// The unique numbers of the waiting entries, in order.
    line: VecDeque<u64>,
    next: u64,
}

impl PermitQueue {
    pub(super) fn new(at_once: usize, waiting: usize) -> Arc<PermitQueue> {
        Arc::new(PermitQueue { at_once, waiting, state: Lock::default() })
    }

    /// Joins the queue; `None` if it is full.
    pub(super) fn join(self: &Arc<PermitQueue>) -> Option<Waiter> {
        let mut state = self.state();
        if state.line.len() >= self.waiting {
            return None;
        }
        let number = state.next;
        state.next += 1;
        state.line.push_back(number);
        drop(state);
        Some(Waiter { line: self.clone(), number })
    }

    fn state(&self) -> LockGuard<'_, State> {
        // No code panics or leaves partial state under this lock.
        self.state.lock()
    }
}

/// A queue entry, removed when dropped.
#[derive(Debug)]
pub(super) struct Waiter {
    line: Arc<PermitQueue>,
    number: u64,
}

impl Waiter {
    /// Takes a permit if fewer entries are ahead than free slots. Call again only after `None`.
    pub(super) fn try_acquire(&self) -> Option<Permit> {
        let mut state = self.line.state();
        let before = state.line.binary_search(&self.number).ok()?;
        if state.working + before >= self.line.at_once {
            return None;
        }
        state.line.remove(before);
        state.working += 1;
        drop(state);
        Some(Permit(self.line.clone()))
    }
}

impl Drop for Waiter {
    fn drop(&mut self) {
        let mut state = self.line.state();
        if let Ok(index) = state.line.binary_search(&self.number) {
            state.line.remove(index);
        }
    }
}

/// A running slot, released when dropped.
#[derive(Debug)]
pub(super) struct Permit(Arc<PermitQueue>);

impl Drop for Permit {
    fn drop(&mut self) {
        self.0.state().working -= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_come_first_served() {
        let line = PermitQueue::new(2, 10);
        let waiters: Vec<Waiter> = (0..5).map(|_| line.join().expect("room")).collect();
        let may_begin = |permits: &mut Vec<Option<Permit>>| {
            // The last ones poll first.
            for (waiter, permit) in waiters.iter().zip(permits.iter_mut()).rev() {
                if permit.is_none() {
                    *permit = waiter.try_acquire();
                }
            }
            permits.iter().map(Option::is_some).collect::<Vec<_>>()
        };
        let mut permits: Vec<Option<Permit>> = (0..5).map(|_| None).collect();
        assert_eq!(may_begin(&mut permits), [true, true, false, false, false]);
        drop(permits);
        assert!(waiters[4].try_acquire().is_none() && waiters[1].try_acquire().is_none());
        let third = waiters[2].try_acquire();
        let fourth = waiters[3].try_acquire();
        assert!(third.is_some() && fourth.is_some() && waiters[4].try_acquire().is_none());
        drop(third);
        assert!(waiters[4].try_acquire().is_some());
    }

    #[test]
    fn lines_are_bounded_and_who_leaves_holds_up_nobody() {
        let line = PermitQueue::new(1, 3);
        let mut waiters: Vec<Waiter> = (0..3).map(|_| line.join().expect("room")).collect();
        assert!(line.join().is_none());
        let working = waiters[0].try_acquire();
        assert!(working.is_some() && waiters[1].try_acquire().is_none());
        let last = line.join();
        assert!(last.is_some(), "who works does not wait");
        // The next one disconnects.
        drop(waiters.remove(1));
        drop(working);
        assert!(last.as_ref().is_some_and(|last| last.try_acquire().is_none()));
        assert!(waiters[1].try_acquire().is_some());
        // Dropping a waiter that had its permit removes no other entry.
        drop(waiters);
        assert!(last.is_some_and(|last| last.try_acquire().is_some()));
        assert_eq!(line.state().working, 0);
    }
}
