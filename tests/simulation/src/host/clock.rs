//! A process's monotonic clock, which has its own origin, drifts, and may stand still.

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Clock {
    offset_us: u64,
    /// Drift in parts per million; negative is slow.
    drift_ppm: i64,
    /// When it began.
    since_us: u64,
    /// The latest suspension, and the total length of earlier ones.
    suspended: (u64, u64),
    suspended_us: u64,
}

impl Clock {
    pub(crate) fn new(now_us: u64, offset_us: u64, drift_ppm: i64) -> Clock {
        Clock { offset_us, drift_ppm, since_us: now_us, ..Clock::default() }
    }

    /// Its reading at a true time.
    pub(crate) fn read_us(&self, now_us: u64) -> u64 {
        let (from_us, until_us) = self.suspended;
        let suspended_us = self.suspended_us + now_us.clamp(from_us, until_us) - from_us;
        let passed_us = (now_us - self.since_us - suspended_us) as i64;
        self.offset_us + (passed_us + passed_us * self.drift_ppm / 1_000_000) as u64
    }

    /// The true length of an interval on this clock, rounded up.
    pub(crate) fn true_us(&self, interval_us: u64) -> u64 {
        interval_us.saturating_mul(1_000_000) / (1_000_000 + self.drift_ppm) as u64 + 2
    }

    /// Stops the clock for a while, as the suspension of a machine does.
    pub(crate) fn suspended(mut self, now_us: u64, until_us: u64) -> Clock {
        let (from_us, before_us) = self.suspended;
        self.suspended_us += now_us.clamp(from_us, before_us) - from_us;
        Clock { suspended: (now_us, until_us), ..self }
    }

    pub(crate) fn advanced(self, jump_us: u64) -> Clock {
        Clock { offset_us: self.offset_us + jump_us, ..self }
    }
}

/// A process's wall clock, on which nothing may depend.
#[derive(Debug, Clone, Copy)]
pub(crate) enum WallClock {
    Right,
    StandsStill,
    /// It jumps eight hours ahead and back again at this interval.
    Steps {
        interval_us: u64,
    },
}

impl WallClock {
    pub(crate) fn read_us(self, now_us: u64) -> u64 {
        match self {
            WallClock::Right => now_us,
            WallClock::StandsStill => 0,
            WallClock::Steps { interval_us } => {
                now_us + now_us / interval_us % 2 * 8 * 3_600_000_000
            }
        }
    }
}
