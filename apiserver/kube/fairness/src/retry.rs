//! The `Retry-After` of refused requests, which grows multiplicatively under overload and shrinks
//! additively.

use crate::limits::{MAX_RETRY_AFTER_SECONDS, RETRIES_TOGETHER};

/// The refusals of one level.
#[derive(Debug, Clone)]
pub struct RetryAfter {
    seconds: u64,
    raised_at: u64,
    /// Refusal counts per second, oldest first, as far back as the largest delay.
    history: Vec<(u64, u64)>,
}

impl Default for RetryAfter {
    fn default() -> RetryAfter {
        RetryAfter { seconds: 1, raised_at: 0, history: Vec::new() }
    }
}

impl RetryAfter {
    /// Records a refusal and returns its `Retry-After`, in seconds.
    pub fn refused(&mut self, now_seconds: u64) -> u64 {
        match self.history.last_mut() {
            Some((second, count)) if *second == now_seconds => *count += 1,
            _ => {
                self.adjust(now_seconds);
                let oldest = now_seconds.saturating_sub(MAX_RETRY_AFTER_SECONDS);
                self.history.retain(|(second, _)| *second >= oldest);
                self.history.push((now_seconds, 1));
            }
        }
        match self.history.last() {
            Some(&(_, count)) if count > RETRIES_TOGETHER => 1 + count % self.seconds,
            _ => self.seconds,
        }
    }

    /// Adjusts the delay from the refusals within the current delay.
    fn adjust(&mut self, now_seconds: u64) {
        let since = now_seconds.saturating_sub(self.seconds);
        let recent = self.history.iter().filter(|(second, _)| *second >= since);
        let refused: u64 = recent.map(|(_, count)| count).sum();
        let may_rise = now_seconds - self.raised_at.min(now_seconds) >= self.seconds;
        if may_rise && refused >= 3 * self.seconds {
            self.seconds = (self.seconds * 2).min(MAX_RETRY_AFTER_SECONDS);
            self.raised_at = now_seconds;
        } else if refused < self.seconds && self.seconds > 1 {
            self.seconds -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_burst_returns_spread_over_the_delay() {
        let mut retry = RetryAfter { seconds: 4, raised_at: 100, history: vec![(99, 10)] };
        let mut returning = [0; 4];
        for _ in 0..RETRIES_TOGETHER + 4000 {
            returning[retry.refused(100) as usize - 1] += 1;
        }
        assert_eq!(returning, [1000, 1000, 1000, 1000 + RETRIES_TOGETHER]);
    }

    #[test]
    fn many_refusals_double_the_time_and_few_shorten_it() {
        let mut retry = RetryAfter::default();
        let mut delays = Vec::new();
        for second in 100..108 {
            delays.push((0..10).map(|_| retry.refused(second)).max().unwrap());
        }
        assert_eq!(delays, [1, 2, 2, 4, 4, 4, 4, 8]);
        assert_eq!(retry.refused(200), 7);
        assert_eq!(retry.refused(300), 6);
        assert!(retry.history.len() < 3);
    }
}
