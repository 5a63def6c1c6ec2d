//! etcd's flags for its corruption checks.

use std::time::Duration;

use clap::builder::BoolishValueParser;
use clap::{ArgAction, Args};
use mainstay_etcd::corruption::Schedule;

use crate::config::CorruptionChecks;

/// etcd's feature gates for the checks.
pub(crate) const INITIAL_GATE: &str = "InitialCorruptCheck";
pub(crate) const COMPACT_GATE: &str = "CompactHashCheck";

/// When the members of a cluster compare the hashes of their keys.
#[derive(Debug, Clone, Args)]
pub(crate) struct CorruptionFlags {
    /// Compare this member's keys with its peers' before serving, and exit if they differ. The same
    /// as --feature-gates=InitialCorruptCheck=true
    #[arg(long, alias = "experimental-initial-corrupt-check", num_args = 0..=1,
          require_equals = true, default_missing_value = "true", default_value_t = false,
          action = ArgAction::Set, value_parser = BoolishValueParser::new(),
          hide_default_value = true, value_name = "BOOL")]
    initial_corrupt_check: bool,
    /// Interval at which the leader compares the members' keys, and raises the CORRUPT alarm if
    /// they differ; 0 for never
    #[arg(long, alias = "experimental-corrupt-check-time", value_name = "DURATION",
          default_value = "0s", value_parser = mainstay_duration::parse)]
    corrupt_check_time: Duration,
    /// Compare the members' keys after each compaction. The same as
    /// --feature-gates=CompactHashCheck=true
    #[arg(long, alias = "experimental-compact-hash-check-enabled", num_args = 0..=1,
          require_equals = true, default_missing_value = "true", default_value_t = false,
          action = ArgAction::Set, value_parser = BoolishValueParser::new(),
          hide_default_value = true, value_name = "BOOL")]
    compact_hash_check_enabled: bool,
    /// Interval at which the leader looks for a new compaction to do that
    #[arg(long, alias = "experimental-compact-hash-check-time", value_name = "DURATION",
          default_value = "1m", value_parser = parse_interval)]
    compact_hash_check_time: Duration,
}

impl CorruptionFlags {
    /// `gates` are the entries of `--feature-gates`, of which the last for each name counts.
    pub(crate) fn checks(&self, gates: &[String]) -> CorruptionChecks {
        let is_on = |name: &str| {
            let mut entries = gates.iter().filter_map(|entry| entry.split_once('='));
            entries.rfind(|(gate, _)| gate.trim() == name).is_some_and(|(_, value)| value == "true")
        };
        let every = Some(self.corrupt_check_time).filter(|interval| !interval.is_zero());
        let checks_compactions = self.compact_hash_check_enabled || is_on(COMPACT_GATE);
        let after_compaction = checks_compactions.then_some(self.compact_hash_check_time);
        let schedules =
            [every.map(Schedule::Every), after_compaction.map(Schedule::AfterCompaction)];
        CorruptionChecks {
            at_start: self.initial_corrupt_check || is_on(INITIAL_GATE),
            schedules: schedules.into_iter().flatten().collect(),
        }
    }
}

fn parse_interval(text: &str) -> Result<Duration, String> {
    let interval = Some(mainstay_duration::parse(text)?).filter(|interval| !interval.is_zero());
    interval.ok_or_else(|| "must be more than 0".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Invocation;

    #[test]
    fn flags_and_gates_of_all_etcd_versions_enable_the_checks() {
        let every = |seconds| Schedule::Every(Duration::from_secs(seconds));
        let compact = |seconds| Schedule::AfterCompaction(Duration::from_secs(seconds));
        for (flags, at_start, schedules) in [
            ("--corrupt-check-time=0 --compact-hash-check-time=5s", false, vec![]),
            ("--experimental-initial-corrupt-check", true, vec![]),
            ("--experimental-corrupt-check-time=2m", false, vec![every(120)]),
            ("--experimental-compact-hash-check-enabled=true", false, vec![compact(60)]),
            ("--feature-gates=InitialCorruptCheck=true,InitialCorruptCheck=false", false, vec![]),
            (
                "--feature-gates=CompactHashCheck=true,InitialCorruptCheck=true \
                 --compact-hash-check-time=5s --corrupt-check-time=1h",
                true,
                vec![every(3_600), compact(5)],
            ),
        ] {
            let arguments = ["mainstay", "store"].into_iter().chain(flags.split_whitespace());
            let Ok(Invocation::Store(store)) = crate::parse(arguments) else { panic!("{flags}") };
            let checks = store.corruption.checks(&store.feature_gates);
            assert_eq!(checks, CorruptionChecks { at_start, schedules }, "{flags}");
        }
    }
}
