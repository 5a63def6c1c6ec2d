//! Divides a core's time between long work, such as a list or the fan-out of a watch event, and
//! everything else.
//!
//! A request takes several rounds of the scheduler: it is read, ordered, made durable and responded to.
//! If each round also had a slice of the long work, the request would wait for all of them. So that work
//! pauses until the core is idle. On a core that never is, it gets about a third of the time.

use std::cell::Cell;

use crate::limits::{PAUSE_US_MAX, SLICE_US, SLICE_US_MAX};
use crate::poller::give_way;
use crate::timer::monotonic_us;
use crate::yield_now;

/// The time of one piece of long work, or of several that run one after the other.
#[derive(Debug, Default)]
pub struct Pacer {
    /// Since the last pause.
    worked_us: Cell<u64>,
    /// The length of that pause.
    paused_us: Cell<u64>,
}

impl Pacer {
    fn slice_us(&self) -> u64 {
        (self.paused_us.get() / 2).clamp(SLICE_US, SLICE_US_MAX)
    }

    pub fn worked_since(&self, begun_us: u64) {
        self.worked_us.set(self.worked_us.get() + monotonic_us().saturating_sub(begun_us));
    }

    /// Lets the other tasks run if the work has used up its slice.
    pub async fn pause_if_due(&self) {
        if self.worked_us.get() >= self.slice_us() {
            self.pause().await;
        }
    }

    async fn pause(&self) {
        let begun_us = monotonic_us();
        give_way(PAUSE_US_MAX).await;
        self.paused_us.set(monotonic_us().saturating_sub(begun_us));
        self.worked_us.set(0);
    }
}

/// Calls `wake` until it returns that no tasks are left. Most of the work is done by the woken tasks, so
/// `wake` is told how many shortest slices they may take.
pub async fn fan_out(mut wake: impl FnMut(usize) -> bool) {
    let pacer = Pacer::default();
    while wake((pacer.slice_us() / SLICE_US) as usize) {
        yield_now().await;
        pacer.pause().await;
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::scheduler::on_each_backend;

    #[test]
    fn slices_grow_with_the_pauses_up_to_a_limit() {
        let after =
            |paused_us: u64| Pacer { paused_us: paused_us.into(), ..Pacer::default() }.slice_us();
        assert_eq!([0, 2000, u64::MAX].map(after), [SLICE_US, 1000, SLICE_US_MAX]);
    }

    #[test]
    fn a_busy_core_gets_rounds_between_slices_and_does_not_starve_them() {
        on_each_backend(|| async {
            let (rounds, mut seen) = (Rc::new(Cell::new(0)), Vec::new());
            let counted = rounds.clone();
            crate::spawn_local(async move {
                loop {
                    counted.set(counted.get() + 1);
                    yield_now().await;
                }
            });
            fan_out(|_| {
                seen.push(rounds.get());
                seen.len() < 10
            })
            .await;
            assert!(seen.windows(2).all(|pair| pair[1] >= pair[0] + 2), "{seen:?}");
        });
    }
}
