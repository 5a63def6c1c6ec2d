//! Chooses the cluster sizes of `--find-max`: it grows until the SLOs fail, then bisects.

/// The size to try first grows by at most this factor per step.
const GROWTH_MAX: f64 = 8.0;
/// Aim for this share of the machine's CPU when growing.
const TARGET_UTILIZATION: f64 = 0.8;

/// What is known so far.
#[derive(Clone, Copy, Debug)]
pub(super) struct Search {
    /// The largest size that held; 0 for none.
    pub(super) holds: u64,
    /// The smallest size that failed.
    pub(super) fails: Option<u64>,
    max_nodes: u64,
    /// The search ends when `fails` is within this factor of `holds`.
    precision: f64,
}

impl Search {
    pub(super) fn new(max_nodes: u64, precision_percent: f64) -> Self {
        Self { holds: 0, fails: None, max_nodes, precision: 1.0 + precision_percent / 100.0 }
    }

    /// Records a result and returns the next size. `utilization` is the share of the machine's CPU
    /// that the step used, if the server runs on it.
    pub(super) fn next(
        &mut self,
        nodes: u64,
        meets_slos: bool,
        utilization: Option<f64>,
    ) -> Option<u64> {
        if meets_slos {
            self.holds = nodes
        } else {
            self.fails = Some(nodes)
        }
        let holds = self.holds as f64;
        let next = match self.fails {
            None => {
                let growth = utilization.map_or(2.0, |used| TARGET_UTILIZATION / used);
                round(holds * growth.clamp(1.5, GROWTH_MAX)).max(nodes + 1).min(self.max_nodes)
            }
            Some(fails) if self.holds == 0 => fails / 4,
            Some(fails) if fails as f64 <= holds * self.precision => return None,
            Some(fails) => round((holds * fails as f64).sqrt()),
        };
        (next > self.holds && self.fails.is_none_or(|fails| next < fails)).then_some(next)
    }
}

/// Rounds to two significant digits.
fn round(nodes: f64) -> u64 {
    let unit = 10f64.powf((nodes.log10().floor() - 1.0).max(0.0));
    ((nodes / unit).round() * unit) as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn search(first: u64, capacity: u64) -> (Search, usize) {
        let mut search = Search::new(100_000, 10.0);
        let mut next = Some(first);
        let mut steps = 0;
        while let Some(nodes) = next {
            steps += 1;
            next = search.next(nodes, nodes <= capacity, Some(nodes as f64 / capacity as f64));
        }
        (search, steps)
    }

    #[test]
    fn the_result_holds_and_is_within_the_precision() {
        for (first, capacity) in [(500, 3_333), (500, 61_000), (500, 37), (1, 9), (500, 500)] {
            let (found, steps) = search(first, capacity);
            assert!(found.holds <= capacity && found.holds * 11 >= capacity * 10, "{found:?}");
            assert!(steps <= 10, "{steps} steps for {capacity}");
        }
    }

    #[test]
    fn the_search_ends_at_its_bounds() {
        let (found, _) = search(500, 10_000_000);
        assert_eq!((found.holds, found.fails), (100_000, None));
        assert_eq!(search(500, 0).0.holds, 0);
    }
}
