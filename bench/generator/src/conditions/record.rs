//! What reports say about the conditions of their measurements.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::disk::DiskLimits;
use super::floor::Floor;
use super::options::{Conditions, SlowMember};
use super::privileges::Privilege;
use super::tuning::Tuning;
use crate::result::identity::{Settings, fields};
use crate::result::summary::{microseconds, printable};

/// The conditions that were imposed, and what was observed under them.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct Record {
    /// 0 if none was imposed, like the next two.
    pub(crate) round_trip_ms: f64,
    pub(crate) flush_latency_ms: f64,
    pub(crate) slow_disk_ms: f64,
    pub(crate) slow_member: Option<SlowMember>,
    pub(crate) run_as: Option<String>,
    pub(crate) tuning: Option<Tuning>,
    #[serde(default)]
    pub(crate) production: bool,
    #[serde(default)]
    pub(crate) disk_limits: DiskLimits,
    /// Warnings about servers whose versions put them at a disadvantage.
    #[serde(default)]
    pub peer_warnings: Vec<String>,
    pub floor: Floor,
    /// What the processes of each server were seen to have, by its name.
    pub privileges: BTreeMap<String, BTreeSet<Privilege>>,
}

impl Record {
    pub(crate) fn new(conditions: &Conditions, floor: Floor) -> Self {
        let ms = |delay: Duration| delay.as_nanos() as f64 / 1e6;
        Self {
            round_trip_ms: ms(conditions.round_trip),
            flush_latency_ms: ms(conditions.flush_latency),
            slow_disk_ms: conditions.slow_disk.map_or(0.0, |(_, delay)| ms(delay)),
            slow_member: conditions.slow_disk.map(|(member, _)| member),
            run_as: conditions.run_as.clone(),
            tuning: conditions.tuning,
            production: conditions.production,
            disk_limits: conditions.disk_limits,
            peer_warnings: Vec::new(),
            floor,
            privileges: BTreeMap::new(),
        }
    }

    /// What was imposed, without what was observed. Only results with equal settings are compared.
    pub fn settings(&self) -> Settings {
        let mut all = fields(self);
        let defaults = fields(&Self::default());
        let observed = ["floor", "privileges", "peer_warnings"];
        all.retain(|name, value| !observed.contains(&name.as_str()) && defaults[name] != *value);
        all
    }

    /// The imposed delays in words, if there are any.
    pub fn delays(&self) -> Option<String> {
        let round_trip = self.round_trip_ms;
        let flush = self.flush_latency_ms;
        let slow = |whose| format!("{} ms per flush on {whose} disk", self.slow_disk_ms);
        let DiskLimits { mebibytes_per_second: bandwidth, operations_per_second: iops } =
            self.disk_limits;
        let parts = [
            (round_trip > 0.0).then(|| format!("a round trip of {round_trip} ms between members")),
            (flush > 0.0).then(|| format!("{flush} ms per flush")),
            self.slow_member.map(|member| match member {
                SlowMember::Follower => slow("one follower's"),
                SlowMember::Leader => slow("the leader's"),
            }),
            (bandwidth > 0).then(|| format!("{bandwidth} MiB/s")),
            (iops > 0).then(|| format!("{iops} IOPS")),
        ];
        parts.into_iter().flatten().reduce(|all, part| format!("{all}, {part}"))
    }

    /// Named statements, for a list of definitions.
    pub fn details(&self) -> Vec<(&'static str, String)> {
        let floor = &self.floor;
        let between = match floor.member_round_trip_us {
            0.0 => String::new(),
            time => format!(", one between members {}", microseconds(time)),
        };
        let floor = format!(
            "{} for a write and {} for a read: a client's round trip takes {}{between}, a flush {}",
            microseconds(floor.latency_us(true)),
            microseconds(floor.latency_us(false)),
            microseconds(floor.client_round_trip_us),
            microseconds(floor.flush_us),
        );
        let delays = self.delays().unwrap_or_else(|| "one machine: no delay is added".to_owned());
        let mut details = vec![("Conditions", delays), ("Floor", floor)];
        details.extend(self.tuning.map(|Tuning::Scalability| {
            ("Tuning", "as in Kubernetes' scalability jobs".to_owned())
        }));
        let production = "an audit log, encrypted Secrets, quotas, a webhook and ten policies";
        details.extend(self.production.then(|| ("Production", production.to_owned())));
        let of_server = |(name, privileges): (&String, &BTreeSet<Privilege>)| {
            let names: Vec<_> = privileges.iter().map(|privilege| privilege.name()).collect();
            format!("{name}: {}", if names.is_empty() { "none".into() } else { names.join(", ") })
        };
        let servers: Vec<_> = self.privileges.iter().map(of_server).collect();
        details.extend((!servers.is_empty()).then(|| ("Privileges", servers.join("; "))));
        details
    }

    /// One for each privilege that only some servers had, and for each outdated peer.
    pub fn warnings(&self) -> Vec<String> {
        let all: BTreeSet<_> = self.privileges.values().flatten().collect();
        let warning = |privilege: &Privilege| {
            let servers = self.privileges.iter().filter(|(_, own)| own.contains(privilege));
            let names: Vec<_> = servers.map(|(name, _)| name.as_str()).collect();
            (names.len() < self.privileges.len()).then(|| {
                format!(
                    "only {} had {}; for a fair comparison, run as an ordinary user or use --run-as",
                    names.join(" and "),
                    privilege.name()
                )
            })
        };
        all.into_iter().filter_map(warning).chain(self.peer_warnings.clone()).collect()
    }

    /// The details and the warnings, for a terminal.
    pub fn lines(&self) -> Vec<String> {
        let details = self.details().into_iter().map(|(name, text)| format!("{name:<11} {text}"));
        let warnings = self.warnings().into_iter().map(|text| format!("warning: {text}"));
        details.chain(warnings).map(|line| printable(&line)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_privilege_of_one_side_is_a_warning() {
        let conditions = Conditions {
            round_trip: Duration::from_micros(1500),
            slow_disk: Some((SlowMember::Follower, Duration::from_millis(20))),
            ..Conditions::default()
        };
        let mut record = Record::new(&conditions, Floor::default());
        record.privileges.insert("a".to_owned(), [Privilege::Root].into());
        record.privileges.insert("b".to_owned(), [Privilege::Root].into());
        assert_eq!(record.warnings(), [""; 0]);
        record.privileges.get_mut("b").unwrap().insert(Privilege::RealTimePriority);
        let text = record.lines().join("\n");
        for part in [
            "a round trip of 1.5 ms between members, 20 ms per flush on one follower's disk",
            "a: root; b: root, threads at real-time priority",
            "warning: only b had threads at real-time priority",
        ] {
            assert!(text.contains(part), "{part} is missing in\n{text}");
        }
    }
}
