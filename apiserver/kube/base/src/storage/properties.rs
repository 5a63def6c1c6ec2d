//! What callers may rely on beyond the contract that every storage has.

/// The differences between stores. A wrapper has those of the store beneath it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Properties {
    /// All current objects are in this process's memory. So a recent read costs no round trip, and is at least
    /// as new as any conflict that a write has reported.
    pub has_local_reads: bool,
    /// Watches get each change as it is applied, so a write can wait for them.
    pub has_prompt_watches: bool,
    /// A key and a revision identify one value while this process runs. A restored etcd reuses revisions.
    pub has_unique_revisions: bool,
    /// Transactions that are committed in order share one round trip.
    pub(crate) pipelines_transactions: bool,
    /// A transaction can require a whole directory to be [empty](super::SideWrite::absent).
    pub compares_directories: bool,
    /// The store bounds its pending writes, so flow control need not protect it.
    pub bounds_pending_writes: bool,
    /// The store refuses large requests by a limit of its own.
    pub limits_request_size: bool,
    /// Other servers write too, so a recent read may lack acknowledged writes.
    pub has_other_servers: bool,
    /// All servers of this store have the same certificate authorities.
    pub shares_authorities: bool,
}

impl Properties {
    /// A single member in this process.
    pub(super) const EMBEDDED: Properties = Properties {
        has_local_reads: true,
        has_prompt_watches: true,
        has_unique_revisions: true,
        pipelines_transactions: true,
        compares_directories: true,
        bounds_pending_writes: true,
        limits_request_size: false,
        has_other_servers: false,
        shares_authorities: true,
    };

    pub(super) const EXTERNAL: Properties = Properties {
        has_local_reads: false,
        has_prompt_watches: false,
        has_unique_revisions: false,
        pipelines_transactions: false,
        compares_directories: false,
        bounds_pending_writes: false,
        limits_request_size: true,
        has_other_servers: true,
        shares_authorities: false,
    };
}
