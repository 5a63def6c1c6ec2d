//! Bugs planted around the members of a cluster, by altering messages, disk contents or responses.
//! The simulation must detect each.

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// A submitted write counts as durable.
    AckBeforeSync,
    /// A member serves linearizable reads from its local state.
    StaleRead,
    /// A core skips the leadership confirmation.
    ConfirmSkipped,
    /// A member grants every vote and does not persist it.
    VoteTwice,
    /// An entry that replaces another one does not reach the disk.
    TruncationLost,
    /// A corrupt byte in the log is accepted.
    ChecksumIgnored,
    /// A watcher gets a progress notification ahead of its events.
    ProgressAhead,
    /// A watcher misses an event.
    EventLost,
    /// A watcher sees an event again.
    EventTwice,
    /// A shard of a deposed leader keeps uncommitted changes.
    RollbackSkipped,
    /// A leader responds before the commit that the response depends on.
    AnswerTooEarly,
    /// A follower treats all its entries as committed.
    UncommittedApplied,
    /// A follower's shard misses a change.
    ChangeNotReplicated,
    /// A forwarded request is executed twice.
    ForwardedTwice,
    /// A new leader resumes a lease with an outdated remaining TTL.
    LeaseNotExtended,
    /// A start forgets the leases.
    LeasesForgotten,
    /// A member that lost its disk rejoins with its old incarnation.
    ComesBackAsItself,
    /// Recovery skips a batch.
    ReplaySkipsBatch,
    /// A snapshot lacks a key.
    SnapshotMissesKey,
    /// A snapshot is complete before the log holds its end.
    SnapshotTooEarly,
    /// Recovery ignores an interrupted snapshot installation.
    InstallationForgotten,
}

impl Bug {
    pub const ALL: [Bug; 21] = [
        Bug::AckBeforeSync,
        Bug::StaleRead,
        Bug::ConfirmSkipped,
        Bug::VoteTwice,
        Bug::TruncationLost,
        Bug::ChecksumIgnored,
        Bug::ProgressAhead,
        Bug::EventLost,
        Bug::EventTwice,
        Bug::RollbackSkipped,
        Bug::AnswerTooEarly,
        Bug::UncommittedApplied,
        Bug::ChangeNotReplicated,
        Bug::ForwardedTwice,
        Bug::LeaseNotExtended,
        Bug::LeasesForgotten,
        Bug::ComesBackAsItself,
        Bug::ReplaySkipsBatch,
        Bug::SnapshotMissesKey,
        Bug::SnapshotTooEarly,
        Bug::InstallationForgotten,
    ];

    /// As on a command line: `ack-before-sync`.
    pub fn name(self) -> String {
        let mut name = String::new();
        for (position, letter) in format!("{self:?}").char_indices() {
            if letter.is_uppercase() && position > 0 {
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
