//! A server's state as data, and the one rule for what in it needs an operator.

use serde::{Deserialize, Serialize};

/// The state in which a member serves with a quorum.
pub const SERVING: &str = "serving";

/// Times are in Unix seconds, and IDs in hexadecimal.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Health {
    /// By the server's clock.
    pub now: i64,
    pub state: String,
    /// The newest entry that it knows to be committed.
    pub raft_index: u64,
    /// Empty with an external store.
    pub members: Vec<Member>,
    pub alarms: Vec<Alarm>,
    /// `None` without scheduled backups.
    pub backups: Option<Backups>,
    pub certificates: Vec<Certificate>,
    /// The commands that continue the rotations in progress.
    pub next_steps: Vec<String>,
    /// All is well if there is none.
    pub warnings: Vec<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Member {
    pub id: String,
    pub name: String,
    /// `leader`, `follower` or `learner`.
    pub role: String,
    pub is_local: bool,
    pub is_connected: bool,
    pub lag_revisions: Option<i64>,
    pub client_urls: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Alarm {
    /// `NOSPACE` or `CORRUPT`.
    pub kind: String,
    pub member: String,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Backups {
    pub interval_seconds: i64,
    /// 0 if there is none.
    pub newest: i64,
    pub failures: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Certificate {
    pub file: String,
    pub expires: i64,
}

impl Member {
    /// One that has never started has no name.
    pub fn label(&self) -> &str {
        if self.name.is_empty() { &self.id } else { &self.name }
    }
}

impl Health {
    /// The name of the member with this ID, or else the ID.
    pub fn label<'a>(&'a self, id: &'a str) -> &'a str {
        self.members.iter().find(|member| member.id == id).map_or(id, Member::label)
    }

    /// What the members, alarms and backups give cause to warn of.
    pub(crate) fn derived_warnings(&self) -> Vec<String> {
        let unreachable = self.members.iter().filter(|member| !member.is_connected);
        let unreachable = unreachable
            .map(|member| format!("there is no connection to the member {}", member.label()));
        let alarms = self.alarms.iter();
        let alarms = alarms.map(|alarm| {
            format!(
                "the alarm {} is active for the member {}",
                alarm.kind,
                self.label(&alarm.member)
            )
        });
        let backup = self.backups.as_ref().and_then(|backups| match backups.newest {
            0 => (backups.failures > 0).then_some("no scheduled backup has succeeded"),
            newest => (self.now - newest > 2 * backups.interval_seconds)
                .then_some("the last scheduled backup is older than two intervals"),
        });
        unreachable.chain(alarms).chain(backup.map(str::to_owned)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backups_are_late_after_two_intervals_or_if_the_first_fails() {
        for (newest, failures, is_late) in
            [(800, 3, false), (799, 0, true), (0, 0, false), (0, 1, true)]
        {
            let backups = Some(Backups { interval_seconds: 100, newest, failures });
            let health = Health { now: 1000, backups, ..Health::default() };
            assert_eq!(health.derived_warnings().len(), usize::from(is_late), "{newest}");
        }
    }
}
