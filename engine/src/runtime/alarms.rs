//! Per-core timers. The [`poller`](super::poller) waits until the next one is due.
//!
//! Every connection, request and watch has a timeout, and most are cancelled within a millisecond.
//! So alarms are only sorted if they still exist when the earliest deadline is reached.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use slab::Slab;

use super::simulated;
use super::timer::monotonic_us;

/// Maximum number of unsorted alarms. Sorting that many takes about a millisecond.
const UNSORTED: usize = 4096;

/// Deadline and unique sequence number.
type Key = (u64, u64);

thread_local! {
    static ALARMS: RefCell<Alarms> = const { RefCell::new(Alarms::new()) };
}

struct Alarms {
    sorted: BTreeMap<Key, Waker>,
    unsorted: Slab<(Key, Waker)>,
    next_number: u64,
    /// No alarm is due earlier; `u64::MAX` if there is none.
    earliest_us: u64,
}

impl Alarms {
    const fn new() -> Alarms {
        Alarms {
            sorted: BTreeMap::new(),
            unsorted: Slab::new(),
            next_number: 0,
            earliest_us: u64::MAX,
        }
    }

    /// Returns the slot in `unsorted`, if the alarm was stored there.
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
pub(super) fn next_due_us() -> Option<u64> {
    Some(ALARMS.with_borrow(|alarms| alarms.earliest_us)).filter(|&due_us| due_us < u64::MAX)
}

/// Wakes the tasks whose alarms are due.
pub(super) fn wake_due(now_us: u64) {
    ALARMS.with_borrow_mut(|alarms| alarms.take_due(now_us)).into_iter().for_each(Waker::wake);
}

/// Drops the wakers of all alarms, when the core stops.
pub(super) fn clear() {
    drop(ALARMS.replace(Alarms::new()));
}

/// A future that resolves at a deadline.
pub(super) struct Alarm {
    due_us: u64,
    /// Set once the alarm is registered.
    number: Option<u64>,
    /// The result of [`Alarms::add`].
    slot: Option<usize>,
}

impl Alarm {
    pub(super) fn after(duration: Duration) -> Alarm {
        // The clock truncates to microseconds, so add one to never fire early.
        let duration_us = u64::try_from(duration.as_micros() + 1).unwrap_or(u64::MAX);
        Alarm { due_us: monotonic_us().saturating_add(duration_us), number: None, slot: None }
    }
}

impl Future for Alarm {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if let Some(host) = simulated::host() {
            if host.monotonic_us() >= self.due_us {
                return Poll::Ready(());
            }
            host.wake_at(self.due_us, context.waker().clone());
            return Poll::Pending;
        }
        // Skip the clock read on the first poll: the alarm was just created.
        if self.number.is_some() && monotonic_us() >= self.due_us {
            return Poll::Ready(());
        }
        // Drop the replaced waker after the borrow ends: it may own a task that has alarms.
        let _replaced = ALARMS.with_borrow_mut(|alarms| {
            let replaced =
                self.number.and_then(|number| alarms.remove((self.due_us, number), self.slot));
            let number = *self.number.get_or_insert_with(|| {
                alarms.next_number += 1;
                alarms.next_number
            });
            self.slot = alarms.add((self.due_us, number), context.waker().clone());
            replaced
        });
        Poll::Pending
    }
}

impl Drop for Alarm {
    fn drop(&mut self) {
        if let Some(number) = self.number {
            // The thread-local may already be destroyed at thread exit.
            let _removed = ALARMS
                .try_with(|alarms| alarms.borrow_mut().remove((self.due_us, number), self.slot));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;
    use crate::runtime::scheduler::on_each_backend;

    #[test]
    fn alarms_fire_and_dropped_alarms_are_removed() {
        on_each_backend(|| async {
            let after = |wait_ms: u64| async move {
                let started = Instant::now();
                Alarm::after(Duration::from_millis(wait_ms)).await;
                started.elapsed() >= Duration::from_millis(wait_ms)
            };
            let mut cancelled = Box::pin(Alarm::after(Duration::from_secs(3600)));
            assert!(futures_util::poll!(&mut cancelled).is_pending());
            assert_eq!(futures_util::join!(after(60), after(20), after(40)), (true, true, true));
            let count = || ALARMS.with_borrow(|all| all.sorted.len() + all.unsorted.len());
            assert_eq!(count(), 1);
            drop(cancelled);
            assert_eq!(count(), 0);
        });
    }

    #[test]
    fn removing_an_alarm_leaves_the_new_owner_of_its_slot() {
        let (mut alarms, waker) = (Alarms::new(), Waker::noop());
        let slot = alarms.add((10, 0), waker.clone());
        alarms.add((5, 0), waker.clone());
        assert_eq!(alarms.take_due(5).len(), 1);
        for number in 1..=2 * UNSORTED as u64 {
            alarms.add((20, number), waker.clone());
        }
        assert_eq!(alarms.unsorted.len(), UNSORTED);
        assert!(alarms.remove((10, 0), slot).is_some());
        assert!(alarms.take_due(19).is_empty());
        assert_eq!(alarms.take_due(20).len(), 2 * UNSORTED);
    }
}
