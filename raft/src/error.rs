//! Errors returned by a node.

/// Why a proposal was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// [`Node::leader`](crate::Node::leader) returns the leader, if one is known.
    #[error("not leader")]
    NotLeader,
    #[error("leadership is being transferred to member {to:x}: retry there shortly")]
    Transferring { to: u64 },
    #[error("{entries} proposals of {bytes} bytes wait to be committed: try again later")]
    TooManyUncommitted { entries: u64, bytes: u64 },
}

/// Why a membership change was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    #[error(transparent)]
    Propose(#[from] ProposeError),
    #[error(
        "the membership change at entry {index} is not committed yet: wait for it before the \
     next"
    )]
    Pending { index: u64 },
    #[error("the leader has not committed an entry of its term yet: try again in a moment")]
    TermNotStarted,
    #[error("a joint configuration is in effect: leave it first")]
    Joint,
    #[error("no joint configuration is in effect")]
    NotJoint,
    #[error("member {id:x} exists already")]
    Exists { id: u64 },
    #[error("member {id:x} does not exist")]
    Unknown { id: u64 },
    #[error("member {id:x} is not a learner")]
    NotLearner { id: u64 },
    #[error("learner {id:x} is not in sync with the leader yet: {behind} entries behind")]
    NotCaughtUp { id: u64, behind: u64 },
    #[error("no voter would be left")]
    NoVoter,
    #[error("a cluster has at most {} members", crate::options::MEMBERS)]
    TooMany,
}

/// Why a read index request was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("no leader is known: try again later")]
    NoLeader,
    #[error("{pending} reads are already waiting for a quorum: try again later")]
    TooMany { pending: usize },
}

/// Why a transfer of leadership did not begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    #[error("not leader")]
    NotLeader,
    #[error("member {to:x} is not a voter")]
    NotVoter { to: u64 },
}

/// Why a message was dropped: the sender is faulty or belongs to another cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum StepError {
    #[error("the message is for member {to:x}, not for this one")]
    WrongRecipient { to: u64 },
    #[error("a message from member {from:x} names {claimed:x} as its sender")]
    WrongSender { from: u64, claimed: u64 },
    #[error("a message from member {from:x} has invalid entries or an invalid membership")]
    Malformed { from: u64 },
}
