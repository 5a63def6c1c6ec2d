//! What a claim stores on the server, and when the next run may replace it.

use super::{Intent, Refusal};
use crate::limits;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs;
use std::hash::{BuildHasher, RandomState};
use time::OffsetDateTime;

/// A place within a scope where a run writes.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Area {
    /// The keys that consist of the scope's prefix, `infix` and a number below `count`.
    Numbered { infix: String, count: u64, value_bytes: usize },
    /// The keys that begin with the scope's prefix and this text.
    Directory(String),
    /// The objects with the scope's names in the collection with this path, which others use too.
    Collection(String),
    /// The objects with the scope's names in this many of its namespaces.
    Namespaces(u32),
    /// Those of one kind were made from the template with this hash.
    Template { kind: String, hash: u64 },
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Record {
    /// A random name of the run.
    pub(super) run: String,
    pub(super) process: Option<Process>,
    /// 0 once the run has ended.
    pub(super) renewed_unix_seconds: i64,
    pub(super) is_kept: bool,
    pub(super) shards: u64,
    /// The areas of this run and of those whose data it took over.
    pub(super) areas: BTreeSet<Area>,
}

/// A record with its modification revision or resource version.
pub struct Stored {
    pub(super) record: Record,
    pub(super) version: u64,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub(super) struct Process {
    /// The boot, PID namespace and user. Processes that share them see each other in `/proc`.
    host: String,
    pid: u32,
    start_ticks: u64,
}

impl Process {
    /// The running process with this name in `/proc`.
    fn named(name: &str) -> Option<Self> {
        let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
        let namespace = fs::read_link("/proc/self/ns/pid").ok()?;
        let user = rustix::process::getuid().as_raw();
        let stat = fs::read_to_string(format!("/proc/{name}/stat")).ok()?;
        let mut fields = stat.rsplit_once(") ")?.1.split(' ');
        fields.next().filter(|state| !["Z", "X"].contains(state))?;
        Some(Self {
            host: format!("{} {} {user}", boot.trim(), namespace.display()),
            pid: stat.split(' ').next()?.parse().ok()?,
            start_ticks: fields.nth(18)?.parse().ok()?,
        })
    }

    /// Whether the process runs; `None` if that cannot be seen from here.
    fn is_running(&self) -> Option<bool> {
        let is_visible = Self::named("self")?.host == self.host;
        is_visible.then(|| Self::named(&self.pid.to_string()).as_ref() == Some(self))
    }
}

fn now_unix_seconds() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp()
}

impl Record {
    pub(super) fn of_this_process(intent: &Intent) -> Self {
        Self {
            run: format!("{:016x}", RandomState::new().hash_one(0)),
            process: Process::named("self"),
            renewed_unix_seconds: now_unix_seconds(),
            is_kept: intent.keeps,
            shards: intent.shards,
            areas: intent.areas.clone(),
        }
    }

    pub(super) fn renewed(&self) -> Self {
        Self { renewed_unix_seconds: now_unix_seconds(), ..self.clone() }
    }

    pub(super) fn released(self) -> Self {
        Self { process: None, renewed_unix_seconds: 0, ..self }
    }

    pub(super) fn json(&self) -> String {
        serde_json::to_string(self).expect("a record has no map")
    }

    pub(super) fn is_active(&self) -> bool {
        let age_seconds = now_unix_seconds().saturating_sub(self.renewed_unix_seconds);
        let is_fresh = age_seconds <= limits::CLAIM_LIFETIME.as_secs().cast_signed();
        self.process.as_ref().and_then(Process::is_running).unwrap_or(is_fresh)
    }

    /// Fails unless a run with this intent may take the scope over.
    pub(super) fn yields_to(&self, intent: &Intent) -> Result<(), Refusal> {
        if self.is_active() {
            Err(Refusal::Active)
        } else if self.shards != intent.shards {
            Err(Refusal::Shards(self.shards))
        } else if self.is_kept && !intent.takes_kept {
            Err(Refusal::Kept)
        } else {
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_local_run_is_judged_by_its_process_and_a_remote_one_by_its_renewal() {
        let own = Process::named("self").unwrap();
        let ended = Process { start_ticks: own.start_ticks + 1, ..own.clone() };
        let remote = Process { host: "another".to_owned(), ..own.clone() };
        for (process, age_seconds, is_active) in
            [(&own, 3600, true), (&ended, 0, false), (&remote, 0, true), (&remote, 3600, false)]
        {
            let record = Record {
                process: Some(process.clone()),
                renewed_unix_seconds: now_unix_seconds() - age_seconds,
                ..Record::default()
            };
            assert_eq!(record.is_active(), is_active, "{record:?}");
            assert!(!record.released().is_active());
        }
    }
}
