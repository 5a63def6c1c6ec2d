//! The seat demand of a priority level over time.

use crate::limits::DEMAND_SMOOTHING;

/// Integrates a changing value over time.
#[derive(Debug, Clone, Default)]
pub struct Meter {
    begun_us: u64,
    changed_us: u64,
    value: u32,
    highest: u32,
    /// The integrals of the value and of its square.
    sum: f64,
    squares: f64,
}

/// Statistics of a value over a period.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Observed {
    pub duration_us: u64,
    pub average: f64,
    pub deviation: f64,
    pub highest: u32,
}

impl Meter {
    pub(crate) fn new(now_us: u64) -> Meter {
        Meter { begun_us: now_us, changed_us: now_us, ..Meter::default() }
    }

    pub fn set(&mut self, now_us: u64, value: u32) {
        self.add_up(now_us);
        self.value = value;
        self.highest = self.highest.max(value);
    }

    fn add_up(&mut self, now_us: u64) {
        let lasted = now_us.saturating_sub(self.changed_us) as f64;
        let value = f64::from(self.value);
        self.sum += value * lasted;
        self.squares += value * value * lasted;
        self.changed_us = now_us.max(self.changed_us);
    }

    /// Returns the statistics since the previous call.
    pub fn take(&mut self, now_us: u64) -> Observed {
        self.add_up(now_us);
        let duration_us = self.changed_us - self.begun_us;
        let mut observed = Observed { duration_us, highest: self.highest, ..Observed::default() };
        if duration_us > 0 {
            observed.average = self.sum / duration_us as f64;
            let squares = self.squares / duration_us as f64;
            observed.deviation = (squares - observed.average * observed.average).max(0.0).sqrt();
        }
        let value = self.value;
        *self = Meter { value, highest: value, ..Meter::new(self.changed_us) };
        observed
    }
}

/// Sums the observations of several cores over one period. Deviations add as if independent, and
/// peaks as if simultaneous.
pub fn together(observed: impl IntoIterator<Item = Observed>) -> Observed {
    observed.into_iter().fold(Observed::default(), |all, one| Observed {
        duration_us: all.duration_us.max(one.duration_us),
        average: all.average + one.average,
        deviation: all.deviation.hypot(one.deviation),
        highest: all.highest.saturating_add(one.highest),
    })
}

/// The smoothed demand of a level, which rises immediately and decays slowly.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Demand {
    pub observed: Observed,
    pub smoothed: f64,
}

impl Demand {
    pub fn update(&mut self, observed: Observed) {
        if observed.duration_us == 0 {
            self.observed.highest = observed.highest;
            return;
        }
        self.observed = observed;
        let envelope = observed.average + observed.deviation;
        let faded = DEMAND_SMOOTHING * self.smoothed + (1.0 - DEMAND_SMOOTHING) * envelope;
        self.smoothed = envelope.max(faded);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn averages_are_time_weighted() {
        let mut meter = Meter::new(100);
        meter.set(100, 4);
        meter.set(200, 0);
        let observed = meter.take(300);
        let expected = Observed { duration_us: 200, average: 2.0, deviation: 2.0, highest: 4 };
        assert_eq!(observed, expected);
        assert_eq!(meter.take(400), Observed { duration_us: 100, ..Observed::default() });
    }

    #[test]
    fn demand_falls_slowly() {
        let observation = |average| Observed { duration_us: 1, average, ..Observed::default() };
        let mut demand = Demand::default();
        demand.update(observation(100.0));
        assert_eq!(demand.smoothed, 100.0);
        (0..30).for_each(|_| demand.update(observation(0.0)));
        assert!((demand.smoothed - 50.0).abs() < 1.0, "half is forgotten in five minutes");
    }
}
