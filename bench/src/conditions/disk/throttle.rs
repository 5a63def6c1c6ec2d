//! The limits of a delayed disk on bytes and operations per second.

use crate::limits;
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};

/// Limits on reads and writes together; 0 is no limit.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(crate) struct DiskLimits {
    pub(crate) mebibytes_per_second: u32,
    pub(crate) operations_per_second: u32,
}

/// A token bucket for each limit, as the time at which it is empty.
pub(super) struct Throttle {
    limits: DiskLimits,
    empty_at: [Instant; 2],
}

impl Throttle {
    pub(super) fn new(limits: DiskLimits, now: Instant) -> Self {
        Self { limits, empty_at: [now; 2] }
    }

    /// Counts a transfer that arrives at `now`, and returns how long it must wait.
    pub(super) fn admit(&mut self, bytes: u32, now: Instant) -> Duration {
        let operations = bytes.div_ceil(limits::DISK_OPERATION_BYTES);
        let costs = [
            (Duration::from_secs(bytes.into()) / (1 << 20))
                .checked_div(self.limits.mebibytes_per_second),
            Duration::from_secs(operations.into()).checked_div(self.limits.operations_per_second),
        ];
        let full = now.checked_sub(limits::DISK_BURST).unwrap_or(now);
        for (empty_at, cost) in self.empty_at.iter_mut().zip(costs) {
            *empty_at = full.max(*empty_at) + cost.unwrap_or_default();
        }
        self.empty_at[0].max(self.empty_at[1]).saturating_duration_since(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tighter_limit_decides_after_a_short_burst() {
        let volume = DiskLimits { mebibytes_per_second: 125, operations_per_second: 3000 };
        for (limits, count, bytes, expected_ms) in [
            (volume, 250, 1 << 20, 1980.0),
            (volume, 3000, 4096, 980.0),
            (volume, 50, 4096, 0.0),
            (DiskLimits::default(), 3000, 1 << 20, 0.0),
        ] {
            let mut throttle = Throttle::new(limits, Instant::now());
            let start = Instant::now() + Duration::from_secs(60);
            let end = (0..count).fold(start, |now, _| now + throttle.admit(bytes, now));
            assert_eq!(
                ((end - start).as_secs_f64() * 1e3).round(),
                expected_ms,
                "{count} x {bytes}"
            );
        }
    }
}
