//! How far a member has come in applying its cluster's log.

/// A sample of a member's progress.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CatchUp {
    pub applied_index: u64,
    /// The greatest index that the member knows to be committed. The leader's may be greater.
    pub known_commit_index: u64,
    /// The bytes of the snapshot that it is receiving; 0 without one.
    pub snapshot_bytes: u64,
    /// The commit index in the WAL: what the member would apply after a crash, without a leader.
    pub recorded_commit_index: u64,
    /// The member has restarted with a change of users or roles that may have been in effect.
    pub has_unconfirmed_auth_change: bool,
    /// A peer that this member reaches has a leader.
    pub peer_has_leader: bool,
}

impl CatchUp {
    /// Whether the member knows of committed entries that it has not applied, or must assume so.
    pub fn lacks_entries(&self) -> bool {
        self.applied_index < self.known_commit_index || self.has_unconfirmed_auth_change
    }
}

impl std::fmt::Display for CatchUp {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let CatchUp { applied_index, known_commit_index, snapshot_bytes, .. } = self;
        write!(formatter, "it has applied {applied_index} of {known_commit_index} known entries")?;
        match snapshot_bytes {
            0 => Ok(()),
            bytes => write!(formatter, ", and received {bytes} bytes of a snapshot"),
        }
    }
}
