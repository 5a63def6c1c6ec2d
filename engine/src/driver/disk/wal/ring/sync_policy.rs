//! Chooses how each ring write is made durable.
//!
//! `RWF_DSYNC` is the cheapest method, but on a device without FUA the flush is issued by a per-CPU
//! kernel worker, which waits out a time slice when the machine is busy. A linked `fdatasync` runs
//! on one of this process's io_uring workers, which can have real-time priority and use any CPU.

/// A write is delayed if it takes this much longer than twice the fastest recent one.
const DELAY_US: u64 = 1000;

/// This many delayed writes within [`WINDOW`] writes switch to linked syncs.
const DELAYED_WRITES: u32 = 3;
const WINDOW: u32 = 128;

/// How long linked syncs are used before `RWF_DSYNC` is tried again.
const LINKED_PERIOD_US: u64 = 10_000_000;

/// How a write becomes durable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SyncMethod {
    /// One write with `RWF_DSYNC`.
    Dsync,
    /// A write with an `fdatasync` linked to it.
    Linked,
}

#[derive(Debug)]
pub(super) struct SyncPolicy {
    fixed: Option<SyncMethod>,
    linked_until_us: u64,
    /// The fastest write of the previous window and of the current one.
    fastest_us: [u64; 2],
    /// Writes, and delayed writes, in the current window.
    writes: u32,
    delayed: u32,
}

impl SyncPolicy {
    pub(super) fn new(fixed: Option<SyncMethod>) -> SyncPolicy {
        SyncPolicy { fixed, linked_until_us: 0, fastest_us: [u64::MAX; 2], writes: 0, delayed: 0 }
    }

    /// The method for the next write.
    pub(super) fn method(&self, now_us: u64) -> SyncMethod {
        let is_linked = now_us < self.linked_until_us;
        self.fixed.unwrap_or(if is_linked { SyncMethod::Linked } else { SyncMethod::Dsync })
    }

    /// Records a completed write.
    pub(super) fn record(&mut self, method: SyncMethod, elapsed_us: u64, now_us: u64) {
        if self.writes == WINDOW {
            self.writes = 0;
            self.delayed = 0;
            self.fastest_us = [self.fastest_us[1], u64::MAX];
        }
        self.writes += 1;
        self.fastest_us[1] = self.fastest_us[1].min(elapsed_us);
        let fastest_us = self.fastest_us[0].min(self.fastest_us[1]);
        if method == SyncMethod::Dsync && elapsed_us > 2 * fastest_us + DELAY_US {
            self.delayed += 1;
            if self.delayed >= DELAYED_WRITES {
                self.linked_until_us = now_us + LINKED_PERIOD_US;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::SyncMethod::{Dsync, Linked};
    use super::*;

    fn after(fixed: Option<SyncMethod>, latency_us: impl Fn(u32) -> u64) -> SyncPolicy {
        let mut policy = SyncPolicy::new(fixed);
        (0..1000).for_each(|write| policy.record(policy.method(0), latency_us(write), 0));
        policy
    }

    #[test]
    fn only_frequent_delays_switch_to_linked_syncs_and_only_for_a_while() {
        let delayed_every = |period| move |write| if write % period == 1 { 4000 } else { 100 };
        assert_eq!(after(None, |_| 100).method(0), Dsync);
        assert_eq!(after(None, |_| 8000).method(0), Dsync, "a slow disk is no busy machine");
        assert_eq!(after(None, delayed_every(200)).method(0), Dsync);
        assert_eq!(after(Some(Dsync), delayed_every(10)).method(0), Dsync);
        let busy = after(None, delayed_every(10));
        assert_eq!((busy.method(0), busy.method(LINKED_PERIOD_US)), (Linked, Dsync));
    }
}
