//! Where a request's time goes.
//!
//! Code that may take long [enters](enter) a [`Stage`] of the current request. Each moment counts for one
//! stage, so the stages add up to the request's duration, also if it is canceled. `commit` divides the
//! wait for a commit, and `background` records what else the server was doing.

pub mod background;
pub mod commit;
#[cfg(test)]
mod tests;

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU32, AtomicU64};

use mainstay_request::{Owner, with_owner};

use crate::poller::events_waited_since_us;
use crate::timer::monotonic_us;

/// A part of a request's time. Of several that are entered, the last in this order counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// The time outside all other stages.
    Handler,
    /// The executor was busy with other work. It counts even within a later stage.
    Queue,
    Receive,
    Send,
    FlowControl,
    Admission,
    Authentication,
    Authorization,
    /// Other writes of the same object or quota came first.
    Contention,
    Aggregation,
    Store,
    ReadIndex,
    Leader,
    Disk,
    Quorum,
    /// Has no time of its own: [`commit`] divides it.
    Commit,
    Kms,
    MutatingWebhook,
    ValidatingWebhook,
    ConversionWebhook,
}

pub const STAGES: usize = Stage::ConversionWebhook as usize + 1;

/// The names of the stages in logs, metrics and spans.
pub const STAGE_NAMES: [&str; STAGES] = [
    "handler",
    "queue",
    "receive",
    "send",
    "flow_control",
    "admission",
    "authentication",
    "authorization",
    "contention",
    "aggregation",
    "store",
    "read_index",
    "leader",
    "disk",
    "quorum",
    "commit",
    "kms",
    "mutating_webhook",
    "validating_webhook",
    "conversion_webhook",
];

impl Stage {
    #[inline]
    fn bit(self) -> u32 {
        1 << self as u32
    }

    /// Whether the request does no work of its own in this stage.
    fn is_wait(self) -> bool {
        !matches!(self, Stage::Send | Stage::Admission | Stage::Store)
    }
}

/// The stage that counts, of those with a bit in `entered`.
#[inline]
fn counting_stage(entered: u32) -> usize {
    if entered & Stage::Queue.bit() != 0 {
        Stage::Queue as usize
    } else {
        (entered | 1).ilog2() as usize
    }
}

/// The stages of one request. Its tasks hardly ever run at the same moment, and a race only
/// misattributes time, so no update takes a lock.
#[derive(Debug, Default)]
pub struct Timings {
    begun_us: u64,
    /// The time up to which the stages are counted.
    counted_us: AtomicU64,
    /// A bit for each stage that is entered, and for each that has time.
    entered: AtomicU32,
    used: AtomicU32,
    spent_us: [AtomicU32; STAGES],
    /// The [`commit::Clock`] at `counted_us`, while [`Stage::Commit`] counts.
    commit_us: [AtomicU64; commit::WAITS.len()],
}

impl Timings {
    /// For a request that the calling executor begins to serve at `now_us`.
    #[inline]
    pub fn begin(now_us: u64) -> Timings {
        let begun_us = events_waited_since_us().min(now_us);
        let timings = Timings { begun_us, counted_us: now_us.into(), ..Timings::default() };
        timings.add(Stage::Queue as usize, now_us - begun_us);
        timings
    }

    pub fn begun_us(&self) -> u64 {
        self.begun_us
    }

    #[inline]
    fn add(&self, stage: usize, us: u64) {
        if us > 0 {
            let sum_us = u64::from(self.spent_us[stage].load(Relaxed)) + us;
            self.spent_us[stage].store(sum_us.try_into().unwrap_or(u32::MAX), Relaxed);
            self.used.store(self.used.load(Relaxed) | 1 << stage, Relaxed);
        }
    }

    /// Counts the time up to `now_us`, and continues with the stages of `entered`. The request has been
    /// able to go on since `ready_us`.
    fn switch(&self, entered: u32, ready_us: u64, now_us: u64) {
        const COMMIT: usize = Stage::Commit as usize;
        let [last, next] = [self.entered.load(Relaxed), entered].map(counting_stage);
        let since_us = self.counted_us.load(Relaxed).min(now_us);
        self.entered.store(entered, Relaxed);
        self.counted_us.store(now_us, Relaxed);
        let ready_us = ready_us.clamp(since_us, now_us);
        let mut left_us = ready_us - since_us;
        if last == COMMIT || next == COMMIT {
            let readings = commit::read(now_us);
            for (wait, before_us) in self.commit_us.iter().enumerate() {
                if last == COMMIT && readings[wait] > before_us.load(Relaxed) {
                    let us = (readings[wait] - before_us.load(Relaxed)).min(left_us);
                    self.add(commit::WAITS[wait] as usize, us);
                    left_us -= us;
                }
                before_us.store(readings[wait], Relaxed);
            }
        }
        if last != COMMIT {
            self.add(last, std::mem::take(&mut left_us));
        }
        self.add(Stage::Queue as usize, left_us + now_us - ready_us);
    }

    /// Enters a stage for the rest of the request. Returns false if it is entered already.
    pub fn enter(&self, stage: Stage, now_us: u64) -> bool {
        let entered = self.entered.load(Relaxed);
        self.switch(entered | stage.bit(), now_us, now_us);
        entered & stage.bit() == 0
    }

    fn leave(&self, stage: Stage, ready_us: u64, now_us: u64) {
        self.switch(self.entered.load(Relaxed) & !stage.bit(), ready_us, now_us);
    }

    /// Counts the time up to `now_us`, and returns the request's duration so far.
    #[inline]
    pub fn update(&self, now_us: u64) -> u64 {
        self.switch(self.entered.load(Relaxed), now_us, now_us);
        now_us.saturating_sub(self.begun_us)
    }

    pub fn spent_us(&self, stage: Stage) -> u64 {
        self.spent_us[stage as usize].load(Relaxed).into()
    }

    /// The time of all stages in which the request waited for the store.
    pub fn storage_us(&self) -> u64 {
        commit::WAITS.into_iter().chain([Stage::ReadIndex]).map(|stage| self.spent_us(stage)).sum()
    }

    /// The index and the microseconds of each stage that has time.
    #[inline]
    pub fn stages(&self) -> impl Iterator<Item = (usize, u64)> {
        let mut used = self.used.load(Relaxed);
        std::iter::from_fn(move || {
            let stage = used.trailing_zeros() as usize;
            used &= used.wrapping_sub(1);
            Some((stage, self.spent_us.get(stage)?.load(Relaxed).into()))
        })
    }
}

fn timings_of(owner: &Arc<dyn Owner>) -> Option<&Timings> {
    owner.timings()?.downcast_ref()
}

/// Leaves a stage when it is dropped.
pub struct StageGuard(Arc<dyn Owner>, Stage);

impl Drop for StageGuard {
    fn drop(&mut self) {
        let StageGuard(owner, stage) = self;
        let ready_us = if stage.is_wait() { events_waited_since_us() } else { u64::MAX };
        timings_of(owner)
            .iter()
            .for_each(|timings| timings.leave(*stage, ready_us, monotonic_us()));
    }
}

/// Enters a stage of the current request. `None` if that is not timed, or is in the stage already.
#[must_use]
pub fn enter(stage: Stage) -> Option<StageGuard> {
    enter_at(stage, monotonic_us)
}

/// Like [`enter`], for a caller that may have read the clock.
#[must_use]
pub fn enter_at(stage: Stage, now_us: impl FnOnce() -> u64) -> Option<StageGuard> {
    with_owner(|owner| {
        let owner = owner?;
        timings_of(owner)?.enter(stage, now_us()).then(|| StageGuard(owner.clone(), stage))
    })
}

/// Runs `work`, which is in `stage` from its first wait on. Work that never waits reads no clock.
pub fn waiting<F: Future>(stage: Stage, mut work: Pin<&mut F>) -> impl Future<Output = F::Output> {
    let mut guard = None;
    poll_fn(move |context| {
        let polled = work.as_mut().poll(context);
        if polled.is_pending() && guard.is_none() {
            guard = enter(stage);
        }
        polled
    })
}
