//! Decides when background work may use the disk.

use crate::limits::{
    BACKGROUND_AWAITED_FACTOR, BACKGROUND_BYTES_PER_SECOND, BACKGROUND_IDLE_US,
    BACKGROUND_MEASURING_US, BACKGROUND_SLOT_US, BACKGROUND_SLOTS, BACKGROUND_TOLERATED_US,
};

/// How soon a job has to finish.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    /// It works at the common rate, in this member's time slots.
    Routine,
    /// A peer, a repair or a backup needs it. It works at a multiple of that rate, at any time.
    Awaited,
    /// Space or segments would run out, so it does not wait.
    Overdue,
}

/// Totals of the WAL's durable writes.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Flushes {
    pub(super) begun: u64,
    pub(super) completed: u64,
    pub(super) total_us: u64,
}

/// The inputs of a decision.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Situation {
    pub(super) now_us: u64,
    /// The time of day, on which members agree well enough for their slots.
    pub(super) wall_us: u64,
    /// This member's position among the voters, if the others are a quorum without it.
    pub(super) position: Option<u64>,
    pub(super) flushes: Flushes,
}

#[derive(Debug)]
pub(super) struct Policy {
    /// The rate of all jobs together.
    bytes_per_second: u64,
    /// When all steps so far have used up their time, and when the awaited ones have.
    free_at_us: u64,
    free_for_awaited_us: u64,
    /// The start of the period that is being measured, and the totals then.
    period: (u64, Flushes),
    /// The mean latency of a flush that no job delays.
    usual_us: Option<u64>,
    /// When the WAL was last seen in use.
    active_us: Option<u64>,
}

impl Default for Policy {
    fn default() -> Policy {
        Policy {
            bytes_per_second: BACKGROUND_BYTES_PER_SECOND.end() / 2,
            free_at_us: 0,
            free_for_awaited_us: 0,
            period: Default::default(),
            usual_us: None,
            active_us: None,
        }
    }
}

impl Policy {
    /// Admits a step of `bytes` and returns 0, or returns the time after which to ask again.
    pub(super) fn admit(&mut self, bytes: u64, urgency: Urgency, now: &Situation) -> u64 {
        self.measure(now);
        let is_idle = self.active_us.is_none_or(|us| now.now_us >= us + BACKGROUND_IDLE_US);
        let urgency = if is_idle { Urgency::Overdue } else { urgency };
        let wait_us = match urgency {
            Urgency::Routine => self.free_at_us.saturating_sub(now.now_us).max(until_slot_us(now)),
            Urgency::Awaited => self.free_for_awaited_us.saturating_sub(now.now_us),
            Urgency::Overdue => 0,
        };
        if wait_us > 0 {
            return wait_us;
        }
        let step_us = bytes * 1_000_000 / self.bytes_per_second;
        match urgency {
            Urgency::Routine => self.free_at_us = now.now_us + step_us,
            Urgency::Awaited => {
                self.free_for_awaited_us = now.now_us + step_us / BACKGROUND_AWAITED_FACTOR;
                self.free_at_us = self.free_at_us.max(self.free_for_awaited_us);
            }
            Urgency::Overdue => {}
        }
        0
    }

    /// Halves the rate after a period with slow flushes, and otherwise raises it by a step.
    fn measure(&mut self, &Situation { now_us, flushes, .. }: &Situation) {
        let (since_us, before) = self.period;
        if flushes.begun > before.completed {
            self.active_us = Some(now_us);
        }
        if now_us < since_us + BACKGROUND_MEASURING_US {
            return;
        }
        self.period = (now_us, flushes);
        // Jobs ask often, so a long period has had none.
        let has_worked = now_us < since_us + BACKGROUND_IDLE_US;
        let total_us = flushes.total_us - before.total_us;
        let is_slow = match total_us.checked_div(flushes.completed - before.completed) {
            None => before.begun > before.completed,
            Some(mean_us) => {
                let usual_us = self.usual_us.unwrap_or(mean_us);
                // A disk that has become slower for good must not keep the rate low for good.
                let weight = if has_worked && mean_us > usual_us { 64 } else { 2 };
                self.usual_us = Some((usual_us * (weight - 1) + mean_us) / weight);
                mean_us > usual_us + usual_us / 2 + BACKGROUND_TOLERATED_US
            }
        };
        let (least, most) = BACKGROUND_BYTES_PER_SECOND.into_inner();
        let rate = if is_slow { self.bytes_per_second / 2 } else { self.bytes_per_second + least };
        self.bytes_per_second = rate.clamp(least, most);
    }
}

/// The time until this member's next slot; 0 during one.
fn until_slot_us(now: &Situation) -> u64 {
    let Some(position) = now.position else { return 0 };
    let cycle_us = BACKGROUND_SLOTS * BACKGROUND_SLOT_US;
    let into_us = (now.wall_us + position * BACKGROUND_SLOT_US) % cycle_us;
    if into_us < BACKGROUND_SLOT_US { 0 } else { cycle_us - into_us }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A member with a job that always has work.
    #[derive(Default)]
    struct Member(Policy, Situation);

    impl Member {
        /// The MiB that the job gets in `ms`, while a flush of `flush_us` completes every millisecond.
        fn run(&mut self, ms: u64, flush_us: Option<u64>, urgency: Urgency) -> usize {
            let Member(policy, now) = self;
            let is_admitted = |_: &u64| {
                now.now_us += 1000;
                now.wall_us += 1000;
                if let Some(us) = flush_us {
                    now.flushes.begun += 1;
                    now.flushes.completed += 1;
                    now.flushes.total_us += us;
                }
                policy.admit(1 << 20, urgency, now) == 0
            };
            (0..ms).filter(is_admitted).count()
        }

        /// The MiB of the third second.
        fn rate(&mut self, flush_us: Option<u64>, urgency: Urgency) -> usize {
            self.run(2000, flush_us, urgency);
            self.run(1000, flush_us, urgency)
        }
    }

    #[test]
    fn the_rate_follows_the_flushes_and_the_urgency() {
        let mut member = Member::default();
        for (flush_us, urgency, expected) in [
            (Some(1000), Urgency::Routine, 60..=64),
            (Some(9000), Urgency::Routine, 8..=8),
            (Some(1000), Urgency::Routine, 60..=64),
            (Some(9000), Urgency::Awaited, 47..=48),
            (Some(9000), Urgency::Overdue, 1000..=1000),
            (None, Urgency::Routine, 1000..=1000),
        ] {
            let rate = member.rate(flush_us, urgency);
            assert!(expected.contains(&rate), "{rate} MiB/s at {flush_us:?} µs, {urgency:?}");
        }
    }

    #[test]
    fn a_stalled_wal_is_not_idle() {
        let mut member = Member::default();
        member.1.flushes.begun = 1;
        assert_eq!(member.rate(None, Urgency::Routine), 8);
    }

    #[test]
    fn one_of_three_members_works_at_a_time() {
        let at = |position| Situation { position: Some(position), ..Situation::default() };
        let mut members = [0, 1, 2].map(|position| Member(Policy::default(), at(position)));
        members.iter_mut().for_each(|member| _ = member.run(99, Some(100), Urgency::Routine));
        let mut periods = [0; 3];
        for _ in 0..30 {
            let done =
                members.each_mut().map(|member| member.run(100, Some(100), Urgency::Routine));
            assert_eq!(done.iter().filter(|done| **done > 0).count(), 1);
            (0..3).for_each(|member| periods[member] += done[member].min(1));
        }
        assert_eq!(periods, [10; 3]);
    }
}
