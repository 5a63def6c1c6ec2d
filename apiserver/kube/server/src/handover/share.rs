//! Decides, from the busy time of all cores, how many of its writes a core hands over, and to which.

use std::time::Duration;

use crate::limits::{
    HANDOVER_BUSY_PERCENT, HANDOVER_HELPERS, HANDOVER_IDLE_PERCENT, HANDOVER_PAUSE_US,
    HANDOVER_WINDOW_US,
};

/// The share moves by one part in this many per window.
const PARTS: u32 = 8;

/// One core's share of writes that go to others.
#[derive(Debug, Default)]
pub(super) struct Share {
    /// When the window began, and each core's busy time then.
    begun_us: u64,
    busy: Vec<Duration>,
    /// This core's busy time when the window was due to end.
    counted_when_due: Option<Duration>,
    /// Of [`PARTS`].
    parts: u32,
    /// The parts that writes have earned and not used.
    credit: u32,
    /// The next one first.
    helpers: Vec<usize>,
}

impl Share {
    /// The core for the next write of core `own`, if it is another. `busy` gives each core's busy time
    /// since its start.
    pub(super) fn next(
        &mut self,
        own: usize,
        now_us: u64,
        busy: impl FnOnce() -> Vec<Duration>,
    ) -> Option<usize> {
        if now_us >= self.begun_us + HANDOVER_WINDOW_US {
            // Busy time is counted between rounds of the scheduler, and a round may outlast a window.
            // So a window ends with the first write of a round.
            let busy = busy();
            let counted = busy.get(own).copied().unwrap_or_default();
            if *self.counted_when_due.get_or_insert(counted) != counted {
                self.counted_when_due = None;
                self.adjust(own, now_us, busy);
            }
        }
        let helper = *self.helpers.first()?;
        self.credit += self.parts;
        self.credit = self.credit.checked_sub(PARTS)?;
        self.helpers.rotate_left(1);
        Some(helper)
    }

    fn adjust(&mut self, own: usize, now_us: u64, busy: Vec<Duration>) {
        let window_us = now_us - self.begun_us;
        let cores = busy.len();
        let percent = |core: usize| match (busy.get(core), self.busy.get(core)) {
            (Some(now), Some(then)) => (*now - *then).as_micros() as u64 * 100 / window_us,
            _ => 0,
        };
        // In a fixed order, so that the same few cores stay awake.
        let others = (1..cores).map(|step| (own + step) % cores);
        let helpers: Vec<usize> = others
            .filter(|core| percent(*core) < percent(own).min(HANDOVER_BUSY_PERCENT))
            .take(HANDOVER_HELPERS)
            .collect();
        let has_idle_helper = helpers.iter().any(|core| percent(*core) < HANDOVER_IDLE_PERCENT);
        if helpers.is_empty() || percent(own) < HANDOVER_IDLE_PERCENT {
            let has_paused = window_us >= HANDOVER_PAUSE_US;
            self.parts = if has_paused { 0 } else { self.parts.saturating_sub(1) };
        } else if percent(own) >= HANDOVER_BUSY_PERCENT && has_idle_helper {
            self.parts = PARTS.min(self.parts + 1);
        }
        self.begun_us = now_us;
        self.busy = busy;
        self.helpers = helpers;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Core 1, with two rounds of 80 writes per window. Each is long enough for the window to be due.
    #[derive(Default)]
    struct Machine {
        share: Share,
        now_us: u64,
        busy: Vec<Duration>,
    }

    impl Machine {
        /// The writes that each core gets in the last round of some windows with these loads.
        fn run(&mut self, windows: usize, percents: &[u64]) -> Vec<usize> {
            self.busy.resize(percents.len(), Duration::ZERO);
            let mut writes = Vec::new();
            for _ in 0..2 * windows {
                self.now_us += HANDOVER_WINDOW_US;
                for (busy, percent) in self.busy.iter_mut().zip(percents) {
                    *busy += Duration::from_micros(HANDOVER_WINDOW_US * percent / 100);
                }
                writes = vec![0; percents.len()];
                for _ in 0..80 {
                    writes[self.share.next(1, self.now_us, || self.busy.clone()).unwrap_or(1)] += 1;
                }
            }
            writes
        }
    }

    #[test]
    fn writes_stay_unless_their_core_is_busy_and_another_is_not() {
        assert_eq!(Machine::default().run(20, &[0, 70, 0, 0]), [0, 80, 0, 0]);
        assert_eq!(Machine::default().run(20, &[85, 100, 95, 70]), [0, 80, 0, 0]);
        assert_eq!(Machine::default().run(20, &[0, 100, 95, 90]), [80, 0, 0, 0]);
        assert_eq!(Machine::default().run(20, &[0, 100]), [80, 0]);
    }

    #[test]
    fn the_share_follows_the_load_and_goes_to_a_few_cores() {
        let mut machine = Machine::default();
        assert_eq!(machine.run(5, &[0, 100, 0, 90, 0, 0, 0, 0]), [0, 40, 10, 0, 10, 10, 10, 0]);
        assert_eq!(machine.run(9, &[0, 70, 0, 90, 0, 0, 0, 0]), [0, 40, 10, 0, 10, 10, 10, 0]);
        assert_eq!(machine.run(4, &[0, 30, 0, 0, 0, 0, 0, 0])[1], 80);
    }
}
