//! Planted bugs in the owner, network or node, each of which the simulation must detect.
//!
//! They are injected around the node, which has no hooks for them: its disk drops state, or a
//! message is altered to pass a check.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bug {
    /// Votes twice in a term: the vote is not on the disk.
    ForgetsVote,
    /// Acknowledges what is not on the disk yet.
    AcknowledgesBeforeWriting,
    /// A leader serves reads without confirming its leadership.
    ReadsWithoutAsking,
    /// A read is served before its index is applied.
    ReadsBeforeApplying,
    /// Counts copies of entries of older terms (Raft paper, figure 8).
    CommitsOlderTermByCounting,
    /// A conflicting entry is not replaced on the disk.
    ForgetsTruncation,
    /// A member that lost its disk comes back as if nothing had happened.
    ComesBackEmptyAsItself,
    /// A damaged entry is taken for the end of the log.
    TakesDamageForTheEnd,
    /// Votes for candidates whose log lacks entries.
    VotesForAnyLog,
    /// Appends after an entry that does not match the leader's.
    AppendsBehindAnything,
    /// Clocks run faster and slower than leases assume.
    LeasesWithWildClocks,
    /// A restart forgets who was added and removed.
    ForgetsMembership,
    /// A snapshot moves the log, and the state machine stays where it was.
    InstallsLogWithoutState,
    /// Applies what is written, committed or not.
    AppliesUncommitted,
}

impl Bug {
    pub(crate) const ALL: [Bug; 14] = [
        Bug::ForgetsVote,
        Bug::AcknowledgesBeforeWriting,
        Bug::ReadsWithoutAsking,
        Bug::ReadsBeforeApplying,
        Bug::CommitsOlderTermByCounting,
        Bug::ForgetsTruncation,
        Bug::ComesBackEmptyAsItself,
        Bug::TakesDamageForTheEnd,
        Bug::VotesForAnyLog,
        Bug::AppendsBehindAnything,
        Bug::LeasesWithWildClocks,
        Bug::ForgetsMembership,
        Bug::InstallsLogWithoutState,
        Bug::AppliesUncommitted,
    ];
}
