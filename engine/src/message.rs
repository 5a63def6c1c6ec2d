//! Requests to a replica, its responses, and the messages between the cores of one store.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};

use bytes::Bytes;

use crate::cluster::{ClusterStatus, MemberChange, MemberInfo, MemberUpdate};
use crate::effect::{Change, Effect, SharedBatch};
use crate::error::StoreError;
use crate::log::replay::LogPosition;
use crate::mvcc::{Chunk, CountChunk};
use crate::record::{LeaseId, Record, Revision};
use crate::request::{
    HashKv, KeyRange, LeaseStatus, PrefixUsage, RangeRequest, RangeResponse, Transaction,
    TransactionResponse,
};
use crate::shard::{DeletedKeys, Shard};
use crate::snapshot::{self, Part};

/// Identifies a pending request on one core.
pub type RequestId = u64;

/// A map keyed by request ID.
pub(crate) type ByRequestId<T> = HashMap<RequestId, T, BuildHasherDefault<RequestIdHasher>>;

/// Request IDs are sequential and never chosen by clients, so a multiplicative hash suffices.
#[derive(Default)]
pub(crate) struct RequestIdHasher(u64);

impl Hasher for RequestIdHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, _bytes: &[u8]) {
        unreachable!("a request ID is a number");
    }

    fn write_u64(&mut self, request_id: u64) {
        // 2^64 divided by the golden ratio, so that consecutive IDs also differ in the highest
        // bits.
        self.0 = request_id.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }
}

/// A request from an API layer.
#[derive(Debug, Clone)]
pub enum Request {
    Range(RangeRequest),
    Transact(Transaction),
    /// Hash the live records at `revision`; 0 (or less) for the newest committed one.
    HashKv {
        revision: Revision,
    },
    /// The `top` largest key prefixes of `depth` levels.
    Usage {
        depth: usize,
        top: usize,
    },
    /// Discard history up to `revision`. With `physical`, respond once its memory is freed.
    Compact {
        revision: Revision,
        physical: bool,
    },
    /// `random` is a candidate for the id when `id` is 0.
    LeaseGrant {
        id: LeaseId,
        ttl: i64,
        random: LeaseId,
    },
    LeaseRevoke {
        id: LeaseId,
    },
    LeaseKeepAlive {
        id: LeaseId,
    },
    LeaseTimeToLive {
        id: LeaseId,
        keys: bool,
    },
    Leases,
    Document {
        name: Bytes,
    },
    PutDocument {
        name: Bytes,
        content: Bytes,
        /// Fail unless the document has this content (`Some(None)`: does not exist).
        expected: Option<Option<Bytes>>,
    },
    /// A slice of state for a snapshot. Core 0 only.
    SnapshotSlice(Part),
    /// A read barrier: completes once this member has applied everything that was committed when it
    /// was sent.
    Confirm,
    /// The member list, linearizable or from local state.
    Members {
        linearizable: bool,
    },
    /// Completes once the change is committed.
    ChangeMember(MemberChange),
    UpdateMember(MemberUpdate),
    /// Transfers leadership to this member. Only the leader accepts it.
    MoveLeader {
        to: u64,
    },
    ClusterStatus,
}

/// The response to a [`Request`].
#[derive(Debug, Clone)]
pub enum Response {
    Range(RangeResponse),
    Transact(TransactionResponse),
    HashKv(HashKv),
    Usage(Vec<PrefixUsage>),
    /// Of Compact and LeaseRevoke: the store's revision.
    Revision(Revision),
    LeaseGranted {
        id: LeaseId,
        ttl: i64,
    },
    /// Of LeaseKeepAlive: the TTL granted.
    TimeToLive(i64),
    LeaseStatus(LeaseStatus),
    Leases(Vec<LeaseId>),
    Document(Option<Bytes>),
    SnapshotSlice(snapshot::Slice),
    Done,
    /// Of Members, ChangeMember and UpdateMember, in order of id.
    Members(Vec<MemberInfo>),
    ClusterStatus(Box<ClusterStatus>),
}

/// A response or an error.
pub type Outcome = Result<Response, StoreError>;

/// Counts how often this member gained or lost leadership; odd while it leads. Uncommitted results
/// of one epoch are void in the next. It is not a Raft term.
pub type LeadershipEpoch = u32;

/// The conditions for releasing a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ReleaseCondition {
    /// Everything up to this revision is committed.
    pub visible_at: Revision,
    /// The member must still be in the leadership epoch in which it evaluated the request.
    pub epoch: LeadershipEpoch,
    /// A quorum must confirm its leadership, because the request has no effect whose commit would.
    pub confirm: bool,
}

impl ReleaseCondition {
    #[inline]
    pub(crate) fn epoch(&self) -> LeadershipEpoch {
        self.epoch
    }

    #[inline]
    pub(crate) fn needs_read_index(&self) -> bool {
        self.confirm
    }
}

/// A slice of a range, from one shard.
#[derive(Debug, Clone)]
pub struct Slice {
    pub range: KeyRange,
    pub revision: Revision,
    /// Start after this key.
    pub after: Option<Bytes>,
    /// Examine at most this many keys.
    pub max_keys: usize,
}

/// The coordinator's request to a shard.
#[derive(Debug, Clone, Default)]
pub struct Gather {
    pub job: u64,
    /// Defer every request that touches the gathered keys until the job's [`Message::Install`] or,
    /// for `leases`, until their revocation is committed. Without it, the job changes nothing on
    /// this shard, and shares `ranges` with other such jobs.
    pub hold: bool,
    /// Leases that the job may attach keys to.
    pub attaching: Vec<LeaseId>,
    /// Give the newest version of every key in these.
    pub ranges: Vec<KeyRange>,
    /// Give the newest version of every key attached to these.
    pub leases: Vec<LeaseId>,
}

/// A shard's response to [`Gather`].
#[derive(Debug, Clone, Default)]
pub struct Gathered {
    /// Of all `ranges`, tombstones that are not committed included, in no particular order.
    pub newest: Vec<Record>,
    pub attached: Vec<Vec<Record>>,
}

impl Gathered {
    /// The number of records that the transaction has to examine.
    pub(crate) fn records(&self) -> usize {
        self.newest.len()
    }
}

/// A message between cores.
#[derive(Debug)]
pub enum Message {
    /// To the owner of all keys of the transaction.
    Evaluate {
        request_id: RequestId,
        transaction: Transaction,
        epoch: LeadershipEpoch,
    },
    Evaluated {
        request_id: RequestId,
        outcome: Outcome,
        due: ReleaseCondition,
    },

    /// To core 0: a request that it handles for all cores.
    Forward {
        request_id: RequestId,
        request: Request,
    },
    Forwarded {
        request_id: RequestId,
        outcome: Outcome,
        due: ReleaseCondition,
    },

    /// To core 0: an effect to be ordered and logged.
    Effect {
        effect: Effect,
        epoch: LeadershipEpoch,
    },
    /// To every core: the next committed batch.
    Committed(SharedBatch),

    /// To a shard: records for a read in progress.
    ReadSlice {
        request_id: RequestId,
        slice: Slice,
    },
    SliceRead {
        request_id: RequestId,
        result: Result<Chunk, StoreError>,
    },
    /// To a shard: one slice of counting the live keys of the range at the revision.
    Count {
        request_id: RequestId,
        range: KeyRange,
        revision: Revision,
        /// Where the slice before ended.
        resume_from: Option<Bytes>,
    },
    Counted {
        request_id: RequestId,
        result: Result<CountChunk, StoreError>,
    },

    /// From core 0 to a shard: a slice for a snapshot.
    TakeSlice {
        request_id: RequestId,
        part: Part,
    },
    SliceTaken {
        request_id: RequestId,
        slice: snapshot::Slice,
    },

    /// From core 0 to a shard: other forms of its records.
    Forms(Vec<crate::cold::Form>),

    /// From the coordinator to a shard.
    Gather(Gather),
    Gathered {
        job: u64,
        gathered: Gathered,
    },
    /// From the coordinator: the job's changes to this shard. Unfreezes its keys.
    Install {
        job: u64,
        changes: Vec<Change>,
    },
    /// Like `Install`, for a bulk deletion. The keys stay frozen until each has its tombstone.
    End {
        job: u64,
        revision: Revision,
        keys: Box<DeletedKeys>,
    },
    /// Response to Install and End: reads on this shard see the job's changes.
    Installed {
        job: u64,
    },

    /// To core 0: this core has dropped all that `revision` allowed it to.
    CompactionDone {
        revision: Revision,
    },

    /// To a shard: install its next share of a committed entry of another leader, and then `records`.
    /// They become visible with their batch.
    Replicate {
        job: u64,
        records: Vec<Record>,
    },
    /// The share is installed. `previous` has the previous version of each of `records`.
    Replicated {
        job: u64,
        previous: Vec<Option<Record>>,
    },
    /// To every core: this member leads, and requests may be evaluated.
    TakeLead {
        epoch: LeadershipEpoch,
    },
    /// To every core: leadership is lost; roll back uncommitted changes.
    StepDown {
        epoch: LeadershipEpoch,
    },
    /// To core 0: the rollback is complete.
    SteppedDown {
        epoch: LeadershipEpoch,
    },
    /// To core 0: a read index request.
    Confirm {
        number: u64,
    },
    /// The read index is applied, or could not be obtained.
    Confirmed {
        number: u64,
        result: Result<(), StoreError>,
    },
    /// To every core: replace the state with a snapshot from another member.
    Replace(Box<Replacement>),
}

/// A core's share of a snapshot of another member.
#[derive(Debug)]
pub struct Replacement {
    pub shard: Shard,
    /// Where the snapshot ends: history begins there.
    pub reached: LogPosition,
}

// The rings between cores hold many messages, so their size matters (see RING_SLOTS).
const _: () = assert!(size_of::<Message>() <= 136);
