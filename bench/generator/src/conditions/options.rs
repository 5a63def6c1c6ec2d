//! The options that `compare`, `cluster`, `failover` and `catchup` share, and their validation.

use std::time::Duration;

use clap::{Args, ValueEnum};
use serde::{Deserialize, Serialize};

use super::disk::DiskLimits;
use super::tuning::Tuning;
use crate::duration::parse_duration;
use crate::limits;

const HEADING: &str = "Conditions, equal for all servers";

/// Where the members are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Profile {
    /// Loopback, and the disk of the data directories.
    #[default]
    OneMachine,
    /// A round trip of 1 ms and a flush of 1 ms. Needs root.
    ThreeZones,
    /// A round trip of 40 ms.
    ThreeRegions,
}

impl Profile {
    /// Its round trip and its flush latency.
    fn delays(self) -> (Duration, Duration) {
        match self {
            Self::OneMachine => (Duration::ZERO, Duration::ZERO),
            Self::ThreeZones => (Duration::from_millis(1), Duration::from_millis(1)),
            Self::ThreeRegions => (Duration::from_millis(40), Duration::ZERO),
        }
    }
}

/// The member that has the slow disk.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum SlowMember {
    /// The last member; in `catchup`, the one that is added.
    #[default]
    Follower,
    /// The member that leads when the measurement begins.
    Leader,
}

// The delays that all members have.
#[derive(Args, Clone, Debug, Default)]
pub struct DelayOptions {
    /// A named round trip and flush latency; the options of those names override it.
    #[arg(long, value_enum, help_heading = HEADING)]
    profile: Option<Profile>,
    /// Round-trip time between any two members, added by a proxy.
    #[arg(long, value_parser = parse_delay, value_name = "TIME", help_heading = HEADING)]
    round_trip: Option<Duration>,
    /// Give each member a disk on which a flush takes this long. Needs root.
    #[arg(long, value_parser = parse_delay, value_name = "TIME", help_heading = HEADING)]
    flush_latency: Option<Duration>,
}

// The conditions of servers that the benchmark starts.
#[derive(Args, Clone, Debug, Default)]
pub struct ConditionOptions {
    #[command(flatten)]
    pub delays: DelayOptions,
    /// Give one member a disk on which a flush takes this long. Needs root.
    #[arg(long, value_parser = parse_delay, value_name = "TIME", help_heading = HEADING)]
    pub slow_disk: Option<Duration>,
    /// The member that has the slow disk [default: follower].
    #[arg(long, value_enum, requires = "slow_disk", help_heading = HEADING)]
    pub slow_member: Option<SlowMember>,
    /// MiB per second that each delayed disk transfers (0: no limit) [default: 125].
    #[arg(long, value_name = "MIB", help_heading = HEADING)]
    pub disk_bandwidth: Option<u32>,
    /// Reads and writes per second of each delayed disk (0: no limit) [default: 3000].
    #[arg(long, value_name = "COUNT", help_heading = HEADING)]
    pub disk_iops: Option<u32>,
    /// Run the servers as this user, by name or number, and so without root's privileges. Needs root.
    #[arg(long, value_name = "USER", help_heading = HEADING)]
    pub run_as: Option<String>,
    /// Give all servers a named set of flags; a server's own flags take precedence.
    #[arg(long, value_enum, help_heading = HEADING)]
    pub tuning: Option<Tuning>,
    /// Further flags for every etcd, including the one behind a kube-apiserver.
    #[arg(long, allow_hyphen_values = true, value_name = "FLAGS", help_heading = HEADING)]
    pub etcd_flags: Option<String>,
    /// Give every API server an audit log, encrypted Secrets, a ResourceQuota in each namespace, a
    /// validating webhook and ten admission policies.
    #[arg(long, help_heading = HEADING)]
    pub production: bool,
}

fn parse_delay(text: &str) -> Result<Duration, String> {
    match parse_duration(text)? {
        delay if delay <= limits::DELAY_MAX => Ok(delay),
        _ => Err(format!("expected at most {:?}", limits::DELAY_MAX)),
    }
}

/// Validated conditions. A delay of zero is not imposed.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Conditions {
    pub(crate) round_trip: Duration,
    pub(crate) flush_latency: Duration,
    pub(crate) slow_disk: Option<(SlowMember, Duration)>,
    pub(crate) disk_limits: DiskLimits,
    pub(crate) run_as: Option<String>,
    pub(crate) tuning: Option<Tuning>,
    pub(crate) etcd_flags: Vec<String>,
    pub(crate) production: bool,
}

impl ConditionOptions {
    /// The IDs of all these options.
    pub const FLAGS: [&str; 11] = [
        "profile",
        "round_trip",
        "flush_latency",
        "slow_disk",
        "slow_member",
        "disk_bandwidth",
        "disk_iops",
        "run_as",
        "tuning",
        "etcd_flags",
        "production",
    ];

    /// The conditions for clusters of `members`.
    pub(crate) fn resolve(&self, members: usize) -> Result<Conditions, String> {
        let (round_trip, flush_latency) = self.delays.profile.unwrap_or_default().delays();
        let round_trip = self.delays.round_trip.unwrap_or(round_trip);
        let flush_latency = self.delays.flush_latency.unwrap_or(flush_latency);
        if members < 2 && !round_trip.is_zero() {
            let flag = if self.delays.round_trip.is_some() { "--round-trip" } else { "--profile" };
            return Err(format!(
                "{flag} delays the network between members, and there is one member; add \
                 --members 3"
            ));
        }
        if members < 3 && self.slow_disk.is_some() {
            return Err(format!(
                "--slow-disk needs at least 3 members, because with {members} every write waits \
                 for every disk; add --members 3, or use --flush-latency"
            ));
        }
        if self.slow_disk.is_some_and(|slow| slow <= flush_latency) {
            return Err(format!(
                "--slow-disk must be over the flush latency of the other disks, {flush_latency:?}"
            ));
        }
        let disk_limits = if !flush_latency.is_zero() || self.slow_disk.is_some() {
            DiskLimits {
                mebibytes_per_second: self.disk_bandwidth.unwrap_or(125),
                operations_per_second: self.disk_iops.unwrap_or(3000),
            }
        } else if self.disk_bandwidth.or(self.disk_iops).is_some() {
            return Err(
                "--disk-bandwidth and --disk-iops need a delayed disk; add --flush-latency"
                    .to_owned(),
            );
        } else {
            DiskLimits::default()
        };
        let etcd_flags = self.etcd_flags.iter().flat_map(|flags| flags.split_whitespace());
        Ok(Conditions {
            disk_limits,
            round_trip,
            flush_latency,
            slow_disk: self.slow_disk.map(|slow| (self.slow_member.unwrap_or_default(), slow)),
            run_as: self.run_as.clone(),
            tuning: self.tuning,
            production: self.production,
            etcd_flags: etcd_flags.map(str::to_owned).collect(),
        })
    }
}

impl Conditions {
    /// The number of the member with the slow disk. Member 0 leads.
    pub fn slow_member(&self, members: usize) -> Option<usize> {
        self.slow_disk.map(|(which, _)| match which {
            SlowMember::Follower => members - 1,
            SlowMember::Leader => 0,
        })
    }

    /// The flush latency of one of `members`.
    pub(crate) fn flush_latency_of(&self, member: usize, members: usize) -> Duration {
        match self.slow_disk {
            Some((_, slow)) if self.slow_member(members) == Some(member) => slow,
            _ => self.flush_latency,
        }
    }

    pub(crate) fn has_delayed_disk(&self) -> bool {
        !self.flush_latency.is_zero() || self.slow_disk.is_some()
    }

    /// Whether results depend on which member leads.
    pub(crate) fn leader_matters(&self) -> bool {
        !self.round_trip.is_zero() || self.slow_disk.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{Command, FromArgMatches};

    fn definition() -> Command {
        ConditionOptions::augment_args(Command::new("bench").no_binary_name(true))
    }

    fn resolve(line: &str, members: usize) -> Result<Conditions, String> {
        let matches = definition().try_get_matches_from(line.split_whitespace());
        let matches = matches.map_err(|error| error.to_string())?;
        ConditionOptions::from_arg_matches(&matches).unwrap().resolve(members)
    }

    #[test]
    fn options_override_the_profile() {
        for (line, round_trip_us, flushes_ms) in [
            ("", 0, [0, 0, 0]),
            ("--profile one-machine", 0, [0, 0, 0]),
            ("--profile three-zones", 1000, [1, 1, 1]),
            ("--profile three-regions", 40_000, [0, 0, 0]),
            ("--profile three-regions --flush-latency 2ms", 40_000, [2, 2, 2]),
            ("--profile three-zones --round-trip 500us --flush-latency 0s", 500, [0, 0, 0]),
            ("--profile three-zones --slow-disk 20ms", 1000, [1, 1, 20]),
            ("--slow-disk 20ms --slow-member leader", 0, [20, 0, 0]),
        ] {
            let conditions = resolve(line, 3).unwrap();
            assert_eq!(conditions.round_trip.as_micros(), round_trip_us, "{line}");
            let flushes = [0, 1, 2].map(|member| conditions.flush_latency_of(member, 3));
            assert_eq!(flushes, flushes_ms.map(Duration::from_millis), "{line}");
        }
    }

    #[test]
    fn conditions_without_effect_are_refused() {
        for (line, members, expected) in [
            ("--profile three-zones", 1, "--profile delays the network"),
            ("--round-trip 1ms", 1, "add --members 3"),
            ("--slow-disk 20ms", 2, "at least 3 members"),
            ("--slow-disk 0s", 3, "must be over"),
            ("--profile three-zones --slow-disk 1ms", 3, "must be over"),
            ("--slow-member leader", 3, "--slow-disk"),
            ("--disk-iops 100", 3, "need a delayed disk"),
            ("--round-trip 1h", 3, "at most 1s"),
            ("--flush-latency 5", 3, "not a duration"),
        ] {
            let error = resolve(line, members).expect_err(line);
            assert!(error.contains(expected), "{line}: {error}");
        }
    }

    #[test]
    fn the_list_of_flags_is_complete() {
        let definition = definition();
        let ids: Vec<_> = definition.get_arguments().map(|flag| flag.get_id().as_str()).collect();
        assert_eq!(ids, ConditionOptions::FLAGS);
    }
}
