//! A token bucket for each log statement, so that a repeating event cannot flood the log.

use std::collections::BTreeMap;

use crate::limits::{LOG_BURST, LOG_REFILL_MS};

/// The source file and line of a log statement.
pub(super) type CallSite = (&'static str, u32);

#[derive(Debug)]
struct Bucket {
    tokens: u64,
    refilled_ms: u64,
    suppressed: u64,
}

/// Bounded by the number of log statements in the program.
#[derive(Debug)]
pub(super) struct RateLimiter(BTreeMap<CallSite, Bucket>);

impl RateLimiter {
    pub(super) const fn new() -> RateLimiter {
        RateLimiter(BTreeMap::new())
    }

    /// `None` if the event must be suppressed; otherwise how many were suppressed before it.
    pub(super) fn admit(&mut self, site: CallSite, now_ms: u64) -> Option<u64> {
        let full = Bucket { tokens: LOG_BURST, refilled_ms: now_ms, suppressed: 0 };
        let bucket = self.0.entry(site).or_insert(full);
        let earned = now_ms.saturating_sub(bucket.refilled_ms) / LOG_REFILL_MS;
        bucket.refilled_ms += earned * LOG_REFILL_MS;
        bucket.tokens = (bucket.tokens + earned).min(LOG_BURST);
        if bucket.tokens == 0 {
            bucket.suppressed += 1;
            return None;
        }
        bucket.tokens -= 1;
        Some(std::mem::take(&mut bucket.suppressed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_statement_has_its_own_allowance() {
        let mut limiter = RateLimiter::new();
        let admitted = (0..LOG_BURST + 5).filter_map(|_| limiter.admit(("a.rs", 1), 0));
        assert_eq!(admitted.count() as u64, LOG_BURST);
        assert_eq!(limiter.admit(("a.rs", 2), 0), Some(0));
        assert_eq!(limiter.admit(("a.rs", 1), LOG_REFILL_MS - 1), None);
        assert_eq!(limiter.admit(("a.rs", 1), LOG_REFILL_MS), Some(6));
        assert_eq!(limiter.admit(("a.rs", 1), LOG_REFILL_MS), None);
    }
}
