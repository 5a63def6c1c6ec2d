//! Per-core queue of long timeouts. glommio scans all its timers on every loop iteration, but every
//! connection, request and watch has a timeout that rarely fires. These timeouts share one glommio
//! timer.
//!
//! Most are cancelled within a millisecond, so they are only sorted if they still exist when the
//! shared timer fires.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::{Future, poll_fn};
use std::mem;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use slab::Slab;

use super::spawn_local;
use super::timer::{executor_sleep, monotonic_us};

/// Maximum number of unsorted alarms. Sorting that many takes about a millisecond.
const UNSORTED: usize = 4096;

/// Deadline and unique sequence number.
type Key = (u64, u64);

thread_local! {
    static ALARMS: RefCell<Alarms> = const { RefCell::new(Alarms::new()) };
}

struct Alarms {
    /// The owning executor. A thread may run several executors in succession.
    executor: Option<usize>,
    waiting: BTreeMap<Key, Waker>,
    /// None of these is due before the driver task wakes.
    unsorted: Slab<(Key, Waker)>,
    next_number: u64,
    /// When the driver task wakes next; `u64::MAX` if there are no alarms.
    asleep_until_us: u64,
    driver: Option<Waker>,
}

impl Alarms {
    const fn new() -> Alarms {
        Alarms {
            executor: None,
            waiting: BTreeMap::new(),
            unsorted: Slab::new(),
            next_number: 0,
            asleep_until_us: u64::MAX,
            driver: None,
        }
    }

    /// Returns the driver's waker if it would sleep past `due_us`.
    fn driver_to_wake(&mut self, due_us: u64) -> Option<Waker> {
        if due_us >= self.asleep_until_us {
            return None;
        }
        self.asleep_until_us = due_us;
        self.driver.take()
    }

    /// Returns the slot in `unsorted`, if the alarm was stored there.
    fn add(&mut self, key: Key, waker: Waker) -> Option<usize> {
        if self.unsorted.len() < UNSORTED {
            return Some(self.unsorted.insert((key, waker)));
        }
        self.waiting.insert(key, waker);
        None
    }

    fn remove(&mut self, key: Key, slot: Option<usize>) -> Option<Waker> {
        let is_there = |slot: &usize| self.unsorted.get(*slot).is_some_and(|(own, _)| *own == key);
        match slot.filter(is_there) {
            Some(slot) => Some(self.unsorted.remove(slot).1),
            None => self.waiting.remove(&key),
        }
    }

    fn take_due(&mut self, now_us: u64) -> Vec<Waker> {
        self.waiting.extend(self.unsorted.drain());
        let mut due = Vec::new();
        while let Some(first) = self.waiting.first_entry()
            && first.key().0 <= now_us
        {
            due.push(first.remove());
        }
        due
    }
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
        let duration_us = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        Alarm { due_us: monotonic_us().saturating_add(duration_us), number: None, slot: None }
    }
}

impl Future for Alarm {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        // Skip the clock read on the first poll: the alarm was just created.
        if self.number.is_some() && monotonic_us() >= self.due_us {
            return Poll::Ready(());
        }
        let executor = Some(glommio::executor().id());
        // Drop replaced wakers after the borrow ends: dropping one may drop tasks that own alarms.
        let (others, _replaced, woken) = ALARMS.with_borrow_mut(|alarms| {
            let others = (alarms.executor != executor).then(|| {
                let next_number = alarms.next_number;
                mem::replace(alarms, Alarms { executor, next_number, ..Alarms::new() })
            });
            let replaced =
                self.number.and_then(|number| alarms.remove((self.due_us, number), self.slot));
            let number = *self.number.get_or_insert_with(|| {
                alarms.next_number += 1;
                alarms.next_number
            });
            self.slot = alarms.add((self.due_us, number), context.waker().clone());
            (others, replaced, alarms.driver_to_wake(self.due_us))
        });
        if others.is_some() {
            spawn_local(drive_alarms());
        }
        woken.into_iter().for_each(Waker::wake);
        Poll::Pending
    }
}

impl Drop for Alarm {
    fn drop(&mut self) {
        if let Some(number) = self.number {
            // The thread-local may already be destroyed at thread exit.
            let _gone = ALARMS
                .try_with(|alarms| alarms.borrow_mut().remove((self.due_us, number), self.slot));
        }
    }
}

/// Wakes due alarms for the lifetime of the executor.
async fn drive_alarms() {
    loop {
        let now_us = monotonic_us();
        let (due, until_us) = ALARMS.with_borrow_mut(|alarms| {
            let due = alarms.take_due(now_us);
            let first = alarms.waiting.keys().next().map_or(u64::MAX, |(due_us, _)| *due_us);
            alarms.asleep_until_us = first;
            (due, first)
        });
        due.into_iter().for_each(Waker::wake);
        // Without alarms, sleep until one is added.
        let mut sleeping = pin!((until_us < u64::MAX).then(|| {
            let wait_us = until_us.saturating_sub(monotonic_us()).max(1);
            executor_sleep(Duration::from_micros(wait_us))
        }));
        poll_fn(|context| {
            let (is_earlier, _replaced) = ALARMS.with_borrow_mut(|alarms| {
                let replaced = alarms.driver.replace(context.waker().clone());
                (alarms.asleep_until_us < until_us, replaced)
            });
            match sleeping.as_mut().as_pin_mut() {
                _ if is_earlier => Poll::Ready(()),
                Some(sleeping) => sleeping.poll(context),
                None => Poll::Pending,
            }
        })
        .await;
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use glommio::LocalExecutorBuilder;

    use super::*;

    #[test]
    fn alarms_fire_and_dropped_alarms_are_removed() {
        // A second executor on the same thread starts with an empty queue.
        for _ in 0..2 {
            let executor = LocalExecutorBuilder::default().make().expect("an executor");
            executor.run(async {
                let after = |wait_ms: u64| async move {
                    let begin = Instant::now();
                    Alarm::after(Duration::from_millis(wait_ms)).await;
                    begin.elapsed() >= Duration::from_millis(wait_ms)
                };
                let mut forgotten = Box::pin(Alarm::after(Duration::from_secs(3600)));
                assert!(futures_util::poll!(&mut forgotten).is_pending());
                let in_time = futures_util::join!(after(60), after(20), after(40));
                assert_eq!(in_time, (true, true, true));
                assert_eq!(ALARMS.with_borrow(|alarms| alarms.waiting.len()), 1);
                drop(forgotten);
                assert!(ALARMS.with_borrow(|alarms| alarms.waiting.is_empty()));
            });
        }
    }

    #[test]
    fn removing_an_alarm_leaves_the_new_owner_of_its_slot() {
        let (mut alarms, waker) = (Alarms::new(), Waker::noop());
        let slot = alarms.add((10, 0), waker.clone());
        assert!(alarms.take_due(5).is_empty());
        for number in 1..=2 * UNSORTED as u64 {
            alarms.add((20, number), waker.clone());
        }
        assert_eq!(alarms.unsorted.len(), UNSORTED);
        assert!(alarms.remove((10, 0), slot).is_some());
        assert!(alarms.take_due(19).is_empty());
        assert_eq!(alarms.take_due(20).len(), 2 * UNSORTED);
    }
}
