//! The limits of a delayed disk on bytes and operations per second.

use crate::limits;
use serde::{Deserialize, Serialize};
use std::ops::Range;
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
    /// The bytes of the latest writes, which followed each other without a gap or a flush.
    sequence: Range<u64>,
}

impl Throttle {
    pub(super) fn new(limits: DiskLimits, now: Instant) -> Self {
        Self { limits, empty_at: [now; 2], sequence: 0..0 }
    }

    /// Counts a read that arrives at `now`, and returns how long it must wait.
    pub(super) fn read(&mut self, bytes: u32, now: Instant) -> Duration {
        self.admit(bytes, operations(bytes.into()), now)
    }

    /// The same for a write. As on cloud volumes, sequential ones count as one long write.
    pub(super) fn write(&mut self, offset: u64, bytes: u32, now: Instant) -> Duration {
        let start = if offset == self.sequence.end { self.sequence.start } else { offset };
        self.sequence = start..offset + u64::from(bytes);
        self.admit(bytes, operations(self.sequence.end - start) - operations(offset - start), now)
    }

    /// A write that has been flushed cannot be extended.
    pub(super) fn end_sequence(&mut self) {
        self.sequence = 0..0;
    }

    fn admit(&mut self, bytes: u32, operations: u64, now: Instant) -> Duration {
        let costs = [
            (Duration::from_secs(bytes.into()) / (1 << 20))
                .checked_div(self.limits.mebibytes_per_second),
            Duration::from_secs(operations).checked_div(self.limits.operations_per_second),
        ];
        let full = now.checked_sub(limits::DISK_BURST).unwrap_or(now);
        for (empty_at, cost) in self.empty_at.iter_mut().zip(costs) {
            *empty_at = full.max(*empty_at) + cost.unwrap_or_default();
        }
        self.empty_at[0].max(self.empty_at[1]).saturating_duration_since(now)
    }
}

fn operations(bytes: u64) -> u64 {
    bytes.div_ceil(limits::DISK_OPERATION_BYTES.into())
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
            let end = (0..count).fold(start, |now, _| now + throttle.read(bytes, now));
            assert_eq!(
                ((end - start).as_secs_f64() * 1e3).round(),
                expected_ms,
                "{count} x {bytes}"
            );
        }
    }

    #[test]
    fn sequential_writes_merge_until_a_gap_or_a_flush() {
        let limits = DiskLimits { mebibytes_per_second: 0, operations_per_second: 1 };
        for (step, flushes, expected) in [(4096, false, 4), (8192, false, 256), (4096, true, 256)] {
            let now = Instant::now();
            let mut throttle = Throttle::new(limits, now);
            let mut wait = Duration::ZERO;
            for number in 0..256 {
                wait = throttle.write(number * step, 4096, now);
                if flushes {
                    throttle.end_sequence();
                }
            }
            assert_eq!(wait.as_secs(), expected, "a step of {step}, flushes: {flushes}");
        }
    }
}
