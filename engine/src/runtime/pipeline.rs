//! How many batches a leader keeps in flight.
//!
//! Each batch costs every member a flush and a few wake-ups, as much CPU as ten small requests. A
//! request that finds the pipeline full joins the next batch, which is free but makes it wait. So
//! the pipeline is only as deep as is needed to keep that wait below [`WAIT_US`].

/// The most batches in flight, equal to the WAL's I/O depth.
pub(super) const DEPTH: usize = 4;

const WAIT_US: u64 = 1000;

/// Commits after which the fastest one is forgotten.
const WINDOW: u32 = 32;

/// The depth for batches that take `latency_us` each.
pub(super) fn depth(latency_us: u64) -> usize {
    (1 + latency_us / WAIT_US).min(DEPTH as u64) as usize
}

/// The time from a leader's proposal to its commit, timed for one entry at a time.
///
/// It is the shortest of the recent ones. The others include waits for a CPU, which more batches
/// would only lengthen.
#[derive(Debug, Default)]
pub(super) struct CommitLatency {
    /// The entry being timed, and when it was proposed.
    timed: Option<(u64, u64)>,
    /// Of the previous window and of the current one.
    shortest_us: [Option<u64>; 2],
    commits: u32,
}

impl CommitLatency {
    pub(super) fn proposed(&mut self, index: u64, now_us: u64) {
        // An entry of an earlier leadership may have been overwritten.
        if self.timed.is_none_or(|(timed, _)| timed >= index) {
            self.timed = Some((index, now_us));
        }
    }

    pub(super) fn committed(&mut self, index: u64, now_us: impl FnOnce() -> u64) {
        let Some((_, proposed_us)) = self.timed.take_if(|(timed, _)| *timed <= index) else {
            return;
        };
        if self.commits == WINDOW {
            (self.commits, self.shortest_us) = (0, [self.shortest_us[1], None]);
        }
        self.commits += 1;
        let latency_us = now_us() - proposed_us;
        self.shortest_us[1] = Some(self.shortest_us[1].map_or(latency_us, |us| us.min(latency_us)));
    }

    /// Whether an entry is being timed, and so is not committed.
    pub(super) fn is_pending(&self) -> bool {
        self.timed.is_some()
    }

    /// Unlimited before the first commit.
    pub(super) fn latency_us(&self) -> u64 {
        self.shortest_us.into_iter().flatten().min().unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn depth_follows_the_fastest_recent_commit() {
        let mut latency = CommitLatency::default();
        let mut index = 0;
        let mut depth_after = |commits: u32, latency_us: u64| {
            for _ in 0..commits {
                index += 2;
                latency.proposed(index, 0);
                latency.proposed(index + 1, latency_us);
                latency.committed(index - 1, || 0);
                latency.committed(index + 1, || latency_us);
            }
            depth(latency.latency_us())
        };
        assert_eq!(depth_after(0, 0), DEPTH);
        assert_eq!(depth_after(1, 400), 1);
        assert_eq!(depth_after(WINDOW, 20_000), 1, "a busy moment");
        assert_eq!(depth_after(WINDOW, 20_000), DEPTH, "slow disks or distant peers");
        assert_eq!(depth_after(1, 1_500), 2);
    }
}
