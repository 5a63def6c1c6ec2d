//! What the backup task remembers about one history, and what it decides from that, without I/O.

use std::time::Duration;

use mainstay_backup::inventory::Inventory;

use super::rounds::{Rounds, Step};
use crate::limits;

/// The task's state while the store has one history. Times are monotonic.
pub(super) struct Progress {
    /// `None` while the store cannot confirm its history.
    pub(super) history: Option<u64>,
    rounds: Rounds,
    requests: Requests,
}

/// The backups that the WAL archive asks for outside the schedule. They are spaced ever further apart, so that an
/// archive that keeps failing does not cause one backup after another.
#[derive(Default)]
struct Requests {
    /// When the next request is accepted.
    accepted_from: Duration,
    /// The pause after the last requested backup.
    spacing: Duration,
    /// A request was accepted, and its backup has not succeeded yet.
    is_open: bool,
}

/// What the task has just read.
pub(super) struct Observation<'a> {
    pub(super) inventory: &'a Inventory,
    /// The checksum of this member's flags and keys.
    pub(super) flags: u32,
    pub(super) archive_needs_backup: bool,
    pub(super) now: Duration,
    pub(super) unix_seconds: i64,
}

pub(super) struct Decision {
    pub(super) action: Action,
    /// The Unix time of the newest backup, while this member knows of none yet, as after a restart.
    pub(super) last_success: Option<i64>,
}

pub(super) enum Action {
    /// Take a backup in this round, and report it with [`Progress::taken`].
    Take {
        round: u64,
    },
    /// Another member has begun a round. Treat its backup as this member's, and then wait.
    Adopt(Duration),
    Wait(Duration),
}

impl Progress {
    pub(super) fn new(history: Option<u64>, interval: Duration, flags: u32) -> Progress {
        Progress { history, rounds: Rounds::new(interval, flags), requests: Requests::default() }
    }

    /// The flags of the last decision.
    pub(super) fn flags(&self) -> u32 {
        self.rounds.flags()
    }

    pub(super) fn accepts_request(&self, now: Duration) -> bool {
        now >= self.requests.accepted_from
    }

    pub(super) fn decide(&mut self, seen: &Observation<'_>) -> Decision {
        if seen.flags != self.rounds.flags() {
            self.rounds.set_flags(seen.flags);
        }
        let history = self.history;
        let backups = || history.into_iter().flat_map(|id| seen.inventory.of(id));
        let verified: Vec<_> = backups()
            .filter(|(_, record)| record.is_verified)
            .map(|(backup, record)| (backup.time, record))
            .collect();
        let age_of = |time| {
            let (backup, _) = backups().find(|(backup, _)| backup.time == time)?;
            let age = seen.unix_seconds - backup.taken_at;
            (age >= -mainstay_backup::limits::BACKUP_SKEW_SECONDS)
                .then_some(age.max(0).unsigned_abs())
        };
        let mut is_requested =
            self.requests.is_open || (seen.archive_needs_backup && self.accepts_request(seen.now));
        let known_round = self.rounds.current();
        let mut last_success = None;
        if let (None, Some((newest, _))) = (known_round, verified.last()) {
            match age_of(*newest) {
                Some(age) => last_success = Some(seen.unix_seconds.saturating_sub_unsigned(age)),
                // A backup that is dated in the future may have any age.
                None => is_requested = true,
            }
        }
        let action = match self.rounds.next(&verified, is_requested, seen.now, age_of) {
            Step::Take { round } => {
                self.requests.is_open = is_requested;
                Action::Take { round }
            }
            Step::Wait(wait) if known_round.is_some() && known_round != self.rounds.current() => {
                self.requests.spacing = Duration::ZERO;
                Action::Adopt(wait)
            }
            Step::Wait(wait) => Action::Wait(wait),
        };
        Decision { action, last_success }
    }

    /// Notes the backup of an [`Action::Take`]. `recorded` is the time in its name, if it has a record.
    pub(super) fn taken(&mut self, round: u64, recorded: Option<i64>, now: Duration) {
        let spacing = if self.requests.is_open {
            let longer = self.requests.spacing * limits::ARCHIVE_BACKUP_SPACING_FACTOR;
            longer.max(limits::ARCHIVE_BACKUP_SPACING)
        } else {
            Duration::ZERO
        };
        self.requests = Requests { accepted_from: now + spacing, spacing, is_open: false };
        if let Some(time) = recorded {
            self.rounds.taken(round, time, now);
        }
    }
}
