//! How many batches a leader keeps in flight.
//!
//! Each batch costs every member a flush and a few wake-ups, as much CPU as ten small requests. A
//! request that finds the pipeline full joins the next batch, which is free but makes it wait. So
//! the pipeline is only as deep as is needed to keep that wait below [`WAIT_US`].
//!
//! Where a cluster's commit takes longer than that, further batches follow at an interval. A deeper
//! pipeline would not do: a burst fills any, and the rest of it waits a whole round trip. Between
//! near members, a batch also waits for the end of the leader's flush. Sent earlier, it would only
//! queue at every disk, and make the requests behind it wait for two flushes.

/// The most batches in flight that are proposed at once, equal to the WAL's I/O depth.
pub(super) const DEPTH: usize = 4;

/// Intervals per commit latency. A request waits for at most one, which adds 6% to its latency.
const INTERVALS: u64 = 16;

/// The most batches in flight. Reached only while commits take twice as long as the fastest.
const PACED_DEPTH: usize = DEPTH + 2 * INTERVALS as usize;

const WAIT_US: u64 = 1000;

/// Commits after which the fastest one is forgotten, and the time after which it is if they are slow.
/// Until then a network that has become slow gets one batch per round trip.
const WINDOW: u32 = 32;
const WINDOW_US: u64 = 100_000;

/// The depth for batches that take `latency_us` each.
pub(super) fn depth(latency_us: u64) -> usize {
    (1 + latency_us / WAIT_US).min(DEPTH as u64) as usize
}

/// How many batches may be in flight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct PipelineLimit {
    pub(super) depth: usize,
    /// The time after which there may be more, even without a commit.
    pub(super) until_more_us: Option<u64>,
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
    /// The sum of their latencies.
    window_us: u64,
    last_proposed_us: u64,
}

impl CommitLatency {
    pub(super) fn proposed(&mut self, index: u64, now_us: u64) {
        self.last_proposed_us = now_us;
        // An entry of an earlier leadership may have been overwritten.
        if self.timed.is_none_or(|(timed, _)| timed >= index) {
            self.timed = Some((index, now_us));
        }
    }

    pub(super) fn committed(&mut self, index: u64, now_us: impl FnOnce() -> u64) {
        let Some((_, proposed_us)) = self.timed.take_if(|(timed, _)| *timed <= index) else {
            return;
        };
        if self.commits == WINDOW || self.window_us >= WINDOW_US {
            self.commits = 0;
            self.window_us = 0;
            self.shortest_us = [self.shortest_us[1], None];
        }
        let latency_us = now_us() - proposed_us;
        self.commits += 1;
        self.window_us += latency_us;
        self.shortest_us[1] = Some(self.shortest_us[1].map_or(latency_us, |us| us.min(latency_us)));
    }

    /// Whether an entry is being timed, and so is not committed.
    pub(super) fn is_pending(&self) -> bool {
        self.timed.is_some()
    }

    /// What a leader may propose now. While its WAL is flushing, `flush_us` is the time that the last
    /// flush took.
    pub(super) fn allowance(&self, flush_us: Option<u64>, now_us: u64) -> PipelineLimit {
        let latency_us = self.latency_us();
        let is_near = latency_us < DEPTH as u64 * WAIT_US;
        let depth = if is_near { 1 } else { DEPTH };
        // The followers commit without a disk that is slower than a commit.
        let awaits_flush = is_near && flush_us.is_some_and(|flush_us| flush_us <= latency_us);
        if awaits_flush || !(WAIT_US..u64::MAX).contains(&latency_us) {
            return PipelineLimit { depth, until_more_us: None };
        }
        match (self.last_proposed_us + WAIT_US.max(latency_us / INTERVALS)).saturating_sub(now_us) {
            0 => PipelineLimit { depth: PACED_DEPTH, until_more_us: None },
            left_us => PipelineLimit { depth, until_more_us: Some(left_us) },
        }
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
        assert_eq!(depth_after(WINDOW, 3_000), 1, "a busy moment");
        assert_eq!(depth_after(WINDOW, 3_000), DEPTH, "slow disks");
        assert_eq!(depth_after(1, 1_500), 2);
        assert_eq!(depth_after(1, 400), 1);
        assert_eq!(depth_after(3, 40_000), 1, "a longer one");
        assert_eq!(depth_after(4, 40_000), DEPTH, "distant peers");
    }

    #[test]
    fn batches_follow_at_an_interval_and_between_near_members_after_the_flush() {
        for (latency_us, flush_us, waited_us, depth, until_more_us) in [
            (None, None, 5_000, DEPTH, None),
            (Some(400), None, 5_000, 1, None),
            (Some(2_500), None, 300, 1, Some(700)),
            (Some(2_500), Some(1_200), 1_100, 1, None),
            (Some(2_500), None, 1_200, PACED_DEPTH, None),
            (Some(2_500), Some(20_000), 1_200, PACED_DEPTH, None),
            (Some(40_000), Some(1_200), 0, DEPTH, Some(2_500)),
            (Some(40_000), Some(1_200), 2_500, PACED_DEPTH, None),
        ] {
            let mut latency = CommitLatency::default();
            latency.proposed(1, 0);
            if let Some(latency_us) = latency_us {
                latency.committed(1, || latency_us);
            }
            latency.proposed(2, 1_000_000);
            let allowance = latency.allowance(flush_us, 1_000_000 + waited_us);
            assert_eq!(
                allowance,
                PipelineLimit { depth, until_more_us },
                "{latency_us:?} {flush_us:?}"
            );
        }
    }
}
