//! Errors returned by the store.

use crate::record::{LeaseId, Revision};

/// Why a request failed. The API layers translate variants into their protocol's errors.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    #[error("revision {requested} has been compacted; the oldest that can be read is {compacted}")]
    Compacted { requested: Revision, compacted: Revision },
    #[error("revision {requested} is in the future; the store is at {current}")]
    FutureRevision { requested: Revision, current: Revision },
    #[error("lease {0:x} not found")]
    LeaseNotFound(LeaseId),
    #[error("lease {0:x} already exists")]
    LeaseExists(LeaseId),
    #[error("the limit on leases is reached: revoke some, or let them expire")]
    TooManyLeases,
    #[error("a lease of {0} seconds is too long")]
    LeaseTtlTooLarge(i64),
    /// `ignore_value` or `ignore_lease` on a key that does not exist.
    #[error("key not found")]
    KeyNotFound,
    /// More than [`DELETE_KEY_BYTES`](crate::limits::DELETE_KEY_BYTES) in one transaction.
    #[error("the keys to delete are too many for one request; delete them in several ranges")]
    TooLarge,
    /// The disk or the quota is full. Deletes and compactions are still accepted.
    #[error("the disk or the quota is full: free space, delete keys or compact")]
    NoSpace,
    /// The CORRUPT alarm is raised, so writes are rejected.
    #[error("writes are refused while the CORRUPT alarm is raised")]
    Corrupt,
    /// A document's content differs from what the writer expected.
    #[error("the document has changed meanwhile; read it again")]
    DocumentChanged,
    #[error("too many requests are waiting for the disk")]
    TooManyRequests,
    /// An older version could not be read. The text names the file, offset and remedy.
    #[error("{0}")]
    HistoryUnreadable(String),
    /// The memory budget has no room for the request, which had no effect. The text names the remedy.
    #[error("{0}")]
    NoRoom(String),
    #[error("the store is stopping")]
    Stopped,
    /// No leader is known. The request had no effect.
    #[error("no leader")]
    NoLeader,
    /// Another member is leader. The request had no effect.
    #[error("not leader")]
    NotLeader,
    /// The leader changed during a request that changes nothing, so it may be repeated. Between
    /// cores and members it also stands for a write whose outcome is unknown, which the
    /// [`Store`](crate::Store) reports as `TimedOut`.
    #[error("leader changed")]
    LeaderChanged,
    /// The leader did not respond in time, or lost its leadership first. The request may have taken
    /// effect, or still may.
    #[error("request timed out")]
    TimedOut,
    #[error("request timed out, leader transfer took too long")]
    TransferTimedOut,
    #[error("member {0:x} not found")]
    MemberNotFound(u64),
    #[error("member {0:x} already exists")]
    MemberExists(u64),
    #[error("the peer URLs already belong to another member")]
    PeerUrlExists,
    #[error("member {0:x} is not a learner: only a learner can be promoted")]
    MemberNotLearner(u64),
    #[error("learner {0:x} is not in sync with the leader: promote it once it has caught up")]
    LearnerNotReady(u64),
    #[error(
        "the cluster has reached its limit on learners: promote or remove one, or raise \
     --max-learners"
    )]
    TooManyLearners,
    #[error("re-configuration failed due to not enough started members")]
    NotEnoughStartedMembers,
    #[error("unhealthy cluster")]
    UnhealthyCluster,
    #[error("member {0:x} cannot become the leader: choose a running voter")]
    BadTransferee(u64),
    #[error("a learner does not serve this request")]
    RefusedByLearner,
    #[error("this member was removed from its cluster")]
    MemberRemoved,
    /// The request had no effect, and must be authorized again.
    #[error("users or roles have changed since the request was authorized")]
    AuthChanged,
}
