//! Pauses between retries. They double, and are randomized so that servers do not retry together.

use std::time::Duration;

/// `first`, doubled for each earlier failure, and at most `longest`.
pub fn step([first, longest]: [Duration; 2], failures: u32) -> Duration {
    first.saturating_mul(2_u32.saturating_pow(failures)).min(longest)
}

/// The state of one retry loop.
pub struct Backoff {
    first: Duration,
    longest: Duration,
    failures: u32,
}

impl Backoff {
    pub const fn new([first, longest]: [Duration; 2]) -> Backoff {
        Backoff { first, longest, failures: 0 }
    }

    /// The pause after one more failure: between half of the current step and all of it.
    pub fn next_pause(&mut self) -> Duration {
        let step = step([self.first, self.longest], self.failures);
        self.failures = self.failures.saturating_add(1);
        let half_us = step.as_micros() as u64 / 2;
        Duration::from_micros(half_us + crate::random().unwrap_or_default() % (half_us + 1))
    }

    pub fn reset(&mut self) {
        self.failures = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_limit_and_start_again() {
        let mut backoff = Backoff::new([10, 50].map(Duration::from_millis));
        for step in [10, 20, 40].into_iter().chain([50; 100]) {
            assert!((step / 2..=step).contains(&backoff.next_pause().as_millis()));
        }
        let mut pauses = || [(); 20].map(|()| backoff.next_pause());
        assert_ne!(pauses(), pauses());
        backoff.reset();
        assert!(backoff.next_pause().as_millis() <= 10);
    }
}
