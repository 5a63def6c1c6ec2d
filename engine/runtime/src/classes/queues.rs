//! Divides a core's time among the classes by deficit round robin.
//!
//! In each **period** a class gets credit by its share, and begins slices while it has some. The period ends
//! when nothing else is runnable, or when the work outside slices has had its own share. So a class that is
//! alone has the whole core. This file reads no clock.

use std::task::Waker;

use super::Class;
use super::fair_queue::{FairQueue, Group, Position};
use crate::limits::{
    CLASS_DEBT_US, CLASS_SHARES_US, LONE_BULK_US, PERIOD_SCALE_MAX, QUEUED_SLICE_US,
    RESUME_DEBT_US, SHORT_PERIODS, SLICE_US, UNCLASSIFIED_SHARE_US,
};

/// One class.
struct Queue {
    credit_us: i64,
    waiting: FairQueue,
    /// Slices wait, or were woken in this round, so a new one may not pass them.
    is_contended: bool,
    /// The moving average of the slices that have waited, which tells how many to wake.
    slice_ns: u64,
    /// The first of those that were woken last. Tasks may run in another order, and must not starve it.
    first_woken: Option<u64>,
}

struct Slice {
    class: Class,
    /// Known only if it has waited.
    position: Option<Position>,
    begun_us: u64,
}

/// The classes of one core.
pub(crate) struct Queues {
    queues: [Queue; CLASS_SHARES_US.len()],
    running: Option<Slice>,
    /// The start of the period, plus the time of its slices.
    classified_until_us: u64,
    /// How many of the next periods are half as long.
    short_periods: u8,
    slowdown: u64,
}

impl Queues {
    /// Periods are `slowdown` times as long as usual.
    pub(crate) fn new(slowdown: u64, now_us: u64) -> Queues {
        let queues = CLASS_SHARES_US.map(|share_us| Queue {
            credit_us: share_us as i64,
            waiting: FairQueue::default(),
            is_contended: false,
            slice_ns: 1000 * QUEUED_SLICE_US,
            first_woken: None,
        });
        Queues { queues, running: None, classified_until_us: now_us, short_periods: 0, slowdown }
    }

    /// Ends the running slice, and begins a new one unless that has to wait. Work that is not new may pass
    /// the queue and incur some debt, because it mostly has only its response left to make.
    #[inline]
    pub(crate) fn try_begin(&mut self, class: Class, is_new: bool, now_us: u64) -> bool {
        self.end_slice(now_us);
        let queue = &self.queues[class as usize];
        let may_begin = if is_new {
            queue.credit_us > 0 && !queue.is_contended
        } else {
            queue.credit_us > -((RESUME_DEBT_US * self.slowdown) as i64)
        };
        if class == Class::Urgent {
            self.short_periods = if is_new && may_begin { SHORT_PERIODS } else { 0 };
        }
        self.running = may_begin.then_some(Slice { class, position: None, begun_us: now_us });
        may_begin
    }

    #[inline]
    pub(crate) fn end_slice(&mut self, now_us: u64) {
        let Some(Slice { class, position, begun_us }) = self.running.take() else { return };
        let took_us = now_us.saturating_sub(begun_us);
        self.charge(class, took_us);
        if let Some(Position { group, user, .. }) = position {
            let queue = &mut self.queues[class as usize];
            let took_us = took_us.min(CLASS_DEBT_US);
            queue.waiting.charge(group, user, took_us);
            queue.slice_ns = (7 * queue.slice_ns + 1000 * took_us) / 8;
        }
    }

    /// Counts the time of the tasks that a fan-out has woken.
    pub(crate) fn charge_fan_out(&mut self, took_us: u64) {
        self.charge(Class::Bulk, took_us);
        let queue = &mut self.queues[Class::Bulk as usize];
        if queue.is_contended {
            queue.waiting.charge(Group::FAN_OUTS, 0, took_us.min(CLASS_DEBT_US));
        }
    }

    #[inline]
    fn charge(&mut self, class: Class, took_us: u64) {
        self.queues[class as usize].credit_us -= took_us as i64;
        self.classified_until_us += took_us;
    }

    pub(crate) fn credit_us(&self, class: Class) -> u64 {
        self.queues[class as usize].credit_us.max(0) as u64
    }

    /// Until when a loop may go on in the running slice. One that is alone takes all credit at once, since
    /// the period may have no further round.
    pub(crate) fn slice_end_us(&self) -> Option<u64> {
        let Slice { class, begun_us, .. } = *self.running.as_ref()?;
        let is_alone = class == Class::Bulk && self.waiting(class) == 0;
        Some(begun_us + SLICE_US.max(if is_alone { self.credit_us(class) } else { 0 }))
    }

    pub(crate) fn enqueue(
        &mut self,
        class: Class,
        group: Group,
        user: usize,
        is_new: bool,
    ) -> Position {
        let queue = &mut self.queues[class as usize];
        queue.is_contended = true;
        queue.waiting.push(group, user, is_new)
    }

    /// Begins a slice that was woken. If those before it have used up the credit, it keeps its place.
    pub(crate) fn poll(
        &mut self,
        class: Class,
        position: Position,
        waker: &Waker,
        now_us: u64,
    ) -> bool {
        self.end_slice(now_us);
        let queue = &mut self.queues[class as usize];
        let has_credit = queue.credit_us > 0 || queue.first_woken == Some(position.arrival);
        queue.is_contended = true;
        if !has_credit || queue.waiting.contains(position) {
            queue.waiting.keep(position, waker);
            return false;
        }
        self.running = Some(Slice { class, position: Some(position), begun_us: now_us });
        true
    }

    pub(crate) fn remove(&mut self, class: Class, position: Position) -> Option<Waker> {
        self.queues[class as usize].waiting.remove(position)
    }

    pub(crate) fn backlog(&self, class: Class, position: Position) -> usize {
        self.queues[class as usize].waiting.backlog(position)
    }

    pub(crate) fn waiting(&self, class: Class) -> usize {
        self.queues[class as usize].waiting.len()
    }

    pub(crate) fn has_waiting(&self) -> bool {
        self.queues.iter().any(|queue| queue.waiting.len() > 0)
    }

    /// The core has slept, with no slice waiting.
    pub(crate) fn restart(&mut self, now_us: u64) {
        self.classified_until_us = now_us;
        self.begin_period(now_us);
    }

    /// Where the work outside slices has taken more than its share, the classes get more in proportion.
    pub(crate) fn begin_period(&mut self, now_us: u64) {
        let unclassified_us = now_us.saturating_sub(self.classified_until_us);
        let scale =
            (unclassified_us / UNCLASSIFIED_SHARE_US).min(PERIOD_SCALE_MAX).max(self.slowdown);
        self.classified_until_us = now_us;
        let mut shares_us = CLASS_SHARES_US;
        if self.waiting(Class::Urgent) + self.waiting(Class::Ordinary) == 0 {
            shares_us[Class::Bulk as usize] = LONE_BULK_US;
        } else if self.short_periods > 0 {
            shares_us = shares_us.map(|share_us| share_us / 2);
        }
        self.short_periods = self.short_periods.saturating_sub(1);
        for (queue, share_us) in self.queues.iter_mut().zip(shares_us) {
            let debt_max_us = if queue.waiting.len() == 0 { 0 } else { CLASS_DEBT_US as i64 };
            queue.credit_us = queue.credit_us.clamp(-debt_max_us, 0) + (share_us * scale) as i64;
        }
    }

    /// Ends a round of the scheduler, and returns the slices to wake for the next one.
    pub(crate) fn end_round(&mut self, now_us: u64) -> Vec<Waker> {
        if now_us >= self.classified_until_us + UNCLASSIFIED_SHARE_US {
            self.begin_period(now_us);
        }
        let mut woken = Vec::new();
        for queue in self.queues.iter_mut().filter(|queue| queue.is_contended) {
            queue.waiting.prune();
            queue.is_contended = queue.waiting.len() > 0;
            queue.first_woken = None;
            for _ in 0..(1000 * queue.credit_us.max(0) as u64).div_ceil(queue.slice_ns + 1) {
                let Some((arrival, waker)) = queue.waiting.pop() else { break };
                queue.first_woken.get_or_insert(arrival);
                woken.push(waker);
            }
        }
        woken
    }
}
