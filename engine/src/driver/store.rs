//! The store's API for servers.

use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;

use super::core::CoreState;
use super::start::Identity;
use super::stop::StopProgress;
pub use super::watcher::Watcher;
use crate::alarms::AlarmDocument;
use crate::auth_version::AuthVersion;
use crate::cluster::{MemberChange, MemberInfo, MemberUpdate};
use crate::durations::DurationCounts;
use crate::error::StoreError;
use crate::memory_quota::MemoryQuota;
use crate::message::{Outcome, Request, Response};
use crate::record::{LeaseId, Record, Revision};
use crate::request::{
    HashKv, KeyRange, LeaseStatus, PrefixUsage, RangeRequest, RangeResponse, Transaction,
    TransactionResponse, WatchRequest,
};
use crate::snapshot::{LeaseRow, Part, Slice};
use mainstay_runtime::{random, timer};

/// A per-core handle to the store. Cheap to clone; never leaves its core.
///
/// Every response is as durable as configured before it is returned, and reflects only committed
/// state.
#[derive(Clone)]
pub struct Store {
    handle: Rc<Handle>,
    /// What the requests through this handle carry.
    auth: Option<AuthVersion>,
}

struct Handle {
    core: Rc<CoreState>,
    identity: Identity,
    stop_progress: Arc<StopProgress>,
}

/// Store status, for status pages and metrics.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoreStatus {
    pub revision: Revision,
    pub compacted_revision: Revision,
    /// The index of the newest committed entry.
    pub raft_index: u64,
    /// The index of the newest applied entry.
    pub raft_applied_index: u64,
    pub raft_term: u64,
    pub cluster_id: u64,
    pub member_id: u64,
    /// The leader's id as known to this member; 0 for none.
    pub leader: u64,
    /// Whether this member is a non-voting learner.
    pub is_learner: bool,
    /// The number of leader changes that this member has seen.
    pub leader_changes: u64,
    /// WAL bytes in use.
    pub log_bytes: u64,
    /// Latency from WAL submission to durability.
    pub log_times: DurationCounts,
    /// Bytes made durable since start-up.
    pub logged_bytes: u64,
    /// Revisions that are assigned but not committed.
    pub uncommitted_revisions: u64,
    /// Bytes of live keys and values in memory.
    pub live_bytes: u64,
    /// The limit on live bytes; 0 for none.
    pub quota_bytes: u64,
    /// Whether writes that add data are rejected because of a quota or a full disk.
    pub no_space: bool,
    pub keys: u64,
    pub watchers: u64,
    pub leases: u64,
}

/// Unpacks the response variant that a request must produce.
macro_rules! expect_response {
    ($outcome:expr, $pattern:pat => $value:expr) => {
        match $outcome? {
            $pattern => Ok($value),
            other => unreachable!("an unexpected response: {other:?}"),
        }
    };
}

impl Store {
    pub(super) fn new(
        core: Rc<CoreState>,
        identity: Identity,
        stop_progress: Arc<StopProgress>,
    ) -> Store {
        Store { handle: Rc::new(Handle { core, identity, stop_progress }), auth: None }
    }

    /// A handle for requests that this version of the users and roles allows. Those that reach the leader fail
    /// with `AuthChanged` if it has another.
    pub fn authorized_by(&self, auth: AuthVersion) -> Store {
        Store { handle: Rc::clone(&self.handle), auth: Some(auth) }
    }

    /// The version of the users and roles that this member has applied.
    pub fn auth_version(&self) -> AuthVersion {
        self.core().shared().leader_gate().auth_version()
    }

    pub(super) fn submit(&self, request: Request) -> impl Future<Output = Outcome> {
        self.core().submit_authorized(request, self.auth)
    }

    pub(super) fn core(&self) -> &Rc<CoreState> {
        &self.handle.core
    }

    pub(super) fn stop_progress(&self) -> &StopProgress {
        &self.handle.stop_progress
    }

    /// Reads keys at one revision.
    pub async fn range(&self, request: RangeRequest) -> Result<RangeResponse, StoreError> {
        if let Some(outcome) = self.core().range_at_hand(&request) {
            return outcome;
        }
        expect_response!(self.submit(Request::Range(request)).await, Response::Range(response) => response)
    }

    /// Reads one key and the store's revision. A `serializable` read skips the read index check.
    ///
    /// # Errors
    /// Those of [`range`](Store::range).
    pub async fn get(
        &self,
        key: &[u8],
        serializable: bool,
    ) -> Result<(Option<Record>, Revision), StoreError> {
        if let Some(found) = self.core().at_hand(key, serializable) {
            return Ok(found);
        }
        let range = KeyRange::Single(Bytes::copy_from_slice(key));
        let request = RangeRequest { serializable, ..RangeRequest::new(range) };
        // Boxed to keep the fast path's future small.
        let mut response = Box::pin(self.range(request)).await?;
        Ok((response.records.pop(), response.revision))
    }

    /// Hashes all keys that were live at `revision` (0 for the newest committed one). Members with
    /// the same data get the same hash. Runs in slices.
    ///
    /// # Errors
    /// `Compacted` and `FutureRevision`.
    pub async fn hash_kv(&self, revision: Revision) -> Result<HashKv, StoreError> {
        let request = Request::HashKv { revision };
        expect_response!(self.submit(request).await, Response::HashKv(hash) => hash)
    }

    /// Like [`hash_kv`](Store::hash_kv), for the keys of the other member `id`.
    ///
    /// # Errors
    /// Those of `hash_kv`, `NoLeader` if that member is not connected, and `TimedOut`.
    pub async fn peer_hash_kv(&self, id: u64, revision: Revision) -> Result<HashKv, StoreError> {
        self.core().peer_hash(id, revision).await
    }

    /// The `top` largest prefixes of `depth` levels (`/registry/pods/` has two), by live bytes.
    /// Scans every key, in slices.
    ///
    /// # Errors
    /// `TooManyRequests`.
    pub async fn usage_by_prefix(
        &self,
        depth: usize,
        top: usize,
    ) -> Result<Vec<PrefixUsage>, StoreError> {
        let request = Request::Usage { depth, top };
        expect_response!(self.submit(request).await, Response::Usage(usage) => usage)
    }

    /// Evaluates and commits a transaction. Put and delete are single-operation transactions. Not
    /// an `async fn`, whose future would hold the transaction until the commit.
    pub fn transact(
        &self,
        transaction: Transaction,
    ) -> impl Future<Output = Result<TransactionResponse, StoreError>> {
        let pending = if crate::replica::has_one_key(&transaction) {
            self.submit(Request::Transact(transaction)).left_future()
        } else {
            Box::pin(self.submit_when_there_is_room(Request::Transact(transaction))).right_future()
        };
        pending.map(|outcome| expect_response!(outcome, Response::Transact(response) => response))
    }

    /// The coordinator's queue is short, and may be on another member. So the rest of a burst waits here,
    /// where a cancelled request frees its memory. A request that was refused has had no effect.
    async fn submit_when_there_is_room(&self, request: Request) -> Outcome {
        for pause_ms in crate::limits::COORDINATED_PAUSES_MS {
            match self.submit(request.clone()).await {
                Err(StoreError::TooManyRequests) => {
                    timer::sleep(Duration::from_millis(pause_ms)).await
                }
                outcome => return outcome,
            }
        }
        self.submit(request).await
    }

    /// The transactions that the coordinator has evaluated so far.
    pub fn coordinated_transactions(&self) -> u64 {
        self.core().shared().coordinated_transactions().get()
    }

    /// The messages from one core to another so far, without the commits that all cores read.
    pub fn core_messages(&self) -> u64 {
        let shared = self.core().shared();
        (0..shared.cores()).map(|core| shared.messages_of(core).get()).sum()
    }

    /// Compacts history up to and including `revision` and returns the store's revision. With
    /// `physical`, waits until the memory is freed.
    pub async fn compact(
        &self,
        revision: Revision,
        physical: bool,
    ) -> Result<Revision, StoreError> {
        let request = Request::Compact { revision, physical };
        expect_response!(self.submit(request).await, Response::Revision(revision) => revision)
    }

    /// Starts a watch at `start_revision`, or else after the current revision. Fails if that is
    /// compacted.
    pub async fn watch(&self, request: WatchRequest) -> Result<Watcher, StoreError> {
        Watcher::start(Rc::clone(self.core()), request)
    }

    /// Grants a lease of `ttl` seconds; `id` 0 lets the store choose. Returns the id and the
    /// granted TTL.
    pub async fn lease_grant(&self, ttl: i64, id: LeaseId) -> Result<(LeaseId, i64), StoreError> {
        let random = random().unwrap_or(1) as LeaseId;
        let request = Request::LeaseGrant { id, ttl, random };
        expect_response!(self.submit(request).await, Response::LeaseGranted { id, ttl } => (id, ttl))
    }

    /// Revokes a lease and deletes its keys. Returns the store's revision.
    pub async fn lease_revoke(&self, id: LeaseId) -> Result<Revision, StoreError> {
        let request = Request::LeaseRevoke { id };
        expect_response!(self.submit(request).await, Response::Revision(revision) => revision)
    }

    /// Renews a lease and returns its granted TTL.
    pub async fn lease_keep_alive(&self, id: LeaseId) -> Result<i64, StoreError> {
        let request = Request::LeaseKeepAlive { id };
        expect_response!(self.submit_when_there_is_room(request).await, Response::TimeToLive(ttl) => ttl)
    }

    pub async fn lease_time_to_live(
        &self,
        id: LeaseId,
        keys: bool,
    ) -> Result<LeaseStatus, StoreError> {
        let request = Request::LeaseTimeToLive { id, keys };
        expect_response!(self.submit_when_there_is_room(request).await, Response::LeaseStatus(status) => status)
    }

    /// All leases, in order of id.
    pub async fn leases(&self) -> Result<Vec<LeaseId>, StoreError> {
        let mut ids = self.leases_by_expiry().await?;
        ids.sort_unstable();
        Ok(ids)
    }

    /// All leases, from the first to expire to the last.
    pub async fn leases_by_expiry(&self) -> Result<Vec<LeaseId>, StoreError> {
        expect_response!(self.submit(Request::Leases).await, Response::Leases(leases) => leases)
    }

    /// Sets the live size at which writes that grow the data fail with `NoSpace`, on all cores.
    pub fn set_memory_quota(&self, quota: MemoryQuota) {
        self.core().shared().set_memory_quota(quota);
    }

    /// Whether the data has reached this member's memory quota.
    pub fn memory_is_full(&self) -> bool {
        self.core().shared().reached_memory_quota().is_some()
    }

    /// Refuses writes as the alarms in `document` demand, from now until shutdown.
    pub async fn enforce_alarms(&self, document: AlarmDocument) {
        let alarms = self.core().shared().alarms();
        alarms.follow(document);
        alarms.load(&self.document(document.name).await.unwrap_or_default());
    }

    /// Waits until this member has applied everything that was committed before the call.
    ///
    /// # Errors
    /// Those of a linearizable read.
    pub async fn read_barrier(&self) -> Result<(), StoreError> {
        expect_response!(self.submit(Request::Confirm).await, Response::Done => ())
    }

    /// Bytes of live keys and values, committed or not, on all cores.
    pub fn live_bytes(&self) -> u64 {
        self.core().shared().live_bytes()
    }

    /// The number of live keys, as of each core's last tick.
    pub fn live_keys(&self) -> u64 {
        let statuses = self.core().shared().core_statuses().iter();
        statuses.map(|status| status.keys.load(Ordering::Relaxed)).sum()
    }

    /// Whether this member's disk has no room for the WAL to grow.
    pub fn disk_is_full(&self) -> bool {
        self.core().shared().disk_is_full()
    }

    /// The other members that report a full disk.
    pub fn full_peers(&self) -> Vec<u64> {
        self.core().shared().space().full_peers()
    }

    /// How far this member had come at its last heartbeat interval. Zeros on a single node.
    pub fn catch_up(&self) -> crate::catch_up::CatchUp {
        self.core().shared().catch_up()
    }

    /// Why this member makes no progress, if so.
    pub fn obstacle(&self) -> Option<crate::obstacle::Obstacle> {
        self.core().shared().obstacle()
    }

    /// Whether a write to this member's WAL has been pending for two election timeouts.
    pub fn disk_is_stalled(&self) -> bool {
        self.core().shared().disk_is_stalled()
    }

    /// The id, the TTL and the last checkpointed remaining TTL (0 if none) of the leases that this
    /// member has applied. Needs no leader.
    pub async fn local_leases(&self) -> Result<Vec<LeaseRow>, StoreError> {
        let mut leases: Vec<LeaseRow> = Vec::new();
        loop {
            let part = Part::Leases { after: leases.last().map(|lease| lease.id) };
            match self.submit(Request::SnapshotSlice(part)).await? {
                Response::SnapshotSlice(Slice::Leases(rows)) if rows.is_empty() => {
                    return Ok(leases);
                }
                Response::SnapshotSlice(Slice::Leases(rows)) => leases.extend(rows),
                other => unreachable!("not a slice of leases: {other:?}"),
            }
        }
    }

    /// The newest committed revision.
    pub fn revision(&self) -> Revision {
        self.core().shared().committed_revision()
    }

    /// The newest revision delivered to this core's watchers. It can briefly lag
    /// [`revision`](Store::revision).
    pub fn published_revision(&self) -> Revision {
        self.core().published_revision()
    }

    /// The current status. Counts from other cores may be half a second old.
    pub fn status(&self) -> StoreStatus {
        self.core().refresh_status();
        let shared = self.core().shared();
        let mut status = StoreStatus {
            revision: shared.committed_revision(),
            compacted_revision: shared.compacted_revision(),
            raft_index: shared.committed_index(),
            raft_applied_index: shared.committed_index(),
            raft_term: shared.committed_term(),
            cluster_id: self.handle.identity.cluster_id,
            member_id: self.handle.identity.member_id,
            leader: self.leader(),
            is_learner: self.is_learner(),
            leader_changes: self.leader_changes(),
            log_bytes: self.core().history.log_bytes(),
            quota_bytes: shared.quota_bytes(),
            no_space: shared.no_space() || self.memory_is_full(),
            log_times: shared.log_times(),
            logged_bytes: shared.logged_bytes(),
            uncommitted_revisions: (shared.taken_revision() - shared.committed_revision()).max(0)
                as u64,
            ..StoreStatus::default()
        };
        for core_status in shared.core_statuses() {
            status.keys += core_status.keys.load(Ordering::Relaxed);
            status.live_bytes += core_status.live_bytes.load(Ordering::Relaxed);
            status.watchers += core_status.watchers.load(Ordering::Relaxed);
            status.leases += core_status.leases.load(Ordering::Relaxed);
        }
        status
    }

    /// The cluster id.
    pub fn cluster_id(&self) -> u64 {
        self.handle.identity.cluster_id
    }

    /// Raft's term of the newest committed entry.
    pub fn term(&self) -> u64 {
        self.core().shared().committed_term()
    }

    /// This member's id.
    pub fn member_id(&self) -> u64 {
        self.handle.identity.member_id
    }

    /// The leader's id as known to this member; 0 for none.
    pub fn leader(&self) -> u64 {
        if self.is_leader() { self.member_id() } else { self.core().shared().leader() }
    }

    /// Whether there is no leader, other than for the moment of a planned change.
    pub fn lacks_leader(&self) -> bool {
        self.core().shared().lacks_leader()
    }

    /// Whether there are, or were since the start, other members.
    pub fn is_clustered(&self) -> bool {
        self.core().shared().is_clustered()
    }

    /// Whether this member believes that it is the leader.
    pub fn is_leader(&self) -> bool {
        self.core().shared().is_leader()
    }

    /// Whether this member is a non-voting learner.
    pub fn is_learner(&self) -> bool {
        self.core().shared().is_learner()
    }

    /// The number of leader changes.
    pub(crate) fn leader_changes(&self) -> u64 {
        self.core().shared().leader_changes()
    }

    /// All members, by id. With `linearizable`, confirmed by a quorum.
    ///
    /// # Errors
    /// `NoLeader` and `TimedOut`, if `linearizable`.
    pub async fn members(&self, linearizable: bool) -> Result<Vec<MemberInfo>, StoreError> {
        let request = Request::Members { linearizable };
        expect_response!(self.submit(request).await, Response::Members(members) => members)
    }

    /// Changes the membership, subject to the leader's checks. Returns the resulting members.
    ///
    /// # Errors
    /// Those of [`check_change`](crate::reconfiguration::check_change), and `TimedOut`.
    pub async fn change_members(
        &self,
        change: MemberChange,
    ) -> Result<Vec<MemberInfo>, StoreError> {
        let request = Request::ChangeMember(change);
        expect_response!(self.submit(request).await, Response::Members(members) => members)
    }

    /// Updates a member's attributes. Returns the resulting members.
    ///
    /// # Errors
    /// Those of [`check_update`](crate::reconfiguration::check_update), and `TimedOut`.
    pub async fn update_member(&self, update: MemberUpdate) -> Result<Vec<MemberInfo>, StoreError> {
        let request = Request::UpdateMember(update);
        expect_response!(self.submit(request).await, Response::Members(members) => members)
    }

    /// Transfers leadership to another voter and waits until it leads.
    ///
    /// # Errors
    /// `NotLeader`, `BadTransferee`, `TimedOut`.
    pub async fn move_leader(&self, to: u64) -> Result<(), StoreError> {
        expect_response!(self.submit(Request::MoveLeader { to }).await, Response::Done => ())
    }

    /// The on-disk size of the WAL and snapshots, including key indexes and spare segments.
    pub async fn disk_bytes(&self) -> u64 {
        let history = self.core().history.clone();
        history.disk_bytes().await
    }

    /// Puts a backup under the scheduler of background disk work.
    pub fn backup_job(&self) -> super::disk::DiskJob {
        self.core().history.scheduler.job(mainstay_runtime::timing::background::Kind::Backup)
    }

    /// `DATA_DIR/member`, for a file that must not outlive the data. Known once the store serves reads.
    pub fn member_directory(&self) -> Option<std::path::PathBuf> {
        self.core().history.member_directory()
    }

    /// Reads a document: named server state that is stored beside the keys and hidden from clients.
    pub async fn document(&self, name: &[u8]) -> Option<Bytes> {
        self.core().document(Bytes::copy_from_slice(name)).await
    }

    /// A counter that changes with every document change; one atomic load. It changes before the
    /// write is acknowledged, and [`document`](Store::document) then returns the new content.
    pub fn documents_version(&self) -> u64 {
        self.core().shared().documents_version()
    }

    pub async fn put_document(&self, name: &[u8], content: Bytes) -> Result<(), StoreError> {
        let name = Bytes::copy_from_slice(name);
        let request = Request::PutDocument { name, content, expected: None };
        expect_response!(self.submit(request).await, Response::Done => ())
    }

    /// Like [`put_document`](Store::put_document), if the document equals `expected` (`None` for
    /// absent).
    ///
    /// # Errors
    /// `DocumentChanged` if it differs or another change is in progress.
    pub async fn swap_document(
        &self,
        name: &[u8],
        expected: Option<Bytes>,
        content: Bytes,
    ) -> Result<(), StoreError> {
        let name = Bytes::copy_from_slice(name);
        let request = Request::PutDocument { name, content, expected: Some(expected) };
        expect_response!(self.submit(request).await, Response::Done => ())
    }
}
