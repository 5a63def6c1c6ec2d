//! Why a member makes no progress.

/// What has kept a member from applying any entry for three election timeouts, although there are some.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    #[error("its disk has no room for the leader's entries: compact, or free space")]
    FullDisk,
    #[error("a WAL write does not complete: check the disk")]
    StalledDisk,
    #[error("a WAL entry is damaged, and no member that has it responds")]
    DamagedEntry,
    #[error("an executor does not apply the committed entries")]
    StalledExecutor,
    #[error("no quorum stores its entries: see the logs of the other members")]
    NoQuorum,
    #[error("it waits for entries or a snapshot from the leader: see the leader's log")]
    Behind,
    #[error(
        "it has lost data, and has yet to get it from a leader: a quorum of the other voters must be running"
    )]
    Rejoining,
}
