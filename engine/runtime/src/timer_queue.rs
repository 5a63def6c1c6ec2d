//! Per-core timers. The [`poller`](super::poller) waits until the next one is due.
//!
//! Every connection, request and watch has a timeout, and most are cancelled within a millisecond.
//! So timers are only sorted if they still exist when the earliest deadline is reached.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use slab::Slab;

use super::simulated;
use super::timer::monotonic_us;

/// Maximum number of unsorted timers. Sorting that many takes about a millisecond.
const UNSORTED: usize = 4096;

/// Deadline and unique sequence number.
type Key = (u64, u64);

thread_local! {
    static TIMERS: RefCell<Timers> = const { RefCell::new(Timers::new()) };
}

struct Timers {
    sorted: BTreeMap<Key, Waker>,
    unsorted: Slab<(Key, Waker)>,
    next_number: u64,
    /// No timer is due earlier; `u64::MAX` if there is none.
    earliest_us: u64,
}

impl Timers {
    const fn new() -> Timers {
        Timers {
            sorted: BTreeMap::new(),
            unsorted: Slab::new(),
            next_number: 0,
            earliest_us: u64::MAX,
        }
    }

    /// Returns the slot in `unsorted`, if the timer was stored there.
    fn add(&mut self, key: Key, waker: Waker) -> Option<usize> {
        self.earliest_us = self.earliest_us.min(key.0);
        if self.unsorted.len() < UNSORTED {
            return Some(self.unsorted.insert((key, waker)));
        }
        self.sorted.insert(key, waker);
        None
    }

    fn remove(&mut self, key: Key, slot: Option<usize>) -> Option<Waker> {
        let is_there = |slot: &usize| self.unsorted.get(*slot).is_some_and(|(own, _)| *own == key);
        match slot.filter(is_there) {
            Some(slot) => Some(self.unsorted.remove(slot).1),
            None => self.sorted.remove(&key),
        }
    }

    fn take_due(&mut self, now_us: u64) -> Vec<Waker> {
        let mut due = Vec::new();
        if now_us < self.earliest_us {
            return due;
        }
        self.sorted.extend(self.unsorted.drain());
        while let Some(first) = self.sorted.first_entry()
            && first.key().0 <= now_us
        {
            due.push(first.remove());
        }
        self.earliest_us = self.sorted.keys().next().map_or(u64::MAX, |(due_us, _)| *due_us);
        due
    }
}

/// When [`wake_due`] must next be called.
pub(crate) fn next_due_us() -> Option<u64> {
    Some(TIMERS.with_borrow(|timers| timers.earliest_us)).filter(|&due_us| due_us < u64::MAX)
}

/// Wakes the tasks whose timers are due.
pub(crate) fn wake_due(now_us: u64) {
    TIMERS.with_borrow_mut(|timers| timers.take_due(now_us)).into_iter().for_each(Waker::wake);
}

/// Drops the wakers of all timers, when the core stops.
pub(crate) fn clear() {
    drop(TIMERS.replace(Timers::new()));
}

/// A future that resolves at a deadline.
#[derive(Debug)]
pub struct Timer {
    due_us: u64,
    /// Set once the timer is registered.
    number: Option<u64>,
    /// The result of [`Timers::add`].
    slot: Option<usize>,
}

impl Timer {
    pub fn after(duration: Duration) -> Timer {
        // The clock truncates to microseconds, so add one to never fire early.
        let duration_us = u64::try_from(duration.as_micros() + 1).unwrap_or(u64::MAX);
        Timer { due_us: monotonic_us().saturating_add(duration_us), number: None, slot: None }
    }
}

impl Future for Timer {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if let Some(system) = simulated::system() {
            if system.monotonic_us() >= self.due_us {
                return Poll::Ready(());
            }
            system.wake_at(self.due_us, context.waker().clone());
            return Poll::Pending;
        }
        // Skip the clock read on the first poll: the timer was just created.
        if self.number.is_some() && monotonic_us() >= self.due_us {
            return Poll::Ready(());
        }
        // Drop the replaced waker after the borrow ends: it may own a task that has timers.
        let _replaced = TIMERS.with_borrow_mut(|timers| {
            let replaced =
                self.number.and_then(|number| timers.remove((self.due_us, number), self.slot));
            let number = *self.number.get_or_insert_with(|| {
                timers.next_number += 1;
                timers.next_number
            });
            self.slot = timers.add((self.due_us, number), context.waker().clone());
            replaced
        });
        Poll::Pending
    }
}

impl Drop for Timer {
    fn drop(&mut self) {
        if let Some(number) = self.number {
            // The thread-local may already be destroyed at thread exit.
            let _removed = TIMERS
                .try_with(|timers| timers.borrow_mut().remove((self.due_us, number), self.slot));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;
    use crate::scheduler::on_each_backend;

    #[test]
    fn timers_fire_and_dropped_timers_are_removed() {
        on_each_backend(|| async {
            let after = |wait_ms: u64| async move {
                let started = Instant::now();
                Timer::after(Duration::from_millis(wait_ms)).await;
                started.elapsed() >= Duration::from_millis(wait_ms)
            };
            let mut cancelled = Box::pin(Timer::after(Duration::from_secs(3600)));
            assert!(futures_util::poll!(&mut cancelled).is_pending());
            assert_eq!(futures_util::join!(after(60), after(20), after(40)), (true, true, true));
            let count = || TIMERS.with_borrow(|all| all.sorted.len() + all.unsorted.len());
            assert_eq!(count(), 1);
            drop(cancelled);
            assert_eq!(count(), 0);
        });
    }

    #[test]
    fn ticks_fall_on_multiples_of_their_period() {
        for period_us in [1, 100_000, 250_000] {
            let before_us = monotonic_us();
            let left_us =
                crate::timer::until_tick(Duration::from_micros(period_us)).as_micros() as u64;
            assert!((1..=period_us).contains(&left_us));
            assert!((before_us + left_us).next_multiple_of(period_us) <= monotonic_us() + left_us);
        }
    }

    #[test]
    fn removing_an_timer_leaves_the_new_owner_of_its_slot() {
        let mut timers = Timers::new();
        let waker = Waker::noop();
        let slot = timers.add((10, 0), waker.clone());
        timers.add((5, 0), waker.clone());
        assert_eq!(timers.take_due(5).len(), 1);
        for number in 1..=2 * UNSORTED as u64 {
            timers.add((20, number), waker.clone());
        }
        assert_eq!(timers.unsorted.len(), UNSORTED);
        assert!(timers.remove((10, 0), slot).is_some());
        assert!(timers.take_due(19).is_empty());
        assert_eq!(timers.take_due(20).len(), 2 * UNSORTED);
    }
}
