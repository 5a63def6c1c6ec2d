//! Wakes many watches in slices, so that requests pass between them.
//!
//! A request takes several rounds of the scheduler: it is read, ordered, made durable and answered.
//! If each round also had a slice, the request would wait for all of them.

use mainstay_engine::runtime::{timer, yield_now};

use crate::limits::{FAN_OUT_PAUSE_ROUNDS, FAN_OUT_PAUSE_US, FAN_OUT_SLICE, FAN_OUT_SLICE_MAX};

/// Calls `wake` with the size of each slice, until it returns that no watches are left. When this
/// returns, the woken watches of this core have run.
pub(super) async fn in_slices(mut wake: impl FnMut(usize) -> bool) {
    let mut slice = FAN_OUT_SLICE;
    loop {
        let has_more = wake(slice);
        yield_now().await;
        if !has_more {
            return;
        }
        let (begun_us, mut paused_us) = (timer::monotonic_us(), 0);
        for _ in 0..FAN_OUT_PAUSE_ROUNDS {
            yield_now().await;
            paused_us = timer::monotonic_us().saturating_sub(begun_us);
            if paused_us >= FAN_OUT_PAUSE_US {
                break;
            }
        }
        slice = slice_after(paused_us);
    }
}

/// On a busy core, a slice takes about half as long as the other tasks did, so that it cannot starve.
fn slice_after(paused_us: u64) -> usize {
    const TWO_DELIVERIES_US: u64 = 20;
    ((paused_us / TWO_DELIVERIES_US) as usize).clamp(FAN_OUT_SLICE, FAN_OUT_SLICE_MAX)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::pin::pin;
    use std::task::{Context, Waker};

    use super::*;

    #[test]
    fn other_tasks_have_rounds_of_their_own_between_slices() {
        let (left, slices) = (Cell::new(5000_usize), Cell::new(0));
        let mut waking = pin!(in_slices(|slice| {
            assert!((FAN_OUT_SLICE..=FAN_OUT_SLICE_MAX).contains(&slice));
            left.set(left.get().saturating_sub(slice));
            slices.set(slices.get() + 1);
            left.get() > 0
        }));
        let mut rounds = 0;
        while waking.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending() {
            rounds += 1;
        }
        assert!(left.get() == 0 && rounds >= 2 * slices.get() - 1);
        assert_eq!([0, 2000, 1 << 30].map(slice_after), [FAN_OUT_SLICE, 100, FAN_OUT_SLICE_MAX]);
    }
}
