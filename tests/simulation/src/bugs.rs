//! Bugs that can be planted in the simulation, to check that it detects them.

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// A submitted write counts as durable.
    AckBeforeSync,
    /// Recovery drops the last frame of the log.
    DropFrameAtRecovery,
    /// A corrupt byte in the log is accepted.
    ChecksumIgnored,
    /// Recovery skips a batch.
    ReplaySkipsBatch,
    /// A key is missing in a snapshot.
    SnapshotMissesKey,
    /// The first slice of a snapshot predates the snapshot's start.
    SnapshotSliceOld,
    /// More of the log is released than snapshots cover.
    ReleaseTooMuch,
    /// Frames after the end of the log are not erased.
    TailNotWiped,
    /// A revision is reused after a restart.
    RevisionReused,
    /// A watcher gets a progress notification ahead of its events.
    ProgressAhead,
    /// A watcher misses an event.
    EventLost,
    /// A watcher sees events again.
    EventTwice,
    /// A watcher is not woken.
    WakeLost,
    /// A history lookup returns an older version.
    WrongVersion,
    /// A range returns its previous result.
    StaleRead,
    /// A response is sent before its commit.
    AnswerTooEarly,
    /// Leases expire early.
    ClockFast,
    /// A restart forgets the leases.
    LeasesForgotten,
}

impl Bug {
    pub const ALL: [Bug; 18] = [
        Bug::AckBeforeSync,
        Bug::DropFrameAtRecovery,
        Bug::ChecksumIgnored,
        Bug::ReplaySkipsBatch,
        Bug::SnapshotMissesKey,
        Bug::SnapshotSliceOld,
        Bug::ReleaseTooMuch,
        Bug::TailNotWiped,
        Bug::RevisionReused,
        Bug::ProgressAhead,
        Bug::EventLost,
        Bug::EventTwice,
        Bug::WakeLost,
        Bug::WrongVersion,
        Bug::StaleRead,
        Bug::AnswerTooEarly,
        Bug::ClockFast,
        Bug::LeasesForgotten,
    ];

    /// The name on the command line.
    pub fn name(self) -> String {
        let mut name = String::new();
        for letter in format!("{self:?}").chars() {
            if letter.is_uppercase() && !name.is_empty() {
                name.push('-');
            }
            name.push(letter.to_ascii_lowercase());
        }
        name
    }

    pub fn from_name(name: &str) -> Option<Bug> {
        Bug::ALL.into_iter().find(|bug| bug.name() == name)
    }
}
