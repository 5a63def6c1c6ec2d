//! Decides when to compact, and to which revision.

use std::collections::VecDeque;
use std::fmt;
use std::time::Duration;

use mainstay_duration as duration;
use mainstay_engine::Revision;

/// Whether history is retained by age or by number of revisions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Mode {
    Periodic,
    Revision,
}

/// How much history is retained.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Retention {
    /// At least this much time.
    Time(Duration),
    /// This many revisions.
    Revisions(i64),
}

/// etcd's check interval in revision mode.
const REVISION_INTERVAL: Duration = Duration::from_secs(300);

/// etcd's maximum interval between periodic compactions.
const LONGEST_INTERVAL: Duration = Duration::from_secs(3600);

/// Revision samples per interval.
const SAMPLES: u32 = 10;

/// The minimum time between samples, however short the retention.
const MIN_SAMPLE_INTERVAL: Duration = Duration::from_millis(100);

impl Retention {
    /// Parses `--auto-compaction-retention` as etcd does: a bare number is hours or revisions, and
    /// 0 disables compaction.
    pub fn parse(mode: Mode, text: &str) -> Result<Option<Retention>, String> {
        let number = text.parse::<i64>().ok().filter(|number| *number >= 0);
        let retention = match (mode, number) {
            (_, Some(0)) => return Ok(None),
            (Mode::Revision, Some(revisions)) => Retention::Revisions(revisions),
            (Mode::Revision, None) => {
                return Err("must be a number of revisions, as in 1000".to_owned());
            }
            (Mode::Periodic, Some(hours)) => {
                Retention::Time(duration::parse(&format!("{hours}h"))?)
            }
            (Mode::Periodic, None) => Retention::Time(duration::parse(text)?),
        };
        Ok(Some(retention).filter(|retention| *retention != Retention::Time(Duration::ZERO)))
    }

    /// Creates the policy at `now_ms`.
    pub(super) fn begin(self, now_ms: u64) -> Policy {
        Policy {
            retention: self,
            revisions: VecDeque::new(),
            last_compacted: 0,
            last_success_ms: now_ms,
            waited: false,
        }
    }
}

impl fmt::Display for Retention {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Retention::Time(time) => write!(formatter, "--auto-compaction-retention of {time:?}"),
            Retention::Revisions(number) => {
                write!(formatter, "--auto-compaction-retention of {number} revisions")
            }
        }
    }
}

/// The state of the compaction schedule.
#[derive(Debug)]
pub(super) struct Policy {
    retention: Retention,
    /// Recent revision samples; the first is as old as the retention.
    revisions: VecDeque<Revision>,
    last_compacted: Revision,
    last_success_ms: u64,
    /// The first retention period, in which nothing is old enough, has passed.
    waited: bool,
}

impl Policy {
    /// The time between samples.
    pub(super) fn interval(&self) -> Duration {
        match self.retention {
            Retention::Time(time) => {
                (time.min(LONGEST_INTERVAL) / SAMPLES).max(MIN_SAMPLE_INTERVAL)
            }
            Retention::Revisions(_) => REVISION_INTERVAL,
        }
    }

    /// Records the current revision.
    pub(super) fn observe(&mut self, revision: Revision) {
        let Retention::Time(time) = self.retention else { return };
        let samples = time.as_millis() / self.interval().as_millis().max(1);
        self.revisions.push_back(revision);
        // The flag allows at most a century, which is a few million samples.
        while self.revisions.len() as u128 > samples + 1 {
            self.revisions.pop_front();
        }
    }

    /// The revision to compact to now, if any.
    pub(super) fn due(&mut self, revision: Revision, now_ms: u64) -> Option<Revision> {
        let due = match self.retention {
            Retention::Revisions(number) => revision - number,
            Retention::Time(time) => {
                let wait = if self.waited { time.min(LONGEST_INTERVAL) } else { time };
                if u128::from(now_ms - self.last_success_ms) < wait.as_millis() {
                    return None;
                }
                *self.revisions.front()?
            }
        };
        if due <= 0 || due == self.last_compacted {
            return None;
        }
        self.waited = true;
        Some(due)
    }

    /// Records a compaction to `revision`.
    pub(super) fn compacted(&mut self, revision: Revision, now_ms: u64) {
        self.last_compacted = revision;
        self.last_success_ms = now_ms;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retentions_are_read_as_etcd_does() {
        let time = |seconds| Ok(Some(Retention::Time(Duration::from_secs(seconds))));
        for (mode, text, expected) in [
            (Mode::Periodic, "0", Ok(None)),
            (Mode::Periodic, "1", time(3600)),
            (Mode::Periodic, "72", time(72 * 3600)),
            (Mode::Periodic, "10m", time(600)),
            (Mode::Periodic, "1h30m", time(5400)),
            (Mode::Periodic, "5s", time(5)),
            (Mode::Periodic, "0s", Ok(None)),
            (Mode::Revision, "0", Ok(None)),
            (Mode::Revision, "1000", Ok(Some(Retention::Revisions(1000)))),
        ] {
            assert_eq!(Retention::parse(mode, text), expected, "{mode:?} {text}");
        }
        for (mode, text) in [
            (Mode::Periodic, ""),
            (Mode::Periodic, "-1"),
            (Mode::Periodic, "soon"),
            (Mode::Periodic, "99999999999"),
            (Mode::Revision, "1h"),
            (Mode::Revision, "-5"),
        ] {
            assert!(Retention::parse(mode, text).is_err(), "{mode:?} {text}");
        }
    }

    /// The compactions during `samples` samples of a store that gains ten revisions per sample.
    fn compactions(retention: Retention, samples: u64) -> Vec<(u64, Revision)> {
        let mut policy = retention.begin(0);
        let mut revision = 1;
        let mut done = Vec::new();
        for sample in 1..=samples {
            policy.observe(revision);
            revision += 10;
            let now_ms = sample * policy.interval().as_millis() as u64;
            if let Some(due) = policy.due(revision, now_ms) {
                policy.compacted(due, now_ms);
                done.push((sample, due));
            }
        }
        done
    }

    #[test]
    fn a_time_of_history_is_kept() {
        let minutes = |minutes: u64| Retention::Time(Duration::from_secs(60 * minutes));
        // Each compacts to a revision at least one retention period old; a period of up to an hour
        // has ten samples.
        assert_eq!(compactions(minutes(10), 31), [(10, 1), (20, 91), (30, 191)]);
        assert_eq!(compactions(minutes(60), 31), [(10, 1), (20, 91), (30, 191)]);
        // Three hours are retained, with a compaction every hour.
        assert_eq!(compactions(minutes(180), 51), [(30, 1), (40, 91), (50, 191)]);
        assert_eq!(compactions(minutes(10), 9), []);
    }

    #[test]
    fn an_idle_store_is_compacted_once() {
        let mut policy = Retention::Time(Duration::from_secs(10)).begin(0);
        let mut done = Vec::new();
        for sample in 1..=100 {
            policy.observe(7);
            if let Some(due) = policy.due(7, sample * 1000) {
                policy.compacted(due, sample * 1000);
                done.push((sample, due));
            }
        }
        assert_eq!(done, [(10, 7)]);
    }

    #[test]
    fn a_failed_compaction_is_retried_at_the_next_sample() {
        let mut policy = Retention::Time(Duration::from_secs(10)).begin(0);
        for sample in 1..=10 {
            policy.observe(sample as Revision);
            assert_eq!(policy.due(50, sample * 1000), (sample == 10).then_some(1));
        }
        policy.observe(11);
        assert_eq!(policy.due(50, 11_000), Some(1));
    }

    #[test]
    fn a_number_of_revisions_is_kept() {
        let policy = || Retention::Revisions(100).begin(0);
        assert_eq!(policy().interval(), Duration::from_secs(300));
        for (revision, expected) in [(1, None), (100, None), (101, Some(1)), (500, Some(400))] {
            assert_eq!(policy().due(revision, 300_000), expected, "{revision}");
        }
        let mut policy = policy();
        assert_eq!(policy.due(500, 300_000), Some(400));
        policy.compacted(400, 300_000);
        assert_eq!(policy.due(500, 600_000), None, "nothing new");
        assert_eq!(policy.due(501, 900_000), Some(401));
    }

    #[test]
    fn short_retentions_do_not_spin() {
        let policy = Retention::Time(Duration::from_nanos(1)).begin(0);
        assert_eq!(policy.interval(), MIN_SAMPLE_INTERVAL);
    }
}
