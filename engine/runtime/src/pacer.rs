//! Cuts long work, such as a list or the fan-out of a watch event, into slices of the
//! [bulk class](Class::Bulk).

use std::cell::Cell;
use std::rc::Rc;

use mainstay_request::Section;

use crate::classes::{Class, Group};
use crate::limits::{PACE_BYTES, SLICE_US};
use crate::poller::with_classes;
use crate::timer::monotonic_us;
use crate::{simulated, spawn_local, yield_now};

/// Precedes each step of a long loop. Waits for a new slice if the task has none, or has used it up.
pub async fn pace() {
    pace_in(Class::Bulk).await;
}

/// Like [`pace`], for a loop that must not wait behind bulk work.
pub async fn pace_in(class: Class) {
    if simulated::is_entered() {
        return yield_now().await;
    }
    let now_us = monotonic_us();
    let end_us = with_classes(|queues| queues.slice_end_us()).flatten();
    if end_us.is_none_or(|end_us| now_us >= end_us) {
        class.begin(Group::current_loops(), now_us).await;
    }
}

/// Calls [`pace`] for a loop over objects, but not for each small one, and not at all in a short loop.
#[derive(Debug, Default)]
pub struct Pacer {
    /// Since the last call.
    bytes: usize,
}

impl Pacer {
    /// Precedes an object of this size.
    #[inline]
    pub async fn step(&mut self, bytes: usize) {
        self.bytes += bytes.max(PACE_BYTES / 8);
        if self.bytes >= PACE_BYTES {
            self.bytes = 0;
            pace().await;
        }
    }

    /// Does the work for an object of this size. `None` if it takes too long for this executor, and is to be
    /// repeated in the background.
    pub async fn attempt<T>(&mut self, bytes: usize, work: impl FnOnce() -> T) -> Option<T> {
        self.step(bytes).await;
        Section::attempt(work)
    }
}

/// Calls `wake` until it returns that no tasks are left. The woken tasks do most of the work, so `wake` is
/// told how many slices they may take. The first call does not wait.
pub async fn fan_out(mut wake: impl FnMut(usize) -> bool) {
    let mut has_more = wake(1);
    if has_more {
        yield_now().await;
    }
    while has_more {
        Class::Bulk.begin(Group::FAN_OUTS, monotonic_us()).await;
        let credit_us = with_classes(|queues| queues.credit_us(Class::Bulk)).unwrap_or(0);
        // Tasks run in the order of their wake-ups, so the woken ones come between these two.
        let begun_us = Rc::new(Cell::new(u64::MAX));
        let of_first = begun_us.clone();
        spawn_local(async move {
            yield_now().await;
            of_first.set(monotonic_us());
        });
        has_more = wake((credit_us / SLICE_US).max(1) as usize);
        yield_now().await;
        let took_us = monotonic_us().saturating_sub(begun_us.get());
        with_classes(|queues| queues.charge_fan_out(took_us));
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::limits::CLASS_DEBT_US;
    use crate::scheduler::on_each_backend;

    /// Starts a task that is always runnable, and returns its count of rounds.
    fn count_rounds() -> Rc<Cell<usize>> {
        let rounds = Rc::new(Cell::new(0));
        let counted = rounds.clone();
        spawn_local(async move {
            loop {
                counted.update(|rounds| rounds + 1);
                yield_now().await;
            }
        });
        rounds
    }

    fn work() {
        std::thread::sleep(Duration::from_micros(CLASS_DEBT_US));
    }

    #[test]
    fn a_busy_core_gets_rounds_between_slices_and_does_not_starve_them() {
        on_each_backend(|| async {
            let rounds = count_rounds();
            let mut seen = Vec::new();
            for _ in 0..5 {
                pace().await;
                seen.push(rounds.get());
                work();
            }
            assert!(seen.windows(2).all(|pair| pair[1] >= pair[0] + 2), "{seen:?}");
        });
    }

    #[test]
    fn a_fan_out_pays_for_the_tasks_that_it_wakes() {
        on_each_backend(|| async {
            let rounds = count_rounds();
            let mut seen = Vec::new();
            fan_out(|_| {
                spawn_local(async {
                    yield_now().await;
                    work();
                });
                seen.push(rounds.get());
                seen.len() < 6
            })
            .await;
            assert!(seen[1..].windows(2).all(|pair| pair[1] >= pair[0] + 2), "{seen:?}");
        });
    }
}
