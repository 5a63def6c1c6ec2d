//! Pauses between retries. They double, and are randomized so that servers do not retry together.

use std::time::Duration;

use crate::random::Random;

pub(crate) struct Backoff {
    first: Duration,
    longest: Duration,
    failures: u32,
}

impl Backoff {
    pub(crate) const fn new([first, longest]: [Duration; 2]) -> Backoff {
        Backoff { first, longest, failures: 0 }
    }

    /// The pause after one more failure: between half of the current step and all of it.
    pub(crate) fn next_pause(&mut self) -> Duration {
        let step = self.first.saturating_mul(2_u32.saturating_pow(self.failures)).min(self.longest);
        self.failures = self.failures.saturating_add(1);
        let half_us = step.as_micros() as u64 / 2;
        Duration::from_micros(half_us + Random::default().below(half_us + 1))
    }

    pub(crate) fn reset(&mut self) {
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
        backoff.reset();
        assert!(backoff.next_pause().as_millis() <= 10);
    }
}
